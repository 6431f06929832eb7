#include "shared/config/file/doubts.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "shared/config/value.h"

namespace aurora::config {
namespace {

struct Restriction {
  std::string_view field;
  const char* if_empty;
};

constexpr auto kRestrictions = std::to_array<Restriction>({
    {"allowed_models", "allows every model; write [] to allow none"},
    {"allowed_providers", "allows every provider; write [] to allow none"},
    {"user_paths", "allows all users; name their paths"},
    {"user_path", "means no team, so no team's budget applies; name the path"},
    {"team", "means no team, so no team's budget applies; name the team"},
    {"only_in_regions", "allows every region; name the regions"},
    {"rate_limits", "sets no limit; name the limits"},
    {"requests_per_minute", "sets no limit; give the number"},
    {"requests_per_day", "sets no limit; give the number"},
    {"tokens_per_minute", "sets no limit; give the number"},
    {"tokens_per_day", "sets no limit; give the number"},
    {"concurrent_requests", "sets no limit; give the number"},
    {"budget_usd", "sets no budget; give the amount"},
    {"person_budget_usd", "sets no budget; give the amount"},
    {"expires_at", "means never; give the date"},
    {"base_url", "means the vendor's own URL; give the URL"},
    {"denied_models", "denies no model; name the models"},
    {"models", "restricts no model; name the models"},
    {"enabled", "means true; write true or false"},
    {"owner", "means no person, so no block or budget of theirs applies; name the person"},
    {"person_header", "names no person, so no block or budget of theirs applies; name the header"},
    {"person_from_body", "means false; write true or false"},
    {"require_session", "means false; write true or false"},
    {"reject_unpriced", "means false; write true or false"},
    {"deny_unowned_objects", "means false; write true or false"},
    {"pinned", "means false; write true or false"},
    {"limit_usd", "sets no limit; give the amount"},
    {"max_requests", "sets no limit; give the number"},
    {"input_tokens_per_minute", "sets no limit; give the number"},
    {"output_tokens_per_minute", "sets no limit; give the number"},
    {"address_concurrency", "sets no limit; give the number"},
    {"max_characters", "sets no limit; give the number"},
    {"max_messages", "sets no limit; give the number"},
    {"weight", "means 1; give the number"},
    {"guardrails", "names no guardrail; give its value"},
    {"patterns", "finds nothing; give the patterns"},
    {"roles", "checks only the default roles; name the roles"},
    {"direction", "checks only requests; write input, output or both"},
    {"tag", "matches every tag; name the tag"},
    {"above_input_tokens", "matches every size; give the number"},
    {"rules", "leaves only the default; give the rules"},
});

// The members of these belong to the provider or the user.
bool HoldsFreeJson(const yaml::Node& node) {
  return node.name == "extra_body" || node.name == "metadata";
}

struct EmptyValues {
  bool spelled_null;
  bool quoted_path;

  bool Contain(const yaml::Node& field) const {
    if (field.type == yaml::Node::Type::kNull) {
      return (field.is_blank || spelled_null) && IsRestriction(field.name);
    }
    return quoted_path && field.name == "user_path" && field.IsScalar() && field.text.empty();
  }
};

void MoveEmptyValues(yaml::Node& node, const EmptyValues& empty, std::vector<yaml::Node>& out) {
  for (yaml::Node& child : node.children) {
    if (empty.Contain(child)) {
      out.push_back(child);
    } else if (!HoldsFreeJson(child)) {
      MoveEmptyValues(child, empty, out);
    }
  }
  std::erase_if(node.children, [&empty](const yaml::Node& child) { return empty.Contain(child); });
}

}  // namespace

bool LosesDigitsAsNumber(const yaml::Node& node) {
  const std::optional<int64_t> number = node.type == yaml::Node::Type::kPlain ? ParseInt(node.text) : std::nullopt;
  return number.has_value() && std::to_string(*number) != node.text;
}

void KeepSpellings(yaml::Node& spec) {
  if (LosesDigitsAsNumber(spec)) {
    spec.type = yaml::Node::Type::kQuoted;
  }
  if (!HoldsFreeJson(spec)) {
    std::ranges::for_each(spec.children, KeepSpellings);
  }
}

bool IsRestriction(std::string_view field) {
  return std::ranges::contains(kRestrictions, field, &Restriction::field);
}

std::vector<yaml::Node> TakeEmptyRestrictions(yaml::Node& spec, SpelledNull spelled_null) {
  // A template with an unset variable leaves `user_path: ""`. So does a copy of a response, which has its times too.
  const bool is_response = spec.Find("created_at") != nullptr;
  std::vector<yaml::Node> fields;
  MoveEmptyValues(spec, {.spelled_null = spelled_null == SpelledNull::kRejected, .quoted_path = !is_response}, fields);
  return fields;
}

std::string EmptyRestrictionText(const yaml::Node& field) {
  const Restriction& restriction = *std::ranges::find(kRestrictions, field.name, &Restriction::field);
  return absl::StrCat(field.name, ": has no value, which ", restriction.if_empty, ", or remove the line");
}

}  // namespace aurora::config
