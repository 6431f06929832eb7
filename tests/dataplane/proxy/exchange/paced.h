// Paced: a Harness with a pacer, and the alias "chat" for a/m and then b/m.
#pragma once

#include "dataplane/routing/capacity/pacer.h"
#include "tests/dataplane/proxy/exchange/harness.h"

namespace aurora::exchange {

inline const std::string kOpening = "data: {\"choices\":[{\"delta\":{\"role\":\"assistant\",\"content\":\"\"}}]}\n\n";
inline const std::string kContent = "data: {\"choices\":[{\"delta\":{\"content\":\"Hi\"}}]}\n\n";

class Paced final : public capacity::Scheduler {
 public:
  Paced() : Scheduler({}) {
    for (const char* const name : {"a", "b"}) {
      h.AddProvider(name, model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"m", "other"});
    }
    h.catalog->aliases["chat"] = {.name = "chat", .targets = {{.model = "a/m"}, {.model = "b/m", .order = 1}}};
    h.context.capacity = this;
    h.context.post = [](const std::function<void()>& task) { task(); };
    h.health.set_outliers(&outliers());
    h.on_drain = [this](const Outbox& out) {
      rows.insert(rows.end(), out.failed_attempts.begin(), out.failed_attempts.end());
      parking |= out.parking;
      if (out.ask != nullptr) {
        out.ask->start([this](int /*status*/) { woken_ = true; });
      }
    };
  }
  ~Paced() override { h.exchange.reset(); }

  void With(absl::FunctionRef<void(capacity::Pacer&, Instant)> call) override {
    ++locks;
    call(pacer(), h.context.now);
    for (const auto& wake : pacer().TakeWakes()) {
      wake();
    }
  }

  model::AliasTarget& primary() { return h.catalog->aliases["chat"].targets[0]; }
  void State(const std::string& name, int64_t requests_per_minute) {
    h.catalog->models[h.catalog->model_by_qualified_name[name]].capacity =
        static_cast<uint32_t>(h.catalog->capacities.size());
    h.catalog->capacities.push_back({.name = name, .models = {name}, .requests = requests_per_minute});
  }
  // Begins another request, and returns where it goes.
  std::string Ask(const std::string& model, const std::string& members = "") {
    h.Start();
    h.log = h.client = "";
    h.Send(Post("/v1/chat/completions", R"({"model":")" + model + R"(","stream":true)" + members + "}"));
    return h.TakeLog();
  }
  void Stream(const std::string& events) {
    h.Ready();
    h.Respond(std::string(kSseHead) + Chunk(events));
  }
  void Succeed() {
    Stream(kContent + "data: [DONE]\n\n");
    h.Respond("0\r\n\r\n");
  }
  void Fail(int status, std::string_view headers = "", std::string_view body = "{}") {
    h.Ready();
    h.Respond(Reply(status, body, headers));
  }
  // Returns what the exchange has done since the previous look.
  std::string Pass(int millis) {
    for (; millis > 0; millis -= 50) {
      h.Advance(Duration::Millis(50));
      With([](capacity::Pacer& own, Instant now) { own.Step(now); });
      if (std::exchange(woken_, false)) {
        h.exchange->Replied(200, "", h.out);
        h.Drain();
      }
    }
    return h.TakeLog();
  }

  Harness h;
  std::vector<model::UsageRecord> rows;  // of attempts that another one followed
  int parking = 0;
  int locks = 0;

 private:
  bool woken_ = false;
};

}  // namespace aurora::exchange
