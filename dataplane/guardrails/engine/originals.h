// Originals: the values that guardrails took out of a request, so that the response can get them back.
// Thread: one at a time. Always: equal values of a request have the same placeholder, so a conversation that grows
// keeps those that it has.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/guardrails/engine/shifts.h"
#include "dataplane/guardrails/pii/pii.h"

namespace aurora::guard {

// "[CREDIT_CARD]" for the entity "credit_card".
std::string PlainPlaceholder(std::string_view entity);

struct Original {
  std::string spelling;           // as it stood in its text, with the escapes that it had there
  std::string entity = {};        // "" for pii_redact
  const Guardrail* by = nullptr;  // null for pii_redact
  uint8_t escapes = 0;            // how often the spelling is escaped
  uint8_t quotes = 0;             // how many strings inside each other it fits into as it is
  uint8_t json_depth = 0;         // of the JSON strings around it
  int message = -1;               // the first one in which it was found; -1: it was found outside of the messages
  bool restored = false;

  // The spelling without that many levels of escapes.
  std::string Unescaped(int levels) const;
};

class Originals {
 public:
  using ByPlaceholder = std::map<std::string, Original, std::less<>>;

  static constexpr size_t kPlaceholderMax = 48;
  // A shorter value says nothing by itself, because it occurs inside of other words and numbers.
  static constexpr size_t kValueBytesMin = 6;
  // Further values of an entity are not restored, except for a few in each later message.
  static constexpr size_t kValuesMax = 16384;
  static constexpr std::string_view kSecret = "secret";
  // Further placeholders of a response stay, because a value can be far longer than its placeholder.
  static constexpr size_t kRestoredBytesMax = size_t{4} << 20;

  // What a hashed placeholder depends on besides its value. The views must outlive this object.
  struct Scope {
    std::string_view cluster_key;
    std::string_view key_id;
    std::string_view user_path;
    bool for_tool = false;  // the request goes to a tool, which needs the values that hashed placeholders would hide
  };
  void SetScope(const Scope& scope) { scope_ = scope; }
  // Another request has used the same numbers for other values, so pii_redact gets hashed placeholders too.
  void StopNumbering() { numbers_ = false; }

  // For pii_redact: "[EMAIL_1]". Valid as long as this object.
  std::string_view Replace(pii::Entity entity, std::string_view value);
  // "[EMAIL_3F9A1C2B7D4E]", which is the same in all requests of a scope.
  std::string Replace(Original original);
  // The same form for a value that is never restored. It is keyed by the API key's id, which no provider knows, because
  // a cluster has a key for placeholders only if some guardrail redacts.
  std::string PlaceholderInLabel(std::string_view entity, std::string_view value) const {
    return HashedPlaceholder(scope_.key_id, entity, value);
  }
  // For a placeholder in the response. Null: nothing was replaced by it, or kRestoredBytesMax is reached.
  const Original* Restore(std::string_view placeholder);
  // As pii::FindPii, for any occurrence of a value. The entity of the result has no meaning.
  pii::Pii Find(std::string_view text, size_t at, bool last) const;
  // The text with the placeholders instead of the values. It may have been cut off inside a value.
  std::string TakenOutOf(std::string_view text) const;
  // Appends every placeholder with its value. Different originals give different bytes.
  void AppendTo(std::string& out) const;

  bool Has(std::string_view spelling) const { return placeholders_.contains(spelling); }
  // Returns the values that Restore has returned for the first time since the last call, if they are to be remembered.
  std::vector<Original> TakeNewlyRestored() { return std::exchange(newly_restored_, {}); }
  bool has_newly_restored() const { return !newly_restored_.empty(); }
  // Of the hashed placeholders, such as "EMAIL".
  const std::vector<std::string>& labels() const { return labels_; }
  Shifts& shifts() { return shifts_; }

  const ByPlaceholder& all() const { return values_; }
  bool for_tool() const { return scope_.for_tool; }
  bool has_pii_redact() const { return !counts_.empty(); }
  // Whether some value is spelled differently in JSON.
  bool needs_escapes() const { return needs_escapes_; }
  // The memory that the values use, roughly.
  size_t bytes() const { return bytes_; }

 private:
  struct Quota {
    size_t values = 0;
    int message = -1;  // The latest one with a value, and how many it has.
    size_t in_message = 0;
  };

  bool TakeRoom(const Original& original);
  std::string HashedPlaceholder(std::string_view key, std::string_view entity, std::string_view value) const;
  std::string_view AddSpelling(std::string_view spelling, std::string_view placeholder);

  Scope scope_;
  bool numbers_ = true;
  bool needs_escapes_ = false;
  std::map<std::string, std::string, std::less<>> placeholders_;  // by each spelling that a response may have
  ByPlaceholder values_;
  std::map<pii::Entity, size_t> counts_;
  std::vector<bool> fronts_;  // by a hash of the first bytes of each value
  std::vector<std::string> labels_;
  std::vector<Quota> quotas_;  // for each label
  std::vector<Original> newly_restored_;
  Shifts shifts_;
  size_t bytes_ = 0;
  size_t restored_bytes_ = 0;
};

}  // namespace aurora::guard
