// The fields of requests that no writer needs to understand, and what becomes of each one at another protocol.
// To treat a new field differently, change its row in dataplane/translate/ir/fields.cc. A field without a row is
// dropped and named. Thread: constant data.
#pragma once

#include <array>
#include <string_view>

#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

// A cell of the table: the field's name at that protocol, or one of these.
inline constexpr std::string_view kDrop = "-";    // named in the list of dropped fields
inline constexpr std::string_view kRefuse = "!";  // status 400
inline constexpr std::string_view kSilent = "";   // the answer stays the same without it

struct FieldRule {
  std::string_view name;                        // at the client's protocol
  std::string_view unused;                      // a value that has no effect, beside null, false, "", [] and {}
  std::array<std::string_view, kProtocols> to;  // by Protocol
};

// Adds a member of the client's request to `request.plain`, unless it has no effect.
void ReadPlain(Json member, Request& request);
// Writes the plain fields that `to` knows, and refuses or drops the others. Newer Gemini models take no penalties.
void WritePlain(const Request& request, Protocol to, JsonWriter& writer, Losses& losses, bool penalties = true);

}  // namespace aurora::dialect
