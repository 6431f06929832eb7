// Cohere's /v1/rerank and /v2/rerank for the models on Bedrock and Azure, and for the ranking API beside Vertex AI.
// Source: cohere 7.4; the model parameters in the user guide of Amazon Bedrock; google.cloud.discoveryengine.v1.
#include <algorithm>
#include <charconv>

#include "dataplane/translate/media/translations.h"

namespace aurora::media {
namespace {

// Returns the documents as JSON strings. In the first version of the API, a document may also be an object.
std::vector<std::string> DocumentsToRank(const Request& request, Plan& plan) {
  std::vector<std::string> texts;
  for (const Json document : request.body["documents"].is_array() ? request.body["documents"] : Json()) {
    const Json text = document.is_object() ? document["text"] : document;
    if (!text.is_string()) {
      request.losses.RefuseItem("documents", texts.size(), "A document must be a string, or an object with 'text'.",
                                "invalid_value");
    }
    texts.emplace_back(text.raw());
  }
  if (texts.empty()) {
    request.losses.Refuse("documents", "'documents' must be a list of at least one text.", "invalid_value");
  }

  plan.document_count = texts.size();
  if (request.body["return_documents"].is_true()) {
    plan.documents = texts;
  }
  return texts;
}

// Cohere accepts a number above that of the documents, and Bedrock does not.
int64_t TopCountOf(const Request& request, const Plan& plan) {
  const auto all = static_cast<int64_t>(plan.document_count);
  const int64_t asked = CountOf(request, "top_n");
  return asked == 0 ? all : std::min(asked, all);
}

}  // namespace

void WriteBedrockRerank(const Request& request, Call& call) {
  call.path = ModelPath(request, "/invoke");
  JsonWriter writer(call.body);
  writer.Object().Text("query", RequiredText(request, "query")).Array("documents");
  for (const std::string& text : DocumentsToRank(request, call.plan)) {
    writer.Raw(text);
  }
  writer.EndArray().Number("top_n", TopCountOf(request, call.plan));

  if (request.model.find("cohere.") != std::string_view::npos) {
    writer.Number("api_version", 2);
    if (const int64_t tokens = CountOf(request, "max_tokens_per_doc"); tokens > 0) {
      writer.Number("max_tokens_per_doc", tokens);
    }
  } else if (request.body["max_tokens_per_doc"]) {
    request.losses.Drop("max_tokens_per_doc");
  }
  writer.EndObject();
}

// Azure has only the second version, whose documents are strings and are not returned.
void WriteAzureRerank(const Request& request, Call& call) {
  call.path = "/rerank";
  std::string model;
  dialect::AppendEscaped(model, request.model);
  JsonWriter writer(call.body);
  writer.Object().Text("model", model).Text("query", RequiredText(request, "query")).Array("documents");
  for (const std::string& text : DocumentsToRank(request, call.plan)) {
    writer.Raw(text);
  }
  writer.EndArray().Number("top_n", TopCountOf(request, call.plan));
  if (const int64_t tokens = CountOf(request, "max_tokens_per_doc"); tokens > 0) {
    writer.Number("max_tokens_per_doc", tokens);
  }
  writer.EndObject();
}

void WriteVertexRerank(const Request& request, Call& call) {
  call.path = "/rankingConfigs/default_ranking_config:rank";
  std::string model;
  dialect::AppendEscaped(model, request.model);
  JsonWriter writer(call.body);
  writer.Object().Text("model", model).Text("query", RequiredText(request, "query")).Array("records");
  size_t index = 0;
  for (const std::string& text : DocumentsToRank(request, call.plan)) {
    writer.Object().Text("id", std::to_string(index++)).Raw("content", text).EndObject();
  }
  writer.EndArray().Number("topN", TopCountOf(request, call.plan)).EndObject();
}

void ReadRanking(const Response& response, Result& result) {
  const Plan& plan = response.plan;
  const Json list = response.document["records"] ? response.document["records"] : response.document["results"];
  bool is_valid = list.is_array();
  std::vector<bool> is_ranked(plan.document_count);
  JsonWriter writer(result.body);
  writer.Object().Array("results");
  for (const Json one : list) {
    auto index = static_cast<size_t>(one["index"].Int().value_or(-1));
    std::from_chars(one["id"].text().begin(), one["id"].text().end(), index);
    if (index >= plan.document_count || is_ranked[index]) {
      is_valid = false;
      break;
    }
    is_ranked[index] = true;
    const Json score = one["score"] ? one["score"] : one["relevance_score"];  // Google omits a score of 0.
    writer.Object().Number("index", static_cast<int64_t>(index));
    writer.Raw("relevance_score", score.Number().has_value() ? score.raw() : "0");
    if (!plan.documents.empty()) {
      writer.Object("document").Raw("text", plan.documents[index]).EndObject();
    }
    writer.EndObject();
  }
  if (!is_valid) {
    result.failure = NoResult("ranking of the documents", "");
    return;
  }

  // The clouds bill a search for each hundred documents that it has begun. Long documents count as several, which only
  // a report of the provider shows.
  constexpr size_t kDocumentsPerSearch = 100;
  const double reported = response.document["meta"]["billed_units"]["search_units"].Number().value_or(0);
  const size_t searches = reported >= 1 ? static_cast<size_t>(std::min<double>(reported, UINT16_MAX))
                                        : (plan.document_count + kDocumentsPerSearch - 1) / kDocumentsPerSearch;
  result.units.web_searches = static_cast<uint16_t>(std::min<size_t>(searches, UINT16_MAX));
  writer.EndArray().Object("meta").Object("billed_units").Number("search_units", result.units.web_searches);
  writer.EndObject().EndObject().EndObject();
}

}  // namespace aurora::media
