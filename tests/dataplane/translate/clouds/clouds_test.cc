#include <string>
#include <utility>

#include "dataplane/translate/clouds/bedrock_request.h"
#include "dataplane/translate/clouds/client_mode.h"
#include "dataplane/translate/clouds/event_stream.h"
#include "dataplane/translate/clouds/refusals.h"
#include "tests/dataplane/http/routes/route_at.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::clouds {
namespace {

constexpr std::string_view kEvents = "event: a\ndata: {\"type\":\"a\"}\n\nevent: b\ndata: {\"type\":\"b\"}\n\n";

std::string Encoded(std::string_view events) {
  std::string frames;
  EncodeInvokeStream(events, frames);
  return frames;
}

std::string Decoded(std::string_view bytes, size_t piece = 1, InvokeStreamDecoder decoder = {}) {
  std::string events;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    decoder.Read(bytes.substr(at, piece), events);
  }
  return events;
}

// What follows the version in the body of InvokeModel, and then the losses.
std::string Invoked(std::string_view request, std::string_view betas = "") {
  dialect::JsonTree tree;
  REQUIRE(tree.Parse(request));
  dialect::Losses losses;
  const provider::Capabilities capabilities;
  const std::string body = InvokeBodyOf(tree.root(), {.capabilities = capabilities, .betas = betas}, losses);
  return body.substr(body.find(',') + 1) + losses.dropped();
}

TEST_CASE("events survive the frames of InvokeModel however the bytes are divided, and keep-alives are skipped") {
  const std::string frames = Encoded(": keep-alive\n\n" + std::string(kEvents));
  for (size_t piece = 1; piece <= frames.size(); ++piece) {
    CHECK(Decoded(frames, piece) == kEvents);
  }
  InvokeStreamDecoder compressed;
  compressed.ExpectCompressed();
  const std::string inflated = Decoded(testing::Gzip(frames), 7, std::move(compressed));
  CHECK(inflated == kEvents);
  CHECK(Decoded(kEvents) == kEvents);
}

TEST_CASE("an error keeps its type as an exception, and nothing follows it or a damaged frame") {
  for (const std::string type : {"rate_limit_error", "overloaded_error", "invalid_request_error", "api_error"}) {
    const std::string event =
        "event: error\n"
        R"(data: {"type":"error","error":{"type":")" +
        type +
        R"(","message":"a\"b"}})"
        "\n\n";
    CHECK(Decoded(Encoded(event) + Encoded(kEvents)) == event);
  }
  std::string damaged = Encoded(kEvents);
  damaged[20] = '?';
  CHECK(Decoded(damaged).starts_with("event: error"));
  CHECK(Decoded(damaged).ends_with("damaged.\"}}\n\n"));
}

TEST_CASE("InvokeModel gets unknown members and betas, but none that Bedrock is known to reject") {
  CHECK(Invoked(R"({"model":"m","stream":true,"new":[1]})",
                "oauth-2025-04-20, new-1,new-1,advanced-tool-use-2025-11-20") ==
        R"("anthropic_beta":["new-1","tool-search-tool-2025-10-19"],"new":[1]}anthropic-beta.oauth-2025-04-20)");
  CHECK(Invoked(R"({"system":[{"cache_control":{"type":"e","scope":"g","ttl":"1h"}}]})") ==
        R"("system":[{"cache_control":{"type":"e"}}]}cache_control.scope, cache_control.ttl)");
}

TEST_CASE("the cache mark of a request moves to the last block that can have one") {
  CHECK(Invoked(R"({"messages":[{"content":"a"}],"cache_control":{"type":"e"}})") ==
        R"("messages":[{"content":[{"type":"text","text":"a","cache_control":{"type":"e"}}]}]})");
  CHECK(Invoked(R"({"messages":[{"content":[{"type":"text"},{"type":"thinking"}]}],"cache_control":{"type":"e"}})") ==
        R"("messages":[{"content":[{"type":"text","cache_control":{"type":"e"}},{"type":"thinking"}]}]})");
}

TEST_CASE("a search beside other tools can be dropped unless it is forced") {
  dialect::JsonTree tree;
  dialect::Losses losses;
  tree.Parse(R"({"tools":[{"type":"web_search"},{"name":"f"}]})");
  CHECK((OffersSearch(tree.root()) && !DependsOnSearch(tree.root())));
  CHECK(WithoutSearch(tree.root(), losses) == R"({"tools":[{"name":"f"}]})");
  tree.Parse(R"({"tools":[{"type":"web_search"},{"name":"f"}],"tool_choice":{"type":"web_search"}})");
  CHECK(DependsOnSearch(tree.root()));
}

TEST_CASE("a field of Converse counts only as a member of the request") {
  CHECK(HasConverseField(R"({"a":1,"requestMetadata":{}})"));
  CHECK_FALSE(HasConverseField(R"({"messages":[{"guardrailConfig":"guardrailConfig"}]})"));
}

TEST_CASE("in a cloud mode the path decides about model and stream, and a beta cannot add a header") {
  const routes::RouteInfo& route = routes::RouteAt("/model/m/invoke-with-response-stream");
  const PlainRequest plain =
      ReadCloudRequest(route, R"({"mod\u0065l":"x","stream":false,"anthropic_beta":["a","b"],"messages":[]})");
  CHECK(plain.body == R"({"messages":[],"stream":true})");
  CHECK(plain.betas == "a,b");
  CHECK(ReadCloudRequest(route, R"({"anthropic_beta":["a\r\nb: c"],"messages":[]})").error_code == "invalid_value");
  CHECK(ReadCloudRequest(route, R"({"inputText":"for Titan"})").error_code == "unsupported_operation");
  CHECK(ReadCloudRequest(route, "[").error_code == "invalid_json");
}

TEST_CASE("a response after which the model may have run, or which any route gives, is no refusal") {
  using llm::FailureClass;
  for (const int status : {200, 408, 413, 424, 429, 500, 502, 503, 504}) {
    CHECK(RefusalOf(provider::Type::kBedrock, status, FailureClass::kNone, "{}") == Refusal::kNone);
  }
  CHECK(RefusalOf(provider::Type::kBedrock, 400, FailureClass::kContentPolicy, "{}") == Refusal::kNone);
  CHECK(RefusalOf(provider::Type::kBedrock, 403, FailureClass::kCredential, "{}") == Refusal::kNone);
  CHECK(RefusalOf(provider::Type::kAzure, 400, FailureClass::kNone, R"({"error":{"type":"invalid_request_error"}})") ==
        Refusal::kNone);
}

TEST_CASE("a refusal counts for other callers only after three have met it") {
  RefusalMemory memory;
  const Instant now = Instant::FromMicros(1);
  for (const uint64_t caller : {1U, 1U, 1U, 2U, 3U}) {
    CHECK_FALSE(memory.Has(7, 9, now));
    memory.Add(7, caller, now);
    CHECK(memory.Has(7, caller, now));
  }
  CHECK(memory.Has(7, 9, now));
  CHECK_FALSE(memory.Has(8, 1, now));
}

}  // namespace
}  // namespace aurora::clouds
