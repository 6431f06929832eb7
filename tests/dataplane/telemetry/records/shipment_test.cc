#include "dataplane/telemetry/records/shipment.h"

#include <algorithm>
#include <functional>
#include <string>

#include "tests/support/test.h"

namespace aurora::records {
namespace {

using Message = std::span<const otlp::LogRecord>;
using telemetry::Reply;

Reply RejectedIf(bool bad) {
  Reply reply;
  reply.kind = bad ? Reply::Kind::kRefused : Reply::Kind::kTaken;
  reply.bad_message = bad;
  return reply;
}

struct Shipped {
  std::string stored;  // a letter for each record, "!" for a notice
  int64_t rejected = 0;
  double seconds = 0;
};

Reply FailsIf(bool fails, Reply::Kind kind = Reply::Kind::kRefused) {
  Reply reply;
  reply.kind = fails ? kind : Reply::Kind::kTaken;
  return reply;
}

// The collector may advance the time. A request times out after 10 s.
Shipped ShipTimed(const std::string& letters, const std::function<Reply(Message, double& seconds)>& collector) {
  Page page;
  for (const char letter : letters) {
    page.records.push_back({"aurora.usage", std::string(1, letter), 1, "{}"});
  }
  Pace pace;
  Rng rng(1);
  Shipment shipment(page, "n1", pace, rng);
  Shipped out;
  for (int i = 0; i < 5000 && !shipment.done(); ++i) {
    const double began = out.seconds;
    const Reply reply = collector(shipment.Next(), out.seconds);
    for (const otlp::LogRecord& record : reply.kind == Reply::Kind::kTaken ? shipment.Next() : Message()) {
      out.stored += record.event == "aurora.rejection" ? "!" : record.uid;
    }
    const Shipment::Progress progress = shipment.OnReply(reply, (out.seconds - began) / 10);
    out.rejected += progress.rejected;
    out.seconds += progress.failed ? static_cast<double>(pace.NextBackoff(rng).micros()) / 1e6 : 0;
  }
  return out;
}

Shipped Ship(const std::function<Reply(Message)>& collector) {
  return ShipTimed("abcdefg", [&collector](Message message, double&) { return collector(message); });
}

std::string Distinct(std::string letters) {
  std::ranges::sort(letters);
  letters.erase(std::unique(letters.begin(), letters.end()), letters.end());
  return letters;
}

TEST_CASE("records that always get 500 are replaced by notices, and hold up no other") {
  const std::string bad = GENERATE("a", "d", "g", "abc");
  const Shipped out = Ship([&](Message message) {
    return FailsIf(
        std::ranges::any_of(message, [&](const auto& one) { return bad.find(one.uid) != std::string::npos; }));
  });
  std::string expected = "!abcdefg";
  std::erase_if(expected, [&bad](char letter) { return bad.find(letter) != std::string::npos; });
  CHECK(Distinct(out.stored) == expected);
  CHECK(out.rejected == std::ssize(bad));
}

TEST_CASE("an outage with 500 drops nothing, whether it is complete, periodic or random") {
  for (uint64_t n = 2; n < 200; ++n) {
    Rng rng(n);
    uint64_t calls = 0;
    const std::vector<std::function<bool(Message)>> outages = {
        [&](Message) { return ++calls < n; },
        [&](Message) { return ++calls % (n % 5 + 2) != 0; },
        [&](Message) { return rng.OneIn(2); },
        [&](Message message) { return ++calls < n && message[0].event != "aurora.rejection"; },
    };
    for (const auto& fails : outages) {
      calls = 0;
      const Shipped out = Ship([&](Message message) { return FailsIf(fails(message)); });
      REQUIRE(Distinct(out.stored) == "abcdefg");
      REQUIRE(out.rejected == 0);
    }
  }
}

TEST_CASE("a record is never given up for an error that OTLP retries") {
  const Shipped out = Ship([](Message message) { return FailsIf(message[0].uid == "a", Reply::Kind::kLater); });
  CHECK(out.rejected == 0);
}

TEST_CASE("a collector that takes 50 records a second gets each one once, at more than half of that rate") {
  const bool throttles = GENERATE(false, true);
  double tokens = 50;
  double filled_at = 0;
  const Shipped out = ShipTimed(std::string(6280, 'a'), [&](Message message, double& seconds) {
    const auto size = static_cast<double>(message.size());
    if (!throttles) {
      seconds += std::min(size / 50, 10.0);
      return FailsIf(size > 500, Reply::Kind::kLater);
    }
    tokens = std::min(50.0, tokens + 50 * (seconds - std::exchange(filled_at, seconds)));
    const bool fits = size <= tokens;
    tokens -= fits ? size : 0;
    return FailsIf(!fits, Reply::Kind::kLater);
  });
  CHECK(out.stored.size() == 6280);
  CHECK(out.seconds < 6280 / 25.0);
}

TEST_CASE("messages grow again after an outage, although the collector allows only one a second") {
  double allowed_at = 300;
  const Shipped out = ShipTimed(std::string(6280, 'a'), [&](Message, double& seconds) {
    const bool is_early = seconds < allowed_at;
    allowed_at = is_early ? allowed_at : seconds + 1;
    return FailsIf(is_early, Reply::Kind::kLater);
  });
  CHECK(out.stored.size() == 6280);
  CHECK(out.seconds < 500);
}

TEST_CASE("the backoff doubles up to 30 s") {
  Pace pace;
  Rng rng(1);
  for (const int ceiling_ms : {500, 1000, 2000, 4000, 8000, 16'000, 30'000, 30'000}) {
    const Duration pause = pace.NextBackoff(rng);
    CHECK(pause > Duration::Millis(ceiling_ms / 2));
    CHECK(pause <= Duration::Millis(ceiling_ms));
  }
}

TEST_CASE("a message that is too large is split") {
  CHECK(Ship([](Message message) { return RejectedIf(message.size() > 2); }).stored == "abcdefg");
}

TEST_CASE("a record that is never accepted is replaced by a notice, wherever it stands") {
  for (size_t i = 0; i < 7; ++i) {
    std::string expected = "abcdefg";
    const std::string bad(1, std::exchange(expected[i], '!'));
    const Shipped out =
        Ship([&](Message m) { return RejectedIf(std::ranges::count(m, bad, &otlp::LogRecord::uid) > 0); });
    CHECK(out.stored == expected);
    CHECK(out.rejected == 1);
  }
}

TEST_CASE("a collector that rejects everything for a while causes no loss") {
  for (int outage = 1; outage < 20; ++outage) {
    Shipped out = Ship([left = outage](Message) mutable { return RejectedIf(left-- > 0); });
    std::erase(out.stored, '!');
    CHECK(out.stored == "abcdefg");
    CHECK(out.rejected == 0);
  }
}

TEST_CASE("a partial success is counted and not repeated") {
  Reply partial;
  partial.rejected = 2;
  const Shipped out = Ship([&](Message) { return partial; });
  CHECK(out.stored == "abcdefg");
  CHECK(out.rejected == 2);
}

}  // namespace
}  // namespace aurora::records
