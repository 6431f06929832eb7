#include "controlplane/admin/causes/conversations.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <ranges>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

namespace aurora::causes {
namespace {

// A turn looks for its predecessor among so many earlier ones.
constexpr size_t kCandidatesMax = 32;
// Fewer requests grow by chance too often.
constexpr size_t kGrowingTurnsMin = 3;

// Without a session, only the opening tells conversations apart.
auto SessionOf(const v1::Turn& turn) {
  return std::tuple<std::string_view, uint32_t, std::string_view, std::string_view>(
      turn.session(), turn.session().empty() ? turn.opening_hash() : 0, turn.user_path(), turn.auth_key_id());
}

// A cache is written while the response begins, so a request that overlaps another one may not find it.
bool HasEndedBefore(const v1::Turn& earlier, const v1::Turn& later) {
  return earlier.started_at_us() + earlier.latency_us() * 9 / 10 <= later.started_at_us();
}

// Returns the turn with the longest prompt that this one may have extended.
const Step* FindExtended(std::span<const Step* const> earlier, const v1::Turn& turn) {
  const Step* best = nullptr;
  for (const Step* step : earlier | std::views::reverse | std::views::take(kCandidatesMax)) {
    const int64_t input = step->turn->input_tokens();
    if (HasEndedBefore(*step->turn, turn) && input <= turn.input_tokens() &&
        (best == nullptr || input > best->turn->input_tokens())) {
      best = step;
    }
  }
  return best;
}

// Requests that only begin alike, such as those with the same examples, get shorter as often as longer.
bool KeepsGrowing(std::span<const Step> steps) {
  const auto grows = [](const Step& a, const Step& b) { return b.turn->input_tokens() > a.turn->input_tokens(); };
  const auto grown = std::ranges::count(steps | std::views::pairwise_transform(grows), true);
  return 5 * grown >= 4 * (std::ssize(steps) - 1);
}

// A job that runs again has the same opening, and returns to the length of its first prompt.
bool BeginsAgain(const Step& first, const Step& step) {
  return std::abs(step.turn->input_tokens() - first.turn->input_tokens()) <= first.turn->input_tokens() / 200;
}

// Subagents have other tools than the agent that starts them, which runs before and after them.
uint32_t ToolsOfMainAgent(std::span<const Step> steps) {
  std::map<uint32_t, std::pair<int64_t, int64_t>> times;
  for (const Step& step : steps) {
    const int64_t at_us = step.turn->started_at_us();
    times.try_emplace(step.turn->tools_hash(), at_us, at_us).first->second.second = at_us;
  }
  return std::ranges::max_element(times, {}, [](const auto& one) { return one.second.second - one.second.first; })
      ->first;
}

class SessionLinker {
 public:
  // The steps are in the order of their starts.
  explicit SessionLinker(std::span<Step> steps)
      : steps_(steps),
        main_tools_(ToolsOfMainAgent(steps)),
        keeps_growing_(steps.size() >= kGrowingTurnsMin + 2 && KeepsGrowing(steps)) {
    for (const Step& step : steps) {
      last_[ThreadOf(*step.turn)] = &step;
    }
  }

  void Link() {
    for (Step& step : steps_) {
      std::vector<const Step*>& thread = threads_[ThreadOf(*step.turn)];
      if (const Step* const previous = FindPrevious(thread, *step.turn)) {
        step.previous = previous->turn;
        step.has_hour_cache =
            previous->turn->written_tokens() > 0 ? previous->turn->written_1h_tokens() > 0 : previous->has_hour_cache;
      }
      thread.push_back(&step);
      main_ = step.turn->tools_hash() == main_tools_ ? &step : main_;
    }
  }

 private:
  // A client may also send the opening without tools, to get a title.
  using Thread = std::pair<uint32_t, bool>;
  static Thread ThreadOf(const v1::Turn& turn) { return {turn.opening_hash(), turn.tools_hash() != 0}; }

  // Whether the step is the last of a thread that was a conversation, and not a single request.
  bool EndsConversation(const Step* step, const v1::Turn& next) const {
    return step != nullptr && last_.at(ThreadOf(*step->turn)) == step && HasEndedBefore(*step->turn, next) &&
           (step->previous != nullptr || keeps_growing_);
  }

  // For the first turn of a thread: its conversation may have got tools, lost them, or got another opening.
  const Step* FindReplaced(const v1::Turn& turn) const {
    const auto sibling = threads_.find({turn.opening_hash(), turn.tools_hash() == 0});
    if (sibling != threads_.end() && EndsConversation(sibling->second.back(), turn)) {
      return sibling->second.back();
    }
    const bool is_main = turn.tools_hash() == main_tools_ && main_ != nullptr && main_->turn->opening_hash() != 0;
    return is_main && EndsConversation(main_, turn) ? main_ : nullptr;
  }

  const Step* FindPrevious(std::span<const Step* const> thread, const v1::Turn& turn) const {
    if (thread.empty()) {
      return turn.opening_hash() == 0 ? nullptr : FindReplaced(turn);
    }
    // Rows from before the hashes mix the agents of a session, and several subagents may have one opening.
    if (turn.opening_hash() == 0 || !HasEndedBefore(*thread.back()->turn, turn)) {
      return FindExtended(thread, turn);
    }
    return thread.back();
  }

  const std::span<Step> steps_;
  const uint32_t main_tools_;
  const bool keeps_growing_;  // Then it is one conversation even if each turn has another opening, as with a timestamp.
  std::map<Thread, const Step*> last_;
  std::map<Thread, std::vector<const Step*>> threads_;
  const Step* main_ = nullptr;  // the main agent's latest turn so far
};

}  // namespace

std::vector<Step> LinkTurns(const google::protobuf::RepeatedPtrField<v1::Turn>& turns) {
  std::vector<Step> steps;
  steps.reserve(static_cast<size_t>(turns.size()));
  for (const v1::Turn& turn : turns) {
    steps.push_back({.turn = &turn});
  }
  std::ranges::sort(steps, {},
                    [](const Step& step) { return std::pair(SessionOf(*step.turn), step.turn->started_at_us()); });

  std::vector<Step> linked;
  const auto is_same_session = [](const Step& a, const Step& b) { return SessionOf(*a.turn) == SessionOf(*b.turn); };
  for (const std::span<Step> session : steps | std::views::chunk_by(is_same_session)) {
    const bool has_id = !session.front().turn->session().empty();
    const auto continues = [&](const Step&, const Step& next) { return has_id || !BeginsAgain(session.front(), next); };
    for (const std::span<Step> run : session | std::views::chunk_by(continues)) {
      if (has_id || (run.size() >= kGrowingTurnsMin && KeepsGrowing(run))) {
        SessionLinker(run).Link();
        linked.append_range(run);
      }
    }
  }
  return linked;
}

}  // namespace aurora::causes
