#include "controlplane/signin/oauth/trial.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "shared/signin/person.h"

namespace aurora::signin {

std::string KeyOf(const Settings& settings, const Account& account) {
  const auto rule = std::ranges::find_first_of(settings.groups, account.groups);
  const auto index = static_cast<size_t>(rule - settings.groups.begin());
  return index < settings.keys.size() ? settings.keys[index] : settings.default_key;
}

std::string TrialReport(const Settings& settings, const IdentityProvider::Result& login,
                        const IdentityProvider::Result* refresh, bool is_key_missing) {
  nlohmann::json report;
  if (login.claims.has_value()) {
    const nlohmann::json& claims = login.claims->all();
    report["claims"] = openid::ToText(claims).size() <= kBodyBytesMax ? claims : "more than 32 KiB";
  }
  if (!login.account.ok()) {
    report["error"] = std::string(login.account.status().message());
    return openid::ToText(report);
  }
  report["person"] = PersonSegment(login.account->name);
  report["key"] = KeyOf(settings, *login.account);
  report["rule"] = login.account->groups.empty() ? "server.jwt.default_key" : "group " + login.account->groups.front();
  if (is_key_missing) {
    report["warning"] = "This key does not exist or is revoked, so requests are rejected. Run aurora-ctl keys create.";
  }
  if (refresh == nullptr) {
    report["refresh"] = "no refresh token was issued, so a session lasts 12 hours";
  } else if (!refresh->account.ok()) {
    report["error"] = "A refresh fails. " + std::string(refresh->account.status().message());
  } else if (refresh->account->groups != login.account->groups) {
    report["error"] = "A refresh changes the key to " + KeyOf(settings, *refresh->account) + ".";
  } else {
    report["refresh"] = "ok";
  }
  return openid::ToText(report);
}

}  // namespace aurora::signin
