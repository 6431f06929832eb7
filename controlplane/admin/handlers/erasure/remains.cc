#include "controlplane/admin/handlers/erasure/remains.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {
namespace {

void AddRemainder(const char* what, const std::string& holds, const std::string& until, v1::ErasureReport& report) {
  v1::ErasureReport::Remainder& remainder = *report.add_remains();
  remainder.set_what(what);
  remainder.set_holds(holds);
  remainder.set_until(until);
}

std::string EndOfRetention(int64_t since_s, Duration max_age, const char* setting) {
  constexpr size_t kDateChars = 10;
  const std::string time = protojson::FormatTime(since_s + max_age.millis() / 1000, 0);
  return absl::StrCat(time.substr(0, kDateChars), " (", setting, ")");
}

void AddRemainsOfPerson(const config::Storage& storage, int64_t last_s, int64_t now_s, v1::ErasureReport& report) {
  AddRemainder("usage totals",
               "requests, tokens and cost by user path, key, model and tag; they are accounting records",
               EndOfRetention(last_s, storage.usage_sums_max_age, "storage.usage_sums_max_age"), report);
  AddRemainder("the amounts behind them", "the time and those amounts of each request, which no list shows",
               EndOfRetention(last_s, storage.traffic_max_age, "storage.traffic_max_age"), report);
  AddRemainder("audit log and events",
               "their name; their changes and sign-outs, with addresses; and the events about secrets in their "
               "prompts, with fingerprints and request ids",
               EndOfRetention(now_s, storage.changes_max_age, "storage.changes_max_age"), report);
  AddRemainder("policy", "their keys, budgets and blocks, and their name in the record of this erasure",
               "you delete the keys and budgets; the rest is permanent", report);

  const std::string scheduled = absl::StrCat(storage.backup_keep, " newer scheduled ones exist, or you delete them");
  AddRemainder("backups", "policy, usage totals and the audit log, but no request and no prompt",
               storage.backup_interval > Duration() ? scheduled : "you delete them", report);
}

}  // namespace

void AddFormerNodes(const std::set<std::string>& node_ids, v1::ErasureReport& report) {
  constexpr std::ptrdiff_t kNamedMax = 10;
  if (node_ids.empty()) {
    return;
  }
  const std::ptrdiff_t named = std::min(std::ssize(node_ids), kNamedMax);
  std::string names = absl::StrJoin(node_ids.begin(), std::next(node_ids.begin(), named), ", ");
  if (named < std::ssize(node_ids)) {
    absl::StrAppend(&names, " and ", std::ssize(node_ids) - named, " more");
  }
  AddRemainder("nodes that have stopped or left", absl::StrCat("what ", names, " had logged, if the disks still exist"),
               "they return, or you delete the disks", report);
}

void AddRemains(const config::Storage& storage, int64_t now_s, v1::ErasureReport& report) {
  const int64_t last_s = report.has_last_request_at() ? report.last_request_at().seconds() : now_s;
  if (report.person().empty()) {
    AddRemainder("the request's row", "its sender, client address, model, tokens and cost",
                 EndOfRetention(last_s, storage.traffic_max_age, "storage.traffic_max_age"), report);
    AddRemainder("audit log", "who has read the text, and this erasure",
                 EndOfRetention(now_s, storage.changes_max_age, "storage.changes_max_age"), report);
  } else {
    AddRemainsOfPerson(storage, last_s, now_s, report);
  }

  AddRemainder("exported records and traces", "all that was exported so far", "their destination deletes them", report);
  AddRemainder("providers", "all that was sent to them, and stored files and responses", "they delete it", report);
  AddRemainder(report.has_bucket() ? "disk snapshots, removed nodes, and old versions in the bucket"
                                   : "disk snapshots and removed nodes",
               "all that they had", "you delete them; a node that returns erases its own disk", report);
}

}  // namespace aurora::admin
