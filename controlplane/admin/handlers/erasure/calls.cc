// The admin calls that erase a person's requests, and the logged text of one request.
// Source: docs/reference/erasure.md.
#include <algorithm>
#include <memory>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/erasure/run.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/block_effects.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/lower_case.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

absl::StatusOr<ErasureOrder> OrderForPerson(const Caller& caller, const v1::ErasePersonRequest& request,
                                            const people::Directory& directory) {
  AURORA_RETURN_IF_ERROR(CheckOptions(request.options()));
  AURORA_ASSIGN_OR_RETURN(const std::string person, PersonCalled("name", request.name()));
  v1::UsageFilter filter;
  filter.set_person(request.name());
  AURORA_RETURN_IF_ERROR(CompletePerson(directory, filter));

  ErasureOrder order{caller, {}, {}, request.options()};
  order.erasure.set_person(person);
  *order.erasure.mutable_namesakes() = filter.namesakes();
  for (const auto& [id, key] : directory.keys()) {
    if (key.owner.name == person) {
      order.erasure.add_own_key_ids(id);
    }
  }

  order.report.set_person(person);
  order.report.set_dry_run(request.dry_run());
  *order.report.mutable_namesakes() = filter.namesakes();
  if (!HasBlockOfCluster(directory, person)) {
    order.report.add_warnings("they are not blocked, so their next requests are logged; see `aurora-ctl people block`");
  }
  return order;
}

// Such requests may be the person's, but an erasure cannot be undone, so it takes only those that name them.
// `usage` is grouped by auth_key and user_path.
void WarnOfUnnamedRequests(const people::Directory& directory, const traffic::Report& usage, ErasureOrder& order) {
  constexpr int kWarningsMax = 10;
  const std::string& person = order.erasure.person();
  for (const std::vector<std::string>& values : usage.groups | std::views::keys) {
    const std::string& path = values[1];
    const bool is_of_own_key = std::ranges::contains(order.erasure.own_key_ids(), values[0]) &&
                               signin::SegmentOfPath(path) != person && directory.PersonAt(path).empty();
    const bool is_below_them = Utf8ToLower(path).contains("/" + person + "/");
    if ((is_of_own_key || is_below_them) && order.report.warnings_size() < kWarningsMax) {
      order.report.add_warnings(absl::StrCat("the requests of the key ",
                                             kinds::Quote(std::string(directory.KeyName(values[0]))),
                                             is_of_own_key ? " from before they owned it" : " under " + path,
                                             " do not name them, and stay; see `aurora-ctl requests list --key ",
                                             values[0], "` and `requests erase-text`"));
    }
  }
}

ErasureOrder OrderForText(const Caller& caller, const v1::EraseRequestTextRequest& request,
                          const v1::ExplainResponse& found) {
  const v1::UsageEntry& row = found.served();
  ErasureOrder order{caller, {}, {}, request.options()};
  order.erasure.set_request_id(row.request_id());
  order.erasure.set_started_at_us(traffic::MicrosOf(row.started_at()));
  order.erasure.set_auth_key_id(row.auth_key_id());

  order.serving_nodes.insert(row.node_id());
  order.report.set_request_id(row.request_id());
  order.report.set_log_id(row.log_id());
  order.report.set_dry_run(request.dry_run());
  *order.report.mutable_first_request_at() = row.started_at();
  *order.report.mutable_last_request_at() = row.started_at();
  if (!row.user_path().empty()) {
    order.report.add_user_paths(row.user_path());
  }
  // No node counts a text that only the bucket has.
  order.report.set_texts(found.request_text().empty() && found.answer_text().empty() ? 0 : 1);
  if (!row.session().empty()) {
    order.report.add_warnings(
        absl::StrCat("later turns repeat this one, and keep their texts; `aurora-ctl requests "
                     "list --session ",
                     row.session(), "` shows them"));
  }
  return order;
}

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::ErasePersonRequest& r,
                          const Reply<v1::ErasePersonResponse>& reply) {
  // A mistyped name would otherwise pass for a complete erasure.
  const Reply<v1::ErasePersonResponse> warning_if_unknown = [this, reply](absl::StatusOr<v1::ErasePersonResponse> out) {
    if (!out.ok() || out->report().requests() + out->report().texts() > 0) {
      reply(std::move(out));
      return;
    }
    WarnIfUnknown(deps_, "/", out->report().person(), [reply, response = *out](const std::string& warning) mutable {
      if (!warning.empty()) {
        response.mutable_report()->add_warnings(warning);
      }
      reply(std::move(response));
    });
  };

  WithDirectory(deps_, [=, this](const absl::StatusOr<people::SharedDirectory>& directory) {
    absl::StatusOr<ErasureOrder> order = directory.ok() ? OrderForPerson(c, r, **directory) : directory.status();
    if (!order.ok()) {
      reply(order.status());
      return;
    }
    v1::GetUsageSummaryRequest logged;
    logged.set_group_by("auth_key,user_path");
    const int64_t oldest_s = (deps_.unix_ms() - deps_.config->storage.traffic_max_age.millis()) / 1000;
    logged.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kDay, std::max<int64_t>(oldest_s, 0)));
    const auto start = [=, this, order = *std::move(order)](const absl::StatusOr<UsageKeeper::SharedReport>& usage) {
      ErasureOrder complete = order;
      if (usage.ok()) {
        WarnOfUnnamedRequests(**directory, **usage, complete);
      }
      std::make_shared<ErasureRun>(deps_, services_.erasures(), std::move(complete), warning_if_unknown)->Start();
    };
    deps_.usage->Summarize(logged, {.latencies = false}, start);
  });
}

void TrafficCalls::Handle(const Caller& c, const v1::EraseRequestTextRequest& r,
                          const Reply<v1::EraseRequestTextResponse>& reply) {
  absl::Status status = CheckOptions(r.options());
  if (r.id().empty()) {
    status.Update(kinds::Bad("id", "is required; give a request id or a log id"));
  }
  if (!status.ok()) {
    reply(status);
    return;
  }

  const Reply<ErasureRun::Result> respond = [reply](const absl::StatusOr<ErasureRun::Result>& result) {
    if (!result.ok()) {
      reply(result.status());
      return;
    }
    v1::EraseRequestTextResponse response;
    *response.mutable_report() = result->report();
    *response.mutable_nodes() = result->nodes();
    if (result->has_propagation()) {
      *response.mutable_propagation() = result->propagation();
    }
    reply(std::move(response));
  };

  v1::ExplainRequest lookup;
  lookup.set_request_id(r.id());
  FindEverywhere(lookup, [=, this](const absl::StatusOr<v1::ExplainResponse>& found) {
    if (!found.ok()) {
      reply(found.status());
      return;
    }
    std::make_shared<ErasureRun>(deps_, services_.erasures(), OrderForText(c, r, *found), respond)->Start();
  });
}

}  // namespace aurora::admin
