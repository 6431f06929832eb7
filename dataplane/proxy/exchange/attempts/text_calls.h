// TextCalls: the calls of one attempt at an embeddings request that is too large for a single one. Their responses are
// then treated as one. Thread: one loop. Pure. Bounds: at_once() calls run at a time.
// Errors: after the first one no call begins. Those that run are awaited, because the provider bills them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "dataplane/filter/step.h"
#include "dataplane/routing/retries/retry.h"
#include "dataplane/translate/translator/embedding_jobs.h"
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
    memory::SharedBytes body = {};
  };

  // `timeout` applies to each call. `parts` may have the vectors of an earlier attempt.
  TextCalls(const model::Provider& provider, Duration timeout, translation::Translation& texts,
            std::shared_ptr<dialect::EmbeddingParts> parts, Render render)
      : provider_(provider), timeout_(timeout), texts_(texts), parts_(std::move(parts)), render_(std::move(render)) {}

  size_t at_once() const override;
  bool Next(steps::Call& call) override;
  std::shared_ptr<steps::Job> Prepare(size_t id, const Reply& reply) override;
  bool OnReply(size_t id, const Reply& reply) override;
  size_t freed_bytes() const override { return freed_bytes_; }
  bool added_vectors() const { return added_vectors_; }
  // Is called after the last reply. `model` is the name that the client has used. If it returns a job, that must
  // run before Join.
  std::shared_ptr<steps::Job> PrepareJoin(std::string_view model);
  const Joined& Join();

 private:
  void OnVectors(size_t id, const Reply& reply);
  void Fail(AttemptFailure failure, std::string_view problem);

  const model::Provider& provider_;
  const Duration timeout_;
  translation::Translation& texts_;
  const std::shared_ptr<dialect::EmbeddingParts> parts_;
  const Render render_;
  std::map<size_t, std::string> running_;
  std::map<size_t, std::shared_ptr<translation::EmbeddingPartJob>> jobs_;
  std::shared_ptr<translation::JoinEmbeddingsJob> join_;
  std::unique_ptr<http::KeptHead> head_;  // It is that of the first error, or else of the first response.
  std::string problem_;                   // It is the body of that error, or the detail of `failure_`.
  Joined joined_;
  AttemptFailure failure_ = AttemptFailure::kNone;
  size_t next_ = 0;
  size_t freed_bytes_ = 0;
  bool failed_ = false;
  bool added_vectors_ = false;
};

}  // namespace aurora::exchange
