#include "controlplane/admin/handlers/backup/other_nodes.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/call_codec.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/peers/calls.h"

namespace aurora::admin {
namespace {

void AddBackupsOf(const std::string& node_id, const v1::ListBackupsResponse& list, v1::ListBackupsResponse& all) {
  for (const v1::Backup& backup : list.backups()) {
    v1::Backup* const added = all.add_backups();
    *added = backup;
    added->set_node_id(node_id);
  }
}

// A node that was shut down has left the cluster, so it is not called. Its disk still has its backups.
void AddStoppedNodes(const v1::ListNodesResponse& known, const std::string& own_id, const PeerAnswers& answers,
                     std::set<std::string>& missing) {
  for (const v1::ClusterNode& node : known.nodes()) {
    const auto is_of_node = [&node](const auto& answer) { return answer.first == node.node_id(); };
    if (node.role() != "guest" && node.node_id() != own_id && std::ranges::none_of(answers, is_of_node)) {
      missing.insert(node.node_id());
    }
  }
}

v1::ListBackupsResponse JoinBackups(const v1::ListNodesResponse& known, const std::string& own_id,
                                    const PeerAnswers& answers) {
  v1::ListBackupsResponse all;
  std::set<std::string> missing;
  for (const auto& [node_id, bytes] : answers) {
    if (v1::ListBackupsResponse list; bytes.ok() && list.ParseFromString(*bytes)) {
      AddBackupsOf(node_id, list, all);
    } else {
      missing.insert(node_id);
    }
  }

  AddStoppedNodes(known, own_id, answers, missing);
  if (!missing.empty()) {
    all.set_warning("the backups of " + absl::StrJoin(missing, ", ") + " could not be listed");
  }
  return all;
}

void ListOtherBackups(const Deps& deps, const std::function<void(v1::ListBackupsResponse)>& done) {
  const auto join = [&deps, done](const PeerAnswers& answers) {
    deps.cluster->Nodes([&deps, done, answers](const absl::StatusOr<v1::ListNodesResponse>& known) {
      done(JoinBackups(known.value_or(v1::ListNodesResponse()), deps.config->cluster.node_id, answers));
    });
  };
  deps.cluster->CallNodes("", peers::kForwarded.Within(peers::kQueryTimeout), EncodeCall({}, "ListBackups", ""), join);
}

}  // namespace

Reply<v1::ListBackupsResponse> WithOtherNodes(const Deps& deps, const Caller& caller,
                                              Reply<v1::ListBackupsResponse> reply) {
  if (deps.cluster == nullptr || !caller.node_id.empty()) {
    return reply;
  }
  return [&deps, reply](const absl::StatusOr<v1::ListBackupsResponse>& own) {
    if (!own.ok()) {
      reply(own);
      return;
    }
    ListOtherBackups(deps, [&deps, reply, own](v1::ListBackupsResponse all) {
      AddBackupsOf(deps.config->cluster.node_id, *own, all);
      std::sort(all.mutable_backups()->begin(), all.mutable_backups()->end(), [](const auto& a, const auto& b) {
        return std::tie(b.name(), a.node_id()) < std::tie(a.name(), b.node_id());
      });
      reply(std::move(all));
    });
  };
}

void LocateBackup(const Deps& deps, const std::string& name, const Reply<std::string>& reply) {
  ListOtherBackups(deps, [name, reply](const v1::ListBackupsResponse& all) {
    std::vector<std::string> nodes;
    for (const v1::Backup& backup : all.backups()) {
      if (backup.name() == name) {
        nodes.push_back(backup.node_id());
      }
    }
    if (nodes.empty()) {
      reply(NotFound("no backup \"" + name + "\"" + (all.has_warning() ? "; " + all.warning() : "")));
    } else if (nodes.size() > 1) {
      reply(FailedPrecondition(absl::StrJoin(nodes, ", ") + " each have a backup \"" + name +
                               "\"; choose one with --node or the header X-Aurora-Node"));
    } else {
      reply(nodes.front());
    }
  });
}

}  // namespace aurora::admin
