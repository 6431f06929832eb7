#include "shared/config/file/short_form.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "shared/base/mask_secrets.h"
#include "shared/base/status.h"
#include "shared/config/file/doubts.h"
#include "shared/config/file/unknown_key.h"
#include "shared/config/registry.h"
#include "shared/config/value.h"
#include "shared/provider/types.h"
#include "shared/schema/kinds.h"

namespace aurora::config {
namespace {

using yaml::Node;

// What other gateways call the sections.
constexpr auto kOtherSectionNames =
    std::to_array<std::pair<std::string_view, std::string_view>>({{"api_keys", "keys"},
                                                                  {"virtual_keys", "keys"},
                                                                  {"consumers", "keys"},
                                                                  {"clients", "keys"},
                                                                  {"apps", "keys"},
                                                                  {"fallbacks", "aliases"},
                                                                  {"routes", "aliases"},
                                                                  {"routing", "aliases"},
                                                                  {"model_list", "aliases"},
                                                                  {"model_groups", "aliases"},
                                                                  {"model_aliases", "aliases"},
                                                                  {"backends", "providers"},
                                                                  {"upstreams", "providers"},
                                                                  {"groups", "teams"},
                                                                  {"projects", "teams"},
                                                                  {"limits", "rate_limits"},
                                                                  {"quotas", "rate_limits"},
                                                                  {"prices", "pricing"},
                                                                  {"costs", "pricing"},
                                                                  {"mcp", "mcp_servers"},
                                                                  {"tools", "mcp_servers"},
                                                                  {"alerts", "webhooks"},
                                                                  {"alerting", "webhooks"},
                                                                  {"notifications", "webhooks"},
                                                                  {"filters", "guardrails"}});

std::string Letters(std::string_view word) {
  std::string letters = absl::AsciiStrToLower(std::string(word));
  std::erase_if(letters, [](char c) { return c == '-' || c == '_'; });
  return letters;
}

std::vector<std::string> AllSections() {
  std::vector<std::string> sections;
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (schema::IsInFiles(info)) {
      sections.push_back(SectionOfKind(info.names.kind));
    }
  }
  return sections;
}

Node TextNode(std::string name, std::string text, int line) {
  return {Node::Type::kQuoted, line, std::move(name), std::move(text), {}};
}

Node Container(Node::Type type, std::string name, int line, std::vector<Node> children = {}) {
  return {type, line, std::move(name), "", std::move(children)};
}

Node* MemberOf(Node& map, std::string_view name) {
  const auto found = std::ranges::find(map.children, name, &Node::name);
  return found == map.children.end() ? nullptr : &*found;
}

std::string PathOfTeam(const std::string& team) {
  return team.starts_with('/') ? team : "/" + team;
}

// Returns "; ADVICE" for each member of a section that is no policy.
std::string AdviceForMembers(const Node& section) {
  std::vector<std::string> advice;
  const auto add = [&advice](const std::vector<std::string>& path) {
    const std::string text = AdviceForKey(path);
    if (!text.empty() && std::ranges::count(advice, "; " + text) == 0) {
      advice.push_back("; " + text);
    }
  };

  if (section.type != Node::Type::kMap) {
    add({section.name});
  }
  constexpr size_t kMembersMax = 16;  // Each is compared with all settings.
  for (size_t i = 0; section.type == Node::Type::kMap && i < std::min(section.children.size(), kMembersMax); ++i) {
    add({section.name, section.children[i].name});
  }
  return absl::StrJoin(advice, "");
}

// One level of indentation too few turns a field into an entity, and one too many does that to a section.
bool LooksMisplaced(std::string_view kind, const Node& entry) {
  if (kind == schema::kAlias) {
    return entry.name == "fallback" || entry.name == "fallbacks" || entry.name == "targets" || entry.name == "strategy";
  }
  return entry.type == Node::Type::kNull && (!KindNamed(entry.name).empty() || IsRestriction(entry.name));
}

bool LooksLikeVariable(const std::string& text) {
  return text.ends_with("_KEY") && text == absl::AsciiStrToUpper(text) && text.find(':') == std::string::npos;
}

class Expander {
 public:
  Expanded Run(const Node& policy) && {
    out_.list = Container(Node::Type::kList, policy.name, policy.line);
    for (const Node& section : policy.children) {
      AddSection(section);
    }
    WarnOfMisspeltTeams();
    return std::move(out_);
  }

 private:
  void Reject(const Node& at, const std::string& text) {
    out_.mistakes.push_back(absl::StrCat("line ", at.line, ": ", text));
  }

  void Warn(const Node& at, const std::string& text) {
    out_.warnings.push_back(absl::StrCat("line ", at.line, ": ", text));
  }

  void AddSection(const Node& section);
  void RejectSection(const Node& section);
  void AddEntry(std::string_view kind, const Node& entry);
  // These return what is wrong, or "".
  std::string ExpandTeam(Node& spec);
  std::string ExpandApiKey(Node& spec);
  std::string ExpandAlias(Node& spec);
  static std::string ExpandTargets(Node& spec, bool has_strategy);
  std::string TypeByName(const Node& entry, const std::string& title);
  void WarnOfMisspeltTeams();

  Expanded out_;
  std::vector<std::string> declared_teams_;  // paths
  std::vector<Node> team_references_;
};

void Expander::AddSection(const Node& section) {
  const std::string_view kind = KindNamed(section.name);
  if (!schema::IsInFiles(schema::InfoOfKind(kind))) {
    RejectSection(section);
  } else if (section.type == Node::Type::kMap) {
    for (const Node& entry : section.children) {
      AddEntry(kind, entry);
    }
  } else if (section.type != Node::Type::kNull) {
    Reject(section, "policy." + section.name + ": want one `NAME: {FIELD: VALUE, ...}` on each line below it, " +
                        "without dashes" + (section.IsScalar() ? AdviceForMembers(section) : ""));
  }
}

void Expander::RejectSection(const Node& section) {
  const auto is_in_section = [&section](const Setting& one) { return one.key.starts_with(section.name + "."); };
  const std::string meant = SectionMeantBy(section.name);
  const std::string shown = "policy." + MaskSecrets(section.name.substr(0, 80));
  const std::string advice = AdviceForMembers(section);

  if (std::ranges::any_of(Settings(), is_in_section)) {
    Reject(section, shown + ": is a section of settings; move it out of `policy`, to the start of its line" + advice);
  } else if (!advice.empty() && (meant.empty() || section.IsScalar())) {
    Reject(section, shown + ": no such section" + advice + " (settings belong outside `policy`)");
  } else if (meant.empty()) {
    Reject(section, shown + ": no such section, want one of " + absl::StrJoin(AllSections(), ", ") + advice);
  } else {
    Reject(section, shown + ": no such section, did you mean " + meant + "?");
    Node renamed = section;  // Its entries may have mistakes too.
    renamed.name = meant;
    if (!section.IsScalar()) {
      AddSection(renamed);
    }
  }
}

void Expander::AddEntry(std::string_view kind, const Node& entry) {
  const std::string name = kind == schema::kTeam ? PathOfTeam(entry.name) : entry.name;
  const std::string title = std::string(kind) + " " + MaskSecrets(name) + ": ";
  if (kind == schema::kTeam) {
    declared_teams_.push_back(name);
  }
  // The entity above it would lack this restriction. No entity is likely to have such a name.
  if (entry.type == Node::Type::kNull && entry.name.contains('_') && IsRestriction(entry.name)) {
    Reject(entry, title + "has the name of a field; indent it below its entity, and give it a value");
    return;
  }
  if (LooksMisplaced(kind, entry)) {
    Warn(entry, title + "has the name of a field or a section; check its indentation");
  }

  Node spec = Container(Node::Type::kMap, "spec", entry.line);
  if (entry.type == Node::Type::kMap) {
    spec.children = entry.children;
  } else if (kind == schema::kAlias && entry.type != Node::Type::kNull) {
    spec.children.emplace_back(entry).name = "targets";
  } else if (entry.type != Node::Type::kNull) {
    Reject(entry, title + "want its fields as {FIELD: VALUE, ...}" +
                      (kind == schema::kProvider ? ", such as {api_key: env:NAME}" : ""));
    return;
  }
  KeepSpellings(spec);
  for (const Node& empty : TakeEmptyRestrictions(spec, SpelledNull::kRejected)) {
    Reject(empty, title + EmptyRestrictionText(empty));
  }

  std::string mistake;
  if (kind == schema::kProvider) {
    mistake = ExpandApiKey(spec);
  } else if (kind == schema::kAlias) {
    mistake = ExpandAlias(spec);
  } else if (kind == schema::kAuthKey || kind == schema::kGuardrail) {
    mistake = ExpandTeam(spec);
  }
  if (!mistake.empty()) {
    Reject(entry, title + mistake);
    return;
  }
  if (kind == schema::kProvider && MemberOf(spec, "type") == nullptr) {
    spec.children.push_back(TextNode("type", TypeByName(entry, title), entry.line));
  }

  std::vector<Node> members = {TextNode("kind", std::string(kind), entry.line), TextNode("name", name, entry.line)};
  members.push_back(std::move(spec));
  out_.list.children.push_back(Container(Node::Type::kMap, "", entry.line, std::move(members)));
}

std::string Expander::ExpandApiKey(Node& spec) {
  if (Node* const key = MemberOf(spec, "api_key"); key != nullptr) {
    if (MemberOf(spec, "credentials") != nullptr) {
      return "api_key is set together with credentials, want one of them";
    }
    if (key->type == Node::Type::kList) {
      return "api_key: want one key; for several, write credentials: [{api_key: env:FIRST}, {api_key: env:SECOND}]";
    }
    if (LooksLikeVariable(key->text)) {
      Warn(*key, "api_key looks like the name of a variable, but is used as the key; write env: before it");
    }
    const Node credential = Container(Node::Type::kMap, "", key->line, {*key});
    *key = Container(Node::Type::kList, "credentials", key->line, {credential});
  }
  return "";
}

// Only the whole name counts, because the key of "openai-azure" must not be sent to OpenAI.
std::string Expander::TypeByName(const Node& entry, const std::string& title) {
  if (provider::TypeFromName(entry.name).has_value()) {
    return entry.name;
  }

  const std::string types = absl::StrReplaceAll(Absl(provider::kTypeNames), {{"|", ", "}});
  Reject(entry, title + "its name is no provider type, so add `type`, which is openai for any compatible server; " +
                    "allowed are " + types);
  return "openai";  // With it, the other fields can still be checked.
}

std::string Expander::ExpandAlias(Node& spec) {
  const Node* const strategy = MemberOf(spec, "strategy");
  const bool has_strategy = strategy != nullptr && strategy->type != Node::Type::kNull && !strategy->text.empty();
  std::string mistake = ExpandTargets(spec, has_strategy);

  Node* const rules = MemberOf(spec, "rules");
  for (size_t i = 0; mistake.empty() && rules != nullptr && i < rules->children.size(); ++i) {
    mistake = ExpandTeam(rules->children[i]);
    mistake = mistake.empty() ? ExpandTargets(rules->children[i], has_strategy) : mistake;
    mistake.insert(0, mistake.empty() ? "" : absl::StrCat("rules[", i, "]: "));
  }
  return mistake;
}

std::string Expander::ExpandTargets(Node& spec, bool has_strategy) {
  Node* const targets = MemberOf(spec, "targets");
  if (targets != nullptr && targets->IsScalar()) {
    *targets = Container(Node::Type::kList, "targets", targets->line, {*targets});
  }
  if (targets == nullptr || targets->type != Node::Type::kList ||
      std::ranges::none_of(targets->children, &Node::IsScalar)) {
    return "";
  }
  if (!std::ranges::all_of(targets->children, &Node::IsScalar)) {
    return "want either only names of models, in the order of fallback, or only {model: NAME, order: NUMBER}";
  }

  // A strategy chooses among the targets of one order.
  const int step = has_strategy ? 0 : 1;
  int order = 0;
  for (Node& target : targets->children) {
    if (target.text.find_first_of(", ") != std::string::npos) {
      return Quoted(target.text) + " is not one model; write several as [FIRST, SECOND]";
    }
    target = Container(Node::Type::kMap, "", target.line, {TextNode("model", target.text, target.line)});
    if (order > 0) {
      target.children.push_back({Node::Type::kPlain, target.line, "order", std::to_string(order), {}});
    }
    order += step;
  }
  return "";
}

std::string Expander::ExpandTeam(Node& spec) {
  Node* const team = MemberOf(spec, "team");
  if (team == nullptr) {
    return "";
  }
  if (MemberOf(spec, "user_path") != nullptr) {
    return "team is set together with user_path, want one of them";
  }
  if (team->type == Node::Type::kList || team->type == Node::Type::kMap ||
      (team->type == Node::Type::kQuoted && team->text.empty())) {
    return "team: want the name of one team";
  }

  *team = TextNode("user_path", PathOfTeam(team->text), team->line);
  team_references_.push_back(*team);
  return "";
}

// A team need not be declared, but in a file that declares others it is suspect.
void Expander::WarnOfMisspeltTeams() {
  constexpr size_t kComparedMax = 64;  // Each is compared with all teams.
  const std::set<std::string> declared(declared_teams_.begin(), declared_teams_.end());
  size_t compared = 0;
  for (const Node& reference : team_references_) {
    const std::string top = reference.text.substr(0, reference.text.find('/', 1));
    if (declared.empty() || declared.contains(reference.text) || declared.contains(top) || ++compared > kComparedMax) {
      continue;
    }
    const std::string near = Nearest(reference.text, declared_teams_);
    Warn(reference, absl::StrCat("the team ", Quoted(reference.text.substr(1)), " is not among `teams`",
                                 near.empty() ? "" : ", did you mean " + near.substr(1) + "?"));
  }
}

}  // namespace

bool IsShortForm(const Node& policy) {
  return policy.type == Node::Type::kMap && policy.Find("kind") == nullptr;
}

Expanded ExpandShortForm(const Node& policy) {
  return Expander().Run(policy);
}

std::string_view KindNamed(std::string_view word) {
  const std::string letters = Letters(word);
  for (const schema::KindInfo& info : schema::kKindTable) {
    const std::string kind = Letters(info.names.kind);
    const bool is_its_plural = letters == kind + (kind.ends_with('s') ? "es" : "s");
    const bool is_its_group =
        schema::IsInFiles(info) && (letters == Letters(info.names.group) || letters == Letters(info.names.list));
    if (letters == kind || is_its_plural || is_its_group) {
      return info.names.kind;
    }
  }
  return "";
}

std::string SectionOfKind(std::string_view kind) {
  const schema::KindNames names = schema::InfoOfKind(kind).names;
  return std::string(kind == schema::kAuthKey || kind == schema::kPricing ? names.group : names.list);
}

std::string SectionMeantBy(const std::string& word) {
  if (const std::string_view kind = KindNamed(word); schema::IsInFiles(schema::InfoOfKind(kind))) {
    return SectionOfKind(kind);
  }
  for (const auto& [other, section] : kOtherSectionNames) {
    if (Letters(word) == Letters(other) || Letters(word) + "s" == Letters(other)) {
      return std::string(section);
    }
  }
  return Nearest(word, AllSections());
}

}  // namespace aurora::config
