// Survey: what `upgrade check` reads from a running cluster. It makes only calls that the previous release has, and
// that a viewer may make. Thread: one. Errors: the status of the first call that fails.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "aurora/v1/admin.pb.h"
#include "shared/provider/model_entries.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

inline constexpr int kSurveyedDays = 30;

struct NodeSurvey {
  v1::ClusterNode member;
  std::string error;  // why the rest is empty; "": the node has responded
  std::vector<std::string> warnings;
  std::vector<v1::ProviderStatus> providers;
};

struct Survey {
  std::vector<v1::AuthKey> keys;                                             // without the revoked ones
  std::map<std::string_view, std::vector<nlohmann::ordered_json>> entities;  // by kind
  std::vector<v1::Provider> providers;  // the enabled ones, as the called node has them
  std::vector<v1::ModelOverride> overrides;
  std::vector<provider::StoredModel> stored_models;
  // A node hides a stored provider that its own one replaces, but the audit log shows which have been stored.
  std::set<std::string> stored_providers;
  std::vector<NodeSurvey> nodes;

  // These are of the last kSurveyedDays.
  std::vector<v1::UsageGroup> use_by_key_and_endpoint;
  std::vector<v1::UsageGroup> use_by_provider_model_and_path;
};

grpc::Status TakeSurvey(Session& session, Survey& survey);

}  // namespace aurora::ctl
