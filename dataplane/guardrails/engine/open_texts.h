// OpenTexts: the texts of a stream that arrive in parts: those that may still continue, and those that may not.
// Thread: one at a time. Bounds: kOpenMax texts at a time, and kFinishedMax that have finished.
// Always: what a text's filter has kept back goes out before the event that ends the text or takes its address.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/content/events.h"
#include "dataplane/guardrails/engine/event_queue.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/rest_event.h"
#include "dataplane/guardrails/engine/seam.h"
#include "dataplane/guardrails/engine/stream_filter.h"

namespace aurora::guard {

struct OpenText {
  bool EndsWith(uint64_t ended) const { return ended == kEverything || ended == group || ended == item || ended == id; }
  void Count(std::string_view part) {
    bytes += part.size();
    last_byte = part.empty() ? last_byte : part.back();
  }
  // As Filter::Push.
  bool Push(std::string_view part, bool last, std::string& out, Report& report);
  // The arguments of a call may be complete although no event has said so.
  bool IsUnfinished() const { return bytes > 0 && !(traits.json && last_byte == '}'); }

  uint64_t id;
  uint64_t group;
  uint64_t item;
  Label label;
  Traits traits;
  std::optional<StreamFilter> filter;
  std::optional<RestEvent> rest;  // none if the text ends in its first event
  size_t bytes = 0;               // that have arrived
  size_t released = 0;            // bytes that its filter has given for them
  char last_byte = 0;
  bool changed = false;  // by its latest Push
  bool ever_changed = false;
  bool yielded = false;  // to a later text. If it continues all the same, `seam` joins the two pieces
  Seam seam = {};
  std::string arrived = {};  // the end of the text before any filter, if it may yield
  std::string resumed = {};  // the end of what its filter has given since it last yielded
};

class OpenTexts {
 public:
  static constexpr size_t kOpenMax = 256;
  static constexpr size_t kFinishedMax = 16384;

  // `strict`: a text that has finished may not continue. The rest of a text fills its gaps in `queue`, if it has any.
  OpenTexts(const Checks& checks, bool strict, EventQueue& queue)
      : checks_(checks), queue_(queue), strict_(strict && (!checks.stages.empty() || !checks.judges.empty())) {}

  OpenText* Find(uint64_t id) const;
  // Null: too many texts are open, or no event could carry the rest of this one.
  OpenText* FindOrOpen(CurrentEvent& event, const EventTexts::Part& part);
  // Its filter has got its last part. `final`: no other text may take its place.
  void Close(const OpenText& text, bool final);
  // Ends the texts of a group, and appends an event for the rest of each. False: blocked.
  bool Finish(uint64_t group, bool final, std::string& out, Report& report);
  // The same for the texts whose address a new item has taken.
  bool FinishDisplaced(const Items& items, std::string& out, Report& report);
  // Whether a client could take a delta of one item for the continuation of an unfinished text of another.
  bool IsAmbiguous(const Label& label) const;
  // A text begins, so the rest of the reasoning or the text before it must go out first. False: blocked.
  bool YieldTo(const OpenText& next, const EventTexts& event, std::string& out, Report& report);
  bool IsFinished(uint64_t id) const { return finished_.size() == kFinishedMax || finished_.contains(id); }

 private:
  void NoteFinished(const OpenText& text);

  const Checks& checks_;
  EventQueue& queue_;
  const bool strict_;
  std::vector<std::unique_ptr<OpenText>> open_;
  std::set<uint64_t> finished_;
  std::vector<Label> displaced_;  // of unfinished texts; at most kOpenMax
};

}  // namespace aurora::guard
