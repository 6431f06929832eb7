#include "dataplane/translate/translator/count.h"

#include <algorithm>
#include <initializer_list>

#include "dataplane/translate/ir/json_writer.h"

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

// Counters refuse what only the answer needs, such as its largest size.
void CopyMembers(Json body, std::initializer_list<std::string_view> names, JsonWriter& writer) {
  for (const Json member : body) {
    if (std::find(names.begin(), names.end(), member.name()) != names.end()) {
      writer.Raw(member.name(), member.raw());
    }
  }
}

void WriteCounterBody(Protocol provider, Json body, const RequestFacts& facts, memory::Arena& arena, std::string& out) {
  JsonWriter writer(out);
  writer.Object();
  if (provider == Protocol::kConverse) {
    writer.Object("input").Object("converse");
    CopyMembers(body, {"messages", "system", "toolConfig", "additionalModelRequestFields"}, writer);
    writer.EndObject().EndObject();
  } else if (provider == Protocol::kGemini && facts.type == provider::Type::kVertex) {
    CopyMembers(body, {"contents", "systemInstruction", "tools"}, writer);
  } else if (provider == Protocol::kGemini) {
    writer.Object("generateContentRequest").Text("model", Join("models/", Escape(facts.model, arena), arena));
    CopyMembers(body, {"contents", "systemInstruction", "tools", "toolConfig"}, writer);
    writer.EndObject();
  } else {
    CopyMembers(body,
                {"model", "messages", "system", "tools", "tool_choice", "thinking", "input", "instructions", "text",
                 "reasoning", "parallel_tool_calls"},
                writer);
  }
  writer.EndObject();
}

void WriteCounterPath(Protocol provider, const RequestFacts& facts, std::string& out) {
  out.clear();
  if (provider == Protocol::kMessages) {
    out = "/messages/count_tokens";
  } else if (provider == Protocol::kResponses) {
    out = "/responses/input_tokens";
  } else if (provider == Protocol::kGemini) {
    out = facts.type == provider::Type::kVertex ? "/publishers/google" : "";
    AppendGeminiPath(facts.model, out);
    out += ":countTokens";
  } else {
    AppendBedrockPath(facts.model, out);
    out += "/count-tokens";
  }
}

}  // namespace

bool TranslateCount(Workspace& workspace, Protocol client, std::string_view body, const RequestFacts& facts,
                    CountPlan& plan, TranslatedRequest& out) {
  out = TranslatedRequest();
  workspace.Reset();
  JsonTree outer;  // must outlive `body`, which may become a part of it
  if (client == Protocol::kGemini && outer.Parse(body) && outer.root()["generateContentRequest"].is_object()) {
    body = outer.root()["generateContentRequest"].raw();
  }
  Losses losses;
  if (!workspace.tree.Parse(body) || !workspace.tree.root().is_object()) {
    losses.Refuse("", "The body is not a JSON object.", "invalid_json");
  } else {
    ReadRequest(workspace.tree.root(), client, workspace.request, workspace.arena, losses);
  }
  if (losses.refused()) {
    out.refusal = RefusalOf(losses);
    return false;
  }
  plan.estimate = EstimateOf(workspace.request);
  const bool claude_on_vertex = facts.type == provider::Type::kVertex && plan.provider == Protocol::kMessages;
  if (plan.provider == Protocol::kChat || plan.provider == Protocol::kCohere || claude_on_vertex) {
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
  if (workspace.tree.Parse(whole)) {
    WriteCounterBody(plan.provider, workspace.tree.root(), facts, workspace.arena, out.body);
  }
  WriteCounterPath(plan.provider, facts, out.operation);
  return true;
}

int TranslateCountAnswer(Workspace& workspace, Protocol client, CountPlan& plan, int status, std::string_view body,
                         std::string& out) {
  plan.estimated = status == 404 || status == 405 || status == 501;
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
  if (!plan.estimated && workspace.tree.Parse(body)) {
    const Json document = workspace.tree.root();
    const Json count = plan.provider == Protocol::kGemini     ? document["totalTokens"]
                       : plan.provider == Protocol::kConverse ? document["inputTokens"]
                                                              : document["input_tokens"];
    plan.estimated = !count.Int().has_value();
    tokens = count.Int().value_or(tokens);
  }
  WriteCount(client, tokens, out);
  return 200;
}

void WriteCount(Protocol client, int64_t tokens, std::string& out) {
  JsonWriter writer(out);
  writer.Object();
  if (client == Protocol::kResponses) {
    writer.Text("object", "response.input_tokens");
  }
  writer.Number(client == Protocol::kGemini ? "totalTokens" : "input_tokens", tokens).EndObject();
}

}  // namespace aurora::dialect
