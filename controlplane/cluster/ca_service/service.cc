#include "controlplane/cluster/ca_service/service.h"

#include <memory>
#include <utility>
#include <vector>

#include "controlplane/cluster/ca_keeper/settings.h"
#include "controlplane/cluster/enrollment/invitations.h"
#include "controlplane/cluster/enrollment/renewal.h"
#include "controlplane/gossip/driver/address.h"
#include "controlplane/gossip/wire/address.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::enrollment {
namespace {

using admin::Reply;

// A hub receives the CA's key a moment after it has joined. An invitation waits for it, with one retry per second.
constexpr int kInviteRetries = 6;
constexpr size_t kRequestIdBytesMax = 128;
constexpr size_t kRequestIdsKept = 256;

absl::StatusOr<std::unique_ptr<Keeper>> OpenKeeper(const config::Config& config, int64_t now_s) {
  if (!config::HasOwnCa(config)) {
    return NotFound("there are no invitations, because this node's certificate is not from the cluster's own CA");
  }
  absl::StatusOr<Enrolled> enrolled = ReadEnrolled(config::ClusterDir(config.storage.state_dir));
  if (!enrolled.ok()) {
    return FailedPrecondition(std::string(Std(enrolled.status().message())) +
                              ", so this node cannot renew its certificate: " + kHowToReturn);
  }
  return std::make_unique<Keeper>(config, *std::move(enrolled), now_s);
}

Member MemberOf(const v1::ClusterNode& node) {
  Member member{node.node_id(), Member::Status::kGone, node.role() != "leaf" && node.role() != "guest",
                node.gossip_addr()};
  if (node.status() == "alive") {
    member.status = Member::Status::kAlive;
  } else if (node.status() == "suspect") {
    member.status = Member::Status::kSuspect;
  }
  return member;
}

// A listener on 0.0.0.0 takes no IPv6 connections.
std::vector<std::string> ReachableIps(const std::string& bind_addr) {
  const size_t size_max = gossipwire::ParseIp(bind_addr).value_or("").size();
  std::vector<std::string> ips;
  for (const std::string& ip : gossip::LocalIps()) {
    if (ip.size() <= size_max && !gossip::IsLoopback(ip) && !gossip::IsLinkLocal(ip)) {
      ips.push_back(gossipwire::FormatIp(ip));
    }
  }
  return ips;
}

v1::CreateInvitationResponse ResponseWith(const Instructions& instructions) {
  v1::CreateInvitationResponse response;
  response.mutable_steps()->Add(instructions.steps.begin(), instructions.steps.end());
  response.set_command(instructions.command);
  response.set_service_command(instructions.service_command);
  return response;
}

bool HasNoInvitations(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsUnimplemented(status);
}

// A hub that has not responded may be the issuer, and the caller must not take the invitation for gone.
absl::StatusOr<v1::RevokeInvitationResponse> RevokedByIssuer(const peers::Responses& responses,
                                                             absl::Status otherwise) {
  for (const auto& [node_id, bytes] : responses) {
    if (bytes.ok() || absl::IsFailedPrecondition(bytes.status())) {
      return peers::kRevokeInvitation.Decode(bytes);
    }
    if (!HasNoInvitations(bytes.status())) {
      otherwise = WithContext("the invitation is not revoked, and its issuer may be " + node_id, bytes.status());
    }
  }
  return otherwise;
}

}  // namespace

Service::Service(uv::Loop& loop, uv::Mailbox& mailbox, cluster::Cluster& cluster, const admin::Deps& deps)
    : cluster_(cluster),
      config_(*deps.config),
      store_(*deps.store),
      unix_ms_(deps.unix_ms),
      has_own_ca_(config::HasOwnCa(config_)),
      keeper_(OpenKeeper(config_, Now())),
      port_(loop, mailbox, config_.cluster, std::bind_front(&Service::Redeem, this)),
      second_(loop, [this] { Tick(); }) {
  if (!keeper_.ok()) {
    SetProblem(has_own_ca_ ? std::string(Std(keeper_.status().message())) : "");
  } else if (const int64_t last_expiry = LastExpiry(keeper().record()); last_expiry > Now()) {
    port_.OpenUntil(last_expiry).IgnoreError();  // Tick tries again.
  }
}

void Service::Start(peers::Dispatcher& calls) {
  second_.StartRepeating(Duration::Seconds(1));
  calls.Handle(peers::kSyncEnrollment, std::bind_front(&Service::OnSync, this));
  calls.Handle(peers::kListInvitations, [this](peers::Empty, const Reply<v1::ListInvitationsResponse>& reply) {
    OnKeeper(reply, [this, reply] { reply(ListHere()); });
  });
  calls.Handle(peers::kRevokeInvitation,
               [this](const v1::RevokeInvitationRequest& request, const Reply<v1::RevokeInvitationResponse>& reply) {
                 OnKeeper(reply, [this, id = request.id(), reply] { reply(RevokeHere(id)); });
               });
}

void Service::OnKeeper(const Fail& fail, std::function<void()> task) {
  if (!keeper_.ok()) {
    fail(keeper_.status());
    return;
  }

  service::Executor::Task guarded = [fail, task = std::move(task)](bool run) {
    if (run) {
      task();
    } else {
      fail(Unavailable("the node is stopping or overloaded; try again"));
    }
  };
  if (!worker_.Post(guarded)) {
    guarded(/*run=*/false);
  }
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): The analyzer loses a std::function that a lambda captures.
void Service::WithView(const Fail& fail, std::function<void(const View&)> task) {
  cluster_.Nodes([this, fail, task = std::move(task)](const absl::StatusOr<v1::ListNodesResponse>& listed) {
    if (!listed.ok() || stopped_) {
      fail(Unavailable("the node is stopping or overloaded; try again"));
      return;
    }

    View view{Now(), cluster_.ClusterId(), cluster_.IsLeaf(), {}, cluster_.GossipKeyring()};
    for (const v1::ClusterNode& node : listed->nodes()) {
      view.members.push_back(MemberOf(node));
    }
    task(view);
  });
}

void Service::OnKeeperWithView(const Fail& fail, std::function<void(const View&)> task) {
  WithView(fail,
           [this, fail, task = std::move(task)](const View& view) { OnKeeper(fail, [task, view] { task(view); }); });
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

void Service::Stop() {
  stopped_ = true;
  second_.Stop();
  worker_.Stop();
  for (const InviteCall& call : std::exchange(awaiting_ca_key_, {})) {
    call.reply(Unavailable("the node is stopping; try again"));
  }
}

// ---- Invitations

void Service::Invite(const std::string& actor, const v1::CreateInvitationRequest& request,
                     Reply<v1::CreateInvitationResponse> reply) {
  const absl::StatusOr<int64_t> valid_s = ValidSeconds(request.valid_seconds());
  if (!valid_s.ok()) {
    reply(valid_s.status());
    return;
  }
  if (request.request_id().size() > kRequestIdBytesMax) {
    reply(InvalidArgument("request_id: is longer than " + std::to_string(kRequestIdBytesMax) + " bytes"));
    return;
  }

  TryInvite({actor, request.address(), request.request_id(), *valid_s, AddingWarnings(std::move(reply))});
}

void Service::TryInvite(const InviteCall& call) {
  WithView(call.reply, [this, call](const View& view) {
    if (view.cluster_id.empty()) {
      call.reply(FailedPrecondition("this node has not joined a cluster yet; see `status` for the reason"));
    } else if (!has_own_ca_) {
      call.reply(ResponseWith(InstructionsByHand(config_, SeedsFor({}, view.members, ""), !view.gossip_keys.empty())));
    } else if (const absl::Status opened = port_.OpenUntil(view.now_s + call.valid_s); !opened.ok()) {
      call.reply(opened);
    } else {
      OnKeeper(call.reply, [this, view, call] {
        if (!view.is_leaf && keeper().record().encrypted_ca_key().empty() && call.retries < kInviteRetries) {
          WithView(call.reply, [this, call](const View&) { awaiting_ca_key_.push_back(call); });
        } else {
          call.reply(InviteHere(view, call));
        }
      });
    }
  });
}

absl::StatusOr<v1::CreateInvitationResponse> Service::InviteHere(View view, const InviteCall& call) {
  for (const auto& [request_id, invitation] : invited_) {
    if (request_id == call.request_id) {
      return AlreadyExists("this request has already created the invitation " + invitation +
                           ", whose text is shown only once; revoke it, and create another");
    }
  }

  view.local_ips = ReachableIps(config_.cluster.sync_bind_addr);
  AURORA_ASSIGN_OR_RETURN(const v1::InvitationToken token,
                          keeper().Invite(view, call.actor, call.valid_s, call.address));
  const std::string text = FormatInvitation(token);
  v1::CreateInvitationResponse response = ResponseWith(InstructionsWithInvitation(config_, text));
  response.set_token(text);
  *response.mutable_invitation() = InfoOf(*keeper().record().invitations().rbegin());

  if (!call.request_id.empty()) {
    invited_.emplace_front(call.request_id, response.invitation().id());
    invited_.resize(std::min(invited_.size(), kRequestIdsKept));
  }
  return response;
}

Reply<v1::CreateInvitationResponse> Service::AddingWarnings(Reply<v1::CreateInvitationResponse> reply) {
  return [this, reply = std::move(reply)](absl::StatusOr<v1::CreateInvitationResponse> response) {
    if (!response.ok()) {
      reply(response.status());
      return;
    }

    const auto stored = std::make_shared<std::set<std::string>>();
    const auto find_stored = [this, stored](store::Reader& reader) {
      for (const config::ProviderConfig& provider : config_.providers) {
        if (const auto row = reader.Get(schema::kProvider, provider.name); row.ok() && row->resolved.has_value()) {
          stored->insert(provider.name);
        }
      }
      return absl::OkStatus();
    };
    store_.Read(find_stored, [this, stored, reply, created = *std::move(response)](const absl::Status&) mutable {
      for (const std::string& warning : WarningsForNewNode(config_, *stored)) {
        created.add_warnings(warning);
      }
      reply(std::move(created));
    });
  };
}

v1::InvitationInfo Service::InfoOf(const v1::IssuedInvitation& invitation) const {
  v1::InvitationInfo info;
  info.set_id(IdOf(invitation));
  info.set_state(NameOf(StateOf(invitation, Now())));
  info.set_issuer(config_.cluster.node_id);
  info.set_created_by(invitation.created_by());
  info.mutable_created_at()->set_seconds(invitation.created_s());
  info.mutable_expires_at()->set_seconds(invitation.expires_s());
  info.set_used_by(invitation.used_by());
  return info;
}

v1::ListInvitationsResponse Service::ListHere() const {
  v1::ListInvitationsResponse response;
  for (const v1::IssuedInvitation& invitation : keeper().record().invitations()) {
    *response.add_invitations() = InfoOf(invitation);
  }
  return response;
}

// Leaves are called too, because an issuer may have become one.
void Service::List(Reply<v1::ListInvitationsResponse> reply) {
  if (!has_own_ca_) {
    reply(v1::ListInvitationsResponse());
    return;
  }

  OnKeeper(reply, [this, reply] {
    cluster_.CallNodes("", peers::kListInvitations, {},
                       [reply, all = ListHere()](const peers::Responses& responses) mutable {
                         for (const auto& [node_id, bytes] : responses) {
                           if (const auto part = peers::kListInvitations.Decode(bytes); part.ok()) {
                             all.MergeFrom(*part);
                           } else if (!HasNoInvitations(part.status())) {
                             all.add_warnings(node_id + " has not responded, so its invitations are missing");
                           }
                         }
                         reply(std::move(all));
                       });
  });
}

absl::StatusOr<v1::RevokeInvitationResponse> Service::RevokeHere(const std::string& id) {
  AURORA_ASSIGN_OR_RETURN(const v1::IssuedInvitation revoked, keeper().Revoke(id));
  v1::RevokeInvitationResponse response;
  *response.mutable_invitation() = InfoOf(revoked);
  return response;
}

void Service::Revoke(const v1::RevokeInvitationRequest& request, Reply<v1::RevokeInvitationResponse> reply) {
  OnKeeper(reply, [this, request, reply] {
    const auto here = RevokeHere(request.id());
    if (!absl::IsNotFound(here.status())) {
      reply(here);
      return;
    }
    cluster_.CallNodes("", peers::kRevokeInvitation, request, [reply, here](const peers::Responses& responses) {
      reply(RevokedByIssuer(responses, here.status()));
    });
  });
}

void Service::Redeem(const v1::JoinRequest& request, const std::string& ip, const Reply<v1::JoinGrant>& reply) {
  OnKeeperWithView(reply, [this, request, ip, reply](const View& view) {
    absl::StatusOr<v1::JoinGrant> grant = keeper().Redeem(view, request);
    if (!grant.ok()) {
      // Any host that reaches the port can cause this line, so it is written at most once a second.
      if (std::exchange(last_rejection_s_, view.now_s) != view.now_s) {
        log::Warn("a node was not admitted", {{"address", ip}, {"why", grant.status()}});
      }
      reply(grant.status());
      return;
    }
    grant->set_caller_ip(ip);
    cluster_.CallGroup(peers::Group::kHubs, peers::kSyncEnrollment, keeper().AllNodes(),
                       [](const peers::Responses&) {});

    v1::InvitationToken token;
    token.set_secret(request.secret());
    store_.AppendAudit({.actor = "node " + grant->node_id(),
                        .action = "redeem",
                        .kind = "Invitation",
                        .id = IdOf(token),
                        .address = ip},
                       [reply, grant](const absl::Status&) { reply(grant); });
  });
}

// ---- Renewal and removal

Reply<v1::RemoveNodeResponse> Service::EndingRenewals(const std::string& node_id, Reply<v1::RemoveNodeResponse> reply) {
  return [this, node_id, reply = std::move(reply)](const absl::StatusOr<v1::RemoveNodeResponse>& of_roster) {
    // The roster forgets a node after a day at most, long before its certificate ends.
    const bool is_gone = of_roster.ok() || absl::IsNotFound(of_roster.status());
    if (!has_own_ca_ || !is_gone) {
      reply(of_roster);
      return;
    }

    OnKeeper(reply, [this, node_id, reply, of_roster] {
      const absl::StatusOr<bool> found = keeper().Remove(node_id);
      if (!found.value_or(false)) {
        reply(found.ok() ? of_roster : found.status());
        return;
      }
      cluster_.CallGroup(peers::Group::kHubs, peers::kSyncEnrollment, keeper().AllNodes(),
                         [reply](const peers::Responses&) { reply(v1::RemoveNodeResponse()); });
    });
  };
}

void Service::Tick() {
  port_.Tick(Now());
  for (InviteCall& call : std::exchange(awaiting_ca_key_, {})) {
    ++call.retries;
    TryInvite(call);
  }
  if (!is_member_ && !cluster_.ClusterId().empty()) {
    is_member_ = true;
    worker_.PostOrDrop(
        [this] { config::DeleteFile(config::ClusterDir(config_.storage.state_dir).bootstrap_mark).IgnoreError(); });
  }
  if (keeper_.ok() && !round_runs_.exchange(true)) {
    OnKeeper([this](const absl::Status&) { round_runs_ = false; }, [this] { BeginRound(); });
  }
}

void Service::BeginRound() {
  const std::optional<v1::EnrollmentSync> request = keeper().BeginRound(cluster_.IsLeaf(), Now());
  if (!request.has_value()) {
    round_runs_ = false;
    return;
  }

  cluster_.CallGroup(peers::Group::kHubs, peers::kSyncEnrollment, *request, [this](const peers::Responses& responses) {
    if (!stopped_) {
      OnKeeperWithView([this](const absl::Status&) { round_runs_ = false; },
                       [this, responses](const View& view) { EndRound(view, responses); });
    }
  });
}

void Service::EndRound(const View& view, const peers::Responses& responses) {
  std::vector<v1::EnrollmentSync> decoded;
  for (const auto& [node_id, bytes] : responses) {
    if (auto response = peers::kSyncEnrollment.Decode(bytes); response.ok()) {
      decoded.push_back(*std::move(response));
    }
  }

  const absl::Status stored = keeper().EndRound(view, decoded);
  SetProblem(stored.ok() ? keeper().Problem(view.now_s) : std::string(Std(stored.message())));
  round_runs_ = false;
}

void Service::OnSync(const v1::EnrollmentSync& request, const Reply<v1::EnrollmentSync>& reply) {
  OnKeeper(reply, [this, request, reply] { reply(keeper().Respond(request, Now())); });
  if (request.needs_ca_key().empty()) {
    return;
  }

  // A call does not prove which node has made it, so the key travels in a call of its own to the node of that id.
  OnKeeperWithView([](const absl::Status&) {},
                   [this, node_id = request.needs_ca_key()](const View& view) {
                     if (const auto with_key = keeper().CaKeyFor(view, node_id); with_key.has_value()) {
                       cluster_.CallNodes(node_id, peers::kSyncEnrollment, *with_key, [](const peers::Responses&) {});
                     }
                   });
}

void Service::SetProblem(const std::string& problem) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(problem_, problem) != problem && !problem.empty()) {
    log::Error(problem, {{"event", "certificate_not_renewed"}});
    store_.AppendEvent("critical", "certificate_not_renewed", problem);
  }
}

std::vector<std::string> Service::WithOwnProblem(std::vector<std::string> problems) const {
  const std::lock_guard lock(mutex_);
  if (!problem_.empty()) {
    problems.push_back(problem_);
  }
  return problems;
}

}  // namespace aurora::enrollment
