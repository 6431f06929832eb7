// Help: the sections of `aurora-ctl --help`, and the examples of the common commands. Thread: stateless. Errors: none.
// Always: a command that no section names is still listed, under "Other", which a test rejects.
#pragma once

namespace CLI {
class App;
}

namespace aurora::ctl {

// Every command inherits this footer.
inline constexpr const char* kFooter =
    "Exit codes: 0 ok, 1 error, 2 usage, 3 unreachable, 4 unauthenticated or forbidden, 5 not found,\n"
    "            6 conflict, 7 cluster unhealthy, 8 partial, 9 diff, 10 over --max-affected.\n"
    "Without --addr or --context: AURORA_CTL_ADDR, else AURORA_CTL_CONTEXT or the context in use, else the\n"
    "socket of this machine's gateway or your own one, else 127.0.0.1:7948.";

// Call this after all commands have been added.
void ArrangeHelp(CLI::App& app);

// Each command is taught under one name. A second name that the manual of 0.6.0 teaches is a hidden command or
// argument: it works, but the help, the reference, the completion and the suggestions leave it out.
template <class CommandOrOption>
CommandOrOption* Hide(CommandOrOption* part) {
  return part->group("");
}

template <class CommandOrOption>
bool IsShown(const CommandOrOption* part) {
  return !part->get_group().empty();
}

}  // namespace aurora::ctl
