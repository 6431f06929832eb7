#include "controlplane/signin/oauth/sessions.h"

#include <algorithm>
#include <utility>

#include "shared/base/status.h"
#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

constexpr uint64_t kAllUsed = UINT64_MAX / 4;
// Tokens that are issued during an outage are short-lived, so that the account is checked soon after it.
constexpr int64_t kOutageTokenSeconds = 300;

}  // namespace

uint64_t Sessions::UsedCounter(uint64_t session) const {
  for (const auto* counters : {&used_, &older_used_}) {
    if (const auto found = counters->find(session); found != counters->end()) {
      return found->second;
    }
  }
  return 0;
}

// A finished refresh ranks above a running one of the same token.
uint64_t Sessions::Knowledge(uint64_t session) const {
  const auto running = running_.find(session);
  return std::max(2 * UsedCounter(session), running == running_.end() ? 0 : 2 * running->second.counter - 1);
}

void Sessions::Remember(const Rotation& rotation) {
  if (rotation.counter <= UsedCounter(rotation.session)) {
    return;
  }
  if (used_.size() >= kSessionsMax / 2) {
    older_used_ = std::exchange(used_, {});
  }
  used_[rotation.session] = rotation.counter;
  recent_[rotation.session] = {rotation.response, context_.now_s() + kRepeatSeconds};
}

void Sessions::Expire() {
  std::erase_if(recent_, [now_s = context_.now_s()](const auto& each) { return now_s > each.second.until_s; });
}

void Sessions::Refresh(const Grant& grant, const Policy& policy, const Call& call) {
  constexpr size_t kWaitingMax = 64;
  const uint64_t session = grant.access.session.id;
  const uint64_t used = UsedCounter(session);
  if (used == kAllUsed) {
    End(grant, "The session has ended.", call.request.address, call.respond);
    return;
  }
  if (grant.counter <= used) {
    const auto recent = recent_.find(session);
    const bool repeat = grant.counter == used && recent != recent_.end() && context_.now_s() <= recent->second.until_s;
    repeat ? call.respond(recent->second.response) : EndAfterReuse(grant, "refresh token", call);
    return;
  }
  Running& running = running_.try_emplace(session, Running{grant.counter, {}}).first->second;
  if (running.counter != grant.counter || running.waiting.size() >= kWaitingMax) {
    call.respond(TryAgain("Another refresh of this session is running."));
    return;
  }
  running.waiting.push_back(call.respond);
  if (running.waiting.size() > 1) {
    return;
  }
  // While a node fails or returns, two copies of a request may go to two nodes. Each has marked the session as running
  // before it looks at the other, so at most one goes on.
  peers_.KnowledgeOfOthers(session, [=, this](uint64_t others) {
    const bool alone = others < Knowledge(session) && UsedCounter(session) < grant.counter;
    alone ? Rotate(grant, policy) : Finish(grant, OutcomeUnknown("Another node is refreshing this session."));
  });
}

void Sessions::Rotate(const Grant& grant, const Policy& policy) {
  if (!refreshes_.Take(grant.access.person, context_.now_s())) {
    Finish(grant, ErrorResponse(429, "slow_down", "A person may refresh 120 times a minute."));
  } else if (grant.access.upstream_url != (policy.relay.has_value() ? policy.relay->url : "")) {
    Reject(grant, "The settings of the MCP server have changed.");
  } else if (!grant.idp_refresh_token.empty()) {
    idp_.Refresh(grant.idp_refresh_token, [=, this](const IdentityProvider::Result& result) {
      OnAccount(grant, policy, grant.groups_need_id_token != 0 ? idp_.ExpectGroupsInIdToken(result) : result);
    });
  } else if (policy.exchanges && !grant.access.resource.empty() && context_.now_s() >= grant.upstream_expires_s) {
    Reject(grant, "The identity provider's token has expired, and it has issued no refresh token.");
  } else {
    RefreshRelay(grant, policy, context_.settings.token_lifetime_s);
  }
}

void Sessions::OnAccount(Grant grant, const Policy& policy, const IdentityProvider::Result& result) {
  if (result.tokens.has_value()) {
    grant.TakeIdpTokens(*result.tokens, policy);
    grant.confirmed_s = context_.now_s();  // the account is enabled, even if its groups cannot be read
    grant.groups_unread_s = grant.groups_unread_s == 0 ? grant.confirmed_s : grant.groups_unread_s;
  }
  const absl::StatusOr<Account>& account = result.account;
  const std::string problem(account.status().message());
  const bool tolerated = result.tokens.has_value() || (absl::IsUnavailable(account.status()) &&
                                                       context_.now_s() < grant.confirmed_s + kUnconfirmedSeconds);
  const bool unread_too_long =
      result.tokens.has_value() && context_.now_s() >= grant.groups_unread_s + kUnconfirmedSeconds;
  if (account.ok() && (account->subject != grant.subject || PersonSegment(account->name) != grant.access.person)) {
    Reject(grant, "The name of the account has changed.");
  } else if (account.ok()) {
    grant.access.groups = account->groups;
    grant.groups_unread_s = 0;
    grant.groups_need_id_token = result.id_token_has_groups ? grant.groups_need_id_token : 0;
    context_.driver.Report(Event::kRefreshed, grant.access.person, "");
    RefreshRelay(grant, policy, context_.settings.token_lifetime_s);
  } else if (absl::IsPermissionDenied(account.status()) || unread_too_long) {
    Reject(grant, problem);
  } else {
    context_.driver.Report(Event::kUnconfirmed, grant.access.person, problem);
    tolerated ? RefreshRelay(grant, policy, std::min(context_.settings.token_lifetime_s, kOutageTokenSeconds))
              : Finish(grant, TryAgain(problem));
  }
}

void Sessions::RefreshRelay(const Grant& grant, const Policy& policy, int64_t lifetime_s) {
  if (!policy.relay.has_value() || grant.relay.refresh_token.empty()) {
    const bool expired =
        policy.relay.has_value() && grant.upstream_expires_s != 0 && context_.now_s() >= grant.upstream_expires_s;
    expired ? Reject(grant, "The MCP server's token has expired, and it has issued no refresh token.")
            : Finish(grant, IssueTokens(context_, grant, Product::kSession, lifetime_s));
    return;
  }
  Relay(context_, *policy.relay).Refresh(grant.relay, [=, this](const absl::StatusOr<UpstreamTokens>& tokens) {
    if (tokens.ok()) {
      Grant next = grant;
      next.TakeRelayTokens(*tokens);
      Finish(grant, IssueTokens(context_, next, Product::kSession, lifetime_s));
    } else if (absl::IsUnavailable(tokens.status())) {
      Finish(grant, IssueTokens(context_, grant, Product::kSession, std::min(lifetime_s, kRepeatSeconds)));
    } else {
      Reject(grant, std::string(tokens.status().message()));
    }
  });
}

// The session ends, because a later outage would otherwise give a disabled account tokens again.
void Sessions::Reject(const Grant& grant, const std::string& reason) {
  context_.driver.Report(Event::kRefreshRejected, grant.access.person, reason);
  End(grant, reason, "", [this, grant](const Response& response) { Finish(grant, response); });
}

void Sessions::Finish(const Grant& grant, const Response& response) {
  const uint64_t session = grant.access.session.id;
  const auto respond_to_all = [waiting = std::move(running_[session].waiting), response] {
    for (const Respond& respond : waiting) {
      respond(response);
    }
  };
  running_.erase(session);
  if (response.status == 200) {
    Remember({session, grant.counter, response});
    peers_.Share({session, grant.counter, response}, respond_to_all);
  } else {
    respond_to_all();
  }
}

void Sessions::EndAfterReuse(const Grant& grant, const std::string& what, const Call& call) {
  context_.driver.Report(Event::kReuse, grant.access.person, what + " from " + call.request.address);
  End(grant, "A " + what + " was used twice, so the session has ended.", call.request.address, call.respond);
}

// If the row cannot be written now, the counter rejects every refresh, and each of those tries the write again.
void Sessions::End(const Grant& grant, const std::string& reason, const std::string& address, const Respond& respond) {
  const Rotation end{grant.access.session.id, kAllUsed, InvalidGrant(reason + " Sign in again.")};
  Remember(end);
  peers_.Share(end, [] {});
  context_.driver.EndSession(grant.access, grant.ends_s, address,
                             [respond, end](const absl::Status& /*stored*/) { respond(end.response); });
}

}  // namespace aurora::signin
