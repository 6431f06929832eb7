#include "shared/litellm/manifest.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "shared/base/mask_secrets.h"
#include "shared/base/status.h"
#include "shared/litellm/source.h"

namespace aurora::litellm {
namespace {

constexpr std::array kOwnSections = {"model_list", "litellm_settings", "general_settings", "router_settings"};
constexpr size_t kEmbeddedTextsMax = 16;
constexpr size_t kFieldBytesMax = 512;

bool IsVariableName(std::string_view name) {
  return !name.empty() && name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string_view::npos;
}

bool IsFileName(std::string_view name) {
  return name.ends_with(".yaml") || name.ends_with(".yml") || name.ends_with(".json");
}

std::string FieldBelow(const std::string& parent, const std::string& member) {
  return parent.empty() ? member : parent + "." + member;
}

// Returns the origin of the text that the member `name` of the object at `parent` holds.
Origin OriginOfText(const Origin& parent, const std::string& name, std::string text, const yaml::Limits& limits) {
  Origin origin{.text = std::move(text), .lines_before = parent.lines_before, .has_lines = false};
  if (!parent.has_lines) {
    return origin;
  }

  // The name may have dots, which a field cannot express, so its line is searched from that of its object on.
  const int first = policyfile::Lines(parent.text, limits).Of(parent.document, parent.prefix);
  int number = 0;
  for (const absl::string_view whole : absl::StrSplit(parent.text, '\n')) {
    std::string_view line = Std(whole);
    line.remove_prefix(std::min(line.find_first_not_of(" -\"'"), line.size()));
    if (++number >= first && line.starts_with(name)) {
      line.remove_prefix(std::min(line.find_first_not_of("\"': ", name.size()), line.size()));
      origin.has_lines = line.starts_with('|');
      origin.lines_before += number;
      return origin;
    }
  }
  origin.lines_before += first;
  return origin;
}

class ManifestReader {
 public:
  explicit ManifestReader(const yaml::Limits& limits) : limits_(limits), of_text_(limits) {
    if (limits.bytes_per_further_node == SIZE_MAX) {  // A node's limits hold for all texts together.
      of_text_.nodes /= kEmbeddedTextsMax;
      of_text_.text_bytes /= kEmbeddedTextsMax;
    }
  }

  void ReadDocuments(const std::vector<Json>& values, Origin origin, const std::string& field, const std::string& key) {
    for (origin.document = 0; origin.document < values.size(); ++origin.document) {
      const Json& value = values[origin.document];
      const bool only_includes = !key.empty() && value.is_object() && value.size() == 1 && value.contains("include");
      if (only_includes || IsConfiguration(value)) {
        Add(value, origin, field, key);
      } else {
        Walk(value, origin, field, /*is_encoded=*/false);
      }
    }
  }

  absl::StatusOr<Manifest> Finish() && {
    std::set<std::string> included;
    for (const Found& found : found_) {
      const Json names = found.value.value("include", Json());
      for (const Json& name : names) {  // A text counts as a list of one.
        const std::string path = name.is_string() ? name.get<std::string>() : "";
        included.insert(path.substr(path.rfind('/') + 1));
      }
    }
    std::erase_if(found_,
                  [&included](const Found& found) { return !found.key.empty() && included.contains(found.key); });

    if (found_.size() > 1) {
      return InvalidArgument("has several configurations of LiteLLM, at " + PlaceOf(found_[0]) + " and at " +
                             PlaceOf(found_[1]) + "; save the one to import in a file of its own");
    }
    if (found_.empty()) {
      AURORA_RETURN_IF_ERROR(unreadable_);
    } else {
      manifest_.config = std::move(found_.front().value);
      manifest_.field = std::move(found_.front().field);
      manifest_.origin = std::move(found_.front().origin);
    }
    return std::move(manifest_);
  }

 private:
  // NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
  struct Found {
    Json value;
    Origin origin;
    std::string field;
    std::string key;  // of the text that it is; "": it is an object of the manifest itself
  };

  std::string PlaceOf(const Found& found) const {
    const Origin& origin = found.origin;
    const bool is_text = !found.key.empty() || !origin.has_lines;
    const int line = is_text ? 0 : policyfile::Lines(origin.text, limits_).Of(origin.document, origin.prefix);
    return MaskSecrets(found.field) + " on line " + std::to_string(origin.lines_before + line);
  }

  void Add(const Json& value, const Origin& origin, const std::string& field, const std::string& key) {
    const bool is_known = std::ranges::contains(found_, value, &Found::value);
    if (!is_known && found_.size() <= kEmbeddedTextsMax) {
      found_.push_back({value, origin, field, key});
    }
  }

  // `origin` is that of `value`, and has the same prefix again afterwards. `is_encoded`: its texts are in base64.
  void Walk(const Json& value, Origin& origin, const std::string& field, bool is_encoded) {
    if (field.size() > kFieldBytesMax) {
      return;  // Each value below it would copy the field.
    }
    const std::string prefix = origin.prefix;
    if (IsConfiguration(value)) {
      Add(value, origin, field, "");
    } else if (value.is_array()) {
      for (size_t i = 0; i < value.size(); ++i) {
        const std::string index = "[" + std::to_string(i) + "]";
        origin.prefix = prefix + index;
        Walk(value[i], origin, field + index, /*is_encoded=*/false);
      }
    } else if (value.is_object()) {
      ReadVariable(value);
      const bool was_in_secret = std::exchange(is_in_secret_, is_in_secret_ || value.value("kind", Json()) == "Secret");
      for (auto member = value.begin(); member != value.end(); ++member) {
        origin.prefix = prefix;
        if (member->is_string()) {
          ReadText(member.key(), member->get<std::string>(), origin, FieldBelow(field, member.key()), is_encoded);
        } else if (member.key() != "metadata" || !value.contains("kind")) {  // kubectl keeps an older copy there
          origin.prefix = FieldBelow(prefix, member.key());
          const bool of_secret = member.key() == "data" && value.value("kind", Json()) == "Secret";
          Walk(*member, origin, FieldBelow(field, member.key()), of_secret);
        }
      }
      is_in_secret_ = was_in_secret;
    }
    origin.prefix = prefix;
  }

  // An element of a container's `env`.
  void ReadVariable(const Json& object) {
    const auto name = object.find("name");
    const auto value = object.find("value");
    if (name != object.end() && value != object.end() && name->is_string() && value->is_string()) {
      AddVariable(name->get<std::string>(), value->get<std::string>());
    } else if (name != object.end() && name->is_string() && object.contains("valueFrom")) {
      ForgetVariable(name->get<std::string>());
    }
  }

  // Another program of the manifest may use the same name for something else.
  void ForgetVariable(const std::string& name) {
    manifest_.environment.erase(name);
    unknown_variables_.insert(name);
  }

  void AddVariable(const std::string& name, const std::string& value) {
    const bool is_filled_in_later = value.contains("${") || value.contains("$(") || value.contains("{{");
    if (!IsVariableName(name) || unknown_variables_.contains(name)) {
      return;
    }
    if (is_filled_in_later || is_in_secret_ || manifest_.environment.emplace(name, value).first->second != value) {
      ForgetVariable(name);
    }
  }

  void ReadText(const std::string& name, std::string text, const Origin& parent, const std::string& field,
                bool is_encoded) {
    if (is_encoded && !absl::Base64Unescape(std::string(text), &text)) {
      return;
    }
    AddVariable(name, text);
    if (IsFileName(name)) {
      manifest_.files.emplace(name, text);
    }

    const bool has_section = std::ranges::any_of(kOwnSections, [&text](const char* one) { return text.contains(one); });
    if ((!has_section && !text.starts_with("include:")) || ++texts_ > kEmbeddedTextsMax) {
      return;
    }
    const absl::StatusOr<std::vector<Json>> values = policyfile::ParseValues(text, of_text_);
    if (values.ok()) {
      ReadDocuments(*values, OriginOfText(parent, name, std::move(text), limits_), field, name);
    } else {
      unreadable_.Update(WithContext(MaskSecrets(field), values.status()));  // It may as well be a script.
    }
  }

  const yaml::Limits limits_;
  yaml::Limits of_text_;
  size_t texts_ = 0;
  bool is_in_secret_ = false;  // Its values must not get into the policy.
  std::set<std::string> unknown_variables_;
  std::vector<Found> found_;
  absl::Status unreadable_;
  Manifest manifest_;
};

}  // namespace

bool IsConfiguration(const Json& value) {
  return value.is_object() &&
         std::ranges::any_of(kOwnSections, [&value](const char* one) { return value.contains(one); });
}

absl::StatusOr<Manifest> ReadManifest(const std::vector<Json>& values, const std::string& text,
                                      const yaml::Limits& limits) {
  ManifestReader reader(limits);
  reader.ReadDocuments(values, {.text = text}, "", "");
  return std::move(reader).Finish();
}

}  // namespace aurora::litellm
