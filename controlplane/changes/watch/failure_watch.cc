#include "controlplane/changes/watch/failure_watch.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "controlplane/changes/alarm/message.h"
#include "controlplane/changes/history/history.h"
#include "controlplane/service/on_worker.h"
#include "shared/log/log.h"
#include "shared/protojson/valid_text.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int64_t kRelayedSeconds = 10;
constexpr int64_t kSourceSeconds = 120;
constexpr Duration kIdleAfter = Duration::Seconds(30);
constexpr int64_t kIdleReadEveryMs = 14'000;
constexpr int64_t kAlarmsValidMs = 30'000;  // on a leaf that has lost its hubs
constexpr size_t kRelayedBytesMax = 500'000;
constexpr size_t kSuspectChangesMax = 200;
constexpr int kLockedOutKeysMax = 10;                       // more of them are an emergency, intended or not
constexpr int64_t kSuspectMsMax = int64_t{7} * 86'400'000;  // of a change that no request has used

struct RecentChanges {
  int64_t head = 0;
  std::vector<changes::RecordPtr> records;
};

// A script that creates many keys must not push the suspects out.
bool OnlyCreatesKeys(const v1::ChangeRecord& record) {
  return std::all_of(record.rows().begin(), record.rows().end(), [](const v1::ChangedRow& row) {
    return row.kind() == schema::kAuthKey && row.action() == "created";
  });
}

// Those that are not undone.
absl::Status ReadRecentChanges(changes::History& history, int64_t now_ms, RecentChanges* out) {
  std::set<std::string> undone;
  return history.Scan({.since_ms = now_ms - kSuspectMsMax}, [&](v1::ChangeRecord& record) {
    const bool may_be_watched = record.at_ms() >= now_ms - kWatchSecondsMax * 1000;
    undone.insert(record.undoes());
    const bool has_room = out->records.size() < kSuspectChangesMax || record.watched_until_ms() >= now_ms;
    if (has_room && !undone.contains(record.id()) && !OnlyCreatesKeys(record)) {
      out->records.push_back(std::make_shared<v1::ChangeRecord>(std::move(record)));
    }
    return has_room || may_be_watched;
  });
}

v1::FailureAlarm ShowAlarm(const changes::Alarm& alarm, int64_t now_ms) {
  v1::FailureAlarm out;
  out.set_entity(alarm.entity);
  out.set_message(changes::AlarmMessage(alarm, now_ms));
  out.set_ratio(alarm.ratio);
  out.set_status(alarm.cause.status());
  out.set_code(alarm.cause.code());
  out.set_undoable(changes::IsUndoable(alarm));
  *out.mutable_since() = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(alarm.since_ms);
  if (alarm.change != nullptr) {
    out.set_change_id(alarm.change->id());
    out.set_actor(alarm.change->actor());
  }
  protojson::MakeTextValid(out);
  return out;
}

}  // namespace

void FailureWatch::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kFailures, std::bind_front(&FailureWatch::Respond, this));
}

void FailureWatch::Tick(int64_t now_ms) {
  if (!deps_.IsLeaf() && round_.TakeTurn(now_ms)) {
    worker_->PostOrDrop([this] { Collect(); });
  }
}

void FailureWatch::ReadOwn() {
  const int64_t now_s = deps_.unix_ms() / 1000;
  if (now_s == own_read_ms_ / 1000) {  // no further second is complete, or the last call has just timed out
    return;
  }

  // Every request that is counted gets a row in the log. The rare calls remain for a disk that takes no rows.
  const bool is_idle = deps_.log_quiet_for() >= kIdleAfter && !detector_.has_failures();
  if (is_idle && std::abs(deps_.unix_ms() - own_read_ms_) < kIdleReadEveryMs) {
    return;
  }

  std::erase_if(sources_, [now_s](const auto& one) { return std::abs(now_s - one.second.until_s) > kSourceSeconds; });
  const std::string& self = deps_.config->cluster.node_id;
  v1::DataPlaneCall call;
  call.set_read_failures(sources_[self].until_s);
  if (v1::NodeFailures own; own.ParseFromString(deps_.call_data_plane(call).value_or(""))) {
    own.set_node_id(self);
    Take(own);
  }
  own_read_ms_ = deps_.unix_ms();
}

void FailureWatch::Collect() {
  ReadOwn();
  if (deps_.cluster == nullptr) {
    LoadChanges();
    return;
  }
  v1::FailuresRequest request;
  for (const auto& [node_id, source] : sources_) {
    v1::NodeFailures* const known = request.add_known();
    known->set_node_id(node_id);
    known->set_until_s(source.until_s);
  }
  for (const v1::FailureAlarm& alarm : alarms()) {
    request.add_alarms(alarm.SerializeAsString());
  }
  for (const std::string& warning : spent_budgets()) {
    request.add_spent_budgets(warning);
  }
  const auto take = [this](const peers::Responses& answers) {
    for (const auto& [node_id, answer] : answers) {
      if (v1::FailuresResponse response; answer.ok() && response.ParseFromString(*answer)) {
        std::for_each(response.nodes().begin(), response.nodes().end(), [this](const auto& node) { Take(node); });
      }
    }
    LoadChanges();
  };
  deps_.cluster->CallGroup(peers::Group::kNeighbors, peers::kFailures, request, [this, take](peers::Responses answers) {
    worker_->PostOrDrop([take, answers = std::move(answers)] { take(answers); });
  });
}

// A second may arrive by several ways, and counts once.
void FailureWatch::Take(const v1::NodeFailures& node) {
  Source& source = sources_[node.node_id()];
  auto& latest = *source.latest.mutable_seconds();
  for (const v1::FailureSecond& second : node.seconds()) {
    if (second.unix_s() > source.until_s) {
      source.until_s = second.unix_s();
      *latest.Add() = second;
      if (!deps_.IsLeaf()) {
        detector_.Add(second);
      }
    }
  }
  const auto is_recent = [&source](const v1::FailureSecond& s) {
    return s.unix_s() > source.until_s - kRelayedSeconds;
  };
  latest.erase(latest.begin(), std::find_if(latest.begin(), latest.end(), is_recent));
}

void FailureWatch::Respond(const v1::FailuresRequest& asked, const Reply<v1::FailuresResponse>& reply) {
  OnWorker(*worker_, reply, [this, asked]() -> absl::StatusOr<v1::FailuresResponse> {
    if (deps_.IsLeaf()) {
      std::vector<v1::FailureAlarm> of_hub;
      for (const std::string& alarm : asked.alarms()) {
        of_hub.emplace_back().ParseFromString(alarm);
      }
      Publish(std::move(of_hub), {asked.spent_budgets().begin(), asked.spent_budgets().end()});
    }
    ReadOwn();
    return NewerThan(asked);
  });
}

v1::FailuresResponse FailureWatch::NewerThan(const v1::FailuresRequest& request) const {
  std::map<std::string, int64_t> known;
  for (const v1::NodeFailures& node : request.known()) {
    known[node.node_id()] = node.until_s();
  }
  v1::FailuresResponse response;
  size_t bytes = 0;
  for (const auto& [node_id, source] : sources_) {
    v1::NodeFailures node;
    for (const v1::FailureSecond& second : source.latest.seconds()) {
      if (second.unix_s() > known[node_id] && bytes < kRelayedBytesMax) {
        bytes += second.ByteSizeLong();
        *node.add_seconds() = second;
      }
    }
    if (!node.seconds().empty()) {
      node.set_node_id(node_id);
      *response.add_nodes() = std::move(node);
    }
  }
  return response;
}

void FailureWatch::LoadChanges() {
  if (!detector_.has_failures()) {
    Evaluate();
    return;
  }

  const auto recent = std::make_shared<RecentChanges>();
  const auto read = [recent, known = history_head_, now_ms = deps_.unix_ms()](store::Reader& reader) -> absl::Status {
    changes::History history(reader.db());
    AURORA_ASSIGN_OR_RETURN(recent->head, history.Head());
    return recent->head == known ? absl::OkStatus() : ReadRecentChanges(history, now_ms, recent.get());
  };

  deps_.store->Read(read, [this, recent](const absl::Status& status) {
    worker_->PostOrDrop([this, recent, status] {
      if (status.ok() && std::exchange(history_head_, recent->head) != recent->head) {
        changes_ = recent->records;
      }
      Evaluate();
    });
  });
}

void FailureWatch::Evaluate() {
  const int64_t now_ms = deps_.unix_ms();
  const std::vector<changes::Alarm>& up = detector_.Evaluate(now_ms, changes_);
  for (const changes::Alarm& alarm : raised_) {
    if (std::ranges::count(up, alarm.entity, &changes::Alarm::entity) == 0) {
      deps_.store->AppendEvent("info", "requests_recovered", changes::RecoveryMessage(alarm));
    }
  }
  std::vector<v1::FailureAlarm> shown;
  for (const changes::Alarm& alarm : up) {
    shown.push_back(ShowAlarm(alarm, now_ms));
    if (std::ranges::count(raised_, alarm.id, &changes::Alarm::id) == 0) {
      log::Warn("requests fail", {{"entity", shown.back().entity()}, {"change", shown.back().change_id()}});
      const bool may_be_intended = changes::WithdrawsAccess(alarm) && changes::IsLockedOut(alarm.cause) &&
                                   alarm.change->rows_size() <= kLockedOutKeysMax;
      deps_.store->AppendEvent(may_be_intended ? "warning" : "critical", "requests_failing", shown.back().message());
    }
  }
  raised_ = up;
  std::vector<std::string> warnings;
  std::ranges::transform(detector_.spent_budgets(), std::back_inserter(warnings), changes::SpentBudgetMessage);
  Publish(std::move(shown), std::move(warnings));
  reverter_.OnAlarms(up);
}

void FailureWatch::Publish(std::vector<v1::FailureAlarm> alarms, std::vector<std::string> spent_budgets) {
  const std::lock_guard lock(mutex_);
  alarms_ = std::move(alarms);
  spent_budgets_ = std::move(spent_budgets);
  published_ms_ = deps_.unix_ms();
}

std::vector<v1::FailureAlarm> FailureWatch::alarms() const {
  const std::lock_guard lock(mutex_);
  return deps_.unix_ms() - published_ms_ > kAlarmsValidMs ? std::vector<v1::FailureAlarm>() : alarms_;
}

std::vector<std::string> FailureWatch::spent_budgets() const {
  const std::lock_guard lock(mutex_);
  return deps_.unix_ms() - published_ms_ > kAlarmsValidMs ? std::vector<std::string>() : spent_budgets_;
}

}  // namespace aurora::admin
