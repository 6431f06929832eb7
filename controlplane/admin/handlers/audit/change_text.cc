#include "controlplane/admin/handlers/audit/change_text.h"

#include <cstddef>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "shared/json/parse.h"
#include "shared/policyfile/form.h"

namespace aurora::admin {
namespace {

constexpr size_t kChangeTextBytesMax = 400;  // no further field begins after so many
constexpr size_t kChangedValueBytesMax = 80;

// Cuts between two characters of UTF-8.
std::string ShortenedPart(std::string_view text) {
  if (text.size() <= kChangedValueBytesMax) {
    return std::string(text);
  }
  size_t end = kChangedValueBytesMax;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) {
    --end;
  }
  return std::string(text.substr(0, end)) + "...";
}

std::string TextOfChangedValue(const nlohmann::ordered_json& value) {
  if (value.is_null()) {
    return "none";
  }
  return ShortenedPart(value.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::ordered_json::error_handler_t::replace));
}

bool IsBlankValue(const nlohmann::ordered_json& value) {
  return value.is_string() ? value.get_ref<const std::string&>().empty() : value.empty();
}

}  // namespace

std::string ChangeText(const audit::Entry& entry) {
  const nlohmann::ordered_json before = ParseOrderedJson(entry.before.empty() ? "{}" : entry.before);
  const nlohmann::ordered_json after = ParseOrderedJson(entry.after.empty() ? "{}" : entry.after);
  if (!before.is_object() || !after.is_object()) {
    return "the entity is too large to compare";
  }

  // An entity that is created or deleted has many fields without a value.
  std::vector<policyfile::Change> changes = policyfile::ChangesOf(before, after);
  std::erase_if(changes, [](const auto& change) { return IsBlankValue(change.before) && IsBlankValue(change.after); });

  std::string text;
  size_t left = changes.size();
  for (const policyfile::Change& change : changes) {
    if (text.size() > kChangeTextBytesMax) {
      absl::StrAppend(&text, "; and ", left, " more");
      break;
    }
    absl::StrAppend(&text, text.empty() ? "" : "; ", ShortenedPart(change.field), ": ",
                    TextOfChangedValue(change.before), " -> ", TextOfChangedValue(change.after));
    --left;
  }
  return text;
}

}  // namespace aurora::admin
