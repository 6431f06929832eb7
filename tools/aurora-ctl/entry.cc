#include "tools/aurora-ctl/entry.h"

#include <cstdlib>
#include <cstring>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "shared/config/config.h"
#include "tools/aurora-ctl/app.h"

namespace aurora::ctl {
namespace {

// Every user of the machine can read the arguments of a process in /proc. So tokens are overwritten there once they are
// copied.
void HideTokens(int argc, char** argv) {
  constexpr std::string_view kFlag = "--token";
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument = argv[i];
    if (argument == kFlag && i + 1 < argc) {
      std::memset(argv[i + 1], '*', std::strlen(argv[i + 1]));
      ++i;
    } else if (argument.starts_with("--token=")) {
      std::memset(argv[i] + kFlag.size() + 1, '*', argument.size() - kFlag.size() - 1);
    }
  }
}

}  // namespace

int Main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + (argc > 0 ? 1 : 0), argv + argc);
  HideTokens(argc, argv);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet
  setenv("GRPC_VERBOSITY", "NONE", 0);  // the command reports an error itself; gRPC's log would repeat it
  const int code = Run(arguments, config::ProcessEnvironment(), std::cin, std::cout, std::cerr);
  std::cout.flush();
  if (code == 0 && !std::cout) {  // the lost output may have contained the secret of a new key
    std::cerr << "aurora-ctl: the command was carried out, but its output could not be written to stdout\n";
    return 1;
  }
  return code;
}

}  // namespace aurora::ctl
