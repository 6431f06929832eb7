#include "tools/aurora-ctl/mistakes.h"

#include <algorithm>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "shared/config/value.h"
#include "tools/aurora-ctl/help.h"

namespace aurora::ctl {
namespace {

constexpr size_t kListedMax = 12;  // more commands than that are better read in --help

// The command that was recognized, such as `providers set`.
const CLI::App* Recognized(const CLI::App* app) {
  while (!app->get_subcommands().empty()) {
    app = app->get_subcommands().front();
  }
  return app;
}

std::string FullName(const CLI::App* app) {
  const std::string& own = app->get_name();
  return app->get_parent() == nullptr ? own : FullName(app->get_parent()) + " " + own;
}

std::vector<std::string> SubcommandNames(const CLI::App* app) {
  std::vector<std::string> names;
  for (const CLI::App* command : app->get_subcommands(IsShown<CLI::App>)) {
    names.push_back(command->get_name());
  }
  return names;
}

// Those of the command, and of all above it: they may stand anywhere.
std::vector<std::string> OptionsOf(const CLI::App* app) {
  std::vector<std::string> names;
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      for (const std::string& name : option->get_lnames()) {
        names.push_back("--" + name);
      }
    }
  }
  return names;
}

std::string Listed(const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& name : names) {
    out += (out.empty() ? "; there are " : ", ") + name;
  }
  return names.size() > kListedMax ? "" : out;
}

std::string Meant(const std::string& word, const std::vector<std::string>& names) {
  const std::string near = config::Nearest(word, names);
  if (!near.empty()) {
    return "; did you mean " + near + "?";
  }
  // --api-key where --api-key-file is meant
  const auto longer = std::find_if(names.begin(), names.end(),
                                   [&word](const std::string& name) { return name.starts_with(word + "-"); });
  return longer == names.end() ? "" : "; did you mean " + *longer + "?";
}

bool IsSettingsFile(const std::string& word) {
  const std::string name = absl::AsciiStrToLower(word);
  return name.ends_with(".yaml") || name.ends_with(".yml") || name.ends_with(".toml");
}

// `missing`: the flag that the command needs and did not get, or "".
std::string WhatIsWrong(const CLI::App* app, const std::string& word, const std::string& missing) {
  const std::string where = FullName(app);
  if (word.starts_with('-')) {
    const std::string name = word.substr(0, word.find('='));
    return config::Quoted(name) + " is not an option of " + where + Meant(name, OptionsOf(app));
  }
  const std::vector<std::string> commands = SubcommandNames(app);
  if (commands.empty() && app->get_option_no_throw("--config") != nullptr && IsSettingsFile(word)) {
    return where + " needs --config before the name of a file";
  }
  if (commands.empty()) {
    return where + (missing.empty() ? " has too many arguments" : " needs " + missing + " before its argument");
  }
  if (std::find(commands.begin(), commands.end(), word) != commands.end()) {  // "get providers"
    return "the command is " + where + " " + word;
  }
  const std::string meant = Meant(word, commands);
  return config::Quoted(word) + " is not a command of " + where + (meant.empty() ? Listed(commands) : meant);
}

}  // namespace

std::string NotUnderstood(const CLI::App* app, const CLI::Error& error) {
  constexpr const char* kHelp = "\nRun with --help for more information.\n";
  const int code = error.get_exit_code();
  const bool missing = code == static_cast<int>(CLI::ExitCodes::RequiredError);
  if (const std::string text = error.what(); text.find(": At Most 1 required") != std::string::npos) {
    return text.substr(0, text.find(':')) + " is given more than once" + kHelp;
  }
  if (!missing && code != static_cast<int>(CLI::ExitCodes::ExtrasError)) {
    return CLI::FailureMessage::simple(app, error);
  }
  const CLI::App* const at = Recognized(app);
  // An argument may be reported as missing only because another one was misspelt. The misspelt one is then reported
  // instead. Of an unknown option and its value the option is.
  const std::vector<std::string> rest = app->remaining(true);
  const auto option =
      std::find_if(rest.begin(), rest.end(), [](const std::string& word) { return word.starts_with('-'); });
  if (!rest.empty()) {
    const bool commands = !SubcommandNames(at).empty();
    const std::string text = error.what();  // "--file is required"
    return WhatIsWrong(at, option == rest.end() || commands ? rest.front() : *option,
                       missing && text.starts_with("--") ? text.substr(0, text.find(' ')) : "") +
           kHelp;
  }
  if (const std::vector<std::string> commands = SubcommandNames(at); missing && !commands.empty()) {
    return FullName(at) + " needs a command" + Listed(commands) + kHelp;
  }
  return CLI::FailureMessage::simple(app, error);
}

}  // namespace aurora::ctl
