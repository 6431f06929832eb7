// Requests besides the one to the provider: for files that a request names by address, and for the texts of an
// embeddings request whose model takes one at a time.
#include <functional>
#include <utility>

#include "dataplane/proxy/exchange/state.h"
#include "dataplane/translate/file_fetch/fetch.h"
#include "shared/http/kept_head.h"

namespace aurora::exchange {
namespace {

// One request to the provider for each text.
class TextCalls final : public steps::Calls {
 public:
  static constexpr size_t kAnswerBytesMax = size_t{1} << 20;
  using Render = std::function<std::string_view(std::string_view body)>;  // the whole request

  TextCalls(const model::Provider& provider, const translation::Translation& texts, Render render)
      : provider_(provider), texts_(texts), render_(std::move(render)), answers(1 + texts.more().size()) {
    requests_.resize(answers.size());
  }

  bool Next(steps::Call& call) override {
    if (next_ == answers.size()) {
      return false;
    }
    requests_[next_] = render_(next_ == 0 ? texts_.body() : texts_.more()[next_ - 1]);
    call = {.server = &provider_,
            .request = requests_[next_],
            .answer_bytes_max = kAnswerBytesMax,
            .id = next_,
            .gated = true};
    ++next_;
    return true;
  }

  bool OnReply(size_t id, const Reply& reply) override {
    std::string().swap(requests_[id]);
    if (reply.head == nullptr) {
      problem = reply.problem;
      connected = reply.connected;
      head = nullptr;
      return false;
    }
    failed = reply.head->status >= 300;
    if (failed || head == nullptr) {
      head = std::make_unique<http::KeptHead>(*reply.head);
    }
    answers[id] = reply.body;
    if (failed) {
      std::swap(answers.front(), answers[id]);
    }
    return !failed;
  }

 private:
  const model::Provider& provider_;
  const translation::Translation& texts_;
  const Render render_;
  std::vector<std::string> requests_;  // those that run
  size_t next_ = 0;

 public:
  std::vector<std::string> answers;      // in the order of the texts; the first one is the error if `failed`
  std::unique_ptr<http::KeptHead> head;  // of the first answer, or of the error; null: no answer came to a request
  std::string problem;                   // why
  bool connected = false;
  bool failed = false;
};

}  // namespace

// The provider of this attempt takes only the bytes of files that the request names by address.
void Exchange::State::FetchFiles(Outbox& out) {
  const uint64_t most = ctx.options.body_bytes_max;
  attempt.calls = std::make_unique<files::Fetch>(
      request.files->list, files::Rules{.bytes_max = most - std::min<uint64_t>(most, request.body_size),
                                        .public_only = ctx.options.public_files_only});
  phase = Phase::kFetch;
  deadline = ctx.now + files::kTimeMax;
  out.calls = attempt.calls.get();
}

void Exchange::State::SendTexts(Outbox& out) {
  if (ctx.gate != nullptr && !PassGate(out)) [[unlikely]] {
    return;
  }
  steps.Add(*attempt.translation);
  attempt.calls = std::make_unique<TextCalls>(*attempt.provider, *attempt.translation,
                                              [this](std::string_view body) { return RenderText(body); });
  ++attempt.writes;
  attempt.written = ctx.now;
  phase = Phase::kCalls;
  deadline = ctx.now + attempt.provider->timeouts.first_byte;
  out.calls = attempt.calls.get();
}

void Exchange::State::OnCallsDone(Outbox& out) {
  const std::unique_ptr<steps::Calls> done = std::move(attempt.calls);
  if (phase == Phase::kFetch) {
    static_cast<files::Fetch&>(*done).GiveUp();
    ContinueAttempt(out);
  } else if (phase == Phase::kCalls) {
    OnTexts(*done, out);
  }
}

// From here on the answers, or the first error among them, are treated like one answer of the provider.
void Exchange::State::OnTexts(const steps::Calls& calls, Outbox& out) {
  const auto& texts = static_cast<const TextCalls&>(calls);
  if (texts.head == nullptr) {
    AttemptFailed(texts.connected ? AttemptFailure::kReset : AttemptFailure::kConnect, texts.problem, out);
    return;
  }
  http::Head head = texts.head->head();
  std::string joined;
  if (head.status / 100 == 3 || (!texts.failed && !attempt.translation->Join(texts.answers, joined))) {
    AttemptFailed(AttemptFailure::kBadResponse, "it gave no embeddings", out);
    return;
  }
  const std::string& body = texts.failed ? texts.answers.front() : joined;
  head.body = http::Head::Body::kLength;
  head.content_length = body.size();
  phase = Phase::kAwaitHead;
  OnResponseHead(head, out);
  OnResponseBody(body, out);
  OnResponseEnd(false, out);
}

}  // namespace aurora::exchange
