// What a collector gets over HTTP, and what its answers mean.
#include "dataplane/telemetry/otlp/http_response.h"
#include "dataplane/telemetry/otlp/sender.h"
#include "opentelemetry/proto/common_subset.pb.h"
#include "tests/dataplane/telemetry/otlp/fake_collector.h"
#include "tests/support/decompress.h"
#include "tests/support/test.h"

namespace aurora::otlp {
namespace {

using testing::FakeCollector;
using Kind = telemetry::Reply::Kind;

const std::atomic<bool> kNever{false};

std::unique_ptr<Sender> SenderTo(const FakeCollector& collector, bool gzip = false) {
  Collector to;
  to.url = collector.url() + "/v1/traces";
  to.headers = {{"Authorization", "Bearer x"}};
  to.gzip = gzip;
  auto sender = MakeHttpSender(to);
  REQUIRE(sender.ok());
  return *std::move(sender);
}

TEST_CASE("messages go to the path with the headers, over one connection") {
  const FakeCollector collector([](size_t, const auto&) { return FakeCollector::Status(200); });
  const auto sender = SenderTo(collector);
  for (const char* message : {"one", "two"}) {
    CHECK(sender->Send(message, Duration::Seconds(10), kNever).kind == Kind::kTaken);
  }
  const auto requests = collector.requests();
  REQUIRE(requests.size() == 2);
  CHECK(requests[0].target == "/v1/traces");
  CHECK(requests[0].authorization == "Bearer x");
  CHECK(requests[1].body == "two");
  CHECK(requests[1].connection == 1);
}

TEST_CASE("a packed message can be unpacked") {
  const FakeCollector collector([](size_t, const auto&) { return FakeCollector::Status(200); });
  const std::string message(100'000, 'm');
  CHECK(SenderTo(collector, true)->Send(message, Duration::Seconds(10), kNever).kind == Kind::kTaken);
  const auto requests = collector.requests();
  CHECK(requests.at(0).encoding == "gzip");
  CHECK(requests[0].body.size() < 1000);
  CHECK(aurora::testing::Inflate(requests[0].body, message.size()).value() == message);
}

TEST_CASE("a connection that the collector closed is replaced") {
  const FakeCollector collector(
      [](size_t number, const auto&) { return number == 2 ? std::string() : FakeCollector::Status(200); });
  const auto sender = SenderTo(collector);
  CHECK(sender->Send("a", Duration::Seconds(10), kNever).kind == Kind::kTaken);
  CHECK(sender->Send("b", Duration::Seconds(10), kNever).kind == Kind::kTaken);
  CHECK(collector.requests().back().connection == 2);
}

TEST_CASE("a busy collector says when to come back, and one that refuses is not asked again") {
  const FakeCollector collector([](size_t number, const auto&) {
    return number == 1 ? FakeCollector::Status(503, "Retry-After: 7\r\n") : FakeCollector::Status(400);
  });
  const auto sender = SenderTo(collector);
  const telemetry::Reply busy = sender->Send("a", Duration::Seconds(10), kNever);
  CHECK(busy.kind == Kind::kLater);
  CHECK(busy.pause == Duration::Seconds(7));
  CHECK(busy.why == "it returned 503");
  CHECK(sender->Send("a", Duration::Seconds(10), kNever).kind == Kind::kRefused);
}

TEST_CASE("a collector tells how many spans it rejected") {
  common::ExportResponse response;
  response.mutable_partial_success()->set_rejected(3);
  response.mutable_partial_success()->set_error_message("too old");
  const FakeCollector collector(
      [&](size_t, const auto&) { return FakeCollector::Status(200, "", response.SerializeAsString()); });
  const telemetry::Reply reply = SenderTo(collector)->Send("a", Duration::Seconds(10), kNever);
  CHECK(reply.kind == Kind::kTaken);
  CHECK(reply.rejected == 3);
  CHECK(reply.why == "too old");
}

TEST_CASE("a web page or an error with status 200 is no acknowledgement") {
  const char* const body =
      GENERATE("<!DOCTYPE html><title>Sign in</title>", "\n<HTML>Blocked</HTML>", "\xef\xbb\xbf<h1>It works</h1>",
               R"({"error":"invalid token"})", R"({"success":false})", R"({"status":"error"})");
  const FakeCollector collector([&](size_t, const auto&) { return FakeCollector::Status(200, "", body); });
  CHECK(SenderTo(collector)->Send("a", Duration::Seconds(10), kNever).kind == Kind::kRefused);
}

TEST_CASE("the acknowledgements of sinks that bend the protocol count") {
  const char* const body = GENERATE("", "OK", "{}", "null", R"({"partialSuccess":{}})", R"({"error":null})",
                                    R"({"text":"<html>","code":0})", "<SendMessageResponse/>");
  const telemetry::Reply reply = ReadHttpResponse(GENERATE(200, 202), "", body, 0);
  CHECK(reply.kind == Kind::kTaken);
  CHECK(reply.rejected == 0);
}

TEST_CASE("a partial success in JSON is counted") {
  const char* const body = GENERATE(R"({"partialSuccess":{"rejectedLogRecords":"3","errorMessage":"old"}})",
                                    R"({"partial_success":{"rejected_spans":3,"error_message":"old"}})");
  const telemetry::Reply reply = ReadHttpResponse(200, "", body, 0);
  CHECK(reply.rejected == 3);
  CHECK(reply.why == "old");
}

TEST_CASE("Retry-After may be a date") {
  CHECK(ReadHttpResponse(429, "Thu, 01 Jan 1970 00:01:00 GMT", "", 20'000'000).pause == Duration::Seconds(40));
  for (const char* useless : {"Thu, 01 Jan 1970 00:00:10 GMT", "-5", "soon", "99999999999999999999"}) {
    CHECK(ReadHttpResponse(429, useless, "", 20'000'000).pause == Duration());
  }
}

TEST_CASE("a silent collector is waited for no longer than the time-out, nor once it is cancelled") {
  std::atomic<bool> over{false};
  const FakeCollector collector([&over](size_t, const auto&) {
    while (!over) {
      std::this_thread::yield();
    }
    return std::string();
  });
  const auto sender = SenderTo(collector);
  const telemetry::Reply late = sender->Send("a", Duration::Millis(50), kNever);
  CHECK(late.kind == Kind::kLater);
  CHECK(late.why == "timed out");
  const std::atomic<bool> cancelled{true};
  CHECK(sender->Send("a", Duration::Seconds(600), cancelled).why == "cancelled");
  over = true;
}

}  // namespace
}  // namespace aurora::otlp
