// Repeats: recognizes a member that repeats a part of its event, or the whole text up to that part. Whatever its name,
// it would show what a filter holds back. Thread: one at a time. Lifetime: one event.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace aurora::guard {

class Repeats {
 public:
  // `bytes`: of the text so far, with this part.
  void Add(std::string_view part, size_t bytes) { last_parts_[bytes] = *parts_.emplace(part).first; }
  bool Contains(std::string_view text) const {
    const auto last = last_parts_.find(text.size());
    return parts_.contains(text) || (last != last_parts_.end() && text.ends_with(last->second));
  }

 private:
  std::set<std::string, std::less<>> parts_;
  std::map<size_t, std::string_view> last_parts_;
};

}  // namespace aurora::guard
