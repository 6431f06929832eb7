// A step asks another server a question, over real sockets.
#include <atomic>
#include <memory>
#include <string>

#include "dataplane/filter/step_list.h"
#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

// Lets a request pass if the other server replies "yes".
struct Asks final : steps::RequestFilter {
  explicit Asks(const model::Provider& other) : judge(other) {}
  steps::Verdict OnRequest(const steps::Request&, steps::Work& work) override {
    return work.Ask({&judge, "GET /judge HTTP/1.1\r\nHost: judge\r\n\r\n", Duration::Seconds(5)});
  }
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override {
    work.error = {400, "guardrail_violation", "The judge did not say yes.", ""};
    return status == 200 && body == "yes" ? steps::Verdict::kPass : steps::Verdict::kBlock;
  }
  const model::Provider& judge;
};

struct Judged final : steps::StepSource {
  void StepsFor(const steps::Request&, const model::Snapshot&, steps::StepList& list) override {
    list.Add<Asks>(judge);
  }
  model::Provider judge;
};

struct Judging {
  explicit Judging(uint16_t judge_port) {
    step.judge.name = "judge";
    step.judge.host = "127.0.0.1";
    step.judge.port = judge_port;
    step.judge.slot = 7;
    gateway.OnLoop([&] { return (gateway.worker().state().context.steps = &step) != nullptr; });
  }
  ~Judging() { gateway.Stop(); }

  Judged step;
  Provider provider{Provider::Always(std::string(kAnswer))};
  Gateway gateway{provider.port()};
};

TEST_CASE("a request waits for another server's word, over one kept connection") {
  Provider judge(Provider::Always("yes"));
  Judging j(judge.port());
  Socket client = Socket::Connect(j.gateway.port());
  for (int i = 0; i < 3; ++i) {
    REQUIRE(client.Send(ChatRequest()));
    CHECK(client.ReadResponse().status == 200);
  }
  CHECK(judge.connections() == 1);
}

TEST_CASE("a request that the other server refuses, or cannot judge, reaches no provider") {
  for (const bool there : {true, false}) {
    auto judge = std::make_unique<Provider>(Provider::Always("no"));
    const uint16_t port = judge->port();
    if (!there) {
      judge.reset();
    }
    Judging j(port);
    Socket client = Socket::Connect(j.gateway.port());
    REQUIRE(client.Send(ChatRequest()));
    const Socket::Message answer = client.ReadResponse();
    CHECK(answer.status == 400);
    CHECK(answer.body.find("guardrail_violation") != std::string::npos);
    CHECK(j.provider.connections() == 0);
  }
}

TEST_CASE("a client that leaves takes the question with it") {
  std::atomic<bool> asked{false};
  std::atomic<bool> dropped{false};
  Provider judge([&](Socket& socket, int) {
    (void)socket.ReadRequest();
    asked = true;
    dropped = socket.AtEnd();
  });
  Judging j(judge.port());
  {
    Socket client = Socket::Connect(j.gateway.port());
    REQUIRE(client.Send(ChatRequest()));
    REQUIRE(Eventually([&] { return asked.load(); }));
  }
  CHECK(Eventually([&] { return dropped.load(); }));
  CHECK(j.provider.connections() == 0);
}

// Ends once another request has been served, which it would not be if the loop ran this job.
struct Slow final : steps::Job {
  explicit Slow(std::atomic<int>& counter) : served(counter) {}
  void Run() override { passed = Eventually([this] { return served.load() > 0; }); }
  std::atomic<int>& served;
  bool passed = false;
};

struct Works final : steps::RequestFilter {
  explicit Works(std::atomic<int>& served) : job(std::make_shared<Slow>(served)) {}
  steps::Verdict OnRequest(const steps::Request&, steps::Work& work) override { return work.Ask({.job = job}); }
  steps::Verdict OnReply(int status, std::string_view, steps::Work& work) override {
    work.error = {400, "guardrail_violation", "The loop stood still.", ""};
    return status == 200 && job->passed ? steps::Verdict::kPass : steps::Verdict::kBlock;
  }
  std::shared_ptr<Slow> job;
};

struct Working final : steps::StepSource {
  void StepsFor(const steps::Request&, const model::Snapshot&, steps::StepList& list) override {
    if (chosen++ == 0) {
      list.Add<Works>(served);
    }
  }

  int chosen = 0;
  std::atomic<int> served{0};
};

TEST_CASE("a loop serves others while a step's job runs on another thread") {
  Working step;
  Provider provider(Provider::Always(std::string(kAnswer)));
  Gateway gateway(provider.port());
  gateway.OnLoop([&] { return (gateway.worker().state().context.steps = &step) != nullptr; });
  Socket first = Socket::Connect(gateway.port());
  REQUIRE(first.Send(ChatRequest()));
  REQUIRE(Eventually([&] { return gateway.OnLoop([&] { return step.chosen > 0; }); }));
  Socket second = Socket::Connect(gateway.port());
  REQUIRE(second.Send(ChatRequest()));
  CHECK(second.ReadResponse().status == 200);
  step.served = 1;
  CHECK(first.ReadResponse().status == 200);
  gateway.Stop();
}

}  // namespace
}  // namespace aurora::server::testing
