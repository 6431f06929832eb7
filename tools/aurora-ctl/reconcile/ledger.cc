#include "tools/aurora-ctl/reconcile/ledger.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "shared/provider/model_names.h"

namespace aurora::ctl::reconcile {
namespace {

constexpr double kNegligibleUsd = 1e-9;

enum class KeyOwner : uint8_t { kAurora, kOther };

// Removes a share, from 0 to 1, from a line and returns it.
UsageLine TakeShareOf(UsageLine& line, double share) {
  UsageLine taken = line;
  const auto divide = [share](double& rest, double& part) {
    part = rest * share;
    rest -= part;
  };
  for (size_t i = 0; i < kTokenClasses; ++i) {
    divide(line.tokens[i], taken.tokens[i]);
  }
  divide(line.usd, taken.usd);
  divide(line.estimated_usage_usd, taken.estimated_usage_usd);
  return taken;
}

// Returns how much of an entry's charges the line would account for.
double ClaimOf(const Ledger& ledger, const UsageLine& line, const EntryId& id) {
  return ledger.entries.at(id).charges.HasTokens() ? ledger.WorthOf(line.tokens, id).usd : line.usd;
}

// Returns the charges that no usage accounts for yet. It is negative if Aurora has recorded more.
double UnclaimedUsdOf(const Ledger& ledger, const EntryId& id) {
  const LedgerEntry& entry = ledger.entries.at(id);
  double usd = entry.charges.TotalUsd() - (entry.charges.HasTokens() ? entry.charges.other_usd : 0);
  for (const UsageLine& line : entry.usage) {
    usd -= ClaimOf(ledger, line, id);
  }
  return usd;
}

// Tokens that a key was not billed for may be on the next day, or on the key that the credential had before a rotation.
// Estimated tokens stay, because the estimate may simply be too high.
void ReleaseSurplus(Ledger& ledger, const EntryId& id) {
  LedgerEntry& entry = ledger.entries.at(id);
  if (!entry.charges.HasTokens()) {
    return;
  }
  double claimed = 0;
  double estimated = 0;
  for (const UsageLine& line : entry.usage) {
    const double claim = ClaimOf(ledger, line, id);
    claimed += claim;
    estimated += line.usd > 0 ? claim * line.estimated_usage_usd / line.usd : 0;
  }

  const double surplus = -UnclaimedUsdOf(ledger, id) - estimated;
  if (surplus > kNegligibleUsd && claimed > 0) {
    for (UsageLine& line : entry.usage) {
      ledger.unbilled.push_back(TakeShareOf(line, std::min(surplus / claimed, 1.0)));
    }
  }
}

// Moves as much of the line as fits to the entries of one day, first to the one whose unclaimed charges are most like
// it. Returns true if nothing is left.
bool PlaceUsage(Ledger& ledger, UsageLine& line, KeyOwner owner, int64_t day) {
  const EntryId start{BilledModelOf(line.model), day, ""};
  std::vector<std::pair<double, EntryId>> by_distance;
  for (auto at = ledger.entries.lower_bound(start); at != ledger.entries.end(); ++at) {
    const auto& [id, entry] = *at;
    if (id.model != start.model || id.day != day) {
      break;
    }
    if (entry.is_own_key == (owner == KeyOwner::kAurora)) {
      by_distance.emplace_back(std::abs(UnclaimedUsdOf(ledger, id) - ClaimOf(ledger, line, id)), id);
    }
  }
  std::ranges::sort(by_distance);

  for (const auto& [distance, id] : by_distance) {
    const double room = UnclaimedUsdOf(ledger, id);
    if (room <= kNegligibleUsd) {
      continue;
    }
    const double claim = ClaimOf(ledger, line, id);
    const bool fits = claim <= room + kNegligibleUsd;
    const UsageLine& placed = ledger.entries.at(id).usage.emplace_back(TakeShareOf(line, fits ? 1 : room / claim));
    if (owner == KeyOwner::kOther) {
      ledger.assumed_usd_by_key[id.keys] += placed.usd;
    }
    if (fits) {
      return true;
    }
  }
  return false;
}

}  // namespace

void Charges::Add(const BillLine& line) {
  has_list_prices = has_list_prices && line.list_usd.has_value();
  if (!line.token_class.has_value()) {
    other_usd += line.usd;
    other_list_usd += line.list_usd.value_or(line.usd);
    return;
  }
  tokens[*line.token_class] += line.tokens;
  usd[*line.token_class] += line.usd;
  list_usd[*line.token_class] += line.list_usd.value_or(line.usd);
}

bool Charges::HasTokens() const {
  return std::ranges::any_of(tokens, [](double count) { return count > 0; });
}

double Charges::TotalUsd() const {
  return std::accumulate(usd.begin(), usd.end(), other_usd);
}

Worth Ledger::WorthOf(const ByTokenClass& tokens, const EntryId& id) const {
  const Charges& of_entry = entries.at(id).charges;
  const Charges& of_model = by_model.at(id.model);
  Worth worth;
  for (size_t i = 0; i < kTokenClasses; ++i) {
    // A vendor that has no rate for cache reads or writes bills them as input.
    const size_t billed_as = of_model.tokens[i] > 0 || i == kOutputTokens ? i : size_t{kInputTokens};
    const Charges& source = of_entry.tokens[billed_as] > 0 ? of_entry : of_model;
    if (source.tokens[billed_as] > 0) {
      worth.usd += tokens[i] * source.usd[billed_as] / source.tokens[billed_as];
      worth.list_usd += tokens[i] * source.list_usd[billed_as] / source.tokens[billed_as];
    }
  }
  return worth;
}

std::string BilledModelOf(const std::string& name) {
  const provider::ModelName parts = provider::SplitModelName(name);
  return (parts.tuned ? "ft:" : "") + std::string(parts.base);
}

Ledger MakeLedger(const std::vector<BillLine>& bill, const std::vector<UsageLine>& usage, const Account& account) {
  Ledger ledger;
  for (const BillLine& line : bill) {
    const auto group = account.group_of_key.find(line.key_id);
    const bool is_own_key = group != account.group_of_key.end();
    const EntryId id{BilledModelOf(line.model), line.day, is_own_key ? group->second : line.key_id};
    LedgerEntry& entry = ledger.entries[id];
    entry.is_own_key = is_own_key;
    entry.charges.Add(line);
    entry.lines.push_back(line);
    ledger.by_model[id.model].Add(line);
  }

  for (const UsageLine& line : usage) {
    const auto group = account.group_of_credential.find(CredentialOf(line));
    const auto entry = group == account.group_of_credential.end()
                           ? ledger.entries.end()
                           : ledger.entries.find({BilledModelOf(line.model), line.day, group->second});
    (entry == ledger.entries.end() ? ledger.unbilled : entry->second.usage).push_back(line);
  }
  for (const auto& [id, entry] : ledger.entries) {
    ReleaseSurplus(ledger, id);
  }

  // Aurora dates a request by its start, so the vendor may have it on the next day.
  for (const KeyOwner owner : {KeyOwner::kAurora, KeyOwner::kOther}) {
    for (const int64_t days_later : {0, 1}) {
      std::vector<UsageLine> left;
      for (UsageLine& line : ledger.unbilled) {
        if (!PlaceUsage(ledger, line, owner, line.day + days_later)) {
          left.push_back(std::move(line));
        }
      }
      ledger.unbilled = std::move(left);
    }
  }
  return ledger;
}

}  // namespace aurora::ctl::reconcile
