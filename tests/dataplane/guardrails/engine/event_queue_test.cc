#include "dataplane/guardrails/engine/event_queue.h"

#include <array>
#include <string>
#include <string_view>

#include "shared/base/rng.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

// Queues the event `<released>`, which lacks `missing` bytes of its text.
void QueueEvent(EventQueue& queue, uint64_t text, std::string_view released, size_t missing) {
  const size_t event_at = queue.size();
  queue.bytes().append("<").append(released);
  if (missing > 0) {
    queue.Add({text, missing, queue.size(), event_at});
  }
  queue.bytes() += '>';
}

TEST_CASE("held bytes of alternating texts return to their events, and no incomplete event leaves") {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    EventQueue queue;
    std::array<std::string, 3> held;
    std::string sent;
    std::string out;
    for (char letter = 'a'; letter <= 'z'; ++letter) {
      const uint64_t text = rng.Below(held.size());
      const std::string piece(1 + rng.Below(4), letter);
      sent.append("<").append(piece).append(">");
      held[text] += piece;
      std::string checked = held[text].substr(0, rng.Below(held[text].size() + 1));
      held[text].erase(0, checked.size());
      queue.Fill(text, false, checked, EventQueue::Next::kMore);
      QueueEvent(queue, text, checked, piece.size() - checked.size());
      queue.Release(out);
      REQUIRE((sent.starts_with(out) && (out.empty() || out.ends_with('>'))));
    }
    for (uint64_t text = 0; text < held.size(); ++text) {
      queue.Fill(text, false, held[text], EventQueue::Next::kNothing);
    }
    queue.Release(out);
    REQUIRE(out == sent);
  }
}

TEST_CASE("a placeholder is not cut between two gaps") {
  EventQueue queue;
  QueueEvent(queue, 1, "", 6);
  QueueEvent(queue, 1, "", 12);
  std::string checked = "to [EMAIL]";
  queue.Fill(1, true, checked, EventQueue::Next::kNothing);
  std::string out;
  queue.Release(out);
  CHECK(out == "<to [EMAIL]><>");
}

TEST_CASE("the oldest gap closes at either bound of the queue") {
  EventQueue queue;
  std::string out;
  for (size_t i = 0; i <= EventQueue::kGapsMax; ++i) {
    REQUIRE(out.empty());
    QueueEvent(queue, 1, "a", 1);
    queue.Release(out);
  }
  CHECK(out == "<a>");
  QueueEvent(queue, 2, std::string(EventQueue::kBytesMax, 'b'), 0);
  queue.Release(out);
  CHECK(queue.size() == 0);
}

}  // namespace
}  // namespace aurora::guard
