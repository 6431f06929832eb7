#include "controlplane/cluster/traffic_driver/rotation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/verdicts/actions.h"
#include "shared/base/next_multiple.h"
#include "shared/base/status.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/control_writer.h"

namespace aurora::cluster {
namespace {

using rolepage::CordonScope;

constexpr Duration kRotationPoll = Duration::Millis(100);
constexpr Duration kCalmReview = Duration::Seconds(1);
// Nodes that are cordoned at the same moment hear of each other within this time, before either leaves the balancer.
constexpr Duration kCordonAnnouncement = Duration::Seconds(1);
constexpr uint64_t kCordonLastsNs = 3'000'000'000;
// A failover or a restart of this process must not cut the calls of a long drain.
constexpr uint64_t kOthersServeLastsNs = 15'000'000'000;

}  // namespace

Rotation::Rotation(Deps deps) : deps_(std::move(deps)), poll_(deps_.loop, [this] { Poll(); }) {}

void Rotation::Start() {
  if (deps_.self.Exclusive()) {
    SetCordon(CordonScope::kNone);  // the control plane before this one may have run in another mode
  }
  poll_.StartAt(NextMultiple(uv::Loop::Now(), kRotationPoll));
}

template <class Request, class Response>
void Rotation::PassOn(const peers::Call<Request, Response>& call, const Request& request,
                      const admin::Reply<Response>& reply) {
  const roster::ClusterView view = deps_.role.ViewWithLeaves();
  const auto node = std::ranges::find(view.nodes, request.node_id(), &roster::NodeView::node_id);
  if (node == view.nodes.end()) {
    reply(NotFound("node_id: \"" + request.node_id().substr(0, 100) + "\" is not a member"));
    return;
  }

  auto done = [reply, name = "node " + node->node_id](const absl::StatusOr<std::string>& bytes) {
    Response response;
    if (!bytes.ok()) {
      reply(absl::IsUnavailable(bytes.status()) ? WithContext(name, bytes.status()) : bytes.status());
    } else if (!response.ParseFromString(*bytes)) {
      reply(Internal("the response of " + name + " is malformed"));
    } else {
      reply(std::move(response));
    }
  };
  deps_.router.Ask(node->node_id, call.name, request.SerializeAsString(), call.timeout, std::move(done));
}

void Rotation::Cordon(const v1::CordonNodeRequest& request, const admin::Reply<v1::CordonNodeResponse>& reply) {
  if (deps_.self.Exclusive()) {
    reply(FailedPrecondition("in active_passive, traffic follows the active node: use `nodes drain` to move it"));
    return;
  }
  if (!IsSelf(request.node_id())) {
    PassOn(peers::kCordon, request, reply);
    return;
  }
  if (!deps_.page.DataPlaneAlive()) {
    reply(FailedPrecondition(deps_.self.node_id + " has no running data plane, so it takes no traffic"));
    return;
  }

  const CordonScope scope = request.any_region() ? CordonScope::kAnyRegion : CordonScope::kRegion;
  if (absl::Status status = traffic::CheckCordon(deps_.self.node_id, Decide().substitute, scope); !status.ok()) {
    reply(std::move(status));
    return;
  }

  const bool is_new = deps_.page.cordon() == CordonScope::kNone;
  announced_until_ = std::max(announced_until_, uv::Loop::Now() + (is_new ? kCordonAnnouncement : Duration()));
  const std::string& id = deps_.self.node_id;
  const v1::Verdict result = deps_.page.cordon() == scope
                                 ? verdicts::Unchanged(id + " was cordoned already.")
                                 : verdicts::Changed(id + " takes no traffic while another node is ready.");
  waiting_.emplace_back([reply, result](absl::StatusOr<v1::CordonNodeResponse> response) {
    if (response.ok()) {
      *response->mutable_result() = result;
    }
    reply(std::move(response));
  });
  SetCordon(scope);
}

void Rotation::Uncordon(const v1::UncordonNodeRequest& request, const admin::Reply<v1::UncordonNodeResponse>& reply) {
  if (!IsSelf(request.node_id())) {
    PassOn(peers::kUncordon, request, reply);
    return;
  }

  const bool was_cordoned = deps_.page.cordon() != CordonScope::kNone;
  if (was_cordoned) {
    deps_.events.Tell(/*warning=*/false, "node_uncordoned", "this node takes traffic again");
  }
  FinishCordons(FailedPrecondition(deps_.self.node_id + " was uncordoned meanwhile"));

  v1::UncordonNodeResponse response;
  response.set_node_id(deps_.self.node_id);
  const char* const advice =
      deps_.self.Exclusive() ? "In active_passive, a node is drained and undrained instead." : "";
  *response.mutable_result() = was_cordoned ? verdicts::Changed(deps_.self.node_id + " takes traffic again.")
                                            : verdicts::Unchanged(deps_.self.node_id + " was not cordoned.", advice);
  reply(std::move(response));
}

void Rotation::SetCordon(CordonScope scope) {
  rolepage::Traffic change{.cordon = scope};
  if (scope == CordonScope::kNone) {
    change.cordon_until_ns = 0;
  }
  deps_.writer.WriteTraffic(change);

  review_at_ = Instant();
  if (!deps_.role.leaving()) {
    deps_.roster_driver.TellLocal();
  }
}

traffic::CordonFacts Rotation::cordon() const {
  return {.scope = deps_.page.cordon(), .since_announced = uv::Loop::Now() - announced_until_, .shown = !was_ready_};
}

void Rotation::Poll() {
  if (deps_.role.leaving()) {
    if (!waiting_.empty()) {
      FinishCordons(Unavailable("it is shutting down"));
    }
    return;
  }
  poll_.StartAt(NextMultiple(uv::Loop::Now(), kRotationPoll));

  // A cordoned node must be back in the balancer by the time that this one is out, so the news cannot wait.
  const rolepage::DataState data = deps_.page.Data().value_or(rolepage::DataState());
  if (std::exchange(was_ready_, data.ready) != data.ready) {
    deps_.roster_driver.TellLocal();
    review_at_ = Instant();
  }

  const auto is_cordoned = [](const auto& each) { return each.second.IsMember() && each.second.leaf.cordoned; };
  if (uv::Loop::Now() >= review_at_ || std::ranges::any_of(deps_.role.directory().entries(), is_cordoned)) {
    Review();
  }
}

void Rotation::Review() {
  traffic::Rotation decision = Decide();
  if (deps_.role.attached().empty()) {
    decision.ready_sample.clear();
  }
  if (decision.ready_sample != ready_sample_) {
    ready_sample_ = std::move(decision.ready_sample);
    deps_.announce();
  }
  if (decision.others_serve) {
    deps_.writer.WriteTraffic({.others_serve_until_ns = rolepage::BoottimeNs() + kOthersServeLastsNs});
  }

  if (deps_.page.cordon() == CordonScope::kNone && waiting_.empty()) {
    review_at_ = uv::Loop::Now() + kCalmReview;
    return;
  }
  deps_.writer.WriteTraffic(
      {.cordon_until_ns = decision.cordon_in_effect ? rolepage::BoottimeNs() + kCordonLastsNs : 0});
  if (!waiting_.empty() && decision.cordon_result.has_value()) {
    FinishCordons(*decision.cordon_result);
  }
}

// Responds to the operators who wait. An error withdraws the cordon.
void Rotation::FinishCordons(const absl::Status& status) {
  absl::StatusOr<v1::CordonNodeResponse> response = v1::CordonNodeResponse();
  if (status.ok()) {
    const rolepage::DataState data = deps_.page.Data().value_or(rolepage::DataState());
    response->set_node_id(deps_.self.node_id);
    response->set_running_requests(static_cast<int64_t>(data.in_flight));
    deps_.events.Tell(/*warning=*/false, "node_cordoned", "this node takes no traffic while another node is ready");
  } else {
    response = status;
    SetCordon(CordonScope::kNone);
  }

  for (const auto& reply : std::exchange(waiting_, {})) {
    reply(response);
  }
}

}  // namespace aurora::cluster
