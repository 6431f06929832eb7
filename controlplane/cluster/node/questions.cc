// ClusterImpl, questions between nodes: who is asked and by which route, and the questions that hubs answer for
// leaves. Source: docs/protocols/hubs.md#questions.
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "aurora/v1/hubs.pb.h"
#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/impl.h"
#include "shared/crypto/seal.h"

namespace aurora::cluster {
namespace {

using Answer = absl::StatusOr<std::string>;
using Respond = sync::PeerQuestions::Respond;

constexpr std::string_view kLeavesEnforce = "LeavesEnforce";
constexpr std::string_view kPropagation = "Propagation";
constexpr std::string_view kCallAad = "aurora leaf call";
constexpr std::string_view kResponseAad = "aurora leaf call response";
constexpr size_t kUidChars = 32;
constexpr Duration kHubResponds = Duration::Seconds(2);
constexpr Duration kLeafEnforces = Duration::Seconds(2);
constexpr Duration kCallWithin = Duration::Seconds(600);  // a call ends earlier when the hub's stream does

Answer Decrypted(const crypto::Secret& key, std::string_view sealed, std::string_view aad) {
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret plain, crypto::Open(key.Reveal(), sealed, aad));
  return std::string(plain.Reveal());
}

template <class Message>
ClusterImpl::ClusterReply<Message> Encoding(Respond respond) {
  return [respond = std::move(respond)](const absl::StatusOr<Message>& message) mutable {
    respond(message.ok() ? Answer(message->SerializeAsString()) : message.status());
  };
}

}  // namespace

void ClusterImpl::OpenQuestions() {
  Router::Deps router;
  router.questions = &sync_->questions();
  router.node_id = settings_.node_id;
  router.next_hop = [this](const std::string& node_id) { return NextHop(node_id); };
  router.answerer = [this](const std::string& method, const std::string& request, Respond respond) {
    OnRoutedQuestion(method, request, std::move(respond));
  };
  router_ = std::make_unique<Router>(std::move(router));

  LeafWaits::Deps waits;
  waits.directory = &directory_;
  waits.hub_id = [this](const std::string& uid) {
    return uid == deps_.node_uid || sync_->links().up(uid) ? NodeIdOf(uid) : "";
  };
  waits.ask = [this](const std::string& hub_id, const std::string& request, Respond done) {
    Respond later = [later = sync_->later(), done = std::make_shared<Respond>(std::move(done))](const Answer& answer) {
      later([done, answer] { (*done)(answer); });
    };
    if (hub_id == settings_.node_id) {
      OnRowQuestion(true, request, std::move(later));
    } else {
      router_->Ask(hub_id, std::string(kLeavesEnforce), request, kHubResponds, std::move(later));
    }
  };
  leaf_waits_ = std::make_unique<LeafWaits>(*deps_.loop, std::move(waits));
}

void ClusterImpl::SetAnswerer(admin::PeerAnswerer answerer) {
  answerer_ = std::move(answerer);
  sync_->questions().SetAnswerer([this](const std::string& method, const std::string& request, Respond respond) {
    if (method == sync::PeerQuestions::kRouted) {
      router_->OnQuestion(request, std::move(respond));
    } else {
      answerer_(method, request, std::move(respond));
    }
  });
}

std::optional<sync::SyncVerify::Other> ClusterImpl::NextHop(const std::string& node_id) const {
  std::vector<const streams::PeerState*> ways;
  for (const streams::PeerState* peer : links_->Peers()) {
    if (peer->up && peer->node_id == node_id) {
      ways.push_back(peer);
    }
  }
  if (leaf_) {
    std::ranges::copy(CaughtUpHubs(), std::back_inserter(ways));
  } else if (const hubs::Directory::Entry* leaf = directory_.Find(node_id); leaf != nullptr) {
    for (const std::string& uid : leaf->hubs) {
      ways.push_back(links_->Find(uid));
    }
  }
  for (const streams::PeerState* peer : ways) {
    if (peer != nullptr && sync_->links().up(peer->uid)) {
      return sync::SyncVerify::Other{peer->uid, peer->node_id, true};
    }
  }
  return std::nullopt;
}

// The nodes of the group that are no members of this node's replication, and so are asked through the router.
std::vector<std::string> ClusterImpl::RoutedNodes(Group group, const std::string& node_id) const {
  std::vector<std::string> ids;
  if (leaf_ && group != Group::kNeighbors) {
    for (const hubs::Node& node : std::span(nodes_).subspan(1)) {
      if (node.member && (group == Group::kAll || !node.leaf)) {
        ids.push_back(node.node_id);
      }
    }
  } else if (group != Group::kHubs) {
    for (const auto& [id, entry] : directory_.entries()) {
      if (group == Group::kAll ? entry.IsMember() : entry.hubs.contains(deps_.node_uid)) {
        ids.push_back(id);
      }
    }
  }
  std::erase_if(ids, [&](const std::string& id) { return !node_id.empty() && id != node_id; });
  return ids;
}

void ClusterImpl::Ask(Group group, const std::string& node_id, const std::string& method, const std::string& request,
                      Duration within, absl::AnyInvocable<void(admin::PeerAnswers)> done) {
  const auto ask = [this, group, node_id, method, request, within](auto shared) {
    std::vector<std::string> routed = RoutedNodes(group, node_id);
    // Both parts run at the same time; the one that ends second replies.
    const auto join = [shared, first = std::make_shared<std::optional<admin::PeerAnswers>>()](admin::PeerAnswers part) {
      if (!first->has_value()) {
        *first = std::move(part);
        return;
      }
      std::ranges::move(**first, std::back_inserter(part));
      (*shared)(std::move(part));
    };
    if (leaf_) {
      join({});
    } else {
      // A node that is changing its role may be in both lists, and its usage must count once.
      if (sync_->core() != nullptr) {
        for (const replication::Member& hub : sync_->core()->Members()) {
          std::erase(routed, hub.node_id);
        }
      }
      sync_->questions().Ask(node_id, method, request, within, join);
    }
    router_->AskEach(routed, method, request, within, join);
  };
  OnLoopLater<admin::PeerAnswers>(
      [done = std::move(done)](absl::StatusOr<admin::PeerAnswers> answers) mutable {
        done(answers.ok() ? *std::move(answers) : admin::PeerAnswers());
      },
      ask);
}

void ClusterImpl::AskOwnHub(const std::string& method, const std::string& request, Duration within, Respond done) {
  const std::vector<const streams::PeerState*> hubs = CaughtUpHubs();
  if (hubs.empty()) {
    done(Unavailable(LeafProblem()));
  } else {
    router_->Ask(hubs.front()->node_id, method, request, within, std::move(done));
  }
}

void ClusterImpl::CallHub(const std::string& call, ClusterReply<std::string> reply) {
  OnLoopLater(std::move(reply), [this, call](auto shared) {
    const std::vector<const streams::PeerState*> hubs = leaf_ ? CaughtUpHubs() : decltype(CaughtUpHubs())();
    if (hubs.empty()) {
      (*shared)(Unavailable("this node is a leaf and is connected to no hub; try again, or call a hub"));
      return;
    }
    const crypto::Secret key = hubs.front()->introduction.session;
    const Answer sealed = crypto::Seal(key.Reveal(), call, kCallAad);
    if (!sealed.ok()) {
      (*shared)(sealed.status());
      return;
    }
    const std::string hub_id = hubs.front()->node_id;
    router_->Ask(hub_id, std::string(admin::kLeafCall), deps_.node_uid + *sealed, kCallWithin,
                 [shared, key, hub_id](const Answer& answer) {
                   (*shared)(answer.ok()                            ? Decrypted(key, *answer, kResponseAad)
                             : absl::IsUnavailable(answer.status()) ? WithContext("hub " + hub_id, answer.status())
                                                                    : answer.status());
                 });
  });
}

void ClusterImpl::OnRoutedQuestion(const std::string& method, const std::string& request, Respond respond) {
  const bool for_hubs = method == admin::kLeafCall || method == kLeavesEnforce || method == kPropagation ||
                        method == kNodesQuestion || method == kStatusQuestion;
  if (method == kPromoteQuestion) {
    promotion_requested_ = leaf_ && settings_.hub != config::HubChoice::kNever;
    respond(std::string());
  } else if (!for_hubs) {
    answerer_(method, request, std::move(respond));
  } else if (leaf_) {
    respond(Unavailable("it is no longer a hub; try again"));
  } else if (method == admin::kLeafCall) {
    OnLeafCall(request, std::move(respond));
  } else if (method == kNodesQuestion) {
    Nodes(Encoding<v1::ListNodesResponse>(std::move(respond)));
  } else if (method == kStatusQuestion) {
    Status(Encoding<v1::GetClusterStatusResponse>(std::move(respond)));
  } else {
    OnRowQuestion(method == kLeavesEnforce, request, std::move(respond));
  }
}

// The response waits for the leaf, so that a write is in effect on the node that was called, as it is on a hub.
void ClusterImpl::OnLeafCall(const std::string& request, Respond respond) {
  const std::string uid = request.substr(0, kUidChars);
  const streams::PeerState* const leaf = links_->Find(uid);
  const crypto::Secret key = leaf == nullptr ? crypto::Secret() : leaf->introduction.session;
  const Answer call = Decrypted(key, std::string_view(request).substr(uid.size()), kCallAad);
  if (!call.ok()) {
    respond(Unavailable("its stream to this node has changed; try again"));
    return;
  }
  auto shared = std::make_shared<Respond>(std::move(respond));
  const auto later = sync_->later();
  answerer_(std::string(admin::kLeafCall), *call, [this, later, uid, key, shared](const Answer& plain) {
    later([this, uid, shared, answer = plain.ok() ? crypto::Seal(key.Reveal(), *plain, kResponseAad) : plain] {
      sync_->AwaitPeer(uid, kLeafEnforces, [shared, answer] { (*shared)(answer); });
    });
  });
}

void ClusterImpl::OnRowQuestion(bool own_leaves, const std::string& request, Respond respond) {
  v1::RowQuestion question;
  if (!question.ParseFromString(request) || question.kind().empty()) {
    respond(InvalidArgument("the question names no row"));
    return;
  }
  replication::RowRef row{question.kind(), question.id()};
  const Duration timeout = Duration::Millis(question.timeout_ms());
  auto shared = std::make_shared<Respond>(std::move(respond));
  if (!own_leaves) {
    Report(std::move(row), timeout, [shared](const v1::Propagation& all) { (*shared)(all.SerializeAsString()); });
    return;
  }
  sync_->ReportLeaves(std::move(row), timeout, [shared](const replication::WaitReport& report) {
    v1::EnforcingLeaves leaves;
    for (const replication::Member& leaf : report.enforced) {
      leaves.add_enforced(leaf.uid);
    }
    for (const replication::Member& leaf : report.not_serving) {
      leaves.add_not_serving(leaf.uid);
    }
    (*shared)(leaves.SerializeAsString());
  });
}

void ClusterImpl::Report(replication::RowRef row, Duration timeout, std::function<void(v1::Propagation)> done) {
  const Instant until = timeout > Duration() ? uv::Loop::Now() + timeout : Instant();
  sync_->Report(row, timeout, [this, row, until, done = std::move(done)](v1::Propagation hubs) {
    if (leaving_ || (!leaf_ && directory_.entries().empty())) {
      done(std::move(hubs));
      return;
    }
    sync_->later()([this, row, until, done, hubs = std::move(hubs)] {
      leaf_ ? ReportThroughHub(row, until, hubs, done) : leaf_waits_->Add(row, until, hubs, done);
    });
  });
}

// A leaf writes only the owners of stored objects. Once its hubs have the row, one of them waits for all others.
void ClusterImpl::ReportThroughHub(const replication::RowRef& row, Instant until, v1::Propagation own,
                                   const std::function<void(v1::Propagation)>& done) {
  const Duration left = until - uv::Loop::Now();
  own.add_pending("other nodes");
  if (left <= Duration() || own.pending_size() > 1 || !own.unreachable().empty()) {
    done(std::move(own));
    return;
  }
  v1::RowQuestion question;
  question.set_kind(row.kind);
  question.set_id(row.id);
  question.set_timeout_ms(static_cast<uint32_t>(left.millis()));
  AskOwnHub(std::string(kPropagation), question.SerializeAsString(), left + kHubResponds,
            [own = std::move(own), done](const Answer& answer) {
              v1::Propagation all;
              done(answer.ok() && all.ParseFromString(*answer) ? all : own);
            });
}

}  // namespace aurora::cluster
