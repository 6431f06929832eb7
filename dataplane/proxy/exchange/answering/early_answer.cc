// Streams whose provider is silent for long: this node begins the answer itself and keeps the client with comments.
#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {

bool Exchange::State::TakesComments() const {
  return request.endpoint->keep_alive == routes::KeepAlive::kComments;
}

// Sends a comment, so that neither the client nor a proxy between gives up. If the provider has not answered yet, the
// client first gets the head of a stream.
void Exchange::State::KeepClientAlive(Outbox& out) {
  if (!answer.writer.begun()) {
    answer.early = true;
    answer.writer.BeginEvents(IdsNow(), AskerNow(), {}, *ctx.arena, out.client);
    request.close = request.close || !answer.writer.keeps_connection();
  }
  if (!answer.client_blocked && answer.writer.framing() != answer::Framing::kLength &&
      answer.reading != Reading::kLongEvent) {
    Emit(": keep-alive\n\n", out);
  }
}

// The provider answered without a stream after this node had begun one. The body becomes an event: an error if the
// status says so, else the whole answer.
void Exchange::State::AnswerAsEvent(std::string_view body, Outbox& out) {
  const bool error = answer.waiting->status >= 400;
  if (error && (body.empty() || body.front() != '{')) {
    BreakAnswer({answer.waiting->status, "provider_error",
                 Join({"Provider '", attempt.provider->name, "' refused the request."}), ""},
                out);
    Finish(model::Outcome::kServerError, out);
    return;
  }
  Emit(error && request.dialect == model::Dialect::kAnthropic ? "event: error\ndata: " : "data: ", out);
  for (size_t end = body.find('\n'); end != std::string_view::npos; end = body.find('\n')) {
    Emit(Join({body.substr(0, end), "\ndata: "}), out);
    body.remove_prefix(end + 1);
  }
  Emit(body, out);
  const bool chat = request.dialect == model::Dialect::kChat && request.endpoint->action == routes::Action::kGenerate;
  Emit(error || !chat ? "\n\n" : "\n\ndata: [DONE]\n\n", out);
  request.close = request.close || error;
  EndAnswer(out);
}

}  // namespace aurora::exchange
