// The calls that several kinds share: list, get, put, delete. kinds::Kind describes what differs between kinds.
#include "controlplane/admin/budgets/reconciler.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/access/team_edits.h"
#include "controlplane/admin/handlers/budgets/credits.h"
#include "controlplane/admin/handlers/budgets/periods.h"
#include "controlplane/admin/handlers/budgets/team_budgets.h"
#include "controlplane/admin/handlers/entities_impl.h"
#include "controlplane/admin/handlers/metadata_filter.h"
#include "controlplane/admin/handlers/policy/checked_write.h"
#include "controlplane/admin/handlers/policy/dated_rows.h"
#include "controlplane/admin/handlers/policy/new_guardrails.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/placeholder_key.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/prices.h"
#include "controlplane/admin/handlers/policy/secret_texts.h"
#include "controlplane/admin/handlers/policy/team_deletion.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/fields/stored_form.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/zeros.h"

namespace aurora::admin {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using kinds::Kind;
using kinds::Writes;
using MaybeWrite = absl::StatusOr<std::optional<replication::Write>>;

constexpr size_t kNameBytesMax = 1024;

const FieldDescriptor* FieldOf(const char* name, const Message& entity) {
  return entity.GetDescriptor()->FindFieldByName(name);
}

// An entity that does not set `enabled` is enabled.
void EnableByDefault(Message* entity) {
  const FieldDescriptor* field = FieldOf("enabled", *entity);
  if (field != nullptr && field->has_presence() && !entity->GetReflection()->HasField(*entity, field)) {
    entity->GetReflection()->SetBool(entity, field, true);
  }
}

MaybeWrite WriteOf(const Message& entity) {
  replication::Write write;
  write.spec = fields::ToStoredForm(entity);
  return write;
}

// Keeps created_at, and writes nothing if only the times would differ.
MaybeWrite ReplaceEdit(const store::EditContext& ctx, PutState& state, const crypto::SealKeys& keys, int64_t now_ms) {
  Entity old;
  if (ctx.current.resolved) {
    AURORA_ASSIGN_OR_RETURN(old, DecodeEntity(*state.kind, *ctx.current.resolved));
    team::DropEdits(*old);
  }
  AURORA_RETURN_IF_ERROR(SealSecretTexts(keys, ctx.current.kind + "/" + ctx.current.id, old.get(), state.entity.get(),
                                         state.unread_secrets));
  if (state.kind->name == schema::kCredit) {
    state.warnings = CompleteCredit(ctx, now_ms / 1000, static_cast<v1::CreditSpec&>(*state.entity));
  } else if (state.kind->name == schema::kBudget) {
    CompleteImportedSpend(ctx, now_ms / 1000, static_cast<v1::BudgetSpec&>(*state.entity));
  } else if (state.kind->name == schema::kGuardrail) {
    AURORA_RETURN_IF_ERROR(CheckStatesRoles(static_cast<const v1::GuardrailSpec*>(old.get()),
                                            static_cast<const v1::GuardrailSpec&>(*state.entity)));
  }
  if (!StampIfChanged(old.get(), now_ms, state.entity.get())) {
    return std::nullopt;
  }
  return WriteOf(*state.entity);
}

// True if the entity differs from the stored one in nothing but its times.
bool SameButForTimes(const Message& old, std::string_view stored, const Message& entity) {
  const Entity x(old.New());
  const Entity y(entity.New());
  x->CopyFrom(old);
  y->CopyFrom(entity);
  if (auto* const price = google::protobuf::DynamicCastToGenerated<v1::PricingSpec>(y.get())) {
    StateFreeRates(stored, *price);
  }
  for (Message* m : {x.get(), y.get()}) {
    ClearField("created_at", m);
    ClearField("effective_from", m);
  }
  return x->SerializeAsString() == y->SerializeAsString();
}

bool WasCreatedInSecondOf(const Message& entity, int64_t unix_ms) {
  const Message& created = entity.GetReflection()->GetMessage(entity, FieldOf("created_at", entity));
  return static_cast<const google::protobuf::Timestamp&>(created).seconds() == unix_ms / 1000;
}

// A multiplier alone scales the rates that its selector has at its date, so a new version takes them over.
absl::Status KeepCustomRates(const store::EditContext& ctx, const Kind& kind, v1::PricingSpec& price) {
  if (!fields::IsOnlyMultiplier(price)) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const std::optional<store::Entry> in_force,
                          FindInEffect(ctx.reader, kind.name, price.selector(), price.effective_from().seconds()));
  if (!in_force) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const Entity earlier, DecodeEntity(kind, *in_force->resolved));
  auto& custom = static_cast<v1::PricingSpec&>(*earlier);
  custom.MergeFrom(price);
  *custom.mutable_effective_from() = price.effective_from();
  price = std::move(custom);
  return absl::OkStatus();
}

// `undated`: the entity named no time and gets that of the write. Repeating the current value then changes nothing,
// and a second such write within one second replaces the first, because both have the same id.
MaybeWrite OnceEdit(const store::EditContext& ctx, PutState& state, OwnProviders providers, bool undated,
                    int64_t now_ms) {
  auto* const price = google::protobuf::DynamicCastToGenerated<v1::PricingSpec>(state.entity.get());
  if (price != nullptr) {
    AURORA_RETURN_IF_ERROR(KeepCustomRates(ctx, *state.kind, *price));
  }
  if (ctx.current.resolved) {
    AURORA_ASSIGN_OR_RETURN(const Entity old, DecodeEntity(*state.kind, *ctx.current.resolved));
    if (SameButForTimes(*old, *ctx.current.resolved, *state.entity)) {
      return std::nullopt;
    }
    if (!undated || !WasCreatedInSecondOf(*old, now_ms)) {
      return AlreadyExists(ctx.current.kind + " " + ctx.current.id +
                           " is immutable; write one with a later effective_from, or delete it first");
    }
  } else if (undated) {
    const std::string_view name = NameOfDated(ctx.current.id);
    AURORA_ASSIGN_OR_RETURN(state.same, FindInEffect(ctx.reader, state.kind->name, name, now_ms / 1000));
    if (state.same) {
      AURORA_ASSIGN_OR_RETURN(const Entity old, DecodeEntity(*state.kind, *state.same->resolved));
      if (SameButForTimes(*old, *state.same->resolved, *state.entity)) {
        return std::nullopt;
      }
      state.same.reset();
    }
  }
  if (price != nullptr) {
    AURORA_RETURN_IF_ERROR(CheckOmittedRates(ctx.reader, providers, *price));
    StateFreeRates(/*earlier=*/"", *price);
  }
  SetTime("created_at", now_ms, state.entity.get());
  return WriteOf(*state.entity);
}

absl::StatusOr<std::string> JsonOf(store::Reader& reader, const Kind& kind, const store::Entry& entry) {
  if (kind.writes == Writes::kVersions) {
    return VersionJson(reader, entry);
  }
  AURORA_ASSIGN_OR_RETURN(const Entity entity, DecodeEntity(kind, *entry.resolved));
  if (kind.name == schema::kTeam) {
    ShowTeamBudgets(reader, static_cast<v1::TeamSpec&>(*entity));
  }
  return EntityJson(*entity);
}

// The versions of a name follow each other in a list, so each name is looked up once.
absl::Status NoteVersionInEffect(store::Reader& reader, const store::Entry& version, int64_t now_s,
                                 v1::ListEntitiesResponse& out) {
  const std::string_view name = NameOfDated(version.id);
  if (!out.in_force().empty() && NameOfDated(*out.in_force().rbegin()) == name) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const std::optional<store::Entry> current, FindInEffect(reader, version.kind, name, now_s));
  if (current.has_value()) {
    out.add_in_force(current->id);
  }
  return absl::OkStatus();
}

absl::StatusOr<MetadataFilter> FilterOfEntities(const v1::ListEntitiesRequest& request) {
  if (!request.metadata().empty() && request.kind() != schema::kTeam) {
    return kinds::Bad("metadata", "only keys and teams have it");
  }
  return MetadataFilter::Parse(request.metadata());
}

bool TeamMatches(const MetadataFilter& filter, const store::Entry& entry) {
  v1::TeamSpec team;
  return filter.empty() || (team.ParseFromString(entry.resolved.value_or("")) && filter.Matches(team.metadata()));
}

// The team /sales may be called sales, as in the URL teams/sales.
std::string RowNameOf(const Kind& kind, const std::string& name) {
  return kind.name == schema::kTeam ? kinds::AskedUserPath(name) : name;
}

absl::StatusOr<store::Entry> FindEntity(store::Reader& reader, const Kind& kind, const std::string& name,
                                        int64_t now_s) {
  if (kind.writes == Writes::kVersions) {
    return FindVersion(reader, name);
  }
  absl::StatusOr<store::Entry> entry = GetLive(reader, kind.name, name);
  if (kind.writes == Writes::kOnce && absl::IsNotFound(entry.status())) {
    AURORA_ASSIGN_OR_RETURN(auto in_force, FindInEffect(reader, kind.name, name, now_s));
    if (in_force) {
      return *std::move(in_force);
    }
  }
  return entry;
}

// The row that a delete of `name` refers to.
absl::StatusOr<std::string> IdToDelete(store::Reader& reader, const Kind& kind, const std::string& name) {
  const absl::StatusOr<store::Entry> entry = GetLive(reader, kind.name, name);
  if (entry.ok() || kind.writes != Writes::kOnce || !absl::IsNotFound(entry.status())) {
    AURORA_RETURN_IF_ERROR(entry.status());
    return name;
  }
  AURORA_ASSIGN_OR_RETURN(const auto dated, ListDated(reader, kind.name, name));
  if (dated.size() > 1) {
    return InvalidArgument("name: " + name + " has " + std::to_string(dated.size()) +
                           " versions; name one of them, such as " + dated.back().id);
  }
  if (dated.empty()) {
    return entry.status();
  }
  return dated.front().id;
}

absl::Status FillPut(const PutState& state, const store::WriteResult& result, v1::PutEntityResponse* out) {
  const store::Entry& entry = state.same ? *state.same : result.entry;
  AURORA_ASSIGN_OR_RETURN(const Entity entity, DecodeEntity(*state.kind, *entry.resolved));
  out->set_entity(EntityJson(*entity));
  out->set_name(entry.id);
  out->set_created(result.created);
  out->set_changed(result.changed);
  for (const std::string& warning : state.warnings) {
    out->add_warnings(warning);
  }
  return absl::OkStatus();
}

// The put of `state->entity`, whose kind has no versions. `later`: what the same request would be a second later. If
// its id is another one, the request named no time.
store::WriteRequest EntityWrite(const Deps& deps, const Caller& caller, const std::shared_ptr<PutState>& state,
                                const absl::StatusOr<Entity>& later, int64_t now_ms) {
  const std::string id = state->kind->id(*state->entity);
  const bool undated = later.ok() && state->kind->id(**later) != id;
  const crypto::SealKeys keys(deps.config->storage.encryption_key, deps.config->storage.encryption_key_previous);
  store::Edit edit = [state, undated, keys, now_ms, &config = *deps.config](const store::EditContext& ctx) {
    return state->kind->writes == Writes::kOnce ? OnceEdit(ctx, *state, config.providers, undated, now_ms)
                                                : ReplaceEdit(ctx, *state, keys, now_ms);
  };
  store::WriteRequest request = {std::string(state->kind->name), id,
                                 RequireUpgradedNodes(deps.cluster, std::move(edit)), AuditOf(caller, "put")};
  if (state->kind->name == schema::kGuardrail) {
    AddPlaceholderKey(static_cast<const v1::GuardrailSpec&>(*state->entity), request);
  }
  return team::BoundWrite(caller, std::move(request));
}

// No check reads a catalog, which can be large. Secrets stay out of the copy.
std::string ProposedValueOf(const Message& entity) {
  if (entity.GetDescriptor() == v1::CatalogSpec::descriptor()) {
    return "";
  }
  const Entity copy(entity.New());
  copy->CopyFrom(entity);
  RedactSecretTexts(copy.get());
  return copy->SerializeAsString();
}

void PutReplacing(const Deps& deps, const Caller& caller, const v1::PutEntityRequest& r,
                  const std::shared_ptr<PutState>& state, int64_t now_ms, Reply<v1::PutEntityResponse> reply) {
  const Kind& kind = *state->kind;
  const bool is_budget = kind.name == schema::kBudget || kind.name == schema::kModelBudget;
  if (is_budget && deps.rehearsal == nullptr) {
    reply = deps.budgets->AfterPut(std::move(reply));
  } else if (kind.name == schema::kCalendar && deps.rehearsal == nullptr) {
    reply = deps.budgets->AfterCalendar<v1::PutEntityResponse>(std::move(reply));
  }

  store::WriteRequest request =
      EntityWrite(deps, caller, state, ReadEntity(caller, kind, r.name(), r.entity(), now_ms / 1000 + 1), now_ms);
  if (kind.name == schema::kGuardrail) {
    request.edit = RejectShadowedGuardrail(std::move(request.edit));
  }
  ReplyToWrite<v1::PutEntityResponse>(deps, caller, std::move(request), r.options(), v1::WAIT_FOR_LOCAL,
                                      std::move(reply),
                                      [state](store::WriteResult& result, v1::PutEntityResponse* out) {
                                        if (state->same) {
                                          result.entry = *state->same;  // the row to wait for; none was written
                                        }
                                        return FillPut(*state, result, out);
                                      });
}

}  // namespace

absl::StatusOr<Plan> PlanEntity(const DocumentIn& in, const Kind& kind) {
  auto state = std::make_shared<PutState>();
  state->kind = &kind;
  state->unread_secrets = in.unread_secrets;
  AURORA_ASSIGN_OR_RETURN(state->entity, ReadEntity(in.caller, kind, in.name, in.spec, in.now_ms / 1000));
  Plan plan{std::string(kind.name), kind.id(*state->entity), {}, state, ProposedValueOf(*state->entity)};
  plan.write = kind.writes == Writes::kVersions
                   ? VersionWrite(in.deps, in.caller, state, in.now_ms)
                   : EntityWrite(in.deps, in.caller, state,
                                 ReadEntity(in.caller, kind, in.name, in.spec, in.now_ms / 1000 + 1), in.now_ms);
  return plan;
}

absl::StatusOr<std::string> ShowEntity(store::Reader& reader, const Kind& kind, const store::Entry& entry) {
  return JsonOf(reader, kind, entry);
}

absl::StatusOr<const Kind*> SharedKind(std::span<const Kind> kinds, std::string_view name) {
  const Kind* kind = kinds::Find(kinds, name);
  if (kind != nullptr && kind->prototype != nullptr) {
    return kind;
  }
  std::string known;
  for (const Kind& k : kinds) {
    if (k.prototype != nullptr) {
      known += (known.empty() ? "" : ", ") + std::string(k.name);
    }
  }
  return InvalidArgument("kind: \"" + std::string(name.substr(0, 60)) + "\" is unknown here; allowed are " + known);
}

void SetTime(const char* field, int64_t unix_ms, Message* entity) {
  if (const FieldDescriptor* f = FieldOf(field, *entity); f != nullptr) {
    SetMillis(unix_ms, static_cast<google::protobuf::Timestamp*>(entity->GetReflection()->MutableMessage(entity, f)));
  }
}

void CopyTime(const char* field, const Message& from, Message* to) {
  if (const FieldDescriptor* f = FieldOf(field, *to); f != nullptr) {
    to->GetReflection()->MutableMessage(to, f)->CopyFrom(from.GetReflection()->GetMessage(from, f));
  }
}

void ClearField(const char* field, Message* entity) {
  if (const FieldDescriptor* f = FieldOf(field, *entity); f != nullptr) {
    entity->GetReflection()->ClearField(entity, f);
  }
}

bool StampIfChanged(const Message* old, int64_t now_ms, Message* entity) {
  SetTime("created_at", now_ms, entity);
  if (old != nullptr) {
    CopyTime("created_at", *old, entity);
    CopyTime("updated_at", *old, entity);
    if (old->SerializeAsString() == entity->SerializeAsString()) {
      return false;
    }
  }
  SetTime("updated_at", now_ms, entity);
  return true;
}

absl::StatusOr<Entity> ReadEntity(const Caller& caller, const Kind& kind, std::string_view name, std::string_view json,
                                  int64_t now_s) {
  if (name.size() > kNameBytesMax) {
    return InvalidArgument("name: is " + std::to_string(name.size()) + " bytes long; at most " +
                           std::to_string(kNameBytesMax) + " are allowed");
  }
  Entity entity(kind.prototype()->New());
  AURORA_RETURN_IF_ERROR(protojson::FromWrittenText(json, entity.get(), caller.explicit_zero).status());
  ClearField("created_at", entity.get());
  ClearField("updated_at", entity.get());
  EnableByDefault(entity.get());
  AURORA_RETURN_IF_ERROR(CheckSecretTexts(entity.get()));
  AURORA_RETURN_IF_ERROR(kind.complete(name, now_s, entity.get()));
  AURORA_RETURN_IF_ERROR(kind.validate(*entity));
  return entity;
}

absl::StatusOr<Entity> DecodeEntity(const Kind& kind, std::string_view bytes) {
  Entity entity(kind.prototype()->New());
  if (!entity->ParseFromString(fields::FromStoredForm(kind.name, bytes))) {
    return Internal("a stored value does not parse; restore a backup or write it again");
  }
  return entity;
}

std::string EntityJson(const Message& entity) {
  return protojson::ToJsonText(entity);
}

void PolicyCalls::Handle(const Caller& c, const v1::ListEntitiesRequest& r, Reply<v1::ListEntitiesResponse> reply) {
  const auto kind = SharedKind(deps_.entity_kinds, r.kind());
  const auto page = PageOf(r.page_size(), r.page_token());
  if (!kind.ok() || !page.ok()) {
    reply(kind.ok() ? page.status() : kind.status());
    return;
  }
  const auto filter = FilterOfEntities(r);
  if (!filter.ok()) {
    reply(filter.status());
    return;
  }
  using Response = v1::ListEntitiesResponse;
  ReplyFromStore<Response>(
      *deps_.store, std::move(reply),
      [kind = *kind, page = *page, filter = *filter, c, now_s = deps_.unix_ms() / 1000](
          store::Reader& reader, Response* out) -> absl::Status {
        out->set_explicit_zero(true);
        return ListInto(
            reader, kind->name, page, out,
            [&reader, kind, now_s](const store::Entry& entry, Response* o) -> absl::Status {
              AURORA_ASSIGN_OR_RETURN(*o->add_entities(), JsonOf(reader, *kind, entry));
              return kind->writes == Writes::kOnce ? NoteVersionInEffect(reader, entry, now_s, *o) : absl::OkStatus();
            },
            [&](const store::Entry& entry) { return team::MayRead(c, reader, entry) && TeamMatches(filter, entry); });
      });
}

void PolicyCalls::Handle(const Caller& c, const v1::GetEntityRequest& r, Reply<v1::GetEntityResponse> reply) {
  const auto kind = SharedKind(deps_.entity_kinds, r.kind());
  if (!kind.ok()) {
    reply(kind.status());
    return;
  }
  ReplyFromStore<v1::GetEntityResponse>(
      *deps_.store, std::move(reply),
      [kind = *kind, name = RowNameOf(**kind, r.name()), now_s = deps_.unix_ms() / 1000, c](
          store::Reader& reader, v1::GetEntityResponse* out) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(const store::Entry entry, FindEntity(reader, *kind, name, now_s));
        if (!team::MayRead(c, reader, entry)) {
          return NotFound("no " + entry.kind + " \"" + name.substr(0, 200) + "\" at or below " +
                          access::TeamPathsText(c.user_path));
        }
        AURORA_ASSIGN_OR_RETURN(*out->mutable_entity(), JsonOf(reader, *kind, entry));
        return absl::OkStatus();
      });
}

void PolicyCalls::Handle(const Caller& c, const v1::PutEntityRequest& r, Reply<v1::PutEntityResponse> reply) {
  const int64_t now_ms = deps_.unix_ms();
  const auto kind = SharedKind(deps_.entity_kinds, r.kind());
  auto entity =
      kind.ok() ? ReadEntity(c, **kind, r.name(), r.entity(), now_ms / 1000) : absl::StatusOr<Entity>(kind.status());
  absl::Status status = entity.ok() ? CheckOptions(r.options()) : entity.status();
  if (!status.ok()) {
    reply(std::move(status));
    return;
  }
  auto state = std::make_shared<PutState>();
  state->kind = *kind;
  state->entity = *std::move(entity);
  const std::string id = state->kind->id(*state->entity);
  const auto reply_to_dry_run = [state, id, reply] {
    v1::PutEntityResponse response;
    RedactSecretTexts(state->entity.get());
    response.set_entity(EntityJson(*state->entity));
    response.set_name(id);
    reply(std::move(response));
  };

  if (state->kind->name == schema::kTeam) {
    // The apply of the team checks its fields.
    const ProposedRow team{
        .kind = std::string(schema::kTeam), .id = id, .value = "", .means_existing = c.if_none_match.empty()};
    WriteUnlessWidening(deps_, c, team, reply, [this, c, r, reply, reply_to_dry_run] {
      if (r.dry_run()) {
        reply_to_dry_run();
      } else {
        PutTeamWithBudgets(*this, c, r, reply);
      }
    });
    return;
  }
  if (r.dry_run()) {
    reply_to_dry_run();
    return;
  }
  ProposedRow row{std::string(state->kind->name), id, ProposedValueOf(*state->entity)};
  WriteUnlessWidening(deps_, c, std::move(row), reply, [this, c, r, state, now_ms, reply] {
    if (state->kind->writes == Writes::kVersions) {
      PutVersion(deps_, c, r, state, reply);
    } else {
      PutReplacing(deps_, c, r, state, now_ms, reply);
    }
  });
}

void PolicyCalls::Handle(const Caller& c, const v1::DeactivateEntityRequest& r,
                         Reply<v1::DeactivateEntityResponse> reply) {
  const auto kind = SharedKind(deps_.entity_kinds, r.kind());
  absl::Status status = kind.ok() ? CheckOptions(r.options()) : kind.status();
  if (status.ok() && (*kind)->writes != Writes::kVersions) {
    status = InvalidArgument("kind: " + r.kind() + " has no versions; delete it, or put it with enabled = false");
  }
  if (!status.ok()) {
    reply(std::move(status));
    return;
  }
  DeactivateVersion(deps_, c, r, std::move(reply));
}

void PolicyCalls::Handle(const Caller& c, const v1::DeleteEntityRequest& r, Reply<v1::DeleteEntityResponse> reply) {
  const auto kind = SharedKind(deps_.entity_kinds, r.kind());
  absl::Status status = kind.ok() ? CheckOptions(r.options()) : kind.status();
  if (!status.ok()) {
    reply(std::move(status));
    return;
  }
  if ((*kind)->writes == Writes::kVersions) {
    DeleteVersion(deps_, c, r, std::move(reply));
    return;
  }
  if ((*kind)->name == schema::kTeam) {
    DeleteTeam(deps_, c, RowNameOf(**kind, r.name()), r, std::move(reply));
    return;
  }
  if ((*kind)->name == schema::kCalendar && deps_.rehearsal == nullptr) {
    reply = deps_.budgets->AfterCalendar<v1::DeleteEntityResponse>(std::move(reply));
  }
  auto id = std::make_shared<std::string>();
  deps_.store->Read(
      [kind = *kind, name = RowNameOf(**kind, r.name()), id](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(*id, IdToDelete(reader, *kind, name));
        return absl::OkStatus();
      },
      [this, c, r, reply, id](absl::Status found) {
        if (!found.ok()) {
          reply(std::move(found));
          return;
        }
        DeleteRow<v1::DeleteEntityResponse>(deps_, c, r.kind(), *id, r.options(), reply);
      });
}

}  // namespace aurora::admin
