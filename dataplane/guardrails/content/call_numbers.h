// CallNumbers: decides where each call of a stream of Chat Completions begins, before guardrails and a translation read
// it. It gives each call an index of its own, and removes the other ids that some servers send with later pieces.
// Thread: one at a time. Bounds: kCallsMax calls.
// Always: afterwards the index alone tells calls apart, so a guardrail that empties a piece cannot change its call.
#pragma once

#include <cstdint>
#include <map>

#include "dataplane/guardrails/content/edits.h"

namespace aurora::guard {

class CallNumbers {
 public:
  static constexpr int64_t kCallsMax = 16384;

  // False: the stream has too many calls.
  bool Assign(dialect::Json event, dialect::JsonEdits& edits);

 private:
  struct Call {
    int64_t number = 0;
    uint64_t id = 0;  // a hash; 0: none
    bool named = false;
  };

  void AssignPiece(dialect::Json piece, uint32_t position, dialect::JsonEdits& edits);

  std::map<uint32_t, Call> latest_;  // by the server's index
  int64_t next_ = 0;
};

}  // namespace aurora::guard
