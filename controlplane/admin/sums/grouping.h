// Grouping: turns cells into the rows of a usage report. Source: docs/reference/usage.md#grouping. Thread: a value.
// Errors: InvalidArgument names the parameter. Always: the groups add up to the total, unless one is by path_tree or
// tag.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/admin/sums/cells.h"

namespace aurora::sums {

using Groups = std::map<std::vector<std::string>, Sums>;  // by one value for each dimension

inline constexpr std::string_view kOtherValues = "(other)";
// The values of these dimensions are whole paths, which the node that was asked then replaces by their names.
inline constexpr std::string_view kPerson = "person";
inline constexpr std::string_view kNearestTeam = "nearest_team";
// "metadata.FIELD" has a key's id and a path with kKeyAndPathSeparator between, until that node replaces them too.
inline constexpr std::string_view kMetadata = "metadata.";
inline constexpr char kKeyAndPathSeparator = '\n';

// "2026-11", "2026-11-05", or an RFC 3339 time for hours and minutes.
std::string TimeLabel(TimeUnit unit, int64_t unix_s);

class Grouping {
 public:
  // `group_by`: dimensions separated by commas. `top_path`: the path that the report is limited to, or "".
  static absl::StatusOr<Grouping> Parse(std::string_view group_by, std::string_view top_path);

  // The least that cells must keep apart.
  Selection selection() const;
  // Tags multiply the cells, so this stops once it has more than `groups_max`.
  Groups Apply(const Cells& cells, size_t groups_max = SIZE_MAX) const;
  size_t size() const { return dimensions_.size(); }
  // The position of a dimension, or size().
  size_t Find(std::string_view name) const;
  // Returns the field of `metadata` that the dimension at this position groups by, or "".
  std::string_view MetadataField(size_t position) const { return dimensions_[position].metadata_field; }
  // Whether some values must be replaced by names from the directory.
  bool needs_directory() const;
  // Clients choose these ids, so no stored sum has them. In the cells of such a report they replace the endpoint.
  bool by_session() const { return Find("session") < size(); }
  // The same holds for these, and they must not outlast the request logs.
  bool by_address() const { return Find("client_address") < size(); }
  // The report is computed from the request logs alone.
  bool needs_log() const { return by_session() || by_address() || selection().unit == TimeUnit::kMinute; }

 private:
  struct Dimension {
    std::string_view name;
    Name field;  // kNames: it is a time
    TimeUnit unit = TimeUnit::kNone;
    int path_depth = 0;
    std::string metadata_field = {};
  };

  static void SetValue(const Dimension& dimension, const Cell& cell, std::string& value);
  // `tree`: the position of the path among the values.
  void AddToPathsAbove(std::vector<std::string> values, size_t tree, const Sums& sums, Groups& groups) const;

  std::vector<Dimension> dimensions_;
  size_t top_size_ = 0;  // path_tree lists no shorter paths
};

// Keeps the `count` values of the last dimension that have the most of `number`. The rest become kOtherValues.
Groups KeepTop(const Groups& groups, size_t count, Number number);
// The same for those with the highest rank.
Groups KeepTop(const Groups& groups, size_t count, absl::FunctionRef<double(const Sums&)> rank);

// "today", "yesterday", "this_month", "last_month", or a month such as "2026-11"; in UTC.
absl::StatusOr<TimeRange> ParsePeriod(std::string_view period, int64_t now_s);

}  // namespace aurora::sums
