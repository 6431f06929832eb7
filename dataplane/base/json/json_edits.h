// JsonEdits: replacements in a JSON body. All other bytes stay as they came.
// Thread: pure. Lifetime: the body must stay until Apply.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aurora::dialect {

class JsonEdits {
 public:
  struct Edit {
    std::string_view old;
    std::string text;
  };

  bool empty() const { return edits_.empty(); }
  void Clear() { edits_.clear(); }

  // Replaces bytes of the body, or inserts text before `old` if that is empty. What is inserted at one place keeps its
  // order. An edit inside of replaced bytes is left out.
  void Replace(std::string_view old, std::string text) { edits_.push_back({old, std::move(text)}); }

  // Adds the edits of another list.
  void Take(JsonEdits&& other) {
    for (Edit& edit : other.edits_) {
      edits_.push_back(std::move(edit));
    }
  }

  // The edits that count, in the order of the body.
  const std::vector<Edit>& Sorted();
  // Appends the changed body.
  void Apply(std::string_view body, std::string& out);

 private:
  std::vector<Edit> edits_;
};

}  // namespace aurora::dialect
