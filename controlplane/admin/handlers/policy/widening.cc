#include "controlplane/admin/handlers/policy/widening.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/policy/model_spelling.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/typing_error.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "controlplane/policy/store/values.h"
#include "shared/fields/stored_form.h"
#include "shared/people/owner.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// A part of an entity that has no effect if it is wrong.
struct Restricted {
  enum class Names : uint8_t { kPathOfKey, kPathOfRule, kKey, kModel, kSpentModel, kProvider, kHiddenRule };

  Names names;
  std::string field;
  std::string text;
};
using RestrictedParts = std::vector<Restricted>;

template <class Spec>
Spec SpecOfRow(std::string_view kind, std::string_view value) {
  Spec spec;
  return spec.ParseFromString(fields::FromStoredForm(kind, value)) ? spec : Spec();
}

template <class List>
void AddEntries(Restricted::Names names, std::string_view field, const List& entries, RestrictedParts& parts) {
  for (int i = 0; i < entries.size(); ++i) {
    parts.push_back({names, kinds::Indexed(field, i), entries[i]});
  }
}

// A rule for a path may keep its users away from the other targets.
void AddRulesOfAlias(const v1::AliasSpec& alias, RestrictedParts& parts) {
  for (int i = 0; i < alias.rules_size(); ++i) {
    const v1::AliasRule& rule = alias.rules(i);
    const std::string field = kinds::Indexed("rules", i);
    parts.push_back({Restricted::Names::kPathOfRule, field + ".user_path", rule.user_path()});
    const auto hides = [&rule](const v1::AliasRule& earlier) { return Hides(earlier, rule); };
    if (std::any_of(alias.rules().begin(), alias.rules().begin() + i, hides)) {
      parts.push_back({Restricted::Names::kHiddenRule, field, rule.user_path()});
    }
  }
}

RestrictedParts RestrictedPartsOf(std::string_view kind, std::string_view value) {
  using enum Restricted::Names;
  RestrictedParts parts;
  if (kind == schema::kAuthKey) {
    const auto key = SpecOfRow<v1::AuthKeyResolved>(kind, value);
    parts.push_back({kPathOfKey, "user_path", key.spec().user_path()});
    AddEntries(kModel, "denied_models", key.spec().denied_models(), parts);
  } else if (kind == schema::kTeam) {
    AddEntries(kModel, "denied_models", SpecOfRow<v1::TeamSpec>(kind, value).denied_models(), parts);
  } else if (kind == schema::kGuardrail) {
    parts.push_back({kPathOfRule, "user_path", SpecOfRow<v1::GuardrailSpec>(kind, value).user_path()});
  } else if (kind == schema::kAlias) {
    AddRulesOfAlias(SpecOfRow<v1::AliasSpec>(kind, value), parts);
  } else if (kind == schema::kModelOverride) {
    if (const auto rule = SpecOfRow<v1::ModelOverrideSpec>(kind, value); !rule.enabled() || rule.has_user_paths()) {
      parts.push_back({kModel, "selector", rule.selector()});
    }
  } else if (kind == schema::kWorkflow) {
    if (const auto workflow = SpecOfRow<v1::WorkflowSpec>(kind, value); !workflow.guardrails().empty()) {
      parts = {{kPathOfRule, "user_path", workflow.user_path()},
               {kProvider, "provider", workflow.provider()},
               {kModel, "model", workflow.model()}};
    }
  } else if (const std::string scope = ScopeOf(kind, value); kind != schema::kCredit) {
    parts.push_back({scope.starts_with("key:") ? kKey : kPathOfRule, "scope", scope.substr(scope.find(':') + 1)});
  }
  if (kind == schema::kModelBudget) {
    AddEntries(kSpentModel, "models", SpecOfRow<v1::ModelBudgetSpec>(kind, value).models(), parts);
  }

  std::erase_if(parts, [](const Restricted& part) { return part.text.empty() || part.text == "/"; });
  return parts;
}

// What the name in the scope key:NAME may have been meant as.
class Namesakes {
 public:
  void Add(std::string_view kind, std::string_view id, std::string_view value) {
    if (kind == schema::kTeam) {
      const auto team = SpecOfRow<v1::TeamSpec>(kind, value);
      AddPath(team.path());
      paths_.emplace(absl::AsciiStrToLower(team.display_name()), team.path());
    } else if (kind == schema::kAuthKey) {
      if (const auto key = SpecOfRow<v1::AuthKeyResolved>(kind, value); !key.has_deactivated_at()) {
        keys_.emplace_back(id, key.spec().name());
        AddPath(key.spec().user_path());
        AddPath(people::OwnerOf(key.spec()).path);
      }
    }
  }

  // Returns what to write instead, or "".
  std::string AdviceFor(const std::string& typed) const {
    const auto named = std::ranges::find(keys_, typed, &Key::second);
    if (named != keys_.end()) {
      return "for the key of that name, write key:" + named->first;
    }

    const std::string lower = absl::AsciiStrToLower(typed);
    if (const auto path = paths_.lower_bound({lower, ""}); path != paths_.end() && path->first == lower) {
      return absl::StrCat("for the team or person, write ", path->second, " (in a file: path:", path->second, ")");
    }

    const auto is_near = [&typed](const std::string& known) {
      return IsTypingError(typed, known) || absl::EqualsIgnoreCase(typed, known);
    };
    const auto near =
        std::ranges::find_if(keys_, [&](const Key& key) { return is_near(key.first) || is_near(key.second); });
    return near == keys_.end() ? ""
                               : absl::StrCat("did you mean ", near->second, " (key:", near->first,
                                              ")? If not, create the key first or in the same file");
  }

 private:
  using Key = std::pair<std::string, std::string>;  // id and name

  void AddPath(const std::string& path) {
    for (const std::string& each : PathAndAncestors(path)) {
      paths_.emplace(absl::AsciiStrToLower(each.substr(each.rfind('/') + 1)), each);
    }
  }

  std::vector<Key> keys_;
  std::set<std::pair<std::string, std::string>> paths_;  // each after a name for it in lower case
};

class WideningFinder {
 public:
  WideningFinder(KnownPolicy stored, store::Reader& reader, std::span<const ProposedRow> rows, std::string team_paths)
      : policy_(std::move(stored)), reader_(reader), rows_(rows), team_paths_(std::move(team_paths)) {
    for (const ProposedRow& row : rows) {
      policy_.Apply(row.kind, row.id, row.value);
      written_.Apply(row.kind == schema::kWorkflow ? schema::kWorkflowScope : row.kind, row.id, row.value);
      if (row.kind == schema::kTeam) {
        written_teams_.Apply(row.kind, row.id, row.value);
      } else if (row.kind == schema::kAuthKey) {
        written_keys_.insert(row.id);
      }
    }
  }

  absl::Status Check(const ProposedRow& row) {
    if (row.means_existing) {
      return CheckTeamIsMeant(row.id);
    }

    RestrictedParts parts = RestrictedPartsOf(row.kind, row.value);
    const auto stored = parts.empty() ? std::nullopt : FindRow(reader_, row.kind, row.id).value_or(std::nullopt);
    if (stored.has_value()) {
      std::set<std::pair<Restricted::Names, std::string>> old;
      for (Restricted& part : RestrictedPartsOf(row.kind, stored->resolved.value_or(""))) {
        old.emplace(part.names, std::move(part.text));
      }
      std::erase_if(parts, [&old](const Restricted& part) { return old.contains({part.names, part.text}); });
    }

    for (const Restricted& part : parts) {
      if (const std::string why = WhyWrong(part); !why.empty()) {
        return kinds::Bad(part.field, why);
      }
    }
    return absl::OkStatus();
  }

 private:
  absl::Status CheckTeamIsMeant(const std::string& path) const {
    const bool is_known = policy_.paths->HasRules(path) || policy_.paths->HasKeys(path);
    const std::string meant = is_known ? "" : PathMeantBy(path, /*of_key=*/false);
    if (meant.empty()) {
      return absl::OkStatus();
    }
    return kinds::Bad("path",
                      absl::StrCat("there is no team ", path, ", so this would not apply to ", meant, "; write ", meant,
                                   ", or declare the other with `aurora-ctl teams create ", path, "`"));
  }

  std::string WhyWrong(const Restricted& part) {
    switch (part.names) {
      case Restricted::Names::kPathOfKey:
        return WhyWrongPath(part.text, /*of_key=*/true);
      case Restricted::Names::kPathOfRule:
        return WhyWrongPath(part.text, /*of_key=*/false);
      case Restricted::Names::kKey:
        return WhyWrongKey(part.text);
      case Restricted::Names::kModel:
        return WhyWrongModel(part.text);
      case Restricted::Names::kSpentModel:
        return IsOnlyAlias(policy_, part.text)
                   ? kinds::Quote(part.text) + " is an alias, so the budget would count nothing; name its targets"
                   : WhyWrongModel(part.text);
      case Restricted::Names::kProvider:
        return WhyWrongProvider(part.text);
      case Restricted::Names::kHiddenRule:
        return "an earlier rule matches all its requests first, so it would never apply to " + part.text +
               "; move it up";
    }
    return "";
  }

  bool MayKnowOf(const std::string& path) const {
    const auto covers = [&path](const std::string& own) { return access::Covers(own, path); };
    return team_paths_.empty() || std::ranges::any_of(access::TeamPaths(team_paths_), covers);
  }

  // A path that is stored already is meant, and so is one that the write has both a key and a rule for.
  bool IsEstablished(const std::string& path, bool of_key) const {
    if (policy_.paths->HasRules(path) || policy_.paths->HasKeys(path) || written_teams_.HasRules(path)) {
      return true;
    }
    return of_key ? written_.HasRules(path) : written_.HasKeys(path);
  }

  std::string PathMeantBy(const std::string& path, bool of_key) const {
    // People's names are often alike, and an undeclared path below the top may be a person's.
    const bool is_top = path.rfind('/') == 0 && !path.contains('@');
    for (const PathSpellings* const known : {policy_.paths, &written_}) {
      for (const std::string& other : known->SimilarTo(path)) {
        const bool has_counterpart = of_key ? known->HasRules(other) : known->HasKeys(other);
        if ((known->IsTeam(other) || (is_top && has_counterpart)) && MayKnowOf(other)) {
          return other;
        }
      }

      // `--team research` may stand for /acme/research.
      for (const std::string& team : is_top ? known->NestedTeamsNamed(path) : std::vector<std::string>()) {
        if (MayKnowOf(team)) {
          return team;
        }
      }
    }
    return "";
  }

  std::string WhyWrongPath(const std::string& path, bool of_key) const {
    for (const std::string& own : PathAndAncestors(path)) {
      const std::string meant = IsEstablished(own, of_key) ? "" : PathMeantBy(own, of_key);
      if (!meant.empty()) {
        return absl::StrCat(own, " is a separate path, so ",
                            of_key ? "the key would escape the rules of " : "this would not apply to ", meant,
                            "; write ", meant, ", or declare the other with `aurora-ctl teams create ", own, "`");
      }
    }
    return "";
  }

  // A limit may precede its key, so a name that resembles nothing is left to the warning.
  std::string WhyWrongKey(const std::string& id) {
    if (!team_paths_.empty() || written_keys_.contains(id) ||
        !absl::IsNotFound(reader_.Get(schema::kAuthKey, id).status())) {
      return "";
    }
    if (!namesakes_.has_value()) {
      namesakes_ = ReadNamesakes();
    }
    const std::string advice = namesakes_->AdviceFor(id);
    return advice.empty() ? ""
                          : "no API key has the id " + kinds::Quote(id) + ", so this would limit nothing; " + advice;
  }

  Namesakes ReadNamesakes() {
    Namesakes namesakes;
    for (const std::string_view kind : {schema::kAuthKey, schema::kTeam}) {
      const auto add = [&namesakes, kind](std::string_view id, std::string_view value) {
        namesakes.Add(kind, id, value);
        return true;
      };
      store::VisitAllValues(reader_, kind, add).IgnoreError();
    }
    for (const ProposedRow& row : rows_) {
      namesakes.Add(row.kind, row.id, row.value);
    }
    return namesakes;
  }

  std::string WhyWrongProvider(const std::string& name) const {
    if (policy_.providers.contains(name)) {
      return "";
    }
    for (const auto& [known, provider] : policy_.providers) {
      if (IsTypingError(name, known) || absl::EqualsIgnoreCase(name, known)) {
        return absl::StrCat("no provider ", kinds::Quote(name), " is here, so this would restrict nothing; write ",
                            known, ", or create that provider first");
      }
    }
    return "";
  }

  // A model may be restricted before it appears, so only a name that resembles a known one is wrong.
  std::string WhyWrongModel(const std::string& entry) const {
    if (entry.starts_with("mcp:") || MatchesAlias(policy_, entry) || DeniesKnownModel(policy_, entry)) {
      return "";
    }
    std::string meant = Respelled(policy_, entry, /*aliases=*/true);
    if (meant.empty() && !entry.ends_with('*') && !entry.ends_with('/')) {
      meant = MistypedName(policy_, entry);
    }
    if (!meant.empty()) {
      return absl::StrCat(kinds::Quote(entry), " is no known model, so this would restrict nothing; write ", meant,
                          ", or store the other as a Model first");
    }
    return entry.contains('/') ? WhyWrongProvider(entry.substr(0, entry.find('/'))) : "";
  }

  KnownPolicy policy_;  // with the rows, but its paths are only the stored ones
  store::Reader& reader_;
  const std::span<const ProposedRow> rows_;
  const std::string team_paths_;
  PathSpellings written_;
  PathSpellings written_teams_;
  NameSet written_keys_;
  std::optional<Namesakes> namesakes_;
};

}  // namespace

bool MayWiden(const ProposedRow& row) {
  return row.means_existing || !RestrictedPartsOf(row.kind, row.value).empty();
}

std::optional<Widening> FindWidening(KnownPolicy stored, store::Reader& reader, std::span<const ProposedRow> rows,
                                     const std::string& team_paths) {
  WideningFinder finder(std::move(stored), reader, rows, team_paths);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (absl::Status status = finder.Check(rows[i]); !status.ok()) {
      return Widening{i, std::move(status)};
    }
  }
  return std::nullopt;
}

}  // namespace aurora::admin
