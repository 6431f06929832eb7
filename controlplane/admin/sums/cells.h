// Cells: sums of usage rows by time, key, path, endpoint, provider, model, alias, tags and credential. The same table
// counts rows, merges stored blocks and computes reports; a Selection says what it keeps apart.
// Source: docs/internals/usage-totals.md.
// Thread: one at a time. Units: Unix seconds, UTC. Encoding, in varints: a version (1), the TimeUnit, the number of
// names, each name as its length and bytes, then the cells. A cell is its time, the indexes of its first six names, a
// mask, the numbers that the mask lists, its last start since its time, the number of latency buckets, and each bucket
// with its count. Bit 0 of the mask says that the requests failed, bit i + 1 that number i is not 0. Numbers that a
// reader does not know are skipped. The indexes of the tags and of the credential have the places of numbers,
// with the bits 20 and 22.
// Errors: DataLoss for bytes that no encoder wrote. Always: sums saturate instead of overflowing.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "controlplane/admin/sums/latencies.h"
#include "shared/base/string_map.h"

namespace aurora::sums {

inline constexpr int64_t kHourS = 3600;
inline constexpr int64_t kDayS = 86'400;
inline constexpr int64_t kTimeMaxS = 253'402'300'800;  // the year 10000

// The values are stored, and sent between nodes. Add new ones at the end.
enum class TimeUnit : uint8_t { kMinute, kHour, kDay, kMonth, kNone };
enum Name : uint8_t { kKey, kPath, kEndpoint, kProvider, kModel, kAlias, kTags, kCredential, kNames };
enum Number : uint8_t {
  kRequests,
  kAttempts,
  kInputTokens,
  kOutputTokens,
  kCostNanoUsd,
  kCachedInputTokens,
  kCacheCreationInputTokens,
  kReasoningTokens,
  kErrors,
  kRejected,
  kProviderErrors,
  kFailedAttempts,
  kUnpriced,
  // No number is negative, so requests with negative prompt cache savings are added up separately.
  kPromptCacheGainNanoUsd,
  kPromptCacheLossNanoUsd,
  kEstimated,
  kEstimatedCostNanoUsd,
  kRescuedByRetry,
  kRescuedByFallback,
  kPlaceOfTags,  // This number is always 0, because the encoding has the tags in its place.
  kRescuedByNode,
  kPlaceOfCredential,  // It is always 0 too.
  kTruncated,
  kRefused,
  kTimedStreams,  // those that needed one attempt
  kFirstTokenMs,  // of kTimedStreams together
  kNumbers
};

// The start of the minute, hour, day or month that contains the time; 0 for kNone.
int64_t StartOf(TimeUnit unit, int64_t unix_s);
// The first `depth` segments of a user path.
std::string_view PathPrefix(std::string_view path, int depth);

struct Sums {
  std::array<int64_t, kNumbers> numbers = {};
  int64_t last_start_s = 0;
  Latencies latencies;

  void Add(const Sums& other, bool with_latencies = true);
  int64_t operator[](Number number) const { return numbers[number]; }
  int64_t PromptCacheSavings() const { return numbers[kPromptCacheGainNanoUsd] - numbers[kPromptCacheLossNanoUsd]; }
  void SetPromptCacheSavings(int64_t nano_usd);
  // The share of the input tokens that providers have read from their prompt caches; 0 without input.
  double PromptCacheHitRate() const;
};

struct Cell {
  int64_t time_s = 0;
  std::array<std::string_view, kNames> names;
  bool failed = false;
};

// Empty texts match everything.
struct Filter {
  std::string key;
  std::string path;  // and everything below it
  std::string provider;
  std::string model;  // or provider/model
  std::string alias;
  bool only_failed = false;
  std::string tag = {};
  std::string person = {};                  // the last segment of the path, in lower case
  std::vector<std::string> namesakes = {};  // paths that end in it and are not the person's

  bool Matches(const Cell& cell) const;
};

struct Selection {
  TimeUnit unit = TimeUnit::kHour;
  std::array<bool, kNames> names = {true, true, true, true, true, true, true, true};  // the others become ""
  int path_depth = 0;                                                                 // 0: the whole path
  bool by_failed = true;
  bool latencies = true;  // adding them up takes a third of the time
};

struct TimeRange {
  int64_t since_s = 0;
  int64_t until_s = kTimeMaxS;  // exclusive
};

class Cells {
 public:
  explicit Cells(const Selection& selection = {});

  void Add(const Cell& cell, const Sums& sums);
  // Lowers these numbers of the cell, but not below 0.
  void Subtract(const Cell& cell, const Sums& sums, std::span<const Number> numbers);
  // Adds the encoded cells that match the filter and whose time is in the range. After an error some may be added.
  absl::Status AddEncoded(std::string_view bytes, const Filter& filter = {}, TimeRange range = {});

  std::string Encode() const;
  // In no particular order.
  void ForEach(absl::FunctionRef<void(const Cell&, const Sums&)> visit) const;
  int64_t Total(Number number) const;
  size_t size() const { return cells_.size(); }

 private:
  struct Key {
    int64_t time_s = 0;
    std::array<uint32_t, kNames> names = {};  // indexes in names_
    bool failed = false;

    bool operator==(const Key&) const = default;
  };
  struct KeyHash {
    size_t operator()(const Key& key) const;
  };

  uint32_t IndexOf(size_t field, std::string_view name);
  Sums& At(const Cell& cell);
  Sums& At(Key key, int64_t time_s, bool failed);

  Selection selection_;
  std::vector<std::string> names_;
  StringMap<uint32_t> indexes_;
  absl::flat_hash_map<Key, uint32_t, KeyHash> places_;
  std::vector<std::pair<Key, Sums>> cells_;
  std::vector<uint32_t> last_places_;  // by the index of a key: the cell that it was last added to
  // Consecutive cells often have the same time, and finding its month takes long.
  int64_t last_time_s_ = 0;
  int64_t last_start_s_ = 0;
};

// DataLoss if the bytes do not begin like encoded cells.
absl::StatusOr<TimeUnit> UnitOfEncoded(std::string_view bytes);

}  // namespace aurora::sums
