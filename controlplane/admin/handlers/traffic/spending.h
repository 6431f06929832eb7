// Spending: what the lists of keys, teams and people are made of. Internal to controlplane/admin/handlers.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/traffic/budgets.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"
#include "shared/people/directory.h"
#include "shared/people/directory_reader.h"

namespace aurora::admin {

struct Spending {
  UsageKeeper::SharedReport report;
  std::vector<v1::KeyUsage> keys;
  people::SharedDirectory directory;
};

struct SpendingSources {
  const Deps& deps;
  UsageKeeper& usage;
  traffic::Worker& worker;
  bool reuse;                            // as in UsageKeeper::ReportOptions
  std::optional<std::string> keys_path;  // absent: the directory says enough about keys
};

template <class Request>
bool ContinuesList(const Request& request) {
  return !request.search().empty() || !request.page_token().empty();
}

// Collects the report, the keys and the budgets, then has `build` make the response on the worker's thread.
template <class Response>
void FromSpending(const SpendingSources& from, const Caller& caller, const v1::GetUsageSummaryRequest& request,
                  const std::function<absl::StatusOr<Response>(Spending&, Budgets&)>& build, Reply<Response> reply) {
  const Deps& deps = from.deps;
  traffic::Worker& worker = from.worker;
  struct Collected {
    Reply<Response> reply;
    Spending spending;
    absl::Status report_status;
    absl::Status keys_status;
    std::atomic<int> missing = 2;  // two threads read the report and the keys at the same time
  };
  const auto all = std::make_shared<Collected>();
  all->reply = std::move(reply);
  const auto arrived = [=, &deps, &worker] {
    if (--all->missing > 0) {
      return;
    }
    OnWorker(worker, std::move(all->reply), [=, &deps]() -> absl::StatusOr<Response> {
      AURORA_RETURN_IF_ERROR(all->report_status);
      AURORA_RETURN_IF_ERROR(all->keys_status);
      Budgets budgets(caller, *deps.config, deps.unix_ms() / 1000, request.filter().auth_key_id());
      return build(all->spending, budgets);
    });
  };
  from.usage.Summarize(request, {.latencies = false, .reuse = from.reuse},
                       [all, arrived](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
                         all->report_status = report.status();
                         all->spending.report = report.value_or(nullptr);
                         arrived();
                       });
  const auto read_keys = [all, &deps, path = from.keys_path,
                          id = request.filter().auth_key_id()](store::Reader& reader) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(all->spending.directory, deps.directory->Read(reader.db()));
    if (!path.has_value()) {
      return absl::OkStatus();
    }
    return id.empty() ? ReadKeys(reader, *path, deps.unix_ms(), &all->spending.keys)
                      : ReadOneKey(reader, id, *path, deps.unix_ms(), &all->spending.keys);
  };
  deps.store->Read(read_keys, [all, arrived](const absl::Status& status) {
    all->keys_status = status;
    arrived();
  });
}

}  // namespace aurora::admin
