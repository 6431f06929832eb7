// ReferenceFinder: looks up what rows name (references.h), on a thread of its own with its own connection to aurora.db.
// It reads what has changed since the last question, so a question costs about a millisecond.
// Thread: every method from any thread; `done` runs exactly once, on the finder's thread, or at once after Stop.
// Errors: none; what cannot be read has no warnings. Bounds: kWarningsMax for the whole policy.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/policy/references.h"
#include "controlplane/admin/handlers/policy/widening.h"
#include "controlplane/admin/handlers/retirements/uses.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/store/reader.h"
#include "shared/config/openid/jwt.h"

namespace aurora::admin {

// For each name or id of server.jwt, the ids of the keys that have it and are not revoked.
using KeysByName = std::map<std::string, std::vector<std::string>>;
absl::StatusOr<KeysByName> FindUsableKeys(store::Reader& reader, const NameSet& names);

class ReferenceFinder {
 public:
  static constexpr size_t kWarningsMax = 20;

  struct Row {
    std::string kind;
    std::string id;
    std::optional<std::string> value;  // absent = deleted
  };
  using Lists = std::vector<std::vector<std::string>>;

  // Finds out cluster.region of all members, and calls `done` once, on any thread.
  using AskRegions = std::function<void(std::function<void(std::vector<std::string>)> done)>;

  // What the node's settings say of the policy, or name of it.
  struct Settings {
    std::vector<config::ProviderConfig> providers;
    config::Jwt jwt;
    std::function<fields::MemberVersions()> older_members = {};  // ClusterApi::OlderMembers; may be empty
    std::function<int64_t()> unix_ms = {};                       // empty: no model counts as retiring
  };

  // `policy_path`: aurora.db; `traffic_path`: traffic.db, which has what providers reported.
  ReferenceFinder(std::string policy_path, std::string traffic_path, Settings settings, AskRegions ask_regions);

  // The warnings of each of these rows, as if all of them were in force.
  void Look(std::vector<Row> rows, std::function<void(Lists)> done);
  // Runs FindWidening (widening.h) against the stored policy.
  void CheckWrite(std::vector<ProposedRow> rows, std::string team_paths,
                  std::function<void(std::optional<Widening>)> done);
  // The warnings of the whole policy, "Alias fast: targets[0].model: …".
  void LookAtAll(std::function<void(std::vector<std::string>)> done);
  // Runs FindRetiringModels against the stored policy.
  void ListRetiring(RetiringQuery query, std::function<void(absl::StatusOr<v1::ListRetiringModelsResponse>)> done);
  // Waits for the running question.
  void Stop() { worker_.Stop(); }

 private:
  void Run(std::function<void(bool)> task);
  void SetRegions(const std::vector<std::string>& regions);
  int64_t NowSeconds() const { return settings_.unix_ms ? settings_.unix_ms() / 1000 : 0; }
  bool Refresh();
  absl::Status Load();
  absl::Status Follow();
  absl::Status Collect(std::vector<std::string>& out);
  absl::Status CollectUnenforced(std::vector<std::string>& out);
  absl::Status CollectIdle(std::vector<std::string>& out);
  absl::Status CollectJwt(std::vector<std::string>& out);
  absl::Status CollectKind(std::string_view kind, std::vector<std::string>& out);

  const std::string policy_path_;
  const std::string traffic_path_;
  const Settings settings_;
  const AskRegions ask_regions_;
  // Used on the worker's thread only.
  std::unique_ptr<store::Reader> reader_;
  KnownPolicy known_;
  PathSpellings paths_;
  RetirementDates dates_;
  NameSet regions_;
  schema::Position at_;
  std::vector<std::pair<std::string, std::string>> reported_;  // provider and model
  uint64_t version_ = 0;                                       // of what known_ holds
  std::vector<std::string> all_;                               // the last answer of LookAtAll
  uint64_t all_version_ = 0;
  int64_t all_until_us_ = 0;  // how long that answer may be given again although the policy has changed
  traffic::Worker worker_;    // last, because its thread uses all members above
};

}  // namespace aurora::admin
