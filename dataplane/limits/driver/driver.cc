#include "dataplane/limits/driver/driver.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "aurora/v1/limits.pb.h"
#include "dataplane/limits/driver/claims_codec.h"
#include "dataplane/limits/driver/frame_codec.h"
#include "dataplane/limits/driver/now.h"
#include "shared/base/node_number.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::limits {
namespace {

using remote::kOwnBooks;

constexpr size_t kMailboxMax = 1024;
constexpr Duration kConnectEvery = quota::kTunnelTick;  // One timer serves both.
// The usage rows of a leaf's requests are on the leaf, so a hub cannot rebuild their counts.
constexpr Duration kSaveClaimsAfter = Duration::Seconds(1);
// How long after its start a node that has heard of no other nodes counts alone. It waits less if there is no control
// plane that could name them.
constexpr Duration kAloneAfter = Duration::Seconds(10);
constexpr Duration kAloneWithoutControlAfter = Duration::Seconds(3);
// How long a hub that has its policy waits for hubs without a stream, and how long it is unready for the others.
constexpr Duration kAwaitUnlinked = Duration::Seconds(5);
constexpr Duration kAwaitLinked = Duration::Seconds(10);
constexpr Duration kBusyRetry = Duration::Seconds(1);
// If the hubs have just gone silent, the costs move to the share, which is saved.
constexpr Duration kSettleAtExit = remote::kCutOffAfter + Duration::Seconds(1);

}  // namespace

Driver::Driver(DriverOptions options)
    : options_(std::move(options)),
      words_(options_.loops + 1),  // one more for the requests of leaves
      mailbox_(loop_, kMailboxMax),
      hub_link_(loop_, mailbox_, options_.rules, mu_,
                {.send = [this](quota::NodeId hub, const remote::Batch& batch) { SendClaims(hub, batch); },
                 .unsaved = [this] { SaveShareSoon(); }}),
      sessions_(loop_, mailbox_, options_.sessions,
                [this](quota::NodeId to, std::string frame) { SendTo(to, std::move(frame)); }),
      step_(loop_, [this] { Step(); }),
      connect_(loop_,
               [this] {
                 Connect();
                 if (control_ != nullptr) {
                   tunnels_.Tick();
                 }
               }),
      save_(loop_,
            [this] {
              Save(Saving::kChanges);
              sessions_.Save();
            }),
      save_claims_(loop_,
                   [this] {
                     has_unsaved_claims_ = false;
                     Save(Saving::kChanges);
                   }),
      save_share_(loop_,
                  [this] {
                    has_unsaved_share_ = false;
                    share_saved_at_ = uv::Loop::Now();
                    Save(Saving::kShare);
                  }),
      tunnels_(
          {.send = [this](quota::NodeId to, std::string frame) { SendTo(to, std::move(frame)); },
           .deliver = [this](quota::NodeId from, const std::string& frame) { HearFrame(from, frame); },
           .rerouted =
               [this](quota::NodeId node) {
                 With([&](quota::Keeper&, const quota::Moment& now, quota::Outbox& out) { Relink(node, now, out); });
               }}) {
  thread_ = std::thread([this] {
    began_ = uv::Loop::Now();
    save_.StartRepeating(kSaveEvery);
    if (!options_.socket.empty()) {
      connect_.StartRepeating(kConnectEvery);
    }
    loop_.Run();
  });
}

Driver::~Driver() {
  // On a leaf, the costs of the last requests exist nowhere else.
  for (const Instant until = uv::Loop::Now() + kSettleAtExit; hub_link_.unsettled() && uv::Loop::Now() < until;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  // A cell gets a new version only with a frame, and copies of the saved totals count by their version.
  const auto send_last_frame = [this] {
    With([](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
      keeper.RequestConfirmation();
      keeper.Step(now, out);
    });
    loop_.Stop();
  };
  while (!mailbox_.Post(send_last_frame)) {
    std::this_thread::yield();
  }
  thread_.join();
  Save(Saving::kAll);
  sessions_.Save();
  control_.reset();
  mailbox_.Close();
}

void Driver::Begin(std::string_view node_uid) {
  const std::lock_guard lock(mu_);
  if (keeper_ != nullptr) {
    return;
  }
  const quota::Moment now = Now();
  const bool alone = options_.socket.empty();
  const Stored stored = Load();
  quota::Keeper::Settings settings;
  settings.node = NodeNumber(node_uid);
  settings.life = crypto::RandomU64() | 1;
  settings.first_number = static_cast<uint64_t>(now.unix_seconds) * 1000;
  settings.rules = options_.rules;
  settings.counted = !stored.new_disk && stored.share.nodes == 0;
  own_ = settings.node;
  life_ = settings.life;
  life_began_ = now.at;
  keeper_ = std::make_unique<quota::Keeper>(settings, words_, now);
  server_ = std::make_unique<remote::Server>(*keeper_, words_, options_.loops, life_, stored.new_disk && !alone);
  keeper_->Restore(now, stored.totals);
  clock_.Begin(std::make_unique<calendar::LedgerTime>(*keeper_, own_, now, stored.totals));
  if (!stored.new_disk) {
    hub_use_.NoteAnyHub(UnixMs());
  }
  hub_link_.Begin(*keeper_, words_, stored.share);
  rebuilt_ =
      FindUnsaved(options_.traffic, file_ == nullptr ? 0 : file_->CompleteUntil().value_or(0), own_, stored.totals);
  if (stored.new_disk && !options_.traffic.empty()) {
    lost_until_us_ = UnixMs() * 1000;
  }
  if (stored.share.nodes > 0 && !alone) {
    asks_hub_ = true;  // it was a leaf, and stays one unless a control plane says otherwise
  }
  if (alone) {
    quota::Outbox none;
    keeper_->SetMembers(now, {}, none).IgnoreError();  // nobody is not too many
    UpdateReady(now);
  }
  (void)mailbox_.Post([this] { Step(); });
}

// The rebuilt totals wait for the limits, and for what the other nodes remember of this one.
void Driver::UpdateReady(const quota::Moment& now) {
  if (keeper_->ready() && placed_ && !std::exchange(counting_, true)) {
    std::vector<quota::Total> totals;
    const UnsavedSpending rebuilt = std::exchange(rebuilt_, {});
    for (const auto& [key, spent] : rebuilt.unsaved) {
      if (keeper_->PlaceOfNamed(key.first).has_value() || keeper_->PlaceOfNamed(spent.default_limit).has_value()) {
        const int64_t units = rebuilt.TotalOf(key, keeper_->BalanceOf(now, key.first).base);
        totals.push_back({.limit = key.first, .period = key.second, .node = own_, .units = units});
      }
    }
    keeper_->RaiseEarlier(now, totals);
    (void)mailbox_.Post([this] { Save(Saving::kChanges); });  // the next start rebuilds from here on
  }
  const bool ready = keeper_->ready() && !server_->restoration().waiting();
  if (ready && !lost_.empty()) {
    RebuildLost(now);
  }
  if (ready && !ready_) {
    hub_link_.EndShare();
  }
  ready_ = ready;
  restoring_ = restoring_ && server_->restoration().waiting();
}

absl::StatusOr<Driver::Placed> Driver::Place(std::span<const quota::Limit> limits,
                                             std::span<const quota::LimitId> gone) {
  hub_link_.OnLimitsChanged();
  const std::lock_guard lock(mu_);
  if (keeper_ == nullptr) {
    return FailedPrecondition("limits were configured before the node id was known");
  }
  AURORA_ASSIGN_OR_RETURN(quota::Keeper::Placed placed, keeper_->SetLimits(clock_.Now(), limits, gone));
  placed_ = true;
  UpdateReady(clock_.Now());
  Wake();  // The keeper may have rested for lack of limits.
  return Placed{placed.generation, std::move(placed.places)};
}

void Driver::Reclaim(uint32_t oldest) {
  const std::lock_guard lock(mu_);
  if (keeper_ != nullptr) {
    keeper_->Reclaim(oldest);
  }
}

void Driver::Wake() {
  if (!woken_.exchange(true) && !mailbox_.Post([this] { Step(); })) {
    woken_ = false;
  }
}

void Driver::SetLoopResting(bool resting) {
  if (resting) {
    --working_loops_;
    return;
  }

  ++working_loops_;
  if (resting_) {
    const std::lock_guard lock(mu_);
    keeper_->Resume(clock_.Now());
    resting_ = false;
    Wake();
  }
}

Instant Driver::KeeperDeadline() {
  // The flag is set before the loops are counted, and a loop counts itself before it reads the flag. So one of the two
  // threads always sees the other. Without limits, requests need nothing of the keeper.
  resting_ = placed_;
  const bool is_needed = placed_ && working_loops_ > 0;
  if (is_needed || !ready_ || IsClient() || stepping_down_) {
    resting_ = false;
    return keeper_->NextDeadline();
  }
  return keeper_->NextDeadlineAtRest();
}

Duration Driver::RetryAfter(quota::Index limit, int64_t units) {
  // A loop does not wait for a long step of the keeper.
  const std::unique_lock lock(mu_, std::try_to_lock);
  return lock.owns_lock() && keeper_ != nullptr ? keeper_->RetryAfter(clock_.Now(), limit, units) : kBusyRetry;
}

quota::Counts Driver::counts() const {
  const std::lock_guard lock(mu_);
  return keeper_ == nullptr ? quota::Counts() : keeper_->counts();
}

bool Driver::HoldsLeafRequests(Instant taken_before) const {
  const std::lock_guard lock(mu_);
  return server_ != nullptr && server_->HoldsRequests(taken_before);
}

template <class F>
void Driver::With(F&& call) {
  out_.Clear();
  {
    const std::lock_guard lock(mu_);
    if (keeper_ == nullptr) {
      return;
    }
    const quota::Moment now = clock_.Now();
    if (resting_) {  // A leaf's claim would be booked into an old slot, and lose its refund.
      keeper_->Resume(now);
    }
    std::forward<F>(call)(*keeper_, now, out_);
    UpdateReady(now);
    server_->restoration().Mark(out_);
  }
  Send(out_);
  {
    const std::lock_guard lock(mu_);
    step_.StartAt(std::min(KeeperDeadline(), pacer_.NextDeadline()));
  }
  if ((asks_hub_ || stepping_down_) && !leaf_) {
    ChooseHubs();
  }
}

void Driver::Step() {
  woken_ = false;
  With([this](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
    // After a jump of the time, this requests the counts that the keeper has ignored.
    const bool jumped = clock_.TakeJump();
    for (const auto& [node, known] : known_) {
      if (jumped && tunnels_.Reaches(node)) {
        keeper.Connected(now, node, out);
      }
    }
    server_->Expire(now.at);
    keeper.Step(now, out);
  });
}

void Driver::Send(const quota::Outbox& out) {
  if (control_ == nullptr) {
    return;
  }
  const std::string clock = out.envelopes.empty() ? "" : clock_.Encode();
  for (const quota::Envelope& envelope : out.envelopes) {
    quota::Head head = envelope.head;
    head.echo_ms = round_trips_.EchoFor(envelope.to, head);
    pacer_.Add(envelope.to, Encode(head, std::span(out.entries).subspan(envelope.first, envelope.count)) + clock);
  }
  pacer_.Drain(uv::Loop::Now(), [this](quota::NodeId to, std::string frame) { tunnels_.Send(to, std::move(frame)); });
}

void Driver::SendTo(quota::NodeId node, std::string frame) {
  v1::LimitsNote note;
  note.mutable_envelope()->set_node(node);
  note.mutable_envelope()->set_frame(std::move(frame));
  (void)control_->Send(note.SerializeAsString());  // the receiver notices that a frame about limits is missing
}

void Driver::SendClaims(quota::NodeId node, const remote::Batch& batch) {
  if (node == kOwnBooks) {
    hub_link_.Receive(kOwnBooks, Serve(kOwnBooks, batch));
  } else if (control_ != nullptr) {
    v1::LimitsNote note;
    note.mutable_claims()->set_node(node);
    note.mutable_claims()->set_frame(EncodeBatch(batch) + (batch.totals.has_value() ? clock_.Encode() : ""));
    (void)control_->Send(note.SerializeAsString());  // the leaf repeats a batch that has no response
  }
}

remote::Batch Driver::Serve(quota::NodeId leaf, const remote::Batch& batch) {
  remote::Batch response{.kind = remote::Batch::Kind::kNotReady, .number = batch.number};
  With([&](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
    // A policy without limits is never placed, and its leaves need the totals all the same.
    if ((counting_ || batch.claims.empty()) && !stepping_down_) {
      response = server_->Receive(now, leaf, batch);
      keeper.Step(now, out);
    }
  });
  const bool books = !batch.claims.empty() || (batch.totals.has_value() && !batch.totals->rows.empty());
  if (books && !std::exchange(has_unsaved_claims_, true)) {
    save_claims_.Start(kSaveClaimsAfter);
  }
  return response;
}

void Driver::OnHubs(const v1::LimitsMembers& hubs) {
  asks_hub_ = true;
  leaf_ = true;
  if (std::exchange(told_members_, false)) {
    known_.clear();
    tunnels_.RemoveAll();
    round_trips_ = {};
    With([](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox&) { keeper.Resign(now); });
  }
  WithLedger([this](quota::Keeper&, const quota::Moment&) { lost_ = {}; });  // Its hubs have counted its requests.
  hubs_.clear();
  std::vector<quota::NodeId> retiring;
  for (const v1::LimitsMember& hub : hubs.members()) {
    (hub.state() == v1::LimitsMember::LINKED ? hubs_ : retiring).push_back(hub.node());
  }
  hub_link_.SetHubs(hubs_, retiring);
}

// A hub asks the other hubs while it steps down, and after its promotion until its own books are complete.
void Driver::ChooseHubs() {
  std::vector<quota::NodeId> ids;
  for (const auto& [node, known] : known_) {
    if (known.state == v1::LimitsMember::LINKED) {
      ids.push_back(node);
    }
  }
  asks_hub_ = !ready_ || stepping_down_;
  hub_link_.SetHubs(asks_hub_ ? ids : std::vector{kOwnBooks});
}

void Driver::Connect() {
  if (control_ == nullptr) {
    absl::StatusOr<std::unique_ptr<uv::PacketSocket>> socket = uv::PacketSocket::Connect(loop_, options_.socket, this);
    if (socket.ok()) {
      control_ = *std::move(socket);
      control_->EnableBacklog();
    }
  }
  // A node without policy waits, because it could not take back that it counts without the totals of its cluster.
  if (serving_ && !ready_ && (!told_members_ || control_ == nullptr) && hub() == nullptr &&
      uv::Loop::Now() - began_ > (control_ == nullptr ? kAloneWithoutControlAfter : kAloneAfter)) {
    CountAlone();
  }
  WatchStart();
  if (uv::Loop::Now() - census_at_ > std::max(options_.rules.keep_lost, kAloneAfter)) {
    hub_link_.SetCensus({});  // the control plane is down or hangs
  }
}

// After the loss of most nodes, gossip may list a dead hub for a minute. Setting its share aside is safe either way.
void Driver::WatchStart() {
  const Instant at = uv::Loop::Now();
  if (ready_ || !serving_ || !told_members_) {
    awaits_hubs_since_ = at;
  }
  starting_ = at - awaits_hubs_since_ < kAwaitLinked;

  // A hub that restarts alone has already waited for its members before it began to serve its stored policy.
  const auto has_stream = [](const auto& member) {
    return member.second.state == v1::LimitsMember::LINKED || member.second.state == v1::LimitsMember::DOWN;
  };
  if (ready_ || !told_members_ || stored_members_.empty() || std::ranges::any_of(known_, has_stream)) {
    alone_since_ = at;
  }
  if (!serving_ || at - std::min(awaits_hubs_since_, alone_since_) < kAwaitUnlinked) {
    return;
  }
  With([this](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
    for (const auto& [node, known] : known_) {
      if (known.state == v1::LimitsMember::AWAY) {
        keeper.Failed(now, node, out);
      }
    }
  });
}

// The control plane is down, or of a version that does not pass on frames. The other hubs probably still serve.
void Driver::CountAlone() {
  if (options_.rules.policy == quota::Policy::kFailClosed) {
    return;
  }
  With([this](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
    server_->restoration().End();
    if (!std::exchange(told_members_, true)) {
      sharing_ = stored_members_;
      keeper.SetMembers(now, sharing_, out).IgnoreError();  // they were not too many in the last run
    }
    for (const quota::NodeId node : sharing_) {
      known_[node] = {.state = v1::LimitsMember::FAILED};
      tunnels_.Remove(node);
      keeper.Failed(now, node, out);
    }
    log::Warn("limits are counted on this node alone: its control plane reports no other nodes",
              {{"shares_set_aside", sharing_.size()}});
  });
}

// Returns false if the frame is not about limits.
bool Driver::HearFrame(quota::NodeId from, const std::string& frame) {
  quota::Head head;
  if (!Decode(frame, head, entries_)) {
    return false;
  }

  // A node goes on asking for a table until it has all of it.
  head.wants_table = head.wants_table && !pacer_.IsBehind(from, uv::Loop::Now());
  clock_.Hear(from, frame);
  With([&](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
    keeper.Receive(now, from, head, entries_, out);
    if (!known_.contains(from)) {
      return;
    }
    if (server_->restoration().OnFrame(head)) {
      keeper.TakeOver(now, {});
    }
    round_trips_.Hear((now.at - life_began_).millis(), life_, from, head);
    confirmation_time_ = round_trips_.ConfirmationTime();
    server_->SetConfirmationTime(confirmation_time_);
  });
  return true;
}

void Driver::OnPacket(std::string_view packet) {
  v1::LimitsNote note;
  if (!note.ParseFromArray(packet.data(), static_cast<int>(packet.size()))) {
    return;
  }
  if (note.has_members()) {
    ReportPeers(note.members());
    OnMembers(note.members());
    return;
  }
  if (note.has_claims()) {
    const quota::NodeId from = note.claims().node();
    const std::optional<remote::Batch> batch = DecodeBatch(note.claims().frame());
    if (batch.has_value() && batch->from_leaf()) {
      SendClaims(from, Serve(from, *batch));
    } else if (batch.has_value()) {
      if (batch->kind == remote::Batch::Kind::kGrants) {
        const std::lock_guard lock(mu_);
        hub_use_.Note(from, UnixMs());
      }
      if (batch->totals.has_value()) {
        clock_.Hear(from, note.claims().frame());
      }
      hub_link_.Receive(from, *batch);
    }
    return;
  }
  if (!note.has_envelope()) {
    return;
  }

  const v1::LimitsEnvelope& envelope = note.envelope();
  tunnels_.HearDirectly(envelope.node());
  if (!HearFrame(envelope.node(), envelope.frame()) && !tunnels_.Receive(envelope.node(), envelope.frame())) {
    OnProviderFrame(envelope.node(), envelope.frame());
  }
}

void Driver::OnPacketsClosed() {
  loop_.Retire(std::move(control_));
  pacer_ = FramePacer();
  sessions_.SetHubs({}, leaf_);
  began_ = uv::Loop::Now();
  if (leaf_) {
    OnHubs(v1::LimitsMembers());
  }
  With([this](quota::Keeper& keeper, const quota::Moment&, quota::Outbox&) {
    for (auto& [node, known] : known_) {
      if (tunnels_.Reaches(node)) {
        keeper.Disconnected(node);
        known.state = v1::LimitsMember::AWAY;
        tunnels_.SetStream(own_, node, known.state);
      }
    }
  });
}

}  // namespace aurora::limits
