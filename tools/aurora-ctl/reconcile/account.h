// Account: which of Aurora's credentials are keys of the vendor's account. Both sides show only the last characters of
// a key, so a match can be ambiguous. Source: docs/reference/reconcile.md#keys. Thread: pure. Errors: none.
// Always: whatever cannot be matched with certainty gets a note.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/aurora-ctl/reconcile/bill.h"

namespace aurora::ctl::reconcile {

// A provider that may be billed to the account.
struct Candidate {
  std::string name;
  bool calls_vendor = false;                            // by its URL, or because the operator has named it
  std::map<std::string, std::string> credentials = {};  // the redacted value by id
};

// The ids of the vendor's keys by "PROVIDER/CREDENTIAL".
using KeysByCredential = std::map<std::string, std::set<std::string>>;

// Keys that share a credential cannot be told apart, so they form one group. A group is named by the ids of its keys.
struct Account {
  std::set<std::string> providers;
  std::map<std::string, std::string> group_of_key;         // has only Aurora's own keys
  std::map<std::string, std::string> group_of_credential;  // by "PROVIDER/CREDENTIAL"
  std::set<std::string> foreign_credentials;               // those of `providers` that belong to another account
  std::vector<std::string> notes;

  bool Pays(const UsageLine& line) const;
};

// `stated` takes precedence over the hints.
Account MatchAccount(const std::vector<Candidate>& candidates, const Bill& bill, const KeysByCredential& stated);

inline std::string CredentialOf(const UsageLine& line) {
  return line.provider + "/" + line.credential;
}

}  // namespace aurora::ctl::reconcile
