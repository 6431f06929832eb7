// ToolList: the tools of a request whose conversation may add, redefine and remove some. Thread: pure.
#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

class ToolList {
 public:
  explicit ToolList(std::vector<Tool>& tools) : tools_(tools) {}

  // From now on, a tool replaces an earlier one of its name.
  void BeginChanges() {
    changing_ = true;
    for (size_t i = 0; i < tools_.size(); ++i) {
      entries_[{tools_[i].space, tools_[i].name}].position = i;
    }
  }

  Tool& Add(std::string_view space, std::string_view name) {
    size_t position = tools_.size();
    if (changing_) {
      Entry& entry = entries_.try_emplace({space, name}, Entry{position, true}).first->second;
      entry.offered = true;
      position = entry.position;
    }
    Tool& tool = position == tools_.size() ? tools_.emplace_back() : (tools_[position] = Tool());
    tool.space = space;
    tool.name = name;
    return tool;
  }

  void SetOffered(std::string_view name, bool offered) {
    if (const auto entry = entries_.find({"", name}); entry != entries_.end()) {
      entry->second.offered = offered;
    }
  }

  // Must be the last call. A list that is too long stays so, because its reader has skipped tools.
  void RemoveUnoffered() {
    if (tools_.size() <= kToolsMax) {
      std::erase_if(tools_, [this](const Tool& tool) { return !entries_[{tool.space, tool.name}].offered; });
    }
  }

 private:
  struct Entry {
    size_t position = 0;
    bool offered = true;
  };

  std::vector<Tool>& tools_;
  std::map<std::pair<std::string_view, std::string_view>, Entry> entries_;
  bool changing_ = false;
};

}  // namespace aurora::dialect
