#include "dataplane/translate/translator/google_requests.h"

#include <string>

#include "dataplane/base/json/json_edits.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/base/types/model_path.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/ir/embeddings.h"
#include "dataplane/translate/protocols/table.h"

namespace aurora::dialect {

bool PredictsEmbeddings(std::string_view body) {
  const std::string_view instances = llm::FindMember(body, "instances");
  const size_t first = instances.find('{');
  return first != std::string_view::npos && llm::FindMember(instances.substr(first), "content").starts_with('"');
}

// Inside a text, the quotes of these names would be escaped.
bool NeedsRewriting(std::string_view body, bool renamed) {
  if (scan::Contains(body, R"("embedContentConfig")") || scan::Contains(body, R"("embed_content_config")")) {
    return true;
  }

  constexpr std::string_view kContent = R"("content")";
  size_t texts = 0;
  for (size_t at = scan::Find(body, kContent); at != scan::kNone; at = scan::Find(body, kContent, at + 1)) {
    if (++texts > kGeminiTextsMax) {
      return true;
    }
  }
  // Each request of a batch must name the model, which Vertex AI's do not.
  return texts > 0 && (scan::Contains(body, R"("model")") ? renamed : scan::Contains(body, R"("requests")"));
}

bool RenameBatchModel(Workspace& workspace, std::string_view body, std::string_view asked, std::string_view model,
                      TranslatedRequest& out) {
  if (Losses losses; !ParseObject(body, "", workspace.tree, losses)) {
    out.refusal = RefusalOf(losses);
    return false;
  }

  JsonEdits edits;
  const std::string name = QuotedText("models/" + std::string(model::WithoutGooglePath(model)));
  const auto rename = [&](Json named) {
    if (model::WithoutGooglePath(Unescape(named.text(), workspace.arena)) == asked) {
      edits.Replace(named.raw(), name);
    }
  };
  const Json batch = workspace.tree.root()["batch"];
  rename(batch["model"]);
  const Json input = batch["inputConfig"] ? batch["inputConfig"] : batch["input_config"];
  for (const Json one : input["requests"]["requests"]) {
    rename(one["request"]["model"]);
  }

  edits.Apply(body, out.body);
  InfoOf(Protocol::kGemini).request.append_path({.model = model, .type = provider::Type::kGemini}, out.operation);
  out.operation.erase(out.operation.rfind(':'));
  return true;
}

}  // namespace aurora::dialect
