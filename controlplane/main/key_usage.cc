#include "controlplane/main/key_usage.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "shared/protojson/protojson.h"

namespace aurora::node {
namespace {

constexpr int kKeyUsageRowsMax = 1000;

void AddNumbers(const v1::UsageGroup& group, nlohmann::ordered_json& out) {
  out["requests"] = group.requests();
  out["errors"] = group.errors();
  out["input_tokens"] = group.input_tokens();
  out["output_tokens"] = group.output_tokens();
  out["cost_usd"] = group.cost_usd();
  if (group.estimated() > 0) {
    out["estimated"] = group.estimated();
  }
}

std::string KeyUsageBody(const v1::ReadKeyUsage& read, v1::GetUsageSummaryResponse usage) {
  nlohmann::ordered_json body = {{"object", "list"},
                                 {"since", protojson::FormatTime(read.since_unix_s(), 0)},
                                 {"until", protojson::FormatTime(read.until_unix_s(), 0)}};
  AddNumbers(usage.total(), body["total"]);
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  const auto newest_first = [](const v1::UsageGroup& a, const v1::UsageGroup& b) {
    return std::pair(b.values(0), a.values(1)) < std::pair(a.values(0), b.values(1));
  };
  std::sort(usage.mutable_groups()->begin(), usage.mutable_groups()->end(), newest_first);
  size_t bytes = 0;
  for (const v1::UsageGroup& group : usage.groups()) {
    nlohmann::ordered_json row = {{"day", group.values(0).substr(0, std::size("2026-12-31") - 1)},
                                  {"model", group.values(1)}};
    AddNumbers(group, row);
    bytes += row.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace).size() + 1;
    if (bytes > uv::kPacketBytesMax - 1024) {
      break;
    }
    rows.push_back(std::move(row));
  }
  const auto missing = [](const v1::NodePart& node) { return !node.error().empty(); };
  body["complete"] = usage.next_page_token().empty() && std::cmp_equal(rows.size(), usage.groups_size()) &&
                     std::none_of(usage.nodes().begin(), usage.nodes().end(), missing);
  body["data"] = std::move(rows);
  return body.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

using Usage = v1::GetUsageSummaryResponse;

void AddGroup(const v1::UsageGroup& more, v1::UsageGroup* sum) {
  sum->set_requests(sum->requests() + more.requests());
  sum->set_errors(sum->errors() + more.errors());
  sum->set_input_tokens(sum->input_tokens() + more.input_tokens());
  sum->set_output_tokens(sum->output_tokens() + more.output_tokens());
  sum->set_cost_nano_usd(sum->cost_nano_usd() + more.cost_nano_usd());
  sum->set_estimated(sum->estimated() + more.estimated());
  sum->set_cost_usd(static_cast<double>(sum->cost_nano_usd()) / 1e9);
}

// `spelled` is also grouped by path, because a summary of a path that was never used is that of `lower_path`.
absl::StatusOr<Usage> Merged(Usage lower, const std::string& lower_path, const Usage& spelled) {
  std::map<std::pair<std::string, std::string>, v1::UsageGroup*> groups;
  for (v1::UsageGroup& group : *lower.mutable_groups()) {
    if (group.values_size() == 2) {
      groups[{group.values(0), group.values(1)}] = &group;
    }
  }
  for (const v1::UsageGroup& group : spelled.groups()) {
    if (group.values_size() != 3) {
      return Internal("a group lacks its values");
    }
    if (group.values(2) == lower_path) {
      return lower;
    }
    v1::UsageGroup*& sum = groups[{group.values(0), group.values(1)}];
    if (sum == nullptr) {
      sum = lower.add_groups();
      sum->mutable_values()->Add(group.values().begin(), group.values().begin() + 2);
    }
    AddGroup(group, sum);
  }
  AddGroup(spelled.total(), lower.mutable_total());
  lower.mutable_nodes()->MergeFrom(spelled.nodes());
  lower.mutable_next_page_token()->append(spelled.next_page_token());
  return lower;
}

// A limit on /team/Ann decides how her requests are recorded. Those from before it was set are under /team/ann.
void ReadAllSpellings(admin::Handlers& handlers, uv::Mailbox& mailbox, v1::GetUsageSummaryRequest request,
                      const std::function<void(absl::StatusOr<Usage>)>& done) {
  const std::string lower_path = admin::PathAsPerson(admin::Caller(), request.filter().user_path());
  if (lower_path.empty()) {
    admin::Serve(handlers, admin::Caller(), request, admin::Reply<Usage>(done));
    return;
  }
  v1::GetUsageSummaryRequest spelled = request;
  spelled.set_group_by(request.group_by() + ",user_path");
  request.mutable_filter()->set_user_path(lower_path);
  const auto after_lower = [=, &handlers, &mailbox](const absl::StatusOr<Usage>& lower) {
    const auto merge = [=](const absl::StatusOr<Usage>& more) {
      done(!lower.ok() ? lower : !more.ok() ? more : Merged(*lower, lower_path, *more));
    };
    (void)mailbox.Post(
        [=, &handlers] { admin::Serve(handlers, admin::Caller(), spelled, admin::Reply<Usage>(merge)); });
  };
  admin::Serve(handlers, admin::Caller(), request, admin::Reply<Usage>(after_lower));
}

}  // namespace

void KeyUsageReader::Read(admin::Handlers& handlers, const v1::ReadKeyUsage& read, const LedgerReply& respond) {
  if (read.auth_key_id().empty() || running_.size() >= kRunningMax ||
      running_.count(read.auth_key_id()) >= kRunningPerKeyMax) {
    v1::LedgerResponse declined;
    declined.set_result(v1::LedgerResponse::DECLINED);
    respond(declined);
    return;
  }
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(read.since_unix_s());
  request.mutable_until()->set_seconds(read.until_unix_s());
  request.set_group_by("day,model");
  request.set_page_size(kKeyUsageRowsMax);
  request.mutable_filter()->set_auth_key_id(read.auth_key_id());
  request.mutable_filter()->set_user_path(read.user_path());
  const auto slot = running_.insert(read.auth_key_id());
  const auto done = [this, slot, read, respond](absl::StatusOr<v1::GetUsageSummaryResponse> usage) {
    v1::LedgerResponse response;
    const auto paired = [](const v1::UsageGroup& group) { return group.values_size() == 2; };
    if (usage.ok() && std::all_of(usage->groups().begin(), usage->groups().end(), paired)) {
      response.set_result(v1::LedgerResponse::DONE);
      response.set_page(KeyUsageBody(read, *std::move(usage)));
    }
    (void)mailbox_.Post([this, slot, respond, response = std::move(response)] {
      running_.erase(slot);
      respond(response);
    });
  };
  ReadAllSpellings(handlers, mailbox_, request, done);
}

}  // namespace aurora::node
