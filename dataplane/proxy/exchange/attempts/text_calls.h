// TextCalls: one request to the provider for each text of an embeddings request, for models that take one at a time.
// Their responses are then treated as one. Thread: one loop. Pure. Bounds: 1 MiB for each response.
// Errors: the first one ends the other calls.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/step.h"
#include "dataplane/routing/retries/retry.h"
#include "dataplane/translate/translator/translation.h"
#include "shared/http/kept_head.h"

namespace aurora::exchange {

class TextCalls final : public steps::Calls {
 public:
  using Render = std::function<std::string_view(std::string_view body)>;  // returns the whole request

  // All calls as one response, or why there is none.
  struct Joined {
    AttemptFailure failure = AttemptFailure::kNone;
    std::string_view detail = {};
    http::Head head = {};  // refers to this object
    std::string body = {};
  };

  TextCalls(const model::Provider& provider, translation::Translation& texts, Render render)
      : provider_(provider), texts_(texts), render_(std::move(render)), requests_(1 + texts.more().size()) {}

  bool Next(steps::Call& call) override;
  bool OnReply(size_t id, const Reply& reply) override;
  // After the last reply.
  Joined Join();

 private:
  const model::Provider& provider_;
  translation::Translation& texts_;
  const Render render_;
  std::vector<std::string> requests_;               // those that run
  std::vector<std::string> responses_ = requests_;  // in the order of the texts; with failed_, the error is first
  std::unique_ptr<http::KeptHead> head_;  // of the first response or of the error; null: a call got no response
  std::string problem_;                   // why it got none
  size_t next_ = 0;
  bool connected_ = false;
  bool failed_ = false;
};

}  // namespace aurora::exchange
