#include "tools/aurora-ctl/upgrade/survey.h"

#include <algorithm>
#include <iterator>

#include "absl/time/clock.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {
namespace {

grpc::Status SurveyPolicy(Session& session, Survey& survey) {
  v1::ListAuthKeysResponse keys;
  v1::ListModelOverridesResponse overrides;
  v1::ListModelsResponse models;
  v1::ListProvidersResponse providers;
  for (const grpc::Status& status :
       {session.List(v1::ListAuthKeysRequest(), &keys), session.List(v1::ListModelOverridesRequest(), &overrides),
        session.List(v1::ListModelsRequest(), &models), session.List(v1::ListProvidersRequest(), &providers)}) {
    if (!status.ok()) {
      return status;
    }
  }

  std::ranges::remove_copy_if(keys.auth_keys(), std::back_inserter(survey.keys), &v1::AuthKey::has_deactivated_at);
  std::ranges::copy_if(providers.providers(), std::back_inserter(survey.providers), &v1::Provider::enabled);
  survey.overrides.assign(overrides.model_overrides().begin(), overrides.model_overrides().end());
  for (const v1::Model& model : models.models()) {
    survey.stored_models.push_back({model.provider(), model.id(), model.upstream_id(), model.base_model()});
  }

  for (const std::string_view kind : {schema::kBudget, schema::kModelBudget, schema::kRateLimit, schema::kSessionCap,
                                      schema::kGuardrail, schema::kWorkflow, schema::kTeam, schema::kCatalog}) {
    std::vector<nlohmann::ordered_json>& all = survey.entities[kind];
    const auto add = [&all](const nlohmann::ordered_json& entity) { all.push_back(entity); };
    if (grpc::Status status = SharedEach(session, std::string(kind), add); !status.ok()) {
      return status;
    }
  }
  return grpc::Status::OK;
}

grpc::Status SurveyStoredProviders(Session& session, Survey& survey) {
  v1::ListAuditRequest request;
  request.set_kind(std::string(schema::kProvider));
  std::set<std::string> seen;
  do {
    v1::ListAuditResponse page;
    if (grpc::Status status = session.Call(request, &page); !status.ok()) {
      return status;
    }
    // The newest entry of a provider comes first.
    for (const v1::AuditRecord& entry : page.entries()) {
      if (seen.insert(entry.id()).second && entry.action() != "delete") {
        survey.stored_providers.insert(entry.id());
      }
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return grpc::Status::OK;
}

grpc::Status SurveyUse(Session& session, const std::string& group_by, std::vector<v1::UsageGroup>& groups) {
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(absl::ToUnixSeconds(absl::Now() - absl::Hours(24 * kSurveyedDays)));
  request.set_group_by(group_by);
  request.set_page_size(INT32_MAX);  // The node shortens it.
  do {
    v1::GetUsageSummaryResponse page;
    if (grpc::Status status = session.Call(request, &page); !status.ok()) {
      return status;
    }
    groups.insert(groups.end(), page.groups().begin(), page.groups().end());
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return grpc::Status::OK;
}

NodeSurvey SurveyNode(Session& session, const v1::ClusterNode& member) {
  NodeSurvey node;
  node.member = member;
  if (member.status() == "failed" || member.may_serve_stale()) {
    node.error = "it is unreachable";
    return node;
  }

  const std::string chosen = session.client->node();
  session.client->UseNode(member.node_id());
  v1::GetNodeStatusResponse status;
  v1::GetClusterStatusResponse cluster;
  v1::GetProviderStatusResponse providers;
  for (const grpc::Status& called :
       {session.Call(v1::GetNodeStatusRequest(), &status), session.Call(v1::GetClusterStatusRequest(), &cluster),
        session.Call(v1::GetProviderStatusRequest(), &providers)}) {
    if (!called.ok()) {
      node.error = called.error_message();
    }
  }
  session.client->UseNode(chosen);

  node.warnings.assign(status.warnings().begin(), status.warnings().end());
  node.warnings.insert(node.warnings.end(), cluster.warnings().begin(), cluster.warnings().end());
  node.providers.assign(providers.providers().begin(), providers.providers().end());
  return node;
}

grpc::Status SurveyNodes(Session& session, Survey& survey) {
  v1::ListNodesResponse members;
  if (grpc::Status status = session.List(v1::ListNodesRequest(), &members); !status.ok()) {
    return status;
  }
  if (members.nodes().empty()) {  // A node outside a cluster does not list itself.
    v1::GetNodeStatusResponse status;
    if (grpc::Status called = session.Call(v1::GetNodeStatusRequest(), &status); !called.ok()) {
      return called;
    }
    members.add_nodes()->set_node_id(status.node_id());
  }

  for (const v1::ClusterNode& member : members.nodes()) {
    if (member.status() != "left" && member.role() != "guest") {
      survey.nodes.push_back(SurveyNode(session, member));
    }
  }
  return grpc::Status::OK;
}

}  // namespace

grpc::Status TakeSurvey(Session& session, Survey& survey) {
  for (const auto part : {SurveyPolicy, SurveyStoredProviders, SurveyNodes}) {
    if (grpc::Status status = part(session, survey); !status.ok()) {
      return status;
    }
  }
  if (grpc::Status status = SurveyUse(session, "auth_key,endpoint", survey.use_by_key_and_endpoint); !status.ok()) {
    return status;
  }
  return SurveyUse(session, "provider,model,user_path", survey.use_by_provider_model_and_path);
}

}  // namespace aurora::ctl
