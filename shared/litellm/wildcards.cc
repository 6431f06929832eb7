#include "shared/litellm/wildcards.h"

#include <map>

namespace aurora::litellm {
namespace {

// Returns "" unless `row` has a text at this path. `inner`: null for a member of the row itself.
std::string TextInRow(const nlohmann::json& row, const char* outer, const char* inner = nullptr) {
  if (!row.is_object() || !row.contains(outer)) {
    return "";
  }
  const nlohmann::json& member = row[outer];
  if (inner != nullptr) {
    return TextInRow(member, inner);
  }
  return member.is_string() ? member.get<std::string>() : "";
}

bool MayBeExpansion(const nlohmann::json& row) {
  const std::string name = TextInRow(row, "model_name");
  return name.contains('/') && !name.contains('*') && name == TextInRow(row, "litellm_params", "model") &&
         !TextInRow(row, "model_info", "id").empty();
}

// For a proxy that has not returned the deployment itself.
nlohmann::json GuessedWildcard(nlohmann::json row, std::vector<Note>& notes) {
  const std::string name = TextInRow(row, "model_name");
  const std::string pattern = name.substr(0, name.find('/')) + "/*";
  row["model_name"] = pattern;
  row["litellm_params"]["model"] = pattern;
  notes.push_back(
      {"/model/info", "lists the models of a wildcard without the wildcard itself, which is imported as " + pattern +
                          "; if it had another name or fewer models, name config.yaml in the same command"});
  return row;
}

}  // namespace

std::set<std::string> IdsOfExpansions(const nlohmann::json& deployments) {
  std::set<std::string> ids;
  for (const nlohmann::json& row : deployments) {
    if (MayBeExpansion(row)) {
      ids.insert(TextInRow(row, "model_info", "id"));
    }
  }
  return ids;
}

Unexpanded WithoutExpansions(const ProxyState& proxy, std::vector<Note>& notes) {
  std::map<std::string, std::set<std::string>> names_of_id;
  for (const nlohmann::json& row : proxy.deployments) {
    if (MayBeExpansion(row)) {
      names_of_id[TextInRow(row, "model_info", "id")].insert(TextInRow(row, "model_name"));
    }
  }

  Unexpanded out;
  std::set<std::string> restored;
  for (const nlohmann::json& row : proxy.deployments) {
    const std::string id = TextInRow(row, "model_info", "id");
    const auto written = proxy.written.find(id);
    const bool is_known = written != proxy.written.end() && TextInRow(written->second, "model_name").contains('*');
    if (!MayBeExpansion(row) || (!is_known && names_of_id[id].size() < 2)) {
      out.deployments.push_back(row);
      continue;
    }
    out.names.insert(TextInRow(row, "model_name"));
    if (restored.insert(id).second) {
      out.deployments.push_back(is_known ? written->second : GuessedWildcard(row, notes));
    }
  }
  return out;
}

}  // namespace aurora::litellm
