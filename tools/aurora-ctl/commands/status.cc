#include "absl/strings/str_join.h"
#include "shared/base/status.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/undescribed.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

// Most models come from the lists of providers, so the number of stored ones alone looks like an empty gateway.
std::string ModelsCell(Session& session, const v1::GetNodeStatusResponse& node) {
  std::string stored = std::to_string(node.models()) + " stored";
  v1::GetProviderStatusResponse seen;
  if (node.data_plane() != "up" || !session.Call(v1::GetProviderStatusRequest(), &seen).ok() ||
      !seen.has_served_models()) {
    return stored;
  }
  return std::to_string(seen.served_models()) + " served" + (node.models() == 0 ? "" : ", " + stored);
}

grpc::Status ReadStatus(Session& session, v1::GetNodeStatusResponse& node) {
  v1::GetNodeStatusRequest request;
  request.set_undescribed(true);
  request.set_with_cluster(true);
  grpc::Status status = session.Call(request, &node);
  if (status.ok() && node.cluster_enabled() && !node.has_cluster()) {  // A node of 0.6.0 ignores with_cluster.
    return session.Call(v1::GetClusterStatusRequest(), node.mutable_cluster());
  }
  return status;
}

// The lines on stderr have the reasons, and many faults can have the same advice.
void AddVerdictRows(const v1::GetNodeStatusResponse& node, Json& rows) {
  std::vector<std::string> advice;
  for (const v1::Verdict& fault : node.faults()) {
    if (std::string line = fault.title() + ": " + fault.advice(); !std::ranges::contains(advice, line)) {
      advice.push_back(std::move(line));
    }
  }
  rows["verdict"] = node.verdict().title();
  for (size_t i = 0; i < advice.size(); ++i) {
    rows["fault_" + std::to_string(i + 1)] = advice[i];
  }
}

// The status as rows of a name and a short value.
Json StatusRows(const v1::GetNodeStatusResponse& node) {
  Json rows = protojson::ToJson(node);
  const Json cluster = rows.value("cluster", Json::object());
  for (const char* const nested : {"cluster", "verdict", "faults", "catalog_warning", "undescribed"}) {
    rows.erase(nested);
  }
  for (const auto& [key, value] : cluster.items()) {
    if (key != "enabled" && key != "node_id" && key != "node_name" && key != "verdict" && key != "faults") {
      rows[key.starts_with("cluster_") ? key : "cluster_" + key] = value;
    }
  }
  rows["warnings"] = node.warnings_size();  // a line each says more than a cell with all of them
  rows["alarms"] = node.alarms_size();
  if (node.has_undescribed()) {
    rows["undescribed"] = UndescribedLine(node.undescribed());
  }
  if (node.has_verdict()) {
    AddVerdictRows(node, rows);
  }
  return rows;
}

int StatusOnce(Session& session) {
  v1::GetNodeStatusResponse node;
  if (const grpc::Status status = ReadStatus(session, node); !status.ok()) {
    return session.Fail(status);
  }
  const bool is_structured = session.format == Format::kJson || session.format == Format::kYaml;
  Json body = is_structured ? protojson::ToJson(node) : StatusRows(node);
  if (session.format == Format::kTable || session.format == Format::kWide) {
    body["models"] = ModelsCell(session, node);
  }
  PrintEntity(session.out, session.format, body);
  session.out.flush();

  std::vector<std::string> warnings(node.warnings().begin(), node.warnings().end());
  if (node.has_catalog_warning()) {
    warnings.push_back(node.catalog_warning());
  }
  warnings.insert(warnings.end(), node.cluster().warnings().begin(), node.cluster().warnings().end());
  for (const std::string& warning : warnings) {
    session.err << "aurora-ctl: " << warning << "\n";
  }

  std::vector<std::string> reasons(node.reasons().begin(), node.reasons().end());
  reasons.insert(reasons.end(), node.cluster().reasons().begin(), node.cluster().reasons().end());
  return reasons.empty() ? kOk : session.Fail(kUnhealthy, "not healthy: " + absl::StrJoin(reasons, "; "));
}

const std::vector<Column> kEventColumns = {{"SEQ", "seq"},
                                           {"AT", "at"},
                                           {"SEVERITY", "severity"},
                                           {"TYPE", "type"},
                                           {"MESSAGE", "message"}};

}  // namespace

int StatusCommand(Session& session, const Watch& watch) {
  return Repeat(session, watch, [&] { return StatusOnce(session); });
}

int ConfigView(Session& session) {
  v1::GetEffectiveConfigResponse response;
  if (const grpc::Status status =
          session.Call(v1::GetEffectiveConfigRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["values"],
        {{"KEY", "key"}, {"VALUE", "value"}, {"SOURCE", "source"}});
  return kOk;
}

int EventsTail(Session& session, int64_t after, const std::string& severity, const Watch& follow) {
  bool first = true;
  while (true) {
    v1::ListEventsRequest request;
    request.set_after_seq(after);
    request.set_search(session.list.search);
    request.set_severity(severity);
    v1::ListEventsResponse response;
    if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
      return session.Fail(status);
    }
    for (const v1::Event& event : response.events()) {
      after = std::max(after, event.seq());
    }
    const Json body = protojson::ToJson(response);
    if (first || !response.events().empty()) {
      Print(session.out, session.format, body, body["events"], kEventColumns);
      session.out.flush();
    }
    first = false;
    if (!follow.on || !session.out.good()) {
      return kOk;
    }
    std::this_thread::sleep_for(std::chrono::microseconds(follow.interval.micros()));
  }
}

}  // namespace aurora::ctl
