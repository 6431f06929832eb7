#include "controlplane/main/key_usage.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/time/civil_time.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "shared/protojson/protojson.h"

namespace aurora::node {
namespace {

constexpr int kKeyUsageRowsMax = 1000;
constexpr int kFailuresMax = 10;
constexpr int kKeysOfPersonMax = 50;
constexpr size_t kBytesBesideRows = size_t{96} << 10;

void AddNumbers(const v1::UsageGroup& group, nlohmann::ordered_json& out) {
  out["requests"] = group.requests();
  out["errors"] = group.errors();
  out["input_tokens"] = group.input_tokens();
  out["output_tokens"] = group.output_tokens();
  out["cost_usd"] = group.cost_usd();
  if (group.unpriced() > 0) {
    out["unpriced"] = group.unpriced();
  }
  if (group.estimated() > 0) {
    out["estimated"] = group.estimated();
  }
}

// The log's text about a server error can name internal hosts, which the client was not told.
nlohmann::ordered_json FailureOf(const v1::UsageEntry& entry) {
  constexpr size_t kTextBytesMax = 500;
  const std::string& model = entry.requested_model().empty() ? entry.model() : entry.requested_model();
  return {{"time", protojson::FormatTime(entry.started_at().seconds(), 0)},
          {"request_id", entry.request_id()},
          {"key", entry.auth_key_name()},
          {"model", model.substr(0, kTextBytesMax)},
          {"status", entry.status()},
          {"code", entry.error_code().empty() ? entry.outcome() : entry.error_code()},
          {"message", entry.status() / 100 == 4 ? entry.error().substr(0, kTextBytesMax) : ""}};
}

nlohmann::ordered_json KeyUsageBody(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse usage) {
  nlohmann::ordered_json body = {{"object", "list"},
                                 {"since", protojson::FormatTime(request.since().seconds(), 0)},
                                 {"until", protojson::FormatTime(request.until().seconds(), 0)}};
  if (!request.filter().user_path().empty()) {
    body["user_path"] = request.filter().user_path();
  }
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
    if (bytes > uv::kPacketBytesMax - kBytesBesideRows) {
      break;
    }
    rows.push_back(std::move(row));
  }
  const auto missing = [](const v1::NodePart& node) { return !node.error().empty(); };
  body["complete"] = usage.next_page_token().empty() && std::cmp_equal(rows.size(), usage.groups_size()) &&
                     std::none_of(usage.nodes().begin(), usage.nodes().end(), missing);
  body["data"] = std::move(rows);
  return body;
}

using Usage = v1::GetUsageSummaryResponse;

void AddGroup(const v1::UsageGroup& more, v1::UsageGroup* sum) {
  sum->set_requests(sum->requests() + more.requests());
  sum->set_errors(sum->errors() + more.errors());
  sum->set_input_tokens(sum->input_tokens() + more.input_tokens());
  sum->set_output_tokens(sum->output_tokens() + more.output_tokens());
  sum->set_cost_nano_usd(sum->cost_nano_usd() + more.cost_nano_usd());
  sum->set_unpriced(sum->unpriced() + more.unpriced());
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

struct KeyUsageReader::Job {
  admin::Handlers* handlers = nullptr;
  v1::GetUsageSummaryRequest request;
  std::function<void(const std::string&)> done;
  std::multiset<std::string>::iterator slot;
  nlohmann::ordered_json body = nlohmann::ordered_json::object();  // It stays empty if the totals cannot be read.
};

void KeyUsageReader::Read(admin::Handlers& handlers, const v1::ReadKeyUsage& read, const LedgerReply& respond) {
  const auto job = std::make_shared<Job>();
  job->handlers = &handlers;
  job->request.mutable_since()->set_seconds(read.since_unix_s());
  job->request.mutable_until()->set_seconds(read.until_unix_s());
  job->request.mutable_filter()->set_auth_key_id(read.auth_key_id());
  job->request.mutable_filter()->set_user_path(read.user_path());
  job->done = [respond](const std::string& body) {
    v1::LedgerResponse response;
    if (!body.empty()) {
      response.set_result(v1::LedgerResponse::DONE);
      response.set_page(body);
    }
    respond(response);
  };

  if (read.auth_key_id().empty() || !Begin(job, read.auth_key_id())) {
    v1::LedgerResponse declined;
    declined.set_result(v1::LedgerResponse::DECLINED);
    respond(declined);
  }
}

void KeyUsageReader::ReadPerson(admin::Handlers* handlers, const std::string& person,
                                const std::function<void(const std::string&)>& done) {
  constexpr absl::CivilSecond kUnixEpoch(1970);
  const absl::CivilMonth month(kUnixEpoch + handlers->deps().unix_ms() / 1000);
  const auto job = std::make_shared<Job>();
  job->handlers = handlers;
  job->request.mutable_since()->set_seconds(absl::CivilSecond(month) - kUnixEpoch);
  job->request.mutable_until()->set_seconds(absl::CivilSecond(month + 1) - kUnixEpoch);

  // The name is already encoded, so it goes as a path. "/eng" would give a person called eng the usage of that team.
  job->request.mutable_filter()->set_person("/*/" + person);
  job->done = done;
  if (person.empty() || !Begin(job, "/" + person)) {
    done("");
  }
}

bool KeyUsageReader::Begin(const std::shared_ptr<Job>& job, const std::string& client) {
  if (running_.size() >= kRunningMax || running_.count(client) >= kRunningPerKeyMax) {
    return false;
  }

  job->slot = running_.insert(client);
  job->request.set_group_by("day,model");
  job->request.set_page_size(kKeyUsageRowsMax);
  ReadAllSpellings(*job->handlers, mailbox_, job->request, [this, job](absl::StatusOr<Usage> usage) {
    const auto paired = [](const v1::UsageGroup& group) { return group.values_size() == 2; };
    if (!usage.ok() || !std::all_of(usage->groups().begin(), usage->groups().end(), paired)) {
      Continue(job, &KeyUsageReader::Finish);
      return;
    }
    job->body = KeyUsageBody(job->request, *std::move(usage));
    Continue(job, job->request.filter().person().empty() ? &KeyUsageReader::ReadFailures : &KeyUsageReader::ReadKeys);
  });
  return true;
}

void KeyUsageReader::ReadKeys(const std::shared_ptr<Job>& job) {
  job->request.set_group_by("auth_key,person");
  job->request.set_page_size(kKeysOfPersonMax);
  const admin::Reply<Usage> reply = [this, job](const absl::StatusOr<Usage>& usage) {
    if (!usage.ok()) {
      job->body.clear();
      Continue(job, &KeyUsageReader::Finish);
      return;
    }

    nlohmann::ordered_json& keys = job->body["keys"] = nlohmann::ordered_json::array();
    for (const v1::UsageGroup& group : usage->groups()) {
      keys.push_back({{"name", group.name()}});
      AddNumbers(group, keys.back());
    }
    Continue(job, &KeyUsageReader::ReadFailures);
  };
  admin::Serve(*job->handlers, admin::Caller(), job->request, reply);
}

// The totals are returned even if the log cannot be searched.
void KeyUsageReader::ReadFailures(const std::shared_ptr<Job>& job) {
  constexpr int64_t kWeekSeconds = int64_t{7} * 86'400;
  v1::ListUsageRequest request;
  *request.mutable_filter() = job->request.filter();
  request.mutable_filter()->set_errors(true);
  request.mutable_since()->set_seconds(job->handlers->deps().unix_ms() / 1000 - kWeekSeconds);
  request.set_page_size(kFailuresMax);
  request.set_time_limit_ms(300);

  const admin::Reply<v1::ListUsageResponse> reply = [this, job](const absl::StatusOr<v1::ListUsageResponse>& log) {
    if (log.ok()) {
      nlohmann::ordered_json& failures = job->body["failures"] = nlohmann::ordered_json::array();
      for (const v1::UsageEntry& entry : log->entries()) {
        failures.push_back(FailureOf(entry));
      }
      const auto is_missing = [](const v1::NodePart& node) { return !node.error().empty() && !node.gone(); };
      job->body["failures_complete"] = !log->has_searched_back_to() && std::ranges::none_of(log->nodes(), is_missing);
    }
    Continue(job, &KeyUsageReader::Finish);
  };
  admin::Serve(*job->handlers, admin::Caller(), request, reply);
}

void KeyUsageReader::Finish(const std::shared_ptr<Job>& job) {
  running_.erase(job->slot);
  job->done(job->body.empty() ? "" : job->body.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

void KeyUsageReader::Continue(const std::shared_ptr<Job>& job,
                              void (KeyUsageReader::*step)(const std::shared_ptr<Job>&)) {
  (void)mailbox_.Post([this, job, step] { (this->*step)(job); });
}

}  // namespace aurora::node
