// Compares two values of an entity by the fields that an administrator writes. Thread: that of the reader.
#pragma once

#include <set>
#include <string>

#include <nlohmann/json.hpp>

#include "controlplane/admin/handlers/deps.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

// `shown`: the entity as the API shows it. The scope of a workflow stands for its active version.
nlohmann::json WrittenFields(const Deps& deps, store::Reader& reader, const store::Entry& entry, std::string shown);

// It is empty if one of the two is.
std::set<std::string> DifferingFields(const nlohmann::json& before, const nlohmann::json& after);

}  // namespace aurora::admin
