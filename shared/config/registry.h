// The table of settings. It lists each key once, with its variable, type, default, bounds, place in Config and meaning.
// docs/reference/configuration.md is made from it (reference.h). Thread: constant after start. Always: a default
// satisfies the rule of its key.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "shared/config/config.h"
#include "shared/config/convert.h"

namespace aurora::config {

// One line for the reference, in Markdown without '|'. A row of the table with no or an empty meaning does not compile.
struct Meaning {
  template <size_t N>
    requires(N > 1)
  constexpr Meaning(const char (&line)[N]) : text(line, N - 1) {}

  std::string_view text;
};

struct Setting {
  std::string_view key;
  Rule rule;
  std::string_view fallback;  // the default, written as in an environment variable; "" = unset
  void (*store)(Config& config, Value& value);
  Meaning meaning;
  std::string_view variable = {};  // "" = made from the key
  std::string_view old_key = {};   // a name that 0.6.0 documents; it works but is not shown; not for secrets

  // CLUSTER_BIND_PORT, AURORA_SERVER_LISTEN, AURORA_MASTER_KEY.
  std::string Variable() const;
};

std::span<const Setting> Settings();

// Keys of one [providers.<name>] table.
struct ProviderSetting {
  std::string_view key;
  Rule rule;
  std::string_view fallback;
  void (*store)(ProviderConfig& provider, Value& value);
  Meaning meaning;
};

std::span<const ProviderSetting> ProviderSettings();

// The ending of a provider's variable for `key`, such as "_BASE_URL"; "" = there is none.
std::string_view VariableEnding(std::string_view key);

}  // namespace aurora::config
