// Retired settings: keys that the previous release accepts and this one ignores. A file or an environment that still
// sets one starts with a warning, so that an upgrade and its rollback need no edit of the settings.
// Thread: constant. Always: no retired key is a key of registry.h.
#pragma once

#include <array>
#include <string_view>

namespace aurora::config {

// The twins of a secret, KEY_file and VARIABLE_FILE, are retired with it.
struct RetiredSetting {
  std::string_view key;
  std::string_view variable;
  std::string_view instead;  // The end of the warning: what holds now.
};

inline constexpr auto kRetiredSettings = std::to_array<RetiredSetting>({
    {.key = "cluster.join_token",
     .variable = "CLUSTER_JOIN_TOKEN",
     .instead = "a new node joins with an invitation from `aurora-ctl cluster invite`, or with a shared secret"},
    {.key = "server.slow_client_watermark_bytes",
     .variable = "AURORA_SERVER_SLOW_CLIENT_WATERMARK_BYTES",
     .instead = "a provider is paused at 256 KiB of unsent bytes"},
    {.key = "telemetry.batch.spans_max",
     .variable = "OTEL_BSP_MAX_EXPORT_BATCH_SIZE",
     .instead = "a batch has up to 512 spans"},
});

struct Config;
// Whether the file or the environment still sets this retired key.
bool SetsRetired(const Config& config, std::string_view key);

}  // namespace aurora::config
