// Seam: finds a match that spans two pieces of text which were checked apart. The first piece has left by then, so the
// second one cannot be checked. Thread: one at a time. Bounds: it looks kSideBytes to either side.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/content/events.h"
#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

class Seam {
 public:
  static constexpr size_t kSideBytes = 256;

  // A piece has ended with this text.
  void Cut(std::string_view end);
  // Before Cut, if that gets a redacted text: the end of the text so far, as it arrived.
  void KeepOriginal(std::string_view end) { original_ = end.substr(end.size() - std::min(end.size(), kSideBytes)); }
  bool open() const { return !(before_.empty() && original_.empty()) && after_.size() < kSideBytes; }
  // Takes more of the next piece. False: the two together are treated differently from the two apart.
  bool Holds(const Checks& checks, std::string_view more);

 private:
  std::string before_;
  std::string original_;
  std::string after_;
};

// The seams between the texts with which an item opens and its deltas, which clients append to them.
class Beginnings {
 public:
  void Add(uint64_t group, std::string_view text);
  void End(uint64_t group) {
    std::erase_if(open_, [group](const Open& one) { return one.group == group; });
  }
  bool Precede(const EventTexts::Part& part) const;
  // As Seam::Holds.
  bool Holds(const Checks& checks, const EventTexts::Part& part, std::string_view text);

 private:
  struct Open {
    bool Precedes(const EventTexts::Part& part) const {
      return seam.open() && (group == kEverything || group == part.group || group == part.item);
    }
    uint64_t group;
    Seam seam;
  };
  std::vector<Open> open_;  // the latest ones
};

// The seams between the events of an unknown protocol. A text may continue the one at the same position.
class EventSeams {
 public:
  static constexpr size_t kTextsMax = 32;  // of one event

  void BeginEvent() { paths_.clear(); }
  // As Seam::Holds. Also false if the stream has too many positions.
  bool Holds(const Checks& checks, Position position, std::string_view text);

 private:
  bool HoldsAt(const Checks& checks, uint64_t place, std::string_view text);

  std::map<uint64_t, Seam> seams_;
  std::vector<uint64_t> paths_;  // of the current event
};

}  // namespace aurora::guard
