// Calls for AuthKeys: create, update, deactivate (final), rotate, delete.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/key_list.h"
#include "controlplane/admin/handlers/access/key_lookup.h"
#include "controlplane/admin/handlers/access/new_secret.h"
#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/apply_set.h"
#include "controlplane/admin/handlers/policy/checked_write.h"
#include "controlplane/admin/handlers/policy/declared_secret.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/validate.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"
#include "shared/fields/values.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/zeros.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr std::string_view kKeyPrefix = "sk_aur_";
using MaybeKeyWrite = absl::StatusOr<std::optional<replication::Write>>;

// Normal has one stored form, so that a key which is written back as it was read does not change.
v1::KeyPriority StoredPriority(const v1::AuthKey& key) {
  return key.priority() == v1::KEY_PRIORITY_NORMAL ? v1::KEY_PRIORITY_UNSPECIFIED : key.priority();
}

// Copies the named fields (JSON names) from a request's key into a spec. Unknown names are refused.
absl::Status ApplyFields(const v1::AuthKey& in,
                         const google::protobuf::RepeatedPtrField<std::string>& fields,
                         v1::AuthKeySpec* spec) {
  const std::vector<std::string> settable = fields::SettableFields(schema::kAuthKey);
  for (const std::string& field : fields) {
    if (field != "id" && std::ranges::count(settable, field) == 0) {
      return kinds::Bad(field, "cannot be changed; allowed are " + absl::StrJoin(settable, ", "));
    }
    fields::CopyField(in, field, spec);
    if (field == "person_header") {
      absl::AsciiStrToLower(spec->mutable_person_header());
    } else if (field == "priority") {
      spec->set_priority(StoredPriority(in));
    } else if (field == "rate_limits") {
      kinds::TakeNoLimit(spec->mutable_rate_limits());
    }
  }
  return absl::OkStatus();
}

google::protobuf::RepeatedPtrField<std::string> EveryField() {
  const std::vector<std::string> names = fields::SettableFields(schema::kAuthKey);
  return {names.begin(), names.end()};
}

// The present value. resolve has already merged concurrent edits into it.
absl::StatusOr<v1::AuthKeyResolved> Current(const store::EditContext& ctx) {
  if (ctx.current.row.empty() || !ctx.current.resolved) {
    return NotFound("no AuthKey \"" + ctx.current.id.substr(0, 200) + "\"");
  }
  return DecodeStored<v1::AuthKeyResolved>(*ctx.current.resolved);
}

absl::Status RefuseEnded(const v1::AuthKeyResolved& resolved) {
  return resolved.has_deactivated_at()
             ? FailedPrecondition("this key was deactivated, which is final; create a new one")
             : absl::OkStatus();
}

void SetEnabled(bool enabled, const store::EditContext& ctx, replication::Write* write) {
  if (enabled) {
    write->facts.undone = ctx.current.row.facts.disables;
  } else {
    write->facts.disables.Add(ctx.dot);
  }
}

MaybeKeyWrite UpdateEdit(const store::EditContext& ctx, const v1::AuthKey& in,
                         const google::protobuf::RepeatedPtrField<std::string>& fields, int64_t now_ms,
                         SecretsInUse& in_use) {
  AURORA_ASSIGN_OR_RETURN(v1::AuthKeyResolved resolved, Current(ctx));
  AURORA_RETURN_IF_ERROR(RefuseEnded(resolved));
  v1::AuthKeySpec spec = resolved.spec();
  AURORA_RETURN_IF_ERROR(ApplyFields(in, fields, &spec));
  replication::Write write;
  AURORA_RETURN_IF_ERROR(TakeDeclaredSecret(ctx, in, now_ms, in_use, &spec, &write.facts));
  AURORA_RETURN_IF_ERROR(kinds::Validate(spec));
  const bool names_enabled = std::find(fields.begin(), fields.end(), "enabled") != fields.end();
  // A PUT replaces every field. But one that leaves out `enabled` must not enable a disabled key.
  const bool enabled = in.has_enabled() ? in.enabled() : resolved.enabled();
  // Disabling a key that is disabled is recorded too, so that no apply and no undo of the earlier disable enables it.
  const bool toggles = names_enabled && (enabled != resolved.enabled() || (fields.size() == 1 && !enabled));
  if (toggles) {
    SetEnabled(enabled, ctx, &write);
  }
  const bool same = spec.SerializeAsString() == resolved.spec().SerializeAsString();
  if (same && !toggles) {
    return std::nullopt;
  }
  if (!same) {
    SetMillis(now_ms, spec.mutable_updated_at());
    write.spec = spec.SerializeAsString();
  }
  return write;
}

v1::AuthKeySpec WithFirstSecret(v1::AuthKeySpec spec, const v1::KeySecret& secret, const Caller& caller,
                                int64_t now_ms) {
  *spec.add_secrets() = secret;
  spec.set_self_service(caller.role == access::kTeam);
  SetMillis(now_ms, spec.mutable_created_at());
  *spec.mutable_updated_at() = spec.created_at();
  return spec;
}

MaybeKeyWrite CreateEdit(const store::EditContext& ctx, const v1::AuthKey& in, const v1::AuthKeySpec& spec) {
  if (!ctx.current.row.empty()) {
    return AlreadyExists("id \"" + ctx.current.id + "\" was used before; an id is never used again");
  }
  replication::Write write;
  write.spec = spec.SerializeAsString();
  if (in.has_enabled() && !in.enabled()) {
    SetEnabled(/*enabled=*/false, ctx, &write);
  }
  return write;
}

struct KeyOwner {
  std::string name;
  bool enables_own_keys = false;
  bool is_team = false;  // the caller has that role
  std::shared_ptr<DisablesOfApplies> disables;
};

// For the document of a disabled key, unless it says `enabled: false`. The document may be older than the disable, so
// it enables the key only if the same files have said `enabled: false` or have pruned the key since.
absl::Status DecideEnabled(const store::EditContext& ctx, const KeyOwner& owner, v1::AuthKey& in, PutState& state) {
  AURORA_ASSIGN_OR_RETURN(const DisablesOfApplies::Disable disable, owner.disables->Of(ctx.reader, ctx.current));
  const bool own = !owner.name.empty() && disable.owner == owner.name;
  if (own && (disable.pruned || owner.enables_own_keys || in.enabled())) {
    in.set_enabled(true);
  } else if (own) {
    state.warnings.emplace_back("is disabled; enabled: true would enable it");
  } else {
    in.clear_enabled();
    const std::string why = owner.name.empty() ? "is disabled, and a file without an owner does not enable it"
                                               : "was disabled outside these files, and stays disabled";
    state.warnings.push_back(why + "; `aurora-ctl keys update " + ctx.current.id + " --enabled true` enables it");
  }
  return absl::OkStatus();
}

// An expiry that was already past when the key was last written has stopped the key on purpose, as a disable does. One
// that has merely run out may be renewed by a file.
void KeepPastExpiry(const store::EditContext& ctx, const v1::AuthKeySpec& stored, int64_t now_ms, v1::AuthKey& in,
                    PutState& state) {
  const bool was_stopped = stored.has_expires_at() && stored.expires_at().seconds() <= stored.updated_at().seconds();
  const bool would_work = !in.has_expires_at() || in.expires_at().seconds() > now_ms / 1000;
  if (was_stopped && would_work) {
    *in.mutable_expires_at() = stored.expires_at();
    state.warnings.push_back("was stopped by an expiry in the past, and stays so; `aurora-ctl keys update " +
                             ctx.current.id + " --expires TIME` renews it");
  }
}

// The edit of a document. A new key gets no secret, because the answer to an apply is often kept in a log. A key that
// was ended by hand stays ended, and does not keep the other documents from being applied.
MaybeKeyWrite DocumentEdit(const store::EditContext& ctx, v1::AuthKey in, const KeyOwner& owner,
                           int64_t now_ms, SecretsInUse& in_use, PutState& state) {
  if (ctx.current.row.empty()) {
    v1::AuthKeySpec spec;
    AURORA_RETURN_IF_ERROR(ApplyFields(in, EveryField(), &spec));
    replication::Write write;
    AURORA_RETURN_IF_ERROR(TakeDeclaredSecret(ctx, in, now_ms, in_use, &spec, &write.facts));
    spec.set_self_service(owner.is_team);
    SetMillis(now_ms, spec.mutable_created_at());
    *spec.mutable_updated_at() = spec.created_at();
    write.spec = spec.SerializeAsString();
    if (in.has_enabled() && !in.enabled()) {
      SetEnabled(false, ctx, &write);
    }
    return write;
  }
  const absl::StatusOr<v1::AuthKeyResolved> resolved = Current(ctx);
  if (!resolved.ok() || resolved->has_deactivated_at()) {
    state.warnings.emplace_back(std::string(resolved.ok() ? "was deactivated" : "was deleted") +
                                ", which is final; remove it from the file, or give the new key another name");
    return std::nullopt;
  }
  if (!resolved->enabled() && (!in.has_enabled() || in.enabled())) {
    AURORA_RETURN_IF_ERROR(DecideEnabled(ctx, owner, in, state));
  }
  KeepPastExpiry(ctx, resolved->spec(), now_ms, in, state);
  if (DeclaresRetiredSecret(ctx, in, resolved->spec())) {
    state.warnings.emplace_back("value: a rotation has replaced this secret, so it is ignored; supply a new one");
  }
  return UpdateEdit(ctx, in, EveryField(), now_ms, in_use);
}

// For edits that write the fields of a key.
store::Edit Guarded(const Deps& deps, const Caller& caller, store::Edit edit) {
  return RequireUpgradedNodes(deps.cluster, team::ProtectJwtNames(caller, deps.config->server.jwt, std::move(edit)));
}

store::WriteRequest Request(const Caller& caller, std::string_view action, const std::string& id,
                            store::Edit edit) {
  return team::BoundWrite(caller, {std::string(schema::kAuthKey), id, std::move(edit), AuditOf(caller, action)});
}

ProposedRow ProposedKey(const std::string& id, const v1::AuthKeySpec& spec) {
  v1::AuthKeyResolved key;
  *key.mutable_spec() = spec;
  return {std::string(schema::kAuthKey), id, key.SerializeAsString()};
}

template <class Response>
auto FillKey(std::string value = "") {
  return [value](const store::WriteResult& result, Response* out) -> absl::Status {
    AURORA_RETURN_IF_ERROR(ToKeyView(result.entry, out->mutable_auth_key()));
    if (!value.empty()) {
      out->mutable_auth_key()->set_value(value);
    }
    return absl::OkStatus();
  };
}

}  // namespace

absl::StatusOr<Plan> PlanKey(const DocumentIn& in) {
  v1::AuthKey key;
  AURORA_RETURN_IF_ERROR(protojson::FromWrittenText(in.spec, &key, in.caller.explicit_zero).status());
  AURORA_RETURN_IF_ERROR(kinds::TakeName("id", in.name, key.mutable_id()));
  AURORA_RETURN_IF_ERROR(kinds::CheckSegment("name", key.id()));
  AURORA_RETURN_IF_ERROR(CheckDeclaredSecret(key));
  if (in.enable_own_keys && key.enabled()) {
    key.clear_enabled();
  }
  if (key.name().empty()) {
    key.set_name(key.id());
  }
  v1::AuthKeySpec spec;
  AURORA_RETURN_IF_ERROR(ApplyFields(key, EveryField(), &spec));
  AURORA_RETURN_IF_ERROR(kinds::Validate(spec));
  auto state = std::make_shared<PutState>();
  state->disables_key = key.has_enabled() && !key.enabled();
  store::Edit edit =
      [key, state, owner = KeyOwner{std::string(in.owner), in.enable_own_keys, in.caller.role == "team", in.disables},
       in_use = in.secrets_in_use, now = in.now_ms](const store::EditContext& ctx) -> MaybeKeyWrite {
    if (owner.is_team) {
      AURORA_RETURN_IF_ERROR(CheckSecretOfNewKey(ctx, key, *in_use));
    }
    return DocumentEdit(ctx, key, owner, now, *in_use, *state);
  };
  edit = Guarded(in.deps, in.caller, std::move(edit));
  return Plan{std::string(schema::kAuthKey), key.id(), Request(in.caller, "put", key.id(), std::move(edit)), state,
              ProposedKey(key.id(), spec).value};
}

absl::StatusOr<Plan> PlanEditedKey(const DocumentIn& in, std::string& secret) {
  v1::AuthKey key;
  AURORA_RETURN_IF_ERROR(protojson::FromWrittenText(in.spec, &key, in.caller.explicit_zero).status());
  AURORA_RETURN_IF_ERROR(kinds::TakeName("id", in.name, key.mutable_id()));
  if (key.id().empty()) {
    return kinds::Bad("id", "is required, so that a repeated call creates no second key; give a random UUID");
  }
  AURORA_RETURN_IF_ERROR(kinds::CheckSegment("id", key.id()));
  if (!key.value().empty() || key.has_sha256()) {
    return kinds::Bad(key.has_sha256() ? "sha256" : "value", "cannot be set by an edit; the node generates the secret");
  }
  if (in.caller.role == access::kTeam) {
    team::BoundKey(in.caller, &key);
  }
  v1::AuthKeySpec spec;
  AURORA_RETURN_IF_ERROR(ApplyFields(key, EveryField(), &spec));
  AURORA_RETURN_IF_ERROR(kinds::Validate(spec));

  NewSecret first = MakeSecret(kKeyPrefix);
  secret = std::move(first.value);
  store::Edit edit = [key, created = WithFirstSecret(spec, first.stored, in.caller, in.now_ms),
                      now = in.now_ms](const store::EditContext& ctx) {
    SecretsInUse in_use;
    return ctx.current.resolved.has_value() ? UpdateEdit(ctx, key, EveryField(), now, in_use)
                                            : CreateEdit(ctx, key, created);
  };
  edit = Guarded(in.deps, in.caller, std::move(edit));
  return Plan{std::string(schema::kAuthKey), key.id(),
              Request(in.caller, in.name.empty() ? "create" : "update", key.id(), std::move(edit)), nullptr,
              ProposedKey(key.id(), spec).value};
}

absl::StatusOr<std::string> ShowKey(const store::Entry& entry) {
  v1::AuthKey key;
  AURORA_RETURN_IF_ERROR(ToKeyView(entry, &key));
  return protojson::ToJsonText(key);
}

store::WriteRequest DisableKeyWrite(const Caller& caller, const std::string& id) {
  return Request(caller, "update", id, [](const store::EditContext& ctx) -> MaybeKeyWrite {
    AURORA_ASSIGN_OR_RETURN(const v1::AuthKeyResolved resolved, Current(ctx));
    if (!resolved.enabled() || resolved.has_deactivated_at()) {
      return std::nullopt;
    }
    replication::Write write;
    SetEnabled(false, ctx, &write);
    return write;
  });
}

void AccessCalls::Handle(const Caller& c, const v1::ListAuthKeysRequest& r, Reply<v1::ListAuthKeysResponse> reply) {
  ListKeys(*deps_.store, c, r, std::move(reply));
}

void AccessCalls::Handle(const Caller& c, const v1::GetAuthKeyRequest& r, Reply<v1::GetAuthKeyResponse> reply) {
  ReplyFromStore<v1::GetAuthKeyResponse>(
      *deps_.store, std::move(reply),
      [id = r.id(), c](store::Reader& reader, v1::GetAuthKeyResponse* out) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(store::Entry entry, GetLive(reader, schema::kAuthKey, id));
        if (!team::MayRead(c, reader, entry)) {
          return NotFound("no AuthKey " + kinds::Quote(id) + " at or below " +
                          access::TeamPathsText(c.user_path));
        }
        return ToKeyView(entry, out->mutable_auth_key());
      });
}

void AccessCalls::Handle(const Caller& c, const v1::FindAuthKeyRequest& r, Reply<v1::FindAuthKeyResponse> reply) {
  const absl::StatusOr<std::string> hash = HashToFind(r);
  if (!hash.ok()) {
    reply(hash.status());
    return;
  }
  ReplyFromStore<v1::FindAuthKeyResponse>(
      *deps_.store, std::move(reply),
      [hash = *hash, c](store::Reader& reader, v1::FindAuthKeyResponse* out) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(const KeyWithSecret found, ReadKeyWithHash(c, reader, hash));
        if (found.secret.has_not_after()) {
          *out->mutable_valid_until() = found.secret.not_after();
        }
        return ToKeyView(found.key, out->mutable_auth_key());
      });
}

void AccessCalls::Handle(const Caller& c, const v1::CreateAuthKeyRequest& r, Reply<v1::CreateAuthKeyResponse> reply) {
  v1::AuthKeySpec spec;
  absl::Status status = ApplyFields(r.auth_key(), EveryField(), &spec);
  if (status.ok()) {
    status = kinds::Validate(spec);
  }
  if (!status.ok()) {
    reply(status);
    return;
  }
  NewSecret secret = MakeSecret(kKeyPrefix);
  spec = WithFirstSecret(std::move(spec), secret.stored, c, deps_.unix_ms());
  const std::string id = r.auth_key().id().empty() ? crypto::UuidV4() : r.auth_key().id();
  if (status = kinds::CheckSegment("id", id); !status.ok()) {
    reply(status);
    return;
  }
  store::Edit edit = [spec, in = r.auth_key()](const store::EditContext& ctx) { return CreateEdit(ctx, in, spec); };
  edit = Guarded(deps_, c, std::move(edit));
  WriteUnlessWidening(deps_, c, ProposedKey(id, spec), reply, [=, this, options = r.options()] {
    ReplyToWrite<v1::CreateAuthKeyResponse>(deps_, c, Request(c, "create", id, edit), options, v1::WAIT_FOR_LOCAL,
                                            reply, FillKey<v1::CreateAuthKeyResponse>(secret.value));
  });
}

void AccessCalls::Handle(const Caller& c, const v1::UpdateAuthKeyRequest& r, Reply<v1::UpdateAuthKeyResponse> reply) {
  if (r.update_fields().empty()) {
    reply(InvalidArgument("update_fields: names no field to change"));
    return;
  }
  v1::AuthKey key = r.auth_key();
  key.clear_sha256();  // of documents only
  const int64_t now = deps_.unix_ms();
  store::Edit edit = [key, fields = r.update_fields(), now](const store::EditContext& ctx) {
    SecretsInUse in_use;
    return UpdateEdit(ctx, key, fields, now, in_use);
  };
  edit = Guarded(deps_, c, std::move(edit));

  const bool revokes = StopsKey(r, now);
  if (revokes) {
    reply = [next = std::move(reply)](absl::StatusOr<v1::UpdateAuthKeyResponse> response) {
      if (response.ok()) {
        response->mutable_propagation()->set_revocation(true);
      }
      next(std::move(response));
    };
  }

  // Only the named fields are checked, so a mere disable never waits. The edit reports an unknown field.
  v1::AuthKeySpec named;
  ApplyFields(key, r.update_fields(), &named).IgnoreError();
  WriteUnlessWidening(deps_, c, ProposedKey(key.id(), named), reply, [=, this, options = r.options()] {
    ReplyToWrite<v1::UpdateAuthKeyResponse>(deps_, c, Request(c, "update", key.id(), edit), options,
                                            revokes ? v1::WAIT_FOR_ALL : v1::WAIT_FOR_LOCAL, reply,
                                            FillKey<v1::UpdateAuthKeyResponse>());
  });
}

void AccessCalls::Handle(const Caller& c, const v1::DeactivateAuthKeyRequest& r,
                         Reply<v1::DeactivateAuthKeyResponse> reply) {
  store::Edit edit =
      [](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(v1::AuthKeyResolved resolved, Current(ctx));
    if (resolved.has_deactivated_at()) {
      return std::nullopt;
    }
    replication::Write write;  // a write of facts only, so that no concurrent edit can undo it
    write.facts.ended_at = ctx.hlc;
    return write;
  };
  ReplyToWrite<v1::DeactivateAuthKeyResponse>(
      deps_, c, Request(c, "deactivate", r.id(), std::move(edit)), r.options(), v1::WAIT_FOR_ALL,
      std::move(reply), FillKey<v1::DeactivateAuthKeyResponse>());
}

void AccessCalls::Handle(const Caller& c, const v1::RotateAuthKeyRequest& r, Reply<v1::RotateAuthKeyResponse> reply) {
  if (absl::Status s =
          kinds::CheckRange("overlap_seconds", r.overlap_seconds(), 0, kOverlapMaxSeconds);
      !s.ok()) {
    reply(s);
    return;
  }
  NewSecret secret = MakeSecret(kKeyPrefix);
  store::Edit edit =
      [stored = secret.stored, overlap_ms = r.overlap_seconds() * 1000, now = deps_.unix_ms(), seen = r.replaces()](
          const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(v1::AuthKeyResolved resolved, Current(ctx));
    AURORA_RETURN_IF_ERROR(RefuseEnded(resolved));
    v1::AuthKeySpec spec = resolved.spec();
    AURORA_RETURN_IF_ERROR(CheckReplacedSecret(spec, seen));
    replication::Write write;
    ReplaceSecret(stored, overlap_ms, now, &spec, &write.facts);
    write.spec = spec.SerializeAsString();
    return write;
  };
  const auto fill = [fill_key = FillKey<v1::RotateAuthKeyResponse>(secret.value), now_s = deps_.unix_ms() / 1000](
                        const store::WriteResult& result, v1::RotateAuthKeyResponse* out) -> absl::Status {
    AURORA_RETURN_IF_ERROR(fill_key(result, out));
    const v1::AuthKey& key = out->auth_key();
    if (key.has_expires_at() && key.expires_at().seconds() <= now_s) {
      out->add_warnings("expires_at: has passed, so the new secret works only after you set a later one");
    }
    if (!key.enabled()) {
      out->add_warnings("enabled: is false, so the new secret works only after you enable the key");
    }
    return absl::OkStatus();
  };
  ReplyToWrite<v1::RotateAuthKeyResponse>(deps_, c, Request(c, "rotate", r.id(), std::move(edit)), r.options(),
                                          v1::WAIT_FOR_ALL, std::move(reply), fill);
}

void AccessCalls::Handle(const Caller& c, const v1::DeleteAuthKeyRequest& r, Reply<v1::DeleteAuthKeyResponse> reply) {
  store::Edit edit =
      [](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(v1::AuthKeyResolved resolved, Current(ctx));
    replication::Write write;
    write.spec = "";
    write.deleted = true;
    write.facts.ended_at = ctx.hlc;
    for (const v1::KeySecret& s : resolved.spec().secrets()) {
      write.facts.revoked.insert(s.sha256());
    }
    return write;
  };
  ReplyToWrite<v1::DeleteAuthKeyResponse>(
      deps_, c, Request(c, "delete", r.id(), std::move(edit)), r.options(), v1::WAIT_FOR_ALL, std::move(reply),
      [](const store::WriteResult&, v1::DeleteAuthKeyResponse*) { return absl::OkStatus(); });
}

}  // namespace aurora::admin
