#include "controlplane/signin/oauth/token_endpoint.h"

#include <utility>

#include "controlplane/signin/oauth/portal.h"
#include "shared/base/status.h"
#include "shared/crypto/sha256.h"
#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

constexpr std::string_view kPeerUnreachable = "Another node of the gateway does not respond. Try again.";

Response CodeMissing(bool unreachable) {
  return unreachable ? TryAgain(kPeerUnreachable) : InvalidGrant("The code is not valid, or has expired.");
}

// Clients give up at any other error.
Response KeepPolling(std::string_view why) {
  return ErrorResponse(400, "authorization_pending", why);
}

Response DeviceCodeMissing(bool unreachable) {
  return unreachable ? KeepPolling(kPeerUnreachable)
                     : ErrorResponse(400, "expired_token", "This sign-in has expired. Start it again.");
}

}  // namespace

void TokenEndpoint::Issue(const Call& call) {
  const std::string type = call.form["grant_type"];
  if (type == "authorization_code") {
    OnCode(call);
  } else if (type == kDeviceGrant) {
    OnDeviceCode(call);
  } else if (type == "refresh_token") {
    OnRefreshToken(call);
  } else {
    call.respond(ErrorResponse(400, type.empty() ? "invalid_request" : "unsupported_grant_type",
                               "The form's grant_type is '" + type.substr(0, 64) +
                                   "'. Allowed are authorization_code, refresh_token and " + std::string(kDeviceGrant) +
                                   "."));
  }
}

void TokenEndpoint::OnCode(const Call& call) {
  constexpr size_t kVerifierBytesMin = 43;
  const std::optional<Handle> handle = context_.sealer.Open<Handle>(TokenType::kCode, call.form["code"]);
  if (handle.has_value() && !call.forwarded) {
    peers_.ToFlow(*handle, call, [respond = call.respond](bool unreachable) { respond(CodeMissing(unreachable)); });
    return;
  }
  const Flow* const flow = handle.has_value() ? flows_.Find(*handle) : nullptr;
  const std::string verifier = call.form["code_verifier"];
  const std::string redirect_uri = call.form["redirect_uri"];  // optional since OAuth 2.1
  if (flow == nullptr) {
    call.respond(CodeMissing(false));
  } else if (verifier.size() < kVerifierBytesMin ||
             !crypto::ConstantTimeEqual(openid::ChallengeOf(verifier), flow->challenge)) {
    call.respond(InvalidGrant("code_verifier does not match the challenge, or has fewer than 43 characters."));
  } else if (!redirect_uri.empty() && redirect_uri != flow->redirect_uri) {
    call.respond(InvalidGrant("redirect_uri differs from that of the authorization request."));
  } else if (flow->product == Product::kTrialReport) {
    call.respond(JsonResponse(200, flow->report));
  } else {
    Redeem(*flow, call);
  }
}

void TokenEndpoint::OnDeviceCode(const Call& call) {
  constexpr int64_t kPollMsMin = 1000;
  const std::optional<Handle> handle = context_.sealer.Open<Handle>(TokenType::kDeviceCode, call.form["device_code"]);
  if (!handle.has_value()) {
    call.respond(CodeMissing(false));
    return;
  }
  if (!call.forwarded) {
    peers_.ToFlow(*handle, call,
                  [respond = call.respond](bool unreachable) { respond(DeviceCodeMissing(unreachable)); });
    return;
  }
  Flow* const flow = flows_.Find(handle->flow);
  const int64_t now_ms = context_.driver.UnixMs();
  if (flow == nullptr || flow->device_secret != handle->step_secret) {
    call.respond(DeviceCodeMissing(false));
  } else if (flow->step == Step::kDenied) {
    call.respond(ErrorResponse(400, "access_denied", Std(flow->denial.message())));
  } else if (flow->step == Step::kRedemption || flow->step == Step::kRedeemed) {
    Redeem(*flow, call);
  } else if (now_ms - std::exchange(flow->polled_ms, now_ms) < kPollMsMin) {
    call.respond(ErrorResponse(400, "slow_down", "Wait for the interval between two polls."));
  } else {
    call.respond(KeepPolling("The person has not approved it yet."));
  }
}

void TokenEndpoint::Redeem(const Flow& flow, const Call& call) {
  Check(flow.grant, call, [this, call, handle = Handle{"", flow.id, flow.step_secret}](const Policy& /*policy*/) {
    Flow* const same = flows_.Find(handle);
    if (same == nullptr || (same->step == Step::kRedeemed && same->device)) {  // polls may overlap
      call.respond(CodeMissing(false));
    } else if (std::exchange(same->step, Step::kRedeemed) == Step::kRedeemed) {
      sessions_.EndAfterReuse(same->grant, "code", call);
    } else {
      const bool key = same->product == Product::kPersonalKey;
      context_.driver.Report(Event::kSignedIn, same->grant.access.person,
                             (key ? "a personal key" : same->client_name) + ", from " + call.request.address);
      if (key) {
        IssuePersonalKey(context_, same->grant, call);
      } else {
        call.respond(IssueTokens(context_, same->grant, same->product, context_.settings.token_lifetime_s));
      }
    }
  });
}

void TokenEndpoint::OnRefreshToken(Call call) {
  if (!call.names_client()) {  // Claude Code signs in again only after a 401
    call.respond = [respond = call.respond](Response response) {
      response.status = response.status == 400 ? 401 : response.status;
      respond(response);
    };
  }
  const std::optional<Grant> grant = context_.sealer.Open<Grant>(TokenType::kRefresh, call.form["refresh_token"]);
  if (!grant.has_value()) {
    call.respond(InvalidGrant("This is not a refresh token of this gateway. Sign in again."));
    return;
  }
  Check(*grant, call, [this, call, grant = *grant](const Policy& policy) {
    if (call.forwarded) {
      sessions_.Refresh(grant, policy, call);
    } else {
      peers_.ToSession(grant.access.session.id, call,
                       [respond = call.respond](bool /*unreachable*/) { respond(OutcomeUnknown(kPeerUnreachable)); });
    }
  });
}

void TokenEndpoint::Check(const Grant& grant, const Call& call, const Done<Policy>& next) const {
  const Access& access = grant.access;
  const std::string resource = call.form["resource"];
  if (StableHash(call.client_id()) != access.client) {
    call.respond(InvalidGrant("This grant was issued to another client_id."));
  } else if (!resource.empty() && ParseResource(context_.settings, resource).value_or("-") != access.resource) {
    call.respond(ErrorResponse(400, "invalid_target",
                               "This grant is only for " + context_.settings.public_url + access.resource + "."));
  } else if (context_.now_s() >= grant.ends_s) {
    call.respond(InvalidGrant("The session has expired. Sign in again."));
  } else {
    const auto on_policy = [session = access.session, respond = call.respond,
                            next](const absl::StatusOr<Policy>& policy) {
      if (!policy.ok()) {
        respond(TryAgain(Std(policy.status().message())));
      } else if (policy->blocked) {
        respond(InvalidGrant(kPersonBlocked));
      } else if (policy->sign_out.Ends(session)) {
        respond(InvalidGrant("This session has been signed out. Sign in again."));
      } else {
        next(*policy);
      }
    };
    context_.driver.ReadPolicy(access.person, access.resource, on_policy);
  }
}

// It tells the holder of a token no more than a request with that token would.
void TokenEndpoint::Introspect(const Call& call) const {
  const auto state = [](bool active) {
    return JsonResponse(200, active ? R"({"active":true})" : R"({"active":false})");
  };
  const std::optional<Access> access = context_.sealer.OpenAccess(call.form["token"]);
  if (!access.has_value() || context_.now_s() >= access->expires_s) {
    call.respond(state(false));
    return;
  }
  const auto on_policy = [state, session = access->session,
                          respond = call.respond](const absl::StatusOr<Policy>& policy) {
    respond(policy.ok() ? state(!policy->blocked && !policy->sign_out.Ends(session))
                        : TryAgain(Std(policy.status().message())));
  };
  context_.driver.ReadPolicy(access->person, "", on_policy);
}

// Whoever holds a token may end its session, so the client is not checked.
void TokenEndpoint::Revoke(const Call& call) const {
  constexpr int64_t kSessionSecondsMax = int64_t{90} * 86'400;  // the bound of server.oauth.session_lifetime
  const std::string token = call.form["token"];
  Grant grant = context_.sealer.Open<Grant>(TokenType::kRefresh, token).value_or(Grant());
  if (const std::optional<Access> access = context_.sealer.OpenAccess(token);
      access && context_.now_s() < access->expires_s) {
    grant.access = *access;
    grant.ends_s = access->expires_s + kSessionSecondsMax;
  }
  if (context_.now_s() >= grant.ends_s) {
    call.respond(token.empty() ? ErrorResponse(400, "invalid_request", "The form needs a token.")
                               : JsonResponse(200, "{}"));
    return;
  }
  const auto on_stored = [respond = call.respond](const absl::Status& stored) {
    respond(stored.ok() ? JsonResponse(200, "{}") : TryAgain(Std(stored.message())));
  };
  context_.driver.ReadPolicy(grant.access.person, "", [=, this](const absl::StatusOr<Policy>& policy) {
    policy.ok() && policy->sign_out.Ends(grant.access.session)
        ? on_stored(absl::OkStatus())
        : context_.driver.EndSession(grant.access, grant.ends_s, call.request.address, on_stored);
  });
}

}  // namespace aurora::signin
