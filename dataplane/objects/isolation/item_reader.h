// Finds the references in the lists of items of the Responses API. Their "type" is optional, as in {"id":"msg_1"}.
// Thread: pure. Lifetime: the text outlives it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/objects/isolation/string_scanner.h"

namespace aurora::objects {

class ItemReader {
 public:
  using Found = std::function<void(std::string_view id)>;
  ItemReader(std::string_view text, bool by_line, Found found)
      : read_until_(text.data()), by_line_(by_line), found_(std::move(found)) {}

  // `scanner` stands after this name.
  void OnName(std::string_view name, const StringScanner& scanner) {
    if ((name == "input" || name == "items") && scanner.position() > read_until_ && !scanner.free_form() &&
        scanner.at_array()) {
      ReadList(scanner);
    }
  }

 private:
  struct Item {
    std::vector<std::string_view> ids;  // parsers differ in which of several they take
    bool reference = false;
    bool other = false;
  };

  void ReadList(StringScanner scanner) {
    Item item;
    std::string name;
    std::string_view content;
    int depth = 0;
    while (const char token = scanner.NextToken(content, by_line_)) {
      depth += token == '[' || token == '{' ? 1 : token == '"' ? 0 : -1;
      if (depth == 0) {
        break;
      }
      if (depth == 1) {
        Report(std::exchange(item, {}));
      } else if (depth == 2 && token == '"' && scanner.at_name()) {
        name = Unescaped(content, room_);
      } else if (depth == 2 && token == '"') {
        Add(name, content, item);
      }
    }
    read_until_ = scanner.position();
  }
  void Add(std::string_view name, std::string_view value, Item& item) {
    if (name == "id") {
      item.ids.push_back(value);
    } else if (name == "type" || name == "role") {
      (Unescaped(value, room_) == "item_reference" ? item.reference : item.other) = true;
    }
  }
  void Report(const Item& item) {
    for (size_t i = 0; (item.reference || !item.other) && i < item.ids.size(); ++i) {
      found_(Unescaped(item.ids[i], room_));
    }
  }

  const char* read_until_;  // so that nested lists do not take quadratic time
  const bool by_line_;
  const Found found_;
  std::string room_;
};

}  // namespace aurora::objects
