#include "dataplane/translate/translator/embeddings.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "dataplane/translate/translator/embedding_parts.h"
#include "shared/base/rng.h"
#include "shared/crypto/encoding.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

TEST_CASE("an OpenAI client gets embeddings of Gemini, as floats or packed", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  EmbeddingPlan plan;
  RequestFacts facts;
  facts.model = "gemini-embedding-001";
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kChat,
                              R"({"model":"x","input":["a","b"],"dimensions":2,"input_type":"search_query"})", facts,
                              plan, sent));
  CHECK(sent.operation == "/models/gemini-embedding-001:batchEmbedContents");
  CHECK(sent.body == R"({"requests":[{"model":"models/gemini-embedding-001","content":{"parts":[{"text":"a"}]},)"
                     R"("outputDimensionality":2,"taskType":"RETRIEVAL_QUERY"},)"
                     R"({"model":"models/gemini-embedding-001","content":{"parts":[{"text":"b"}]},)"
                     R"("outputDimensionality":2,"taskType":"RETRIEVAL_QUERY"}]})");
  const std::string_view answer = R"({"embeddings":[{"values":[1, -0.5]},{"values":[2,3]}]})";
  std::string out;
  CHECK(TranslateEmbeddingsAnswer(workspace, Protocol::kChat, plan, "x", 200, answer, out) == 200);
  CHECK(out == R"({"object":"list","data":[{"object":"embedding","index":0,"embedding":[1, -0.5]},)"
               R"({"object":"embedding","index":1,"embedding":[2,3]}],"model":"x",)"
               R"("usage":{"prompt_tokens":0,"total_tokens":0}})");
  // The SDKs of OpenAI ask for base64 by themselves, and would misread a list.
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kChat, R"({"input":"a","encoding_format":"base64"})", facts, plan,
                              sent));
  out.clear();
  TranslateEmbeddingsAnswer(workspace, Protocol::kChat, plan, "x", 200, answer, out);
  CHECK(out.find(R"("embedding":"AACAPwAAAL8=")") != std::string::npos);
}

TEST_CASE("tokens and too many texts are refused", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  EmbeddingPlan plan;
  std::string many = R"({"input":["a")";
  for (size_t i = 0; i < kEmbeddingTextsMax; ++i) {
    many += R"(,"a")";
  }
  for (const std::string& body :
       {std::string(R"({"input":[1,2]})"), std::string(R"({"input":[[1,2]]})"), std::string("{}"), many + "]}"}) {
    CHECK_FALSE(TranslateEmbeddings(workspace, Protocol::kChat, body, {}, plan, sent));
    CHECK(sent.refusal.param == "input");
  }
}

TEST_CASE("a batch without texts is refused, whoever would get it", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  RequestFacts facts;
  facts.model = "amazon.titan-embed-text-v2:0";
  for (const Protocol provider : {Protocol::kChat, Protocol::kConverse, Protocol::kCohere}) {
    EmbeddingPlan plan{.base64 = false, .single = false, .provider = provider};
    for (const std::string_view body : {R"({"requests":[]})", "{}"}) {
      CHECK_FALSE(TranslateEmbeddings(workspace, Protocol::kGemini, body, facts, plan, sent));
      CHECK(sent.refusal.param == "requests");
    }
  }
}

TEST_CASE("a Gemini client gets embeddings of OpenAI", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  EmbeddingPlan plan{.base64 = false, .single = true, .provider = Protocol::kChat};
  RequestFacts facts;
  facts.model = "text-embedding-3-small";
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kGemini,
                              R"({"content":{"parts":[{"text":"a"}]},"taskType":"CLUSTERING"})", facts, plan, sent));
  CHECK(sent.operation == "/embeddings");
  CHECK(sent.body == R"({"model":"text-embedding-3-small","input":["a"],"encoding_format":"float"})");
  CHECK(sent.dropped == "taskType");
  std::string out;
  TranslateEmbeddingsAnswer(workspace, Protocol::kGemini, plan, "x", 200,
                            R"({"data":[{"index":0,"embedding":[1,2]}],"usage":{"prompt_tokens":3}})", out);
  CHECK(out == R"({"embedding":{"values":[1,2]},"usageMetadata":{"promptTokenCount":3}})");
}

TEST_CASE("an OpenAI client gets embeddings of Amazon's models, each in its maker's form", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  EmbeddingPlan plan{.base64 = false, .single = false, .provider = Protocol::kConverse};
  RequestFacts facts;
  facts.type = provider::Type::kBedrock;
  facts.model = "amazon.titan-embed-text-v2:0";
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kChat, R"({"input":["a"],"dimensions":256})", facts, plan, sent));
  CHECK(sent.operation == "/model/amazon.titan-embed-text-v2%3A0/invoke");
  CHECK(sent.body == R"({"inputText":"a","dimensions":256})");
  std::string out;
  TranslateEmbeddingsAnswer(workspace, Protocol::kChat, plan, "x", 200,
                            R"({"embedding":[1,2],"inputTextTokenCount":3})", out);
  CHECK(out == R"({"object":"list","data":[{"object":"embedding","index":0,"embedding":[1,2]}],"model":"x",)"
               R"("usage":{"prompt_tokens":3,"total_tokens":3}})");
  CHECK(plan.tokens == 3);
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kChat, R"({"input":["a","b","c"]})", facts, plan, sent));
  CHECK(sent.body == R"({"inputText":"a"})");
  CHECK(sent.more == std::vector<std::string>{R"({"inputText":"b"})", R"({"inputText":"c"})"});
  plan.tokens = 0;
  EmbeddingParts parts(0, Protocol::kChat, plan);
  const std::string huge = R"({"embedding":[ 1],"inputTextTokenCount":9223372036854775807})";
  parts.Add(2, parts.Translate(2, R"({"embedding":[2],"inputTextTokenCount":7})"));
  CHECK(parts.Translate(1, "{}").vectors.empty());
  CHECK(parts.Translate(1, R"({"embeddings":[[1],[2]]})").vectors.empty());
  parts.Add(1, parts.Translate(1, huge));
  parts.Add(0, parts.Translate(0, huge));
  CHECK(parts.Join("x") == R"({"object":"list","data":[{"object":"embedding","index":0,"embedding":[1]},)"
                           R"({"object":"embedding","index":1,"embedding":[1]},)"
                           R"({"object":"embedding","index":2,"embedding":[2]}],"model":"x",)"
                           R"("usage":{"prompt_tokens":4294967301,"total_tokens":4294967301}})");
  facts.model = "cohere.embed-multilingual-v3";
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kChat, R"({"input":["a","b"]})", facts, plan, sent));
  CHECK(sent.body == R"({"texts":["a","b"],"input_type":"search_document"})");
  out.clear();
  TranslateEmbeddingsAnswer(workspace, Protocol::kChat, plan, "x", 200, R"({"embeddings":[[1],[2]]})", out);
  CHECK(out.find(R"("index":1,"embedding":[2]})") != std::string::npos);
}

TEST_CASE("texts are split by count, by size and where their options differ", "[dialect]") {
  const auto counts_of = [](const std::string& requests) {
    Workspace workspace;
    TranslatedRequest sent;
    EmbeddingPlan plan;
    RequestFacts facts;
    facts.type = provider::Type::kVertex;
    facts.model = "text-embedding-005";
    REQUIRE(TranslateEmbeddings(workspace, Protocol::kGemini, R"({"requests":[)" + requests.substr(1) + "]}", facts,
                                plan, sent));
    std::string counts;
    for (const EmbeddingPlan::Part& part : plan.parts) {
      counts += std::to_string(part.count) + " ";
    }
    return counts;
  };
  const auto texts = [](size_t count, size_t bytes, const std::string& options = "") {
    std::string list;
    for (size_t i = 0; i < count; ++i) {
      list += ",{" + options + R"("content":{"parts":[{"text":")" + std::string(bytes, '7') + R"("}]}})";
    }
    return list;
  };

  CHECK(counts_of(texts(501, 1)) == "250 250 1 ");
  CHECK(counts_of(texts(3, 9000) + texts(1, 50'000) + texts(2, 1)) == "2 1 1 2 ");
  CHECK(counts_of(texts(2, 1) + texts(3, 1, R"("outputDimensionality":8,)")) == "2 3 ");
}

TEST_CASE("what a provider lacks of Vertex AI's options is listed, and media are rejected", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  EmbeddingPlan plan{.single = true, .provider = Protocol::kCohere};
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kGemini,
                              R"({"content":{"parts":[{"text":"a"}]},"embedContentConfig":{"title":"t",)"
                              R"("taskType":"RETRIEVAL_QUERY","outputDimensionality":256,"autoTruncate":false}})",
                              {}, plan, sent));
  CHECK(sent.body.ends_with(R"("texts":["a"],"input_type":"search_query","output_dimension":256})"));
  CHECK(sent.dropped == "title, autoTruncate");

  const std::string picture = R"("content":{"parts":[{"inlineData":{"data":"AA=="}}]})";
  CHECK_FALSE(TranslateEmbeddings(workspace, Protocol::kGemini, "{" + picture + "}", {}, plan, sent));
  plan.provider = Protocol::kGemini;
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kGemini, "{" + picture + "}", {}, plan, sent));
  CHECK(sent.body.find(picture) != std::string::npos);
}

TEST_CASE("base64 has the nearest float of each number, also halfway between two", "[dialect]") {
  std::vector<std::string> numbers = {"0", "-0.0", "0.0", "1e-60", "0.5e1", "-0.25E-3", "12.5", "0.99999999999999999"};
  Rng rng(1);
  for (int i = 0; i < 30'000; ++i) {
    const float value = std::ldexp(static_cast<float>(rng.Next() % 2'000'001) / 1e6F - 1, -(i % 23));
    const double halfway = (double{value} + double{std::nextafter(value, 2.0F)}) / 2;
    std::array<char, 64> text{};
    numbers.emplace_back(text.data(),
                         std::to_chars(text.begin(), text.end(), halfway, std::chars_format::fixed, 1 + i % 30).ptr);
  }

  std::string list;
  std::string floats;
  for (const std::string& number : numbers) {
    list += (rng.Next() % 2 == 0 ? "," : " ,\n  ") + number;
    const float nearest = std::strtof(number.c_str(), nullptr);
    floats.append(reinterpret_cast<const char*>(&nearest), sizeof nearest);
  }
  Workspace workspace;
  EmbeddingPlan plan{.base64 = true};
  std::string out;
  const std::string response = R"({"embeddings":[{"values":[)" + list.substr(list.find('0')) + "]}]}";
  REQUIRE(TranslateEmbeddingsAnswer(workspace, Protocol::kChat, plan, "x", 200, response, out) == 200);
  CHECK(out.find('"' + crypto::Base64Encode(floats) + '"') != std::string::npos);

  for (const std::string number : {"0.", "-0.e1", "0.1.2", "00.1", "-.5", "0.5e", "0.5:", "0.12345678/"}) {
    CHECK_FALSE(JsonTree().Parse("[" + number + std::string(40, ' ') + "]"));
  }
}

}  // namespace
}  // namespace aurora::dialect
