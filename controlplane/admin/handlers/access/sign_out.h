// The write that ends a person's sessions. Internal to controlplane/admin/handlers.
#pragma once

#include <string>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

// Of the request, only `only_session` counts.
store::WriteRequest SignOutWrite(const Caller& caller, const std::string& person,
                                 const v1::SignOutPersonRequest& r = {});

}  // namespace aurora::admin
