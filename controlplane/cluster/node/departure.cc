#include "controlplane/cluster/node/departure.h"

#include <optional>
#include <utility>

namespace aurora::cluster {
namespace {

constexpr Duration kDeparturePoll = Duration::Millis(25);
// A signal sent to both processes reaches the data plane within this time.
constexpr Duration kDrainShows = Duration::Millis(300);
constexpr Duration kDrainSlack = Duration::Seconds(10);
constexpr Duration kVoteWaitMax = Duration::Seconds(20);  // an election and a few changes of the voters
constexpr Duration kVoteMoveMax = Duration::Seconds(60);  // all changes that replace the largest number of voters

}  // namespace

Departure::Departure(uv::Loop& loop, const Deps& deps, std::function<void()> done)
    : deps_(deps), done_(std::move(done)), poll_(loop, [this] { Poll(); }) {
  deps_.cluster.StepDown([this] {
    began_ = uv::Loop::Now();
    poll_.StartRepeating(kDeparturePoll);
  });
}

bool Departure::DataPlaneDrained(Duration waited) const {
  const std::optional<rolepage::DataState> data = deps_.page.Data();
  return !data.has_value() || waited >= (data->draining ? deps_.drain_max + kDrainSlack : kDrainShows);
}

void Departure::Poll() {
  const Duration waited = uv::Loop::Now() - began_;
  // Asked at every poll, so that it sees each leaf that stops.
  const bool awaits_leaves = deps_.cluster.AwaitsLeaves() && waited < deps_.drain_max + kDrainSlack;
  const Duration vote_wait = deps_.cluster.VotesAreMoving() ? kVoteMoveMax : kVoteWaitMax;
  if (handed_over_ == nullptr && !awaits_leaves && DataPlaneDrained(waited) &&
      (waited >= vote_wait || deps_.cluster.MayStop())) {
    handed_over_ = std::make_shared<std::atomic<bool>>(false);
    deps_.hand_over([flag = handed_over_] { *flag = true; });
  }
  if (handed_over_ != nullptr && *handed_over_) {
    poll_.Stop();
    done_();
  }
}

}  // namespace aurora::cluster
