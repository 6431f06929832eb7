#include "dataplane/guardrails/content/call_numbers.h"

#include <algorithm>
#include <string>

#include "dataplane/guardrails/content/texts.h"
#include "dataplane/translate/ir/chat_call.h"

namespace aurora::guard {
namespace {

void WriteCallIndex(dialect::Json piece, const std::string& number, dialect::JsonEdits& edits) {
  bool found = false;
  for (const dialect::Json member : piece) {
    found = found || member.name() == "index";
    if (member.name() == "index" && member.raw() != number) {
      edits.Replace(member.raw(), number);
    }
  }
  if (!found) {
    edits.Replace(piece.raw().substr(0, 1), "{\"index\":" + number + ",");
  }
}

}  // namespace

void CallNumbers::AssignPiece(dialect::Json piece, uint32_t position, dialect::JsonEdits& edits) {
  constexpr int64_t kKeptIndexMax = 100;  // ordinary streams need no edit
  const dialect::ChatCall read = dialect::ReadChatCall(piece, position);
  const uint64_t id = read.id.text().empty() ? 0 : PlaceBelow(1, read.id.text());
  const auto [found, is_new] = latest_.try_emplace(read.key);
  Call& call = found->second;
  const bool other_id = call.named && id != 0 && id != call.id;
  const bool has_arguments = read.arguments.is_object() || !read.arguments.text().empty();
  if (is_new || (other_id && dialect::OtherIdBeginsCall(call.id != 0, !read.name.empty(), has_arguments))) {
    call = {.number = read.key > kKeptIndexMax ? next_ : std::max<int64_t>(read.key, next_)};
    next_ = call.number + 1;
  } else if (other_id) {
    edits.Replace(read.id.raw(), "\"\"");
  }
  if (!call.named) {
    call.id = call.id == 0 ? id : call.id;
    call.named = !read.name.empty();
  }
  WriteCallIndex(piece, std::to_string(call.number), edits);
}

bool CallNumbers::Assign(dialect::Json event, dialect::JsonEdits& edits) {
  for (const dialect::Json choice : event["choices"]) {
    const bool translated = choice["index"].Int().value_or(0) == 0;
    uint32_t position = 0;
    for (const dialect::Json piece : translated ? choice["delta"]["tool_calls"] : dialect::Json()) {
      if (next_ >= kCallsMax) {
        return false;
      }
      if (piece.is_object() && !piece.empty()) {
        AssignPiece(piece, position, edits);
      }
      ++position;
    }
  }
  return true;
}

}  // namespace aurora::guard
