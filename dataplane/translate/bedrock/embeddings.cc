// Embeddings of Titan and of Cohere's models on Amazon Bedrock.

#include "dataplane/translate/ir/embeddings.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/cohere/cohere.h"

namespace aurora::dialect {
namespace {

// Amazon passes a body on as it is, so each maker's models have their own.
bool TakesCohereBody(const Capabilities& capabilities) {
  return capabilities.embedding_format == Capabilities::EmbeddingFormat::kCohere;
}

// Titan takes one text at a time.
EmbeddingLimits ConverseEmbeddingLimits(const EmbeddingTarget& target) {
  return {.texts = TakesCohereBody(target.capabilities) ? kCohereTextsMax : 1};
}

void AppendConverseEmbeddingPath(const EmbeddingTarget& target, std::string& out) {
  AppendBedrockPath(target.model, out);
  out += "/invoke";
}

void WriteConverseTexts(const EmbeddingRequest& request, const EmbeddingTarget& target, JsonWriter& writer,
                        Losses& losses) {
  writer.Object();
  if (TakesCohereBody(target.capabilities)) {
    WriteCohereInput(request, writer, losses);
  } else {
    writer.Text("inputText", request.inputs.front().text);
    WriteOption("dimensions", request.options().dimensions, writer);
    if (!request.options().task.empty()) {
      losses.Drop("taskType");
    }
  }
  writer.EndObject();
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

constinit const EmbeddingProvider kConverseEmbeddingProvider{.limits = ConverseEmbeddingLimits,
                                                             .append_path = AppendConverseEmbeddingPath,
                                                             .write = WriteConverseTexts,
                                                             .read = ReadConverseVectors};

}  // namespace aurora::dialect
