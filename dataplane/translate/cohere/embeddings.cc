// Cohere's /v2/embed.

#include "dataplane/translate/ir/embeddings.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/cohere/cohere.h"

namespace aurora::dialect {
namespace {

void WriteCohereTexts(const EmbeddingRequest& request, const EmbeddingTarget& target, JsonWriter& writer,
                      Losses& losses) {
  writer.Object().Text("model", target.escaped_model).Raw("embedding_types", R"(["float"])");
  WriteCohereInput(request, writer, losses);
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
void WriteCohereInput(const EmbeddingRequest& request, JsonWriter& writer, Losses& losses) {
  const EmbeddingOptions& options = request.options();
  const Purpose* const purpose = std::ranges::find(kPurposes, options.task, &Purpose::task);
  const bool known = purpose != std::end(kPurposes);
  if (!known && !options.task.empty()) {
    losses.Drop("taskType");
  }

  writer.Array("texts");
  for (const EmbeddingInput& input : request.inputs) {
    writer.Text(input.text);
  }
  writer.EndArray().Text("input_type", known ? purpose->word : kPurposes[0].word);
  WriteOption("output_dimension", options.dimensions, writer);
}

constinit const EmbeddingProvider kCohereEmbeddingProvider{
    .limits = [](const EmbeddingTarget&) { return EmbeddingLimits{.texts = kCohereTextsMax}; },
    .append_path = [](const EmbeddingTarget&, std::string& out) { out += "/embed"; },
    .write = WriteCohereTexts,
    .read = ReadCohereVectors};

}  // namespace aurora::dialect
