// Google's embedContent and batchEmbedContents, and Vertex AI's predict.

#include "dataplane/translate/ir/embeddings.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/gemini/gemini.h"

namespace aurora::dialect {
namespace {

using EmbeddingFormat = Capabilities::EmbeddingFormat;

// The Gemini API has the options beside the content. Vertex AI has them in `config`.
EmbeddingInput ReadGeminiInput(Json one, Json config, memory::Arena& arena) {
  const auto option = [one, config](std::string_view name) {
    const Json value = GeminiMember(config, name);
    return value ? value : GeminiMember(one, name);
  };
  const Json content = one["content"];
  EmbeddingInput input{.text = content.text(),
                       .title = RawOption(option("title")),
                       .options = {.dimensions = RawOption(option("outputDimensionality")),
                                   .task = option("taskType").text(),
                                   .auto_truncate = RawOption(option("autoTruncate")),
                                   .document_ocr = RawOption(option("documentOcr")),
                                   .audio_track_extraction = RawOption(option("audioTrackExtraction"))}};

  std::string text;
  for (const Json part : content["parts"]) {
    input.has_media = input.has_media || !part["text"];
    text += part["text"].text();
  }
  if (content.is_object()) {
    input.text = arena.Copy(text);
    input.content = content.raw();
  }
  return input;
}

std::vector<EmbeddingInput> ReadGeminiTexts(Json body, EmbeddingPlan& plan, memory::Arena& arena, Losses& losses) {
  if (plan.single) {
    return {ReadGeminiInput(body, GeminiMember(body, "embedContentConfig"), arena)};
  }

  // All instances share the parameters, so the time to search them is bounded.
  constexpr size_t kParametersMax = 64;
  const Json parameters = body["parameters"];
  if (parameters.values() > kParametersMax) {
    losses.Refuse("parameters", "There are too many parameters.");
    return {};
  }

  std::vector<EmbeddingInput> inputs;
  for (const Json one : body[plan.predicts ? "instances" : "requests"]) {
    if (inputs.size() <= kEmbeddingTextsMax) {
      const Json config = plan.predicts ? parameters : GeminiMember(one, "embedContentConfig");
      inputs.push_back(ReadGeminiInput(one, config, arena));
    }
    if (GeminiMember(one, "mimeType")) {
      losses.Drop("mimeType");
    }
  }
  return inputs;
}

// On Vertex AI, Gemini's models take one text at a time, and the others 20 000 tokens.
EmbeddingLimits GeminiEmbeddingLimits(const EmbeddingTarget& target) {
  if (target.type != provider::Type::kVertex) {
    return {.texts = kGeminiTextsMax, .media = true, .title = true};
  }
  const EmbeddingFormat format = target.capabilities.embedding_format;
  const bool by_content = format == EmbeddingFormat::kEmbedContent;
  return {.texts = format == EmbeddingFormat::kPredict ? 250U : 1U,
          .bytes = 20'000,
          .media = by_content,
          .title = true,
          .auto_truncate = true,
          .extraction = by_content};
}

void AppendGeminiEmbeddingPath(const EmbeddingTarget& target, std::string& out) {
  if (target.type != provider::Type::kVertex) {
    AppendGeminiPath(target.model, out);
    out += ":batchEmbedContents";
    return;
  }
  out += "/publishers/google";
  AppendGeminiPath(target.model, out);
  out += target.capabilities.embedding_format == EmbeddingFormat::kEmbedContent ? ":embedContent" : ":predict";
}

void WriteInstances(const EmbeddingRequest& request, JsonWriter& writer) {
  const EmbeddingOptions& options = request.options();
  writer.Array("instances");
  for (const EmbeddingInput& input : request.inputs) {
    writer.Object().Text("content", input.text);
    if (!options.task.empty()) {
      writer.Text("task_type", options.task);
    }
    WriteOption("title", input.title, writer);
    writer.EndObject();
  }
  writer.EndArray();

  if (!options.dimensions.empty() || !options.auto_truncate.empty()) {
    writer.Object("parameters");
    WriteOption("outputDimensionality", options.dimensions, writer);
    WriteOption("autoTruncate", options.auto_truncate, writer);
    writer.EndObject();
  }
}

void WriteEmbeddedContent(const EmbeddingInput& input, JsonWriter& writer) {
  if (input.content.empty()) {
    writer.Object("content").Array("parts").Object().Text("text", input.text).EndObject().EndArray().EndObject();
  } else {
    writer.Raw("content", input.content);
  }
}

void WriteEmbeddingOptions(const EmbeddingInput& input, JsonWriter& writer) {
  WriteOption("outputDimensionality", input.options.dimensions, writer);
  if (!input.options.task.empty()) {
    writer.Text("taskType", input.options.task);
  }
  WriteOption("title", input.title, writer);
}

void WriteVertexContent(const EmbeddingInput& input, JsonWriter& writer) {
  WriteEmbeddedContent(input, writer);
  if (input.options != EmbeddingOptions() || !input.title.empty()) {
    WriteEmbeddingOptions(input, writer.Object("embedContentConfig"));
    WriteOption("autoTruncate", input.options.auto_truncate, writer);
    WriteOption("documentOcr", input.options.document_ocr, writer);
    WriteOption("audioTrackExtraction", input.options.audio_track_extraction, writer);
    writer.EndObject();
  }
}

void WriteEmbeddingBatch(const EmbeddingRequest& request, std::string_view model, JsonWriter& writer) {
  const std::string name = (model.starts_with("models/") ? "" : "models/") + std::string(model);
  writer.Array("requests");
  for (const EmbeddingInput& input : request.inputs) {
    WriteEmbeddedContent(input, writer.Object().Text("model", name));
    WriteEmbeddingOptions(input, writer);
    writer.EndObject();
  }
  writer.EndArray();
}

void WriteGeminiTexts(const EmbeddingRequest& request, const EmbeddingTarget& target, JsonWriter& writer,
                      Losses& /*losses*/) {
  writer.Object();
  if (target.type != provider::Type::kVertex) {
    WriteEmbeddingBatch(request, target.escaped_model, writer);
  } else if (target.capabilities.embedding_format == EmbeddingFormat::kEmbedContent) {
    WriteVertexContent(request.inputs.front(), writer);
  } else {
    WriteInstances(request, writer);
  }
  writer.EndObject();
}

Embeddings ReadGeminiVectors(Json document) {
  Embeddings out;
  for (const Json embedding : document["embeddings"]) {
    out.values.push_back(embedding["values"].raw());
  }
  if (document["embedding"]) {
    out.values.push_back(document["embedding"]["values"].raw());
  }
  out.tokens = document["usageMetadata"]["promptTokenCount"].Int().value_or(0);
  for (const Json prediction : document["predictions"]) {
    const Json embedding = prediction["embeddings"];
    if (embedding["values"].is_array()) {
      out.values.push_back(embedding["values"].raw());
      out.statistics.push_back(RawOption(embedding["statistics"]));
      out.tokens = std::min<int64_t>(out.tokens, INT32_MAX) +
                   std::clamp<int64_t>(embedding["statistics"]["token_count"].Int().value_or(0), 0, INT32_MAX);
    }
  }
  return out;
}

void BeginGeminiVectors(const EmbeddingPlan& plan, JsonWriter& writer) {
  writer.Object();
  if (!plan.single) {
    writer.Array(plan.predicts ? "predictions" : "embeddings");
  }
}

void WriteGeminiVectors(const Embeddings& vectors, size_t /*first*/, const EmbeddingPlan& plan, JsonWriter& writer) {
  for (size_t i = 0; i < vectors.values.size(); ++i) {
    if (plan.single) {
      writer.Object("embedding").Raw("values", vectors.values[i]).EndObject();
      return;
    }
    if (plan.predicts) {
      writer.Object().Object("embeddings").Raw("values", vectors.values[i]);
      WriteOption("statistics", i < vectors.statistics.size() ? vectors.statistics[i] : "", writer);
      writer.EndObject().EndObject();
    } else {
      writer.Object().Raw("values", vectors.values[i]).EndObject();
    }
  }
}

void EndGeminiVectors(const EmbeddingPlan& plan, std::string_view /*model*/, JsonWriter& writer) {
  if (!plan.single) {
    writer.EndArray();
  }
  writer.Object("usageMetadata").Number("promptTokenCount", plan.tokens).EndObject().EndObject();
}

}  // namespace

constinit const EmbeddingClient kGeminiEmbeddingClient{.list = "requests",
                                                       .read = ReadGeminiTexts,
                                                       .begin = BeginGeminiVectors,
                                                       .write = WriteGeminiVectors,
                                                       .end = EndGeminiVectors};
constinit const EmbeddingProvider kGeminiEmbeddingProvider{.limits = GeminiEmbeddingLimits,
                                                           .append_path = AppendGeminiEmbeddingPath,
                                                           .write = WriteGeminiTexts,
                                                           .read = ReadGeminiVectors};

}  // namespace aurora::dialect
