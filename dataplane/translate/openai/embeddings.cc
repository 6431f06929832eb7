// OpenAI's /v1/embeddings.
#include <bit>
#include <charconv>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/embeddings.h"
#include "dataplane/translate/openai/chat.h"
#include "shared/crypto/encoding.h"

namespace aurora::dialect {
namespace {

void ReadEmbeddingInput(Json input, EmbeddingRequest& request, Losses& losses) {
  if (input.is_string()) {
    request.texts.push_back(input.text());
    return;
  }
  for (const Json text : input) {
    if (text.is_string()) {
      request.texts.push_back(text.text());
    } else {
      losses.Refuse("input", "This model accepts text, not tokens.");
    }
  }
}

void ReadOpenAiTexts(Json body, EmbeddingPlan& plan, EmbeddingRequest& request, memory::Arena& /*arena*/,
                     Losses& losses) {
  ReadEmbeddingInput(body["input"], request, losses);
  request.dimensions = body["dimensions"];
  plan.base64 = body["encoding_format"].text() == "base64";
  for (const Purpose& purpose : kPurposes) {
    if (purpose.word == body["input_type"].text()) {
      request.purpose = &purpose;
    }
  }
}

void WriteOpenAiTexts(const EmbeddingRequest& request, const EmbeddingCall& call, Losses& losses) {
  if (request.purpose != nullptr) {
    losses.Drop("taskType");
  }
  call.operation = "/embeddings";
  JsonWriter writer(call.body);
  writer.Object().Text("model", call.escaped_model).Array("input");
  for (const std::string_view text : request.texts) {
    writer.Text(text);
  }
  writer.EndArray().Text("encoding_format", "float");
  if (request.dimensions) {
    writer.Raw("dimensions", request.dimensions.raw());
  }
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

void WriteOpenAiVectors(const Embeddings& answer, const EmbeddingPlan& plan, std::string_view model,
                        JsonWriter& writer) {
  writer.Object().Text("object", "list").Array("data");
  int64_t index = 0;
  for (const std::string_view values : answer.values) {
    writer.Object().Text("object", "embedding").Number("index", index++).Name("embedding");
    if (plan.base64) {
      writer.Text(PackFloats(values));
    } else {
      writer.Raw(values);
    }
    writer.EndObject();
  }
  writer.EndArray().Text("model", model).Object("usage").Number("prompt_tokens", answer.tokens);
  writer.Number("total_tokens", answer.tokens).EndObject().EndObject();
}

}  // namespace

constinit const EmbeddingClient kOpenAiEmbeddingClient{
    .list = "input", .read = ReadOpenAiTexts, .write = WriteOpenAiVectors};
constinit const EmbeddingProvider kOpenAiEmbeddingProvider{
    .texts_max = [](const Capabilities&) { return kEmbeddingTextsMax; },
    .write = WriteOpenAiTexts,
    .read = ReadOpenAiVectors};

}  // namespace aurora::dialect
