#include "tools/aurora-ctl/reconcile/account.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace aurora::ctl::reconcile {
namespace {

// Returns the characters after the mask of a redacted key, or "" if they are too few to recognize a key.
std::string_view VisibleEndOf(std::string_view redacted) {
  constexpr size_t kVisibleMin = 3;
  size_t start = redacted.size();
  const auto is_of_key = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  while (start > 0 && is_of_key(static_cast<unsigned char>(redacted[start - 1]))) {
    --start;
  }
  return redacted.size() - start >= kVisibleMin ? redacted.substr(start) : std::string_view();
}

std::set<std::string> KeysEndingLike(std::string_view redacted, const Bill& bill) {
  const std::string_view ours = VisibleEndOf(redacted);
  std::set<std::string> ids;
  for (const VendorKey& key : bill.keys) {
    const std::string_view theirs = VisibleEndOf(key.hint);
    const bool both_are_visible = !ours.empty() && !theirs.empty();
    if (both_are_visible && (ours.ends_with(theirs) || theirs.ends_with(ours))) {
      ids.insert(key.id);
    }
  }
  return ids;
}

// If so, a credential that matches no hint is certainly not a key that the bill has.
bool HasHintOfEveryBilledKey(const Bill& bill) {
  std::set<std::string> with_hint = {kNoKey};
  for (const VendorKey& key : bill.keys) {
    if (!VisibleEndOf(key.hint).empty()) {
      with_hint.insert(key.id);
    }
  }
  const auto has_hint = [&with_hint](const BillLine& line) { return with_hint.contains(line.key_id); };
  return bill.lists_keys && std::ranges::all_of(bill.lines, has_hint);
}

void FormKeyGroups(const KeysByCredential& matches, Account& account) {
  std::vector<std::set<std::string>> groups;
  for (const auto& [credential, keys] : matches) {
    std::set<std::string> joined = keys;
    const auto overlaps = [&keys](const std::set<std::string>& group) {
      return std::ranges::any_of(keys, [&group](const std::string& id) { return group.contains(id); });
    };
    for (const std::set<std::string>& group : groups) {
      if (overlaps(group)) {
        joined.insert(group.begin(), group.end());
      }
    }
    std::erase_if(groups, overlaps);
    groups.push_back(std::move(joined));
  }

  for (const std::set<std::string>& group : groups) {
    for (const std::string& id : group) {
      account.group_of_key[id] = absl::StrJoin(group, "+");
    }
  }
  for (const auto& [credential, keys] : matches) {
    account.group_of_credential[credential] = account.group_of_key[*keys.begin()];
  }
}

std::string AdviceToMatch(const std::string& credential) {
  return absl::StrCat("; name its key with --match ", credential, "=KEY_ID");
}

// Returns how many of the credentials are of another account.
size_t NoteUnmatched(const std::vector<std::pair<std::string, bool>>& unmatched, Account& account) {
  size_t foreign = 0;
  for (const auto& [credential, is_foreign] : unmatched) {
    const char* const outcome = is_foreign ? " is no key of this account, so its usage is left out"
                                           : " cannot be matched by a hint, so its usage is set against any key";
    account.notes.push_back(absl::StrCat("credential ", credential, outcome, AdviceToMatch(credential)));
    if (is_foreign) {
      account.foreign_credentials.insert(credential);
      ++foreign;
    }
  }
  return foreign;
}

}  // namespace

bool Account::Pays(const UsageLine& line) const {
  return providers.contains(line.provider) && !foreign_credentials.contains(CredentialOf(line));
}

Account MatchAccount(const std::vector<Candidate>& candidates, const Bill& bill, const KeysByCredential& stated) {
  Account account;
  KeysByCredential matches = stated;
  for (const auto& [credential, keys] : stated) {
    account.providers.insert(credential.substr(0, credential.find('/')));
  }
  const bool hints_are_complete = HasHintOfEveryBilledKey(bill);

  for (const Candidate& provider : candidates) {
    std::vector<std::pair<std::string, bool>> unmatched;  // with whether it is certainly of another account
    for (const auto& [id, redacted] : provider.credentials) {
      const std::string credential = provider.name + "/" + id;
      if (stated.contains(credential)) {
        continue;
      }
      std::set<std::string> keys = KeysEndingLike(redacted, bill);
      if (keys.empty()) {
        unmatched.emplace_back(credential, hints_are_complete && !VisibleEndOf(redacted).empty());
        continue;
      }
      if (keys.size() > 1) {
        account.notes.push_back(absl::StrCat("credential ", credential, " ends like the keys ",
                                             absl::StrJoin(keys, ", "), ", so they are compared as one",
                                             AdviceToMatch(credential)));
      }
      matches[credential] = std::move(keys);
      account.providers.insert(provider.name);
    }

    // Many other services have the vendor's provider type, and their credentials need no note.
    if (!provider.calls_vendor && !account.providers.contains(provider.name)) {
      continue;
    }
    const size_t foreign = NoteUnmatched(unmatched, account);
    if (provider.credentials.empty() || foreign < provider.credentials.size()) {
      account.providers.insert(provider.name);
    }
  }

  FormKeyGroups(matches, account);
  return account;
}

}  // namespace aurora::ctl::reconcile
