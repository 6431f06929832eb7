// StreamCheck: checks the texts of an answer that comes event by event, in the protocols of all clients.
// What may still become a find is kept back, and goes out with a later event. If its text ends before, it goes out in
// an event of its own, in front of the event that ends the text. Thread: one at a time. Bounds: kHeldMax for each text,
// kPartsMax texts at a time, and kFinishedMax that have finished.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/guardrails/content/edits.h"
#include "dataplane/guardrails/content/items.h"
#include "dataplane/guardrails/content/texts.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/stream_filter.h"
#include "dataplane/http/payload/delta_shape.h"
#include "shared/crypto/sha256.h"

namespace aurora::guard {

struct EventTexts;

// Memory that the checks of one loop share.
struct Workspace {
  dialect::JsonTree json;
  Texts texts;
  std::string plain;
  std::string checked;
  crypto::Sha256 sha256;
  std::function<bool()> cancelled;  // may be empty. True: the result will not be used, so the check may stop

  bool stopped() const { return cancelled && cancelled(); }
};

// The most memory that checking this much content needs: copies of the longest text for each stage, and the lists of
// values, texts and edits.
constexpr uint64_t WorkBytesFor(uint64_t content_bytes) {
  constexpr uint64_t kListBytesMax = uint64_t{192} << 20;
  return 6 * content_bytes + std::min(64 * content_bytes, kListBytesMax);
}

// Adds the text to `characters`, those of the texts before it. False: a length limit blocks it, as `report` says.
bool CheckLength(const Checks& checks, std::string_view plain, int64_t& characters, Report& report);
// Reports that a text of this direction cannot be read. False: a guardrail blocks such texts.
bool Unreadable(const Plan& plan, bool output, Report& report);
// The text without escapes or base64; `memory` holds it if that differs from its content.
std::string_view PlainOf(const Text& text, std::string& memory);

class StreamCheck {
 public:
  static constexpr size_t kPartsMax = 256;
  static constexpr size_t kFinishedMax = 16384;

  enum class Source : uint8_t {
    kStream,
    kDocument,  // the events lie in a text that has passed as a whole, so only data that are JSON are read
  };

  StreamCheck(const Plan& plan, Workspace& work, Source source = Source::kStream)
      : plan_(plan), work_(&work), source_(source) {}
  // For a change of threads. Returns the workspace that was used so far.
  Workspace& Use(Workspace& work) { return *std::exchange(work_, &work); }

  // Takes one event, and appends what its client gets instead. False: blocked.
  bool Take(const steps::Event& event, std::string& out, Report& report);
  // The same without a look at the lines around the data.
  bool TakeData(std::string_view raw, std::string_view data, std::string& out, Report& report);
  // The stream has ended.
  bool End(std::string& out, Report& report);

 private:
  // What stands around the data of an event: the lines of a server-sent event, or Amazon's frame.
  struct Envelope {
    Envelope(std::string_view raw, std::string_view data);
    void AppendEdited(std::string_view raw, std::string_view data, Edits& edits, std::string& out) const;
    // Must be called when `out` holds from `begin` on what stands before the data, and the data.
    void Close(size_t begin, std::string& out) const;

    bool frame;
    std::string before;
  };
  // A text that arrives in parts.
  struct Part {
    bool EndsWith(uint64_t ended) const;

    uint64_t id;
    uint64_t group;  // texts that end together
    StreamFilter filter;
    Envelope envelope;
    std::string front;  // the data of an event of this text, up to the text and from there on
    std::string back;
    bool has_text = false;
  };

  struct Event;
  bool TakeRepeated(std::string_view raw, std::string_view content, std::string& out, Report& report);
  bool TakeEmbedded(const steps::Event& event, std::string& out, Report& report);
  void LearnShape(std::string_view raw, const EventTexts& read);
  bool TakeUnread(std::string_view raw, std::string& out, Report& report) const;
  bool Check(const Event& event, const Text& text, Edits& edits, Report& report);
  Part* PartOf(const Event& event, const Text& text);
  bool CheckPart(const Event& event, const Text& text, std::string_view plain, Report& report);
  bool IsFinished(uint64_t id) const;
  void NoteFinished(const Part& part);
  bool Finish(uint64_t group, bool final, std::string& out, Report& report);

  const Plan& plan_;
  Workspace* work_;
  const Source source_;
  Items items_;
  std::vector<std::unique_ptr<Part>> parts_;
  std::set<uint64_t> finished_;  // ids of the texts that may not continue
  size_t opened_ = 0;            // texts that the current event has begun and not ended
  int64_t characters_ = 0;
  int64_t whole_characters_ = 0;  // of the current event alone, because later events may repeat them
  llm::DeltaShape shape_;         // of the latest event, if it only continued a text
  Part* continued_ = nullptr;     // that text
};

}  // namespace aurora::guard
