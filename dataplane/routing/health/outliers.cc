#include "dataplane/routing/health/outliers.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace aurora::health {
namespace {

constexpr Duration kOutlierProbeEvery = Duration::Seconds(2);
constexpr Duration kRamp = Duration::Seconds(30);
constexpr Duration kForgottenAfter = Duration::Seconds(300);
constexpr int kGoodProbes = 5;
constexpr int kDownAfter = 8;  // failures in a row

}  // namespace

bool Outliers::Avoids(uint64_t target, Instant now, Rng& rng) const {
  const Cell* const cell = cells_.Find(target);
  return cell != nullptr && now < cell->probe_at.load() && rng.Below(100) >= cell->percent;
}

bool Outliers::ProbeDue(uint64_t target, Instant now) const {
  const Cell* const cell = cells_.Find(target);
  return cell == nullptr || now >= cell->probe_at.load();
}

void Outliers::Sending(uint64_t target, Instant now) const {
  Cell* const cell = cells_.Find(target);
  if (cell != nullptr && cell->standing != Standing::kGood && now >= cell->probe_at.load()) {
    cell->probe_at = now + kOutlierProbeEvery;
    cell->probed = true;
  }
}

Outliers::Record* Outliers::Open(uint64_t target, Instant now) {
  if (const auto found = records_.find(target); found != records_.end()) {
    return &found->second;
  }
  Cell* const cell = cells_.Claim(target);
  if (cell == nullptr) {
    return nullptr;
  }
  Record& record = records_[target] = {.cell = cell, .heard = now};
  record.Become(Standing::kGood, now);
  cell->successes = 0;
  cell->id = target;
  return &record;
}

void Outliers::Failed(uint64_t target, Instant now) {
  if (Record* const record = Open(target, now)) {
    ++record->failures;
  }
}

void Outliers::Record::Become(Standing standing, Instant now) {
  since = now;
  good_probes = 0;
  cell->standing = standing;
  cell->percent = standing == Standing::kGood ? 100 : 0;
  cell->probe_at = now + kOutlierProbeEvery;
}

void Outliers::Record::Count(const Results& results, Instant now) {
  // Their order is not known, so the failures are spread evenly. Many results count by their proportion.
  const uint64_t total = uint64_t{results.successes} + results.failures;
  for (uint64_t i = 0; i < std::min<uint64_t>(total, kWindow); ++i) {
    const bool failure = (i + 1) * results.failures / total > i * results.failures / total;
    history = (history << 1 | (failure ? 1U : 0U)) & ((1U << kWindow) - 1);
    heard = now;
  }
  if (cell->standing < Standing::kEjected) {
    if (!results.ejected && std::popcount(history) < kFailuresToEject) {
      return;
    }
    Become(Standing::kEjected, now);
  }
  cell->standing = std::countr_one(history) >= kDownAfter ? Standing::kDown : Standing::kEjected;
  // Successes take longer than failures, so the first ones are those of earlier requests.
  if (results.failures > 0 && uint64_t{results.failures} * kWindow >= total * kFailuresToEject) {
    good_probes = 0;
  } else if (total > 0 && now - since >= kOutlierProbeEvery && ++good_probes == kGoodProbes) {
    history = 0;
    Become(Standing::kRecovering, now);
  }
}

std::vector<Results> Outliers::Step(Instant now) {
  std::vector<Results> news;
  for (auto& [target, record] : records_) {
    Cell& cell = *record.cell;
    Results own{target, cell.successes.exchange(0), std::exchange(record.failures, 0), cell.probed.exchange(false)};
    record.Count(own, now);
    own.ejected = own.failures > 0 && cell.standing >= Standing::kEjected;
    if (own.successes > 0 || own.failures > 0 || own.probed) {
      news.push_back(own);
      record.reported.successes += own.successes;
      record.reported.failures += own.failures;
    }
    if (cell.standing == Standing::kRecovering && now - record.since >= kRamp) {
      record.Become(Standing::kGood, now);
    } else if (cell.standing == Standing::kRecovering) {
      cell.percent = static_cast<uint32_t>(10 + 90 * (now - record.since).micros() / kRamp.micros());
    }
    // While failures go on, the successes between them must be counted.
    const bool clean = cell.standing == Standing::kGood && record.history == 0 && own.failures == 0;
    if (clean || now - record.heard >= kForgottenAfter) {
      cell.id = 0;
    }
  }
  std::erase_if(records_, [](const auto& each) { return each.second.cell->id == 0; });
  return news;
}

void Outliers::Hear(Results results, bool with_own, Instant now, Rng& rng) {
  Record* const record =
      results.failures > 0 || records_.contains(results.target) ? Open(results.target, now) : nullptr;
  if (record == nullptr) {
    return;
  }
  if (const Results own = std::exchange(record->reported, {}); with_own) {
    results.successes -= std::min(results.successes, own.successes);
    results.failures -= std::min(results.failures, own.failures);
  }
  record->Count(results, now);
  if (results.probed || results.ejected) {  // the jitter lets one node go first
    const Duration jitter = Duration::Millis(static_cast<int64_t>(rng.Below(500)));
    record->cell->probe_at = now + kOutlierProbeEvery + jitter;
  }
}

}  // namespace aurora::health
