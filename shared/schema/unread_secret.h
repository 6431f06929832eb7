// The text that stands for a secret which `aurora-ctl diff` could not read. Only a dry run accepts it, and takes it for
// the stored secret (docs/reference/policy-files.md#secrets). It looks redacted, so no check of a format rejects it.
#pragma once

namespace aurora::schema {

inline constexpr const char* kUnreadSecret = "…unread";

}  // namespace aurora::schema
