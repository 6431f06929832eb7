#include "tools/aurora/init.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <sstream>
#include <string>
#include <system_error>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/json/parse.h"
#include "tools/aurora-ctl/app.h"
#include "tools/aurora-ctl/mistakes.h"
#include "tools/aurora/starter_file.h"
#include "tools/aurora/supervisor.h"

namespace aurora::launcher {
namespace {

struct InitFlags {
  std::vector<std::string> from;
  std::string output = "aurora.yaml";
  bool force = false;
};

// Returns the exit code, or -1 to go on.
int ParseInitFlags(int argc, char** argv, InitFlags& flags) {
  CLI::App app("Write a settings file for the provider keys in the environment. It holds no secrets.", "aurora init");
  app.add_option("--from,from", flags.from, "convert LiteLLM's config.yaml instead, with any lists of teams and keys");
  app.add_option("-o,--output", flags.output, "the file to write, or - for stdout (default aurora.yaml)");
  app.add_flag("--force", flags.force, "replace the file if it exists");
  app.failure_message(ctl::NotUnderstood);
  CLI11_PARSE(app, argc, argv);
  return -1;
}

// The importer prints what it could not convert.
absl::StatusOr<std::string> TextFromLiteLlm(const std::vector<std::string>& paths) {
  std::vector<std::string> arguments = {"-o", "json", "import", "litellm"};
  arguments.insert(arguments.end(), paths.begin(), paths.end());
  std::ostringstream documents;
  if (ctl::Run(arguments, config::ProcessEnvironment(), std::cin, documents, std::cerr) != 0) {
    return InvalidArgument("nothing was written");
  }
  return StarterFileWith(ParseOrderedJson(documents.str()));
}

absl::StatusOr<std::string> TextFromEnvironment() {
  config::LoadOptions options;
  options.environment = config::ProcessEnvironment();
  AURORA_ASSIGN_OR_RETURN(const config::Config config, config::LoadText("", "", options));
  for (const std::string& warning : config.warnings) {
    std::cerr << "aurora: " << warning << "\n";
  }
  if (config.providers.empty()) {
    std::cerr << "aurora: no provider's key, such as OPENAI_API_KEY, is set, so the file has only examples\n";
  }
  return StarterFileFor(config, options.environment);
}

// The file appears whole or not at all, so a full disk does not destroy the one that --force replaces.
absl::Status WriteStarterFile(const std::string& path, const std::string& text) {
  const std::string draft = path + ".new-" + std::to_string(::getpid());
  std::FILE* const file = std::fopen(draft.c_str(), "wxe");
  const bool written = file != nullptr && std::fwrite(text.data(), 1, text.size(), file) == text.size();
  const bool closed = file != nullptr && std::fclose(file) == 0;
  if (written && closed && std::rename(draft.c_str(), path.c_str()) == 0) {
    return absl::OkStatus();
  }

  const std::string reason = std::generic_category().message(errno);
  ::unlink(draft.c_str());
  return Unavailable(path + " cannot be written: " + reason);
}

absl::Status CheckOutput(const InitFlags& flags) {
  if (flags.output.ends_with(".toml")) {
    return InvalidArgument("--output: the file is YAML, want a name that ends in .yaml");
  }

  std::error_code error;
  const std::filesystem::file_status existing = std::filesystem::symlink_status(flags.output, error);
  if (flags.output == "-" || !std::filesystem::exists(existing)) {
    return absl::OkStatus();
  }
  if (!std::filesystem::is_regular_file(existing)) {
    return InvalidArgument(flags.output + " is not a regular file; name a file with --output, or - for stdout");
  }
  return flags.force
             ? absl::OkStatus()
             : AlreadyExists(flags.output + " exists; name another file with --output, or replace it with --force");
}

absl::Status RunInit(const InitFlags& flags) {
  AURORA_RETURN_IF_ERROR(CheckOutput(flags));
  AURORA_ASSIGN_OR_RETURN(const std::string text,
                          flags.from.empty() ? TextFromEnvironment() : TextFromLiteLlm(flags.from));
  if (flags.output == "-") {
    return (std::cout << text).flush() ? absl::OkStatus() : Unavailable("stdout cannot be written");
  }

  AURORA_RETURN_IF_ERROR(WriteStarterFile(flags.output, text));
  std::cout << "aurora: wrote " << flags.output << "; start it with: aurora run --config " << flags.output << "\n";
  return absl::OkStatus();
}

}  // namespace

int Init(int argc, char** argv) {
  InitFlags flags;
  if (const int code = ParseInitFlags(argc, argv, flags); code >= 0) {
    return code == 0 ? 0 : kUsageError;
  }

  const absl::Status status = RunInit(flags);
  if (!status.ok()) {
    std::cerr << "aurora: " << status.message() << "\n";
  }
  return status.ok() ? 0 : kUsageError;
}

}  // namespace aurora::launcher
