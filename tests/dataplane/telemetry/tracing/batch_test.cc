// When spans are sent, and what becomes of those that a collector does not take.
#include "dataplane/telemetry/tracing/batch_queue.h"
#include "dataplane/telemetry/tracing/retries.h"
#include "tests/dataplane/telemetry/tracing/make.h"
#include "tests/support/test.h"

namespace aurora::telemetry {
namespace {

const Instant kStart = Instant::FromMicros(1'000'000);

TEST_CASE("a batch is due when it is full or its oldest span has waited long enough") {
  BatchQueue queue({.delay = Duration::Seconds(5), .queue_max = 100, .batch_max = 6});
  CHECK(!queue.Due(kStart + Duration::Seconds(100)));
  CHECK(queue.Add(MakeTrace(), kStart));  // three spans each
  CHECK(!queue.Due(kStart + Duration::Seconds(4)));
  CHECK(queue.Due(kStart + Duration::Seconds(5)));
  CHECK(queue.Add(MakeTrace(), kStart));
  CHECK(queue.Due(kStart));
  CHECK(queue.Add(MakeTrace(), kStart));
  CHECK(queue.Take(kStart).size() == 2);
  CHECK(queue.spans() == 3);
  CHECK(!queue.Due(kStart + Duration::Seconds(4)));
  CHECK(queue.Due(kStart + Duration::Seconds(5)));
}

TEST_CASE("what does not fit the queue is dropped whole") {
  BatchQueue queue({.delay = Duration::Seconds(5), .queue_max = 8, .batch_max = 2});
  CHECK(queue.Add(MakeTrace(), kStart));
  CHECK(queue.Add(MakeTrace(), kStart));
  CHECK(!queue.Add(MakeTrace(), kStart));
  CHECK(queue.spans() == 6);
  CHECK(queue.Take(kStart).size() == 1);  // more spans than a batch has, but of one request
  CHECK(queue.Add(MakeTrace(), kStart));
}

TEST_CASE("pauses between retries grow, and end when the batch is given up") {
  Rng rng(3);
  Retries retries(kStart + Duration::Seconds(30), rng);
  const Reply later{.kind = Reply::Kind::kLater, .pause = {}, .rejected = 0, .why = ""};
  Instant now = kStart;
  int tries = 0;
  for (int64_t ceiling = 1000;; ceiling *= 2) {
    const std::optional<Instant> next = retries.Next(later, now);
    if (!next.has_value()) {
      break;
    }
    CHECK((*next - now).millis() >= ceiling / 2);
    CHECK((*next - now).millis() <= ceiling);
    now = *next;
    ++tries;
  }
  CHECK(tries >= 4);
  CHECK(now < kStart + Duration::Seconds(30));
}

TEST_CASE("a collector's own pause is kept, and a refusal is final") {
  Rng rng(3);
  Retries retries(kStart + Duration::Seconds(30), rng);
  const auto asks = [](int64_t seconds) {
    return Reply{.kind = Reply::Kind::kLater, .pause = Duration::Seconds(seconds), .rejected = 0, .why = ""};
  };
  CHECK(retries.Next(asks(7), kStart) == kStart + Duration::Seconds(7));
  CHECK(retries.Next(asks(60), kStart) == std::nullopt);
  CHECK(retries.Next({.kind = Reply::Kind::kRefused, .pause = {}, .rejected = 0, .why = ""}, kStart) == std::nullopt);
}

TEST_CASE("only the answers that OTLP names are tried again") {
  for (int status = 200; status < 600; ++status) {
    const bool later = status == 429 || status == 502 || status == 503 || status == 504;
    INFO(status);
    CHECK((KindOfStatus(status) == Reply::Kind::kLater) == later);
    CHECK((KindOfStatus(status) == Reply::Kind::kTaken) == (status < 300));
  }
  for (int code = 0; code <= 16; ++code) {
    const bool later = code == 1 || code == 4 || code == 10 || code == 11 || code == 14 || code == 15;
    INFO(code);
    CHECK((KindOfGrpc(code, false) == Reply::Kind::kLater) == later);
    CHECK((KindOfGrpc(code, true) == Reply::Kind::kLater) == (later || code == 8));
  }
}

}  // namespace
}  // namespace aurora::telemetry
