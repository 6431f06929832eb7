#include "tools/aurora-ctl/traffic/grouping.h"

#include <CLI/CLI.hpp>

#include "absl/strings/str_join.h"

namespace aurora::ctl {

void AddGroupByFlag(CLI::App& command, std::vector<std::string>& words, const std::string& help) {
  const CLI::Validator known =
      CLI::IsMember({"model",   "provider", "key",    "auth_key",     "user_path",  "hour",           "day",
                     "month",   "minute",   "team",   "subteam",      "path_tree",  "alias",          "endpoint",
                     "session", "tag",      "person", "nearest_team", "credential", "client_address", "metadata.FIELD"},
                    CLI::ignore_case);
  const auto check = [known](std::string& word) { return word.starts_with("metadata.") ? "" : known(word); };
  command.add_option("--group-by", words, help)
      ->delimiter(',')
      ->allow_extra_args(false)
      ->transform(CLI::Validator(check, known.get_description()));
}

void AddTimeZoneFlag(CLI::App& command, std::string& time_zone) {
  command.add_option("--time-zone", time_zone,
                     "Where the month begins: cluster, for the zone of budgets, or a name such as Europe/Berlin. "
                     "Default: UTC");
}

std::string GroupBy(const std::vector<std::string>& words) {
  return absl::StrJoin(words, ",",
                       [](std::string* out, const std::string& word) { *out += word == "key" ? "auth_key" : word; });
}

}  // namespace aurora::ctl
