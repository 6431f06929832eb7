#include "controlplane/admin/causes/cache_misses.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/causes/conversations.h"

namespace aurora::causes {
namespace {

constexpr int64_t kShortLifeUs = int64_t{300} * 1'000'000;
constexpr int64_t kLongLifeUs = 12 * kShortLifeUs;
// Providers cache whole blocks, and clients change the end of a prompt, so a smaller shortfall is no miss.
constexpr int64_t kLostTokensMin = 2048;
constexpr int64_t kLostPercentMin = 5;
// Every model caches a prompt of this length.
constexpr int64_t kAlwaysCachedTokens = 4096;

enum class Miss : uint8_t { kNoMarks, kModel, kCredential, kPause, kTools, kSystem, kHistory, kCompaction, kUnknown };
enum class Culprit : uint8_t { kNone, kRouting, kGuardrail };
constexpr std::array kCulpritNames = {"", "routing", "guardrail"};

struct MissText {
  const char* name;
  const char* remedy;
};
constexpr auto kMissTexts = std::to_array<MissText>({
    {"no_cache_marks", "have the client mark its last message; if it marks nothing, set auto_cache on the provider"},
    {"model", "change the model between conversations, not within one"},
    {"credential", "a credential or provider was limited or down: raise its limit, or see `events tail`"},
    {"pause", "have the client ask for a lifetime of one hour"},
    {"tools", "keep the tools and their order the same; connect MCP servers before the first turn"},
    {"system_prompt", "remove what changes from the system prompt, such as a timestamp"},
    {"history", "have the client append to the history, and not edit it"},
    {"compaction", "none: a shorter history makes the later turns cheaper"},
    {"unknown", "none: the provider may have dropped the cache"},
});

struct Verdict {
  Miss miss = Miss::kUnknown;
  Culprit culprit = Culprit::kNone;

  auto operator<=>(const Verdict&) const = default;
};

int64_t PauseUs(const Step& step) {
  return step.turn->started_at_us() - step.previous->started_at_us();
}

bool UsesCache(const v1::Turn& turn) {
  return turn.read_tokens() > 0 || turn.written_tokens() > 0;
}

bool IsCompaction(const v1::Turn& previous, const v1::Turn& turn) {
  const bool has_new_opening = turn.opening_hash() != previous.opening_hash();
  return turn.input_tokens() < previous.input_tokens() / (has_new_opening ? 1 : 2);
}

Miss MissByVendor(std::string_view diagnosis) {
  for (const auto& [word, miss] :
       {std::pair("tools_changed", Miss::kTools), std::pair("system_changed", Miss::kSystem),
        std::pair("messages_changed", Miss::kHistory), std::pair("input_changed", Miss::kHistory),
        std::pair("compact", Miss::kCompaction), std::pair("model_changed", Miss::kModel)}) {
    if (diagnosis.contains(word)) {
      return miss;
    }
  }
  return Miss::kUnknown;
}

// In the order in which providers match a prompt.
Miss MissInPrompt(const v1::Turn& previous, const v1::Turn& turn) {
  const bool has_hashes = previous.opening_hash() != 0 && turn.opening_hash() != 0;
  if (has_hashes && turn.tools_hash() != previous.tools_hash()) {
    return Miss::kTools;
  }
  if (has_hashes && turn.system_hash() != previous.system_hash()) {
    return Miss::kSystem;
  }
  // A marked cache always returns the part that matches, whereas an automatic one may have lost any part.
  const bool matches_in_part = has_hashes && turn.read_tokens() > 0 && turn.written_tokens() > 0;
  if (matches_in_part || turn.opening_hash() != previous.opening_hash() ||
      turn.input_tokens() < previous.input_tokens()) {
    return Miss::kHistory;
  }
  return MissByVendor(turn.cache_diagnosis());
}

// The turn has read all that the previous one has cached, which was much less than its prompt.
bool LacksMarks(const v1::Turn& previous, const v1::Turn& turn) {
  const int64_t marked = previous.read_tokens() + previous.written_tokens();
  return previous.input_tokens() - marked >= kLostTokensMin && turn.read_tokens() >= marked;
}

// A guardrail can add to the system prompt, but changes the history only by redacting it.
bool IsByGuardrail(const v1::Turn& previous, const v1::Turn& turn, Miss miss) {
  if (turn.guardrails() == previous.guardrails() || miss == Miss::kTools) {
    return false;
  }
  return miss == Miss::kSystem || turn.guardrails() == "redacted" || previous.guardrails() == "redacted";
}

// Returns the first cause that applies, in the order of the reference's table.
Verdict JudgeMiss(const Step& step, const Rates& rates) {
  const v1::Turn& turn = *step.turn;
  const v1::Turn& previous = *step.previous;
  if (rates.charges_for_writes() && LacksMarks(previous, turn)) {
    return {Miss::kNoMarks};
  }
  if (turn.model() != previous.model() || turn.provider() != previous.provider()) {
    const bool is_routed = !turn.requested_model().empty() && turn.requested_model() == previous.requested_model();
    return {turn.model() == previous.model() ? Miss::kCredential : Miss::kModel,
            is_routed ? Culprit::kRouting : Culprit::kNone};
  }
  if (IsCompaction(previous, turn)) {
    return {Miss::kCompaction};
  }
  // After a pause, Aurora is free to choose any credential.
  if (PauseUs(step) > (step.has_hour_cache ? kLongLifeUs : kShortLifeUs)) {
    return {Miss::kPause};
  }
  if (turn.credential_id() != previous.credential_id()) {
    return {Miss::kCredential, Culprit::kRouting};
  }

  const Miss miss = MissInPrompt(previous, turn);
  if (IsByGuardrail(previous, turn, miss)) {
    return {miss == Miss::kUnknown ? Miss::kHistory : miss, Culprit::kGuardrail};
  }
  return {miss};
}

// Returns the tokens that the turn should have read from the cache and has not, or 0 if that is no miss.
int64_t LostTokens(const Step& step) {
  if (step.previous == nullptr || (!UsesCache(*step.previous) && step.previous->input_tokens() < kAlwaysCachedTokens)) {
    return 0;
  }
  const int64_t expected = std::min(step.previous->input_tokens(), step.turn->input_tokens());
  const int64_t lost = expected - step.turn->read_tokens();
  const bool is_large = lost >= std::max(kLostTokensMin, expected * kLostPercentMin / 100);
  const bool has_new_opening = step.turn->opening_hash() != step.previous->opening_hash();
  return is_large || (has_new_opening && IsCompaction(*step.previous, *step.turn)) ? std::max<int64_t>(lost, 0) : 0;
}

struct MissSums {
  int64_t misses = 0;
  int64_t lost_tokens = 0;
  double lost = 0;
  double avoidable = 0;
  std::pair<double, const v1::Turn*> worst = {-1, nullptr};
  std::pair<double, const v1::Turn*> worst_diagnosed = {-1, nullptr};
};

// The conversations of one team and client program.
class Callers {
 public:
  void Add(const Step& step, const Rates& rates) {
    const v1::Turn& turn = *step.turn;
    const double prompt =
        rates.WeighPrompt(turn.input_tokens(), turn.read_tokens(), turn.written_tokens(), turn.written_1h_tokens());
    const double token_price = static_cast<double>(turn.cost_nano_usd()) /
                               std::max(prompt + static_cast<double>(turn.output_tokens()) * rates.output, 1.0);
    const int64_t lost = LostTokens(step);
    const Verdict verdict = lost > 0 ? JudgeMiss(step, rates) : Verdict();
    const bool is_avoidable = lost > 0 && IsAvoidable(step, verdict.miss, rates);

    // A remedy also makes the writes of all other turns more expensive.
    const auto remaining = [&](int64_t tokens, Miss miss) {
      return token_price *
             static_cast<double>(std::max<int64_t>(tokens - (is_avoidable && verdict.miss == miss ? lost : 0), 0));
    };
    cost_of_hour_ +=
        remaining(turn.written_tokens() - turn.written_1h_tokens(), Miss::kPause) * (rates.write_1h - rates.write);
    cost_of_marks_ +=
        remaining(turn.input_tokens() - turn.read_tokens() - turn.written_tokens(), Miss::kNoMarks) * (rates.write - 1);
    if (lost == 0) {
      return;
    }

    // The lost tokens come first among those that were not read, so they were written if any were.
    const int64_t written = std::min(lost, turn.written_tokens());
    const double paid = rates.WeighPrompt(lost, 0, written, std::min(written, turn.written_1h_tokens()));
    const double price = token_price * (paid - static_cast<double>(lost) * rates.read);
    MissSums& sums = sums_[verdict];
    ++sums.misses;
    sums.lost_tokens += lost;
    sums.lost += price;
    sums.avoidable += is_avoidable ? price : 0;
    sums.worst = price > sums.worst.first ? std::pair(price, &turn) : sums.worst;
    if (!turn.cache_diagnosis().empty() && price > sums.worst_diagnosed.first) {
      sums.worst_diagnosed = {price, &turn};
    }
  }

  // `common` has the team and the client program.
  void AddGroups(const v1::CacheMissGroup& common, int sample, std::vector<v1::CacheMissGroup>& groups) const {
    for (const auto& [verdict, sums] : sums_) {
      const double saving = std::max(sums.avoidable - CostOfRemedy(verdict.miss), 0.0);
      v1::CacheMissGroup& group = groups.emplace_back(common);
      group.set_cause(kMissTexts[std::to_underlying(verdict.miss)].name);
      group.set_caused_by(kCulpritNames[std::to_underlying(verdict.culprit)]);
      group.set_misses(sums.misses * sample);
      group.set_lost_tokens(sums.lost_tokens * sample);
      group.set_lost_nano_usd(std::llround(sums.lost * sample));
      group.set_remedy(RemedyOf(verdict, sums, saving));
      group.set_saving_nano_usd(std::llround(saving * sample));
      group.set_log_id(sums.worst.second->log_id());
      if (sums.worst_diagnosed.second != nullptr) {
        group.set_vendor_diagnosis(sums.worst_diagnosed.second->cache_diagnosis());
      }
    }
  }

 private:
  double CostOfRemedy(Miss miss) const {
    if (miss == Miss::kPause) {
      return cost_of_hour_;
    }
    return miss == Miss::kNoMarks ? cost_of_marks_ : 0;
  }

  static bool IsAvoidable(const Step& step, Miss miss, const Rates& rates) {
    switch (miss) {
      case Miss::kPause:
        return rates.write_1h > rates.write && PauseUs(step) <= kLongLifeUs;
      case Miss::kNoMarks:
        return PauseUs(step) <= kShortLifeUs && step.turn->system_hash() == step.previous->system_hash() &&
               step.turn->tools_hash() == step.previous->tools_hash();
      case Miss::kCompaction:
      case Miss::kUnknown:
        return false;
      default:
        return true;
    }
  }

  static const char* RemedyOf(Verdict verdict, const MissSums& sums, double saving) {
    if (verdict.culprit == Culprit::kGuardrail) {
      return "a guardrail has begun or ceased to change the prompt: apply it to every turn alike";
    }
    if (verdict.miss == Miss::kModel && verdict.culprit == Culprit::kRouting) {
      return "Aurora has moved the conversation to another target: see why with `requests get`";
    }
    if (verdict.miss == Miss::kCredential && verdict.culprit == Culprit::kNone) {
      return "change the provider between conversations, not within one";
    }
    if (verdict.miss == Miss::kUnknown && sums.worst_diagnosed.second != nullptr &&
        sums.worst_diagnosed.second->cache_diagnosis().ends_with("_changed")) {
      return "keep the setting that the vendor's diagnosis names the same in all turns";
    }
    if (verdict.miss == Miss::kPause && saving == 0) {
      return sums.avoidable > 0 ? "none: a lifetime of one hour would have cost more than it saves"
                                : "compact a long conversation before a break, or begin a new one after it";
    }
    if (verdict.miss == Miss::kNoMarks && saving == 0) {
      return "none: writing the cache would have cost more than it saves";
    }
    return kMissTexts[std::to_underlying(verdict.miss)].remedy;
  }

  std::map<Verdict, MissSums> sums_;
  double cost_of_hour_ = 0;
  double cost_of_marks_ = 0;
};

}  // namespace

void FindCacheMisses(const v1::ConversationTurns& turns, const RateTable& rates, const MissOptions& options,
                     v1::ListCacheMissesResponse& out) {
  std::map<std::pair<std::string_view, std::string_view>, Callers> callers;
  for (const Step& step : LinkTurns(turns.turns())) {
    const v1::Turn& turn = *step.turn;
    const Rates of_model = rates.Of(turn.provider(), turn.model());
    // Where a hit saves nothing, providers may not even report it.
    if (turn.started_at_us() >= options.since_us && turn.cost_nano_usd() > 0 && of_model.read < 1) {
      const std::string_view program = turn.client_program();
      callers[{options.team_of(turn.user_path()), program.substr(0, program.find('/'))}].Add(step, of_model);
    }
  }

  std::vector<v1::CacheMissGroup> groups;
  for (const auto& [names, of_names] : callers) {
    v1::CacheMissGroup common;
    common.set_team(std::string(names.first));
    common.set_client_program(std::string(names.second));
    of_names.AddGroups(common, options.sample, groups);
  }
  std::ranges::stable_sort(groups, std::greater(), &v1::CacheMissGroup::lost_nano_usd);

  out.set_sample(options.sample);
  for (v1::CacheMissGroup& group : groups) {
    out.set_lost_nano_usd(out.lost_nano_usd() + group.lost_nano_usd());
    if (std::cmp_less(out.groups_size(), kMissGroupsMax)) {
      *out.add_groups() = std::move(group);
    }
  }
}

}  // namespace aurora::causes
