// The flags that several commands share. Thread: one.
#pragma once

#include <initializer_list>

#include "tools/aurora-ctl/commands/commands.h"

namespace CLI {
class App;
}

namespace aurora::ctl {

// Of a value of --output.
Format FormatOf(const std::string& name);
// For writes that cannot be planned.
void AddWaitFlags(CLI::App* command, WriteFlags& write);
void AddMaxAffected(CLI::App* command, const std::string& description);
void AddPlanFlags(CLI::App* command);
// What the parsed command has of these flags and of --yes.
Review ReviewOf(const CLI::App& app);
void AddWriteFlags(CLI::App* command, WriteFlags& write);
// Which requests count.
void AddTrafficFlags(CLI::App* command, TrafficFlags& flags);
void AddTrafficFlagsBut(CLI::App* command, TrafficFlags& flags, std::initializer_list<const char*> omitted);
void AddPeriodFlag(CLI::App* command, std::string& period);
void AddListFlags(CLI::App* command, ListFlags& list);
void AddMetadataFlag(CLI::App* command, ListFlags& list);
void AddBudgetFlags(CLI::App* command, KeyFlags& f);
void AddExactFlags(CLI::App* command, ApplyFlags& flags);
// --owner and --prune; with `dry_run` also --dry-run.
void AddApplyFlags(CLI::App* command, ApplyFlags& flags, bool dry_run);

}  // namespace aurora::ctl
