#include "controlplane/admin/sums/grouping.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <utility>

#include "shared/base/civil.h"
#include "shared/base/status.h"
#include "shared/base/tags.h"

namespace aurora::sums {
namespace {

constexpr size_t kDimensionsMax = 6;
constexpr std::string_view kAnyMetadata = "metadata.FIELD";
constexpr std::string_view kPathTree = "path_tree";

std::string Quoted(std::string_view text) {
  return "\"" + std::string(text.substr(0, 60)) + "\"";
}

TimeRange MonthOf(int64_t unix_s) {
  const int64_t start = StartOf(TimeUnit::kMonth, unix_s);
  return {start, StartOf(TimeUnit::kMonth, start + 31 * kDayS)};
}

bool ReadNumber(std::string_view text, int least, int most, int& number) {
  const char* const end = text.data() + text.size();
  return std::from_chars(text.data(), end, number).ptr == end && number >= least && number <= most;
}

// A request that ends before it has a target is logged with the name that the client sent, which may be an alias or a
// typing error. A provider may be sent such a name too, so a bill lists only the models that have served something.
std::set<std::string_view> ModelsIn(const Cells& cells, bool for_bill) {
  std::set<std::string_view> models;
  cells.ForEach([&](const Cell& cell, const Sums& sums) {
    const bool has_served = sums[kRequests] > sums[kErrors] || sums[kInputTokens] > 0 || sums[kOutputTokens] > 0 ||
                            sums[kCostNanoUsd] > 0 || sums[kUnpriced] > 0;
    const bool was_target = sums[kAttempts] > 0 || !cell.names[kProvider].empty();
    if (has_served || (was_target && !for_bill)) {
      models.insert(cell.names[kModel]);
    }
  });
  return models;
}

}  // namespace

std::string TimeLabel(TimeUnit unit, int64_t unix_s) {
  std::string label;
  AppendRfc3339(label, StartOf(unit, unix_s));
  label.resize(unit == TimeUnit::kMonth ? 7 : unit == TimeUnit::kDay ? 10 : label.size());
  return label;
}

absl::StatusOr<Grouping> Grouping::Parse(std::string_view group_by, std::string_view top_path) {
  top_path = top_path == "/" || top_path.find('\n') != std::string_view::npos ? "" : top_path;
  const auto below_top = static_cast<int>(std::count(top_path.begin(), top_path.end(), '/')) + 1;
  const auto known = std::to_array<Dimension>({{"model", kModel},
                                               {"provider", kProvider},
                                               {"auth_key", kKey},
                                               {"user_path", kPath},
                                               {"hour", kNames, TimeUnit::kHour},
                                               {"day", kNames, TimeUnit::kDay},
                                               {"month", kNames, TimeUnit::kMonth},
                                               {"minute", kNames, TimeUnit::kMinute},
                                               {"team", kPath, TimeUnit::kNone, 1},
                                               {"subteam", kPath, TimeUnit::kNone, below_top},
                                               {kPathTree, kPath},
                                               {"alias", kAlias},
                                               {"endpoint", kEndpoint},
                                               {"session", kEndpoint},
                                               {"client_address", kEndpoint},
                                               {"tag", kTags},
                                               {kPerson, kPath},
                                               {kNearestTeam, kPath},
                                               {"credential", kCredential},
                                               {kAnyMetadata, kPath}});
  Grouping out;
  out.top_size_ = top_path.size();
  for (size_t begin = 0; !group_by.empty() && begin <= group_by.size();) {
    const std::string_view name = group_by.substr(begin, group_by.find(',', begin) - begin);
    begin += name.size() + 1;
    const std::string_view field = name.starts_with(kMetadata) ? name.substr(kMetadata.size()) : "";
    const auto* const found = std::ranges::find(known, field.empty() ? name : kAnyMetadata, &Dimension::name);
    if (found == known.end()) {
      std::string allowed;
      for (const Dimension& dimension : known) {
        allowed.append(allowed.empty() ? "" : ", ").append(dimension.name);
      }
      return InvalidArgument("group_by: " + Quoted(name) + " is unknown; allowed are " + allowed);
    }
    const auto is_same = [&](const Dimension& other) {
      return other.name == found->name && other.metadata_field == field;
    };
    if (std::ranges::any_of(out.dimensions_, is_same) || out.size() == kDimensionsMax) {
      return InvalidArgument("group_by: " + Quoted(group_by) + " is not allowed; give at most " +
                             std::to_string(kDimensionsMax) + " groupings, each once");
    }
    out.dimensions_.emplace_back(*found).metadata_field = field;
  }
  if (std::ranges::count(out.dimensions_, kEndpoint, &Dimension::field) > 1) {
    return InvalidArgument("group_by: only one of session, client_address and endpoint is allowed");
  }
  return out;
}

size_t Grouping::Find(std::string_view name) const {
  const auto found =
      std::find_if(dimensions_.begin(), dimensions_.end(), [&](const auto& d) { return d.name == name; });
  return static_cast<size_t>(found - dimensions_.begin());
}

bool Grouping::needs_directory() const {
  return std::min({Find(kPerson), Find(kNearestTeam), Find(kAnyMetadata)}) < size();
}

Selection Grouping::selection() const {
  Selection out{.unit = TimeUnit::kNone, .names = {}, .by_failed = false};
  for (const Dimension& dimension : dimensions_) {
    out.unit = std::min(out.unit, dimension.unit);
    if (dimension.field == kPath) {
      const bool whole = dimension.path_depth == 0 || (out.names[kPath] && out.path_depth == 0);
      out.path_depth = whole ? 0 : std::max(out.path_depth, dimension.path_depth);
    }
    if (dimension.field != kNames) {
      out.names[dimension.field] = true;
    }
    out.names[kKey] = out.names[kKey] || !dimension.metadata_field.empty();
  }
  return out;
}

void Grouping::SetValue(const Dimension& dimension, const Cell& cell, std::string& value) {
  if (dimension.field == kNames) {
    value = TimeLabel(dimension.unit, cell.time_s);
    return;
  }
  if (!dimension.metadata_field.empty()) {
    value.assign(cell.names[kKey]).append(1, kKeyAndPathSeparator).append(cell.names[kPath]);
    return;
  }
  const std::string_view name = cell.names[dimension.field];
  value = dimension.path_depth > 0 ? PathPrefix(name, dimension.path_depth) : name;
}

Groups Grouping::Apply(const Cells& cells, size_t groups_max) const {
  Groups groups;
  if (dimensions_.empty()) {
    return groups;
  }
  const size_t tag = Find("tag");
  const size_t tree = Find(kPathTree);
  const size_t model = Find("model");
  const std::set<std::string_view> models =
      model < size() ? ModelsIn(cells, /*for_bill=*/Find(kPerson) < size()) : std::set<std::string_view>();
  std::vector<std::string> values(size());
  cells.ForEach([&](const Cell& cell, const Sums& sums) {
    if (groups.size() > groups_max) {
      return;
    }
    for (size_t i = 0; i < size(); ++i) {
      SetValue(dimensions_[i], cell, values[i]);
    }
    if (model < size() && !models.contains(cell.names[kModel])) {
      values[model].clear();
    }
    std::string_view tags = tag < size() ? cell.names[kTags] : std::string_view();
    do {
      if (tag < size()) {
        values[tag] = TakeTag(tags);
      }
      groups[values].Add(sums);
      if (tree < size()) {
        AddToPathsAbove(values, tree, sums, groups);
      }
    } while (!tags.empty());
  });
  return groups;
}

void Grouping::AddToPathsAbove(std::vector<std::string> values, size_t tree, const Sums& sums, Groups& groups) const {
  while (true) {
    const size_t slash = values[tree].rfind('/');
    if (slash == std::string::npos || slash == 0 || slash < top_size_) {
      return;
    }
    values[tree].resize(slash);
    groups[values].Add(sums);
  }
}

Groups KeepTop(const Groups& groups, size_t count, Number number) {
  return KeepTop(groups, count, [number](const Sums& sums) { return static_cast<double>(sums[number]); });
}

Groups KeepTop(const Groups& groups, size_t count, absl::FunctionRef<double(const Sums&)> rank) {
  std::map<std::string_view, Sums> totals;
  for (const auto& [values, sums] : groups) {
    totals[values.back()].Add(sums);
  }
  std::vector<std::pair<double, std::string_view>> ranked;
  ranked.reserve(totals.size());
  for (const auto& [value, sums] : totals) {
    ranked.emplace_back(-rank(sums), value);
  }
  std::sort(ranked.begin(), ranked.end());
  std::set<std::string_view> kept;
  for (size_t i = 0; i < std::min(count, ranked.size()); ++i) {
    kept.insert(ranked[i].second);
  }
  Groups out;
  for (const auto& [values, sums] : groups) {
    std::vector<std::string> key = values;
    if (!kept.contains(values.back())) {
      key.back() = kOtherValues;
    }
    out[key].Add(sums);
  }
  return out;
}

absl::StatusOr<TimeRange> ParsePeriod(std::string_view period, int64_t now_s) {
  const int64_t today = StartOf(TimeUnit::kDay, now_s);
  if (period == "today" || period == "yesterday") {
    const int64_t start = period == "today" ? today : today - kDayS;
    return TimeRange{start, start + kDayS};
  }
  if (period == "this_month" || period == "last_month") {
    return MonthOf(period == "this_month" ? now_s : MonthOf(now_s).since_s - 1);
  }
  int year = 0;
  int month = 0;
  if (period.size() == 7 && period[4] == '-' && ReadNumber(period.substr(0, 4), 1970, 9998, year) &&
      ReadNumber(period.substr(5), 1, 12, month)) {
    return MonthOf(DaysFromCivil({year, month, 1}) * kDayS);
  }
  return InvalidArgument(
      "period: " + Quoted(period) +
      " is unknown; allowed are today, yesterday, this_month, last_month, or a month such as 2026-11");
}

}  // namespace aurora::sums
