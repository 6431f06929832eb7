#include "dataplane/translate/translator/count.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/ir/screen.h"

namespace aurora::dialect {
namespace {

int64_t EstimateOf(const Request& request) {
  size_t bytes = 0;
  for (const Block& block : request.blocks) {
    bytes += block.text.size() + block.json.size() + block.name.size();
  }
  for (const Tool& tool : request.tools) {
    bytes += tool.name.size() + tool.description.size() + tool.grammar.size() + tool.schema.json.raw().size();
  }
  return std::max<int64_t>(static_cast<int64_t>(bytes / 4), 1);
}

}  // namespace

bool TranslateCount(Workspace& workspace, Protocol client, std::string_view body, const RequestFacts& facts,
                    CountPlan& plan, TranslatedRequest& out) {
  out = TranslatedRequest();
  workspace.Reset();
  JsonTree outer;  // must outlive `body`, which may become a part of it
  const TokenCounter* const own = InfoOf(client).counter;
  if (own != nullptr && !own->wrapper.empty() && outer.Parse(body) && outer.root()[own->wrapper].is_object()) {
    body = outer.root()[own->wrapper].raw();
  }
  // An application inference profile does not name its model, and Bedrock counts only for a model.
  const bool lacks_counter = (facts.type == provider::Type::kVertex && plan.provider == Protocol::kMessages) ||
                             facts.model.find(":application-inference-profile/") != std::string_view::npos;
  const TokenCounter* const counter = lacks_counter ? nullptr : InfoOf(plan.provider).counter;
  Losses losses;
  losses.rules().settings = facts.unknown_names;
  if (ParseObject(body, "", workspace.tree, losses)) {
    if (counter == nullptr && plan.provider != client) {
      ScreenRequest(workspace.tree.root(), InfoOf(client).request.fields, losses);
    }
    ReadRequest(workspace.tree.root(), client, workspace.request, workspace.arena, losses);
    CheckContent(ContentBytes(workspace.request), body.size(), nullptr, losses);
  }
  if (losses.refused()) {
    out.refusal = RefusalOf(losses);
    return false;
  }
  plan.estimate = EstimateOf(workspace.request);
  if (counter == nullptr) {
    plan.estimated = true;
    return true;
  }
  if (!TranslateRequest(workspace, client, plan.provider, body, facts, out)) {
    return false;
  }
  if (out.waits) {
    return true;
  }
  const std::string whole = std::move(out.body);
  out.body.clear();
  workspace.Reset();
  const Call call{.model = facts.model, .type = facts.type, .stream = false};
  if (workspace.tree.Parse(whole)) {
    JsonWriter writer(out.body);
    counter->write(workspace.tree.root(), call, workspace.arena, writer.Object());
    writer.EndObject();
  }
  out.operation.clear();
  counter->append_path(call, out.operation);
  return true;
}

int TranslateCountAnswer(Workspace& workspace, Protocol client, CountPlan& plan, int status, std::string_view body,
                         std::string& out) {
  const bool model_lacks_counter = status == 400 && body.find("support counting tokens") != std::string_view::npos;
  plan.estimated = model_lacks_counter || status == 404 || status == 405 || status == 501;
  if (status >= 300 && !plan.estimated) {
    const Failure failure = TranslateError(workspace, plan.provider, client, status, body);
    WriteError(client, failure, out);
    return failure.status;
  }
  if (plan.provider == client && !plan.estimated) {
    out += body;  // its own answer, with whatever fields it has
    return status;
  }
  int64_t tokens = plan.estimate;
  workspace.Reset();
  plan.estimated = plan.estimated || !workspace.tree.Parse(body);
  if (!plan.estimated) {
    const Json count = workspace.tree.root()[InfoOf(plan.provider).counter->count];
    plan.estimated = !count.Int().has_value();
    tokens = count.Int().value_or(tokens);
  }
  WriteCount(client, tokens, out);
  return 200;
}

void WriteCount(Protocol client, int64_t tokens, std::string& out) {
  JsonWriter writer(out);
  writer.Object();
  const TokenCounter& counter = *InfoOf(client).counter;
  if (!counter.object.empty()) {
    writer.Text("object", counter.object);
  }
  writer.Number(counter.count, tokens).EndObject();
}

}  // namespace aurora::dialect
