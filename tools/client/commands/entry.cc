#include "tools/client/commands/entry.h"

#include <csignal>
#include <filesystem>
#include <iostream>
#include <map>
#include <vector>

#include "shared/base/status.h"
#include "tools/client/commands/login.h"
#include "tools/client/commands/session.h"
#include "tools/client/commands/setup.h"

namespace aurora::client {
namespace {

constexpr std::string_view kClientHelp =
#include "help.txt.inc"
    ;

struct Arguments {
  std::string command;
  std::map<std::string, std::string> flags;
  std::vector<std::string> words;
  std::vector<std::string> agents;
};

// A flag that ends in "=" takes a value.
bool Accepts(std::string_view command, const std::string& flag) {
  const std::string_view flags = command == "login"   ? " --setup= --model= --no-mcp --device --browser --ca-file= "
                                 : command == "setup" ? " --model= --no-mcp --dry-run --undo "
                                 : command == "token" ? " --headers "
                                                      : "";
  return flags.find(" " + flag + " ") != std::string_view::npos;
}

absl::Status ReadArguments(const std::vector<std::string>& given, Arguments& out) {
  out.command = given.front();
  for (size_t i = 1; i < given.size(); ++i) {
    const std::string& word = given[i];
    const std::string name = word.substr(0, word.find('='));
    if (!word.starts_with('-')) {
      out.words.push_back(word);
    } else if (name == word && Accepts(out.command, name)) {
      out.flags[name] = "";
    } else if (!Accepts(out.command, name + "=")) {
      return InvalidArgument("option " + word + " not recognized; see --help");
    } else if (name == word && i + 1 == given.size()) {
      return InvalidArgument("option " + name + " requires argument; see --help");
    } else {
      out.flags[name] = name == word ? given[++i] : word.substr(name.size() + 1);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckArguments(Arguments& in) {
  if (in.command == "setup") {
    in.words.resize(std::max<size_t>(in.words.size(), 1));
    in.agents.push_back(in.words.front());
    in.words.erase(in.words.begin());
  } else if (in.flags.contains("--setup")) {
    const std::string& list = in.flags["--setup"];
    for (size_t at = 0; at <= list.size(); at += in.agents.back().size() + 1) {
      in.agents.push_back(list.substr(at, list.find(',', at) - at));
    }
  }
  for (const std::string& agent : in.agents) {
    AURORA_RETURN_IF_ERROR(CheckAgent(agent));
  }
  if (in.flags.contains("--device") && in.flags.contains("--browser")) {
    return InvalidArgument("--device and --browser exclude each other");
  }
  return in.words.size() > 1 ? InvalidArgument("unexpected argument \"" + in.words[1] + "\"; see --help")
                             : absl::OkStatus();
}

absl::Status RunSessionCommand(Arguments& in, const std::string& url) {
  if (in.command == "login") {
    std::error_code empty;
    const Flow flow = in.flags.contains("--device")    ? Flow::kDevice
                      : in.flags.contains("--browser") ? Flow::kBrowser
                                                       : Flow::kAutomatic;
    return Login(url, std::filesystem::absolute(in.flags["--ca-file"], empty), flow);
  }
  if (in.command == "token") {
    AURORA_ASSIGN_OR_RETURN(const std::string token, ValidToken(url));
    std::cout << (in.flags.contains("--headers") ? R"({"Authorization": "Bearer )" + token + "\"}" : token) << "\n";
  } else if (in.command == "logout") {
    AURORA_RETURN_IF_ERROR(Logout(url));
    std::cerr << "Signed out at " << url << ".\n";
  }
  return absl::OkStatus();
}

absl::Status RunCommand(const std::vector<std::string>& given) {
  Arguments in;
  AURORA_RETURN_IF_ERROR(ReadArguments(given, in));
  AURORA_RETURN_IF_ERROR(CheckArguments(in));
  SetupOptions options{.model = in.flags["--model"],
                       .mcp = !in.flags.contains("--no-mcp"),
                       .dry_run = in.flags.contains("--dry-run"),
                       .undo = in.flags.contains("--undo")};
  if (!options.undo) {
    AURORA_ASSIGN_OR_RETURN(const std::string url, in.words.empty() ? LastUrl() : in.words.front());
    AURORA_ASSIGN_OR_RETURN(options.url, NormalizeUrl(url));
    AURORA_RETURN_IF_ERROR(RunSessionCommand(in, options.url));
  }
  for (const std::string& agent : in.agents) {
    AURORA_RETURN_IF_ERROR(Setup(agent, options));
  }
  return absl::OkStatus();
}

}  // namespace

int Main(int argc, char** argv) {
  const std::vector<std::string> given(argv, argv + argc);
  if (std::ranges::any_of(given, [](const std::string& word) { return word == "--help" || word == "-h"; })) {
    std::cout << kClientHelp;
    return 0;
  }
  (void)std::signal(SIGPIPE, SIG_IGN);
  const absl::Status status = RunCommand(given);
  if (status.ok()) {
    return std::cout.flush() ? 0 : 1;
  }
  std::cerr << "aurora: " << Std(status.message()) << "\n";
  return absl::IsInvalidArgument(status) ? 2 : absl::IsUnauthenticated(status) ? 3 : 1;
}

}  // namespace aurora::client
