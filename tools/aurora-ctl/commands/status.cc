#include "shared/base/status.h"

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

int StatusOnce(Session& session) {
  v1::GetNodeStatusRequest request;
  request.set_undescribed(true);
  v1::GetNodeStatusResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  Json body = protojson::ToJson(response);
  std::string reasons;
  std::vector<std::string> warnings(response.warnings().begin(), response.warnings().end());
  if (response.has_catalog_warning()) {
    warnings.push_back(response.catalog_warning());
  }
  const auto add = [&reasons](const auto& more) {
    for (const std::string& reason : more) {
      reasons += (reasons.empty() ? "" : "; ") + reason;
    }
  };
  add(response.reasons());
  if (response.cluster_enabled()) {
    v1::GetClusterStatusResponse cluster;
    if (const grpc::Status status =
            session.Call(v1::GetClusterStatusRequest(), &cluster); !status.ok()) {
      return session.Fail(status);
    }
    add(cluster.reasons());
    warnings.insert(warnings.end(), cluster.warnings().begin(), cluster.warnings().end());
    const Json view = protojson::ToJson(cluster);
    if (session.format == Format::kJson || session.format == Format::kYaml) {
      body["cluster"] = view;
    } else {
      for (const auto& [key, value] : view.items()) {
        if (key != "enabled" && key != "node_id" && key != "node_name") {
          body[key.starts_with("cluster_") ? key : "cluster_" + key] = value;
        }
      }
    }
  }
  if (session.format != Format::kJson && session.format != Format::kYaml) {
    body["warnings"] = response.warnings_size();  // a line each says more than a cell with all of them
    body.erase("catalog_warning");
    body["alarms"] = response.alarms_size();
    body.erase("undescribed");
    if (response.has_undescribed()) {
      body["undescribed"] = UndescribedLine(response.undescribed());
    }
  }
  if (session.format == Format::kTable || session.format == Format::kWide) {
    body["models"] = ModelsCell(session, response);
  }
  PrintEntity(session.out, session.format, body);
  session.out.flush();
  for (const std::string& warning : warnings) {
    session.err << "aurora-ctl: " << warning << "\n";
  }
  if (reasons.empty()) {
    return kOk;
  }
  return session.Fail(kUnhealthy, "not healthy: " + reasons);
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
