#include "controlplane/cluster/node/rotation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "shared/base/status.h"
#include "shared/rolepage/boottime.h"

namespace aurora::cluster {
namespace {

using rolepage::CordonScope;

constexpr Duration kRotationPoll = Duration::Millis(100);
constexpr Duration kCalmReview = Duration::Seconds(1);
// Nodes that are cordoned at the same moment hear of each other within this time, before either leaves the balancer.
constexpr Duration kCordonAnnouncement = Duration::Seconds(1);
constexpr Duration kCordonShowsWithin = Duration::Seconds(2);
constexpr uint64_t kCordonLastsNs = 3'000'000'000;
// A failover or a restart of this process must not cut the calls of a long drain.
constexpr uint64_t kOthersServeLastsNs = 15'000'000'000;

}  // namespace

Rotation::Rotation(NodeContext& node, HubRole& role, RosterDriver& roster_driver, Questions& questions)
    : node_(node), role_(role), roster_driver_(roster_driver), questions_(questions), poll_(*node.deps.loop, [this] {
        Poll();
      }) {}

void Rotation::Start() {
  if (node_.Exclusive()) {
    SetCordon(CordonScope::kNone);  // the control plane before this one may have run in another mode
  }
  poll_.StartRepeating(kRotationPoll);
}

template <class Request, class Response>
void Rotation::PassOn(const peers::Call<Request, Response>& call, const Request& request,
                      const admin::Reply<Response>& reply) {
  const roster::ClusterView view = role_.ViewWithLeaves();
  const auto node = std::ranges::find(view.nodes, request.node_id(), &roster::NodeView::node_id);
  if (node == view.nodes.end()) {
    reply(NotFound("node_id: \"" + request.node_id().substr(0, 100) + "\" is not a member"));
    return;
  }

  auto done = [reply, name = "node " + node->node_id](const absl::StatusOr<std::string>& bytes) {
    Response response;
    if (absl::IsUnimplemented(bytes.status())) {
      reply(FailedPrecondition(name + " runs a version before 0.5.0, which has no cordons: upgrade it, or stop it " +
                               "with SIGTERM to move its traffic"));
    } else if (!bytes.ok()) {
      reply(absl::IsUnavailable(bytes.status()) ? WithContext(name, bytes.status()) : bytes.status());
    } else if (!response.ParseFromString(*bytes)) {
      reply(Internal("the response of " + name + " is malformed"));
    } else {
      reply(std::move(response));
    }
  };
  questions_.router().Ask(node->node_id, call.name, request.SerializeAsString(), call.timeout, std::move(done));
}

void Rotation::Cordon(const v1::CordonNodeRequest& request, const admin::Reply<v1::CordonNodeResponse>& reply) {
  if (node_.Exclusive()) {
    reply(FailedPrecondition("in active_passive, traffic follows the active node: use `nodes drain` to move it"));
    return;
  }
  if (!IsSelf(request.node_id())) {
    PassOn(peers::kCordon, request, reply);
    return;
  }
  if (!node_.deps.page->DataPlaneAlive()) {
    reply(FailedPrecondition(node_.settings.node_id + " has no running data plane, so it takes no traffic"));
    return;
  }

  const CordonScope scope = request.any_region() ? CordonScope::kAnyRegion : CordonScope::kRegion;
  const roster::ClusterView view = WithoutSickNodes(role_.ViewWithLeaves());
  if (absl::Status status = CheckSubstitute(ReadyNodes(view), scope); !status.ok()) {
    reply(std::move(status));
    return;
  }

  const bool is_new = node_.deps.page->cordon() == CordonScope::kNone;
  announced_until_ = std::max(announced_until_, uv::Loop::Now() + (is_new ? kCordonAnnouncement : Duration()));
  waiting_.push_back(reply);
  SetCordon(scope);
}

void Rotation::Uncordon(const v1::UncordonNodeRequest& request, const admin::Reply<v1::UncordonNodeResponse>& reply) {
  if (!IsSelf(request.node_id())) {
    PassOn(peers::kUncordon, request, reply);
    return;
  }

  if (node_.deps.page->cordon() != CordonScope::kNone) {
    node_.Tell(/*warning=*/false, "node_uncordoned", "this node takes traffic again");
  }
  FinishCordons(FailedPrecondition(node_.settings.node_id + " was uncordoned meanwhile"));

  v1::UncordonNodeResponse response;
  response.set_node_id(node_.settings.node_id);
  reply(std::move(response));
}

void Rotation::SetCordon(CordonScope scope) {
  node_.deps.page->SetCordon(scope);
  if (scope == CordonScope::kNone) {
    node_.deps.page->SetCordonUntil(0);
  }
  review_at_ = Instant();
  if (!node_.leaving) {
    roster_driver_.TellLocal();
  }
}

roster::ClusterView Rotation::WithoutSickNodes(roster::ClusterView view) const {
  // A problem that all nodes have must not prevent their maintenance.
  const bool self_is_well = node_.roster->Heartbeat().problem.empty();
  for (roster::NodeView& node : view.nodes) {
    const streams::PeerState* const peer = node_.links->Find(node.uid);
    if (node.self) {
      node.unready |= !node_.reach.faults().empty();
    } else if (peer != nullptr && peer->up && peer->heartbeat != nullptr) {
      node.unready |=
          !peer->heartbeat->provider_faults().empty() || (self_is_well && !peer->heartbeat->problem().empty());
    } else if (const hubs::Directory::Entry* const entry = role_.directory().Find(node.node_id); entry != nullptr) {
      node.unready |= !entry->leaf.provider_faults.empty() || (self_is_well && !entry->leaf.problem.empty());
    }
  }
  return view;
}

std::vector<roster::ReadyNode> Rotation::ReadyNodes(const roster::ClusterView& view) const {
  std::vector<roster::ReadyNode> ready;
  for (const roster::NodeView& node : view.nodes) {
    // A hub that was killed stays alive in the view for some seconds, but its stream ends at once.
    const streams::PeerState* const peer = node_.links->Find(node.uid);
    const bool linked = peer != nullptr && peer->up;
    if (roster::IsReady(node) && (linked || node.self || node.role == "leaf")) {
      ready.push_back({node.node_id, node.region, node.cordoned});
    }

    // A leaf sees only its hubs, and learns of the other nodes from them.
    const bool is_own_hub = role_.leaf() && linked && node.status == roster::Status::kAlive;
    if (is_own_hub && peer->heartbeat != nullptr) {
      for (const v1::ReadyNode& other : peer->heartbeat->ready_nodes()) {
        ready.push_back({other.node_id(), other.region(), other.cordoned()});
      }
    }
  }
  return ready;
}

absl::Status Rotation::CheckSubstitute(const std::vector<roster::ReadyNode>& ready, CordonScope scope) const {
  const std::string& self = node_.settings.node_id;
  if (!roster::HasSubstitute(ready, self, std::nullopt)) {
    return FailedPrecondition(self + " cannot be cordoned: no other node is ready, healthy and uncordoned");
  }
  if (scope == CordonScope::kRegion && !roster::HasSubstitute(ready, self, node_.settings.region)) {
    return FailedPrecondition(self + " cannot be cordoned: no other node of its region can take its traffic; if " +
                              "its load balancer spans regions, pass --any-region (any_region)");
  }
  return absl::OkStatus();
}

bool Rotation::OthersServe(const std::vector<roster::ReadyNode>& ready) const {
  const std::string& self = node_.settings.node_id;
  const std::string& leader = node_.failover->leader_address().node_id;
  if (node_.Exclusive() && (leader.empty() || leader == self)) {
    return false;
  }
  return std::ranges::any_of(ready, [&self](const roster::ReadyNode& node) { return node.node_id != self; });
}

void Rotation::Poll() {
  if (node_.leaving) {
    poll_.Stop();
    if (!waiting_.empty()) {
      FinishCordons(Unavailable("it is shutting down"));
    }
    return;
  }

  // A cordoned node must be back in the balancer by the time that this one is out, so the news cannot wait.
  const rolepage::DataState data = node_.deps.page->Data().value_or(rolepage::DataState());
  if (std::exchange(was_ready_, data.ready) != data.ready) {
    roster_driver_.TellLocal();
    review_at_ = Instant();
  }

  const auto is_cordoned = [](const auto& each) { return each.second.IsMember() && each.second.leaf.cordoned; };
  if (uv::Loop::Now() >= review_at_ || std::ranges::any_of(role_.directory().entries(), is_cordoned)) {
    Review();
  }
}

void Rotation::Review() {
  rolepage::ControlPage& page = *node_.deps.page;
  const Instant now = uv::Loop::Now();
  const roster::ClusterView view = role_.ViewWithLeaves();
  const std::vector<roster::ReadyNode> ready = ReadyNodes(WithoutSickNodes(view));

  auto sample = role_.attached().empty() ? std::vector<roster::ReadyNode>() : roster::SampleByRegion(ready);
  if (sample != node_.ready_sample) {
    node_.ready_sample = std::move(sample);
    node_.links->Broadcast(role_.ToFrame());
  }
  if (OthersServe(ReadyNodes(view))) {
    page.SetOthersServeUntil(rolepage::BoottimeNs() + kOthersServeLastsNs);
  }

  if (page.cordon() == CordonScope::kNone && waiting_.empty()) {
    review_at_ = now + kCalmReview;
    return;
  }
  const absl::Status substitute = CheckSubstitute(ready, page.cordon());
  const bool in_effect = substitute.ok() && now >= announced_until_;
  page.SetCordonUntil(in_effect ? rolepage::BoottimeNs() + kCordonLastsNs : 0);

  if (waiting_.empty() || now < announced_until_) {
    return;
  }
  if (!substitute.ok() || !was_ready_) {
    FinishCordons(substitute);
  } else if (now >= announced_until_ + kCordonShowsWithin) {
    FinishCordons(FailedPrecondition("the data plane of " + node_.settings.node_id +
                                     " ignores the cordon: it hangs, or runs a version before 0.5.0"));
  }
}

// Responds to the operators who wait. An error withdraws the cordon.
void Rotation::FinishCordons(const absl::Status& status) {
  absl::StatusOr<v1::CordonNodeResponse> response = v1::CordonNodeResponse();
  if (status.ok()) {
    const rolepage::DataState data = node_.deps.page->Data().value_or(rolepage::DataState());
    response->set_node_id(node_.settings.node_id);
    response->set_running_requests(static_cast<int64_t>(data.in_flight));
    node_.Tell(/*warning=*/false, "node_cordoned", "this node takes no traffic while another node is ready");
  } else {
    response = status;
    SetCordon(CordonScope::kNone);
  }

  for (const auto& reply : std::exchange(waiting_, {})) {
    reply(response);
  }
}

}  // namespace aurora::cluster
