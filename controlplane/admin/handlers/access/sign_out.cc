// Ends the sessions of a person. Source: docs/reference/sign-in.md#sign-a-person-out.
#include "controlplane/admin/handlers/access/sign_out.h"

#include <utility>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/block_effects.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/sign_out.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

std::vector<std::string> SignOutWarnings(const Deps& deps) {
  std::vector<std::string> warnings;
  if (deps.config->server.jwt.user_claim.empty()) {
    warnings.emplace_back("server.jwt.user_claim is unset, so no token names a person; API keys are not affected");
  }
  return warnings;
}

Reply<v1::SignOutPersonResponse> WarningOfOtherWaysIn(const Deps& deps, Reply<v1::SignOutPersonResponse> reply) {
  return [&deps, reply = std::move(reply)](absl::StatusOr<v1::SignOutPersonResponse> response) {
    WithDirectory(
        deps, [reply, out = std::move(response)](const absl::StatusOr<people::SharedDirectory>& read) mutable {
          if (out.ok() && read.ok() && HasOtherWaysIn(**read, out->person())) {
            out->add_warnings(
                "API keys and shared applications still serve this person; `aurora-ctl people block` ends that");
          }
          reply(std::move(out));
        });
  };
}

}  // namespace

store::WriteRequest SignOutWrite(const Caller& caller, const std::string& person, const v1::SignOutPersonRequest& r) {
  store::Edit edit = [r](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    v1::SignOutSpec before;
    if (!before.ParseFromString(ctx.current.resolved.value_or(""))) {
      return Internal("a stored value does not parse");
    }
    const auto now_ms = static_cast<int64_t>(ctx.hlc.unix_ms);
    const v1::SignOutSpec after = r.has_only_session() ? kinds::EndSession(before, r.only_session(), now_ms)
                                                       : kinds::EndAllSessions(before, now_ms);
    replication::Write write;
    write.spec = after.SerializeAsString();
    write.facts.revoked = {std::string(32, '\0')};  // a row with any fact travels in the lane of revocations
    return write.spec == ctx.current.resolved.value_or("") ? std::nullopt : std::optional(std::move(write));
  };
  return {std::string(schema::kSignOut), person, std::move(edit),
          AuditOf(caller, r.has_only_session() ? "end_session" : "sign_out")};
}

void AccessCalls::Handle(const Caller& c, const v1::SignOutPersonRequest& r, Reply<v1::SignOutPersonResponse> reply) {
  const absl::StatusOr<std::string> person = PersonCalled("name", r.name());
  if (!person.ok() || (r.has_only_session() && r.only_session().id() == 0)) {
    reply(person.ok() ? kinds::Bad("only_session.id", "is required") : person.status());
    return;
  }
  const auto fill = [warnings = SignOutWarnings(deps_)](const store::WriteResult& result,
                                                        v1::SignOutPersonResponse* response) {
    response->set_person(result.entry.id);
    response->mutable_warnings()->Assign(warnings.begin(), warnings.end());
    return absl::OkStatus();
  };
  if (!c.actor.starts_with("person:")) {  // People who sign themselves out need no advice.
    reply = WarningIfUnknown(deps_, PathsOf(c), WarningOfOtherWaysIn(deps_, std::move(reply)));
  }
  ReplyToWrite<v1::SignOutPersonResponse>(deps_, c, SignOutWrite(c, *person, r), r.options(), v1::WAIT_FOR_ALL,
                                          std::move(reply), fill);
}

}  // namespace aurora::admin
