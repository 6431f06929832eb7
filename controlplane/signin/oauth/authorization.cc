#include "controlplane/signin/oauth/authorization.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/signin/oauth/pages.h"
#include "controlplane/signin/oauth/trial.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/http/form.h"
#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

constexpr size_t kStateBytesMax = 1024;
constexpr int64_t kCodeSeconds = 60;
constexpr std::string_view kTableFull = "Too many sign-ins are in progress. Try again in a few minutes.";
constexpr std::string_view kUserCodeForm = "user code";  // names the cookie of that form

Response FlowMissing(bool unreachable) {
  return unreachable ? FailurePage(503, "The node that began this sign-in does not respond. Reload this page.")
                     : FailurePage(400, "This sign-in has expired, or this step was already done. Start it again.");
}

absl::Status ReadCodeRequest(const Form& form, const Client& client, Flow& flow) {
  flow.redirect_uri = form["redirect_uri"];
  flow.state = form["state"];
  flow.challenge = form["code_challenge"];
  if (!client.Allows(flow.redirect_uri)) {
    return InvalidArgument("redirect_uri is '" + flow.redirect_uri.substr(0, 100) +
                           "', which this client has not registered.");
  }
  if (form["response_type"] != "code") {
    return InvalidArgument("response_type must be code.");
  }
  if (form["code_challenge_method"] != "S256" || crypto::Base64UrlDecode(flow.challenge).value_or("").size() != 32) {
    return InvalidArgument(
        "PKCE is required: code_challenge_method must be S256, and code_challenge 43 characters of base64url.");
  }
  return flow.state.size() > kStateBytesMax ? InvalidArgument("state may have at most 1024 bytes.") : absl::OkStatus();
}

}  // namespace

template <class Result>
Done<Result> Authorization::Then(Flow& flow, const Respond& respond, std::function<void(Flow&, const Result&)> next) {
  return [this, handle = flows_.Advance(flow, Step::kOwnCall), respond, next = std::move(next)](const Result& result) {
    Flow* const same = flows_.Find(handle);
    same != nullptr ? next(*same, result) : respond(FlowMissing(false));
  };
}

absl::StatusOr<Flow> Authorization::FlowOf(const Call& call, const absl::StatusOr<Client>& client, bool device) const {
  AURORA_RETURN_IF_ERROR(client.status());
  const std::string id = call.client_id();
  Flow flow;
  flow.device = device;
  flow.address = call.request.address;
  flow.client_name = client->name;
  flow.grant.access.client = StableHash(id);
  AURORA_RETURN_IF_ERROR(device ? absl::OkStatus() : ReadCodeRequest(call.form, *client, flow));
  if (id == kWebClient) {
    flow.product = call.form["scope"] == "personal_key" ? Product::kPersonalKey : Product::kAccessToken;
    if (device || flow.redirect_uri != client->redirect_uris.front()) {  // it is asked for no consent
      return InvalidArgument("The client aurora-web is only for the page " + client->redirect_uris.front() + ".");
    }
    if (flow.product == Product::kPersonalKey && context_.settings.personal_key_lifetime_s == 0) {
      return InvalidArgument("This gateway issues no personal keys; see server.oauth.personal_key_lifetime.");
    }
  } else if (id == kTrialClient) {
    flow.product = Product::kTrialReport;
    if (device) {
      return InvalidArgument("The client aurora-test needs the code flow.");
    }
  } else if (!call.form["resource"].empty()) {
    AURORA_ASSIGN_OR_RETURN(flow.grant.access.resource, ParseResource(context_.settings, call.form["resource"]));
  } else if (id != kCommandLineClient && !device) {
    flow.grant.access.resource = "/mcp";  // MCP clients of the revision 2025-03-26 name none
  }
  return flow;
}

// Errors are shown and not redirected, because anyone can register a redirect URI (RFC 9700, section 4.11.2).
void Authorization::BeginCodeFlow(const Call& call) {
  FindClient(context_, call.client_id(), call.request.address, [this, call](const absl::StatusOr<Client>& client) {
    const absl::StatusOr<Flow> wanted = FlowOf(call, client, false);
    Flow* const flow = wanted.ok() ? flows_.Add(*wanted) : nullptr;
    if (flow == nullptr) {
      const std::string why(wanted.ok() ? kTableFull : Std(wanted.status().message()));
      context_.driver.Report(Event::kSignInFailed, "", why);
      call.respond(FailurePage(wanted.ok() ? 503 : 400, why));
    } else if (call.client_id() != kWebClient) {
      const Respond respond = BindBrowser(*flow, call.respond);
      respond(ConsentPage(context_, *flow, StateFor(*flow, Step::kConsent)));
    } else {
      GoToIdentityProvider(*flow, BindBrowser(*flow, call.respond));
    }
  });
}

// There is no verification_uri_complete, because such a link could be sent to a colleague (RFC 8628, section 5.4).
void Authorization::BeginDeviceFlow(const Call& call) {
  FindClient(context_, call.client_id(), call.request.address, [this, call](const absl::StatusOr<Client>& client) {
    const absl::StatusOr<Flow> wanted = FlowOf(call, client, true);
    const Flow* const flow = wanted.ok() ? flows_.Add(*wanted) : nullptr;
    if (flow == nullptr) {
      const std::string_view code = client.ok() ? "invalid_target" : "invalid_client";
      call.respond(wanted.ok() ? TryAgain(kTableFull) : ErrorResponse(400, code, Std(wanted.status().message())));
      return;
    }
    const Handle handle{context_.settings.node_id, flow->id, flow->device_secret};
    call.respond(
        JsonResponse(200, openid::ToText({{"device_code", context_.sealer.Seal(TokenType::kDeviceCode, handle)},
                                          {"user_code", FormatUserCode(flow->id)},
                                          {"verification_uri", context_.settings.public_url + "/oauth/device"},
                                          {"expires_in", kFlowSeconds},
                                          {"interval", 2}})));
  });
}

void Authorization::ShowUserCodePage(const Call& call) {
  const std::string csrf = flows_.NewSecret();
  const bool posted = call.request.method == "POST";
  const Response page =
      UserCodePage(posted ? 400 : 200, csrf, posted ? "This form has expired. Type the code again." : "");
  call.respond(WithCookie(page, CookieName(context_.settings, kUserCodeForm), csrf));
}

void Authorization::OnUserCode(const Call& call) {
  const std::string csrf = call.form["csrf"];
  const std::string code = NormalizeUserCode(call.form["user_code"]);
  const auto missing = [csrf, respond = call.respond](bool unreachable) {
    respond(unreachable ? FlowMissing(true) : UserCodePage(400, csrf, "This code is wrong, used or expired."));
  };
  if (!HasCookie(call.request.cookies, CookieName(context_.settings, kUserCodeForm), csrf)) {
    ShowUserCodePage(call);
  } else if (call.forwarded) {
    // Until the person has decided, a browser may begin again. That voids the steps of the previous one.
    Flow* const flow = flows_.Find(code);
    flow == nullptr || flow->step >= Step::kRedemption ? missing(false)
                                                       : GoToIdentityProvider(*flow, BindBrowser(*flow, call.respond));
  } else if (!wrong_codes_.Take(call.request.address, context_.now_s())) {
    call.respond(UserCodePage(429, csrf, "Too many wrong codes came from your address. Try again in a minute."));
  } else {
    Call counted = call;
    counted.respond = [this, call](const Response& response) {
      if (response.status != 400) {
        wrong_codes_.Refund(call.request.address);
      }
      call.respond(response);
    };
    peers_.ToUserCode(code, counted, missing);
  }
}

Respond Authorization::BindBrowser(Flow& flow, const Respond& respond) const {
  flow.cookie = flows_.NewSecret();
  flow.consent_secret.clear();
  return [name = CookieName(context_.settings, flow.id), value = flow.cookie, respond](const Response& response) {
    respond(WithCookie(response, name, value));
  };
}

std::string Authorization::StateFor(Flow& flow, Step step) const {
  return context_.sealer.Seal(TokenType::kState, flows_.Advance(flow, step));
}

Flow* Authorization::FlowOfBrowser(const Call& call, bool is_consent) {
  const std::optional<Handle> handle = context_.sealer.Open<Handle>(TokenType::kState, call.form["state"]);
  if (handle.has_value() && !call.forwarded) {
    peers_.ToFlow(*handle, call, [respond = call.respond](bool unreachable) { respond(FlowMissing(unreachable)); });
    return nullptr;
  }
  const Handle sent = handle.value_or(Handle());
  Flow* const flow = flows_.Find(sent.flow);
  if (flow == nullptr || sent.step_secret != (is_consent ? flow->consent_secret : flow->step_secret)) {
    call.respond(FlowMissing(false));
    return nullptr;
  }
  if (!HasCookie(call.request.cookies, CookieName(context_.settings, flow->id), flow->cookie)) {
    call.respond(
        FailurePage(400, "This sign-in began in another browser, or this one blocks cookies. Start it again."));
    return nullptr;
  }
  return flow;
}

// After a double click the browser follows only the second response, so that one continues wherever the flow is.
void Authorization::OnConsent(const Call& call) {
  Flow* const flow = FlowOfBrowser(call, true);
  if (flow == nullptr) {
    return;
  }
  if (flow->step >= Step::kRedemption) {
    call.respond(Outcome(*flow));
  } else if (call.form["decision"] != "allow") {
    call.respond(Deny(*flow, PermissionDenied("The request was denied in the browser.")));
  } else if (flow->step == Step::kIdentityProvider) {
    RedirectToIdentityProvider(*flow, call.respond);
  } else if (!flow->device) {
    GoToIdentityProvider(*flow, call.respond);
  } else if (flow->relay != nullptr) {
    GoToMcpServer(*flow, call.respond);
  } else {
    call.respond(Approve(*flow));
  }
}

void Authorization::BeginAttempt(Flow& flow, Step step, const std::string& redirect_uri,
                                 const std::string& issuer) const {
  flow.attempt = openid::NewAttempt(context_.driver.RandomBytes(openid::kAttemptRandomBytes), redirect_uri);
  flow.attempt.state = StateFor(flow, step);
  flow.issuer = issuer;
}

void Authorization::GoToIdentityProvider(Flow& flow, const Respond& respond) {
  BeginAttempt(flow, Step::kIdentityProvider, context_.settings.public_url + "/oauth/callback",
               context_.settings.issuer);
  RedirectToIdentityProvider(flow, respond);
}

void Authorization::RedirectToIdentityProvider(const Flow& flow, const Respond& respond) {
  using Prompt = IdentityProvider::Prompt;
  const Prompt prompt = flow.product == Product::kAccessToken   ? Prompt::kNone
                        : flow.product == Product::kPersonalKey ? Prompt::kFreshLogin
                                                                : Prompt::kOfflineAccess;
  const Handle handle{"", flow.id, flow.step_secret};
  idp_.AuthorizeUrl(flow.attempt, prompt, [this, handle, respond](const absl::StatusOr<std::string>& url) {
    Flow* const same = flows_.Find(handle);
    respond(same == nullptr ? FlowMissing(false) : url.ok() ? Redirect(*url) : Deny(*same, url.status()));
  });
}

void Authorization::OnCallback(const Call& call) {
  Flow* const flow = FlowOfBrowser(call, false);
  if (flow == nullptr) {
    return;
  }
  const Respond& respond = call.respond;
  const std::string issuer = call.form["iss"];
  const absl::StatusOr<std::string> code = openid::CodeOf(
      flow->step == Step::kMcpServer ? "The MCP server" : "The identity provider", http::QueryOf(call.request.target));
  const std::string reached = context_.settings.public_url + std::string(http::PathOf(call.request.target));
  if (flow->step != Step::kIdentityProvider && flow->step != Step::kMcpServer) {
    respond(FlowMissing(false));
  } else if (reached != flow->attempt.redirect_uri ||
             (!issuer.empty() && !flow->issuer.empty() && issuer != flow->issuer)) {
    respond(Deny(*flow, PermissionDenied("The response came from another server than the one that was asked.")));
  } else if (!code.ok()) {
    respond(Deny(*flow, code.status()));
  } else if (flow->step == Step::kIdentityProvider) {
    const auto next = [this, respond](Flow& same, const IdentityProvider::Result& result) {
      same.product == Product::kTrialReport ? CheckTrialKey(same, result, respond) : OnAccount(same, result, respond);
    };
    idp_.Redeem(flow->attempt, *code, Then<IdentityProvider::Result>(*flow, respond, next));
  } else {
    const auto next = [this, respond](Flow& same, const absl::StatusOr<UpstreamTokens>& tokens) {
      same.grant.TakeRelayTokens(tokens.value_or(UpstreamTokens()));
      respond(tokens.ok() ? Approve(same) : Deny(same, tokens.status()));
    };
    flow->relay->Redeem(flow->grant.relay, flow->attempt, *code,
                        Then<absl::StatusOr<UpstreamTokens>>(*flow, respond, next));
  }
}

void Authorization::CheckTrialKey(Flow& flow, const IdentityProvider::Result& login, const Respond& respond) {
  const auto next = [this, login, respond](Flow& same, bool is_missing) { EndTrial(same, login, is_missing, respond); };
  if (login.account.ok()) {
    context_.driver.IsKeyMissing(KeyOf(context_.settings, *login.account), Then<bool>(flow, respond, next));
  } else {
    next(flow, false);
  }
}

void Authorization::EndTrial(Flow& flow, const IdentityProvider::Result& login, bool is_key_missing,
                             const Respond& respond) {
  if (!login.account.ok() || !login.tokens.has_value() || login.tokens->refresh_token.empty()) {
    flow.report = TrialReport(context_.settings, login, nullptr, is_key_missing);
    respond(Approve(flow));
    return;
  }
  const auto next = [this, login, is_key_missing, respond](Flow& same, const IdentityProvider::Result& refresh) {
    const IdentityProvider::Result judged = login.id_token_has_groups ? idp_.ExpectGroupsInIdToken(refresh) : refresh;
    same.report = TrialReport(context_.settings, login, &judged, is_key_missing);
    respond(Approve(same));
  };
  idp_.Refresh(login.tokens->refresh_token, Then<IdentityProvider::Result>(flow, respond, next));
}

void Authorization::OnAccount(Flow& flow, const IdentityProvider::Result& result, const Respond& respond) {
  if (!result.account.ok() || !result.tokens.has_value()) {
    flow.grant.access.person =
        result.claims.has_value() ? PersonSegment(result.claims->Text(context_.settings.user_claim)) : "";
    respond(Deny(flow, result.account.status()));
    return;
  }
  const Account& account = *result.account;
  if (flow.product == Product::kPersonalKey && account.authenticated_s != 0 &&
      account.authenticated_s < flow.began_s - 2 * openid::kSkewSeconds) {
    respond(Deny(flow, PermissionDenied("A personal key needs a fresh sign-in at the identity provider.")));
    return;
  }
  Grant grant;  // nothing may remain of an earlier browser
  grant.access.client = flow.grant.access.client;
  grant.access.resource = flow.grant.access.resource;
  grant.access.person = PersonSegment(account.name);
  grant.access.groups = account.groups;
  grant.subject = account.subject;
  grant.name = account.name;
  grant.groups_need_id_token = result.id_token_has_groups && !account.groups.empty() ? 1 : 0;
  flow.grant = grant;
  const auto next = [this, tokens = *result.tokens, respond](Flow& same, const absl::StatusOr<Policy>& policy) {
    policy.ok() ? BeginSession(same, tokens, *policy, respond) : respond(Deny(same, policy.status()));
  };
  context_.driver.ReadPolicy(grant.access.person, grant.access.resource,
                             Then<absl::StatusOr<Policy>>(flow, respond, next));
}

void Authorization::BeginSession(Flow& flow, const UpstreamTokens& tokens, const Policy& policy,
                                 const Respond& respond) {
  if (policy.blocked) {
    respond(Deny(flow, PermissionDenied(kPersonBlocked)));
    return;
  }

  const Settings& settings = context_.settings;
  Grant& grant = flow.grant;
  if (flow.product == Product::kSession) {
    grant.TakeIdpTokens(tokens, policy);
  }
  // 53 bits are exact in every reader of the audit log's JSON.
  grant.access.session = {StableHash(grant.access.person), StableHash(flows_.NewSecret()) >> 11 | 1,
                          policy.sign_out.at_ms + 1};
  grant.confirmed_s = context_.now_s();
  int64_t lifetime_s =
      flow.product == Product::kPersonalKey ? settings.personal_key_lifetime_s : settings.session_lifetime_s;
  if (flow.product == Product::kSession && grant.idp_refresh_token.empty()) {
    lifetime_s = std::min(lifetime_s, kUnconfirmedSeconds);
    context_.driver.Report(Event::kNoRefreshToken, grant.access.person, "");
  }
  grant.ends_s = grant.confirmed_s + lifetime_s;
  flow.relay = policy.relay.has_value() ? std::make_shared<const Relay>(context_, *policy.relay) : nullptr;
  if (flow.device) {
    respond(ConsentPage(context_, flow, StateFor(flow, Step::kApproval)));
  } else if (flow.relay != nullptr) {
    GoToMcpServer(flow, respond);
  } else {
    respond(Approve(flow));
  }
}

void Authorization::GoToMcpServer(Flow& flow, const Respond& respond) {
  const auto next = [this, respond](Flow& same, const absl::StatusOr<Relay::Setup>& setup) {
    if (!setup.ok()) {
      respond(Deny(same, setup.status()));
      return;
    }
    same.grant.relay = setup->client;
    same.grant.access.upstream_url = same.relay->server().url;
    BeginAttempt(same, Step::kMcpServer, same.relay->RedirectUri(), setup->issuer);
    respond(Redirect(same.relay->AuthorizeUrl(*setup, same.attempt)));
  };
  flow.relay->Discover(Then<absl::StatusOr<Relay::Setup>>(flow, respond, next));
}

Response Authorization::Approve(Flow& flow) const {
  (void)flows_.Advance(flow, Step::kRedemption);
  flow.expires_s = flow.device ? flow.expires_s : context_.now_s() + kCodeSeconds;
  return Outcome(flow);
}

Response Authorization::Deny(Flow& flow, const absl::Status& why) const {
  (void)flows_.Advance(flow, Step::kDenied);
  flow.denial = why;
  flow.expires_s = std::min(flow.expires_s, context_.now_s() + kCodeSeconds);
  context_.driver.Report(Event::kSignInFailed, flow.grant.access.person, std::string(why.message()));
  return Outcome(flow);
}

Response Authorization::Outcome(const Flow& flow) const {
  if (flow.step == Step::kDenied) {
    const bool denied = absl::IsPermissionDenied(flow.denial);
    const std::string_view why = Std(flow.denial.message());
    return flow.device ? FailurePage(denied ? 403 : 502, why)
                       : BackToClient(flow, http::EncodeForm({{"error", denied ? "access_denied" : "server_error"},
                                                              {"error_description", why}}));
  }
  if (flow.device || flow.step == Step::kRedeemed) {
    return MessagePage(200, "You are signed in", "You can close this page and return to your terminal.");
  }
  const Handle handle{context_.settings.node_id, flow.id, flow.step_secret};
  return BackToClient(flow, http::EncodeForm({{"code", context_.sealer.Seal(TokenType::kCode, handle)}}));
}

Response Authorization::BackToClient(const Flow& flow, const std::string& query) const {
  const std::string rest = http::EncodeForm({{"state", flow.state}, {"iss", context_.settings.public_url}});
  return Redirect(WithQuery(flow.redirect_uri, query + "&" + rest));
}

}  // namespace aurora::signin
