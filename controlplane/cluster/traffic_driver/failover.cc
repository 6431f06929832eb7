#include "controlplane/cluster/traffic_driver/failover.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/verdicts/actions.h"

namespace aurora::cluster {

using election::Uid;

namespace {

constexpr Duration kTransferWait = Duration::Seconds(10);
constexpr Duration kTransferWaitMax = Duration::Seconds(60);
constexpr Duration kVotersKnownWithin = Duration::Seconds(2);
constexpr Duration kPromotedWithin = Duration::Seconds(7);  // aurora-ctl waits 10 s
constexpr Duration kSettledWithin = Duration::Seconds(3);

// Whether a command was rejected, without any effect, in a state that follows a handover or an undrain for a moment.
// The codes do not tell these from a command that timed out and may have run.
bool IsUnsettled(const absl::Status& status) {
  const std::string message(status.message());
  return message.starts_with("there is currently no leader") || message.ends_with("is not the leader") ||
         message.ends_with("is not active yet") || message.ends_with("ready to serve");
}

// The leader rejects nodes that it does not reach as hubs yet.
bool AwaitsPromotion(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) || IsUnsettled(status);
}

verdicts::DrainFacts DrainFactsOf(const Self& self, const roster::ClusterView& view, const std::string& node_id) {
  verdicts::DrainFacts facts{.node_id = node_id.empty() ? self.node_id : node_id, .exclusive = self.Exclusive()};
  if (const auto node = std::ranges::find(view.nodes, facts.node_id, &roster::NodeView::node_id);
      node != view.nodes.end()) {
    facts.can_lead = self.Leads() && node->role != "leaf" && node->role != "witness";
    facts.drained = node->drained;
    facts.cordoned = node->cordoned;
  }
  return facts;
}

}  // namespace

// ---- What another node passes on ----

absl::Status FailoverCommands::Execute(const v1::FailoverCommand& command) {
  switch (command.action()) {
    case v1::FailoverCommand::ACTION_TRANSFER:
      return deps_.failover.Transfer(command.node_id());
    case v1::FailoverCommand::ACTION_ADD_VOTERS:
      return deps_.failover.AddVoters(command.node_id(), command.other_node_id());
    case v1::FailoverCommand::ACTION_REMOVE_VOTERS:
      return deps_.failover.RemoveVoters(command.node_id(), command.other_node_id());
    case v1::FailoverCommand::ACTION_DRAIN:
      AURORA_RETURN_IF_ERROR(deps_.failover.Drain());
      deps_.roster_driver.TellLocal();
      return absl::OkStatus();
    case v1::FailoverCommand::ACTION_UNDRAIN:
      deps_.failover.Undrain();
      deps_.roster_driver.TellLocal();
      return absl::OkStatus();
    default:
      return absl::UnimplementedError("this node's version does not support the command");
  }
}

void FailoverCommands::Note(const v1::FailoverCommand& command, const absl::Status& status) {
  const std::string what = [&]() -> std::string {
    switch (command.action()) {
      case v1::FailoverCommand::ACTION_TRANSFER:
        return "failover to " + (command.node_id().empty() ? "the best node" : command.node_id());
      case v1::FailoverCommand::ACTION_ADD_VOTERS:
        return "voters add " + command.node_id() + " " + command.other_node_id();
      case v1::FailoverCommand::ACTION_REMOVE_VOTERS:
        return "voters remove " + command.node_id() + " " + command.other_node_id();
      case v1::FailoverCommand::ACTION_DRAIN:
        return "nodes drain";
      default:
        return "nodes undrain";
    }
  }();
  deps_.events.Tell(!status.ok(), "failover_command",
                    what + " by " + command.actor() + (status.ok() ? "" : ": " + std::string(status.message())));
}

void FailoverCommands::OnCommand(const streams::PeerState& from, const v1::FailoverCommand& command) {
  const std::string uid = from.uid;
  const absl::Status status = Execute(command);
  Note(command, status);
  v1::ControlFrame frame;
  *frame.mutable_failover_answer() = failover::AnswerOf(command.id(), status);
  deps_.links.Send(uid, frame);
}

// ---- What an operator asks ----

void FailoverCommands::Command(const Uid& to, v1::FailoverCommand command, failover::CommandRelay::Done done) {
  if (to == deps_.self.uid) {
    const absl::Status status = Execute(command);
    Note(command, status);
    done(status);
    return;
  }
  const streams::PeerState* peer = deps_.links.Find(to);
  relay_.Send(uv::Loop::Now(), to, peer == nullptr ? to : peer->node_id, std::move(command), std::move(done));
}

absl::StatusOr<Uid> FailoverCommands::LeaderToAsk() const {
  if (!deps_.self.Leads()) {
    return FailedPrecondition("cluster.failover_mode is single_node: there is no leader");
  }
  const failover::FailoverView view = deps_.failover.View();
  if (view.leader.empty()) {
    return Unavailable("there is currently no leader; see `failover explain` for the reason");
  }
  return view.leader;
}

void FailoverCommands::Deliver(const Delivery& delivery) {
  const absl::StatusOr<Uid> leader = LeaderToAsk();
  const auto finish = [this, delivery, leader = leader.value_or("")](const absl::Status& status) {
    if (deps_.self.Leads() && delivery.may_pass(status) && uv::Loop::Now() < delivery.retry_until) {
      retries_.push_back(delivery);
    } else {
      delivery.done(status, leader);
    }
  };
  if (delivery.to.empty() && !leader.ok()) {
    finish(leader.status());
  } else {
    Command(delivery.to.empty() ? *leader : delivery.to, delivery.command, finish);
  }
}

void FailoverCommands::RetryCommands() {
  for (const Delivery& delivery : std::exchange(retries_, {})) {
    Deliver(delivery);
  }
}

absl::StatusOr<Uid> FailoverCommands::UidOf(const std::string& node_id) const {
  if (node_id.empty() || node_id == deps_.self.node_id) {
    return deps_.self.uid;
  }
  for (const roster::NodeView& node : deps_.roster.View(uv::Loop::Now()).nodes) {
    if (node.node_id == node_id && !node.uid.empty() && !node.guest) {
      return node.uid;
    }
  }
  return NotFound("node \"" + node_id + "\" not found; `nodes list` shows the members");
}

void FailoverCommands::BeginTransfer(const std::string& actor, const v1::TransferLeadershipRequest& request,
                                     const admin::Reply<v1::TransferLeadershipResponse>& reply) {
  Switch asked;
  asked.target = request.node_id();
  asked.began = uv::Loop::Now();
  const Duration wait = request.timeout_ms() <= 0 ? kTransferWait : Duration::Millis(request.timeout_ms());
  asked.until = asked.began + std::min(wait, kTransferWaitMax);
  asked.reply = reply;
  v1::FailoverCommand command;
  command.set_action(v1::FailoverCommand::ACTION_TRANSFER);
  command.set_node_id(request.node_id());
  command.set_actor(actor);
  const auto done = [this, asked, first = LeaderToAsk().value_or("")](const absl::Status& status, const Uid& leader) {
    const bool elected_meanwhile =
        !leader.empty() && leader != first && NodeIdOf(deps_.self, deps_.links, leader) == asked.target;
    if (!status.ok() && !elected_meanwhile) {
      asked.reply(status);
      return;
    }
    switches_.emplace_back(asked).from = status.ok() ? leader : first;
    LookAtSwitches();
  };
  const Instant retry_until = std::min(asked.began + kSettledWithin, asked.until - Duration::Seconds(1));
  Deliver({"", std::move(command), retry_until, IsUnsettled, done});
}

void FailoverCommands::AnswerOperators() {
  LookAtSwitches();
  LookAtVoterChanges();
}

// A switchover is finished only when another node is active.
void FailoverCommands::LookAtSwitches() {
  if (switches_.empty()) {
    return;
  }
  const Instant now = uv::Loop::Now();
  const failover::FailoverView view = deps_.failover.View();
  const std::string leader = NodeIdOf(deps_.self, deps_.links, view.leader);
  std::erase_if(switches_, [&](const Switch& s) {
    const bool there = !view.leader.empty() && view.leader_active && view.leader != s.from;
    if (there && (s.target.empty() || s.target == leader)) {
      v1::TransferLeadershipResponse out;
      out.set_leader_id(leader);
      out.set_term(static_cast<int64_t>(view.term));
      out.set_took_ms((now - s.began).millis());
      s.reply(std::move(out));
      return true;
    }
    if (now >= s.until) {
      s.reply(FailedPrecondition(
          "leadership was released, but " + (s.target.empty() ? std::string("no node") : s.target) +
          " did not become active in time (leader now: " + (leader.empty() ? "none" : leader) +
          "); see `failover explain` for details"));
      return true;
    }
    return false;
  });
}

template <class Response>
void FailoverCommands::DrainOrNot(bool drain, const std::string& actor, const std::string& node_id,
                                  const admin::Reply<Response>& reply) {
  const verdicts::DrainFacts before = DrainFactsOf(deps_.self, deps_.role.ViewWithLeaves(), node_id);
  if (absl::Status status = drain ? absl::OkStatus() : verdicts::CheckUndrain(before); !status.ok()) {
    reply(std::move(status));
    return;
  }
  Response out;
  out.set_node_id(before.node_id);
  *out.mutable_result() = drain ? verdicts::DrainResult(before) : verdicts::UndrainResult(before);

  const absl::StatusOr<Uid> uid = UidOf(node_id);
  if (!uid.ok() && deps_.role.directory().Find(node_id) != nullptr) {
    reply(std::move(out));  // A leaf never leads, so there is nothing to change.
    return;
  }
  if (!uid.ok()) {
    reply(uid.status());
    return;
  }
  v1::FailoverCommand command;
  command.set_action(drain ? v1::FailoverCommand::ACTION_DRAIN : v1::FailoverCommand::ACTION_UNDRAIN);
  command.set_actor(actor);
  const auto done = [this, reply, drain, out, uid = *uid](const absl::Status& status, const Uid& leader) {
    if (!status.ok()) {
      reply(status);
    } else if (drain && uid == leader) {
      // The operator's next command needs the successor. The node is drained even if there is none in time.
      const Instant now = uv::Loop::Now();
      switches_.push_back({uid, "", now, now + kSettledWithin, [reply, out](const auto&) { reply(out); }});
      LookAtSwitches();
    } else {
      reply(out);
    }
  };
  Deliver({*uid, std::move(command), uv::Loop::Now() + kSettledWithin, IsUnsettled, done});
}

void FailoverCommands::BeginDrain(const std::string& actor, const std::string& node_id,
                                  const admin::Reply<v1::DrainNodeResponse>& reply) {
  DrainOrNot(true, actor, node_id, reply);
}

void FailoverCommands::BeginUndrain(const std::string& actor, const std::string& node_id,
                                    const admin::Reply<v1::UndrainNodeResponse>& reply) {
  DrainOrNot(false, actor, node_id, reply);
}

void FailoverCommands::LookAtVoterChanges() {
  if (voter_changes_.empty()) {
    return;
  }
  const Instant now = uv::Loop::Now();
  const failover::FailoverView view = deps_.failover.View();
  const auto votes = [&view](const std::string& node_id) {
    return std::any_of(view.config.slots.begin(), view.config.slots.end(),
                       [&](const auto& slot) { return slot.node_id == node_id && !slot.leaving; });
  };
  std::erase_if(voter_changes_, [&](const VoterChange& change) {
    const bool known = votes(change.pair[0]) == change.add && votes(change.pair[1]) == change.add;
    if (known || now >= change.until) {
      change.answer();
    }
    return known || now >= change.until;
  });
}

template <class Response>
void FailoverCommands::ChangeVoters(bool add, const std::string& actor, const std::vector<std::string>& pair,
                                    const admin::Reply<Response>& reply) {
  if (pair.size() != 2 || pair[0].empty() || pair[1].empty() || pair[0] == pair[1]) {
    reply(InvalidArgument("node_ids: must be two different nodes, so that the number of voters stays odd"));
    return;
  }
  const auto leaf = std::ranges::find_if(pair, [this](const auto& id) { return deps_.role.IsFixedLeaf(id); });
  if (add && leaf != pair.end()) {
    reply(FailedPrecondition("node \"" + *leaf + "\" has cluster.hub = never, and a leaf cannot vote"));
    return;
  }
  const bool promotes = add && std::ranges::count_if(pair, [this](auto& id) { return RequestPromotion(id); }) > 0;
  const Instant retry_until = uv::Loop::Now() + (promotes ? kPromotedWithin : kSettledWithin);
  v1::FailoverCommand command;
  command.set_action(add ? v1::FailoverCommand::ACTION_ADD_VOTERS : v1::FailoverCommand::ACTION_REMOVE_VOTERS);
  command.set_node_id(pair[0]);
  command.set_other_node_id(pair[1]);
  command.set_actor(actor);
  const auto done = [this, reply, add, pair](const absl::Status& status, const Uid&) {
    if (!status.ok()) {
      reply(status);
      return;
    }
    voter_changes_.push_back({add, pair, uv::Loop::Now() + kVotersKnownWithin, [this, reply] {
                                Response out;
                                deps_.list_voters(out.mutable_voters());
                                reply(std::move(out));
                              }});
    LookAtVoterChanges();
  };
  Deliver({"", std::move(command), retry_until, promotes ? AwaitsPromotion : IsUnsettled, done});
}

void FailoverCommands::BeginAddVoters(const std::string& actor, const v1::AddVotersRequest& request,
                                      const admin::Reply<v1::AddVotersResponse>& reply) {
  ChangeVoters(true, actor, {request.node_ids().begin(), request.node_ids().end()}, reply);
}

void FailoverCommands::BeginRemoveVoters(const std::string& actor, const v1::RemoveVotersRequest& request,
                                         const admin::Reply<v1::RemoveVotersResponse>& reply) {
  ChangeVoters(false, actor, {request.node_ids().begin(), request.node_ids().end()}, reply);
}

absl::StatusOr<v1::UnsafeRecoverResponse> FailoverCommands::Recover(const std::string& actor,
                                                                    const v1::UnsafeRecoverRequest& request) {
  if (deps_.roster.cluster_id().empty() || request.cluster_id() != deps_.roster.cluster_id()) {
    return InvalidArgument("cluster_id: does not match this node's cluster, \"" + deps_.roster.cluster_id() +
                           "\"; enter that id to confirm");
  }
  if (deps_.role.leaf()) {
    return FailedPrecondition("this node is a leaf and cannot vote; run the command on a hub");
  }
  const absl::Status status = deps_.failover.UnsafeRecover();
  deps_.events.Tell(
      /*warning=*/true, "voters_unsafe_recover",
      "voters unsafe-recover by " + actor +
          (status.ok() ? ": this node is the only voter now" : " rejected: " + std::string(status.message())));
  AURORA_RETURN_IF_ERROR(status);
  v1::UnsafeRecoverResponse out;
  deps_.list_voters(out.mutable_voters());
  return out;
}

}  // namespace aurora::cluster
