// Repeats: recognizes a member that repeats a part of its event, or the whole text up to that part. Whatever its name,
// it would show what a filter holds back. Thread: one at a time. Lifetime: one stream.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::guard {

class Repeats {
 public:
  // For an event that has both parts and whole texts.
  void BeginEvent();
  // `bytes`: of the text so far, with this part. `withheld`: a filter has changed the part or keeps some of it.
  void Add(std::string_view part, size_t bytes, bool withheld);
  // Takes each whole text of the event. True: it must be emptied.
  bool Hides(std::string_view text);

 private:
  std::set<std::string, std::less<>> parts_;
  std::map<size_t, std::string_view> last_parts_;
  // Hashes of the texts that have passed in this event and in the previous one. A member that keeps its value, such as
  // the name of a provider, equals a part only by coincidence.
  std::vector<size_t> passed_;
  std::vector<size_t> passed_before_;
  bool found_ = false;  // from then on every repetition is emptied, so that none reads like a text with holes
};

}  // namespace aurora::guard
