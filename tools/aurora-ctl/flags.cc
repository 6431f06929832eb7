#include "tools/aurora-ctl/flags.h"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/typed.h"

namespace aurora::ctl {

void AddWaitFlags(CLI::App* command, WriteFlags& write) {
  command->add_option("--wait", write.wait, "Wait for this node or for all members")
      ->transform(CLI::IsMember({"local", "all"}, CLI::ignore_case));
  command->add_option("--wait-timeout-ms", write.timeout_ms, "Time to wait for members; a node accepts up to 60000")
      ->check(CLI::Range(int64_t{0}, int64_t{600000}));
  command->add_flag("--strict", write.strict, "Wait for all, and also fail if the bucket lags");
}

void AddMaxAffected(CLI::App* command, const std::string& description) {
  const CLI::Validator percent(
      [](std::string& text) {
        const absl::StatusOr<double> number = protojson::ReadNumber(text.substr(0, text.find_last_not_of("% ") + 1));
        if (!number.ok() || *number < 0 || *number > 100) {
          return "want a percentage from 0 to 100, not " + text;
        }
        text = nlohmann::json(*number).dump();
        return std::string();
      },
      "");
  command->add_option("--max-affected", description)->type_name("PERCENT")->transform(percent);
}

void AddPlanFlags(CLI::App* command) {
  command->add_flag("--plan")->description("Show the effect on recent traffic, and write nothing");
  AddMaxAffected(command, "Fail if more than this percentage of recent requests is affected");
}

Review ReviewOf(const CLI::App& app) {
  if (const std::vector<CLI::App*> parsed = app.get_subcommands(); !parsed.empty()) {
    return ReviewOf(*parsed.front());
  }
  const auto has = [&app](const char* flag) { return app.get_option_no_throw(flag) != nullptr && app.count(flag) > 0; };
  const auto is_on = [&](const char* flag) { return has(flag) && app[flag]->results().back() != "false"; };
  return {.plan_only = is_on("--plan"),
          .max_affected = has("--max-affected") ? std::optional(app["--max-affected"]->as<double>()) : std::nullopt,
          .yes = is_on("--yes")};
}

void AddWriteFlags(CLI::App* command, WriteFlags& write) {
  AddWaitFlags(command, write);
  AddPlanFlags(command);
  command->add_flag("-y,--yes")->description("Do not ask before a harmful change");
  const auto check_duration = [](const std::string& text) {
    const Duration time = config::ParseDuration(text).value_or(Duration());
    return time >= Duration::Seconds(1) && time <= Duration::Seconds(86'400)
               ? std::string()
               : config::Quoted(text) + " is not allowed, want a duration from 1s to 24h, such as 10m";
  };
  command
      ->add_option("--revert-on-errors", write.revert_on_errors,
                   "Undo the change if it makes requests fail within this time, such as 10m")
      ->check(check_duration);
  command->add_flag("--no-history", write.no_history, "Keep no earlier value, as when a leaked secret is replaced");
}

Format FormatOf(const std::string& name) {
  return name == "json"   ? Format::kJson
         : name == "yaml" ? Format::kYaml
         : name == "csv"  ? Format::kCsv
         : name == "wide" ? Format::kWide
                          : Format::kTable;
}

void AddListFlags(CLI::App* command, ListFlags& list) {
  command->add_option("--search", list.search, "Only entries with all these words");
  command->add_option("--sort", list.sort, "Field of -o json; descending as in --sort=-name");
  command->add_option("--limit", list.limit, "Show at most this many")->check(CLI::Range(1, 1'000'000));
}

void AddMetadataFlag(CLI::App* command, ListFlags& list) {
  command->add_option("--metadata", list.metadata, "Only entries whose metadata has NAME=VALUE, NAME, or this JSON");
}

void AddPeriodFlag(CLI::App* command, std::string& period) {
  command->add_option("--period", period, "today, yesterday, this-month, last-month, or a month such as 2026-11");
}

void AddTrafficFlags(CLI::App* command, TrafficFlags& flags) {
  command->add_option("--since", flags.since, "A time (14:03), a date, or a duration before now (24h)");
  command->add_option("--until", flags.until, "A time, a date, or a duration before now");
  AddPeriodFlag(command, flags.period);
  command->add_option("--key", flags.key, "Id or name of an API key");
  command->add_option("--user-path", flags.user_path, "Only this user path and everything below it");
  command->add_option("--person", flags.person, "Only requests of this person, with any key");
  command->add_option("--provider", flags.provider);
  command->add_option("--model", flags.model);
  command->add_option("--alias", flags.alias, "Only requests for this alias");
  command->add_option("--session", flags.session, "Only requests of this agent session");
  command->add_option("--tag", flags.tag, "Only requests with this tag");
  command->add_option("--node", flags.node, "Only requests served by this node");
  command->add_flag("--errors", flags.errors, "Only failed requests");
}

void AddTrafficFlagsBut(CLI::App* command, TrafficFlags& flags, std::initializer_list<const char*> omitted) {
  AddTrafficFlags(command, flags);
  for (const char* const name : omitted) {
    command->remove_option(command->get_option(name));
  }
}

void AddBudgetFlags(CLI::App* command, KeyFlags& f) {
  const CLI::Validator amount(
      [](std::string& text) {
        const absl::StatusOr<double> usd = protojson::ReadNumber(text);
        if (!usd.ok() || *usd < 0) {
          return usd.ok() ? "want 0 or more, not " + text + "; without this flag there is no budget"
                          : std::string(Std(usd.status().message()));
        }
        text = nlohmann::json(*usd).dump();
        return std::string();
      },
      "");
  CLI::Option* budget =
      command->add_option("--budget", f.budget_usd, "Budget in US dollars per period")->transform(amount);
  command->add_option("--period", f.budget_period, "Budget period")
      ->transform(CLI::IsMember({"hour", "day", "week", "month", "total"}, CLI::ignore_case))
      ->capture_default_str()
      ->needs(budget);
}

void AddExactFlags(CLI::App* command, ApplyFlags& flags) {
  CLI::Option* exact = command->add_flag(
      "--exact", flags.exact, "Also prune what no file describes; implies --prune, --keep-disabled and the owner git");
  command->add_flag("--keep-self-service", flags.keep_self_service, "Leave the keys and limits that teams manage")
      ->needs(exact);
}

void AddApplyFlags(CLI::App* command, ApplyFlags& flags, bool dry_run) {
  CLI::Option* owner =
      command->add_option("--owner", flags.owner, "Owner of the entities in these files; adopts those that have none");
  command
      ->add_flag("--prune", flags.prune,
                 "Delete the owner's entities that are no longer in the "
                 "files")
      ->needs(owner);
  command->add_flag("--keep-disabled", flags.keep_disabled, "Enable only those keys that this owner has disabled")
      ->needs(owner);
  if (dry_run) {
    command->add_flag("--dry-run", flags.dry_run, "Show the changes without writing them");
  } else {
    AddPlanFlags(command);
  }
}

}  // namespace aurora::ctl
