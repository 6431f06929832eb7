#include "shared/policyfile/dependents.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "aurora/v1/admin.pb.h"
#include "shared/schema/kinds.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

constexpr size_t kDependentsShown = 10;

enum class Names : uint8_t { kProvider, kGuardrail, kModel, kModelOrAlias };

struct Reference {
  std::string_view kind;
  std::string_view field;  // a path, which continues through the elements of lists
  Names names;
};

// Sorted by kind, in the order in which the kinds are read. Providers and models come first, because they decide which
// provider a model name means.
constexpr std::array kReferences = {
    Reference{schema::kModel, "provider", Names::kProvider},
    Reference{schema::kAlias, "targets.model", Names::kModel},
    Reference{schema::kAlias, "context_window_fallbacks", Names::kModel},
    Reference{schema::kAlias, "content_policy_fallbacks", Names::kModel},
    Reference{schema::kAlias, "search_model", Names::kModel},
    Reference{schema::kAlias, "rules.targets.model", Names::kModel},
    Reference{schema::kAlias, "rules.context_window_fallbacks", Names::kModel},
    Reference{schema::kAlias, "rules.content_policy_fallbacks", Names::kModel},
    Reference{schema::kAlias, "rules.search_model", Names::kModel},
    Reference{schema::kGuardrail, "config.model", Names::kModelOrAlias},
    Reference{schema::kGuardrail, "config.provider", Names::kProvider},
    Reference{schema::kWorkflow, "provider", Names::kProvider},
    Reference{schema::kWorkflow, "scope", Names::kModel},
    Reference{schema::kWorkflow, "guardrails.ref", Names::kGuardrail},
    Reference{schema::kModelOverride, "selector", Names::kModelOrAlias},
    // Dependents::MayInclude reads the same fields of a key.
    Reference{schema::kAuthKey, "allowed_providers", Names::kProvider},
    Reference{schema::kAuthKey, "allowed_models", Names::kModelOrAlias},
    Reference{schema::kAuthKey, "denied_models", Names::kModelOrAlias},
    Reference{schema::kTeam, "allowed_providers", Names::kProvider},
    Reference{schema::kTeam, "allowed_models", Names::kModelOrAlias},
    Reference{schema::kTeam, "denied_models", Names::kModelOrAlias},
    Reference{schema::kModelBudget, "models", Names::kModel},
    Reference{schema::kCapacity, "models", Names::kModel},
    Reference{schema::kPricing, "selector", Names::kModel},
};

void CollectTexts(const Json& value, std::string_view path, std::vector<std::string>& out) {
  if (value.is_array()) {
    for (const Json& element : value) {
      CollectTexts(element, path, out);
    }
  } else if (path.empty() && value.is_string()) {
    out.push_back(value.get<std::string>());
  } else if (!path.empty() && value.is_object()) {
    const size_t dot = std::min(path.find('.'), path.size());
    if (const auto found = value.find(std::string(path.substr(0, dot))); found != value.end()) {
      CollectTexts(*found, path.substr(std::min(dot + 1, path.size())), out);
    }
  }
}

std::vector<std::string> TextsAt(const Json& entity, std::string_view path) {
  std::vector<std::string> out;
  CollectTexts(entity, path, out);
  return out;
}

std::string TextAt(const Json& entity, std::string_view path) {
  const std::vector<std::string> texts = TextsAt(entity, path);
  return texts.empty() ? "" : texts.front();
}

std::string DisplayName(std::string_view kind, const Json& entity) {
  if (kind == schema::kModel) {
    return TextAt(entity, "provider") + "/" + TextAt(entity, "id");
  }
  if (kind == schema::kTeam) {
    return TextAt(entity, "path");
  }
  const std::string selector = TextAt(entity, kind == schema::kWorkflow ? "scope" : "selector");
  return selector.empty() ? TextAt(entity, "name") : selector;
}

// Revoked keys and earlier versions of a workflow have no effect.
bool IsInEffect(const Json& entity) {
  const auto active = entity.find("active");
  return TextAt(entity, "deactivated_at").empty() && (active == entity.end() || *active != false);
}

}  // namespace

std::vector<std::string_view> Dependents::KindsToRead() const {
  if (kind_ == schema::kGuardrail) {
    return {schema::kGuardrail, schema::kWorkflow};
  }
  if (kind_ != schema::kProvider && kind_ != schema::kModel && kind_ != schema::kAlias) {
    return {};
  }
  std::vector<std::string_view> kinds = {schema::kProvider};
  for (const Reference& reference : kReferences) {
    if (reference.kind != kinds.back()) {
      kinds.push_back(reference.kind);
    }
  }
  return kinds;
}

bool Dependents::IsModelOfEntity(const std::string& text) const {
  const auto is_entity = [this](const std::string& qualified) {
    return kind_ == schema::kProvider ? qualified.starts_with(name_ + "/")
                                      : kind_ == schema::kModel && qualified == name_;
  };
  const auto served = providers_of_.find(text);
  return is_entity(text.substr(0, text.find('#'))) || (served != providers_of_.end() && served->second.size() == 1 &&
                                                       is_entity(*served->second.begin() + "/" + text));
}

void Dependents::Add(std::string_view kind, const Json& entity) {
  const std::string name = DisplayName(kind, entity);
  exists_ = exists_ || (kind == kind_ && name == name_);
  if (kind == schema::kModel) {
    providers_of_[TextAt(entity, "id")].insert(TextAt(entity, "provider"));
  } else if (kind == schema::kProvider) {
    for (const std::string& model : TextsAt(entity, "models")) {
      providers_of_[model].insert(name);
    }
  }
  for (const Reference& reference : kReferences) {
    if (reference.kind != kind || !IsInEffect(entity)) {
      continue;
    }
    const auto names_entity = [this, names = reference.names](const std::string& text) {
      if (names == Names::kProvider || names == Names::kGuardrail) {
        return text == name_ && kind_ == (names == Names::kProvider ? schema::kProvider : schema::kGuardrail);
      }
      return kind_ == schema::kAlias ? names == Names::kModelOrAlias && text == name_ : IsModelOfEntity(text);
    };
    const std::vector<std::string> texts = TextsAt(entity, reference.field);
    if (std::any_of(texts.begin(), texts.end(), names_entity)) {
      found_.push_back({std::string(kind), name, std::string(reference.field)});
      return;
    }
  }
}

bool Dependents::MayInclude(const v1::AuthKey& key) const {
  const auto names_entity = [this](const auto& texts) {
    return std::ranges::any_of(texts,
                               [this](const std::string& text) { return text == name_ || IsModelOfEntity(text); });
  };
  return names_entity(key.allowed_providers().values()) || names_entity(key.allowed_models().values()) ||
         names_entity(key.denied_models());
}

std::string Dependents::Warning() const {
  if (!exists_ || found_.empty()) {
    return "";
  }
  std::string out = kind_ + " " + name_ + " is used by ";
  for (size_t i = 0; i < std::min(found_.size(), kDependentsShown); ++i) {
    out.append(i == 0 ? "" : ", ").append(found_[i].kind).append(" ").append(found_[i].name);
    out.append(" (").append(found_[i].field).append(")");
  }
  if (found_.size() > kDependentsShown) {
    out += " and " + std::to_string(found_.size() - kDependentsShown) + " more";
  }
  return kind_ == schema::kGuardrail ? out + "; without it, the requests of those workflows get 503" : out;
}

}  // namespace aurora::policyfile
