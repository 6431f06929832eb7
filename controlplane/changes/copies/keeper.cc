#include "controlplane/changes/copies/keeper.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/changes/history/history.h"
#include "controlplane/policy/store/writer.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"

namespace aurora::admin {
namespace {

constexpr int kDeliveriesMax = 4;             // other questions need the room while a hub hangs
constexpr int64_t kAgingStepMs = 6 * 60'000;  // in each minute, so that a node that was off catches up

// The history ages by a time of its own, which gains at most `step_ms` in a call. Otherwise a clock that is a month
// ahead for a moment would erase it, and with it the record that a change has been reverted.
absl::Status PruneHistory(store::Writer& writer, int64_t now_ms, int64_t step_ms) {
  AURORA_ASSIGN_OR_RETURN(const int64_t oldest_ms,
                          writer.db().QueryInt64("SELECT coalesce(min(at_ms), 0) FROM change_record"));
  AURORA_ASSIGN_OR_RETURN(const int64_t stored_ms,
                          writer.db().QueryInt64("SELECT coalesce(max(value), 0) FROM meta WHERE key = 'history_ms'"));
  const int64_t time_ms = std::min(now_ms, std::max(stored_ms, oldest_ms) + step_ms);
  if (oldest_ms != 0 && step_ms > 0 && time_ms >= stored_ms + step_ms) {
    AURORA_RETURN_IF_ERROR(writer.SetMeta("history_ms", std::to_string(time_ms)));
  }
  return changes::History(writer.db()).Prune(time_ms);
}

absl::Status AddRecords(store::Writer& writer, uint64_t wall_ms, const v1::ChangesResponse& fetched) {
  changes::History history(writer.db());
  AURORA_ASSIGN_OR_RETURN(const int64_t head, history.Head());
  for (const v1::ChangeRecord& record : fetched.records()) {
    AURORA_RETURN_IF_ERROR(history.Add(record));
  }
  // Otherwise two hubs could hand each other a record that both have pruned.
  const bool added = history.Head().value_or(0) != head;
  return added ? PruneHistory(writer, static_cast<int64_t>(wall_ms), /*step_ms=*/0) : absl::OkStatus();
}

}  // namespace

ChangeKeeper::ChangeKeeper(const service::Deps& deps) : deps_(deps), epoch_(crypto::RandomU64()) {}

void ChangeKeeper::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kChanges, std::bind_front(&ChangeKeeper::Respond, this));
}

void ChangeKeeper::Tick(int64_t now_ms) {
  if (!deps_.IsLeaf() && poll_.TakeTurn(now_ms)) {
    Fetch([](const Hubs& /*hubs*/) {});
  }
  if (prune_.TakeTurn(now_ms)) {
    deps_.store->Background(
        [now_ms](store::Writer& writer, uint64_t /*wall_ms*/) { return PruneHistory(writer, now_ms, kAgingStepMs); },
        {});
  }
}

void ChangeKeeper::Stop() {
  const std::lock_guard lock(mutex_);
  stopped_ = true;
}

void ChangeKeeper::AskHubs(const v1::ChangesRequest& request, std::function<void(peers::Responses)> done) {
  std::unique_lock lock(mutex_);
  if (stopped_ || deps_.cluster == nullptr) {
    lock.unlock();
    done({});
    return;
  }
  deps_.cluster->CallGroup(peers::Group::kHubs, peers::kChanges, request, std::move(done));
}

void ChangeKeeper::Deliver(const v1::ChangeRecord& record, std::function<void()> done) {
  if (done == nullptr && deliveries_ >= kDeliveriesMax) {
    return;
  }
  ++deliveries_;
  v1::ChangesRequest request;
  *request.mutable_record() = record;
  AskHubs(request, [this, done = std::move(done)](const peers::Responses& /*answers*/) {
    --deliveries_;
    if (done != nullptr) {
      done();
    }
  });
}

void ChangeKeeper::Fetch(std::function<void(const Hubs&)> done) {
  v1::ChangesRequest request;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [node_id, cursor] : cursors_) {
      *request.add_cursors() = cursor;
    }
  }
  AskHubs(request, [this, done = std::move(done)](const peers::Responses& answers) { Take(answers, done); });
}

void ChangeKeeper::Take(const peers::Responses& answers, const std::function<void(const Hubs&)>& done) {
  Hubs hubs;
  const auto fetched = std::make_shared<v1::ChangesResponse>();
  std::map<std::string, v1::ChangeCursor> cursors;
  for (const auto& [node_id, answer] : answers) {
    ++hubs.members;
    hubs.reached += answer.ok() ? 1 : 0;
    if (v1::ChangesResponse page; answer.ok() && page.ParseFromString(*answer)) {
      hubs.first = hubs.first && deps_.config->cluster.node_id < node_id;
      fetched->mutable_records()->MergeFrom(page.records());
      cursors[node_id] = page.cursor();
    } else if (const std::lock_guard lock(mutex_); cursors_.contains(node_id)) {
      cursors[node_id] = cursors_[node_id];
    }
  }
  if (fetched->records().empty()) {
    done(hubs);
    return;
  }
  deps_.store->Background(
      [fetched](store::Writer& writer, uint64_t wall_ms) { return AddRecords(writer, wall_ms, *fetched); },
      [this, hubs, cursors, done](const absl::Status& status) {
        if (const std::lock_guard lock(mutex_); status.ok()) {
          cursors_ = cursors;
        }
        done(hubs);
      });
}

void ChangeKeeper::Respond(const v1::ChangesRequest& asked, const Reply<v1::ChangesResponse>& reply) {
  const auto page = std::make_shared<v1::ChangesResponse>();
  const auto respond = [page, reply](const absl::Status& status) {
    reply(status.ok() ? absl::StatusOr<v1::ChangesResponse>(std::move(*page)) : status);
  };

  if (asked.has_record()) {
    deps_.store->Background([asked](store::Writer& writer,
                                    uint64_t /*wall_ms*/) { return changes::History(writer.db()).Add(asked.record()); },
                            respond);
    return;
  }

  int64_t after = 0;
  for (const v1::ChangeCursor& cursor : asked.cursors()) {
    after = cursor.epoch() == epoch_ ? cursor.seq() : after;
  }
  const auto read = [this, after, page](store::Reader& reader) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(*page, changes::History(reader.db()).After(after));
    page->mutable_cursor()->set_epoch(epoch_);
    return absl::OkStatus();
  };
  deps_.store->Read(read, respond);
}

}  // namespace aurora::admin
