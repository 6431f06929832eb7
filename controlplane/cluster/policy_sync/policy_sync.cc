#include "controlplane/cluster/policy_sync/policy_sync.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/policy_sync/replicate_codec.h"
#include "controlplane/cluster/policy_sync/revocation_holder.h"
#include "shared/base/next_multiple.h"
#include "shared/log/log.h"
#include "shared/schema/aurora_db.h"

namespace aurora::sync {
namespace {

constexpr Duration kLookBusy = Duration::Millis(5);
constexpr Duration kLookIdle = Duration::Millis(100);
constexpr Duration kRetryStore = Duration::Seconds(1);
constexpr Duration kSkewAgain = Duration::Seconds(600);

std::string_view NameOf(replication::Severity severity) {
  switch (severity) {
    case replication::Severity::kInfo:
      return "info";
    case replication::Severity::kWarning:
      return "warning";
    case replication::Severity::kCritical:
      return "critical";
  }
  return "info";
}

streams::ByeReason ReasonOf(replication::CloseReason reason) {
  switch (reason) {
    case replication::CloseReason::kBadFrame:
      return streams::ByeReason::kBadFrame;
    case replication::CloseReason::kForeignCluster:
      return streams::ByeReason::kForeignCluster;
    case replication::CloseReason::kWrongNode:
      return streams::ByeReason::kWrongNode;
    case replication::CloseReason::kIdle:
      return streams::ByeReason::kIdle;
    case replication::CloseReason::kSuperseded:
      return streams::ByeReason::kSupersededStream;
    case replication::CloseReason::kLeaving:
      return streams::ByeReason::kLeaving;
    case replication::CloseReason::kShutdown:
    case replication::CloseReason::kUnspecified:
      break;
  }
  return streams::ByeReason::kShutdown;
}

template <class T>
absl::StatusOr<T> Either(const absl::Status& status, T value) {
  if (!status.ok()) {
    return status;
  }
  return value;
}

// Reads everything from one state of the file.
absl::StatusOr<replication::StartState> ReadStart(store::Reader& reader) {
  replication::StartState start;
  AURORA_ASSIGN_OR_RETURN(start.history, reader.History());
  AURORA_ASSIGN_OR_RETURN(replication::Parked parked, reader.ParkedNames());
  start.parked = std::move(parked.rows);
  start.parked_overflow = parked.overflow;
  start.restored = reader.Meta(schema::kMetaRestored).ok();
  if (const auto settled = reader.Meta(schema::kMetaSettledEpoch); settled.ok()) {
    std::from_chars(settled->data(), settled->data() + settled->size(), start.settled_epoch);
  }
  return start;
}

}  // namespace

std::string_view NameOf(replication::Admission admission) {
  switch (admission) {
    case replication::Admission::kWaiting:
      return "waiting";
    case replication::Admission::kCaughtUp:
      return "caught_up";
    case replication::Admission::kStale:
      return "stale";
  }
  return "";
}

PolicySync::PolicySync(PolicySyncDeps deps)
    : deps_(std::move(deps)),
      links_(*deps_.loop, deps_.links, Hooks()),
      verify_(ForVerify()),
      questions_(ForQuestions()),
      tick_(*deps_.loop, [this] { Step([this](Instant now, auto& out) { core_->Tick(now, out); }); }),
      look_(*deps_.loop, [this] { OnLook(); }) {
  AskStore();
  look_.Start(kLookIdle);
}

PolicySync::~PolicySync() {
  const std::lock_guard lock(inbox_->mutex);
  inbox_->closed = true;
  inbox_->tasks.clear();
}

PolicySync::Sender PolicySync::MakeSender() {
  return [self = this, inbox = inbox_, mailbox = deps_.mailbox](std::function<void()> task) {
    {
      const std::lock_guard lock(inbox->mutex);
      if (inbox->closed) {
        return;
      }
      inbox->tasks.push_back(std::move(task));
      if (std::exchange(inbox->posted, true)) {
        return;
      }
    }
    const bool posted = mailbox->Post([self, inbox] {
      {
        const std::lock_guard lock(inbox->mutex);
        inbox->posted = false;
        if (inbox->closed) {
          return;
        }
      }
      self->DrainInbox();
    });
    if (!posted) {  // the mailbox is full; the next regular look runs the tasks
      const std::lock_guard lock(inbox->mutex);
      inbox->posted = false;
    }
  };
}

void PolicySync::DrainInbox() {
  std::deque<std::function<void()>> tasks;
  {
    const std::lock_guard lock(inbox_->mutex);
    tasks.swap(inbox_->tasks);
  }
  for (const auto& task : tasks) {
    task();
  }
}

void PolicySync::AskStore() {
  asking_ = true;
  retry_at_ = uv::Loop::Now() + kRetryStore;
  auto start = std::make_shared<replication::StartState>();
  deps_.store->Read(
      [start](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(*start, ReadStart(reader));
        return absl::OkStatus();
      },
      [this, start, later = later_](absl::Status status) {
        later([this, start, status = std::move(status)] {
          asking_ = false;
          if (status.ok() && core_ == nullptr && !stopped_) {
            Begin(std::move(*start));
          }
        });
      });
}

void PolicySync::Begin(replication::StartState start) {
  start.restored = start.restored || deps_.rolled_back;
  start.uid = deps_.links.node_uid;
  start.node_id = deps_.links.node_id;
  start.cluster_id = deps_.cluster_id();
  const std::optional<rolepage::DataState> data = deps_.page->Data();
  start.caught_up = data.has_value() && deps_.page->synced() == data->start_nonce;
  epoch_ = start.history.back().epoch;
  const bool leaf = leaf_timeout_ > Duration();
  // Hubs of earlier versions have left no mark.
  start.has_policy = gate_.mark().Begin(start.history) || (!leaf && start.history.back().last_seq > 0);
  if (start.restored) {
    log::Warn("this node's policy is an older copy: it catches up with every member before it serves");
  }
  core_ = std::make_unique<replication::Replicator>(uv::Loop::Now(), deps_.core, std::move(start), deps_.seed);
  StartHolder();
  core_->SetLeaf(leaf, outlasts_hubs_);
  core_->SetHasLeaves(has_leaves_);
  Step([this](Instant now, auto& out) {
    if (members_.has_value()) {
      core_->SetMembers(now, *members_, removed_, out);
    }
    if (founded_) {
      core_->Founded(now, out);
    }
  });
  LookAtPage();
  links_.DialNow();
}

void PolicySync::SetLeaf(Duration timeout, bool outlasts_hubs) {
  leaf_timeout_ = timeout;
  outlasts_hubs_ = outlasts_hubs;
  if (core_ != nullptr) {
    core_->SetLeaf(timeout > Duration(), outlasts_hubs);
  }
}

void PolicySync::SetHasLeaves(bool has) {
  has_leaves_ = has;
  if (core_ != nullptr) {
    core_->SetHasLeaves(has);
  }
}

void PolicySync::SetMembers(std::vector<replication::Member> members, std::vector<std::string> removed) {
  if (members_ == members && removed_ == removed) {
    return;
  }
  members_ = std::move(members);
  removed_ = std::move(removed);
  Step([this](Instant now, auto& out) { core_->SetMembers(now, *members_, removed_, out); });
}

void PolicySync::ClusterIdChanged(bool founded) {
  if (core_ != nullptr) {
    core_->SetClusterId(deps_.cluster_id());
  }
  if (founded) {
    founded_ = true;
    Step([this](Instant now, auto& out) { core_->Founded(now, out); });
  }
  links_.DialNow();
}

void PolicySync::Restored() {
  Later([this] { Step([this](Instant now, auto& out) { core_->Restored(now, out); }); });
}

void PolicySync::OnHead(uint64_t head, uint64_t urgent) {
  Later([this, head, urgent, at = uv::Loop::Now()] {
    if (urgent != 0) {
      WatchRevocation(urgent, at);
    }
    Step([&](Instant now, auto& out) { core_->OnHead(now, head, out); });
  });
}

void PolicySync::Stop(streams::ByeReason reason, std::string_view message) {
  stopped_ = true;
  verify_.Stop();
  questions_.Stop();
  links_.Shutdown(reason, message);
  LookAtAll();
}

void PolicySync::Enqueue(replication::Outbox out) {
  outboxes_.push_back(std::move(out));
  if (carrying_) {
    return;
  }
  carrying_ = true;
  bool look = false;
  while (!outboxes_.empty()) {
    replication::Outbox next = std::move(outboxes_.front());
    outboxes_.pop_front();
    look |= next.enforced_changed;
    Carry(next);
  }
  carrying_ = false;
  if (look) {
    LookAtRevocations();
    LookAtAll();
  }
  gate_.Publish(*core_, leaf_timeout_, outlasts_hubs_);
  Arm();
}

void PolicySync::Carry(replication::Outbox& out) {
  for (const replication::Event& event : out.events) {
    event.severity == replication::Severity::kInfo ? log::Info(event.text, {{"event", event.type}})
                                                   : log::Warn(event.text, {{"event", event.type}});
    deps_.store->AppendEvent(std::string(NameOf(event.severity)), event.type, event.text);
  }
  CarryWrites(out);
  for (replication::Send& send : out.sends) {
    SendFrame(send);
  }
  CarryReads(out);
  for (const replication::Close& close : out.closes) {
    links_.Close(close.uid, ReasonOf(close.reason), close.message);
  }
  if (out.settled) {
    deps_.store->Settle();
  }
}

void PolicySync::CarryWrites(replication::Outbox& out) {
  for (const replication::OpenFeed& open : out.feed_opens) {
    const uint64_t write = holder_->OnWriteBegan({});
    auto on_opened = [this, open, write](const absl::StatusOr<replication::FeedOpened>& opened) {
      gate_.NoteStored(opened.status(), /*revocation=*/false);
      holder_->OnWriteEnded(write, opened.status());
      if (opened.ok()) {
        holder_->OnRead(open.uid, {open.history.back().epoch, std::ranges::max(opened->seq.values)});
      }
      Step([&](Instant now, auto& o) { core_->OnFeedOpened(now, open.token, opened, o); });
    };
    deps_.store->OpenFeed(open.uid, open.history, [later = later_, on_opened](const auto& opened) {
      later([on_opened, opened] { on_opened(opened); });
    });
  }

  for (replication::Commit& commit : out.commits) {
    const bool revocation = !commit.rows.empty() && commit.range && commit.range->lane == replication::Lane::kRevoke;
    const uint64_t write = holder_->OnWriteBegan(commit.rows);
    deps_.store->Merge(
        std::move(commit.rows), commit.uid, commit.range,
        [this, later = later_, seconds = merge_seconds_, token = commit.token, revocation, write, uid = commit.uid,
         range = commit.range, began = uv::Loop::Now()](absl::StatusOr<store::MergeResult> merged) {
          replication::CommitResult result;
          result.status = merged.status();
          seconds->Observe((uv::Loop::Now() - began).seconds());
          if (merged.ok() && merged->skewed > 0) {
            later([this, merged = *merged] { TellSkew(merged); });
          }
          if (merged.ok()) {
            result.head = merged->head;
            result.cursor = merged->cursor;
            result.changed = merged->changed;
            result.conflicts = merged->conflicts.count;
            result.diverged = std::move(merged->diverged.first);
            result.parked = std::move(merged->parked_now);
          }
          later([this, token, revocation, write, uid, range, result = std::move(result)] {
            gate_.NoteStored(result.status, revocation);
            holder_->OnWriteEnded(write, result.status);
            if (result.status.ok() && range.has_value()) {
              holder_->OnRead(uid, {range->epoch, result.cursor});
            }
            Step([&](Instant now, auto& o) { core_->Committed(now, token, result, o); });
          });
        });
  }
}

// Rows with a time far ahead are merged, but our clock does not follow them (rule A8, docs/internals/replication.md).
void PolicySync::TellSkew(const store::MergeResult& merged) {
  const Instant now = uv::Loop::Now();
  if (now < next_skew_) {
    return;
  }
  next_skew_ = now + kSkewAgain;
  const std::string text = "policy is dated " + std::to_string(merged.skewed_by_ms / 1000) +
                           " s ahead of this node's clock by node uid " + merged.skewed_node_uid +
                           ": synchronize the clocks (NTP)";
  log::Warn(text, {{"event", "policy_clock_skew"}});
  deps_.store->AppendEvent("warning", "policy_clock_skew", text);
}

void PolicySync::CarryReads(replication::Outbox& out) {
  for (const replication::ReadFeed& read : out.feed_reads) {
    auto batch = std::make_shared<replication::FeedBatch>();
    deps_.store->Read(
        [read, batch](store::Reader& reader) -> absl::Status {
          AURORA_ASSIGN_OR_RETURN(*batch, reader.FeedBatch(read.lane, read.after_seq, read.max_rows, read.max_bytes));
          return absl::OkStatus();
        },
        [this, later = later_, token = read.token, batch](absl::Status status) {
          later([this, token, batch, status = std::move(status)] {
            Step([&](Instant now, auto& o) { core_->OnFeed(now, token, Either(status, std::move(*batch)), o); });
          });
        });
  }
  for (replication::ReadDigest& read : out.digest_reads) {
    deps_.store->Digest(read.level, std::move(read.kind), read.bucket,
                        [this, later = later_,
                         token = read.token](absl::StatusOr<std::vector<replication::DigestEntry>> entries) {
                          later([this, token, entries = std::move(entries)] {
                            Step([&](Instant now, auto& o) { core_->OnDigest(now, token, entries, o); });
                          });
                        });
  }
  for (replication::ReadRows& read : out.row_reads) {
    auto rows = std::make_shared<std::vector<replication::WireRow>>();
    deps_.store->Read(
        [refs = std::move(read.rows), rows](store::Reader& reader) -> absl::Status {
          AURORA_ASSIGN_OR_RETURN(*rows, reader.Rows(refs));
          return absl::OkStatus();
        },
        [this, later = later_, token = read.token, rows](absl::Status status) {
          later([this, token, rows, status = std::move(status)] {
            Step([&](Instant now, auto& o) { core_->OnRows(now, token, Either(status, std::move(*rows)), o); });
          });
        });
  }
}

void PolicySync::SendFrame(replication::Send& send) {
  v1::ReplicateFrame frame;
  sync::EncodeFrame(std::move(send.frame), frame);
  if (links_.Send(send.uid, std::move(frame)) == streams::Sent::kFull) {
    Step([&](Instant now, auto& out) { core_->Undelivered(now, send.uid, out); });
  }
}

// The data plane reports its loaded position only in the role page, so this reads the page. True: something changed.
bool PolicySync::TellApplied(replication::Outbox& out) {
  const std::optional<rolepage::DataState> data = deps_.page->Data();
  replication::Applied applied;
  if (data.has_value()) {
    applied = {data->applied.epoch, data->applied.seq, true};
  }
  if (applied == applied_) {
    return false;
  }
  applied_ = applied;
  core_->OnApplied(uv::Loop::Now(), applied, out);
  return true;
}

void PolicySync::LookAtPage() {
  bool news = false;
  if (core_ != nullptr) {
    replication::Outbox out;
    news = TellApplied(out);
    Enqueue(std::move(out));
  }
  if (news) {
    LookAtAll();
  }
}

void PolicySync::OnLook() {
  DrainInbox();
  if (core_ != nullptr) {
    std::vector<replication::Member> absent = core_->Members();
    std::erase_if(absent, [this](const auto& hub) { return hub.uid == deps_.links.node_uid || links_.up(hub.uid); });
    absences_.Observe(uv::Loop::Now(), absent);
  }
  if (core_ == nullptr && !asking_ && !stopped_ && uv::Loop::Now() >= retry_at_) {
    AskStore();
  }
  LookAtPage();
  gate_.PublishUnstored(core_.get());
  WatchLag();
  LookAtLate();
  verify_.Tick(uv::Loop::Now());
  questions_.Tick(uv::Loop::Now());
  const bool busy = !waits_.empty() || (core_ != nullptr && applied_.up && applied_.seq < core_->head());
  look_.StartAt(busy ? uv::Loop::Now() + kLookBusy : NextMultiple(uv::Loop::Now(), kLookIdle));
}

void PolicySync::Arm() {
  if (core_ == nullptr) {
    return;
  }
  const Instant next = core_->NextDeadline();
  next == Instant::Never() ? tick_.Stop() : tick_.StartAt(next);
  if (applied_.up && applied_.seq < core_->head()) {
    look_.Start(kLookBusy);
  }
}

Duration PolicySync::Lag() const {
  Duration worst;
  if (core_ != nullptr) {
    for (const replication::PeerStatus& peer : core_->Peers(uv::Loop::Now())) {
      worst = std::max(worst, peer.lag);
    }
  }
  return worst;
}

bool PolicySync::Converged() const {
  if (core_ == nullptr) {
    return false;
  }
  for (const replication::PeerStatus& peer : core_->Peers(uv::Loop::Now())) {
    if (peer.streaming && (peer.lag_entries > 0 || peer.behind_entries > 0)) {
      return false;
    }
  }
  return true;
}

}  // namespace aurora::sync
