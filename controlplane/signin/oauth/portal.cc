#include "controlplane/signin/oauth/portal.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <nlohmann/json.hpp>

#include "shared/base/civil.h"
#include "shared/base/status.h"
#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

Response NotSignedIn() {
  Response response = ErrorResponse(401, "invalid_token", "Sign in on the page /key again.");
  response.headers += "WWW-Authenticate: Bearer\r\n";
  return response;
}

// Calls `next` if the request has a valid token of the page, and responds otherwise.
void AsPerson(const Context& context, const Call& call, const std::function<void(const Access&, const Policy&)>& next) {
  const std::string& header = call.request.authorization;
  const Access access =
      context.sealer.Open<Access>(TokenType::kAccess, header.substr(header.find(' ') + 1)).value_or(Access());
  if (access.client != StableHash(kWebClient) || context.now_s() >= access.expires_s) {
    call.respond(NotSignedIn());
    return;
  }

  context.driver.ReadPolicy(access.person, "",
                            [access, next, respond = call.respond](const absl::StatusOr<Policy>& policy) {
                              if (!policy.ok()) {
                                respond(TryAgain(Std(policy.status().message())));
                              } else if (policy->blocked) {
                                respond(ErrorResponse(403, "access_denied", kPersonBlocked));
                              } else if (policy->sign_out.Ends(access.session)) {
                                respond(NotSignedIn());
                              } else {
                                next(access, *policy);
                              }
                            });
}

std::string TimeText(int64_t unix_s) {
  std::string text;
  AppendRfc3339(text, unix_s);
  return text;
}

}  // namespace

void IssuePersonalKey(const Context& context, const Grant& grant, const Call& call) {
  constexpr size_t kHintBytes = 4;
  const Response issued = IssueTokens(context, grant, Product::kPersonalKey, context.settings.personal_key_lifetime_s);
  if (issued.status != 200) {
    call.respond(issued);
    return;
  }

  // The page has a session of its own, so that it goes on when this key is revoked.
  Access page = grant.access;
  page.session.id ^= 2U;
  page.expires_s = context.now_s() + context.settings.token_lifetime_s;
  nlohmann::json body = openid::ParseObject(issued.body);
  body["page_token"] = context.sealer.Seal(TokenType::kAccess, page);

  const std::string secret = openid::TextOf(body, "access_token");
  const PersonalKey key{grant.access.session, openid::OneLine(call.form["name"], 256),
                        secret.substr(secret.size() - kHintBytes), context.now_s(), grant.ends_s + 1};
  auto on_stored = [body, respond = call.respond](const absl::Status& stored) mutable {
    body["listed"] = stored.ok();
    respond(absl::IsInvalidArgument(stored) ? ErrorResponse(400, "invalid_request", Std(stored.message()))
                                            : JsonResponse(200, openid::ToText(body)));
  };
  context.driver.RecordPersonalKey(grant.access.person, key, call.request.address, std::move(on_stored));
}

void ListPersonalKeys(const Context& context, const Call& call) {
  AsPerson(context, call, [respond = call.respond](const Access& /*access*/, const Policy& policy) {
    nlohmann::json keys = nlohmann::json::array();
    for (const PersonalKey& key : policy.personal_keys) {
      keys.push_back({{"id", std::to_string(key.session.id)},
                      {"name", key.name},
                      {"hint", key.hint},
                      {"created_at", TimeText(key.created_s)},
                      {"expires_at", TimeText(key.expires_s)}});
    }
    respond(JsonResponse(200, openid::ToText({{"data", keys}})));
  });
}

// Only a sign-out reaches the keys that are not listed, so "all" ends the person's other sessions too.
void RevokePersonalKeys(const Context& context, const Call& call) {
  AsPerson(context, call, [&context, call](Access access, const Policy& policy) {
    const std::string id = call.form["id"];
    const auto found =
        std::ranges::find(policy.personal_keys, id, [](const auto& key) { return std::to_string(key.session.id); });
    if (found == policy.personal_keys.end() && id != "all") {
      call.respond(ErrorResponse(404, "invalid_request", "id must be that of a valid personal key of yours, or all."));
      return;
    }

    const PersonalKey key = id == "all" ? PersonalKey() : *found;
    access.session = key.session;
    context.driver.EndSession(access, key.expires_s, call.request.address,
                              [respond = call.respond](const absl::Status& stored) {
                                respond(stored.ok() ? JsonResponse(200, "{}") : TryAgain(Std(stored.message())));
                              });
  });
}

void ShowOwnUsage(const Context& context, const Call& call) {
  AsPerson(context, call, [&context, respond = call.respond](const Access& access, const Policy& /*policy*/) {
    context.driver.ReadUsage(access.person, [respond](const std::string& body) {
      respond(body.empty() ? TryAgain("This node cannot read the usage now. Try again.") : JsonResponse(200, body));
    });
  });
}

}  // namespace aurora::signin
