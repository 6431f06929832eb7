// Embeddings of Titan, Nova and Cohere's models on Amazon Bedrock.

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

bool TakesNovaBody(const Capabilities& capabilities) {
  return capabilities.embedding_format == Capabilities::EmbeddingFormat::kNova;
}

// Amazon's own models take one text at a time.
EmbeddingLimits ConverseEmbeddingLimits(const EmbeddingTarget& target) {
  return {.texts = TakesCohereBody(target.capabilities) ? kCohereTextsMax : 1,
          .auto_truncate = TakesNovaBody(target.capabilities)};
}

// Nova demands a purpose. Texts to be found are the most common one.
std::string_view NovaPurposeOf(std::string_view task, Losses& losses) {
  if (task == "CLASSIFICATION" || task == "CLUSTERING") {
    return task;
  }
  if (task == "RETRIEVAL_QUERY") {
    return "GENERIC_RETRIEVAL";
  }
  if (!task.empty() && task != "RETRIEVAL_DOCUMENT") {
    losses.Drop("taskType");
  }
  return "GENERIC_INDEX";
}

void WriteNovaInput(const EmbeddingRequest& request, JsonWriter& writer, Losses& losses) {
  const EmbeddingOptions& options = request.options();
  writer.Text("schemaVersion", "nova-multimodal-embed-v1").Text("taskType", "SINGLE_EMBEDDING");
  writer.Object("singleEmbeddingParams").Text("embeddingPurpose", NovaPurposeOf(options.task, losses));
  writer.Raw("embeddingDimension", options.dimensions.empty() ? "3072" : options.dimensions);
  writer.Object("text").Text("truncationMode", options.auto_truncate == "false" ? "NONE" : "END");
  writer.Text("value", request.inputs.front().text).EndObject().EndObject();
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
  } else if (TakesNovaBody(target.capabilities)) {
    WriteNovaInput(request, writer, losses);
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
    out.values.push_back((values.is_object() ? values["embedding"] : values).raw());  // Nova has objects.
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
