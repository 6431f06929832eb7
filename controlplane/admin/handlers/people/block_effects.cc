#include "controlplane/admin/handlers/people/block_effects.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/lower_case.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

// Adds a sentence that ends in the names, unless there are none.
void AddKeySentence(const char* text, std::vector<std::string> names, std::vector<std::string>& out) {
  constexpr std::ptrdiff_t kNamedMax = 20;
  if (names.empty()) {
    return;
  }
  std::ranges::sort(names);
  const std::ptrdiff_t unnamed = std::max<std::ptrdiff_t>(std::ssize(names) - kNamedMax, 0);
  out.push_back(absl::StrCat(text, ": ", absl::StrJoin(names.begin(), names.end() - unnamed, ", "),
                             unnamed > 0 ? absl::StrCat(" and ", unnamed, " more") : ""));
}

// A key such as "ann-laptop" or one on /eng/ann may be from before there were owners, or spell hers differently.
bool MentionsPerson(const std::string& names, const std::string& person) {
  const std::string word = person.substr(0, person.find('@', 1));
  const std::string text = Utf8ToLower(" " + names + " ");
  const auto is_letter = [&text](size_t at) { return absl::ascii_isalpha(static_cast<unsigned char>(text[at])); };
  for (size_t at = text.find(word, 1); at != std::string::npos; at = text.find(word, at + 1)) {
    if (!is_letter(at - 1) && !is_letter(at + word.size())) {
      return true;
    }
  }
  return false;
}

}  // namespace

BlockEffects EffectsOfBlock(const people::Directory& directory, const std::string& person, const std::string& paths) {
  BlockEffects effects;
  std::vector<std::string> own;
  std::vector<std::string> kept;
  std::vector<std::string> shared;
  std::vector<std::string> mapped;
  std::vector<std::string> similar;
  for (const auto& [id, key] : directory.keys()) {
    if (key.revoked || !access::Covers(paths, key.user_path)) {
      continue;
    }
    if (key.owner.name == person) {
      effects.own_keys.push_back(id);
      own.push_back(kinds::Quote(key.name));
    } else if (key.contact == person) {
      kept.push_back(kinds::Quote(key.name));
    } else if (key.serves_tokens || key.names_people) {
      (key.serves_tokens ? mapped : shared).push_back(kinds::Quote(key.name));
    } else if (key.enabled && MentionsPerson(key.name + " " + key.user_path + " " + key.owner.name, person)) {
      similar.push_back(kinds::Quote(key.name));
    }
  }
  std::ranges::sort(effects.own_keys);

  AddKeySentence("their API keys, which are now disabled", own, effects.ended);
  AddKeySentence("other keys that may be theirs, and still work; disable those that are", similar, effects.left_alone);
  AddKeySentence("keys that they own and others depend on; rotate these if they know the secret", kept,
                 effects.left_alone);
  AddKeySentence("keys of shared applications, which serve everybody else", shared, effects.left_alone);
  AddKeySentence("keys that server.jwt maps, which serve everybody else", mapped, effects.left_alone);
  return effects;
}

void AddEffectsOnTokens(std::span<const v1::AdminToken> tokens, const std::string& person, BlockEffects& effects) {
  std::vector<std::string> own;
  std::vector<std::string> created;
  std::vector<std::string> similar;
  for (const v1::AdminToken& token : tokens) {
    if (token.owner() == person) {
      own.push_back(kinds::Quote(token.name()));
    } else if (token.created_by() == person) {
      created.push_back(kinds::Quote(token.name()));
    } else if (token.owner().empty() && MentionsPerson(token.name(), person)) {
      similar.push_back(kinds::Quote(token.name()));
    }
  }

  AddKeySentence("their admin tokens", own, effects.ended);
  AddKeySentence("admin tokens that they have created or rotated, and so have seen; rotate these", created,
                 effects.left_alone);
  AddKeySentence("admin tokens that may be theirs, and still work; revoke those that are", similar, effects.left_alone);
  if (std::ranges::any_of(tokens, [](const v1::AdminToken& token) { return token.owner().empty(); })) {
    effects.left_alone.emplace_back("admin tokens without an owner; see `aurora-ctl tokens list`");
  }
}

bool HasBlockOfCluster(const people::Directory& directory, const std::string& person) {
  const auto [first, end] = directory.blocks().equal_range(person);
  return std::any_of(first, end,
                     [](const auto& block) { return block.second.active() && block.second.user_path().empty(); });
}

bool HasOtherWaysIn(const people::Directory& directory, const std::string& person) {
  return std::any_of(directory.keys().begin(), directory.keys().end(), [&person](const auto& entry) {
    const people::Directory::Key& key = entry.second;
    return key.enabled && !key.revoked && (key.owner.name == person || key.names_people);
  });
}

}  // namespace aurora::admin
