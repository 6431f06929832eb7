// Authorization: takes a flow from the client's first request to the person's approval.
//   code flow    authorize, consent, identity provider, [MCP server], redirect with a code
//   device flow  device_authorization, typed code, identity provider, consent
// Source: RFC 6749, section 4.1; RFC 8628; SECURITY.md. Thread: that of the Context.
// Always: one browser does all steps, and it is sent to a client's address only after the person has seen that address.
#pragma once

#include <functional>
#include <string>

#include "controlplane/signin/oauth/call.h"
#include "controlplane/signin/oauth/flows.h"
#include "controlplane/signin/oauth/identity_provider.h"
#include "controlplane/signin/oauth/minute_limit.h"
#include "controlplane/signin/oauth/peers.h"

namespace aurora::signin {

class Authorization {
 public:
  Authorization(const Context& context, Flows& flows, IdentityProvider& idp, Peers& peers)
      : context_(context), flows_(flows), idp_(idp), peers_(peers) {}

  void BeginCodeFlow(const Call& call);
  void BeginDeviceFlow(const Call& call);
  void ShowUserCodePage(const Call& call);
  void OnUserCode(const Call& call);
  void OnConsent(const Call& call);
  void OnCallback(const Call& call);

 private:
  // The flow waits for a call of this node, and then continues with `next`, unless it has expired or restarted.
  template <class Result>
  Done<Result> Then(Flow& flow, const Respond& respond, std::function<void(Flow&, const Result&)> next);
  absl::StatusOr<Flow> FlowOf(const Call& call, const absl::StatusOr<Client>& client, bool device) const;
  // Null: the call has gone to the flow's node, or has been rejected.
  Flow* FlowOfBrowser(const Call& call, bool is_consent);
  Respond BindBrowser(Flow& flow, const Respond& respond) const;
  std::string StateFor(Flow& flow, Step step) const;
  void BeginAttempt(Flow& flow, Step step, const std::string& redirect_uri, const std::string& issuer) const;
  void GoToIdentityProvider(Flow& flow, const Respond& respond);
  void RedirectToIdentityProvider(const Flow& flow, const Respond& respond);
  void CheckTrialKey(Flow& flow, const IdentityProvider::Result& login, const Respond& respond);
  void EndTrial(Flow& flow, const IdentityProvider::Result& login, bool is_key_missing, const Respond& respond);
  void OnAccount(Flow& flow, const IdentityProvider::Result& result, const Respond& respond);
  void BeginSession(Flow& flow, const UpstreamTokens& tokens, const Policy& policy, const Respond& respond);
  void GoToMcpServer(Flow& flow, const Respond& respond);
  Response Approve(Flow& flow) const;
  Response Deny(Flow& flow, const absl::Status& why) const;
  // What the browser gets once the person has decided.
  Response Outcome(const Flow& flow) const;
  Response BackToClient(const Flow& flow, const std::string& query) const;

  const Context& context_;
  Flows& flows_;
  IdentityProvider& idp_;
  Peers& peers_;
  MinuteLimit wrong_codes_{10};
};

}  // namespace aurora::signin
