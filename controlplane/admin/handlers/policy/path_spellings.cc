#include "controlplane/admin/handlers/policy/path_spellings.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/policy/typing_error.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/base/lower_case.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

template <class Proto>
Proto ParsedOrEmpty(std::string_view value) {
  Proto proto;
  return proto.ParseFromArray(value.data(), static_cast<int>(value.size())) ? proto : Proto();
}

std::vector<std::string> UserPathsOf(std::string_view kind, std::string_view id, std::string_view value) {
  if (kind == schema::kAuthKey) {
    const auto key = ParsedOrEmpty<v1::AuthKeyResolved>(value);
    return {key.has_deactivated_at() ? "" : key.spec().user_path()};
  }
  if (kind == schema::kGuardrail) {
    return {ParsedOrEmpty<v1::GuardrailSpec>(value).user_path()};
  }
  if (kind == schema::kModelOverride) {
    const auto spec = ParsedOrEmpty<v1::ModelOverrideSpec>(value);
    return {spec.user_paths().values().begin(), spec.user_paths().values().end()};
  }
  if (const size_t mark = id.find('#'); kind == schema::kWorkflowScope && mark != std::string_view::npos) {
    return {std::string(id.substr(mark + 1))};
  }
  constexpr std::string_view kPathScope = "path:";
  const std::string scope = kinds::ScopeOf(kind, value).value_or("");
  return {scope.starts_with(kPathScope) ? scope.substr(kPathScope.size()) : ""};
}

}  // namespace

std::vector<std::string> PathAndAncestors(std::string_view path) {
  std::vector<std::string> out;
  for (size_t end = 2; end <= path.size(); ++end) {
    if (end == path.size() || path[end] == '/') {
      out.emplace_back(path.substr(0, end));
    }
  }
  return out;
}

std::vector<std::string_view> PathSpellings::Kinds() {
  return {schema::kAuthKey,       schema::kBudget,      schema::kRateLimit,  schema::kGuardrail, schema::kModelOverride,
          schema::kWorkflowScope, schema::kModelBudget, schema::kSessionCap, schema::kTeam};
}

void PathSpellings::Count(const std::vector<std::string>& paths, bool of_key, int64_t change) {
  for (const std::string& path : paths) {
    for (const std::string& spelling : PathAndAncestors(path)) {
      const auto group = spellings_.try_emplace(absl::AsciiStrToLower(spelling)).first;
      Uses& uses = group->second[spelling];
      (of_key ? uses.second : uses.first) += change;
      if (uses == Uses()) {
        group->second.erase(spelling);
      }
      if (group->second.empty()) {
        spellings_.erase(group);
      }
    }
  }
}

void PathSpellings::Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> value) {
  const bool of_key = kind == schema::kAuthKey;
  std::pair<std::string, std::string> row(kind, id);
  if (const auto old = rows_.extract(row)) {
    Count(old.mapped(), of_key, -1);
  }
  std::vector<std::string> paths = value.has_value() ? UserPathsOf(kind, id, *value) : std::vector<std::string>();
  std::erase(paths, "");
  if (!paths.empty()) {
    Count(paths, of_key, 1);
    rows_.emplace(std::move(row), std::move(paths));
  }
}

std::string PathSpellings::Conflict(std::string_view path, bool of_key) const {
  for (const std::string& own : PathAndAncestors(path)) {
    const auto group = spellings_.find(absl::AsciiStrToLower(own));
    if (group == spellings_.end()) {
      continue;
    }
    const auto found = group->second.find(own);
    const Uses own_uses = of_key && found != group->second.end() ? found->second : Uses();
    const std::string parent = own.substr(0, own.rfind('/'));  // a difference in it has been judged already
    for (const auto& [other, uses] : group->second) {
      if (other != own && other.starts_with(parent) && uses >= own_uses) {
        return absl::StrCat(own, " differs from ", other,
                            " only in case, so they are separate paths with separate limits");
      }
    }
  }
  return "";
}

PathSpellings::Uses PathSpellings::UsesOf(const std::string& spelling) const {
  const auto group = spellings_.find(absl::AsciiStrToLower(spelling));
  return group != spellings_.end() && group->second.contains(spelling) ? group->second.at(spelling) : Uses();
}

bool PathSpellings::IsTeam(const std::string& path) const {
  return rows_.contains({std::string(schema::kTeam), path});
}

std::vector<std::string> PathSpellings::NestedTeamsNamed(const std::string& path) const {
  std::vector<std::string> teams;
  auto at = rows_.lower_bound({std::string(schema::kTeam), ""});
  for (; at != rows_.end() && at->first.first == schema::kTeam; ++at) {
    if (const std::string& team = at->first.second; team.rfind('/') > 0 && absl::EndsWithIgnoreCase(team, path)) {
      teams.push_back(team);
    }
  }
  return teams;
}

// Returns the siblings that are one typing error away. Like the argument, they are in lower case.
std::vector<std::string> PathSpellings::MistypedAs(const std::string& lower) const {
  constexpr int kSiblingsMax = 1000;  // The status checks every key, and a path may have very many below it.
  const std::string parent = lower.substr(0, lower.rfind('/') + 1);
  std::vector<std::string> siblings;
  auto at = spellings_.lower_bound(parent);
  for (int i = 0; i < kSiblingsMax && at != spellings_.end() && at->first.starts_with(parent); ++i) {
    if (const size_t slash = at->first.find('/', parent.size()); slash != std::string::npos) {
      at = spellings_.lower_bound(at->first.substr(0, slash) + static_cast<char>('/' + 1));
      continue;
    }
    if (IsTypingError(std::string_view(lower).substr(parent.size()),
                      std::string_view(at->first).substr(parent.size()))) {
      siblings.push_back(at->first);
    }
    ++at;
  }
  return siblings;
}

std::vector<std::string> PathSpellings::SimilarTo(const std::string& path) const {
  const std::string lower = absl::AsciiStrToLower(path);
  std::vector<std::string> groups = MistypedAs(lower);
  if (spellings_.contains(lower)) {
    groups.insert(groups.begin(), lower);
  }

  const std::string parent = path.substr(0, path.rfind('/') + 1);
  std::vector<std::string> similar;
  for (const std::string& group : groups) {
    for (const auto& [other, uses] : spellings_.at(group)) {
      if (other != path && other.starts_with(parent)) {
        similar.push_back(other);
      }
    }
  }
  return similar;
}

// A key is suspect on a path without rules, and a rule on a path without keys.
std::string PathSpellings::MeantBy(const std::string& path, bool of_key) const {
  const auto [own_rules, own_keys] = UsesOf(path);
  if ((of_key ? own_rules : own_keys) > 0 || path.find('@') != std::string::npos) {
    return "";
  }

  for (const std::string& sibling : MistypedAs(absl::AsciiStrToLower(path))) {
    const auto& [other, uses] = *spellings_.at(sibling).begin();
    const bool better_known =
        of_key ? uses.first > 0 || (own_keys <= 1 && uses.second > 1) : uses != Uses(1, 0) || IsTeam(other);
    if (better_known) {
      return other;
    }
  }
  return "";
}

std::string PathSpellings::NearMiss(std::string_view path, bool of_key) const {
  for (const std::string& own : PathAndAncestors(path)) {
    if (const std::string meant = MeantBy(own, of_key); !meant.empty()) {
      return absl::StrCat(own, " is a separate path with separate limits; did you mean ", meant, "?");
    }
  }
  return "";
}

std::string PathSpellings::MovesPerson(std::string_view path) const {
  const std::string parent(path.substr(0, path.rfind('/') + 1));
  const std::string person = parent + Utf8ToLower(path.substr(parent.size()));
  const bool has_default = UsesOf(parent + "*").first > 0;
  const bool has_keys = UsesOf(std::string(path)).second > 0;
  return person == path || !has_default || has_keys
             ? ""
             : absl::StrCat("people are recorded in lower case, so the limit of ", std::string(path),
                            " counts the usage of another spelling; set the limit on ", person, " instead");
}

}  // namespace aurora::admin
