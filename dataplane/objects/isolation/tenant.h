// Tenant: the sender of a request as an owner of stored objects. It decides which objects the request may use.
// Source: docs/reference/stored-objects.md. Thread: pure. Lifetime: it points into the key and the usage record.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/types/types.h"
#include "dataplane/objects/registry/ledger.h"
#include "dataplane/objects/registry/registry.h"

namespace aurora::objects {

struct Tenant {
  static Tenant Of(const Registry& registry, const model::AuthKey& key, std::string_view person) {
    const bool among_teams = registry.has_teams() || !IsRootPath(key.user_path);
    return {.key_path = key.user_path,
            .person = person,
            .among_teams = among_teams,
            .is_restricted = among_teams || !person.empty() || registry.has_personal_objects(),
            .provider_admin = key.provider_admin};
  }
  static Tenant Of(const Scope& scope) { return Of(scope.registry(), scope.key, scope.person); }

  bool MayUse(const Object& object) const;
  bool MayUseObjectsOf(std::string_view owner) const;
  // The owner of the objects that the request creates.
  std::string AsOwner() const;

  bool MayAdministerAccount() const { return !among_teams || provider_admin; }
  // Whether it may list, change and delete the objects that have no owner. No team may.
  bool KeepsUnowned() const { return IsRootPath(key_path) && MayAdministerAccount(); }

  std::string_view key_path;
  // The path of the person who has signed in or owns the key. "": there is none, or an application has named them.
  std::string_view person = {};
  bool among_teams = true;    // Some API key has a user path.
  bool is_restricted = true;  // There may be an object that it must not use.
  bool provider_admin = false;
};

// Returns the team of an object's owner, who may be a person.
std::string_view TeamOfOwner(std::string_view owner);

}  // namespace aurora::objects
