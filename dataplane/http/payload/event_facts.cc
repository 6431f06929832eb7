#include "dataplane/http/payload/event_facts.h"

#include <algorithm>
#include <charconv>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/text_find.h"
#include "dataplane/http/payload/token_estimate.h"
#include "shared/base/short_text.h"

namespace aurora::llm {
namespace {

[[gnu::always_inline]] inline bool IsAnyOf(std::string_view text, auto... names) {
  return (EqualShort(text, names) || ...);
}

// Visits each member of one JSON object once, and knows only as much of its place as the facts need.
class FactReader {
 public:
  FactReader(std::string_view json, EventFacts& facts) : json_(json), end_(json.data() + json.size()), facts_(facts) {}

  void Read() {
    for (const char* at = json_.data(); at != nullptr && at != end_;) {
      const char c = *at++;
      if (c == '"') {
        at = ReadMember(at);
      } else if (c == '{' || (c == '[' && depth_ > 0)) {  // Google wraps some documents in an array
        ++depth_;
      } else if (c == '}' || c == ']') {
        Close();
      }
    }
    if (list_kind_ == StreamKind::kCandidates || (list_kind_ == StreamKind::kChoices && streams_choices_)) {
      facts_.kind = list_kind_;
    }
  }

 private:
  static constexpr int kErrorsMax = 16;
  // The members of the top level that have facts directly inside them.
  enum class Parent : uint8_t { kOther, kResponse, kMessage, kDetails };
  struct Member {
    std::string_view name;
    const char* value;
    std::string_view text;  // "" unless the value is a string
  };
  struct Choice {
    unsigned index = 0;
    std::string_view error = {};
    bool ended = false;
    bool failed = false;
  };

  // `at` follows the opening quote of a string. Returns where reading goes on; null: the text is cut.
  const char* ReadMember(const char* at) {
    const char* const quote = ReadToQuote(at, end_);
    const char* const colon = quote == nullptr ? end_ : SkipJsonSpace(quote + 1, end_);
    if (colon == end_ || *colon != ':') {
      return colon;
    }
    Member member{{at, quote}, SkipJsonSpace(colon + 1, end_), {}};
    at = member.value;
    if (at == end_) {
      return nullptr;
    }
    if (*at == '"') {
      if (at = ReadToQuote(at + 1, end_); at == nullptr) {
        return nullptr;
      }
      member.text = {member.value + 1, at++};
      facts_.quarters += IsOutputMember(member.name) ? TextQuarters(member.text) : 0;
    } else if (*at == '{' && IsAnyOf(member.name, "usage", "usageMetadata")) {
      facts_.has_usage = true;
    }
    if (depth_ == 1) {
      OnTopLevel(member);
    } else if (depth_ == choice_depth_) {
      OnChoice(member);
    } else if (depth_ == 2 && parent_ != Parent::kOther) {
      OnSecondLevel(member);
    }
    return at;
  }

  void OnTopLevel(const Member& member) {
    parent_ = Parent::kOther;
    if (EqualShort(member.name, "type")) {
      facts_.type = member.text;
    } else if (EqualShort(member.name, "event_type")) {  // Google's interactions
      facts_.type = facts_.type.empty() ? member.text : facts_.type;
    } else if (EqualShort(member.name, "object")) {
      streams_choices_ = streams_choices_ || EqualShort(member.text, "text_completion");
      facts_.error = facts_.error.empty() && EqualShort(member.text, "error") ? json_ : facts_.error;
    } else if (IsAnyOf(member.name, "delta", "details", "promptFeedback")) {
      parent_ = Parent::kDetails;
    } else if (IsAnyOf(member.name, "response", "message", "interaction")) {
      parent_ = member.name.front() == 'r' ? Parent::kResponse : Parent::kMessage;
    } else {
      OnResponse(member);
    }
  }

  void OnSecondLevel(const Member& member) {
    if (parent_ == Parent::kResponse) {
      OnResponse(member);
    } else if (parent_ == Parent::kDetails && EqualShort(member.name, "error")) {  // Cohere
      facts_.error = ErrorAt(member.value, facts_.error);
    } else if (parent_ == Parent::kDetails || !OnName(member)) {
      OnReason(member);
    }
  }

  // A member of the response, which is the event itself or its member `response`.
  void OnResponse(const Member& member) {
    if (*member.value == '[' && IsAnyOf(member.name, "choices", "candidates")) {
      list_kind_ = EqualShort(member.name, "choices") ? StreamKind::kChoices : StreamKind::kCandidates;
      choice_depth_ = depth_ + 2;
    } else if (EqualShort(member.name, "error")) {
      facts_.error = ErrorAt(member.value, facts_.error);
    } else if (!OnName(member)) {
      OnReason(member);
    }
  }

  bool OnName(const Member& member) {
    if (IsAnyOf(member.name, "id", "responseId")) {
      facts_.id = member.text;
    } else if (IsAnyOf(member.name, "model", "modelVersion")) {
      facts_.model = member.text;
    } else {
      return false;
    }
    return true;
  }

  // Returns whether it is a finish reason. Beside that, vLLM has the stop sequence in `stop_reason`.
  bool OnReason(const Member& member) {
    if (member.text.empty()) {
      return false;
    }
    const bool finishes = IsAnyOf(member.name, "finish_reason", "finishReason");
    if (finishes || (facts_.stop_reason.empty() && IsAnyOf(member.name, "stop_reason", "stopReason"))) {
      facts_.stop_reason = member.text;
    }
    facts_.blocked = facts_.blocked || EqualShort(member.name, "blockReason");
    facts_.has_finish_reason = facts_.has_finish_reason || finishes || facts_.blocked;
    return finishes;
  }

  void OnChoice(const Member& member) {
    if (EqualShort(member.name, "index")) {
      std::from_chars(member.value, end_, choice_.index);
    } else if (EqualShort(member.name, "delta")) {
      streams_choices_ = true;
    } else if (EqualShort(member.name, "error")) {
      choice_.error = ErrorAt(member.value, {});
    } else if (OnReason(member)) {
      choice_.ended = true;
      choice_.failed = member.text == "error";  // OpenRouter, Mistral
    }
  }

  void Close() {
    if (depth_ == choice_depth_) {
      const auto bit = static_cast<uint8_t>(1U << choice_.index % 8);
      facts_.choices |= bit;
      facts_.ended_choices |= choice_.ended ? bit : uint8_t{0};
      if (choice_.failed && facts_.error.empty()) {
        facts_.error = choice_.error.empty() ? "{}" : choice_.error;
      }
      choice_ = {};
    } else if (depth_ + 1 == choice_depth_) {
      choice_depth_ = -1;
    }
    depth_ = std::max(depth_ - 1, 0);
  }

  std::string_view ErrorAt(const char* value, std::string_view otherwise) {
    if (++errors_ > kErrorsMax) {  // each search may reach the end of a malformed event
      return otherwise;
    }
    constexpr size_t kCutErrorBytes = 256;
    scan::Skipped skipped;
    const std::string_view rest(value, end_);
    const size_t size = *value == '"' || *value == '{' ? scan::SkipJsonValue(rest, 0, skipped) : 0;
    const std::string_view error = rest.substr(0, size == scan::kNone ? kCutErrorBytes : size);
    return HoldsError(error) ? error : otherwise;
  }

  const std::string_view json_;
  const char* const end_;
  EventFacts& facts_;
  int depth_ = 0;
  int errors_ = 0;
  int choice_depth_ = -1;  // of the members of a choice, while their list is being read
  Parent parent_ = Parent::kOther;
  Choice choice_;
  StreamKind list_kind_ = StreamKind::kUnknown;
  bool streams_choices_ = false;  // they are not those of a whole response
};

// `type` is the event's name or the type of its data.
void ReadType(std::string_view type, const SseEvent& event, EventFacts& facts) {
  if (type.ends_with("_delta")) [[likely]] {
    return;
  }
  const auto begins = [type](auto... prefixes) { return (type.starts_with(prefixes) || ...); };
  if (IsAnyOf(type, "message_start", "message-start", "messageStart", "messageStop", "interaction.created") ||
      begins("response.", "transcript.text.", "speech.audio.", "image_generation.", "image_edit.")) {
    facts.kind = StreamKind::kTyped;
  }
  facts.last =
      facts.last || (event.frame && type == "metadata") ||
      IsAnyOf(type, "message_stop", "message-end", "response.completed", "response.incomplete", "response.failed");
  facts.closes = facts.closes || IsAnyOf(type, "messageStop", "transcript.text.done", "speech.audio.done",
                                         "image_generation.completed", "image_edit.completed", "interaction.completed");
  if (EqualShort(type, "interaction.status_update")) {  // It may be the end, as when the interaction is cancelled.
    facts.closes = !scan::Contains(event.data, "\"in_progress\"") && !scan::Contains(event.data, "\"queued\"");
  }
  if (facts.error.empty() && (event.exception || IsAnyOf(type, "error", "response.failed"))) {
    facts.error = event.data.empty() ? "{}" : event.data;
  }
  if (type.ends_with(".done")) {
    facts.quarters = 0;  // the Responses API repeats what its deltas have delivered
  }
}

}  // namespace

bool HoldsError(std::string_view value) {
  if (!value.starts_with('{')) {
    return value.starts_with('"') && value.size() > 2;
  }
  for (size_t colon = value.find(':'); colon != std::string_view::npos; colon = value.find(':', colon + 1)) {
    const std::string_view member = value.substr(std::min(value.find_first_not_of(" \t\r\n", colon + 1), value.size()));
    if (!member.starts_with("\"\"") && !member.starts_with("null") && !member.starts_with('0')) {
      return true;
    }
  }
  return false;
}

[[gnu::flatten]] EventFacts ReadFacts(const SseEvent& event) {
  EventFacts facts{.kind = event.has_data || event.frame ? StreamKind::kUnknown : StreamKind::kEmpty,
                   .last = event.data.starts_with("[DONE]")};
  FactReader(event.data, facts).Read();
  if (!facts.type.empty()) {
    ReadType(facts.type, event, facts);
  }
  if (!event.event.empty() && !EqualShort(event.event, facts.type)) {
    ReadType(event.event, event, facts);
    facts.type = facts.type.empty() ? event.event : facts.type;
    facts.has_usage = facts.has_usage || (EqualShort(event.event, "chunk") && event.frame);  // Base64 may hide it.
  }
  facts.closes = facts.closes || facts.last;
  facts.quarters = facts.quarters == 0 ? 0 : std::max(facts.quarters, kQuartersPerToken);
  return facts;
}

}  // namespace aurora::llm
