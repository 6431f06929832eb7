#include "controlplane/policy/kinds/sign_out.h"

#include <algorithm>
#include <map>

#include "shared/base/status.h"

namespace aurora::kinds {
namespace {

using KeepUntil = std::map<uint64_t, int64_t>;  // by session

void AddEndedSessions(const v1::SignOutSpec& spec, KeepUntil& sessions) {
  for (const v1::EndedSession& session : spec.ended()) {
    int64_t& until_s = sessions[session.id()];
    until_s = std::max(until_s, session.keep_until_unix_s());
  }
}

v1::SignOutSpec SignOutOf(int64_t at_ms, const KeepUntil& sessions) {
  v1::SignOutSpec spec;
  spec.set_signed_out_unix_ms(at_ms);
  for (const auto& [id, until_s] : sessions) {
    v1::EndedSession* const session = spec.add_ended();
    session->set_id(id);
    session->set_keep_until_unix_s(until_s);
  }
  return spec;
}

}  // namespace

absl::StatusOr<std::optional<std::string>> ResolveSignOut(const replication::Row& row) {
  std::optional<int64_t> at_ms;
  KeepUntil sessions;
  for (const replication::Sibling& sibling : row.siblings) {
    if (sibling.deleted) {
      continue;
    }
    v1::SignOutSpec spec;
    if (!spec.ParseFromString(sibling.spec)) {
      return InvalidArgument("spec: a sign-out does not parse");
    }
    at_ms = std::max(at_ms.value_or(0), spec.signed_out_unix_ms());
    AddEndedSessions(spec, sessions);
  }
  return at_ms.has_value() ? std::optional(SignOutOf(*at_ms, sessions).SerializeAsString()) : std::nullopt;
}

v1::SignOutSpec EndAllSessions(const v1::SignOutSpec& before, int64_t now_ms) {
  return SignOutOf(std::max(now_ms, before.signed_out_unix_ms() + 1), {});
}

v1::SignOutSpec EndSession(const v1::SignOutSpec& before, const v1::EndedSession& session, int64_t now_ms) {
  KeepUntil sessions = {{session.id(), session.keep_until_unix_s()}};
  AddEndedSessions(before, sessions);
  std::erase_if(sessions, [now_ms](const auto& each) { return each.second < now_ms / 1000; });
  return sessions.size() > kEndedSessionsMax ? EndAllSessions(before, now_ms)
                                             : SignOutOf(before.signed_out_unix_ms(), sessions);
}

}  // namespace aurora::kinds
