// The settings `server.sign_in` and `server.oauth.*`, and the checks of their values. Thread: one Load.
#pragma once

#include <span>

#include "shared/config/loading.h"
#include "shared/config/registry.h"

namespace aurora::config {

std::span<const Setting> SignInSettings();
// Must follow CheckJwt.
void CheckSignIn(Loading& loading);

}  // namespace aurora::config
