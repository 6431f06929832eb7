// Reads all entities of some kinds with the caller's permissions, page by page, so that writes get their turn
// meanwhile. Internal to controlplane/admin/rest. Thread: the functions run on any thread, one after the other.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "controlplane/admin/rest/call.h"

namespace aurora::admin::rest {

// `entities`: one page, as the API shows them. An error ends the walk.
using PageVisitor = std::function<absl::Status(std::string_view kind, const nlohmann::ordered_json& entities)>;
// If set, the walk omits the API keys for which it returns false.
using KeyFilter = std::function<bool(const v1::AuthKey&)>;

void WalkEntities(const Call& call, std::vector<std::string_view> kinds, PageVisitor visit,
                  std::function<void(const absl::Status&)> done, KeyFilter is_wanted = nullptr);

}  // namespace aurora::admin::rest
