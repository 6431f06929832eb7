#include "shared/fields/fields.h"

#include <algorithm>
#include <array>

namespace aurora::fields {
namespace {

#include "aurora/v1/fields.inc"

const MessageRule* FindBy(std::string_view MessageRule::* member, std::string_view value) {
  const auto* const found = std::ranges::find(kMessages, value, member);
  return found == kMessages.end() || value.empty() ? nullptr : *found;
}

}  // namespace

const MessageRule* FindMessage(std::string_view name) {
  return FindBy(&MessageRule::name, name);
}

const MessageRule* FindKind(std::string_view kind) {
  return FindBy(&MessageRule::kind, kind);
}

const FieldRule* FindField(const MessageRule& message, std::string_view name) {
  const auto found = std::ranges::find(message.fields, name, &FieldRule::name);
  return found == message.fields.end() ? nullptr : &*found;
}

std::vector<std::string> SettableFields(std::string_view kind) {
  std::vector<std::string> names;
  for (const FieldRule& field : FindKind(kind)->fields) {
    if (!field.internal) {
      names.emplace_back(field.name);
    }
  }
  return names;
}

std::string ChoicesText(const FieldRule& field) {
  std::string text;
  for (const std::string_view choice : field.choices) {
    text.append(text.empty() ? "" : ", ").append(choice);
  }
  return text;
}

Version NewestVersion() {
  return kNewestVersion;
}

std::string VersionText(Version version) {
  return std::to_string(version / 10000) + "." + std::to_string(version / 100 % 100) + "." +
         std::to_string(version % 100);
}

}  // namespace aurora::fields
