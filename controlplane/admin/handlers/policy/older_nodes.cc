#include "controlplane/admin/handlers/policy/older_nodes.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/capacity.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

std::string_view NewFeatureOfKey(const v1::AuthKeySpec& spec) {
  if (!spec.tools().empty()) {
    return "tools";
  }
  return !spec.person_header().empty() ? "person_header" : spec.person_from_body() ? "person_from_body" : "";
}

std::string_view NewFeatureOfWrite(std::string_view kind, const std::string& written) {
  if (kind != schema::kAuthKey) {
    return NewFeatureOf(kind, written);
  }
  v1::AuthKeySpec spec;
  return spec.ParseFromString(written) ? NewFeatureOfKey(spec) : "";
}

store::Edit RequireSpendingKinds(const std::vector<std::string>& lacking, store::Edit edit) {
  if (lacking.empty()) {
    return edit;
  }
  return [nodes = absl::StrJoin(lacking, ", "),
          edit = std::move(edit)](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(ctx));
    if (write.has_value() && !write->deleted && std::ranges::count(kSpendingKinds, ctx.current.kind) > 0) {
      return FailedPrecondition("versions before 0.3.0 cannot enforce a " + ctx.current.kind + "; first upgrade " +
                                nodes);
    }
    // They would send every client's requests there, without a credential.
    if (v1::ProviderSpec provider; write.has_value() && ctx.current.kind == schema::kProvider &&
                                   provider.ParseFromString(write->spec.value_or("")) && provider.client_credential()) {
      return FailedPrecondition("versions before 0.3.0 cannot enforce client_credential; first upgrade " + nodes);
    }
    // They would call the server with the gateway's own credential.
    if (v1::McpServerSpec server; write.has_value() && ctx.current.kind == schema::kMcpServer &&
                                  server.ParseFromString(write->spec.value_or("")) && !server.as_person().empty()) {
      return FailedPrecondition("versions before 0.3.0 cannot enforce as_person; first upgrade " + nodes);
    }
    return write;
  };
}

}  // namespace

std::string_view NewFeatureOf(std::string_view kind, const std::string& value) {
  if (kind == schema::kAuthKey) {
    v1::AuthKeyResolved key;
    return key.ParseFromString(value) && !key.has_deactivated_at() ? NewFeatureOfKey(key.spec()) : "";
  }
  if (kind == schema::kWebhook || kind == schema::kMcpServer) {
    return kind == schema::kWebhook ? "webhooks" : "MCP servers";
  }
  return kinds::ScopeOf(kind, value).value_or("").ends_with("/*") ? "a limit for each child of a path" : "";
}

std::vector<std::string> CapacityFieldsOf(std::string_view kind, std::string_view value) {
  std::vector<std::string> fields;
  const auto add = [&fields](bool used, std::string field) {
    if (used) {
      fields.push_back(std::move(field));
    }
  };
  const auto parse = [&](std::string_view wanted, google::protobuf::Message& out) {
    return kind == wanted && out.ParseFromArray(value.data(), static_cast<int>(value.size()));
  };
  if (v1::AuthKeyResolved key; parse(schema::kAuthKey, key)) {
    add(!key.has_deactivated_at() && kinds::PriorityOf(key.spec()) != v1::KEY_PRIORITY_NORMAL, "priority");
  } else if (v1::CapacitySpec capacity; parse(schema::kCapacity, capacity)) {
    add(capacity.enabled(), "kind Capacity");
  } else if (v1::ProviderSpec provider; parse(schema::kProvider, provider)) {
    add(provider.queue_ms() > 0, "queue_ms");  // 0 is how those versions behave
    add(provider.pool(), "pool");
    add(provider.client_credential(), "client_credential");
    add(provider.address_concurrency() > 0, "address_concurrency");
  } else if (v1::AliasSpec alias; parse(schema::kAlias, alias)) {
    add(alias.queue_ms() > 0, "queue_ms");
    for (int i = 0; i < alias.targets_size(); ++i) {
      const v1::AliasTarget& target = alias.targets(i);
      const std::string at = kinds::Indexed("targets", i);
      add(target.spill_after_ms() > 0, at + ".spill_after_ms");
      add(target.first_token_timeout_ms() > 0, at + ".first_token_timeout_ms");
      add(target.idle_timeout_ms() > 0, at + ".idle_timeout_ms");
      add(target.hedge_after_ms() > 0, at + ".hedge_after_ms");
    }
  }
  return fields;
}

store::Edit RequireUpgradedNodes(const ClusterApi* cluster, store::Edit edit) {
  if (cluster == nullptr) {
    return edit;
  }
  edit = RequireSpendingKinds(cluster->MembersWithoutCapacity(), std::move(edit));
  const std::vector<std::string> older = cluster->OlderMembers();
  if (older.empty()) {
    return edit;
  }
  return [nodes = absl::StrJoin(older, ", "),
          edit = std::move(edit)](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(ctx));
    const store::Entry& before = ctx.current;
    if (!write.has_value() || !write->spec.has_value() || write->deleted ||
        (before.resolved.has_value() && !NewFeatureOf(before.kind, *before.resolved).empty())) {
      return write;
    }
    if (const std::string_view feature = NewFeatureOfWrite(before.kind, *write->spec); !feature.empty()) {
      return FailedPrecondition("version 0.2.0 does not support " + std::string(feature) + "; first upgrade " + nodes);
    }
    return write;
  };
}

}  // namespace aurora::admin
