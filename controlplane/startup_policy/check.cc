#include "controlplane/startup_policy/check.h"

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <memory>
#include <utility>

#include "controlplane/admin/handlers/audit/teach.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/startup_policy/declared.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"

namespace aurora::startup_policy {
namespace {

absl::StatusOr<v1::ApplyResponse> DryRunIn(const std::string& folder, const config::Config& config,
                                           const v1::ApplyRequest& request) {
  // These are declared first, because the threads of the store and the finder use them.
  std::promise<absl::StatusOr<v1::ApplyResponse>> response;
  admin::Deps deps;
  admin::PolicyCalls calls(deps);

  store::StoreOptions options;
  options.path = folder + "/aurora.db";
  options.fresh_node_uid = std::string(32, '1');
  options.epoch = 1;
  admin::TeachKinds(deps.entity_kinds, &options);
  admin::ReferenceFinder references(options.path, folder + "/traffic.db", {config.providers, config.server.jwt},
                                    [&config](const auto& done) { done({config.cluster.region}); });
  store::Store store(std::move(options));
  if (const store::StoreState state = store.WaitOpened(); state.state != store::State::kOpen) {
    return Unavailable("the policy cannot be checked: " + state.reason);
  }

  deps.store = &store;
  deps.config = &config;
  deps.references = &references;
  deps.unix_ms = [] { return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1); };
  auto result = response.get_future();
  calls.Handle({"validation"}, request,
               [&response](absl::StatusOr<v1::ApplyResponse> applied) { response.set_value(std::move(applied)); });
  return result.get();
}

}  // namespace

Findings Check(config::Config config, const config::Environment& environment) {
  if (config.policy == nullptr) {
    return {};
  }
  const Declared declared = Declared::Read(config.policy, environment);
  if (!declared.status.ok()) {
    return {declared.status, {}};
  }

  // `aurora run` generates the encryption key, so a file without one is not wrong.
  config.storage.encryption_key = crypto::Secret(crypto::RandomBytes(32));
  std::error_code error;
  std::string folder = std::filesystem::temp_directory_path(error) / "aurora-check-XXXXXX";
  if (error || ::mkdtemp(folder.data()) == nullptr) {
    return {Unavailable("the policy cannot be checked without a temporary directory; set TMPDIR"), {}};
  }
  const absl::StatusOr<v1::ApplyResponse> response = DryRunIn(folder, config, declared.Request(/*dry_run=*/true));
  std::filesystem::remove_all(folder, error);

  Findings findings{declared.WithLine(response.status()), {}};
  for (size_t i = 0; response.ok() && i < declared.documents.size(); ++i) {
    for (const std::string& warning : response->documents(static_cast<int>(i)).warnings()) {
      if (!warning.starts_with("has no secret yet")) {  // The node generates it.
        findings.warnings.push_back(declared.Place({i, warning}) + warning);
      }
    }
  }
  return findings;
}

}  // namespace aurora::startup_policy
