// Stage: one check of a text that arrives in parts. It lets the text through, changes it, or blocks it, and keeps back
// only the end that more text may turn into a find.
// Thread: a stage is immutable and shared by all loops; a Flow belongs to one text. Bounds: kHeldMax bytes are kept
// back for one text.
// Always: what a stage lets through does not depend on how the text was cut into parts.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/content/texts.h"
#include "dataplane/guardrails/content/unescaper.h"
#include "dataplane/guardrails/engine/findings.h"
#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/guardrails/engine/originals.h"

namespace aurora::guard {

inline constexpr size_t kHeldMax = size_t{256} * 1024;

// The end of a text that is being searched.
struct Window {
  std::string text;      // bytes that were let through already, then those that are kept back
  size_t context = 0;    // how many of them were let through; they decide whether a word begins here
  size_t look_from = 0;  // the kept text is searched again once it has this size
};

// What a stage remembers of one text.
struct Flow : Window {
  Originals* originals = nullptr;        // those of the request
  Findings* findings = nullptr;          // gets what the stage redacts
  std::string_view name;                 // of the member that the whole text is the value of; "": none
  bool json = false;                     // the text is JSON itself: the arguments of a tool call
  TextLength passed;                     // of what a Restorer has read and no longer holds
  std::unique_ptr<Unescaper> unescaper;  // null: not needed so far
  std::unique_ptr<Window> decoded;       // for a stage that searches both forms; null while they are equal
};

// A complete text. It is decoded once for all stages.
class WholeText {
 public:
  WholeText(std::string_view text, const Traits& traits)
      : text_(text), traits_(traits), has_backslash_(text.find('\\') != std::string_view::npos) {}

  std::string_view raw() const { return text_; }
  const Traits& traits() const { return traits_; }
  // As Unescaper::Decoded.
  std::string_view Decoded(bool json) {
    std::optional<std::string>& decoded = decoded_[json ? 1 : 0];
    if (has_backslash_ && !decoded.has_value()) {
      decoded = Unescaper::Decoded(text_, json);
    }
    return decoded.has_value() ? *decoded : text_;
  }
  bool HasEscapes() { return has_backslash_ && Decoded(false) != text_; }

 private:
  const std::string_view text_;
  const Traits traits_;
  const bool has_backslash_;
  std::array<std::optional<std::string>, 2> decoded_;
};

enum class Result : uint8_t {
  kPassed,
  kChanged,
  kBlocked,
  kFailed,  // the text could not be checked
};

struct Finding {
  Result result = Result::kPassed;
  const Guardrail* by = nullptr;  // with kBlocked and kFailed
  bool restored = false;          // with kChanged: nothing was hidden
  std::string_view rule = {};     // with kBlocked
};

// Where a stage has found a secret or personal data. The views are valid as long as the stage.
struct ValueSpan {
  size_t begin = 0;
  size_t end = 0;
  const Guardrail* by = nullptr;
  std::string_view rule = {};
  std::string_view entity = {};  // names the placeholder
};

// The entity of a value that was found by a rule without one.
inline constexpr std::string_view kUnnamedEntity = "redacted";

class Stage {
 public:
  static constexpr size_t kUndecided = std::string_view::npos;

  virtual ~Stage() = default;
  // Texts that the stage does not see.
  virtual bool Spares(const Traits&) const { return false; }
  // True: Push would let this text through unchanged, in any request. It copies nothing.
  virtual bool Passes(WholeText&) const { return false; }
  // True: Push would find something in this value if it knew the name of its member.
  virtual bool FindsByName(std::string_view /*name*/, std::string_view /*value*/) const { return false; }
  // Appends what it finds in a complete, decoded text, whatever its action is. `name`: as in Flow.
  virtual void FindValues(std::string_view /*name*/, std::string_view /*text*/, std::vector<ValueSpan>& /*out*/) const {
  }
  // `text` is the end so far of a text in parts, has no backslash, and has passed up to `from`. Returns the position up
  // to which Push would let it through unchanged, whatever follows; kUndecided: only Push can tell.
  virtual size_t Releases(std::string_view /*text*/, size_t /*from*/) const { return kUndecided; }
  // Takes the next part of a text, and appends to `out` what may go on. `last`: the text ends here.
  virtual Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const = 0;
};

}  // namespace aurora::guard
