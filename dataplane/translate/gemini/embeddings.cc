// Google's embedContent and batchEmbedContents, and Vertex AI's predict.

#include <algorithm>
#include <span>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/ir/embeddings.h"

namespace aurora::dialect {
namespace {

void ReadGeminiText(Json body, EmbeddingRequest& request, Losses& losses, memory::Arena& arena) {
  std::string text;
  for (const Json part : GeminiMember(body, "content")["parts"]) {
    if (!part["text"]) {
      losses.Refuse("content", "This model supports only text input.");
    }
    text += part["text"].text();
  }
  request.texts.push_back(arena.Copy(text));
  request.dimensions = GeminiMember(body, "outputDimensionality");
  const Json task = GeminiMember(body, "taskType");
  for (const Purpose& purpose : kPurposes) {
    if (purpose.task == task.text()) {
      request.purpose = &purpose;
    }
  }
  if (task && request.purpose == nullptr) {
    losses.Drop("taskType");
  }
  if (GeminiMember(body, "title")) {
    losses.Drop("title");
  }
}

void ReadGeminiTexts(Json body, EmbeddingPlan& plan, EmbeddingRequest& request, memory::Arena& arena, Losses& losses) {
  if (plan.single) {
    ReadGeminiText(body, request, losses, arena);
    return;
  }
  for (const Json one : body["requests"]) {
    ReadGeminiText(one, request, losses, arena);
  }
}

void WriteInstances(const EmbeddingRequest& request, std::span<const std::string_view> texts, std::string& out) {
  JsonWriter writer(out);
  writer.Object().Array("instances");
  for (const std::string_view text : texts) {
    writer.Object().Text("content", text);
    if (request.purpose != nullptr) {
      writer.Text("task_type", request.purpose->task);
    }
    writer.EndObject();
  }
  writer.EndArray();
  if (request.dimensions) {
    writer.Object("parameters").Raw("outputDimensionality", request.dimensions.raw()).EndObject();
  }
  writer.EndObject();
}

void WriteEmbeddingOptions(const EmbeddingRequest& request, JsonWriter& writer) {
  if (request.dimensions) {
    writer.Raw("outputDimensionality", request.dimensions.raw());
  }
  if (request.purpose != nullptr) {
    writer.Text("taskType", request.purpose->task);
  }
}

void WriteVertexContent(const EmbeddingRequest& request, std::string_view text, std::string& out) {
  JsonWriter writer(out);
  writer.Object().Object("content").Array("parts").Object().Text("text", text).EndObject().EndArray().EndObject();
  if (request.dimensions || request.purpose != nullptr) {
    WriteEmbeddingOptions(request, writer.Object("embedContentConfig"));
    writer.EndObject();
  }
  writer.EndObject();
}

// There, Gemini's models take one text at a time.
void WriteVertexTexts(const EmbeddingRequest& request, const EmbeddingCall& call) {
  using Form = Capabilities::EmbeddingFormat;
  const Form form = call.capabilities.embedding_format;
  call.operation += "/publishers/google";
  AppendGeminiPath(call.model, call.operation);
  call.operation += form == Form::kEmbedContent ? ":embedContent" : ":predict";
  if (form == Form::kPredict) {
    WriteInstances(request, request.texts, call.body);
    return;
  }
  for (const std::string_view text : request.texts) {
    std::string& body = call.body.empty() ? call.body : call.more.emplace_back();
    form == Form::kEmbedContent ? WriteVertexContent(request, text, body) : WriteInstances(request, {&text, 1}, body);
  }
}

void WriteGeminiTexts(const EmbeddingRequest& request, const EmbeddingCall& call, Losses& /*losses*/) {
  if (call.type == provider::Type::kVertex) {
    WriteVertexTexts(request, call);
    return;
  }
  AppendGeminiPath(call.model, call.operation);
  call.operation += ":batchEmbedContents";
  JsonWriter writer(call.body);
  writer.Object().Array("requests");
  for (const std::string_view text : request.texts) {
    writer.Object()
        .Text("model", "models/" + std::string(call.escaped_model))
        .Object("content")
        .Array("parts")
        .Object();
    writer.Text("text", text).EndObject().EndArray().EndObject();
    WriteEmbeddingOptions(request, writer);
    writer.EndObject();
  }
  writer.EndArray().EndObject();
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
      out.tokens = std::min<int64_t>(out.tokens, INT32_MAX) +
                   std::clamp<int64_t>(embedding["statistics"]["token_count"].Int().value_or(0), 0, INT32_MAX);
    }
  }
  return out;
}

void WriteGeminiVectors(const Embeddings& answer, const EmbeddingPlan& plan, std::string_view /*model*/,
                        JsonWriter& writer) {
  writer.Object();
  if (!plan.single) {
    writer.Array("embeddings");
  }
  for (const std::string_view values : answer.values) {
    if (plan.single) {
      writer.Name("embedding");
    }
    writer.Object().Raw("values", values).EndObject();
    if (plan.single) {
      break;
    }
  }
  if (!plan.single) {
    writer.EndArray();
  }
  writer.Object("usageMetadata").Number("promptTokenCount", answer.tokens).EndObject().EndObject();
}

}  // namespace

constinit const EmbeddingClient kGeminiEmbeddingClient{
    .list = "requests", .read = ReadGeminiTexts, .write = WriteGeminiVectors};
constinit const EmbeddingProvider kGeminiEmbeddingProvider{
    .texts_max = [](const Capabilities&) { return kEmbeddingTextsMax; },
    .write = WriteGeminiTexts,
    .read = ReadGeminiVectors};

}  // namespace aurora::dialect
