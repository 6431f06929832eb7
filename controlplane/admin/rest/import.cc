// POST import/litellm: the policy as a file, from a LiteLLM proxy's configuration. Nothing is stored.
#include "shared/litellm/import.h"

#include <array>

#include <nlohmann/json.hpp>

#include "aurora/v1/rest.pb.h"
#include "controlplane/admin/rest/routes.h"
#include "shared/config/encoding/text_file.h"
#include "shared/litellm/summary.h"
#include "shared/policyfile/form.h"
#include "shared/policyfile/yaml.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::rest {
namespace {

using Json = nlohmann::ordered_json;

// The secrets that the configuration wrote out go back into their places, because the answer is applied from there.
void PutSecrets(const litellm::Environment& secrets, policyfile::Document& document) {
  if (document.kind != schema::kProvider || !document.spec.contains("credentials")) {
    return;
  }
  constexpr std::string_view kVariable = "env:";
  for (Json& credential : document.spec["credentials"]) {
    const std::string key = credential.value("api_key", "");
    const auto secret = secrets.find(key.starts_with(kVariable) ? key.substr(kVariable.size()) : "");
    if (secret != secrets.end()) {
      credential["api_key"] = secret->second;
    }
  }
}

void AddNotes(const std::vector<litellm::Note>& notes, google::protobuf::RepeatedPtrField<v1::ImportNote>& out) {
  for (const litellm::Note& note : notes) {
    v1::ImportNote& added = *out.Add();
    added.set_line(note.line);
    added.set_field(note.field);
    added.set_text(note.text);
    added.set_severity(std::string(litellm::NameOf(note.severity)));
  }
}

absl::StatusOr<Json> ReadLiteLlm(const std::string& body) {
  AURORA_ASSIGN_OR_RETURN(const std::string text, config::ToUtf8(body));
  const litellm::File file{.path = "", .text = text, .read_by_node = true};
  AURORA_ASSIGN_OR_RETURN(litellm::Imported imported, litellm::Import({file}, {}, nullptr));
  Json documents = Json::array();
  for (policyfile::Document& document : imported.documents) {
    PutSecrets(imported.secrets, document);
    documents.push_back(policyfile::ToJson(document));
  }

  v1::ImportLiteLlmResponse response;
  response.set_file(policyfile::FileOf(documents));
  AddNotes(imported.notes, *response.mutable_notes());
  AddNotes(litellm::Fold(imported.notes), *response.mutable_summary());
  return protojson::ToJson(response);
}

void ImportLiteLlm(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of the table
  const absl::StatusOr<Json> read = ReadLiteLlm(call.body);
  call.finish(read.ok() ? JsonResponse(200, *read) : call.error(read.status()));
}

constexpr std::string_view kImportOperation = R"({"operationId": "ImportLiteLlm", "responses": {"200": {"content": {
  "application/json": {"schema": {"required": ["file", "notes", "summary"], "properties": {
    "file": {"type": "string"},
    "notes": {"type": "array", "items": {"type": "object"}},
    "summary": {"type": "array", "items": {"type": "object"}}}}}}}}})";

constexpr std::array kImportRoutes = {
    Route{http::Method::kPost, "import/litellm", "", ImportLiteLlm, {"", {}, kImportOperation}, nullptr, true}};

}  // namespace

std::span<const Route> ImportRoutes() {
  return kImportRoutes;
}

}  // namespace aurora::admin::rest
