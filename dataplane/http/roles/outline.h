// Outline: finds the pieces of a message or an event by what they are, in any protocol. table.cc has their names.
// A Role says how to treat a member that a reader meets; a Piece is what a reader looks for.
//
//   if (const Json call = Find(block, Piece::kCall)) {
//     const Json arguments = Find(call, Piece::kCallArguments);
//
// Thread: pure. Lifetime: results are views of the document.
#pragma once

#include <cstdint>

#include "dataplane/base/json/json.h"
#include "dataplane/http/roles/role.h"

namespace aurora::roles {

enum class Piece : uint8_t {
  kNone,

  // These are members of a request, a message or a block.
  kPrompt,  // It stands in place of a conversation.
  kType,
  kSpeaker,
  kMessage,
  kSummary,
  kBlocks,
  kPlainText,
  kRefusal,
  kThoughtFlag,

  // These belong to the calls of tools and their results.
  kCalls,
  kCall,
  kFunction,  // It holds the name and the arguments of a call.
  kToolName,
  kCallArguments,
  kCallId,
  kOwnId,  // It identifies a call that has no kCallId.
  kResult,
  kResultMark,  // It makes a whole message a result.
  kResultValue,
  kResultText,

  // These are members of a response or of an event.
  kChoices,
  kIndex,
  kOutput,
  kDelta,
  kMoreArguments,
  kStreamedCall,
  kItem,
  kResponse,
  kFinishDetails,
  kFinishReason,

  // These are values of a kType.
  kCallType,
  kResultType,
  kThoughtType,
  kMessageType,
  kTextDeltaType,
  kItemDoneType,
  kErrorType,

  // These are values of a kSpeaker.
  kModelSpeaker,
  kSystemSpeaker,

  kCount,
};

// Returns the member of `object` that is this piece, or null. Of several, the one that the tables name first counts.
dialect::Json Find(dialect::Json object, Piece piece);
// Returns the first member of `object` whose name always has one of the roles, or null.
dialect::Json FindRole(dialect::Json object, Roles roles);
// Returns true if `keyword` is a string that the tables list for this piece.
bool Means(dialect::Json keyword, Piece piece);

}  // namespace aurora::roles
