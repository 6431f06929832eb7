// The report of `aurora-ctl sign-in test`: what a real login and its first refresh give. Thread: pure.
// Always: it holds only the person's own claims, and no token.
#pragma once

#include <string>

#include "controlplane/signin/oauth/identity_provider.h"

namespace aurora::signin {

// The name or id of the API key that the account's requests use.
std::string KeyOf(const Settings& settings, const Account& account);

// A JSON object. `refresh`: null if none was tried.
std::string TrialReport(const Settings& settings, const IdentityProvider::Result& login,
                        const IdentityProvider::Result* refresh, bool is_key_missing);

}  // namespace aurora::signin
