#include "controlplane/cluster/failover/failover.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/failover/frames.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "shared/base/next_multiple.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_writer.h"

namespace aurora::failover {

using election::DataPlane;
using election::Outbox;
using election::Role;
using election::Uid;

namespace {

constexpr Duration kPollEvery = Duration::Millis(25);
constexpr Duration kCalmPollEvery = Duration::Millis(100);
constexpr Duration kCloseLookEvery = Duration::Millis(2);
// A data plane counts as frozen when its tick, written every 50 ms, is this old in two checks in a row. One check is
// not enough, because this process may have been the one that paused.
constexpr uint64_t kFrozenNs = 150'000'000;
constexpr int kFrozenLooks = 2;
constexpr size_t kStartsKept = 8;

uint64_t ToNs(Instant at) { return at <= Instant() ? 0 : static_cast<uint64_t>(at.micros()) * 1000; }

rolepage::Leader ForPage(const LeaderAddress& leader) {
  return {leader.term, leader.node_id, leader.address};
}

}  // namespace

Failover::Failover(FailoverDeps deps)
    : deps_(std::move(deps)),
      tick_(*deps_.loop, [this] { Step([](auto& core, Instant now, Outbox& out) { core.Tick(now, out); }); }),
      poll_(*deps_.loop, [this] { OnPoll(); }),
      closing_(*deps_.loop, [this] { LookAtClose(); }) {}

Failover::~Failover() { stored_->gone = true; }

Instant Failover::Now() { return Instant::FromMicros(static_cast<int64_t>(rolepage::BoottimeNs() / 1000)); }

void Failover::Begin(election::Durable durable) {
  core_ = std::make_unique<election::Election>(deps_.settings, std::move(durable), deps_.seed);
  leaderless_since_ = Now();
  Step([](auto& core, Instant now, Outbox& out) { core.Start(now, out); });
  // A node that joins knows no members yet, so SetMembers would forget the start of the peer that has admitted it.
  Step([this](auto& core, Instant now, Outbox& out) { core.SetMembers(now, members_, out); });
  poll_.Start(kPollEvery);
}

void Failover::Carry(Outbox& out) {
  if (out.gate.has_value()) {
    rolepage::Lease lease{.until_ns = ToNs(out.gate->until)};
    if (out.gate->until != Instant() && UpdateLeaderAddress(Now(), WhoLeads(Now()))) {
      lease.leader = ForPage(on_page_);  // requests are stamped with its term
    }
    deps_.page->writer().WriteLease(lease);
  }
  if (out.close.has_value()) {
    core_close_ = *out.close;
    page_close_ = deps_.page->writer().RevokeLease();
    closing_.StartRepeating(kCloseLookEvery);
  }
  if (out.persist.has_value()) {
    Persist(*out.persist);
  }
  std::move(out.messages.begin(), out.messages.end(), std::back_inserter(messages_));
  for (const election::Event& event : out.events) {
    OnEvent(event);
  }
  Flush();
}

// Sending on a full stream closes it at once. That changes the members and may call this function again; the running
// call then sends the new messages too.
void Failover::Flush() {
  if (std::exchange(flushing_, true)) {
    return;
  }
  while (!messages_.empty()) {
    const election::Envelope next = std::move(messages_.front());
    messages_.pop_front();
    v1::ControlFrame frame;
    *frame.mutable_election() = ToProto(next.message);
    deps_.send(next.to, frame);
  }
  flushing_ = false;
}

void Failover::Persist(const election::Persist& persist) {
  deps_.election->Submit(
      [state = persist.state, stored = stored_](identity::ElectionDb& db) {
        const Instant began = Now();
        absl::Status status = db.SetElection(state);
        stored->took_ms = (Now() - began).millis();
        return status;
      },
      [this, mailbox = deps_.mailbox, stored = stored_, version = persist.version](const absl::Status& status) {
        const bool ok = status.ok();
        if (!ok) {
          log::Error("a vote could not be stored", {{"error", status}});
        }
        const bool posted = mailbox->Post([this, stored, version, ok] {
          if (!stored->gone) {
            OnStored(version, ok);
          }
        });
        if (!posted) {
          stored->ok = ok;
          stored->version = version;  // the loop looks at this value
        }
      });
}

void Failover::OnStored(uint64_t version, bool ok) {
  Step([&](auto& core, Instant now, Outbox& out) {
    ok ? core.OnPersisted(now, version, out) : core.OnPersistFailed(now, version, out);
  });
}

void Failover::SetMembers(const std::vector<election::Member>& members) {
  members_ = members;
  std::erase_if(starts_, [&](const auto& entry) {
    return std::none_of(members.begin(), members.end(), [&](const auto& m) { return m.uid == entry.first; });
  });
  Step([&](auto& core, Instant now, Outbox& out) { core.SetMembers(now, members, out); });
}

void Failover::OnPeerTerm(const Uid& uid, uint64_t epoch, election::Term term) {
  std::deque<uint64_t>& starts = starts_[uid];
  // The epoch is noted even before there is a core. Otherwise a later Hello of the same start would count as its first.
  if (term > kElectionNumberMax ||
      std::find(starts.begin(), starts.end(), epoch) != starts.end()) {
    return;
  }
  starts.push_back(epoch);
  if (starts.size() > kStartsKept) {
    starts.pop_front();
  }
  Step([&](auto& core, Instant now, Outbox& out) { core.OnPeerTerm(now, uid, term, out); });
}

void Failover::OnFrame(const Uid& from, const v1::ElectionFrame& frame) {
  if (core_ == nullptr) {
    return;  // treated like a lost frame
  }
  ++counters_.frames_in;
  const std::optional<election::Message> message = FromProto(frame);
  if (!message.has_value()) {
    ++counters_.frames_bad;
    return;
  }
  if (const auto* renew = std::get_if<election::Renew>(&message->body);
      renew != nullptr && message->term >= renewed_term_) {
    renewed_by_ = from;
    renewed_term_ = message->term;
    renewed_at_ = Now();
    renewed_active_ = renew->active;
  }
  if (std::holds_alternative<election::LeaseRelease>(message->body)) {
    released_term_ = std::max(released_term_, message->term);
  }
  Step([&](auto& core, Instant now, Outbox& out) { core.Receive(now, from, *message, out); });
}

Failover::Heard Failover::WhoLeads(Instant now) const {
  Heard heard{core_->Leader(now), core_->term(), false};
  const bool fresh = renewed_at_ != Instant() && now - renewed_at_ < deps_.settings.timers.suspect;
  if (core_->role() == Role::kHoldoff && fresh) {
    heard = {renewed_by_, renewed_term_, renewed_active_};
  } else if (heard.leader == deps_.settings.uid) {
    heard.active = core_->Active(now);
  } else if (!heard.leader.empty() && heard.leader == renewed_by_) {
    heard.active = renewed_active_;
  }
  return heard;
}

void Failover::SetPenalty(uint32_t penalty) {
  if (core_ != nullptr) {
    core_->SetPenalty(penalty);
  }
}

void Failover::OnSecond() {
  if (const uint64_t version = stored_->version.exchange(0); version != 0) {
    OnStored(version, stored_->ok);
  }
  if (const std::string problem = DiskProblem(); std::exchange(disk_problem_, problem) != problem) {
    deps_.changed();
  }
  // The lease may have come before its sender heard of the drain. It stays only while no other node can take it.
  if (drained_ && role_ == Role::kLeader) {
    Transfer("").IgnoreError();
  }
}

std::string Failover::DiskProblem() const {
  if (core_ == nullptr) {
    return "";
  }
  const int64_t took_ms = stored_->took_ms;
  if (leader_.empty() && took_ms > election::kDiskTimeout.millis()) {
    const int64_t rounded_ms = (took_ms + 50) / 100 * 100;
    return "writes to election.db fail or are too slow: the last fsync took about " + std::to_string(rounded_ms) +
           " ms, and a vote must be stored within " + std::to_string(election::kDiskTimeout.millis()) + " ms";
  }
  return core_->DiskOk(Now()) ? "" : "writes to election.db fail or are too slow";
}

DataPlane Failover::LookAtDataPlane() {
  const std::optional<rolepage::DataState> data = deps_.page->Data();
  if (!data.has_value()) {
    still_ = 0;
    return DataPlane::kGone;
  }
  const uint64_t now = rolepage::BoottimeNs();
  const bool old = data->tick_ns + kFrozenNs < now && data->tick_ns == std::exchange(tick_seen_, data->tick_ns);
  still_ = old ? still_ + 1 : 0;
  if (still_ >= kFrozenLooks) {
    return DataPlane::kFrozen;
  }
  const bool leads = role_ == Role::kLeader || role_ == Role::kDraining;
  // A cordon moves only traffic. Otherwise a cluster whose leaves serve could be left without a leader.
  const bool ready = data->ready || deps_.page->cordon() != rolepage::CordonScope::kNone;
  return ready && !data->draining && (!drained_ || leads) ? DataPlane::kReady : DataPlane::kNotReady;
}

void Failover::MoveVote(DataPlane seen) {
  if (!deps_.gates || core_ == nullptr || core_->role() != Role::kLeader) {
    vote_wait_.OnNotLeading();
    return;
  }

  const election::Slot* const own = core_->config().Find(deps_.settings.uid);
  const bool is_leaving = own != nullptr && own->leaving;
  if (vote_wait_.OnLeading(Now(), {.data_plane = seen, .is_stopping = is_stopping_, .is_leaving = is_leaving})) {
    absl::Status status;
    Step([&](auto& core, Instant now, Outbox& out) { status = core.PassVoteOn(now, out); });
    vote_wait_.OnAttempt(Now(), status);
  }
}

// Returns true if no request depends on the next poll, and the data plane cannot count as frozen before a slow one.
bool Failover::IsCalm() const {
  if (deps_.gates || is_stopping_ || stepped_down_ || leader_.empty() || data_plane_ != DataPlane::kReady) {
    return false;
  }
  const uint64_t slow_poll_ns = rolepage::BoottimeNs() + ToNs(Instant() + kCalmPollEvery);
  return deps_.page->Data().value_or(rolepage::DataState()).tick_ns + kFrozenNs >= slow_poll_ns;
}

void Failover::OnPoll() {
  const DataPlane seen = LookAtDataPlane();
  MoveVote(seen);
  if (!vote_wait_.IsWaiting(Now()) && seen != data_plane_) {
    data_plane_ = seen;
    Step([&](auto& core, Instant now, Outbox& out) { core.SetDataPlane(now, seen, out); });
  }
  NoteLeader();
  poll_.StartAt(NextMultiple(uv::Loop::Now(), IsCalm() ? kCalmPollEvery : kPollEvery));

  const bool over = role_ != Role::kLeader && role_ != Role::kDraining;
  if (stepped_down_ && (over || Now() >= step_down_end_)) {
    std::exchange(stepped_down_, {})();
  }
}

// A close is complete when every loop has acknowledged it. It is also complete when no data plane runs: its lock was
// seen free after the word was cleared.
void Failover::LookAtClose() {
  if (role_ != Role::kDraining) {
    closing_.Stop();
  } else if (deps_.page->CloseAcknowledged(page_close_) || !deps_.page->DataPlaneAlive()) {
    closing_.Stop();
    Step([&](auto& core, Instant now, Outbox& out) { core.OnGateClosed(now, core_close_, out); });
  }
}

// Updates what the role page and other nodes are told about the leader. The time alone may change it.
void Failover::NoteLeader() {
  const Instant now = Now();
  auto [leader, term, leader_active] = WhoLeads(now);
  const bool active = core_->Active(now);
  const bool news = leader != leader_ || term != leader_term_ || core_->role() != role_ || active != active_ ||
                    leader_active != leader_active_;
  if (leader != leader_) {
    leaderless_since_ = leader.empty() ? now : Instant();
  }
  if (!leader.empty() && leader != last_leader_) {
    counters_.switches += last_leader_.empty() ? 0U : 1U;
    last_leader_ = leader;
  }
  role_ = core_->role();
  active_ = active;
  leader_ = std::move(leader);
  leader_active_ = leader_active;
  leader_term_ = term;
  if (role_ == Role::kPreCandidate && asked_at_ == Instant()) {
    asked_at_ = now;
  } else if (role_ == Role::kFollower && !leader_.empty()) {
    counters_.lost += asked_at_ == Instant() ? 0U : 1U;
    asked_at_ = Instant();
  }
  if (UpdateLeaderAddress(now, {leader_, leader_term_, leader_active_})) {
    deps_.page->writer().WriteLease({.leader = ForPage(on_page_)});
  }
  if (news) {
    deps_.changed();
  }
}

// Chooses where our data plane forwards requests that it may not serve. The address is only advice: a wrong one costs
// one attempt. A silent leader stays named until another one is known, because its data plane may serve until the lease
// ends. A leader that released its lease is dropped at once.
bool Failover::UpdateLeaderAddress(Instant now, const Heard& heard) {
  if (follows_hubs_) {
    return false;
  }
  const bool ours = role_ == Role::kLeader || role_ == Role::kDraining;
  if (heard.leader.empty() && role_ == Role::kHoldoff) {
    return false;  // the page still names the leader from before this start
  }
  const bool silent = heard.leader.empty() && !ours && page_leader_ == renewed_by_ && page_leader_ != Uid() &&
                      renewed_term_ > released_term_ && renewed_term_ == page_term_ &&
                      now - renewed_at_ < deps_.settings.timers.promise * 2;
  const Uid leader = silent ? page_leader_ : heard.leader;
  const election::Term term = silent ? page_term_ : heard.term;
  std::string address = leader.empty()                  ? std::string()
                        : leader == deps_.settings.uid ? deps_.peer_addr
                                                       : deps_.peer_addr_of(leader);
  address = address.empty() && leader == page_leader_ ? page_address_ : address;
  if (leader != page_leader_ || term != page_term_ || address != page_address_) {
    page_leader_ = leader;
    page_term_ = term;
    page_address_ = address;
    on_page_ = {term, leader.empty() ? std::string() : NodeOf(leader), address};
    return true;
  }
  return false;
}

void Failover::Follow(std::optional<LeaderAddress> leader) {
  follows_hubs_ = leader.has_value();
  if (follows_hubs_ && *leader != on_page_) {
    page_leader_.clear();
    on_page_ = *std::move(leader);
    deps_.page->writer().WriteLease({.leader = ForPage(on_page_)});
  }
}

void Failover::Arm() {
  const Instant next = core_->NextDeadline();
  if (next == Instant::Never()) {
    tick_.Stop();
  } else {
    tick_.Start(std::max(Duration(), next - Now()));
  }
}

}  // namespace aurora::failover
