// The flags --group-by and --time-zone, which the summary and the export share.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace aurora::ctl {

void AddGroupByFlag(CLI::App& command, std::vector<std::string>& words, const std::string& help);
void AddTimeZoneFlag(CLI::App& command, std::string& time_zone);
// Returns the words as the node takes them.
std::string GroupBy(const std::vector<std::string>& words);

}  // namespace aurora::ctl
