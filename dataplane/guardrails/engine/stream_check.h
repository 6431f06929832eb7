// StreamCheck: checks the texts of an answer that comes event by event, in the protocols of all clients.
// What may still become a find is kept back, and goes out with a later event. If its text ends before, it goes out in
// an event of its own, in front of the event that ends the text. Thread: one at a time. Bounds: kHeldMax for each text,
// and those of OpenTexts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/guardrails/content/call_numbers.h"
#include "dataplane/guardrails/content/edits.h"
#include "dataplane/guardrails/content/indexes.h"
#include "dataplane/guardrails/content/items.h"
#include "dataplane/guardrails/content/texts.h"
#include "dataplane/guardrails/engine/open_texts.h"
#include "dataplane/guardrails/engine/plain_chat.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/repeats.h"
#include "dataplane/guardrails/engine/unchecked.h"
#include "dataplane/http/payload/delta_shape.h"

namespace aurora::guard {

// Memory that the checks of one loop share.
struct Workspace {
  dialect::JsonTree json;
  Texts texts;
  std::string plain;
  std::string checked;
  std::function<bool()> cancelled;  // may be empty. True: the result will not be used, so the check may stop
  size_t bytes_to_poll = 0;

  bool stopped() const { return cancelled && cancelled(); }
  // The same for one of many steps, which reads `bytes`. `cancelled` reads the clock, so small steps share one call.
  bool StopsAt(size_t bytes) {
    constexpr size_t kPollBytes = 8192;
    constexpr size_t kStepBytes = 128;  // what a step costs besides its bytes
    if (bytes + kStepBytes < bytes_to_poll) {
      bytes_to_poll -= bytes + kStepBytes;
      return false;
    }
    bytes_to_poll = stopped() ? 0 : kPollBytes;
    return bytes_to_poll == 0;
  }
};

// The most memory that checking this much content needs: copies of the longest text for each stage, and the lists of
// values, texts and edits.
constexpr uint64_t WorkBytesFor(uint64_t content_bytes) {
  constexpr uint64_t kListBytesMax = uint64_t{192} << 20;
  return 6 * content_bytes + std::min(64 * content_bytes, kListBytesMax);
}

// Adds the text to `characters`, those of the texts before it. False: a length limit blocks it, as `report` says.
bool CheckLength(const Checks& checks, std::string_view plain, int64_t& characters, Report& report);
// The text without escapes or base64; `memory` holds it if that differs from its content.
std::string_view PlainOf(const Text& text, std::string& memory);

class StreamCheck {
 public:
  enum class Source : uint8_t {
    kStream,
    kDocument,  // the events lie in a text that has passed as a whole, so only data that are JSON are read
  };

  StreamCheck(const Plan& plan, Workspace& work, Source source = Source::kStream)
      : plan_(plan), work_(&work), source_(source) {}
  StreamCheck(const StreamCheck&) = delete;  // its members refer to each other
  void ExpectChoices(int64_t count) { indexes_.ExpectChoices(plan_.output.before_translation ? 0 : count); }
  // For a change of threads. Returns the workspace that was used so far.
  Workspace& Use(Workspace& work) { return *std::exchange(work_, &work); }

  // Takes one event, and appends what its client gets instead. False: blocked.
  bool Take(const steps::Event& event, std::string& out, Report& report);
  // The same without a look at the lines around the data.
  bool TakeData(std::string_view raw, std::string_view data, std::string& out, Report& report);
  // The stream has ended.
  bool End(std::string& out, Report& report);
  // The events before its first one have passed another check.
  void JoinLate() { begun_ = true; }
  // Only before a translation.
  bool has_other_texts() const { return plain_chat_.has_other_texts(); }
  size_t queued_bytes() const { return queue_.size(); }

 private:
  // What a text has held back of the current event.
  struct Shortfall {
    uint64_t text = 0;
    size_t bytes = 0;
    const char* end = nullptr;  // of its last string in that event
  };

  bool TakeEvent(const steps::Event& event, std::string& out, Report& report);
  void FillGaps(const OpenText& text, std::string_view content, size_t plain_bytes, bool ends);
  void AddGaps(std::string_view raw, size_t event_at, Edits* edits);
  bool TakeRepeated(std::string_view raw, std::string_view content, std::string& out, Report& report);
  bool TakeEmbedded(const steps::Event& event, std::string& out, Report& report);
  bool TakeCorrected(std::string_view raw, std::string_view data, std::string& out, Report& report);
  bool TakeParsed(std::string_view raw, std::string_view data, std::string_view frame, std::string& out,
                  Report& report);
  bool Irregular(Report& report) const { return Unreadable(plan_, true, cause::kIrregularStream, report); }
  bool IsReadable(dialect::Json event, const EventTexts& read);
  void LearnShape(std::string_view raw, const EventTexts& read);
  bool TakeUnread(std::string_view raw, std::string& out, Report& report) const;
  bool CheckPart(CurrentEvent& event, const EventTexts::Part& part, Edits& edits, std::string& out, Report& report);
  bool CheckParts(CurrentEvent& event, Edits& edits, std::string& out, Report& report);
  bool HidesQuote(std::string_view quote, const Report& report);
  bool CheckWholeTexts(const CurrentEvent& event, Edits& edits, Report& report);
  bool CheckWholeText(const Text& text, bool counts, Edits& edits, Report& report);

  const Plan& plan_;
  Workspace* work_;
  const Source source_;
  Items items_;
  Indexes indexes_;
  CallNumbers calls_;  // before a translation, where `indexes_` leaves choices alone
  EventQueue queue_;
  bool queues_ = false;  // all output passes `queue_`
  bool mixed_ = false;   // the current event has more than one text, or something that a translation puts behind it
  std::vector<Shortfall> shortfalls_;  // of the current event
  PlainChat plain_chat_;
  OpenTexts texts_{plan_.output, source_ == Source::kStream, queue_};
  EventSeams seams_;
  Beginnings beginnings_;
  Repeats repeats_;
  Seam quotes_;
  bool begun_ = false;
  int64_t characters_ = 0;
  int64_t whole_characters_ = 0;   // of the current event alone, because later events may repeat them
  llm::DeltaShape shape_;          // of the latest event, if it only continued a text
  OpenText* continued_ = nullptr;  // that text
};

}  // namespace aurora::guard
