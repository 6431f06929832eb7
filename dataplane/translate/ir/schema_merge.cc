#include "dataplane/translate/ir/schema_merge.h"

#include <algorithm>
#include <utility>

namespace aurora::dialect {

Json MergedSchema::Keyword(std::string_view name) const {
  const auto found = std::ranges::find(keywords, name, &Json::name);
  return found == keywords.end() ? Json() : *found;
}

MergedSchema SchemaMerger::Merge(Json schema, bool unions) {
  unions_ = unions;
  properties_.clear();
  keywords_.clear();
  merged_.required = Add(schema, false, 0);
  return std::exchange(merged_, {});
}

Json SchemaMerger::Resolve(std::string_view reference) {
  if (!reference.starts_with("#/") || ++references_ > kReferencesMax) {
    return {};
  }
  Json found = root_;
  for (reference.remove_prefix(2); found && !reference.empty();) {
    const std::string_view segment = reference.substr(0, reference.find('/'));
    reference.remove_prefix(std::min(segment.size() + 1, reference.size()));
    found = found[segment];
  }
  if (found.raw().size() > bytes_left_) {
    return {};
  }
  bytes_left_ -= found.raw().size();
  return found;
}

SchemaMerger::Names SchemaMerger::Add(Json schema, bool branch, int depth) {  // NOLINT(misc-no-recursion)
  constexpr int kMergeDepthMax = 16;
  Names required;
  if (!schema.is_object() || depth > kMergeDepthMax) {
    losses_.Drop("schema", "allOf");
    return required;
  }
  std::vector<Json> parts;  // after the schema's own keywords, which take precedence
  for (const Json member : schema) {
    const std::string_view name = member.name();
    if (name == "properties") {
      AddProperties(member, branch);
    } else if (name == "required") {
      for (const Json property : member) {
        required.insert(property.raw());
      }
    } else if (name == "allOf") {
      for (const Json part : member) {
        parts.push_back(part);
      }
    } else if (unions_ && (name == "anyOf" || name == "oneOf")) {
      required.merge(AddUnion(member, depth));
    } else if (const Json target = name == "$ref" ? Resolve(member.text()) : Json()) {
      parts.push_back(target);
    } else {
      AddKeyword(member, branch);
    }
  }
  for (const Json part : parts) {
    required.merge(Add(part, branch, depth + 1));
  }
  return required;
}

SchemaMerger::Names SchemaMerger::AddUnion(Json branches, int depth) {  // NOLINT(misc-no-recursion)
  losses_.Drop("schema", branches.name());
  Names common;
  bool first = true;
  for (const Json branch : branches) {
    Names required = Add(branch, true, depth + 1);
    if (!std::exchange(first, false)) {
      std::erase_if(required, [&common](std::string_view name) { return !common.contains(name); });
    }
    common = std::move(required);
  }
  return common;
}

void SchemaMerger::AddProperties(Json properties, bool branch) {
  if (!properties.is_object()) {
    return;
  }
  for (const Json property : properties) {
    const auto [at, added] = properties_.emplace(property.name(), merged_.properties.size());
    if (added) {
      merged_.properties.push_back({property.name(), {property}});
      continue;
    }
    std::vector<Json>& schemas = merged_.properties[at->second].schemas;
    if (schemas.front().raw() == property.raw() || schemas.back().raw() == property.raw()) {
      continue;
    }
    if (branch) {
      schemas.push_back(property);
    } else {
      losses_.Drop("schema", "allOf");
    }
  }
}

// A keyword of one alternative does not hold for the others.
void SchemaMerger::AddKeyword(Json keyword, bool branch) {
  if (branch) {
    return;
  }
  const auto [at, added] = keywords_.emplace(keyword.name(), keyword.raw());
  if (added) {
    merged_.keywords.push_back(keyword);
  } else if (at->second != keyword.raw() && keyword.name() != "title" && keyword.name() != "description") {
    losses_.Drop("schema", "allOf");
  }
}

}  // namespace aurora::dialect
