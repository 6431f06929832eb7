#include "controlplane/admin/handlers/edits/moves.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/secret_texts.h"
#include "shared/crypto/seal.h"
#include "shared/fields/fields.h"
#include "shared/fields/stored_form.h"
#include "shared/json/parse.h"
#include "shared/policyfile/dependents.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// A secret is encrypted for its row, so that no one can copy it to another.
absl::StatusOr<std::string> ValueForOtherRow(const Deps& deps, const store::Entry& old, const std::string& id) {
  const crypto::SealKeys keys(deps.config->storage.encryption_key, deps.config->storage.encryption_key_previous);
  const std::string stored = old.resolved.value_or("");
  Entity entity;
  if (old.kind == schema::kProvider) {
    AURORA_ASSIGN_OR_RETURN(auto provider, DecodeStored<v1::ProviderSpec>(stored));
    AURORA_RETURN_IF_ERROR(MoveCredentials(keys, id, provider));
    entity = std::make_unique<v1::ProviderSpec>(std::move(provider));
  } else {
    AURORA_ASSIGN_OR_RETURN(const kinds::Kind* const kind, SharedKind(deps.entity_kinds, old.kind));
    AURORA_ASSIGN_OR_RETURN(entity, DecodeEntity(*kind, stored));
  }
  AURORA_RETURN_IF_ERROR(MoveSecretTexts(keys, old.kind + "/" + old.id, old.kind + "/" + id, entity.get()));
  return fields::ToStoredForm(*entity);
}

// There may be very many keys, so only those are read that have the name.
absl::StatusOr<std::vector<store::Entry>> ListPossibleDependents(store::Reader& reader, std::string_view kind,
                                                                 const std::string& name) {
  if (kind == schema::kAuthKey) {
    return reader.ListContaining(kind, name.substr(name.find('/') + 1), "", kPageMax);
  }
  return reader.List(kind, "", store::kListMax);
}

// "": nothing that a person would miss.
std::string WhatStaysBehind(const store::Entry& old) {
  if (old.kind == schema::kBudget || old.kind == schema::kModelBudget) {
    return "its spend is counted again from the usage of its new scope and period, and credits stay with " + old.id;
  }
  if (old.kind == schema::kTeam) {
    return "its spend, its other limits and the paths below it stay at " + old.id;
  }
  if (old.kind == schema::kMcpServer) {
    return absl::StrCat(Absl(kOldNameInUse), "keys and agents that name the tools of ", old.id,
                        " lose them, and people who have connected an account must connect it again");
  }
  return "";
}

}  // namespace

store::Edit KeepingSecretsOf(const Deps& deps, const store::Entry& old, store::Edit edit) {
  // The edits of the kinds that teams may write also decide what a team may do, and must see the row as it is.
  const schema::KindInfo info = schema::InfoOfKind(old.kind);
  const fields::MessageRule* const rule = fields::FindKind(old.kind);
  const bool has_secrets = rule != nullptr && std::ranges::any_of(rule->fields, &fields::FieldRule::has_secret);
  if (!has_secrets || info.team != schema::TeamAccess::kDenied) {
    return edit;
  }

  return [&deps, old,
          edit = std::move(edit)](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    if (ctx.current.resolved.has_value()) {
      return edit(ctx);
    }
    store::Entry moved = ctx.current;
    AURORA_ASSIGN_OR_RETURN(moved.resolved, ValueForOtherRow(deps, old, moved.id));
    return edit({moved, ctx.dot, ctx.hlc, ctx.reader});
  };
}

absl::StatusOr<std::string> DescribeDependents(const Deps& deps, store::Reader& reader, const store::Entry& entity) {
  policyfile::Dependents dependents(entity.kind, entity.id);
  for (const std::string_view kind : dependents.KindsToRead()) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> rows, ListPossibleDependents(reader, kind, entity.id));
    for (const store::Entry& row : rows) {
      AURORA_ASSIGN_OR_RETURN(const std::string shown, ShowRow(deps.entity_kinds, kind, reader, row));
      dependents.Add(kind, ParseOrderedJson(shown));
    }
  }
  return dependents.Warning();
}

absl::StatusOr<std::vector<std::string>> WarningsOfMove(const Deps& deps, store::Reader& reader,
                                                        const store::Entry& old) {
  std::vector<std::string> warnings;
  AURORA_ASSIGN_OR_RETURN(const std::string dependents, DescribeDependents(deps, reader, old));
  if (!dependents.empty()) {
    warnings.push_back(std::string(kOldNameInUse) + dependents);
  }
  if (std::string stays = WhatStaysBehind(old); !stays.empty()) {
    warnings.push_back(std::move(stays));
  }
  return warnings;
}

}  // namespace aurora::admin
