// Calls for admin tokens: who may use this API. A token's name, role and path never change; make a new one instead.
#include <memory>

#include "controlplane/admin/handlers/access/admin_tokens.h"
#include "controlplane/admin/handlers/access/new_secret.h"
#include "controlplane/admin/handlers/access/token_book.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/validate.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

using MaybeTokenWrite = absl::StatusOr<std::optional<replication::Write>>;

absl::Status TokenView(const store::Entry& entry, v1::AdminToken* out) {
  AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::AdminTokenSpec>(*entry.resolved));
  out->set_id(entry.id);
  out->set_name(spec.name());
  out->set_role(spec.role());
  out->set_user_path(spec.user_path());
  out->set_owner(spec.owner());
  out->set_created_by(spec.created_by());
  out->set_redacted_value(RedactedOf(spec));
  if (spec.has_expires_at()) {
    *out->mutable_expires_at() = spec.expires_at();
  }
  *out->mutable_created_at() = spec.created_at();
  *out->mutable_updated_at() = spec.updated_at();
  return absl::OkStatus();
}

absl::Status UsedTokenView(const store::Entry& entry, const v1::TokenUses& uses, v1::AdminToken* out) {
  AURORA_RETURN_IF_ERROR(TokenView(entry, out));
  SetLastUse(uses, *out);
  return absl::OkStatus();
}

// The token with this id, or the one with this name.
absl::StatusOr<store::Entry> FindToken(store::Reader& reader, const std::string& text) {
  absl::StatusOr<store::Entry> by_id = GetLive(reader, schema::kAdminToken, text);
  if (!absl::IsNotFound(by_id.status())) {
    return by_id;
  }
  AURORA_ASSIGN_OR_RETURN(auto entries, reader.List(schema::kAdminToken, "", store::kListMax));
  std::optional<store::Entry> named;
  for (store::Entry& entry : entries) {
    AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::AdminTokenSpec>(*entry.resolved));
    if (spec.name() == text && named.has_value()) {
      return InvalidArgument("id: two tokens have the name " + kinds::Quote(text) + "; give the id, such as " +
                             named->id + " or " + entry.id);
    }
    if (spec.name() == text) {
      named = std::move(entry);
    }
  }
  return named.has_value() ? absl::StatusOr<store::Entry>(*std::move(named)) : by_id;
}

// Calls then(id) on the store's thread. An error answers the request.
template <class Response, class Then>
void WithTokenId(const Deps& deps, const std::string& text, Reply<Response> reply, Then then) {
  auto id = std::make_shared<std::string>();
  deps.store->Read(
      [id, text](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(const store::Entry entry, FindToken(reader, text));
        *id = entry.id;
        return absl::OkStatus();
      },
      [id, reply, then = std::move(then)](absl::Status found) {
        found.ok() ? then(*id, reply) : reply(std::move(found));
      });
}

// The book reads the tokens right after the commit. An answer that passes the store's queue once more comes after that,
// so a revoked token is refused here when its revocation is answered.
template <class Response>
Reply<Response> AfterBook(const Deps& deps, Reply<Response> reply) {
  return [store = deps.store, reply = std::move(reply)](absl::StatusOr<Response> answer) mutable {
    auto job =
        std::make_shared<std::pair<Reply<Response>, absl::StatusOr<Response>>>(std::move(reply), std::move(answer));
    store->Read([](store::Reader&) { return absl::OkStatus(); },
                [job](const absl::Status&) { job->first(std::move(job->second)); });
  };
}

template <class Response>
auto FillToken(std::string value) {
  return [value = std::move(value)](const store::WriteResult& result, Response* out) -> absl::Status {
    AURORA_RETURN_IF_ERROR(TokenView(result.entry, out->mutable_admin_token()));
    out->mutable_admin_token()->set_value(value);
    return absl::OkStatus();
  };
}

absl::Status CheckFree(store::Reader& reader, const std::string& name) {
  AURORA_ASSIGN_OR_RETURN(const int64_t count, reader.CountLive(schema::kAdminToken));
  if (count >= kAdminTokensMax) {
    return ResourceExhausted("there are " + std::to_string(count) + " admin tokens, which is the maximum; revoke some");
  }
  const absl::Status found = FindToken(reader, name).status();
  return absl::IsNotFound(found) ? absl::OkStatus()
                                 : AlreadyExists("name " + kinds::Quote(name) +
                                                 " is taken by another admin token; rotate or revoke that one");
}

// A member of 0.6.0 would take a deployer's token for a damaged row, and accept the token of a blocked owner.
absl::Status CheckMembersKnow(const ClusterApi* cluster, const std::string& role, const std::string& owner) {
  constexpr fields::Version kVersionWithDeployer = 700;
  if (cluster == nullptr || (role != access::kDeployer && owner.empty())) {
    return absl::OkStatus();
  }
  std::string older;
  for (const auto& [node, version] : cluster->OlderMembers()) {
    if (version < kVersionWithDeployer) {
      older.append(older.empty() ? "" : ", ").append(node);
    }
  }
  const std::string what = role == access::kDeployer ? "the role deployer" : "the owners of admin tokens";
  return older.empty() ? absl::OkStatus()
                       : FailedPrecondition("versions before 0.7.0 do not know " + what + "; first upgrade " + older);
}

absl::StatusOr<std::string> TokenOwnerCalled(const std::string& name) {
  return name.empty() ? name : PersonCalled("owner", name);
}

// The person who has signed in, or who owns the caller's token. "": neither is known.
std::string PersonBehind(const Caller& caller, store::Reader& reader) {
  if (caller.token_id.empty()) {
    return SignedInPerson(caller);
  }
  const absl::StatusOr<store::Entry> own = GetLive(reader, schema::kAdminToken, caller.token_id);
  v1::AdminTokenSpec spec;
  return own.ok() && spec.ParseFromString(own->resolved.value_or("")) ? spec.owner() : "";
}

std::string RoleOf(const Caller& caller) {
  return std::string(caller.role.empty() ? access::kAdmin : caller.role);
}

}  // namespace

absl::StatusOr<std::vector<v1::AdminToken>> ReadAdminTokens(store::Reader& reader) {
  std::vector<v1::AdminToken> tokens;
  for (bool more = true; more;) {
    const std::string after = tokens.empty() ? "" : tokens.back().id();
    AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kAdminToken, after, store::kListMax));
    for (const store::Entry& entry : entries) {
      AURORA_RETURN_IF_ERROR(TokenView(entry, &tokens.emplace_back()));
    }
    more = entries.size() == store::kListMax;
  }
  return tokens;
}

void AccessCalls::Handle(const Caller&, const v1::ListAdminTokensRequest& r, Reply<v1::ListAdminTokensResponse> reply) {
  const auto page = PageOf(r.page_size(), r.page_token());
  if (!page.ok()) {
    reply(page.status());
    return;
  }
  CollectTokenUses(deps_, [this, page = *page, reply = std::move(reply)](const v1::TokenUses& uses) {
    ReplyFromStore<v1::ListAdminTokensResponse>(
        *deps_.store, reply, [page, uses](store::Reader& reader, v1::ListAdminTokensResponse* out) {
          return ListInto(reader, schema::kAdminToken, page, out,
                          [&uses](const store::Entry& e, v1::ListAdminTokensResponse* o) {
                            return UsedTokenView(e, uses, o->add_admin_tokens());
                          });
        });
  });
}

void AccessCalls::Handle(const Caller&, const v1::GetAdminTokenRequest& r, Reply<v1::GetAdminTokenResponse> reply) {
  CollectTokenUses(deps_, [this, id = r.id(), reply = std::move(reply)](const v1::TokenUses& uses) {
    ReplyFromStore<v1::GetAdminTokenResponse>(
        *deps_.store, reply, [id, uses](store::Reader& reader, v1::GetAdminTokenResponse* out) -> absl::Status {
          AURORA_ASSIGN_OR_RETURN(const store::Entry entry, FindToken(reader, id));
          return UsedTokenView(entry, uses, out->mutable_admin_token());
        });
  });
}

void AccessCalls::Handle(const Caller& c, const v1::CreateAdminTokenRequest& r,
                         Reply<v1::CreateAdminTokenResponse> reply) {
  const v1::AdminToken& in = r.admin_token();
  v1::AdminTokenSpec spec;
  spec.set_name(in.name());
  spec.set_role(in.role());
  spec.set_user_path(in.user_path());
  if (in.has_expires_at()) {
    *spec.mutable_expires_at() = in.expires_at();
  }
  absl::Status status = kinds::Validate(spec);
  if (status.ok() && in.has_expires_at() && in.expires_at().seconds() * 1000 <= deps_.unix_ms()) {
    status = kinds::Bad("expires_at", "is in the past");
  }
  const absl::StatusOr<std::string> owner = TokenOwnerCalled(in.owner());
  spec.set_owner(owner.value_or(""));
  status.Update(owner.status());
  status.Update(CheckMembersKnow(deps_.cluster, spec.role(), spec.owner()));
  if (!status.ok()) {
    reply(std::move(status));
    return;
  }
  NewSecret secret = MakeSecret(kAdminTokenPrefix);
  *spec.add_secrets() = secret.stored;
  SetMillis(deps_.unix_ms(), spec.mutable_created_at());
  *spec.mutable_updated_at() = spec.created_at();
  store::Edit edit = [spec, c](const store::EditContext& ctx) -> MaybeTokenWrite {
    AURORA_RETURN_IF_ERROR(CheckFree(ctx.reader, spec.name()));
    v1::AdminTokenSpec created = spec;
    created.set_created_by(PersonBehind(c, ctx.reader));
    replication::Write write;
    write.spec = created.SerializeAsString();
    return write;
  };
  store::WriteRequest request{std::string(schema::kAdminToken), crypto::UuidV4(), std::move(edit),
                              AuditOf(c, "create")};
  request.audit->detail = spec.name() + ", " + spec.role() + (spec.user_path().empty() ? "" : " " + spec.user_path());
  ReplyToWrite<v1::CreateAdminTokenResponse>(deps_, c, std::move(request), r.options(), v1::WAIT_FOR_LOCAL,
                                             AfterBook(deps_, std::move(reply)),
                                             FillToken<v1::CreateAdminTokenResponse>(std::move(secret.value)));
}

void AccessCalls::Handle(const Caller& c, const v1::RotateAdminTokenRequest& r,
                         Reply<v1::RotateAdminTokenResponse> reply) {
  absl::Status status = kinds::CheckRange("overlap_seconds", r.overlap_seconds(), 0, kOverlapMaxSeconds);
  if (!status.ok()) {
    reply(std::move(status));
    return;
  }
  using Response = v1::RotateAdminTokenResponse;
  WithTokenId<Response>(deps_, r.id(), std::move(reply), [this, c, r](const std::string& id, Reply<Response> done) {
    NewSecret secret = MakeSecret(kAdminTokenPrefix);
    store::Edit edit = [stored = secret.stored, overlap_ms = r.overlap_seconds() * 1000, seen = r.replaces(), c,
                        now = deps_.unix_ms()](const store::EditContext& ctx) -> MaybeTokenWrite {
      if (!ctx.current.resolved.has_value()) {
        return NotFound("this admin token was revoked");
      }
      AURORA_ASSIGN_OR_RETURN(auto spec, DecodeStored<v1::AdminTokenSpec>(*ctx.current.resolved));
      AURORA_RETURN_IF_ERROR(CheckReplacedSecret(spec, seen));
      replication::Write write;
      ReplaceSecret(stored, overlap_ms, now, &spec, &write.facts);
      spec.set_created_by(PersonBehind(c, ctx.reader));  // It names who has seen the present secret.
      write.spec = spec.SerializeAsString();
      return write;
    };
    ReplyToWrite<Response>(deps_, c, {std::string(schema::kAdminToken), id, std::move(edit), AuditOf(c, "rotate")},
                           r.options(), v1::WAIT_FOR_ALL, AfterBook(deps_, std::move(done)),
                           FillToken<Response>(std::move(secret.value)));
  });
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): The analyzer loses a std::function that a lambda captures.
void AccessCalls::Handle(const Caller& c, const v1::UpdateAdminTokenRequest& r,
                         Reply<v1::UpdateAdminTokenResponse> reply) {
  const absl::StatusOr<std::string> owner =
      r.has_owner() ? TokenOwnerCalled(r.owner()) : kinds::Bad("owner", "is required; an empty one removes the owner");
  if (const absl::Status status = owner.ok() ? CheckMembersKnow(deps_.cluster, "", *owner) : owner.status();
      !status.ok()) {
    reply(status);
    return;
  }

  store::Edit edit = [owner = *owner, now = deps_.unix_ms()](const store::EditContext& ctx) -> MaybeTokenWrite {
    if (!ctx.current.resolved.has_value()) {
      return NotFound("this admin token was revoked");
    }
    AURORA_ASSIGN_OR_RETURN(auto spec, DecodeStored<v1::AdminTokenSpec>(*ctx.current.resolved));
    spec.set_owner(owner);
    SetMillis(now, spec.mutable_updated_at());
    replication::Write write;
    write.spec = spec.SerializeAsString();
    return write;
  };
  store::Attribution audit = AuditOf(c, "update");
  audit.detail = owner->empty() ? "no owner" : "owner " + *owner;
  using Response = v1::UpdateAdminTokenResponse;
  WithTokenId<Response>(deps_, r.id(), std::move(reply), [=, this](const std::string& id, Reply<Response> done) {
    ReplyToWrite<Response>(deps_, c, {std::string(schema::kAdminToken), id, edit, audit}, r.options(), v1::WAIT_FOR_ALL,
                           AfterBook(deps_, std::move(done)), [](const store::WriteResult& result, Response* out) {
                             return TokenView(result.entry, out->mutable_admin_token());
                           });
  });
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

void AccessCalls::Handle(const Caller& c, const v1::RevokeAdminTokenRequest& r,
                         Reply<v1::RevokeAdminTokenResponse> reply) {
  using Response = v1::RevokeAdminTokenResponse;
  WithTokenId<Response>(deps_, r.id(), std::move(reply), [this, c, r](const std::string& id, Reply<Response> done) {
    store::Edit edit = [](const store::EditContext& ctx) -> MaybeTokenWrite {
      if (!ctx.current.resolved.has_value()) {
        return NotFound("this admin token was revoked before");
      }
      AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::AdminTokenSpec>(*ctx.current.resolved));
      replication::Write write;  // with facts, so that it overtakes other rows and no concurrent rotation undoes it
      write.spec = "";
      write.deleted = true;
      write.facts.ended_at = ctx.hlc;
      for (const v1::KeySecret& s : spec.secrets()) {
        write.facts.revoked.insert(s.sha256());
      }
      return write;
    };
    ReplyToWrite<Response>(deps_, c, {std::string(schema::kAdminToken), id, std::move(edit), AuditOf(c, "revoke")},
                           r.options(), v1::WAIT_FOR_ALL, AfterBook(deps_, std::move(done)),
                           [](const store::WriteResult&, Response*) { return absl::OkStatus(); });
  });
}

void AccessCalls::Handle(const Caller& c, const v1::WhoAmIRequest&, Reply<v1::WhoAmIResponse> reply) {
  v1::WhoAmIResponse out;
  out.set_name(c.actor);
  out.set_role(RoleOf(c));
  out.set_user_path(access::TeamPaths(c.user_path).front());
  for (const std::string& right : access::RightsOf(out.role())) {
    out.add_rights(right);
  }
  if (c.expires_ms != 0) {
    SetMillis(c.expires_ms, out.mutable_expires_at());
  }
  reply(std::move(out));
}

}  // namespace aurora::admin
