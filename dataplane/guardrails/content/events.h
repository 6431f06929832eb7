// ReadEvent: says which texts an event of a stream continues, and which it ends.
// Thread: pure. Lifetime: as dataplane/base/json/json.h.
// Always: the members beside those that a protocol defines are read too, as whole texts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/items.h"
#include "dataplane/guardrails/content/texts.h"

namespace aurora::guard {

inline constexpr uint64_t kEverything = 0;

struct EventTexts {
  struct Part {
    Text text;
    uint64_t group = 0;  // texts that end together
    bool last = false;   // the text ends with this event
    uint64_t item = 0;   // of Responses, if the group is only a part of it
  };
  std::vector<Part> parts;
  std::vector<Part> beginnings;  // whole texts to which a client may append the later parts of their group
  std::vector<uint64_t> ended;   // groups or single texts that have ended; kEverything = all
  bool final = false;            // the ended texts may not continue; otherwise a new block may take their place
  bool in_turn = false;          // no event ends a text when the next one of its group begins
  bool unknown = false;          // it is of no known protocol, so a text that looks whole may be a part
  std::string_view error;        // the JSON of an error that the event reports

  std::optional<Items::Address> address;  // of a delta of Responses or Realtime
  Label label;                            // of the same
  bool adds_item = false;                 // so an address may now lead to another item
};

// `frame`: the type of Amazon's frame that holds the event; "" = it is a server-sent event. `texts` receives what is no
// part of a longer text. `items`: those of the stream so far.
void ReadEvent(dialect::Json event, std::string_view frame, Items& items, EventTexts& out, Texts& texts);

// Where the texts of one event begin.
class TextPlaces {
 public:
  TextPlaces(const EventTexts& event, const Texts& whole);
  bool AnyIn(std::string_view bytes) const;

 private:
  std::vector<const char*> sorted_;
};

// Splits an event that holds only the text at `content` around that text: `front`, another text and `back` are together
// the JSON of an event that continues it. No guardrail sees these two, so they repeat none of `texts`. False: they
// would have to, because the name of a member on the way is one.
bool WriteFrame(dialect::Json event, std::string_view content, const TextPlaces& texts, std::string& front,
                std::string& back);

// Where a text stands in an event of any protocol.
struct Position {
  uint64_t path = 0;   // of the names of members
  int64_t index = -1;  // the innermost member of that name on the path
};
Position PositionOf(dialect::Json event, std::string_view content);

}  // namespace aurora::guard
