#include "tools/aurora-ctl/help.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/strings/str_split.h"

namespace aurora::ctl {
namespace {

struct HelpSection {
  const char* title;
  const char* commands;
};

constexpr auto kHelpSections = std::to_array<HelpSection>({
    {"Providers and models", "providers models aliases capacities pricing catalog mcp-servers"},
    {"Teams, keys and limits", "teams people keys budgets model-budgets credits calendars rate-limits session-caps"},
    {"Rules for requests", "guardrails workflows overrides objects"},
    {"Usage and monitoring", "status usage requests explain rehearse events webhooks debug"},
    {"Security reviews", "access secrets"},
    {"Policy files and history", "apply diff export import changes undo audit backup"},
    {"Cluster and nodes", "cluster nodes failover voters sync keyring config upgrade kubernetes"},
    {"Administrators", "login logout whoami tokens sign-in"},
    {"This program", "context completion reference version"},
});

constexpr std::string_view kFirstSteps = R"(Examples:
  aurora-ctl providers set openai --type openai --api-key-file openai.key
  aurora-ctl keys create --name search --budget 100
  aurora-ctl usage summary --group-by day --since 7d
`aurora-ctl COMMAND --help` has the flags of a command, and more examples.

)";

constexpr auto kHelpExamples = std::to_array<std::string_view>({
    "status --watch",
    "cluster invite --valid 10m",
    "providers set openai --type openai --api-key-file openai.key",
    "providers test openai",
    "providers status",
    "models list --search gpt",
    "models retiring --callers -o csv",
    "aliases set chat --models openai/gpt-6-sol,anthropic/claude-sonnet-5-5",
    "aliases compare chat --since 7d",
    "pricing set openai/gpt-6-sol --input 1.8 --output 9",
    "mcp-servers set tracker --url https://mcp.example.com/mcp",
    "keys create --name search --user-path /acme/search --budget 100",
    "keys rotate search --overlap 24h",
    "keys revoke search",
    "teams set /sales --budget 500 --person-budget 50",
    "people list --team /sales",
    "people block ann@example.com --reason 'Has left'",
    "objects assign file-abc123 vs_abc123 --team sales --provider openai",
    "usage export --month 2026-11",
    "usage export --group-by metadata.cost_center,provider --time-zone cluster",
    "budgets set /acme/search --usd 500",
    "model-budgets set /acme@opus --models 'claude-opus-*' --usd 50",
    "credits set /acme@launch --usd 50 --reason 'Load tests'",
    "calendars set default --time-zone America/Los_Angeles",
    "rate-limits set /acme --tpm 2000000",
    "session-caps set /acme --usd 10",
    "guardrails set secrets --type sensitive_data --action redact",
    "overrides set openai/gpt-6-sol --user-paths /acme/search",
    "usage summary --group-by day --since 7d",
    "usage summary --group-by team,model --period last-month -o csv",
    "usage why --period yesterday",
    "usage cache-misses --since 7d --user-path /engineering",
    "usage limits --key search",
    "requests list --errors --since 1h",
    "requests tail --follow",
    "explain -f request.json --as search",
    "rehearse --model openai/gpt-4o",
    "access --person ann@example.com",
    "access --provider anthropic -o csv",
    "access --concern unused",
    "secrets list --since 7d",
    "secrets find < leaked.txt",
    "events tail --severity warning",
    "apply -f policy.yaml",
    "diff -f policy.yaml",
    "export > policy.yaml",
    "import litellm config.yaml > policy.yaml",
    "audit list --kind AuthKey --since 24h",
    "backup create nightly",
    "backup download nightly -f nightly.backup",
    "nodes list",
    "tokens create --name ci --role operator --owner ann@example.com --expires 90d",
    "context add prod --addr gw.example.com:7948 --ca-cert ca.crt --token-file admin.token",
});

// CLI11's own groups appear in the order in which the commands were added, which follows the code.
class SectionFormatter final : public CLI::Formatter {
 public:
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode /*mode*/) const override {
    std::vector<const CLI::App*> unlisted = app->get_subcommands({});
    std::string text;
    for (const HelpSection& section : kHelpSections) {
      text.append("\n").append(section.title).append(":\n");
      const std::vector<std::string> names = absl::StrSplit(section.commands, ' ');
      for (const std::string& name : names) {
        if (const auto found = std::ranges::find(unlisted, name, &CLI::App::get_name); found != unlisted.end()) {
          text += make_subcommand(*found);
          unlisted.erase(found);
        }
      }
    }

    text += unlisted.empty() ? "" : "\nOther:\n";
    for (const CLI::App* command : unlisted) {
      text += make_subcommand(command);
    }
    return text;
  }
};

// Returns a line for each example of this command, such as "keys create", or of the commands below it.
std::string ExamplesOf(const std::string& command) {
  const std::string prefix = command + " ";
  std::string lines;
  for (const std::string_view example : kHelpExamples) {
    if (example == command || example.starts_with(prefix)) {
      lines.append("  aurora-ctl ").append(example).append("\n");
    }
  }
  return lines;
}

void AddExamplesBelow(CLI::App& parent, const std::string& prefix) {
  for (CLI::App* command : parent.get_subcommands({})) {
    const std::string name = prefix + command->get_name();
    if (const std::string examples = ExamplesOf(name); !examples.empty()) {
      command->footer("Examples:\n" + examples + "\n" + command->get_footer());
      AddExamplesBelow(*command, name + " ");
    }
  }
}

}  // namespace

void ArrangeHelp(CLI::App& app) {
  app.formatter(std::make_shared<SectionFormatter>());
  app.footer(std::string(kFirstSteps) + app.get_footer());
  AddExamplesBelow(app, "");
}

}  // namespace aurora::ctl
