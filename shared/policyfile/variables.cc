#include "shared/policyfile/variables.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/fields/fields.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

bool HoldsNumber(const fields::FieldRule& field) {
  return field.type == fields::Type::kInteger || field.type == fields::Type::kDouble;
}

bool AcceptsVariable(const fields::FieldRule& field) {
  const bool is_url = field.format == fields::Format::kUrl || field.name.ends_with("url");
  const bool is_region = field.format == fields::Format::kRegion || field.name == "region";
  return is_url || is_region || HoldsNumber(field);
}

absl::Status CheckVariable(const fields::FieldRule& field, const Json& variable) {
  if (field.has_secret && !AcceptsVariable(field)) {
    return InvalidArgument("is a secret, so write env:NAME instead of {env: NAME}");
  }
  if (!AcceptsVariable(field)) {
    return InvalidArgument("{env: NAME} is allowed only for URLs, regions and numbers; write the value itself");
  }

  const auto name = variable.find("env");
  const auto fallback = variable.find("default");
  const bool has_default = fallback != variable.end();
  if (name == variable.end() || !name->is_string() || variable.size() != (has_default ? 2U : 1U)) {
    return InvalidArgument("want a value, {env: NAME} or {env: NAME, default: VALUE}");
  }
  if (has_default && !fallback->is_string() && !fallback->is_number()) {
    return InvalidArgument("default: want a text or a number; without `default` the variable is required");
  }
  return absl::OkStatus();
}

// A CI system sets a variable that it does not know to the empty text, so that counts as unset.
absl::StatusOr<Json> ValueOfVariable(const config::Environment& environment, const fields::FieldRule& field,
                                     const Json& variable) {
  AURORA_RETURN_IF_ERROR(CheckVariable(field, variable));
  const std::string name = variable["env"].get<std::string>();
  const auto found = environment.find(name);
  const std::string text(found == environment.end() ? "" : config::Trim(found->second));
  if (text.empty() && variable.contains("default")) {
    return variable["default"];
  }
  if (text.empty()) {
    return InvalidArgument("the environment variable " + config::Quoted(name) + " is not set, and has no default");
  }

  // The node reads any other number from its text, and rejects an ambiguous one.
  const auto integer = HoldsNumber(field) ? config::ParseInt(text) : std::nullopt;
  return integer.has_value() ? Json(*integer) : Json(text);
}

absl::Status ResolveMembers(const config::Environment& environment, const fields::MessageRule& rule,
                            const std::string& path, Json& object);

absl::Status ResolveField(const config::Environment& environment, const fields::FieldRule& field,
                          const std::string& path, Json& value) {
  for (size_t i = 0; value.is_array() && i < value.size(); ++i) {
    AURORA_RETURN_IF_ERROR(ResolveField(environment, field, absl::StrCat(path, "[", i, "]"), value[i]));
  }
  if (!value.is_object() || field.type == fields::Type::kJson) {
    return absl::OkStatus();
  }
  if (field.message != nullptr) {
    return ResolveMembers(environment, *field.message, path, value);
  }
  if (!value.contains("env") && !value.contains("default")) {
    return absl::OkStatus();  // The node says what the field wants.
  }

  absl::StatusOr<Json> resolved = ValueOfVariable(environment, field, value);
  AURORA_RETURN_IF_ERROR(WithContext(path, resolved.status()));
  value = *std::move(resolved);
  return absl::OkStatus();
}

absl::Status ResolveMembers(const config::Environment& environment, const fields::MessageRule& rule,
                            const std::string& path, Json& object) {
  const auto found_type = object.find("type");
  const std::string type = found_type != object.end() && found_type->is_string() ? found_type->get<std::string>() : "";
  for (const fields::FieldRule& field : rule.fields) {
    const auto value = object.find(field.member());
    const bool is_chosen = field.oneof.empty() || absl::EqualsIgnoreCase(type, Absl(field.name));
    if (value != object.end() && is_chosen) {
      AURORA_RETURN_IF_ERROR(ResolveField(environment, field, path + "." + field.member(), *value));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ResolveVariables(const config::Environment& environment, Document& document) {
  const fields::MessageRule* const rule = fields::FindKind(document.kind);
  return rule == nullptr ? absl::OkStatus() : ResolveMembers(environment, *rule, "spec", document.spec);
}

}  // namespace aurora::policyfile
