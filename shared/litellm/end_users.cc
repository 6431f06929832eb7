// Reads how requests name their end user, and the budget of each one. End users become people below the path of a key.
#include "absl/strings/ascii.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr size_t kPersonParentBytesMax = 110;  // of the path of a key that names people

// "" = none is configured. A key has one.
std::string ReadUserHeader(const Node& general) {
  std::vector<Node> names;
  for (const Node& mapping : general["user_header_mappings"].Elements()) {
    if (mapping["litellm_user_role"].Text() == "customer") {
      names.push_back(mapping["header_name"]);
    } else {
      mapping.Skip(Severity::kChanged, "is not imported: only headers with the role customer name a person");
    }
  }
  names.push_back(general["user_header_name"]);
  std::string header;
  for (const Node& node : names) {
    const std::string name = absl::AsciiStrToLower(node.Text().value_or(""));
    if (header.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string::npos) {
      header = name;
    } else if (!name.empty() && name != header) {
      node.Say(Severity::kChanged, "is not imported: a key has one person_header, of letters, digits, - and _");
    }
  }
  return header;
}

// Returns the paths of the keys. `fallback`: for those without one.
std::set<std::string> NamePeople(const std::string& header, const std::string& fallback, const Node& cause,
                                 Draft& draft) {
  std::set<std::string> paths;
  for (policyfile::Document& key : draft.documents) {
    if (key.kind != "AuthKey") {
      continue;
    }
    const std::string path = key.spec.value("user_path", fallback);
    if (path.size() > kPersonParentBytesMax) {
      cause.Say(Severity::kProtection, "does not apply to the key " + key.name + ": shorten the name of its team");
      continue;
    }
    key.spec["user_path"] = path;
    key.spec["person_from_body"] = true;
    if (!header.empty()) {
      key.spec["person_header"] = header;
    }
    paths.insert(path);
  }
  return paths;
}

}  // namespace

void ReadEndUsers(Draft& draft) {
  const Node general = draft.sections.Object("general_settings");
  const Node budget = draft.litellm_settings["max_end_user_budget"];
  const std::string header = ReadUserHeader(general);
  const double usd = budget.Number().value_or(0);
  if (budget.Number().has_value() && usd <= 0) {
    budget.Say(Severity::kProtection, "is not imported: a budget is above 0");
  }
  if (usd <= 0 && header.empty()) {
    return;
  }
  const Node cause = usd > 0                                 ? budget
                     : general["user_header_name"].present() ? general["user_header_name"]
                                                             : general["user_header_mappings"];
  std::string fallback = "/end-users";
  while (draft.team_paths.contains(fallback)) {
    fallback += "-" + ShortHash(fallback);
  }
  std::set<std::string> paths = NamePeople(header, fallback, cause, draft);
  if (paths.empty()) {
    paths.insert(fallback);
    cause.Say(usd > 0 ? Severity::kProtection : Severity::kChanged,
              "applies only to keys that you create with --user-path " + fallback + " --person-from-body true" +
                  (header.empty() ? "" : " --person-header " + header));
  } else {
    cause.Say(Severity::kChanged, "finds the end user in " + (header.empty() ? "" : header + " or ") +
                                      "the body's user, not in other headers or in metadata; keys without a team get "
                                      "the user path " +
                                      fallback);
  }
  if (usd > 0) {
    for (const std::string& path : paths) {
      draft.Add("Budget", "path:" + path + "/*@month", Json::object({{"limit_usd", BudgetAmount(usd)}}));
    }
    budget.Say(Severity::kChanged,
               "starts again each month and in each team, and the requests of a team that name no user share one such "
               "budget");
    if (!draft.members.empty()) {
      budget.Say(Severity::kChanged,
                 "counts apart for each member in team_memberships, and also limits a member without a monthly budget");
    }
  }
}

}  // namespace aurora::litellm
