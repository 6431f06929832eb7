// What a usage object means, and where in an answer it is found.
#include "dataplane/http/payload/usage.h"

#include <string>
#include <vector>

#include "dataplane/base/types/reported_cost.h"
#include "dataplane/http/payload/event_facts.h"
#include "tests/support/test.h"

namespace aurora::llm {
namespace {

struct Counts {
  int64_t input = 0, output = 0, cached = 0, created = 0, reasoning = 0;
  friend bool operator==(const Counts&, const Counts&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Counts& c) {
    return out << "input " << c.input << " output " << c.output << " cached " << c.cached << " created " << c.created
               << " reasoning " << c.reasoning;
  }
};

// Reads answers like the exchange does.
class Reading {
 public:
  Counts Whole(std::string_view document) {
    meter_.ReadWhole(document, tokens_);
    return counts();
  }
  // Empty pieces mark where a new part begins.
  Counts Parts(const std::vector<std::string_view>& parts) {
    memory::BufferPool pool;
    memory::BodyBuffer keep;
    for (const std::string_view part : parts) {
      const std::string copy(part);  // an own allocation, so that a sanitizer sees a read behind its end
      meter_.ReadPart(copy, keep, pool, tokens_);
    }
    meter_.End(keep, tokens_);
    CHECK(keep.empty());
    return counts();
  }
  Counts counts() const {
    return {tokens_.input, tokens_.output, tokens_.cached_input, tokens_.cache_creation_input, tokens_.reasoning};
  }
  const model::TokenCounts& tokens() const { return tokens_; }
  bool reported() const { return meter_.reported(); }
  void WatchTier() { meter_.WatchTier(); }

 private:
  UsageMeter meter_;
  model::TokenCounts tokens_;
};

// How many ways of cutting the text in two, and into single bytes, give other counts.
size_t WrongCuts(std::string_view text, const Counts& expected) {
  size_t wrong = 0;
  for (size_t at = 0; at <= text.size(); ++at) {
    wrong += Reading().Parts({text.substr(0, at), text.substr(at)}) == expected ? 0U : 1U;
  }
  std::vector<std::string_view> bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    bytes.push_back(text.substr(at, 1));
  }
  return wrong + (Reading().Parts(bytes) == expected ? 0U : 1U);
}

void CheckCounts(std::string_view text, const Counts& expected) {
  INFO(text.substr(0, 400));
  CHECK(Reading().Whole(text) == expected);
  CHECK(WrongCuts(text, expected) == 0);
}

std::string Usage(std::string_view members) {
  return R"({"id":"x","choices":[],"usage":{)" + std::string(members) + "}}";
}

}  // namespace

TEST_CASE("a usage object of each protocol is read by its own names") {
  CheckCounts(Usage(R"("prompt_tokens":10,"completion_tokens":20,"total_tokens":30,"prompt_tokens_details":)"
                    R"({"cached_tokens":4,"cache_write_tokens":3,"audio_tokens":0},)"
                    R"("completion_tokens_details":{"reasoning_tokens":7})"),
              {10, 20, 4, 3, 7});
  CheckCounts(R"({"type":"response.completed","response":{"output":[],"usage":{"input_tokens":3,)"
              R"("input_tokens_details":{"cached_tokens":1},"output_tokens":5,"output_tokens_details":)"
              R"({"reasoning_tokens":2},"total_tokens":8},"user":null},"sequence_number":9})",
              {3, 5, 1, 0, 2});
  CheckCounts(R"({"content":[{"text":"he said \"usage\": {\"input_tokens\":999}"}],"usage":{"input_tokens":10,)"
              R"("cache_creation_input_tokens":5,"cache_read_input_tokens":100,"output_tokens":2,)"
              R"("output_tokens_details":{"thinking_tokens":1}}})",
              {115, 2, 100, 5, 1});
  CheckCounts(Usage(R"("prompt_tokens":6,"completion_tokens":1,"prompt_cache_hit_tokens":2,)"
                    R"("prompt_cache_miss_tokens":4)"),
              {6, 1, 2, 0, 0});
  CheckCounts(R"({"candidates":[],"usageMetadata":{"promptTokenCount":10,"toolUsePromptTokenCount":3,)"
              R"("cachedContentTokenCount":4,"candidatesTokenCount":5,"thoughtsTokenCount":20,"totalTokenCount":38},)"
              R"("modelVersion":"gemini-3-pro"})",
              {13, 25, 4, 0, 20});
  CheckCounts(R"({"event_type":"interaction.complete","interaction":{"usage":{"total_input_tokens":9,)"
              R"("total_output_tokens":4,"total_thought_tokens":6,"total_cached_tokens":2,"total_tokens":19}}})",
              {9, 10, 2, 0, 6});
}

TEST_CASE("cache writes of two lifetimes are one count, once") {
  CheckCounts(Usage(R"("input_tokens":1,"output_tokens":2,"cache_creation":{"ephemeral_5m_input_tokens":30,)"
                    R"("ephemeral_1h_input_tokens":40})"),
              {71, 2, 0, 70, 0});
  CheckCounts(Usage(R"("input_tokens":1,"cache_creation_input_tokens":70,"output_tokens":2,"cache_creation":)"
                    R"({"ephemeral_5m_input_tokens":30,"ephemeral_1h_input_tokens":40})"),
              {71, 2, 0, 70, 0});
}

TEST_CASE("reasoning that a provider leaves out of its output is added") {
  CheckCounts(Usage(R"("prompt_tokens":10,"completion_tokens":15,"total_tokens":53,)"
                    R"("completion_tokens_details":{"reasoning_tokens":28})"),
              {10, 43, 0, 0, 28});
  // Gemini's OpenAI-compatible endpoint says no more than this.
  CheckCounts(Usage(R"("completion_tokens":102,"prompt_tokens":758,"total_tokens":1725)"), {758, 967, 0, 0, 0});
  // These candidates include the thoughts.
  CheckCounts(R"({"usageMetadata":{"promptTokenCount":7,"candidatesTokenCount":20,"thoughtsTokenCount":12,)"
              R"("totalTokenCount":27}})",
              {7, 20, 0, 0, 12});
}

TEST_CASE("a total alone counts as input, and completes what is missing") {
  CheckCounts(Usage(R"("total_tokens":56)"), {56, 0, 0, 0, 0});
  CheckCounts(Usage(R"("completion_tokens":6,"total_tokens":56)"), {50, 6, 0, 0, 0});
  CheckCounts(Usage(R"("prompt_tokens":8,"total_tokens":8)"), {8, 0, 0, 0, 0});
  // Mistral's connectors
  CheckCounts(Usage(R"("prompt_tokens":188,"completion_tokens":55,"total_tokens":7355,"connector_tokens":7112)"),
              {7300, 55, 0, 0, 0});
}

TEST_CASE("a gateway that reports both vocabularies is counted once") {
  CheckCounts(Usage(R"("prompt_tokens":115,"completion_tokens":9,"total_tokens":124,"prompt_tokens_details":)"
                    R"({"cached_tokens":100},"input_tokens":0,"output_tokens":0,"input_tokens_details":null)"),
              {115, 9, 100, 0, 0});
  CheckCounts(Usage(R"("completion_tokens":9,"prompt_tokens":115,"total_tokens":124,"prompt_tokens_details":)"
                    R"({"cached_tokens":100},"cache_creation_input_tokens":0,"cache_read_input_tokens":100)"),
              {115, 9, 100, 0, 0});
  CheckCounts(Usage(R"("input_tokens":15,"output_tokens":9,"cache_read_input_tokens":100,"prompt_tokens":115,)"
                    R"("completion_tokens":9)"),
              {115, 9, 100, 0, 0});
  // Input that is smaller than its cached part cannot include it.
  CheckCounts(Usage(R"("prompt_tokens":15,"completion_tokens":9,"prompt_tokens_details":{"cached_tokens":100})"),
              {115, 9, 100, 0, 0});
}

TEST_CASE("the runs of an answer are added up where the numbers beside them leave some out") {
  // a compaction before the answer
  CheckCounts(Usage(R"("input_tokens":23000,"output_tokens":1000,"iterations":[{"type":"compaction",)"
                    R"("input_tokens":180000,"output_tokens":3500},{"type":"message","input_tokens":23000,)"
                    R"("output_tokens":1000}])"),
              {203000, 4500, 0, 0, 0});
  // another model was asked for advice
  CheckCounts(Usage(R"("iterations":[{"type":"message","input_tokens":412,"cache_read_input_tokens":0,)"
                    R"("output_tokens":89},{"type":"advisor_message","input_tokens":823,"output_tokens":1612},)"
                    R"({"type":"message","input_tokens":1348,"cache_read_input_tokens":412,"output_tokens":442}],)"
                    R"("input_tokens":1760,"cache_read_input_tokens":412,"output_tokens":531)"),
              {2583 + 412, 2143, 412, 0, 0});
  CheckCounts(Usage(R"("input_tokens":5,"output_tokens":6,"iterations":[])"), {5, 6, 0, 0, 0});
}

TEST_CASE("only the answer's own usage counts, not that of one of its models, its hardware or a tool call") {
  const std::string usage = R"("usage":{"prompt_tokens":5,"completion_tokens":6,"total_tokens":11})";
  CheckCounts("{" + usage + R"(,"x_groq":{"id":"r","usage":{"dram_cached_tokens":800,"sram_cached_tokens":200}}})",
              {5, 6, 0, 0, 0});
  CheckCounts("{" + usage +
                  R"(,"usage_breakdown":{"models":[{"model":"a","usage":{"prompt_tokens":2,)"
                  R"("completion_tokens":3}}]},"timings":{"prompt_n":1,"predicted_n":2}})",
              {5, 6, 0, 0, 0});
  CheckCounts(R"({"content":[{"type":"tool_use","input":{"usage":{"input_tokens":999}}}],)" + usage + "}",
              {5, 6, 0, 0, 0});
  CheckCounts(R"({"content":[{"type":"tool_use","input":{"usage":{"input_tokens":999}}}]})", {});
  CheckCounts(R"({"choices":[],"x_groq":{"id":"r",)" + usage + "}}", {5, 6, 0, 0, 0});
}

TEST_CASE("usage is found at any distance from either end of an answer") {
  const std::string data = R"("data":[{"embedding":[)" + std::string(400'000, '1') + R"(]}])";
  const std::string usage = R"("usage":{"prompt_tokens":8,"total_tokens":8})";
  for (const std::string& text : {"{" + usage + "," + data + "}", "{" + data + "," + usage + "}"}) {
    CHECK(Reading().Whole(text) == Counts{8});
    CHECK(Reading().Parts({text}) == Counts{8});
    for (const size_t at : {size_t{5}, size_t{15}, size_t{40}, text.size() / 2, text.size() - 30, text.size() - 1}) {
      CHECK(Reading().Parts({std::string_view(text).substr(0, at), std::string_view(text).substr(at)}) == Counts{8});
    }
  }
}

TEST_CASE("zeros and missing numbers of a later event take nothing back") {
  Reading reading;
  reading.Whole(R"({"type":"message_start","message":{"usage":{"input_tokens":15,"cache_read_input_tokens":100,)"
                R"("cache_creation_input_tokens":0,"output_tokens":1}}})");
  CHECK(reading.counts() == Counts{115, 1, 100});
  reading.Whole(R"({"type":"message_delta","delta":{},"usage":{"input_tokens":0,"output_tokens":9}})");
  CHECK(reading.counts() == Counts{115, 9, 100});
  reading.Whole(R"({"type":"message_delta","delta":{},"usage":{"input_tokens":16,"output_tokens":10}})");
  CHECK(reading.counts() == Counts{116, 10, 100});
}

TEST_CASE("events and lines of JSON are read one after another, and answers in an array") {
  CheckCounts(
      "event: message_start\r\ndata: {\"message\":{\"usage\":{\"input_tokens\":5,"
      "\"cache_read_input_tokens\":7}}}\r\n\r\n: it's quiet\r\n\r\n"
      "event: message_delta\r\ndata: {\"usage\":{\"output_tokens\":3}}\r\n\r\n"
      "data: [DONE]\r\n\r\n",
      {12, 3, 7});
  CheckCounts(R"([{"usageMetadata":{"promptTokenCount":4}},{"usageMetadata":{"promptTokenCount":4,)"
              R"("candidatesTokenCount":2}}])",
              {4, 2, 0, 0, 0});
}

TEST_CASE("tokens with prices of their own are told apart") {
  const auto read = [](std::string_view text) {
    Reading whole;
    whole.Whole(text);
    for (size_t at = 0; at <= text.size(); ++at) {
      Reading parts;
      parts.Parts({text.substr(0, at), text.substr(at)});
      REQUIRE(parts.counts() == whole.counts());
      REQUIRE(parts.tokens().cache_creation_1h_input == whole.tokens().cache_creation_1h_input);
      REQUIRE(parts.tokens().audio_input == whole.tokens().audio_input);
      REQUIRE(parts.tokens().audio_output == whole.tokens().audio_output);
      REQUIRE(parts.tokens().charged_nano_usd == whole.tokens().charged_nano_usd);
    }
    return whole.tokens();
  };
  const auto written =
      read(Usage(R"("input_tokens":1,"cache_creation_input_tokens":70,"output_tokens":2,)"
                 R"("cache_creation":{"ephemeral_5m_input_tokens":30,"ephemeral_1h_input_tokens":40})"));
  CHECK(written.cache_creation_input == 70);
  CHECK(written.cache_creation_1h_input == 40);
  const auto speech = read(Usage(R"("prompt_tokens":120,"completion_tokens":60,"prompt_tokens_details":)"
                                 R"({"audio_tokens":100,"cached_tokens":0},"completion_tokens_details":)"
                                 R"({"reasoning_tokens":0,"audio_tokens":50,"text_tokens":10})"));
  CHECK(speech.audio_input == 100);
  CHECK(speech.audio_output == 50);
  const auto google = read(R"({"usageMetadata":{"promptTokenCount":30,"candidatesTokenCount":5,"promptTokensDetails":)"
                           R"([{"modality":"TEXT","tokenCount":10},{"modality":"AUDIO","tokenCount":20}],)"
                           R"("candidatesTokensDetails":[{"modality":"TEXT","tokenCount":5}]}})");
  CHECK(google.audio_input == 20);
  CHECK(google.audio_output == 0);
  CHECK(google.input == 30);
}

TEST_CASE("cached tokens that overlap the input are not added to it") {
  CHECK(Reading().Whole(Usage(R"("billed_units":{"input_tokens":2406,"output_tokens":9},"cached_tokens":2928)")) ==
        Counts{2406, 9, 2406});
  CHECK(Reading().Whole(Usage(R"("prompt_tokens":2168,"completion_tokens":9,"total_tokens":2177,)"
                              R"("prompt_tokens_details":{"cached_tokens":2161,"cache_write_tokens":2161})")) ==
        Counts{2168, 9, 2161, 7});
}

TEST_CASE("a provider's own figure of the cost is read, in dollars or in ticks") {
  const auto charged = [](std::string_view members) {
    Reading reading;
    const Counts counts =
        reading.Whole(Usage(std::string(R"("prompt_tokens":5,"completion_tokens":6,)") + std::string(members)));
    CHECK(counts == Counts{5, 6});
    return reading.tokens().charged_nano_usd;
  };
  CHECK(charged(R"("cost":0.00014,"cost_details":{"upstream_inference_cost":19})") == 140'000);
  CHECK(charged(R"("cost":5.1e-05,"is_byok":false)") == 51'000);
  CHECK(charged(R"("cost":0.03,"is_byok":true,"cost_details":{"upstream_inference_cost":0.6})") == 630'000'000);
  CHECK(charged(R"("cost":0)") == model::kReportedAsFree);
  CHECK(charged(R"("cost":0.0,"is_byok":false)") == model::kReportedAsFree);
  CHECK(charged(R"("cost":0,"is_byok":true)") == 0);
  CHECK(charged(R"("cost":0,"is_byok":true,"cost_details":{"upstream_inference_cost":0.6})") == 600'000'000);
  CHECK(charged(R"("cost":2)") == 2'000'000'000);
  CHECK(charged(R"("cost_in_usd_ticks":37756000)") == 3'775'600);
  CHECK(charged(R"("cost":{"input_tokens_cost":0.001,"request_cost":0.005,"total_cost":0.006})") == 6'000'000);
  for (const std::string_view bad :
       {R"("cost":null)", R"("cost":"0.5")", R"("cost":-1)", R"("cost":1e30)", R"("cost":[1])", R"("cost":NaN)"}) {
    INFO(bad);
    CHECK(charged(bad) == 0);
  }
}

TEST_CASE("the service tier that an answer names is found wherever it stands and however it is cut") {
  using model::ServiceTier;
  const std::string usage = R"("usage":{"prompt_tokens":5,"completion_tokens":6})";
  const std::string quoted = R"("text":"\"service_tier\":\"flex\"")";
  const std::vector<std::pair<std::string, ServiceTier>> answers = {
      {"{" + usage + R"(,"service_tier":"priority","system_fingerprint":null})", ServiceTier::kPriority},
      {R"({"service_tier" : "flex",)" + usage + "}", ServiceTier::kFlex},
      {R"({"type":"message","usage":{"input_tokens":5,"output_tokens":6,"service_tier":"batch"}})",
       ServiceTier::kBatch},
      {R"({"usageMetadata":{"promptTokenCount":5,"candidatesTokenCount":6,"serviceTier":"PRIORITY"}})",
       ServiceTier::kPriority},
      {R"({"service_tier":"priority","response":{"service_tier":"default",)" + usage + "}}", ServiceTier::kStandard},
      {R"({"service_tier":"flex","x":{"service_tier":"auto"},)" + usage + "}", ServiceTier::kFlex},
      {R"({"service_tier":null,"service":"p","service_tiers":"p",)" + quoted + "," + usage + "}",
       ServiceTier::kStandard},
  };
  for (const auto& [text, tier] : answers) {
    INFO(text);
    size_t wrong = 0;
    for (size_t at = 0; at <= text.size(); ++at) {
      Reading reading;
      reading.WatchTier();
      reading.Parts({std::string_view(text).substr(0, at), std::string_view(text).substr(at)});
      wrong += reading.tokens().tier == tier ? 0U : 1U;
    }
    CHECK(wrong == 0);
    Reading whole;
    whole.WatchTier();
    CHECK(whole.Whole(text) == Counts{5, 6});
    CHECK(whole.tokens().tier == tier);
  }
  Reading unwatched;
  unwatched.Whole(answers[0].first);
  CHECK(unwatched.tokens().tier == ServiceTier::kStandard);
}

TEST_CASE("text without a whole usage object reports nothing") {
  for (const std::string_view text :
       {R"({"usage":null})", R"({"usage":{"prompt_tokens":5)", R"({"usage")", "", R"({"usage":[1]})", R"({"usage":{}})",
        R"({"usage":{"prompt_tokens":-5}})", R"({"usage":{"prompt_tokens":"5"}})", R"({"usage":{"prompt_tokens":1.5}})",
        R"({"usage":{"prompt_tokens" 5}})", R"({"usage":{"prompt_tokens":1234567890123456}})"}) {
    INFO(text);
    Reading reading;
    CHECK(reading.Whole(text) == Counts{});
    CHECK_FALSE(reading.reported());
    CHECK(WrongCuts(text, {}) == 0);
  }
  CHECK_FALSE(ReadFactsOfDocument(R"({"usages":{},"user":"\"usage\":{}","usag":{},"usageMeta":{}})").has_usage);
  CHECK(ReadFactsOfDocument(R"({"usage":{}})").has_usage);
  CHECK(ReadFactsOfDocument(R"({"usageMetadata":{}})").has_usage);
}

TEST_CASE("the last report of a document counts, wherever strings end and escapes stand") {
  for (size_t length = 0; length < 40; length += 3) {
    for (size_t at = 0; at <= length; at += 3) {
      for (const std::string_view escape : {"", "\\\"", "\\\\", "\\n"}) {
        const std::string name = std::string(at, 'x') + std::string(escape) + std::string(length - at, '}');
        const std::string text = R"({"usage":{"prompt_tokens":1,"completion_tokens":1},")" + name +
                                 R"(":0,"usage" : { ")" + name + R"(":[{"a":")" + name +
                                 R"("}],"prompt_tokens": 7 } ,"u":")" + name + R"("} )";
        REQUIRE(Reading().Whole(text) == Counts{7});
        REQUIRE(WrongCuts(text, {7}) == 0);
      }
    }
  }
}

TEST_CASE("a usage object that is too long is skipped, however it arrives") {
  const std::string text = R"({"usage":{"x":")" + std::string(16 * 1024, 'x') + R"(","prompt_tokens":7}})";
  CHECK(Reading().Whole(text) == Counts{});
  CHECK(Reading().Parts({std::string_view(text).substr(0, 5000), std::string_view(text).substr(5000)}) == Counts{});
}

TEST_CASE("only a chunk with no choice and a usage object is the usage-only chunk") {
  CHECK(IsUsageOnlyChunk(R"({"choices":[],"usage":{"prompt_tokens":1}})"));
  CHECK(IsUsageOnlyChunk(R"({"choices" : [ ] ,"usage": {"prompt_tokens":1}})"));
  CHECK_FALSE(IsUsageOnlyChunk(R"({"choices":[{"delta":{}}],"usage":{"prompt_tokens":1}})"));
  CHECK_FALSE(IsUsageOnlyChunk(R"({"choices":[],"usage":null})"));
  CHECK_FALSE(IsUsageOnlyChunk(R"({"usage":{"prompt_tokens":1}})"));
}

}  // namespace aurora::llm
