// Use: what one request has to do with the response cache. Either an answer was found, or the provider's is copied and
// kept.
// What is kept is what the client got, after all guardrails. They need not run again, because only requests that obey
// the same guardrails find it (request.h). So a judge is paid once.
// Thread: one loop. Memory: a copy of the answer, at most Rules::answer_bytes_max.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/cache/answers.h"
#include "dataplane/cache/request.h"
#include "dataplane/http/response_writer/answer_writer.h"

namespace aurora::cache {

class Use {
 public:
  // Null: answers to such a request are neither kept nor given out. If its caller wants only a kept answer, none is
  // found.
  static std::unique_ptr<Use> Begin(Answers& answers, const Question& question, Instant now, crypto::Sha256& sha256);

  // Null: none was found.
  const Answer* found() const { return found_.get(); }
  // The caller does not want an answer of the provider.
  bool only_cached() const { return control_.only_cached; }
  // `lines` and the headers that tell of the cache. Valid as long as this object.
  std::string_view AddTo(std::string_view lines, Instant now);

  // The answer that may be kept begins. Its body is copied from now on; `type` is its Content-Type.
  void Copy(std::string_view type, answer::AnswerWriter& writer);
  // It has ended well. `type` "": as above.
  void Keep(const routes::RouteInfo& route, bool events, std::string_view type, std::string_view lines, Instant now);

 private:
  Use(Answers& answers, const Key& key, const Control& control) : answers_(answers), key_(key), control_(control) {}

  Answers& answers_;
  const Key key_;
  const Control control_;
  std::shared_ptr<const Answer> found_;
  std::string lines_;
  std::string type_;
  answer::Copy copy_;
  bool copies_ = false;
};

}  // namespace aurora::cache
