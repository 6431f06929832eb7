// OpenAI's /v1/embeddings.
#include "dataplane/translate/ir/embeddings.h"

#include <bit>
#include <charconv>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/openai/chat.h"
#include "shared/crypto/encoding.h"

namespace aurora::dialect {
namespace {

std::vector<EmbeddingInput> ReadOpenAiTexts(Json body, EmbeddingPlan& plan, memory::Arena& /*arena*/, Losses& losses) {
  plan.base64 = body["encoding_format"].text() == "base64";
  EmbeddingOptions options;
  options.dimensions = RawOption(body["dimensions"]);
  for (const Purpose& purpose : kPurposes) {
    if (purpose.word == body["input_type"].text()) {
      options.task = purpose.task;
    }
  }

  std::vector<EmbeddingInput> inputs;
  const Json input = body["input"];
  if (input.is_string()) {
    inputs.push_back({.text = input.text(), .options = options});
  }
  for (const Json text : input) {
    if (!text.is_string()) {
      losses.Refuse("input",
                    "This model accepts text, not tokens. In LangChain, set check_embedding_ctx_length=False.");
    } else if (inputs.size() <= kEmbeddingTextsMax) {
      inputs.push_back({.text = text.text(), .options = options});
    }
  }
  return inputs;
}

// OpenAI takes 2048 texts, but compatible servers take fewer, and the response to so many is too large to translate.
EmbeddingLimits OpenAiEmbeddingLimits(const EmbeddingTarget& /*target*/) {
  return {.texts = 100, .bytes = 300'000};
}

void WriteOpenAiTexts(const EmbeddingRequest& request, const EmbeddingTarget& target, JsonWriter& writer,
                      Losses& losses) {
  if (!request.options().task.empty()) {
    losses.Drop("taskType");
  }
  writer.Object().Text("model", target.escaped_model).Array("input");
  for (const EmbeddingInput& input : request.inputs) {
    writer.Text(input.text);
  }
  writer.EndArray().Text("encoding_format", "float");
  WriteOption("dimensions", request.options().dimensions, writer);
  writer.EndObject();
}

Embeddings ReadOpenAiVectors(Json document) {
  Embeddings out;
  for (const Json item : document["data"]) {
    out.values.push_back(item["embedding"].raw());
  }
  out.tokens = document["usage"]["prompt_tokens"].Int().value_or(0);
  return out;
}

// The numbers of a JSON array as base64 of little-endian floats.
std::string PackFloats(std::string_view array) {
  std::string bytes;
  const char* at = array.data() + 1;
  const char* const end = array.data() + array.size();
  while (at < end) {
    float value = 0;
    const auto [next, error] = std::from_chars(at, end, value);
    if (error != std::errc()) {
      ++at;  // a comma, white space or the bracket
      continue;
    }
    const auto bits = std::bit_cast<uint32_t>(value);
    for (int shift = 0; shift < 32; shift += 8) {
      bytes += static_cast<char>((bits >> shift) & 0xff);
    }
    at = next;
  }
  return crypto::Base64Encode(bytes);
}

void BeginOpenAiVectors(const EmbeddingPlan& /*plan*/, JsonWriter& writer) {
  writer.Object().Text("object", "list").Array("data");
}

void WriteOpenAiVectors(const Embeddings& vectors, size_t first, const EmbeddingPlan& plan, JsonWriter& writer) {
  auto index = static_cast<int64_t>(first);
  for (const std::string_view values : vectors.values) {
    writer.Object().Text("object", "embedding").Number("index", index++).Name("embedding");
    if (plan.base64) {
      writer.Text(PackFloats(values));
    } else {
      writer.Raw(values);
    }
    writer.EndObject();
  }
}

void EndOpenAiVectors(const EmbeddingPlan& plan, std::string_view model, JsonWriter& writer) {
  writer.EndArray().Text("model", model).Object("usage").Number("prompt_tokens", plan.tokens);
  writer.Number("total_tokens", plan.tokens).EndObject().EndObject();
}

}  // namespace

constinit const EmbeddingClient kOpenAiEmbeddingClient{.list = "input",
                                                       .read = ReadOpenAiTexts,
                                                       .begin = BeginOpenAiVectors,
                                                       .write = WriteOpenAiVectors,
                                                       .end = EndOpenAiVectors};
constinit const EmbeddingProvider kOpenAiEmbeddingProvider{
    .limits = OpenAiEmbeddingLimits,
    .append_path = [](const EmbeddingTarget&, std::string& out) { out += "/embeddings"; },
    .write = WriteOpenAiTexts,
    .read = ReadOpenAiVectors};

}  // namespace aurora::dialect
