#include "controlplane/webhooks/queue/queue.h"

#include "tests/support/test.h"

namespace aurora::webhooks {
namespace {

constexpr int64_t kMinuteMs = 60'000;

Event EventOf(const std::string& node, int64_t at_ms, const std::string& type, const std::string& message) {
  return {node + "_" + std::to_string(at_ms), at_ms, type, "warning", message, node};
}

Event Down(const std::string& node, int64_t at_ms, const std::string& provider = "a") {
  return EventOf(node, at_ms, "provider_unreachable", "provider " + provider + " cannot be reached: from " + node);
}

Event Up(const std::string& node, int64_t at_ms) {
  return EventOf(node, at_ms, "provider_reachable", "provider a can be reached again");
}

// Adds each event in turn, and returns the ids of those that the webhook receives.
std::string Received(Queue& queue, const std::vector<Event>& events, int64_t now_ms = 600 * kMinuteMs) {
  std::string ids;
  for (const Event& event : events) {
    queue.Add("hook", event);
    while (const std::optional<Delivery> attempt = queue.Begin("hook", now_ms)) {
      ids += attempt->event.id + " ";
      queue.End(*attempt, true, 0, now_ms);
    }
  }
  return ids;
}

TEST_CASE("what several nodes report is delivered once, in whichever order the reports arrive") {
  Queue queue;
  CHECK(Received(queue, {Down("n2", 20), Down("n1", 10), Down("n3", 300 * kMinuteMs), Down("n3", 30, "b")}) ==
        "n2_20 n3_30 ");
  Queue flapping;
  CHECK(Received(flapping, {Down("n1", 1), Up("n1", 3), Down("n2", 2), Up("n2", 4), Down("n2", 5), Down("n1", 6)}) ==
        "n1_1 n1_3 n2_5 ");
}

TEST_CASE("a new incident is delivered although no recovery was reported") {
  const auto failed = [](const std::string& node, int64_t at_ms) {
    return EventOf(node, at_ms, "node_failed", "n3 has failed: says " + node);
  };
  Queue queue;
  CHECK(Received(queue, {failed("n1", 1), failed("n2", 2), failed("n2", 3), failed("n1", 4)}) == "n1_1 n2_3 ");
  const std::string text = "budget path:/a: b@hour: 80 % of its 1 USD is spent";
  CHECK(Received(queue, {EventOf("n1", 5, "budget_alert", text), EventOf("n2", 60 * kMinuteMs, "budget_alert", text),
                         EventOf("n1", 9, "backup_created", "is no event of webhooks")}) == "n1_5 n2_3600000 ");
}

TEST_CASE("the alert of a raised budget is no duplicate, and one with other details is") {
  const auto alert = [](const std::string& node, int64_t at_ms, const std::string& usd) {
    return EventOf(node, at_ms, "budget_alert",
                   "budget key:k@day: 80 % of its " + usd + " USD is spent (" + node + ", key \"a: b\")");
  };
  Queue queue;
  CHECK(Received(queue, {alert("n1", 1, "5"), alert("n2", 2, "5"), alert("n3", 3, "10")}) == "n1_1 n3_3 ");
}

TEST_CASE("a failed attempt is repeated later, and a recovery waits behind its failure") {
  Queue queue;
  for (const Event& event : {Down("n1", 1), Up("n1", 2), Down("n1", 3, "b")}) {
    queue.Add("hook", event);
  }
  const Delivery first = queue.Begin("hook", 10).value();
  queue.End(first, false, 0, 10);
  CHECK(queue.Begin("hook", 10).value().event.id == "n1_3");
  CHECK_FALSE(queue.HasDue("hook", 1009));
  const Delivery second = queue.Begin("hook", 1010).value();
  CHECK((second.event == first.event && second.attempts() == 2));
  queue.End(second, false, 9000, 1010);  // Retry-After
  CHECK_FALSE(queue.HasDue("hook", 10'009));
  queue.End(queue.Begin("hook", 10'010).value(), true, 0, 10'010);
  CHECK(queue.Begin("hook", 10'010).value().event.id == "n1_2");
}

TEST_CASE("another node repeats the attempt of one that has died, and no merge revives what was delivered") {
  Queue dead;
  dead.Add("hook", Down("n1", 1));
  const Delivery lost = dead.Begin("hook", 10).value();
  Queue successor;
  successor.Add("hook", Down("n2", 2));
  CHECK(successor.Merge(dead.deliveries()));
  CHECK_FALSE(successor.HasDue("hook", 9 + Queue::kAttemptMs));
  const Delivery again = successor.Begin("hook", 10 + Queue::kAttemptMs).value();
  CHECK(again.event.id == lost.event.id);
  successor.End(again, true, 0, 10 + Queue::kAttemptMs);
  CHECK_FALSE(successor.Begin("hook", kMinuteMs).has_value());
  CHECK_FALSE(successor.Merge(dead.deliveries()));
  dead.Merge(successor.deliveries());
  CHECK(dead.deliveries() == successor.deliveries());
}

TEST_CASE("an endpoint that is down loses its oldest events, and costs the others none") {
  Queue queue;
  queue.Add("other", Down("n1", 0));
  size_t dropped = 0;
  for (int64_t i = 1; i <= 1100; ++i) {
    queue.Add("down", Down("n1", i, std::to_string(i) + std::string(5000, 'x')));
    dropped += queue.Trim(i).size();
  }
  CHECK((dropped == 101 && queue.deliveries().size() == Queue::kDeliveriesMax));
  CHECK(queue.deliveries().back().event.message.size() == Queue::kMessageBytesMax);
  CHECK(queue.HasDue("other", 0));
  CHECK(queue.Begin("down", 2000).value().event.id == "n1_102");
  CHECK(queue.Trim(2000 + Queue::kKeptMs).size() == Queue::kDeliveriesMax);
}

}  // namespace
}  // namespace aurora::webhooks
