// Reads teams. Each becomes a user path with the team's models, limits and budget.
// A member with rules of their own becomes a path below it.
// Always: two teams never share a path.
#include <algorithm>

#include "shared/litellm/draft.h"
#include "shared/litellm/earlier.h"

namespace aurora::litellm {
namespace {

constexpr size_t kSegmentBytesMax = 200;
constexpr size_t kMemberPathBytesMax = 256;

// The team's name in any script. What has a meaning in a path or in a budget's name is percent-encoded.
std::string SegmentOf(const std::string& name) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  const bool dots = name == "." || name == "..";
  std::string out;
  for (size_t i = 0; i < name.size(); ++i) {
    const auto c = static_cast<unsigned char>(name[i]);
    if (out.size() >= kSegmentBytesMax && (c & 0xc0) != 0x80) {
      return out + "-" + ShortHash(name);
    }
    const bool outer_space = c == ' ' && (i == 0 || i + 1 == name.size());
    if (dots || outer_space || c < 0x20 || std::string_view("/%@#*\x7f").find(name[i]) != std::string_view::npos) {
      out.append({'%', kDigits[c >> 4], kDigits[c & 0xf]});
    } else {
      out += name[i];
    }
  }
  return out;
}

std::string NewTeamPath(const std::string& id, const std::string& alias, Draft& draft) {
  const Earlier* const earlier = draft.earlier;
  if (std::string path = earlier == nullptr ? "" : earlier->NameOf(OriginOfTeam(id)); !path.empty()) {
    return path;
  }

  // LiteLLM allows one alias for several teams.
  std::string path = "/" + SegmentOf(alias.empty() ? id : alias);
  while ((earlier != nullptr && earlier->IsImportedTeam(path)) || !draft.team_paths.insert(path).second) {
    path += "-" + ShortHash(id);
  }
  return path;
}

// The team of a key or an entry of /team/list. Null: it names none.
Team* FindOrAddTeam(const Node& holder, Draft& draft, bool* is_new) {
  const std::string alias = holder["team_alias"].Text().value_or("");
  const std::string id = holder["team_id"].Text().value_or(alias);
  if (id.empty() && alias.empty()) {
    return nullptr;
  }
  const auto [found, added] = draft.teams.try_emplace(id.empty() ? alias : id);
  *is_new = added;
  if (added) {
    found->second.path = NewTeamPath(id, alias, draft);
  }
  return &found->second;
}

void ReadPathLimits(const Node& holder, const Node& spend, Team& owner, Draft& draft) {
  Json limits = Json::object();
  const bool has_requests = ReadRateLimits(holder, limits);
  if (!limits.empty()) {
    draft.Add("RateLimit", "path:" + owner.path, std::move(limits));
  }
  ReadBudget(holder, spend, "path:" + owner.path, draft);
  owner.listed = true;
  const bool is_complete = CarriesLimits(holder);
  owner.usable = !IsBlocked(holder) && has_requests && is_complete && owner.usable;
}

void ReadMembership(const Node& entry, const Team& team, Draft& draft) {
  const std::string user = entry["user_id"].Text().value_or("");
  const Node rules = entry["litellm_budget_table"];
  entry["team_id"].Ignore();
  IgnoreBookkeeping(entry);
  if (!rules.is_object()) {
    return;
  }
  Team member = team;
  member.path += "/" + SegmentOf(user);
  if (user.empty() || member.path.size() > kMemberPathBytesMax || draft.members.contains({team.path, user})) {
    entry.Skip(Severity::kProtection, "is not imported: its user_id is missing, too long, or listed twice");
    return;
  }
  member.models = ReadModels(rules["allowed_models"], &team, draft);
  ReadPathLimits(rules, entry["spend"], member, draft);
  entry["budget_id"].Ignore();
  rules["budget_id"].Ignore();
  IgnoreBookkeeping(rules);
  rules.Say(Severity::kChanged, "applies to the user path /TEAM/USER_ID; give the member's later keys that path");
  if (member.models != team.models || member.usable != team.usable) {
    rules.Say(Severity::kProtection, "restricts only the member's keys in this import; give later keys the same rules");
  }
  draft.members.emplace(std::pair(team.path, user), std::move(member));
}

// Any other field of a member stays unread, and is reported.
void ReadRoles(const Node& members) {
  for (const Node& member : members.Elements()) {
    for (const char* name : {"user_id", "user_email", "user_alias", "role"}) {
      member[name].Ignore();
    }
    members.Say(Severity::kInfo, "is not imported: an admin token with the role team lets a team manage its keys");
  }
}

void ReadTeam(const Node& entry, Draft& draft) {
  bool is_new = false;
  Team* const team = FindOrAddTeam(entry, draft, &is_new);
  if (team == nullptr || !is_new) {
    entry.Skip(Severity::kProtection, "is not imported: it has no team_id, or that of an earlier team");
    return;
  }
  team->models = ReadModels(entry["models"], nullptr, draft);
  Json spec = Json::object();
  if (draft.earlier != nullptr && !draft.earlier->IsOwnTeam(team->path)) {
    spec["description"] = OriginOfTeam(entry["team_id"].Text().value_or(entry["team_alias"].Text().value_or("")));
  }
  // A document would replace the rules of a team that the operator has declared here.
  const bool has_rules =
      team->models.has_value() && (draft.earlier == nullptr || !draft.earlier->IsOwnTeam(team->path));
  if (has_rules) {
    spec["allowed_models"] = *team->models;
  }
  if (Json metadata = ReadMetadata(entry); !metadata.empty()) {
    spec["metadata"] = std::move(metadata);
  }
  if (!spec.empty()) {
    draft.Add("Team", team->path, std::move(spec));
  }
  ReadPathLimits(entry, entry["spend"], *team, draft);
  for (const Node& membership : entry["team_memberships"].Elements()) {
    ReadMembership(membership, *team, draft);
  }
  ReadRoles(entry["members_with_roles"]);
  if ((team->models.has_value() && !has_rules) || !team->usable) {
    entry[team->usable ? "models" : "team_id"].Say(
        Severity::kProtection, "restricts only the team's keys in this import; give later keys the same rules");
  }
  IgnoreBookkeeping(entry);
}

bool Covers(const std::set<std::string>& patterns, const std::string& model) {
  for (size_t size = 0; size <= model.size(); ++size) {
    if (patterns.contains(model.substr(0, size) + "*")) {
      return true;
    }
  }
  return patterns.contains(model);
}

std::set<std::string> Intersection(const std::set<std::string>& a, const std::set<std::string>& b) {
  std::set<std::string> out;
  std::copy_if(a.begin(), a.end(), std::inserter(out, out.end()), [&b](const auto& name) { return Covers(b, name); });
  std::copy_if(b.begin(), b.end(), std::inserter(out, out.end()), [&a](const auto& name) { return Covers(a, name); });
  return out;
}

// Adds what one element of `models` allows. False: it allows everything that the team may use.
bool AddModel(const Node& node, const Team* team, const Draft& draft, std::set<std::string>& out) {
  const std::string name = node.Text().value_or("no-default-models");
  const bool of_team = name == "all-team-models";
  if (name == "all-proxy-models" || name == "*" || (of_team && team != nullptr && team->listed)) {
    return false;
  }
  const auto group = draft.access_groups.find(name);
  const std::set<std::string> own = {name};
  for (const std::string& model : group == draft.access_groups.end() ? own : group->second) {
    if (of_team) {
      node.Say(Severity::kChanged, "allows no model: import /team/list too, or add the team's models to the key");
    } else if (model != "*" &&
               !IsName(std::string_view(model).substr(0, model.size() - (model.ends_with('*') ? 1 : 0)))) {
      node.Say(Severity::kChanged, "is not allowed for the key: a model is a name with an optional trailing *");
    } else if (model != "no-default-models") {
      out.insert(model);
    }
  }
  return true;
}

}  // namespace

std::optional<std::set<std::string>> ReadModels(const Node& models, const Team* team, const Draft& draft) {
  if (draft.source.exhausted()) {
    return std::nullopt;
  }

  const std::vector<Node> elements = models.Elements();
  std::set<std::string> own;
  bool restricted = !elements.empty();
  for (const Node& node : elements) {
    restricted = AddModel(node, team, draft, own) && restricted;
  }
  std::optional<std::set<std::string>> allowed;
  if (team != nullptr && team->models.has_value()) {
    allowed = restricted ? Intersection(own, *team->models) : team->models;
  } else if (restricted) {
    allowed = std::move(own);
  }

  constexpr size_t kBytesOfName = 128;
  draft.source.Spend(allowed.has_value() ? kBytesOfName * allowed->size() : 0);
  return allowed;
}

const Team* TeamOf(const Node& key, Draft& draft) {
  bool is_new = false;
  const Team* const team = FindOrAddTeam(key, draft, &is_new);
  if (is_new) {
    key[key["team_id"].present() ? "team_id" : "team_alias"].Say(
        Severity::kProtection, "is imported as the user path " + team->path +
                                   " without the team's models, limits and budget: import /team/list in the same "
                                   "command, or set them for that path");
  }
  return team;
}

const Team* MemberOrTeam(const Node& key, const Team* team, const Draft& draft) {
  const std::string user = team == nullptr ? "" : key["user_id"].Text().value_or("");
  if (team == nullptr || user.empty()) {
    return team;
  }
  key["user_id"].Say(Severity::kProtection,
                     "has only the rules of team_memberships: the user's own models, limits and budget are not "
                     "imported; set them on a user path");
  const auto member = draft.members.find({team->path, user});
  return member == draft.members.end() ? team : &member->second;
}

void IgnoreBookkeeping(const Node& holder) {
  for (const char* name :
       {"key_name", "created_at", "created_by", "updated_at", "updated_by", "last_active", "budget_reset_at",
        "rotation_count", "last_rotation_at", "settings_updated_at", "total_spend", "key_id"}) {
    holder[name].Ignore();
  }
  for (const char* name : {"spend", "soft_budget_cooldown", "auto_rotate", "allow_team_guardrail_config"}) {
    holder[name].IgnoreIfOff();
  }
  holder["metadata"].Members();  // reported one by one, because some are limits
}

void ReadTeams(Draft& draft) {
  for (const Node& entry : draft.sections.List("teams")) {
    ReadTeam(entry, draft);
  }
  for (const Node& entry : draft.litellm_settings["default_team_settings"].Elements()) {
    if (entry["team_id"].Text() == "default-settings") {
      entry.Skip(Severity::kProtection, "is not imported: a new user path has no rules; set them for each team");
    } else {
      ReadTeam(entry, draft);
    }
  }
}

}  // namespace aurora::litellm
