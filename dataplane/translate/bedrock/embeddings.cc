// Embeddings of Titan and of Cohere's models on Amazon Bedrock.

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/ir/embeddings.h"

namespace aurora::dialect {
namespace {

// Amazon passes a body on as it is, so each maker's models have their own.
bool TakesCohereBody(const Capabilities& capabilities) {
  return capabilities.embedding_format == Capabilities::EmbeddingFormat::kCohere;
}

// Titan takes one text at a time.
void WriteConverseTexts(const EmbeddingRequest& request, const EmbeddingCall& call, Losses& /*losses*/) {
  AppendBedrockPath(call.model, call.operation);
  call.operation += "/invoke";
  if (TakesCohereBody(call.capabilities)) {
    JsonWriter writer(call.body);
    writer.Object();
    WriteCohereInput(request, writer);
    writer.EndObject();
    return;
  }
  for (const std::string_view text : request.texts) {
    JsonWriter writer(call.body.empty() ? call.body : call.more.emplace_back());
    writer.Object().Text("inputText", text);
    if (request.dimensions) {
      writer.Raw("dimensions", request.dimensions.raw());
    }
    writer.EndObject();
  }
}

Embeddings ReadConverseVectors(Json document) {
  Embeddings out;
  const Json several = document["embeddings"];
  for (const Json values : several.is_object() ? several["float"] : several) {
    out.values.push_back(values.raw());
  }
  if (document["embedding"]) {
    out.values.push_back(document["embedding"].raw());
  }
  out.tokens = document["inputTextTokenCount"].Int().value_or(0);
  return out;
}

}  // namespace

constinit const EmbeddingProvider kConverseEmbeddingProvider{
    .texts_max = [](const Capabilities& can) { return TakesCohereBody(can) ? kCohereTextsMax : kEmbeddingTextsMax; },
    .write = WriteConverseTexts,
    .read = ReadConverseVectors};

}  // namespace aurora::dialect
