// Steps of an exchange: what each verdict does to the request, to a stream and to a complete answer.
#include <string>
#include <vector>

#include "dataplane/filter/step_list.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using steps::Verdict;

// What a filter of these tests sees.
struct Step {
  enum : uint8_t { kEvents = steps::ResponseFilter::kEvents, kWhole = steps::ResponseFilter::kBody, kRequest = 64 };
};

// A step for tests. It records what it sees, and its verdict depends on words in that text.
class Script {
 public:
  Script(std::string name, uint8_t sees, std::vector<std::string>& log)
      : sees_(sees), name_(std::move(name)), log_(log) {}

  Verdict End(steps::Work& work) {
    Log("end");
    text_ = std::exchange(held_, {});
    work.text = text_;
    return text_.empty() ? Verdict::kPass : Verdict::kReplace;
  }
  void Log(const std::string& what) { log_.push_back(name_ + " " + what); }

  const uint8_t sees_;
  steps::Question question;
  memory::SharedBytes kept;  // what it has asked about
  bool copied = false;       // `kept` is a copy

  Verdict Decide(const std::string& what, std::string_view seen, steps::Work& work) {
    log_.push_back(name_ + " " + what + ": " + std::string(seen));
    if (Has(seen, "SWAP")) {
      text_ = std::string(seen);
      text_.replace(text_.find("SWAP"), 4, "swapped");
      if (what == "event") {
        text_ = "data: " + text_ + "\n\n";
      }
      work.text = text_;
      return Verdict::kReplace;
    }
    if (Has(seen, "SPLIT")) {
      work.text = "data: SWAP private\n\ndata: BLOCK\n\n";
      return Verdict::kReplace;
    }
    if (Has(seen, "HOLD")) {
      held_ += "data: kept\n\n";
      return Verdict::kHold;
    }
    if (Has(seen, "BLOCK")) {
      work.error = {400, "guardrail_violation", "No.", ""};
      return Verdict::kBlock;
    }
    if (Has(seen, "ASK")) {
      kept = work.Keep(seen);
      copied = kept.view.data() != seen.data();
      return work.Ask(question);
    }
    return Verdict::kPass;
  }

 private:
  const std::string name_;
  std::vector<std::string>& log_;
  std::string text_;
  std::string held_;
};

struct OfResponse final : steps::ResponseFilter {
  explicit OfResponse(Script& s) : script(s) {}
  ~OfResponse() override { script.Log("response gone"); }
  uint8_t sees() const override { return script.sees_; }
  Verdict OnEvent(const steps::Event& event, steps::Work& work) override {
    return script.Decide("event", event.data, work);
  }
  Verdict OnEnd(steps::Work& work) override { return script.End(work); }
  Verdict OnBody(int status, std::string_view body, steps::Work& work) override {
    return script.Decide("answer " + std::to_string(status), body, work);
  }
  Verdict OnReply(int status, std::string_view body, steps::Work& work) override {
    return script.Decide("reply " + std::to_string(status), body, work);
  }
  Script& script;
};

struct OfRequest final : steps::RequestFilter {
  explicit OfRequest(Script& s) : script(s) {}
  ~OfRequest() override { script.Log("gone"); }
  bool sees_request() const override { return (script.sees_ & Step::kRequest) != 0; }
  Verdict OnRequest(const steps::Request& request, steps::Work& work) override {
    return script.Decide("request", request.body, work);
  }
  Verdict OnReply(int status, std::string_view body, steps::Work& work) override {
    return script.Decide("reply " + std::to_string(status), body, work);
  }
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int) const override { return std::make_unique<OfResponse>(script); }
  Script& script;
};

struct Rig : steps::StepSource {
  Rig(uint8_t first_sees, uint8_t second_sees) : first("a", first_sees, log), second("b", second_sees, log) {
    h.context.steps = this;
    judge.name = "judge";
    first.question.server = second.question.server = &judge;
    first.question.request = second.question.request = "POST /judge HTTP/1.1\r\n\r\n";
  }
  ~Rig() override {  // the bytes lie in the harness's pool
    first.kept = {};
    second.kept = {};
  }
  void StepsFor(const steps::Request&, const model::Snapshot&, steps::StepList& list) override {
    list.Add<OfRequest>(first);
    list.Add<OfRequest>(second);
  }
  std::string Ask(std::string_view word, bool stream = false) {
    h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","x":")" + std::string(word) +
                                            (stream ? R"(","stream":true})" : R"("})")));
    return h.TakeLog();
  }
  void Reply(int status, std::string_view body) {
    h.exchange->Replied(status, body, h.out);
    h.Drain();
  }

  std::vector<std::string> log;
  model::Provider judge;
  Script first;
  Script second;
  Harness h;
};

std::string Event(std::string_view data) { return "data: " + std::string(data) + "\n\n"; }

TEST_CASE("a step may change the request before any provider gets it, and later steps see the change") {
  Rig r(Step::kRequest, Step::kRequest);
  CHECK(r.Ask("SWAP") == "dial openai;");
  r.h.Ready();
  CHECK(Has(r.h.upstream, R"({"model":"gpt-4o","x":"swapped"})"));
  CHECK(r.log.at(1) == R"(b request: {"model":"gpt-4o","x":"swapped"})");
}

TEST_CASE("a changed request may name another model, and goes where that one is served") {
  Rig r(Step::kRequest, 0);
  r.h.AddProvider("other", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-swapped"});
  r.h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","model2":"SWAP"})"));
  CHECK(r.h.TakeLog() == "dial openai;");
  Rig again(Step::kRequest, 0);
  again.h.AddProvider("other", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-swapped"});
  again.h.AddProvider("first", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-SWAP"});
  again.h.Send(Post("/v1/chat/completions", R"({"model":"gpt-SWAP"})"));
  CHECK(again.h.TakeLog() == "dial other;");
}

TEST_CASE("a blocked request reaches no provider") {
  Rig r(Step::kRequest, Step::kRequest);
  CHECK(r.Ask("BLOCK") == "done;");
  CHECK(Has(r.h.client, "HTTP/1.1 400 "));
  CHECK(Has(r.h.client, R"("code":"guardrail_violation")"));
  CHECK(r.log == std::vector<std::string>{R"(a request: {"model":"gpt-4o","x":"BLOCK"})"});
  CHECK(r.h.exchange->record().outcome == model::Outcome::kRejected);
}

TEST_CASE("a request waits for the reply to a step's question, or for its time to run out") {
  Rig r(Step::kRequest, Step::kRequest);
  CHECK(r.Ask("ASK").empty());
  CHECK(r.h.exchange->running().phase == "ask");
  r.Reply(200, "fine");
  // The second step also asks a question, which gets no reply.
  CHECK(r.h.TakeLog().empty());
  CHECK(r.log.back() == R"(b request: {"model":"gpt-4o","x":"ASK"})");
  CHECK(r.h.exchange->NextDeadline() == r.h.context.now + Duration::Seconds(10));
  r.h.AdvanceToDeadline();
  CHECK(r.log.back() == "b reply 0: ");
  CHECK(r.h.TakeLog() == "dial openai;");
  r.Reply(200, "too late");  // no longer expected, so it is ignored
  CHECK(r.log.back() == "b reply 0: ");

  Rig no(Step::kRequest, 0);
  no.Ask("ASK");
  no.Reply(200, "BLOCK");
  CHECK(Has(no.h.client, "guardrail_violation"));
}

TEST_CASE("events run through the steps from the last to the first, each changed, held or dropped") {
  Rig r(Step::kEvents, Step::kEvents);
  r.Ask("", true);
  r.h.Ready();
  r.h.Respond(kSseHead);
  r.h.Respond(Chunk(Event("one") + Event("SWAP") + Event("HOLD") + Event("two")));
  CHECK(BodyOf(r.h.client + "0\r\n\r\n") == Event("one") + Event("swapped") + Event("two"));
  r.log.clear();
  r.h.Respond("0\r\n\r\n");
  CHECK(BodyOf(r.h.client) == Event("one") + Event("swapped") + Event("two") + Event("kept"));
  // The first step sees the event that the second step had kept, and only then the end of the stream.
  CHECK(r.log == std::vector<std::string>{"b end", "a event: kept", "a end"});
  CHECK(r.h.exchange->finished());
}

TEST_CASE("a step may reuse the memory of a changed event, although that has not been sent yet") {
  Rig r(Step::kEvents, 0);
  r.Ask("", true);
  r.h.Ready();
  r.h.Respond(kSseHead);
  const std::string first(5000, 'a');  // a short event would be copied into its chunk
  const std::string second(9000, 'b');
  r.h.Respond(Chunk(Event("SWAP" + first) + Event("SWAP" + second) + Event("SWAP")));
  CHECK(BodyOf(r.h.client + "0\r\n\r\n") == Event("swapped" + first) + Event("swapped" + second) + Event("swapped"));
}

TEST_CASE("the steps see the same events however the provider cuts its stream") {
  const std::string stream = Event("SWAP one") + Event("HOLD") + Event("three") + Event("[DONE]");
  std::string whole;
  for (size_t cut = 0; cut <= stream.size(); ++cut) {
    Rig r(Step::kEvents, Step::kEvents);
    r.Ask("", true);
    r.h.Ready();
    r.h.Respond(kSseHead);
    if (cut > 0) {
      r.h.Respond(Chunk(stream.substr(0, cut)));
    }
    if (cut < stream.size()) {
      r.h.Respond(Chunk(stream.substr(cut)));
    }
    r.h.Respond("0\r\n\r\n");
    whole = cut == 0 ? BodyOf(r.h.client) : whole;
    INFO(cut);
    REQUIRE(BodyOf(r.h.client) == whole);
  }
  CHECK(whole == Event("swapped one") + Event("three") + Event("[DONE]") + Event("kept"));
}

TEST_CASE("a blocked event ends the stream with the reason, and nothing of it gets out") {
  Rig r(Step::kEvents, 0);
  r.Ask("", true);
  r.h.Ready();
  r.h.Respond(kSseHead);
  r.h.Respond(Chunk(Event("one") + Event("BLOCK this") + Event("two")));
  CHECK(r.h.TakeLog() == "close;hangup;done;");
  const std::string body = BodyOf(r.h.client);
  CHECK(body.substr(0, 11) == Event("one"));
  CHECK(Has(body, "guardrail_violation"));
  CHECK_FALSE(Has(body, "BLOCK"));
  CHECK_FALSE(Has(body, "two"));
}

TEST_CASE("a question about an event stops the provider; what was on its way waits") {
  for (const bool ends : {false, true}) {
    Rig r(Step::kEvents, Step::kEvents);
    r.Ask("", true);
    r.h.Ready();
    r.h.Respond(kSseHead);
    r.h.Respond(Chunk(Event("one") + Event("ASK b") + Event("two")));
    CHECK(Has(r.h.TakeLog(), "pause;"));
    r.h.Respond(Chunk(Event("three")));
    if (ends) {
      r.h.Respond("0\r\n\r\n");
      CHECK_FALSE(r.h.exchange->finished());
    }
    CHECK(BodyOf(r.h.client + "0\r\n\r\n") == Event("one"));
    r.Reply(200, "fine");  // the reply to the second step; then the first step asks about the same event
    CHECK(BodyOf(r.h.client + "0\r\n\r\n") == Event("one"));
    r.Reply(200, "fine");
    if (!ends) {
      CHECK(Has(r.h.TakeLog(), "resume;"));
      r.h.Respond("0\r\n\r\n");
    }
    CHECK(BodyOf(r.h.client) == Event("one") + Event("ASK b") + Event("two") + Event("three"));
    CHECK(r.h.exchange->finished());
  }
}

TEST_CASE("a whole answer is seen before the client gets its head") {
  Rig r(Step::kWhole, Step::kWhole);
  r.Ask("");
  r.h.Ready();
  const std::string answer = exchange::Reply(200, R"({"x":"SWAP","usage":{"prompt_tokens":3,"total_tokens":3}})");
  r.h.Respond(answer.substr(0, answer.size() - 40));
  CHECK(r.h.client.empty());
  r.h.Respond(answer.substr(answer.size() - 40));
  CHECK(Has(r.h.client, "Content-Length: 60\r\n"));
  CHECK(BodyOf(r.h.client) == R"({"x":"swapped","usage":{"prompt_tokens":3,"total_tokens":3}})");
  CHECK(r.h.exchange->record().tokens.input == 3);
  CHECK(r.log.at(0).substr(0, 13) == "b answer 200:");
}

TEST_CASE("a filter that waits shares a request or an unchanged response, which outlives the exchange") {
  Rig request(Step::kRequest, 0);
  request.Ask("ASK");
  request.h.exchange.reset();
  CHECK(request.first.kept.view == R"({"model":"gpt-4o","x":"ASK"})");
  CHECK_FALSE(request.first.copied);

  const bool changed = GENERATE(false, true);
  Rig r(Step::kWhole, Step::kWhole);
  r.Ask("");
  r.h.Ready();
  const std::string filler(300'000, 'x');
  r.h.Respond(exchange::Reply(200, (changed ? "SWAP ASK" : "ASK") + filler), 65536);
  if (!changed) {
    CHECK_FALSE(r.second.copied);
    r.Reply(200, "");
  }
  CHECK(r.first.copied == changed);
  r.Reply(200, "");
  CHECK((BodyOf(r.h.client) == (changed ? "swapped ASK" : "ASK") + filler));
  r.h.exchange.reset();
  CHECK((r.first.kept.view == (changed ? "swapped ASK" : "ASK") + filler));
}

TEST_CASE("a blocked answer reaches no client, not even in part") {
  Rig r(Step::kWhole, 0);
  r.Ask("");
  r.h.Ready();
  r.h.Respond(exchange::Reply(200, R"({"x":"BLOCK secret"})"));
  CHECK(Has(r.h.client, "HTTP/1.1 400 "));
  CHECK_FALSE(Has(r.h.client, "secret"));
  CHECK(r.h.exchange->finished());
}

TEST_CASE("an answer that breaks off before the steps have seen it is an error of its own") {
  Rig r(Step::kWhole, 0);
  r.Ask("");
  r.h.Ready();
  r.h.Respond("HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\n{\"x\"");
  r.h.UpstreamFails(UpstreamFailure::kReset);
  CHECK(Has(r.h.client, "HTTP/1.1 502 "));
  CHECK(Has(r.h.client, "provider_error"));
}

TEST_CASE("an answer that nobody here can read does not slip past the steps") {
  Rig r(Step::kWhole, 0);
  r.Ask("");
  r.h.Ready();
  r.h.Respond("HTTP/1.1 200 OK\r\nContent-Encoding: br\r\nContent-Length: 4\r\n\r\nxxxx");
  CHECK(Has(r.h.client, "HTTP/1.1 502 "));
}

TEST_CASE("response filters are destroyed before the request filters that made them") {
  Rig r(0, 0);
  r.Ask("");
  r.h.Ready();
  r.h.Respond(exchange::Reply(200, "{}"));
  r.h.exchange->Reset();
  CHECK(r.log == std::vector<std::string>{"b response gone", "a response gone", "a gone", "b gone"});
}

TEST_CASE("a call is cancelled when its time is over, and when its request ends") {
  Rig r(Step::kRequest, Step::kRequest);
  std::vector<std::shared_ptr<const steps::CallData>> calls;
  r.h.on_drain = [&calls](const Outbox& out) {
    if (out.ask != nullptr) {
      calls.push_back(out.ask);
    }
  };
  r.Ask("ASK");
  r.h.AdvanceToDeadline();
  REQUIRE(calls.size() == 2);
  CHECK(calls[0]->cancelled);
  CHECK_FALSE(calls[1]->cancelled);
  r.h.ClientLeaves();
  CHECK(calls[1]->cancelled);
  CHECK(calls[1]->request == "POST /judge HTTP/1.1\r\n\r\n");
}

// Of two events that one filter has made, the next filter lets the first pass and blocks the second.
struct BlocksLate final : steps::RequestFilter {
  struct Filter final : steps::ResponseFilter {
    uint8_t sees() const override { return kEvents; }
    Verdict OnEvent(const steps::Event& event, steps::Work& work) override {
      work.error = {400, "guardrail_violation", "No.", ""};
      return event.data == "BLOCK" ? Verdict::kBlock : Verdict::kPass;
    }
  };
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int) const override { return std::make_unique<Filter>(); }
};

TEST_CASE("what a filter has released before it blocks still passes the later filters") {
  struct ThreeFilters : Rig {
    using Rig::Rig;
    void StepsFor(const steps::Request&, const model::Snapshot&, steps::StepList& list) override {
      list.Add<OfRequest>(first);
      list.Add<BlocksLate>();
      list.Add<OfRequest>(second);
    }
  } r(Step::kEvents, Step::kEvents);
  r.Ask("", true);
  r.h.Ready();
  r.h.Respond(std::string(kSseHead) + Chunk(Event("SPLIT")));
  CHECK(BodyOf(r.h.client).starts_with(Event("swapped private")));
  CHECK(Has(r.h.client, "guardrail_violation"));
}

}  // namespace
}  // namespace aurora::exchange
