#include "dataplane/translate/translator/embeddings.h"

#include <bit>
#include <charconv>
#include <optional>

#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/ir/text.h"
#include "shared/crypto/encoding.h"

namespace aurora::dialect {
namespace {

constexpr size_t kCohereTextsMax = 96;

struct Purpose {
  std::string_view word;  // Cohere's input_type, which some clients send to others too
  std::string_view task;  // Gemini's taskType
};
constexpr Purpose kPurposes[] = {
    {"search_document", "RETRIEVAL_DOCUMENT"},
    {"search_query", "RETRIEVAL_QUERY"},
    {"classification", "CLASSIFICATION"},
    {"clustering", "CLUSTERING"},
};

// What both protocols say.
struct EmbeddingRequest {
  std::vector<std::string_view> texts;
  Json dimensions;
  const Purpose* purpose = nullptr;
};

void ReadOpenAiTexts(Json input, EmbeddingRequest& request, Losses& losses) {
  if (input.is_string()) {
    request.texts.push_back(input.text());
    return;
  }
  for (const Json text : input) {
    if (text.is_string()) {
      request.texts.push_back(text.text());
    } else {
      losses.Refuse("input", "This model takes text, not tokens.");
    }
  }
}

void ReadOpenAi(Json body, EmbeddingRequest& request, EmbeddingPlan& plan, Losses& losses) {
  ReadOpenAiTexts(body["input"], request, losses);
  request.dimensions = body["dimensions"];
  plan.base64 = body["encoding_format"].text() == "base64";
  for (const Purpose& purpose : kPurposes) {
    if (purpose.word == body["input_type"].text()) {
      request.purpose = &purpose;
    }
  }
}

void ReadGemini(Json body, EmbeddingRequest& request, Losses& losses, memory::Arena& arena) {
  std::string text;
  for (const Json part : GeminiMember(body, "content")["parts"]) {
    if (!part["text"]) {
      losses.Refuse("content", "This model takes only text.");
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

void WriteOpenAi(const EmbeddingRequest& request, std::string_view model, std::string& out) {
  JsonWriter writer(out);
  writer.Object().Text("model", model).Array("input");
  for (const std::string_view text : request.texts) {
    writer.Text(text);
  }
  writer.EndArray().Text("encoding_format", "float");
  if (request.dimensions) {
    writer.Raw("dimensions", request.dimensions.raw());
  }
  writer.EndObject();
}

void WriteGemini(const EmbeddingRequest& request, std::string_view model, std::string& out) {
  JsonWriter writer(out);
  writer.Object().Array("requests");
  for (const std::string_view text : request.texts) {
    writer.Object().Text("model", "models/" + std::string(model)).Object("content").Array("parts").Object();
    writer.Text("text", text).EndObject().EndArray().EndObject();
    if (request.dimensions) {
      writer.Raw("outputDimensionality", request.dimensions.raw());
    }
    if (request.purpose != nullptr) {
      writer.Text("taskType", request.purpose->task);
    }
    writer.EndObject();
  }
  writer.EndArray().EndObject();
}

// Cohere demands a purpose. Texts to be found are the most common one.
void WriteCohereTexts(const EmbeddingRequest& request, JsonWriter& writer) {
  writer.Array("texts");
  for (const std::string_view text : request.texts) {
    writer.Text(text);
  }
  writer.EndArray().Text("input_type", request.purpose == nullptr ? kPurposes[0].word : request.purpose->word);
  if (request.dimensions) {
    writer.Raw("output_dimension", request.dimensions.raw());
  }
}

void WriteCohere(const EmbeddingRequest& request, std::string_view model, std::string& out) {
  JsonWriter writer(out);
  writer.Object().Text("model", model).Raw("embedding_types", R"(["float"])");
  WriteCohereTexts(request, writer);
  writer.EndObject();
}

// Amazon passes a body on as it is, so each maker's models have their own.
bool IsCohereOnBedrock(std::string_view model) {
  return model.find("cohere.") != std::string_view::npos;
}

// Titan takes one text at a time.
void WriteBedrock(const EmbeddingRequest& request, std::string_view model, TranslatedRequest& out) {
  if (IsCohereOnBedrock(model)) {
    JsonWriter writer(out.body);
    writer.Object();
    WriteCohereTexts(request, writer);
    writer.EndObject();
    return;
  }
  for (const std::string_view text : request.texts) {
    JsonWriter writer(out.body.empty() ? out.body : out.more.emplace_back());
    writer.Object().Text("inputText", text);
    if (request.dimensions) {
      writer.Raw("dimensions", request.dimensions.raw());
    }
    writer.EndObject();
  }
}

size_t TextsMaxOf(Protocol provider, std::string_view model) {
  const bool cohere = provider == Protocol::kCohere || (provider == Protocol::kConverse && IsCohereOnBedrock(model));
  return cohere ? kCohereTextsMax : kEmbeddingTextsMax;
}

// What every provider answers.
struct Embeddings {
  std::vector<std::string_view> values;  // JSON arrays of numbers
  int64_t tokens = 0;
};

Embeddings ReadEmbeddings(Json document, Protocol provider) {
  Embeddings out;
  if (provider == Protocol::kCohere) {
    for (const Json values : document["embeddings"]["float"]) {
      out.values.push_back(values.raw());
    }
    out.tokens = document["meta"]["billed_units"]["input_tokens"].Int().value_or(0);
  } else if (provider == Protocol::kConverse) {
    const Json several = document["embeddings"];
    for (const Json values : several.is_object() ? several["float"] : several) {
      out.values.push_back(values.raw());
    }
    if (document["embedding"]) {
      out.values.push_back(document["embedding"].raw());
    }
    out.tokens = document["inputTextTokenCount"].Int().value_or(0);
  } else if (provider == Protocol::kGemini) {
    for (const Json embedding : document["embeddings"]) {
      out.values.push_back(embedding["values"].raw());
    }
    if (document["embedding"]) {
      out.values.push_back(document["embedding"]["values"].raw());
    }
    out.tokens = document["usageMetadata"]["promptTokenCount"].Int().value_or(0);
  } else {
    for (const Json item : document["data"]) {
      out.values.push_back(item["embedding"].raw());
    }
    out.tokens = document["usage"]["prompt_tokens"].Int().value_or(0);
  }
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

void AnswerOpenAi(const Embeddings& answer, const EmbeddingPlan& plan, std::string_view model, JsonWriter& writer) {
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

void AnswerGemini(const Embeddings& answer, const EmbeddingPlan& plan, JsonWriter& writer) {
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

bool TranslateEmbeddings(Workspace& workspace, Protocol client, std::string_view body, const RequestFacts& facts,
                         EmbeddingPlan& plan, TranslatedRequest& out) {
  out = TranslatedRequest();
  workspace.Reset();
  Losses losses;
  EmbeddingRequest request;
  if (!workspace.tree.Parse(body) || !workspace.tree.root().is_object()) {
    losses.Refuse("", "The body is not a JSON object.", "invalid_json");
  } else if (client != Protocol::kGemini) {
    ReadOpenAi(workspace.tree.root(), request, plan, losses);
  } else if (plan.single) {
    ReadGemini(workspace.tree.root(), request, losses, workspace.arena);
  } else {
    for (const Json one : workspace.tree.root()["requests"]) {
      ReadGemini(one, request, losses, workspace.arena);
    }
  }
  const std::string_view list = client == Protocol::kGemini ? "requests" : "input";
  if (request.texts.empty()) {
    losses.Refuse(list, "This model takes one or more texts, and no tokens.");
  }
  const size_t texts_max = TextsMaxOf(plan.provider, facts.model);
  if (request.texts.size() > texts_max) {
    losses.Refuse(list, "This model takes at most " + std::to_string(texts_max) + " texts at once.");
  }
  if (losses.refused()) {
    out.refusal = RefusalOf(losses);
    return false;
  }
  const std::string_view model = Escape(facts.model, workspace.arena);
  if (plan.provider == Protocol::kCohere) {
    WriteCohere(request, model, out.body);
    out.operation = "/embed";
  } else if (plan.provider == Protocol::kConverse) {
    WriteBedrock(request, model, out);
    AppendBedrockPath(facts.model, out.operation);
    out.operation += "/invoke";
  } else if (client == Protocol::kGemini) {
    if (request.purpose != nullptr) {
      losses.Drop("taskType");
    }
    WriteOpenAi(request, model, out.body);
    out.operation = "/embeddings";
  } else {
    WriteGemini(request, model, out.body);
    AppendGeminiPath(facts.model, out.operation);
    out.operation += ":batchEmbedContents";
  }
  out.dropped = losses.dropped();
  return true;
}

bool JoinEmbeddings(Workspace& workspace, const std::vector<std::string>& answers, std::string& out) {
  JsonWriter writer(out);
  int64_t tokens = 0;
  writer.Object().Array("embeddings");
  for (const std::string& answer : answers) {
    workspace.Reset();
    if (!workspace.tree.Parse(answer) || !workspace.tree.root()["embedding"].is_array()) {
      return false;
    }
    const Embeddings one = ReadEmbeddings(workspace.tree.root(), Protocol::kConverse);
    writer.Raw(one.values.front());
    tokens += one.tokens;
  }
  writer.EndArray().Number("inputTextTokenCount", tokens).EndObject();
  return true;
}

// NOLINTNEXTLINE(readability-function-size): its seven parameters have nothing in common
int TranslateEmbeddingsAnswer(Workspace& workspace, Protocol client, EmbeddingPlan& plan, std::string_view model,
                              int status, std::string_view body, std::string& out) {
  workspace.Reset();
  Failure failure;
  if (status >= 300) {
    failure = TranslateError(workspace, plan.provider, client, status, body);
  } else if (!workspace.tree.Parse(body) || !workspace.tree.root().is_object()) {
    failure = {.status = 502, .code = {}, .message = "The provider's answer could not be read.", .param = {}};
  }
  if (failure.status != 0) {
    WriteError(client, failure, out);
    return failure.status;
  }
  JsonWriter writer(out);
  const Embeddings answer = ReadEmbeddings(workspace.tree.root(), plan.provider);
  plan.tokens = answer.tokens;
  if (client == Protocol::kGemini) {
    AnswerGemini(answer, plan, writer);
  } else {
    AnswerOpenAi(answer, plan, Escape(model, workspace.arena), writer);
  }
  return 200;
}

}  // namespace aurora::dialect
