// Observer: learns from the translation of a response what the client's protocol cannot show. Guardrails read the
// translated response, in which a file may be Markdown, one text may be two blocks, and an error is only its message.
// Thread: that of the translation. Texts and base64 are the contents of JSON strings, valid during the call.
// Always: it is called before the translation returns the bytes in question.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

struct Failure;

class Observer {
 public:
  virtual ~Observer() = default;

  // The plain text that the client gets instead of a generated file; none: it gets the file.
  virtual std::optional<std::string> OnFile(std::string_view media_type, std::string_view base64) = 0;
  // A stream without numbered blocks continues its text of this kind. `new_block`: the client gets it in a new block.
  virtual void OnText(BlockKind kind, std::string_view text, bool new_block) = 0;
  // The provider's protocol ends all such texts here.
  virtual void OnTextsEnd() = 0;
  // The body of a response with the status of an error.
  virtual void OnErrorBody(std::string_view body) = 0;
  // A stream fails before its first event, so the client gets this error without any filter.
  virtual void OnEarlyError(std::string_view data, Failure& failure) = 0;
};

}  // namespace aurora::dialect
