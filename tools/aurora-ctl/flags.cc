#include "tools/aurora-ctl/flags.h"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "shared/base/status.h"
#include "shared/protojson/typed.h"

namespace aurora::ctl {

void AddWriteFlags(CLI::App* command, WriteFlags& write) {
  command->add_option("--wait", write.wait, "wait for this node or for all members")
      ->transform(CLI::IsMember({"local", "all"}, CLI::ignore_case));
  command->add_option("--wait-timeout-ms", write.timeout_ms, "how long to wait for members")
      ->check(CLI::Range(int64_t{0}, int64_t{600000}));
}

void AddTrafficFlags(CLI::App* command, TrafficFlags& flags) {
  command->add_option("--since", flags.since, "RFC 3339 time or a span before now (24h)");
  command->add_option("--until", flags.until, "RFC 3339 time or a span before now");
  command->add_option("--key", flags.key, "id or name of an API key");
  command->add_option("--user-path", flags.user_path, "this path and everything below it");
  command->add_option("--provider", flags.provider);
  command->add_option("--model", flags.model);
  command->add_option("--node", flags.node, "only what this node has served");
  command->add_flag("--errors", flags.errors, "only requests that failed");
}

void AddKeyFlags(CLI::App* command, KeyFlags& f) {
  const CLI::Validator limit(
      [](std::string& text) {
        const absl::StatusOr<int64_t> whole = protojson::ReadWhole(text);
        if (!whole.ok() || *whole < -1) {
          return whole.ok() ? "want 0 or more, not " + text + "; 0 and -1 mean no limit"
                            : std::string(Std(whole.status().message()));
        }
        text = std::to_string(*whole);
        return std::string();
      },
      "");
  command->add_option("--description", f.description);
  command->add_option("--user-path", f.user_path, "whose key it is, such as /team/app");
  command->add_option("--models", f.models, "allowed models with commas, any, or none");
  command->add_option("--providers", f.providers, "allowed providers with commas, any, or none");
  command->add_option("--deny-models", f.denied_models, "denied models with commas");
  command->add_option("--rpm", f.rpm, "requests per minute, 0 = no limit")->transform(limit);
  command->add_option("--rpd", f.rpd, "requests per day")->transform(limit);
  command->add_option("--tpm", f.tpm, "tokens per minute")->transform(limit);
  command->add_option("--tpd", f.tpd, "tokens per day")->transform(limit);
  command->add_option("--concurrent", f.concurrent, "concurrent requests")->transform(limit);
  command->add_option("--expires", f.expires, "a date, an RFC 3339 time, a span from now (30d), or never");
  command->add_option("--enabled", f.enabled, "true or false")
      ->transform(CLI::IsMember({"true", "false"}, CLI::ignore_case));
  command->add_option("--provider-admin", f.provider_admin, "allow calls such as /v1/organization despite a user path")
      ->transform(CLI::IsMember({"true", "false"}, CLI::ignore_case));
}

void AddBudgetFlags(CLI::App* command, KeyFlags& f) {
  const CLI::Validator amount(
      [](std::string& text) {
        const absl::StatusOr<double> usd = protojson::ReadNumber(text);
        if (!usd.ok() || *usd <= 0) {
          return usd.ok() ? "want more than 0, not " + text + "; without this flag there is no budget"
                          : std::string(Std(usd.status().message()));
        }
        text = nlohmann::json(*usd).dump();
        return std::string();
      },
      "");
  CLI::Option* budget =
      command->add_option("--budget", f.budget_usd, "US dollars that the key may spend in a period")->transform(amount);
  command->add_option("--period", f.budget_period, "of the budget")
      ->transform(CLI::IsMember({"hour", "day", "week", "month"}, CLI::ignore_case))
      ->capture_default_str()
      ->needs(budget);
}

void AddApplyFlags(CLI::App* command, ApplyFlags& flags, bool dry_run) {
  CLI::Option* owner = command->add_option("--owner", flags.owner,
                                           "a name for these files, under which the node keeps "
                                           "which rows they made");
  command->add_flag("--prune", flags.prune, "delete what the owner's files made and no longer have")->needs(owner);
  if (dry_run) {
    command->add_flag("--dry-run", flags.dry_run, "say what would be done, and write nothing");
  }
}

}  // namespace aurora::ctl
