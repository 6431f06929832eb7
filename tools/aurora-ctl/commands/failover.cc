// Commands for failover, voters and draining nodes. Any node accepts them and passes them on.
#include <string>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/result.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

constexpr int64_t kTransferMs = 20'000;

const std::vector<Column> kVoterColumns = {
    {"NODE", "node_id"}, {"LEADER", "leader"},   {"CONNECTED", "connected"}, {"MEMBER", "member"},
    {"ABLE", "able"},    {"LEAVING", "leaving"}, {"NOTE", "note"},           {"UID", "node_uid", true}};
const std::vector<Column> kHistoryColumns = {
    {"AT", "at"}, {"TYPE", "type"}, {"SEVERITY", "severity"}, {"MESSAGE", "message"}, {"SEQ", "seq", true}};

grpc::Status Ask(Session& session, v1::GetFailoverStatusResponse* response) {
  return session.Call(v1::GetFailoverStatusRequest(), response);
}

bool Healthy(const v1::GetFailoverStatusResponse& status) {
  return !status.enabled() || !status.leader_id().empty() || status.failover_mode() != "active_passive";
}

int Off(Session& session) {
  return session.Fail(kConflict, "clustering is off on this node: set cluster.enabled = true and restart");
}

bool OfLeadership(const std::string& type) {
  return type.starts_with("failover_") || type.starts_with("voters_") || type.starts_with("election_");
}

template <class Response>
int PrintVoters(Session& session, const grpc::Status& status, const Response& response) {
  if (!status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["voters"], kVoterColumns);
  return kOk;
}

template <class Request, class Response>
int CallAboutDrain(Session& session, const std::string& node_id) {
  Request request;
  request.set_node_id(node_id);
  Response response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintResult(session, protojson::ToJson(response), response.result());
  return kOk;
}

}  // namespace

// Exit code 7 while active_passive has no leader.
int FailoverStatus(Session& session) {
  v1::GetFailoverStatusResponse response;
  if (const grpc::Status status = Ask(session, &response); !status.ok()) {
    return session.Fail(status);
  }
  Json body = protojson::ToJson(response);
  if (!response.enabled()) {
    body = Json{{"enabled", false}};
  } else if (session.format == Format::kTable || session.format == Format::kWide) {
    body.erase("voters");
    body.erase("timers");
    body.erase("explain");
    body.erase("actions");
  }
  PrintEntity(session.out, session.format, body);
  return Healthy(response) ? kOk : kUnhealthy;
}

int FailoverExplain(Session& session) {
  v1::GetFailoverStatusResponse response;
  if (const grpc::Status status = Ask(session, &response); !status.ok()) {
    return session.Fail(status);
  }
  if (!response.enabled()) {
    return Off(session);
  }
  if (session.format == Format::kTable || session.format == Format::kWide) {
    for (const std::string& line : response.explain()) {
      session.out << line << "\n";
    }
  } else {
    PrintEntity(session.out, session.format, Json{{"explain", protojson::ToJson(response)["explain"]}});
  }
  return Healthy(response) ? kOk : kUnhealthy;
}

int FailoverTo(Session& session, const std::string& node_id) {
  v1::TransferLeadershipRequest request;
  request.set_node_id(node_id);
  request.set_timeout_ms(kTransferMs);
  session.client->AllowAtLeast(kTransferMs + 5'000);
  v1::TransferLeadershipResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, protojson::ToJson(response));
  return kOk;
}

int FailoverHistory(Session& session) {
  constexpr int kPage = 1000;
  Json events = Json::array();
  v1::ListEventsRequest request;
  request.set_page_size(kPage);
  v1::ListEventsResponse page;
  do {
    page.Clear();
    if (const grpc::Status status = session.Call(request, &page); !status.ok()) {
      return session.Fail(status);
    }
    for (const v1::Event& event : page.events()) {
      request.set_after_seq(event.seq());
      if (OfLeadership(event.type())) {
        events.push_back(protojson::ToJson(event));
      }
    }
  } while (page.events_size() == kPage);
  Print(session.out, session.format, {{"events", events}}, events, kHistoryColumns);
  return kOk;
}

int VotersList(Session& session) {
  v1::GetFailoverStatusResponse response;
  if (const grpc::Status status = Ask(session, &response); !status.ok()) {
    return session.Fail(status);
  }
  if (!response.enabled()) {
    return Off(session);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, {{"config", body["config"]}, {"voters", body["voters"]}}, body["voters"],
        kVoterColumns);
  return kOk;
}

int VotersAdd(Session& session, const std::vector<std::string>& nodes) {
  v1::AddVotersRequest request;
  request.mutable_node_ids()->Assign(nodes.begin(), nodes.end());
  v1::AddVotersResponse response;
  const grpc::Status status = session.Call(request, &response);
  return PrintVoters(session, status, response);
}

int VotersRemove(Session& session, const std::vector<std::string>& nodes) {
  v1::RemoveVotersRequest request;
  request.mutable_node_ids()->Assign(nodes.begin(), nodes.end());
  v1::RemoveVotersResponse response;
  const grpc::Status status = session.Call(request, &response);
  return PrintVoters(session, status, response);
}

// Explains what will happen and requires the cluster's id, as an option or typed in.
int VotersUnsafeRecover(Session& session, std::string cluster_id) {
  v1::GetFailoverStatusResponse before;
  if (const grpc::Status status = Ask(session, &before); !status.ok()) {
    return session.Fail(status);
  }
  if (!before.enabled()) {
    return Off(session);
  }
  session.err << "node " << before.node_id() << " becomes the only voter. If a majority of the voters of config "
              << before.config() << " is still running, two nodes will be active:\n";
  for (const v1::Voter& voter : before.voters()) {
    session.err << "  " << voter.node_id() << (voter.self() ? " (this node)" : voter.connected() ? " (connected)" : "")
                << "\n";
  }
  if (cluster_id.empty()) {
    session.err << "type the cluster's id to continue: " << std::flush;
    std::getline(session.in, cluster_id);
  }
  v1::UnsafeRecoverRequest request;
  request.set_cluster_id(cluster_id);
  v1::UnsafeRecoverResponse response;
  const grpc::Status status = session.Call(request, &response);
  return PrintVoters(session, status, response);
}

int NodesDrain(Session& session, const std::string& node_id, bool drain) {
  return drain ? CallAboutDrain<v1::DrainNodeRequest, v1::DrainNodeResponse>(session, node_id)
               : CallAboutDrain<v1::UndrainNodeRequest, v1::UndrainNodeResponse>(session, node_id);
}

}  // namespace aurora::ctl
