// The defaults that this release changes, and the keys, objects and settings of a cluster that each one affects.
// Source: CHANGELOG.md, which has an entry for each. Thread: pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tools/aurora-ctl/upgrade/survey.h"

namespace aurora::ctl {

struct Affected {
  std::string kind;  // as in policy files, or "Node"
  std::string name;
  std::string detail;
};

struct ChangedDefault {
  std::string_view id;
  std::string_view change;
  std::string_view advice;
  std::vector<Affected> (*find)(const Survey& survey);
};

// Those that can reject a request come first.
std::span<const ChangedDefault> ChangedDefaults();

}  // namespace aurora::ctl
