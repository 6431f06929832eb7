// RemoteCheck: has the texts of one request or response checked by the server of one guardrail. It reports what that
// server has found, and knows nothing of what is done about it. Thread: one at a time, which may change between calls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/filter/call.h"
#include "dataplane/guardrails/engine/guardrail.h"

namespace aurora::guard {

struct RemoteResult {
  struct Span {
    size_t begin = 0;  // in bytes
    size_t end = 0;
    std::string rule;  // "person"
  };
  // It has exactly one of `rule`, `spans` and `replacement`.
  struct OfText {
    size_t text = 0;
    std::string rule;         // the text offends as a whole
    std::vector<Span> spans;  // in order and without overlap
    std::optional<std::string> replacement;
  };

  std::vector<OfText> texts;
  bool blocked = false;      // the texts offend together, and the server does not say which
  std::string message;       // of the server, for the client
  std::string problem;       // why some text was not checked, without any of its content; "": all were
  bool unavailable = false;  // the problem may be gone at the next attempt
};

class RemoteCheck {
 public:
  struct Subject {
    bool output = false;
    std::string_view user_path;
    std::string_view tenant;  // "": no result is remembered
  };

  // The most text that this guardrail checks in one request or response.
  static size_t BytesMax(const Guardrail& guardrail);
  // `texts`: distinct, in the order of the content, and only of Guardrail::roles. All arguments outlive the result.
  static std::unique_ptr<RemoteCheck> Begin(const Guardrail& guardrail, const Subject& subject,
                                            std::span<const std::string> texts, const model::Catalog& catalog);
  virtual ~RemoteCheck() = default;

  // The next question, which owns what it reads. Nothing: the result is complete.
  virtual std::optional<steps::Question> Ask() = 0;
  virtual void OnReply(int status, std::string_view body) = 0;
  virtual RemoteResult TakeResult() = 0;
};

}  // namespace aurora::guard
