// Ends the sessions of a person. Source: docs/operations/sign-in.md#sign-a-person-out.
#include "controlplane/policy/kinds/sign_out.h"

#include <utility>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/lower_case.h"
#include "shared/base/utf8.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

// The last segment of a path is already encoded, but a budget may spell it in another case.
absl::StatusOr<std::string> SegmentToSignOut(std::string_view name) {
  AURORA_RETURN_IF_ERROR(kinds::CheckText("name", name, 1024));
  std::string segment;
  if (name.starts_with('/')) {
    for (std::string_view rest = name.substr(name.rfind('/') + 1); !rest.empty();) {
      const size_t length = std::max<size_t>(Utf8SequenceLength(rest), 1);
      AppendLowerCase(rest.substr(0, length), segment);
      rest.remove_prefix(length);
    }
  } else {
    segment = signin::PersonSegment(name);
  }
  if (segment.empty() || segment.size() > signin::kPersonBytesMax || name.ends_with('*')) {
    return kinds::Bad("name",
                      kinds::Quote(name) + " is not a person, want a name such as ann@example.com, or her user path");
  }
  return segment;
}

std::vector<std::string> SignOutWarnings(const Deps& deps) {
  std::vector<std::string> warnings;
  if (deps.config->server.jwt.user_claim.empty()) {
    warnings.emplace_back("server.jwt.user_claim is unset, so no token names a person; API keys are not affected");
  }
  if (const auto older = deps.cluster == nullptr ? std::vector<std::string>() : deps.cluster->MembersWithoutCapacity();
      !older.empty()) {
    warnings.push_back("versions before 0.3.0 still accept this person's JWTs: " + absl::StrJoin(older, ", "));
  }
  return warnings;
}

}  // namespace

void AccessCalls::Handle(const Caller& c, const v1::SignOutPersonRequest& r, Reply<v1::SignOutPersonResponse> reply) {
  const absl::StatusOr<std::string> person = SegmentToSignOut(r.name());
  if (!person.ok() || (r.has_only_session() && r.only_session().id() == 0)) {
    reply(person.ok() ? kinds::Bad("only_session.id", "is required") : person.status());
    return;
  }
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
  const auto fill = [warnings = SignOutWarnings(deps_)](const store::WriteResult& result,
                                                        v1::SignOutPersonResponse* response) {
    response->set_person(result.entry.id);
    response->mutable_warnings()->Assign(warnings.begin(), warnings.end());
    return absl::OkStatus();
  };
  store::WriteRequest request{std::string(schema::kSignOut), *person, std::move(edit),
                              AuditOf(c, r.has_only_session() ? "end_session" : "sign_out")};
  ReplyToWrite<v1::SignOutPersonResponse>(deps_, c, std::move(request), r.options(), v1::WAIT_FOR_ALL, std::move(reply),
                                          fill);
}

}  // namespace aurora::admin
