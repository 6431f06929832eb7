#include "shared/config/file/settings_file.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "shared/base/status.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/file/short_form.h"
#include "shared/config/registry.h"
#include "shared/provider/placeholder.h"

namespace aurora::config {
namespace {

constexpr std::array kLiteLlmSections = {"model_list", "litellm_settings", "general_settings", "router_settings"};

// Judges by the first line that is not a comment.
bool LooksLikeYaml(const std::string& text) {
  for (const absl::string_view whole : absl::StrSplit(text, absl::ByAnyChar("\r\n"))) {
    const std::string_view line = Trim(Std(whole));
    if (!line.empty() && !line.starts_with('#')) {
      return line.starts_with('-') || line.starts_with('{') || line.find(':') < line.find_first_of("=[");
    }
  }
  return false;
}

// The policy of the same file resolves references. A setting would take one as the secret itself.
bool IsReferenceAsSecret(const FileValue& value) {
  const std::string& text = value.raw.text;
  if (!absl::StartsWithIgnoreCase(text, "env:") && !text.starts_with("file:") && !provider::NamesVariable(text)) {
    return false;
  }
  const auto is_its_secret = [key = value.Key()](const Setting& s) { return s.key == key && IsSecret(s.rule.kind); };
  return value.path.back() == "api_key" || std::ranges::any_of(Settings(), is_its_secret);
}

// Each reference is a mistake. Its value is taken out, so that the other settings can still be checked.
absl::StatusOr<SettingsFile> WithoutReferences(absl::StatusOr<SettingsFile> file) {
  AURORA_RETURN_IF_ERROR(file.status());
  for (const FileValue& value : file->values) {
    if (IsReferenceAsSecret(value)) {
      const std::string key = value.ShownKey();
      const char* const move = value.path[0] == "providers" ? "move `providers` below `policy:`, or " : "";
      file->mistakes.push_back(absl::StrCat(key, ": references to secrets work only in `policy`; ", move, "set ", key,
                                            "_file to a path, or remove the line and set this setting's variable (",
                                            value.raw.source, ")"));
    }
  }
  std::erase_if(file->values, IsReferenceAsSecret);
  return file;
}

absl::StatusOr<SettingsFile> ParseEitherFormat(std::string_view bytes, std::string_view origin) {
  absl::StatusOr<SettingsFile> toml = ParseTomlSettings(bytes, origin);
  if (toml.ok() && toml->policy != nullptr) {  // Other TOML files may be from earlier versions, and keep their meaning.
    return WithoutReferences(std::move(toml));
  }
  if (toml.ok() || bytes.size() > kMaxConfigBytes) {
    return toml;
  }
  const absl::StatusOr<std::string> text = ToUtf8(bytes);
  if (!text.ok()) {
    return toml;
  }

  const auto is_named = [origin](const char* ending) { return absl::EndsWithIgnoreCase(Absl(origin), ending); };
  if (!is_named(".yaml") && !is_named(".yml") && !LooksLikeYaml(*text)) {
    return toml;
  }
  if (is_named(".toml")) {
    return InvalidArgument(absl::StrCat(toml.status().message(), "; if it is YAML, end the file's name in .yaml"));
  }
  return WithoutReferences(ParseYamlSettings(*text, origin));
}

// One message that says what to do serves better than "no such key" for each line.
absl::Status CheckIsSettings(const std::vector<FileValue>& values, std::string_view origin) {
  for (const FileValue& value : values) {
    if (std::ranges::count(kLiteLlmSections, value.path[0]) > 0) {
      return InvalidArgument(absl::StrCat(value.path[0], ": this is a LiteLLM configuration; convert it with ",
                                          "`aurora init --from ", Absl(origin), "` (", value.raw.source, ")"));
    }
  }
  return absl::OkStatus();
}

// Returns the number of parts of the secret setting that `path` begins with, or 0.
size_t PartsOfSecretSetting(const std::vector<std::string>& path) {
  const bool of_provider = path[0] == "providers";
  std::string key;
  const auto is_that_secret = [&key](const auto& setting) { return setting.key == key && IsSecret(setting.rule.kind); };
  for (size_t i = of_provider ? 2 : 0; i < path.size(); ++i) {
    key += (key.empty() ? "" : ".") + path[i];
    if (of_provider ? std::ranges::any_of(ProviderSettings(), is_that_secret)
                    : std::ranges::any_of(Settings(), is_that_secret)) {
      return i + 1;
    }
  }
  return 0;
}

// In `api_key: {SECRET}` the secret is the name of a member. As a value of the wrong type it gets a message that says
// what to write, and that does not repeat it.
void FoldObjectsIntoSecrets(std::vector<FileValue>& values) {
  for (FileValue& value : values) {
    if (const size_t parts = PartsOfSecretSetting(value.path); parts > 0 && parts < value.path.size()) {
      value.path.resize(parts);
      value.raw.shape = Raw::Shape::kOther;
      value.raw.text = "an object";
    }
  }
}

bool HasReference(std::string_view text, const std::string& reference) {
  for (size_t at = text.find(reference); at != std::string_view::npos; at = text.find(reference, at + 1)) {
    const size_t end = at + reference.size();
    if (end == text.size() || (!absl::ascii_isalnum(static_cast<unsigned char>(text[end])) && text[end] != '_')) {
      return true;
    }
  }
  return false;
}

bool TreeHasReference(const yaml::Node& node, const std::string& reference) {
  const bool is_that_variable = node.name == "env" && "env:" + node.text == reference;
  return is_that_variable || HasReference(node.text, reference) ||
         std::ranges::any_of(node.children, [&](const auto& child) { return TreeHasReference(child, reference); });
}

void AppendTexts(const yaml::Node& node, std::string& texts) {
  texts += node.text + "\n";
  for (const yaml::Node& child : node.children) {
    AppendTexts(child, texts);
  }
}

}  // namespace

std::shared_ptr<const FilePolicy> MakeFilePolicy(std::string_view origin, yaml::Node policy) {
  auto file = std::make_shared<FilePolicy>(FilePolicy{.path = std::string(origin), .list = yaml::Node()});
  file->is_short = IsShortForm(policy);
  if (!file->is_short) {
    file->list = std::move(policy);
    return file;
  }

  Expanded expanded = ExpandShortForm(policy);
  file->warnings = std::move(expanded.warnings);
  if (expanded.mistakes.empty()) {
    file->list = std::move(expanded.list);
  } else {
    file->list = InvalidArgument(absl::StrJoin(expanded.mistakes, "\n"));
    file->partial = std::move(expanded.list);
    AppendTexts(policy, file->unparsed);
  }
  return file;
}

absl::StatusOr<SettingsFile> ParseSettings(std::string_view bytes, std::string_view origin) {
  AURORA_ASSIGN_OR_RETURN(SettingsFile file, ParseEitherFormat(bytes, origin));
  AURORA_RETURN_IF_ERROR(CheckIsSettings(file.values, origin));
  FoldObjectsIntoSecrets(file.values);
  if (file.policy != nullptr) {
    for (const std::string& warning : file.policy->warnings) {
      file.warnings.push_back(absl::StrCat(Absl(origin), ": ", warning));
    }
  }
  return file;
}

bool DeclaresProvider(const FilePolicy& policy, std::string_view name, std::string_view variable) {
  const std::string reference = "env:" + std::string(variable);
  if (!policy.list.ok() && HasReference(policy.unparsed, reference)) {
    return true;
  }

  // A document whose kind is mistyped counts too, so that a typo does not send its key to the vendor's default URL.
  const yaml::Node& list = policy.list.ok() ? *policy.list : policy.partial;
  return std::ranges::any_of(list.children, [&](const yaml::Node& document) {
    const yaml::Node* const kind = document.Find("kind");
    const yaml::Node* const named = document.Find("name");
    const yaml::Node* const spec = document.Find("spec");
    const bool is_provider = kind == nullptr || absl::StartsWithIgnoreCase(kind->text, "provider") ||
                             (spec != nullptr && spec->Find("credentials") != nullptr);
    return is_provider && ((named != nullptr && named->text == name) || TreeHasReference(document, reference));
  });
}

bool Mentions(const FilePolicy& policy, const std::string& words) {
  return policy.list.ok() && TreeHasReference(*policy.list, words);
}

}  // namespace aurora::config
