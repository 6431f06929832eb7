// What the OAuth server needs of the node's settings and of aurora.db. Thread: that of the reader.
#pragma once

#include <string>

#include "controlplane/policy/store/reader.h"
#include "controlplane/signin/oauth/context.h"
#include "shared/config/config.h"

namespace aurora::signin {

Settings SettingsOf(const config::Config& config);
absl::StatusOr<Policy> LoadPolicy(store::Reader& reader, const crypto::SealKeys& keys, const std::string& person,
                                  const std::string& resource, int64_t now_s);

}  // namespace aurora::signin
