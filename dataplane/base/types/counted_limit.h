// CountedLimit: a rate limit or budget that all nodes count together (docs/internals/ledger.md).
// Thread: a value; `place` is set before the snapshot is published. Units: requests, tokens or 0.000001 USD.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/sharded_map.h"
#include "shared/base/string_map.h"

namespace aurora::model {

enum class LimitUnit : uint8_t { kRequests, kTokens, kMicroUsd, kRunning };
enum class LimitWindow : uint8_t { kRunning, kMinute, kHour, kDay, kWeek, kMonth, kTotal };  // as quota::Window

// Returns "month", and "" for the limit of running requests.
constexpr std::string_view NameOfWindow(LimitWindow window) {
  constexpr auto kNames = std::to_array<std::string_view>({"", "minute", "hour", "day", "week", "month", "total"});
  return kNames[static_cast<size_t>(window)];
}

// The limits of "/team/*" are defaults: each direct child of /team has its own instance of them. Requests on /team
// itself, which name no person, share the limits as they are.
inline constexpr std::string_view kEachChild = "/*";

// What only model budgets and budgets with credits or imported spend have.
struct BudgetTerms {
  std::string name;                 // of a ModelBudget
  std::vector<std::string> models;  // its patterns, sorted
  int64_t credit = 0;               // a part of CountedLimit::max
  int64_t imported = 0;             // what another gateway has spent of it; the ledger does not have this
  // The stored Models that `models` name only by their upstream or base model, as "provider/model".
  std::vector<std::string> stored_models = {};
  int64_t held_by_jobs = 0;  // the estimates of jobs that are not charged yet; the ledger does not have them
};

struct CountedLimit {
  uint64_t id = 0;  // quota::LimitId
  int64_t max = 0;
  uint32_t place = 0;  // quota::Index
  LimitUnit unit = LimitUnit::kRequests;
  LimitWindow window = LimitWindow::kMinute;
  uint8_t alert_percent = 0;                // of a budget: operators are told when so much is spent; 0 = never
  bool reject_unpriced = false;             // of a budget: it admits no request whose price is unknown
  bool instance = false;                    // of a default; it has a place only while a request pins it
  bool people_only = false;                 // of a default: it does not apply to SharedLimits::teams
  uint16_t zone = 0;                        // the tz::Zone in which its periods begin
  std::shared_ptr<const std::string> path;  // whose users share it; null: it is one API key's own
  std::shared_ptr<const BudgetTerms> terms = nullptr;

  // "": it counts all models.
  std::string_view model_budget() const { return terms == nullptr ? std::string_view() : terms->name; }
  int64_t credit() const { return terms == nullptr ? 0 : terms->credit; }
  int64_t imported() const { return terms == nullptr ? 0 : terms->imported; }
  int64_t held_by_jobs() const { return terms == nullptr ? 0 : terms->held_by_jobs; }
  // The limit that the ledger gets.
  int64_t ledger_max() const { return std::max<int64_t>(max - imported() - held_by_jobs(), 0); }

  // How a sentence about it begins.
  std::string Scope() const { return path == nullptr ? "This API key" : "User path " + *path; }
};
using CountedLimits = std::vector<CountedLimit>;

// "/a/b" is covered by the limits of "/a/b", "/a" and "/". "": there is no path above.
inline std::string_view ParentPath(std::string_view path) {
  const size_t slash = path.rfind('/');
  return path == "/" || slash == std::string_view::npos ? "" : slash == 0 ? "/" : path.substr(0, slash);
}

struct Credit {
  LimitWindow window = LimitWindow::kMonth;
  std::string model_budget;
  int64_t amount = 0;
};

// The estimates of unfinished jobs with one model.
struct HeldByJobs {
  std::string provider;
  std::string model;  // "": they may run any
  int64_t amount = 0;

  bool operator==(const HeldByJobs&) const = default;
};

// Its limits have no id and no place, because sessions are counted apart from the ledger.
struct SessionCap {
  static constexpr int64_t kNoLimit = -1;  // as the max of a limit

  CountedLimit requests;
  CountedLimit cost;
  std::string header;
  bool required = false;
};

// Limits that cover other keys than one.
struct SharedLimits {
  ShardedMap<CountedLimits> by_key;          // budgets of a key, by its id
  ShardedMap<CountedLimits> by_path;         // of a user path and everything below it
  StringMap<const CountedLimits*> defaults;  // those of by_path that end in kEachChild, by the path before it
  // The paths of by_path whose last segment is not in lower case, by the path that a person of this name has.
  StringMap<std::string> spellings;
  StringMap<std::vector<Credit>> credits;   // of the current periods, by user path, for the instances of defaults
  StringMap<SessionCap> session_caps;       // by key id or user path
  StringMap<std::vector<HeldByJobs>> jobs;  // by key id, and by each user path that covers them
  StringSet teams;                          // the paths of the declared ones
  bool reject_unpriced = false;             // at least one budget does
  bool model_budgets = false;               // there is at least one
};

}  // namespace aurora::model
