#include "controlplane/admin/handlers/traffic/person_filter.h"

#include <vector>

#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/lower_case.h"

namespace aurora::admin {

std::string PathAsPerson(const Caller& caller, const std::string& typed_path) {
  const std::string path = kinds::AskedUserPath(typed_path);
  const size_t name = path.rfind('/') + 1;
  const std::string person = path.substr(0, name) + Utf8ToLower(path.substr(name));
  return person == path || (caller.role == access::kTeam && !access::Covers(caller.user_path, person)) ? "" : person;
}

void IsPathInUse(store::Store& store, UsageKeeper& usage, const std::string& typed_path,
                 std::function<void(bool)> then) {
  const std::string path = kinds::AskedUserPath(typed_path);
  const auto keys = std::make_shared<std::vector<v1::KeyUsage>>();
  const auto after_keys = [&usage, path, keys, then = std::move(then)](const absl::Status& status) {
    if (!status.ok() || !keys->empty()) {
      then(true);
      return;
    }
    v1::GetUsageSummaryRequest ever;
    ever.mutable_since()->set_seconds(0);
    ever.mutable_filter()->set_user_path(path);
    usage.Summarize(ever, {.latencies = false}, [then](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
      then(!report.ok() || (*report)->total[sums::kRequests] > 0);
    });
  };
  store.Read([keys, path](store::Reader& reader) { return ReadKeys(reader, path, 0, keys.get()); }, after_keys);
}

}  // namespace aurora::admin
