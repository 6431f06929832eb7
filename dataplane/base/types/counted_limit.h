// CountedLimit: a rate limit or budget that all nodes count together (docs/protocols/ledger.md).
// Thread: a value; `place` is set before the snapshot is published. Units: requests, tokens or 0.000001 USD.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/string_map.h"

namespace aurora::model {

enum class LimitUnit : uint8_t { kRequests, kTokens, kMicroUsd, kRunning };
enum class LimitWindow : uint8_t { kRunning, kMinute, kHour, kDay, kWeek, kMonth };  // as quota::Window

// The limits of "/team/*" are defaults: each direct child of /team has its own instance of them. Requests on /team
// itself, which name no person, share the limits as they are.
inline constexpr std::string_view kEachChild = "/*";

struct CountedLimit {
  uint64_t id = 0;  // quota::LimitId
  int64_t max = 0;
  uint32_t place = 0;  // quota::Index
  LimitUnit unit = LimitUnit::kRequests;
  LimitWindow window = LimitWindow::kMinute;
  uint8_t alert_percent = 0;                // of a budget: operators are told when so much is spent; 0 = never
  bool reject_unpriced = false;             // of a budget: it admits no request whose price is unknown
  bool instance = false;                    // of a default; it has a place only while a request pins it
  std::shared_ptr<const std::string> path;  // whose users share it; null: it is one API key's own

  // How a sentence about it begins.
  std::string Scope() const { return path == nullptr ? "This API key" : "User path " + *path; }
};
using CountedLimits = std::vector<CountedLimit>;

// "/a/b" is covered by the limits of "/a/b", "/a" and "/". "": there is no path above.
inline std::string_view ParentPath(std::string_view path) {
  const size_t slash = path.rfind('/');
  return path == "/" || slash == std::string_view::npos ? "" : slash == 0 ? "/" : path.substr(0, slash);
}

// Limits that cover other keys than one.
struct SharedLimits {
  StringMap<CountedLimits> by_key;           // budgets of a key, by its id
  StringMap<CountedLimits> by_path;          // of a user path and everything below it
  StringMap<const CountedLimits*> defaults;  // those of by_path that end in kEachChild, by the path before it
  // The paths of by_path whose last segment is not in lower case, by the path that a person of this name has.
  StringMap<std::string> spellings;
  bool reject_unpriced = false;  // at least one budget does
};

}  // namespace aurora::model
