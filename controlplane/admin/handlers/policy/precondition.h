// Entity tags, and the If-Match and If-None-Match of a write. Source: RFC 9110, section 13.1.
// Thread: any; the check runs in the write's transaction, so no other write of this node comes between them.
// Errors: Aborted, with a message that begins with the header's name.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include "controlplane/admin/handlers/access/caller.h"
#include "controlplane/policy/kinds/kind.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

// With its quotes. `json`: the entity as the API shows it, so that all nodes agree on the tag.
std::string EntityTag(std::string_view json);

// The tag of the entity in the response of a Get call; "" for any other response.
std::string EntityTagOf(const google::protobuf::Message& response);
// Whether the request writes a policy entity.
bool TakesPrecondition(const google::protobuf::Message& request);

bool IsFailedPrecondition(const absl::Status& status);

// Makes the write fail unless the entity `kind` `id` meets the caller's conditions. Other errors take precedence.
store::WriteRequest WithPrecondition(std::span<const kinds::Kind> kinds, const Caller& caller, std::string kind,
                                     std::string id, store::WriteRequest request);

}  // namespace aurora::admin
