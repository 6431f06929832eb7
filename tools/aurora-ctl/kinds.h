// How aurora-ctl presents each kind of policy: its help, the columns of `list` and the flags of `set`. Source:
// docs/adding-a-kind.md. Thread: constants.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tools/aurora-ctl/output.h"

namespace aurora::ctl {

inline constexpr std::string_view kPerMtok = "US dollars for a million tokens";

// kFile: the flag names a file with the text, which is a secret.
enum class FlagForm : uint8_t { kText, kNumber, kList, kBoolean, kFile };

struct FieldFlag {
  std::string_view flag;
  std::string_view field;  // of the entity, or "list.field" of each element; "" = set.cc handles the flag
  FlagForm form;
  std::string_view help;
};

struct SetCommand {
  std::string_view argument;  // the placeholder for the entity's name
  std::string_view argument_help;
  std::span<const FieldFlag> flags;  // empty: the kind has no `set`
};

struct KindCommands {
  std::string_view kind;
  std::string_view about;  // the help of the group of commands
  std::span<const Column> columns;
  SetCommand set;
};

// Requires: policy files hold the kind, and it is not AuthKey.
const KindCommands& CommandsOf(std::string_view kind);

}  // namespace aurora::ctl
