// Envelopes for the signatures of thinking. A provider accepts a signature only if it made it itself, and a client of
// another protocol returns the signature without knowing whose it is. So the gateway writes the provider's name beside
// it, and needs no memory of its own.
// Format: base64 of "aurora-1\n", the provider, "\n", "h" or "r" (hidden or readable), "\n", the signature, "\n", the
// text, and line feeds up to a multiple of three bytes. The parts are contents of JSON strings, which hold no line
// feed. Envelopes have no padding, so several in a row are one valid base64 text, which every protocol's field takes.
// Thread: pure. Errors: text that is no envelope is the signature of a provider that the client reached directly.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

// Every envelope starts with these bytes.
inline constexpr std::string_view kEnvelopeStart = "YXVyb3JhLTEK";

// The maker of a signature that Google gave to a client of another protocol directly.
inline constexpr std::string_view kGoogleMaker = "google:";

// `text` may be empty if the client's protocol returns the text itself.
std::string WrapThinking(std::string_view provider, std::string_view signature, bool hidden, std::string_view text);

// Adds the thinking that a client returns as blocks of the latest message. `field` holds envelopes or a signature of
// `maker`; `text` is the thinking as the client returns it.
void ReadThinking(std::string_view field, std::string_view text, std::string_view maker, memory::Arena& arena,
                  Request& request);

// Keeps the thinking of an answer until the next block, for protocols that have no place for a signature of its own.
// Bounds: kMax bytes of text and as many of envelopes. Longer thinking is not returned to its provider.
class KeptThinking {
 public:
  static constexpr size_t kMax = 1u << 20;

  // Requires: the event belongs to thinking.
  void See(std::string_view provider, const Event& event);
  // The envelopes since the last call.
  std::string Take() { return std::exchange(envelopes_, {}); }
  bool empty() const { return envelopes_.empty(); }

 private:
  std::string text_;
  std::string envelopes_;
};

}  // namespace aurora::dialect
