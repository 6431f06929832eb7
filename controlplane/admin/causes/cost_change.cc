#include "controlplane/admin/causes/cost_change.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <functional>
#include <map>
#include <ranges>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace aurora::causes {
namespace {

enum Factor : uint8_t { kCount, kPrompts, kResponses, kOtherModel, kHits, kPrice, kFactors };
constexpr std::array<const char*, kFactors> kFactorNames = {"requests", "longer_prompts", "longer_responses",
                                                            "model",    "cache_hits",     "price"};

// One path's use of a model in one period. Its cost is requests * price * (prompt * cache + response).
struct Use {
  double requests = 0;
  double cost = 0;
  double prompt = 0;         // tokens in a request
  double output_tokens = 0;  // the same
  double hit_rate = 0;
  double cache = 1;     // what a token of the prompt costs, in input tokens
  double response = 0;  // what the response costs, in input tokens

  // Images and speech may have no tokens.
  double weight() const { return std::max(prompt * cache + response, 1.0); }
  double price() const { return cost / requests / weight(); }
};

Use UseOf(const sums::Sums& sums, const Rates& rates) {
  Use use;
  use.cost = static_cast<double>(sums[sums::kCostNanoUsd]);
  use.requests = std::max(static_cast<double>(sums[sums::kRequests] - sums[sums::kErrors]), use.cost > 0 ? 1.0 : 0.0);
  if (use.requests == 0) {
    return use;
  }

  const int64_t input = sums[sums::kInputTokens];
  use.prompt = static_cast<double>(input) / use.requests;
  use.output_tokens = static_cast<double>(sums[sums::kOutputTokens]) / use.requests;
  use.response = use.output_tokens * rates.output;
  use.hit_rate = sums.PromptCacheHitRate();
  if (input > 0) {
    use.cache = rates.WeighPrompt(input, sums[sums::kCachedInputTokens], sums[sums::kCacheCreationInputTokens]) /
                static_cast<double>(input);
  }
  return use;
}

struct Change {
  std::string_view path;
  std::string model;
  Use earlier;
  Use later;
  std::array<double, kFactors> parts = {};

  double added_requests() const { return later.requests - earlier.requests; }
};
using Changes = std::vector<const Change*>;

double LogarithmicMean(double a, double b) {
  return std::abs(a - b) <= 1e-9 * a ? a : (a - b) / std::log(a / b);
}

// The logarithmic mean Divisia index splits a product without a remainder, and favours no order of its factors.
void SplitChange(Change& change) {
  const Use& a = change.earlier;
  const Use& b = change.later;
  if (a.cost == 0 || b.cost == 0) {
    change.parts[a.requests > 0 && b.requests > 0 ? kPrice : kCount] = b.cost - a.cost;
    return;
  }

  const double mean_cost = LogarithmicMean(a.cost, b.cost);
  const double per_token = mean_cost / LogarithmicMean(a.weight(), b.weight());
  change.parts[kCount] = mean_cost * std::log(b.requests / a.requests);
  change.parts[kPrice] = mean_cost * std::log(b.price() / a.price());
  change.parts[kPrompts] = per_token * (b.prompt - a.prompt) * (a.cache + b.cache) / 2;
  change.parts[kHits] = per_token * (b.cache - a.cache) * (a.prompt + b.prompt) / 2;
  change.parts[kResponses] = per_token * (b.response - a.response);
}

// As many requests as some models of a path have lost and others have gained count as moved.
void FindMovedRequests(std::span<Change> of_path) {
  double gained = 0;
  double lost = 0;
  for (const Change& change : of_path) {
    (change.added_requests() > 0 ? gained : lost) += std::abs(change.added_requests());
  }
  const double moved = std::min(gained, lost);
  if (moved == 0) {
    return;
  }

  for (Change& change : of_path) {
    change.parts[kOtherModel] = change.parts[kCount] * moved / (change.added_requests() > 0 ? gained : lost);
    change.parts[kCount] -= change.parts[kOtherModel];
  }
}

std::vector<Change> ChangesBetween(const sums::Groups& earlier, const sums::Groups& later, const RateTable& rates) {
  std::map<std::array<std::string_view, 3>, std::pair<Use, Use>> uses;
  for (const auto& [values, sums] : earlier) {
    uses[{values[0], values[1], values[2]}].first = UseOf(sums, rates.Of(values[1], values[2]));
  }
  for (const auto& [values, sums] : later) {
    uses[{values[0], values[1], values[2]}].second = UseOf(sums, rates.Of(values[1], values[2]));
  }

  std::vector<Change> changes;
  for (const auto& [values, use] : uses) {
    changes.push_back({values[0], std::string(values[1]).append("/").append(values[2]), use.first, use.second});
    SplitChange(changes.back());
  }
  for (const auto of_path : changes | std::views::chunk_by([](auto& a, auto& b) { return a.path == b.path; })) {
    FindMovedRequests(of_path);
  }
  return changes;
}

struct Line {
  Factor factor = kCount;
  std::string_view path;
  Changes changes;
  double amount = 0;
  bool is_rest = false;  // Some paths below have lines of their own.

  void Add(const Change* change) {
    changes.push_back(change);
    amount += change->parts[factor];
  }
  double size() const { return std::abs(amount); }
};

// A path gets a line of its own if it stands out among its siblings, and makes up much of their sum. What many have in
// common stays one line.
void AddLines(const Line& whole, int depth, std::vector<Line>& lines) {
  std::map<std::string_view, Line> by_path;
  Line rest{.factor = whole.factor, .path = whole.path, .changes = {}};
  for (const Change* change : whole.changes) {
    const std::string_view path = sums::PathPrefix(change->path, depth);
    Line& line = path.size() <= std::max<size_t>(whole.path.size(), 1) ? rest : by_path[path];
    line.factor = whole.factor;
    line.Add(change);
  }
  std::vector<Line> below;
  double squares = rest.amount * rest.amount;
  for (auto& [path, line] : by_path) {
    line.path = path;
    squares += line.amount * line.amount;
    below.push_back(std::move(line));
  }
  std::ranges::stable_sort(below, std::greater(), &Line::size);

  const double least_share = depth == 1 ? 0.2 : 0.5;
  double left = whole.amount;
  bool stands_out = true;
  for (const Line& line : below) {
    const double square = line.amount * line.amount;
    stands_out = stands_out && square >= squares / 4 && line.size() >= least_share * std::abs(left);
    if (!stands_out) {
      std::ranges::for_each(line.changes, std::bind_front(&Line::Add, &rest));
      continue;
    }
    AddLines(line, depth + 1, lines);
    left -= line.amount;
    squares -= square;
    rest.is_rest = true;
  }
  lines.push_back(std::move(rest));
}

std::vector<Line> LinesOf(const std::vector<Change>& changes) {
  std::vector<Line> lines;
  for (const Factor factor : {kCount, kPrompts, kResponses, kOtherModel, kHits}) {
    Line whole{.factor = factor, .path = "", .changes = {}};
    std::ranges::for_each(changes, [&whole](const Change& change) { whole.Add(&change); });
    AddLines(whole, 1, lines);
  }

  std::map<std::string_view, Line> prices;
  for (const Change& change : changes) {
    prices[change.model].factor = kPrice;
    prices[change.model].Add(&change);
  }
  lines.append_range(std::views::values(prices));
  return lines;
}

// Returns the model with the largest sum of `part`.
std::string_view LeadingModel(const Changes& changes, const std::function<double(const Change&)>& part) {
  std::map<std::string_view, double> by_model;
  for (const Change* change : changes) {
    by_model[change->model] += part(*change);
  }
  return std::ranges::max_element(by_model, {}, [](const auto& one) { return one.second; })->first;
}

// Both means have the same weights, so that they differ only if the value itself has changed.
std::pair<double, double> MeansOf(const Changes& changes, double Use::* value) {
  std::pair<double, double> sums;
  double weights = 0;
  for (const Change* change : changes) {
    const double weight = std::min(change->earlier.requests, change->later.requests);
    sums.first += weight * change->earlier.*value;
    sums.second += weight * change->later.*value;
    weights += weight;
  }
  return weights == 0 ? sums : std::pair(sums.first / weights, sums.second / weights);
}

std::string TextOfCount(const Line& line) {
  double earlier = 0;
  double later = 0;
  for (const Change* change : line.changes) {
    earlier += change->earlier.requests;
    later += change->later.requests;
  }
  // Many cheap requests may have ended while a few expensive ones were added.
  if ((later > earlier) != (line.amount > 0)) {
    return line.amount > 0 ? "more requests of an expensive kind" : "fewer requests of an expensive kind";
  }
  return absl::StrFormat("%s requests, %.0f to %.0f", line.amount > 0 ? "more" : "fewer", earlier, later);
}

std::string TextOfPrice(const Line& line) {
  double cost = 0;
  double at_earlier_price = 0;
  for (const Change* change : line.changes) {
    if (change->earlier.requests > 0 && change->later.requests > 0) {
      cost += change->later.cost;
      at_earlier_price += change->earlier.price() * change->later.requests * change->later.weight();
    }
  }
  const std::string& model = line.changes.front()->model;
  if (at_earlier_price == 0) {
    return absl::StrCat(model, " now has a price");
  }
  return absl::StrFormat("a %s price of %s, %+.0f %%", line.amount > 0 ? "higher" : "lower", model,
                         100 * (cost / at_earlier_price - 1));
}

std::string TextOfMove(const Line& line) {
  const auto gain = [](const Change& change) { return change.parts[kOtherModel]; };
  const auto loss = [](const Change& change) { return -change.parts[kOtherModel]; };
  return absl::StrFormat("another model, %s to %s", std::string(LeadingModel(line.changes, loss)),
                         std::string(LeadingModel(line.changes, gain)));
}

std::string TextOfLine(const Line& line) {
  const bool is_more = line.amount > 0;
  switch (line.factor) {
    case kPrompts:
    case kResponses: {
      const auto [earlier, later] = MeansOf(line.changes, line.factor == kPrompts ? &Use::prompt : &Use::output_tokens);
      return absl::StrFormat("%s %s, %.0f to %.0f tokens", is_more ? "longer" : "shorter",
                             line.factor == kPrompts ? "prompts" : "responses", earlier, later);
    }
    case kHits: {
      const auto [earlier, later] = MeansOf(line.changes, &Use::hit_rate);
      return absl::StrFormat("%s cache hits, %.0f %% to %.0f %%", is_more ? "fewer" : "more", 100 * earlier,
                             100 * later);
    }
    case kOtherModel:
      return TextOfMove(line);
    case kPrice:
      return TextOfPrice(line);
    default:
      return TextOfCount(line);
  }
}

v1::CostCause CauseOfLine(const Line& line) {
  const double sign = line.amount > 0 || line.factor == kOtherModel ? 1 : -1;
  v1::CostCause cause;
  cause.set_cause(kFactorNames[line.factor]);
  cause.set_user_path(std::string(line.path));
  cause.set_model(
      std::string(LeadingModel(line.changes, [&](const Change& change) { return sign * change.parts[line.factor]; })));
  cause.set_nano_usd(std::llround(line.amount));
  cause.set_text(TextOfLine(line) + (line.is_rest ? ", among the others" : ""));
  return cause;
}

int64_t CostOfAll(const sums::Groups& groups) {
  sums::Sums total;
  for (const auto& [values, sums] : groups) {
    total.Add(sums, /*with_latencies=*/false);
  }
  return total[sums::kCostNanoUsd];
}

}  // namespace

std::vector<v1::CostCause> ExplainChange(const sums::Groups& earlier, const sums::Groups& later,
                                         const RateTable& rates) {
  const std::vector<Change> changes = ChangesBetween(earlier, later, rates);
  std::vector<Line> lines = LinesOf(changes);
  std::ranges::stable_sort(lines, std::greater(), &Line::size);

  // Smaller lines are noise beside the first, or come from rounding.
  const double least = std::max(lines.front().size() / 50, 1000.0);
  std::vector<v1::CostCause> causes;
  int64_t rest = CostOfAll(later) - CostOfAll(earlier);
  for (const Line& line : lines | std::views::take(kCausesMax)) {
    if (line.size() >= least) {
      rest -= causes.emplace_back(CauseOfLine(line)).nano_usd();
    }
  }

  if (!causes.empty() && std::abs(rest) < 1000) {
    causes.front().set_nano_usd(causes.front().nano_usd() + rest);
  } else if (rest != 0) {
    v1::CostCause& other = causes.emplace_back();
    other.set_cause("other");
    other.set_nano_usd(rest);
    other.set_text("smaller changes");
  }
  return causes;
}

}  // namespace aurora::causes
