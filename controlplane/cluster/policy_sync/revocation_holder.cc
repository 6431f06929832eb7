#include "controlplane/cluster/policy_sync/revocation_holder.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "aurora/v1/local.pb.h"
#include "shared/base/status.h"
#include "shared/rolepage/control_writer.h"
#include "shared/uv/loop.h"

namespace aurora::sync {
namespace {

using replication::FeedEpoch;
using replication::PeerStatus;
using replication::WireRow;

constexpr Duration kHolderTick = Duration::Millis(50);
constexpr Duration kPollEvery = Duration::Millis(250);
constexpr Duration kStoreHeldAgain = Duration::Seconds(1);
constexpr Duration kHoldCallTimeout = Duration::Seconds(2);
constexpr size_t kPeersRemembered = 1024;

void AddRowsToFrame(std::span<const WireRow> rows, v1::RevocationsFrame& frame) {
  for (const WireRow& row : rows) {
    v1::RevocationsFrame::Row& added = *frame.add_rows();
    added.set_kind(row.kind);
    added.set_id(row.id);
    added.set_row(row.row);
  }
}

// The position may be one of an earlier start of this node, which counts up to the end of that epoch (rule A9).
absl::Status ReadRevocations(store::Reader& reader, FeedEpoch after, v1::RevocationsFrame& frame) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<FeedEpoch> history, reader.History());
  if (history.empty()) {
    return Unavailable("the feed has no epoch");
  }
  const auto epoch = std::ranges::find(history, after.epoch, &FeedEpoch::epoch);
  const uint64_t seq = epoch == history.end() ? 0 : std::min(after.last_seq, epoch->last_seq);

  AURORA_ASSIGN_OR_RETURN(
      const replication::FeedBatch batch,
      reader.FeedBatch(replication::Lane::kRevoke, seq, replication::kFrameRowsMax, replication::kBulkBytesMax));
  AddRowsToFrame(batch.rows, frame);
  frame.mutable_response()->mutable_read_to()->set_epoch(history.back().epoch);
  frame.mutable_response()->mutable_read_to()->set_seq(batch.to_seq);
  return absl::OkStatus();
}

}  // namespace

RevocationHolder::RevocationHolder(uv::Loop& loop, Deps deps)
    : deps_(std::move(deps)),
      stall_(*deps_.stall),
      data_plane_(loop, {deps_.runtime_dir, channel::Service::kDataPlane, kHoldCallTimeout}),
      tick_(loop, [this] { Tick(); }),
      inherited_(deps_.page->holds_revocations()) {
  Wake();
}

uint64_t RevocationHolder::OnWriteBegan(std::span<const WireRow> rows) {
  std::ranges::copy_if(rows, std::back_inserter(writes_[++last_write_]),
                       [](const WireRow& row) { return HeldRows::CanRevoke(row.kind); });
  stall_.OnWriteBegan(uv::Loop::Now());
  Wake();
  return last_write_;
}

void RevocationHolder::OnWriteEnded(uint64_t write, const absl::Status& status) {
  // InvalidArgument is about the peer's rows, not about this disk.
  if (!status.ok() && !absl::IsInvalidArgument(status)) {
    Hold(writes_[write]);
  }
  writes_.erase(write);
  stall_.OnWriteEnded(uv::Loop::Now());
}

void RevocationHolder::OnRead(const std::string& uid, FeedEpoch position) {
  FeedEpoch& read = peers_[uid].read;
  if (position.epoch != read.epoch || position.last_seq > read.last_seq) {
    read = position;
  }
}

void RevocationHolder::Observe(const replication::Frame& frame) {
  const auto* const rows = std::get_if<replication::Rows>(&frame);
  if (rows != nullptr && stall_.IsStalled(uv::Loop::Now()) && replication::Check(frame).empty()) {
    Hold(rows->rows);
  }
}

void RevocationHolder::OnStreamUp(const std::string& uid) {
  if (peers_.size() >= kPeersRemembered) {
    std::map<std::string, Peer> connected;
    for (const PeerStatus& peer : deps_.core->Peers(uv::Loop::Now())) {
      connected.insert(peers_.extract(peer.member.uid));
    }
    peers_ = std::move(connected);
  }

  Peer& peer = peers_[uid];
  peer.passed_on = 0;
}

void RevocationHolder::OnFrame(const std::string& uid, const std::string& encoded) {
  v1::RevocationsFrame frame;
  if (!frame.ParseFromString(encoded)) {
    return;
  }
  if (frame.has_poll()) {
    RespondToPoll(uid, {frame.poll().epoch(), frame.poll().seq()});
    return;
  }

  // These rows are stored like those of a Rows frame, so they have the same bounds.
  replication::Rows received;
  received.epoch = 1;
  for (const v1::RevocationsFrame::Row& row : frame.rows()) {
    received.rows.push_back({row.kind(), row.id(), row.row()});
  }
  const bool all_held = replication::Check(received).empty() && Hold(received.rows);
  if (!frame.has_response()) {
    return;
  }

  const v1::RevocationsFrame::Response& response = frame.response();
  Peer& hub = peers_[uid];
  hub.healthy_at = response.healthy() ? std::optional(uv::Loop::Now()) : std::nullopt;
  if (all_held && response.has_read_to()) {
    OnRead(uid, {response.read_to().epoch(), response.read_to().seq()});
  }
}

void RevocationHolder::Wake() {
  if (!tick_.active()) {
    tick_.StartRepeating(kHolderTick);
  }
}

// Returns false if a row found no room.
bool RevocationHolder::Hold(std::span<const WireRow> rows) {
  bool all_held = true;
  for (const WireRow& row : rows) {
    all_held = held_.Add(row) && all_held;
  }
  overflowed_ = overflowed_ || !all_held;
  Wake();
  return all_held;
}

void RevocationHolder::Tick() {
  const Instant now = uv::Loop::Now();
  const std::vector<PeerStatus> peers = deps_.core->Peers(now);
  if (stall_.IsStalled(now)) {
    for (auto& write : writes_) {
      Hold(std::exchange(write.second, {}));
    }
  }
  Release(now, peers);

  // The page comes before the call, so that a data plane that starts in between waits for the next call. What an
  // earlier start of the node has left in the page stays until this one may serve.
  const bool holds = inherited_ || !held_.empty();
  const bool starting = deps_.core->admission() == replication::Admission::kWaiting;
  if (holds || !starting) {
    deps_.page->writer().WriteAdmission({.holds_revocations = holds});
  }
  if (!held_.empty()) {
    CallDataPlane();
    PassOn(peers);
    StoreHeld(now);
  }

  const bool undelivered = held_.HasAfter(delivered_) && deps_.page->DataPlaneAlive();
  stall_.SetUnenforced(now, overflowed_ || undelivered);
  if (stall_.IsBehind(now)) {
    Poll(now, peers);
    FindHealthyHub(peers);
  } else if (!holds && !starting && writes_.empty()) {
    tick_.Stop();
  }
}

void RevocationHolder::Release(Instant now, Peers peers) {
  // A data plane that does not run will load everything when it starts.
  uint64_t loaded = deps_.core->head();
  if (const std::optional<rolepage::DataState> data = deps_.page->Data(); data.has_value()) {
    loaded = data->applied.epoch == deps_.store->head().epoch ? data->applied.seq : 0;
  }
  held_.Release(loaded);

  const bool lags = std::ranges::any_of(peers, [](const PeerStatus& peer) { return peer.lag_entries > 0; });
  const bool caught_up = deps_.core->last_synced(now).has_value() && !lags && held_.empty();
  if (caught_up && loaded >= deps_.core->head()) {
    inherited_ = overflowed_ = false;
  }
}

// Most of these rows are in the store's queue already, and merging them again writes nothing. But only this merge shows
// when a row can be released, whichever way it came and whether or not its sender still exists.
void RevocationHolder::StoreHeld(Instant now) {
  if (now < store_at_ || !held_.HasAfter(stored_)) {
    return;
  }
  store_at_ = Instant::Never();
  HeldRows::Page page = held_.After(stored_);

  auto on_merged = [this, serial = page.serial,
                    write = OnWriteBegan({})](const absl::StatusOr<store::MergeResult>& merged) {
    OnWriteEnded(write, merged.status());
    store_at_ = merged.ok() ? Instant() : uv::Loop::Now() + kStoreHeldAgain;
    if (!merged.ok()) {
      return;
    }
    stored_ = serial;
    held_.OnStored(serial, merged->head);
    if (const std::optional<replication::Parked>& parked = merged->parked_now; parked.has_value()) {
      deps_.on_parked(*parked);
    }
  };
  deps_.store->Merge(std::move(page.rows), /*peer_uid=*/"", /*range=*/std::nullopt,
                     [later = deps_.later, on_merged](const absl::StatusOr<store::MergeResult>& merged) {
                       later([on_merged, merged] { on_merged(merged); });
                     });
}

// It also calls when there is no news, because only the result shows that the data plane has restarted.
void RevocationHolder::CallDataPlane() {
  if (data_plane_.waiting() > 0) {
    return;
  }
  HeldRows::Page page = held_.After(delivered_);
  v1::HoldRevocations hold;
  for (v1::Revocation& revocation : page.revocations) {
    *hold.add_revocations() = std::move(revocation);
  }
  if (!inherited_ && !held_.HasAfter(page.serial)) {
    hold.set_complete_for(process_id_);
  }

  v1::DataPlaneCall call;
  call.set_hold_revocations(hold.SerializeAsString());
  data_plane_.Call(call.SerializeAsString(), [this, serial = page.serial](const channel::Result& process_id) {
    if (!process_id.ok()) {
      delivered_ = 0;  // it may have been replaced by a version that does not have the call
      return;
    }
    const bool restarted = std::exchange(process_id_, *process_id) != *process_id;
    delivered_ = restarted ? 0 : serial;
    held_.OnDelivered(delivered_);

    // A data plane that keeps taking pages is no reason to stop serving, however many there are.
    stall_.SetUnenforced(uv::Loop::Now(), overflowed_);
  });
}

// Hands the rows to the admin API, and to the leaves, which otherwise get only what is on this disk.
void RevocationHolder::PassOn(Peers peers) {
  while (held_.HasAfter(announced_)) {
    const HeldRows::Page page = held_.After(announced_);
    std::ranges::for_each(page.revocations, deps_.on_held);
    announced_ = page.serial;
  }

  for (const PeerStatus& peer : peers) {
    uint64_t& passed_on = peers_[peer.member.uid].passed_on;
    if (!peer.leaf || !held_.HasAfter(passed_on)) {
      continue;
    }
    const HeldRows::Page page = held_.After(passed_on);
    v1::RevocationsFrame frame;
    AddRowsToFrame(page.rows, frame);
    if (deps_.send(peer.member.uid, frame.SerializeAsString())) {
      passed_on = page.serial;
    }
  }
}

// Without Acks a hub sends only one window of frames, and none on a new stream.
void RevocationHolder::Poll(Instant now, Peers peers) {
  if (now < poll_at_) {
    return;
  }
  poll_at_ = now + kPollEvery;
  for (const PeerStatus& peer : peers) {
    if (!peer.leaf) {
      const FeedEpoch read = peers_[peer.member.uid].read;
      v1::RevocationsFrame frame;
      frame.mutable_poll()->set_epoch(read.epoch);
      frame.mutable_poll()->set_seq(read.last_seq);
      deps_.send(peer.member.uid, frame.SerializeAsString());
    }
  }
}

void RevocationHolder::FindHealthyHub(Peers peers) {
  for (const PeerStatus& peer : peers) {
    Peer& known = peers_[peer.member.uid];
    if (peer.leaf || peer.lag_entries == 0) {
      known.healthy_at.reset();
    }
  }

  // Hubs without a stream are included, so that the node does not serve for the moment of a reconnect.
  std::optional<Instant> latest;
  for (const auto& known : peers_) {
    latest = std::max(latest, known.second.healthy_at);
  }
  stall_.SetHealthyHub(latest);
}

void RevocationHolder::RespondToPoll(const std::string& uid, FeedEpoch after) {
  // The peer may have stopped serving because this node was healthy, so the opposite does not wait for the store.
  const bool still_reading = !reading_for_.insert(uid).second;
  if (still_reading || !IsHealthy()) {
    v1::RevocationsFrame frame;
    frame.mutable_response()->set_healthy(false);
    deps_.send(uid, frame.SerializeAsString());
  }
  if (still_reading) {
    return;
  }

  auto frame = std::make_shared<v1::RevocationsFrame>();
  deps_.store->Read([after, frame](store::Reader& reader) { return ReadRevocations(reader, after, *frame); },
                    [this, later = deps_.later, uid, frame](const absl::Status& status) {
                      later([this, uid, frame, read = status.ok()] {
                        reading_for_.erase(uid);
                        frame->mutable_response()->set_healthy(read && IsHealthy());
                        deps_.send(uid, frame->SerializeAsString());
                      });
                    });
}

bool RevocationHolder::IsHealthy() const {
  const std::optional<rolepage::DataState> data = deps_.page->Data();
  return data.has_value() && data->ready && stall_.IsHealthy(uv::Loop::Now());
}

}  // namespace aurora::sync
