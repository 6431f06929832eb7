#include "dataplane/translate/translator/embeddings.h"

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
  out.clear();
  CHECK(JoinEmbeddings(workspace,
                       {R"({"embedding":[1],"inputTextTokenCount":3})", R"({"embedding":[2],"inputTextTokenCount":4})"},
                       out));
  CHECK(out == R"({"embeddings":[[1],[2]],"inputTextTokenCount":7})");
  CHECK_FALSE(JoinEmbeddings(workspace, {R"({"embedding":[1]})", "{}"}, out));
  const std::string huge = R"({"embedding":[1],"inputTextTokenCount":9223372036854775807})";
  out.clear();
  CHECK(JoinEmbeddings(workspace, {huge, huge}, out));
  CHECK(out == R"({"embeddings":[[1],[1]],"inputTextTokenCount":4294967294})");
  facts.model = "cohere.embed-multilingual-v3";
  REQUIRE(TranslateEmbeddings(workspace, Protocol::kChat, R"({"input":["a","b"]})", facts, plan, sent));
  CHECK(sent.body == R"({"texts":["a","b"],"input_type":"search_document"})");
  out.clear();
  TranslateEmbeddingsAnswer(workspace, Protocol::kChat, plan, "x", 200, R"({"embeddings":[[1],[2]]})", out);
  CHECK(out.find(R"("index":1,"embedding":[2]})") != std::string::npos);
}

}  // namespace
}  // namespace aurora::dialect
