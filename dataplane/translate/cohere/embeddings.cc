// Cohere's /v2/embed.

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/ir/embeddings.h"

namespace aurora::dialect {
namespace {

void WriteCohereTexts(const EmbeddingRequest& request, const EmbeddingCall& call, Losses& /*losses*/) {
  call.operation = "/embed";
  JsonWriter writer(call.body);
  writer.Object().Text("model", call.escaped_model).Raw("embedding_types", R"(["float"])");
  WriteCohereInput(request, writer);
  writer.EndObject();
}

Embeddings ReadCohereVectors(Json document) {
  Embeddings out;
  for (const Json values : document["embeddings"]["float"]) {
    out.values.push_back(values.raw());
  }
  out.tokens = document["meta"]["billed_units"]["input_tokens"].Int().value_or(0);
  return out;
}

}  // namespace

// Cohere demands a purpose. Texts to be found are the most common one.
void WriteCohereInput(const EmbeddingRequest& request, JsonWriter& writer) {
  writer.Array("texts");
  for (const std::string_view text : request.texts) {
    writer.Text(text);
  }
  writer.EndArray().Text("input_type", request.purpose == nullptr ? kPurposes[0].word : request.purpose->word);
  if (request.dimensions) {
    writer.Raw("output_dimension", request.dimensions.raw());
  }
}

constinit const EmbeddingProvider kCohereEmbeddingProvider{
    .texts_max = [](const Capabilities&) { return kCohereTextsMax; },
    .write = WriteCohereTexts,
    .read = ReadCohereVectors};

}  // namespace aurora::dialect
