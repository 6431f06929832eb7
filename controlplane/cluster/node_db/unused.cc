#include "controlplane/cluster/node_db/unused.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/store/reader.h"
#include "shared/base/status.h"
#include "shared/schema/election_db.h"
#include "shared/schema/first_key.h"
#include "shared/schema/kinds.h"
#include "shared/schema/migrate.h"
#include "shared/schema/settings_owner.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_table.h"

namespace aurora::identity {
namespace {

std::string UnusedMarkPath(const std::string& state_dir) {
  return state_dir + "/unused";
}

bool IsAbsent(const std::string& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

absl::StatusOr<uint64_t> LastEpoch(const std::string& state_dir) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForRead(state_dir + "/aurora.db"));
  AURORA_ASSIGN_OR_RETURN(const schema::Position head, schema::HeadPosition(db));
  return head.epoch;
}

// Returns the row's value if only one start of one node has written it, and nothing has disabled or revoked it.
const replication::Sibling* SoleValue(const store::Entry& entry) {
  const replication::Row& row = entry.row;
  return row.siblings.size() == 1 && row.version.counters.size() == 1 && row.facts.empty() ? &row.siblings.front()
                                                                                           : nullptr;
}

// The rows that an apply of the settings file has written. The file still holds them after a switch.
class SettingsRows {
 public:
  explicit SettingsRows(const std::vector<store::Entry>& rows) {
    for (const store::Entry& entry : rows) {
      if (IsSet(entry)) {
        ReadSet(entry);
      }
    }
  }

  bool Names(const store::Entry& entry) const {
    const bool of_workflow = entry.kind == schema::kWorkflow || entry.kind == schema::kWorkflowScope;
    return IsSet(entry) || (of_workflow ? has_workflow_ : named_.contains({entry.kind, entry.id}));
  }

  // An apply writes its set last, so a later edit has a higher counter or another origin.
  bool Contains(const store::Entry& entry, const replication::Dot& dot) const {
    return dot.counter <= WritesOf(dot.origin) && Names(entry);
  }

  uint64_t WritesOf(const replication::Origin& origin) const { return origin == last_.origin ? last_.counter : 0; }

 private:
  static bool IsSet(const store::Entry& entry) {
    return entry.kind == schema::kApplySet && entry.id == schema::kSettingsOwner;
  }

  void ReadSet(const store::Entry& entry) {
    v1::ApplySetSpec set;
    if (!entry.resolved.has_value() || !set.ParseFromString(entry.row.siblings.front().spec)) {
      return;
    }
    for (const v1::ApplySetRow& row : set.rows()) {
      named_.emplace(row.kind(), row.id());
      has_workflow_ = has_workflow_ || row.kind() == schema::kWorkflow;
    }
    if (const replication::Sibling* const value = SoleValue(entry); value != nullptr) {
      last_ = value->dot;
    }
  }

  std::set<std::pair<std::string, std::string>> named_;  // kinds and ids
  bool has_workflow_ = false;
  replication::Dot last_;
};

bool IsGenerated(const store::Entry& entry) {
  return entry.kind == schema::kObjectKey || entry.kind == schema::kPlaceholderKey ||
         entry.kind == schema::kAppliedFile;
}

bool IsFirstKey(const store::Entry& entry) {
  v1::AuthKeySpec key;
  return entry.kind == schema::kAuthKey && key.ParseFromString(entry.row.siblings.front().spec) &&
         key.description() == schema::kFirstKeyDescription;
}

bool IsOfDemo(const store::Entry& entry) {
  return (entry.kind == schema::kPricing && entry.id.starts_with("demo@")) ||
         (entry.kind == schema::kMcpServer && entry.id == "demo");
}

bool IsCreatedByNode(const store::Entry& entry, const SettingsRows& settings) {
  if (IsGenerated(entry)) {
    return true;
  }
  const replication::Sibling* const value = SoleValue(entry);
  if (value == nullptr) {
    return false;
  }
  if (settings.Contains(entry, value->dot)) {
    return true;
  }

  // The first key is its node's first write after those of the file. An edit has a higher counter.
  const bool is_unchanged = value->dot.counter == settings.WritesOf(value->dot.origin) + 1;
  return is_unchanged && IsFirstKey(entry);
}

absl::StatusOr<bool> FindsPolicy(const std::string& path) {
  constexpr size_t kOwnRowsMax = 256;
  if (IsAbsent(path)) {
    return false;
  }

  AURORA_ASSIGN_OR_RETURN(const auto reader, store::Reader::Open(path));
  AURORA_ASSIGN_OR_RETURN(const auto rows, reader->Changes(0, kOwnRowsMax));
  const SettingsRows settings(rows);
  const auto is_own = [&settings](const store::Entry& entry) { return IsCreatedByNode(entry, settings); };
  return rows.size() == kOwnRowsMax || !std::ranges::all_of(rows, is_own);
}

absl::StatusOr<bool> FindsPolicyOfApi(const std::string& path) {
  if (IsAbsent(path)) {
    return false;
  }

  AURORA_ASSIGN_OR_RETURN(const auto reader, store::Reader::Open(path));
  std::vector<store::Entry> rows;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(auto page, reader->Changes(rows.empty() ? 0 : rows.back().seq, store::kListMax));
    if (page.empty()) {
      break;
    }
    std::ranges::move(page, std::back_inserter(rows));
  }

  const SettingsRows settings(rows);
  return std::ranges::any_of(rows, [&settings](const store::Entry& entry) {
    if (!entry.resolved.has_value() || settings.Names(entry)) {
      return false;
    }
    return !IsGenerated(entry) && !IsFirstKey(entry) && !IsOfDemo(entry);
  });
}

absl::StatusOr<bool> FindsGossipKey(const std::string& path) {
  if (IsAbsent(path)) {
    return false;
  }

  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenBeside(path, "", schema::kElectionVersion));
  AURORA_ASSIGN_OR_RETURN(const int64_t found, db.QueryInt64("SELECT EXISTS (SELECT 1 FROM gossip_key)"));
  return found != 0;
}

std::string StampOfJournals(const std::string& state_dir) {
  std::string stamp;
  for (const char* name : {"/aurora.db-wal", "/election.db-wal", "/traffic.db-wal", "/traffic.db"}) {
    struct stat file{};
    ::stat((state_dir + name).c_str(), &file);
    stamp += std::to_string(file.st_mtim.tv_sec) + "." + std::to_string(file.st_mtim.tv_nsec) + " ";
    stamp += std::to_string(file.st_size) + " ";  // Writes within one tick of the kernel's clock have the same time.
  }
  return stamp;
}

}  // namespace

void RenewUnusedMark(const std::string& state_dir, bool fresh, uint64_t epoch) {
  if (!fresh && !UnusedMarkIsCurrent(state_dir)) {
    RemoveUnusedMark(state_dir);
    return;
  }

  // The previous epoch stays valid, because this process may end before the Store records the new one.
  const std::string path = UnusedMarkPath(state_dir);
  std::ofstream(path + ".new") << epoch << ' ' << LastEpoch(state_dir).value_or(epoch) << '\n';
  std::rename((path + ".new").c_str(), path.c_str());
}

bool UnusedMarkIsCurrent(const std::string& state_dir) {
  uint64_t latest = 0;
  uint64_t previous = 0;
  if (!(std::ifstream(UnusedMarkPath(state_dir)) >> latest >> previous)) {
    return false;
  }

  const absl::StatusOr<uint64_t> recorded = LastEpoch(state_dir);
  return recorded.ok() && (*recorded == latest || *recorded == previous);
}

bool HasUnusedMark(const std::string& state_dir) {
  return ::access(UnusedMarkPath(state_dir).c_str(), F_OK) == 0;
}

void RemoveUnusedMark(const std::string& state_dir) {
  ::unlink(UnusedMarkPath(state_dir).c_str());
}

absl::StatusOr<bool> FindsApiWrite(const std::string& state_dir) {
  AURORA_ASSIGN_OR_RETURN(const bool has_policy, FindsPolicyOfApi(state_dir + "/aurora.db"));
  AURORA_ASSIGN_OR_RETURN(const bool has_secret, FindsGossipKey(state_dir + "/election.db"));
  return has_policy || has_secret;
}

absl::StatusOr<bool> UseSearch::FindsUse() {
  if (!IsAbsent(state_dir_ + "/region.pb")) {  // An operator has switched regions.
    return true;
  }

  // A commit becomes visible only after its fsync, some time after the file has changed.
  constexpr int kSearchesPerChange = 5;
  if (std::string stamp = StampOfJournals(state_dir_); stamp != stamp_) {
    stamp_ = std::move(stamp);
    searches_left_ = kSearchesPerChange;
  }
  if (searches_left_ == 0) {
    return false;
  }

  AURORA_ASSIGN_OR_RETURN(const bool has_policy, FindsPolicy(state_dir_ + "/aurora.db"));
  AURORA_ASSIGN_OR_RETURN(const bool has_secret, FindsGossipKey(state_dir_ + "/election.db"));
  if (has_policy || has_secret) {
    return true;
  }
  AURORA_ASSIGN_OR_RETURN(const bool has_request, FindsRequest(state_dir_ + "/traffic.db"));
  if (!has_request) {
    --searches_left_;
  }
  return has_request;
}

absl::StatusOr<bool> UseSearch::FindsRequest(const std::string& path) {
  if (IsAbsent(path)) {
    return false;
  }

  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(path));
  bool served = false;
  AURORA_RETURN_IF_ERROR(schema::ForEachUsageRow(db, {.first = next_usage_id_}, [&](const schema::UsageRow& row) {
    const bool succeeded = row.status > 0 && row.status < 400;
    served = succeeded || row.attempts > 0;
    next_usage_id_ = row.id;
    return !served;
  }));
  return served;
}

}  // namespace aurora::identity
