#include "tests/dataplane/proxy/exchange/rig.h"

#include "dataplane/cache/lru.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/admission/hub.h"
#include "dataplane/limits/sessions/counter.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/capacity/pacer.h"
#include "dataplane/routing/detours/detours.h"
#include "shared/signin/person.h"

namespace aurora::exchange {
namespace {

class WorkflowFilter final : public steps::RequestFilter {
 public:
  explicit WorkflowFilter(TestWorkflow& workflow) : workflow_(workflow) {}

  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override {
    ++workflow_.runs;
    return workflow_.filter(request, work);
  }
  steps::Verdict OnReply(int status, std::string_view /*body*/, steps::Work& work) override {
    work.error = {503, "guardrail_unavailable", "The server has failed.", ""};
    work.retryable = true;
    return status == 200 ? steps::Verdict::kPass : steps::Verdict::kBlock;
  }

 private:
  TestWorkflow& workflow_;
};

class WorkflowSource final : public steps::StepSource {
 public:
  explicit WorkflowSource(std::map<std::string, TestWorkflow>& workflows) : workflows_(workflows) {}

  void StepsFor(const steps::Request& request, const model::Snapshot& /*snapshot*/, steps::StepList& steps) override {
    TestWorkflow& workflow = Find(request);
    steps.features = workflow.features;
    steps.features.rules = workflow.is_guardrail ? &workflow : nullptr;
    steps.features.calls_model = !workflow.billed_models.empty();
    if (workflow.filter) {
      steps.Add<WorkflowFilter>(workflow);
    }
  }
  Workflow WorkflowOf(const steps::Request& request, const model::Snapshot& /*snapshot*/) const override {
    const TestWorkflow& workflow = Find(request);
    return {&workflow, workflow.features.budget, workflow.features.fallback};
  }
  std::vector<std::string_view> ModelsWithOtherGuardrails(const steps::Request& request,
                                                          const model::Snapshot& /*snapshot*/) const override {
    const std::string prefix = std::string(request.provider) + "/";
    std::vector<std::string_view> models;
    for (const auto& [name, workflow] : workflows_) {
      if (name.starts_with(prefix) && workflow.is_guardrail && &workflow != &Find(request)) {
        models.push_back(std::string_view(name).substr(prefix.size()));
      }
    }
    return models;
  }
  std::vector<Callee> CalleesOf(const steps::Request& request, const model::Snapshot& /*snapshot*/) const override {
    return {{Find(request).server}};
  }
  std::vector<BilledModel> BilledModelsOf(const steps::Request& request,
                                          const model::Snapshot& /*snapshot*/) const override {
    return Find(request).billed_models;
  }
  bool MayDisableBudgets(std::string_view /*user_path*/, const model::Snapshot& /*snapshot*/) const override {
    return std::ranges::any_of(workflows_, [](const auto& entry) { return !entry.second.features.budget; });
  }

 private:
  TestWorkflow& Find(const steps::Request& request) const {
    const std::string provider(request.provider);
    for (const std::string& name : {provider + "/" + std::string(request.model_there), provider}) {
      if (workflows_.contains(name)) {
        return workflows_[name];
      }
    }
    return workflows_[""];
  }

  std::map<std::string, TestWorkflow>& workflows_;
};

class PatientHub final : public charges::Hub {
 public:
  remote::Ticket Ask(std::vector<remote::Part> parts) override {
    left_.assign(parts.size(), 5);
    return 1;
  }
  std::optional<remote::Grant> TakeVerdict(remote::Ticket ticket) override {
    const remote::Grant grant{.ticket = ticket, .kind = remote::Grant::Kind::kAdmitted, .left = left_};
    return grants_ ? std::optional(grant) : std::nullopt;
  }
  void Watch(remote::Ticket /*ticket*/, std::function<void()> wake) override { wake_ = std::move(wake); }
  remote::Ticket Adopt(std::vector<remote::Part> /*parts*/) override { return 1; }
  void Update(remote::Ticket /*ticket*/, std::span<const int64_t> /*units*/, bool /*end*/) override {}

  void Grant() {
    grants_ = true;
    wake_();
  }

 private:
  std::vector<int64_t> left_;
  std::function<void()> wake_;
  bool grants_ = false;
};

class UncappedSessions final : public agent_sessions::Counter {
 public:
  bool IsCurrent(agent_sessions::SessionId /*id*/, uint64_t& /*question*/, Instant /*now*/) override { return true; }
  agent_sessions::Verdict Reserve(agent_sessions::SessionId /*id*/, agent_sessions::Amount /*cap*/,
                                  agent_sessions::Amount /*amount*/) override {
    return agent_sessions::Verdict::kAdmitted;
  }
  void Release(agent_sessions::SessionId /*id*/, agent_sessions::Amount /*held*/,
               agent_sessions::Amount /*used*/) override {}
};

class Books final : public charges::Keeper {
 public:
  explicit Books(const bool& confirmed) : confirmed_(confirmed) {
    quota::Outbox out;
    keeper_.SetMembers(now_, {}, out).IgnoreError();
  }

  model::CountedLimit Add(model::LimitUnit unit, int64_t max) {
    const bool runs = unit == model::LimitUnit::kRunning;
    const model::LimitWindow of_counts = runs ? model::LimitWindow::kRunning : model::LimitWindow::kMinute;
    const model::LimitWindow window = unit == model::LimitUnit::kMicroUsd ? model::LimitWindow::kDay : of_counts;
    limits_.push_back({quota::MakeLimitId(8 * (limits_.size() + 1), static_cast<quota::Window>(window)), max});
    return {.id = limits_.back().id,
            .max = max,
            .place = keeper_.SetLimits(now_, limits_).value().places.back(),
            .unit = unit,
            .window = window,
            .path = nullptr};
  }
  // Makes refunds visible.
  void Step() {
    quota::Outbox out;
    now_.at = now_.at + Duration::Millis(100);
    keeper_.Step(now_, out);
  }
  bool empty() const { return limits_.empty(); }
  charges::Charges& charges() { return charges_; }

  bool ready() const override { return confirmed_; }
  void Wake() override {}
  Duration RetryAfter(quota::Index limit, int64_t units) override { return keeper_.RetryAfter(now_, limit, units); }
  charges::Hub* hub() override { return own_hub.get(); }
  agent_sessions::Counter* sessions() override { return &sessions_; }

  std::unique_ptr<PatientHub> own_hub;  // Null: this node is no leaf.

 private:
  const bool& confirmed_;
  UncappedSessions sessions_;
  std::vector<quota::Limit> limits_;
  quota::Moment now_{Instant::FromMicros(1'000'000), 1'800'000'000};
  quota::Words words_{1};
  quota::Keeper keeper_{{.node = 1, .life = 7, .first_number = 1}, words_, now_};
  charges::Charges charges_{words_, 0, *this, {Duration::Millis(30), [](const auto& task) { task(); }}};
};

class LoopPacer final : public capacity::Scheduler {
 public:
  explicit LoopPacer(const Instant& now) : Scheduler({}), now_(now) {}

  void With(absl::FunctionRef<void(capacity::Pacer&, Instant)> call) override {
    call(pacer(), now_);
    for (const auto& wake : pacer().TakeWakes()) {
      wake();
    }
  }

 private:
  const Instant& now_;
};

class LoopCache final : public cache::Answers {
 public:
  const cache::Rules& rules() const override { return rules_; }
  std::shared_ptr<const cache::Answer> Find(const cache::Key& key, Instant now, Duration age_max) override {
    cache::Lru::Gone gone;
    return lru_.Find(key, now, age_max, gone);
  }
  void Keep(const cache::Key& key, std::shared_ptr<const cache::Answer> answer) override {
    cache::Lru::Gone gone;
    lru_.Keep(key, std::move(answer), gone);
  }

 private:
  cache::Lru lru_{{.bytes_max = 1 << 20, .ttl = Duration::Seconds(60)}};
  const cache::Rules rules_{.answer_bytes_max = 4096, .readers = cache::Readers::kKey};
};

class NoProbes final : public detours::Observer {
 public:
  void Suspect(std::string_view /*provider*/) override {}
  void Used(std::string_view /*provider*/) override {}
  void Forwarded() override {}
  void CannotConnect(std::string_view /*node_id*/) override {}
};

class Owners final : public objects::Ledger {
 public:
  explicit Owners(Rig& rig) : rig_(rig) {}

  void Record(std::vector<objects::Object> objects, Done done) override {
    for (objects::Object& object : objects) {
      rig_.registry.Put(std::move(object));
    }
    done(rig_.registry_works ? kDone : kFailed);
  }
  void Forget(const objects::Object& object) override { rig_.registry.Erase(object.provider, object.id); }
  void Charge(objects::Bill /*bill*/) override {}
  void Look(objects::ObjectPtr /*job*/, Done done) override { done(kDone); }

 private:
  Rig& rig_;
};

}  // namespace

struct Rig::Parts {
  explicit Parts(Rig& rig)
      : books(rig.counts_are_confirmed), pacer(rig.context.now), steps(rig.workflows), owners(rig) {}

  Books books;
  LoopPacer pacer;
  WorkflowSource steps;
  Owners owners;
  LoopCache cache;
  NoProbes observer;
  detours::Detours detours{observer};
};

Rig::Rig() : parts_(std::make_unique<Parts>(*this)) {
  *catalog = {};
  for (const char* const name : {"east", "west"}) {
    AddProvider(name, model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"small", "large"});
  }
  AddProvider("anthropic", model::ProviderType::kAnthropic, model::Dialect::kAnthropic, "", {"claude"});
  AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "/v1beta", {"gemini"});
  catalog->aliases["chat"] = {.name = "chat",
                              .targets = {{.model = "east/small"}, {.model = "west/large", .order = 1}}};
  catalog->has_teams = true;
  for (const auto& [name, index] : catalog->model_by_qualified_name) {
    SetPrice(name, 1);
  }
  provider("east").models.clear();
  registry.CountApiKey(key.user_path, 1);
  registry.SetKey("first", objects::IdKey{std::string(32, 'k')});
  workflows[""] = {};

  context.charges = &parts_->books.charges();
  context.capacity = &parts_->pacer;
  context.steps = &parts_->steps;
  context.ledger = &parts_->owners;
  context.post = [](const std::function<void()>& task) { task(); };
  health.set_outliers(&parts_->pacer.outliers());
  on_drain = [this](const Outbox& drained) { Note(drained); };
}

Rig::~Rig() {
  exchange.reset();  // It refers to the parts.
}

void Rig::SetPrice(const std::string& selector, int64_t micro_usd_per_token) {
  model::Price price;
  price.rates.input = price.rates.output = micro_usd_per_token * 1'000'000;
  catalog->prices[selector] = {price};
}

model::CountedLimit Rig::MakeLimit(model::LimitUnit unit, int64_t max) {
  return parts_->books.Add(unit, max);
}

model::CountedLimit Rig::AddBudget(int64_t micro_usd, bool reject_unpriced) {
  model::CountedLimit budget = MakeLimit(model::LimitUnit::kMicroUsd, micro_usd);
  budget.reject_unpriced = reject_unpriced;
  shared.reject_unpriced |= reject_unpriced;
  shared.by_key[key.id].push_back(budget);
  return budget;
}

model::CountedLimit Rig::AddModelBudget(const std::string& model, int64_t micro_usd) {
  model::CountedLimit budget = MakeLimit(model::LimitUnit::kMicroUsd, micro_usd);
  budget.terms = std::make_shared<model::BudgetTerms>(model::BudgetTerms{.name = model, .models = {model}});
  shared.model_budgets = true;
  shared.by_key[key.id].push_back(budget);
  return budget;
}

int64_t Rig::Spent(const model::CountedLimit& limit) {
  parts_->books.Step();
  return limit.max - parts_->books.charges().Left(limit);
}

void Rig::Block(const std::string& person) {
  sign_outs.blocks[signin::StableHash(person)] = {person + "/team"};
}

void Rig::Pace(const std::string& qualified_name) {
  catalog->models[catalog->model_by_qualified_name[qualified_name]].capacity =
      static_cast<uint32_t>(catalog->capacities.size());
  catalog->capacities.push_back({.name = qualified_name, .models = {qualified_name}, .requests = 1});
}

void Rig::EnableCache() {
  context.cache = &parts_->cache;
}

void Rig::AddPeerFor(const std::string& server, bool lost) {
  auto table = std::make_shared<detours::Table>(parts_->detours.table());
  table->paths[server] = {.names = {server}, .lost = lost, .hops = {{std::make_shared<detours::Peer>(), true}}};
  table->outdated = table->outdated || server.starts_with(detours::kOffload);
  parts_->detours.Adopt(std::move(table));
  context.detours = &parts_->detours;
  if (exchange != nullptr && !handed_over_) {
    exchange->DetoursChanged(out);
    Drain();
  }
}

void Rig::BecomeLeaf() {
  parts_->books.own_hub = std::make_unique<PatientHub>();
}

void Rig::GrantAtHub() {
  parts_->books.own_hub->Grant();
}

void Rig::Publish() {
  policy::IndexOverrides(*catalog);
  const std::shared_ptr<model::Snapshot> snapshot = MakeSnapshot();
  snapshot->counts = !parts_->books.empty() || !shared.session_caps.empty();
  snapshot->shared_limits = std::make_shared<const model::SharedLimits>(shared);
  snapshot->sign_outs = std::make_shared<const signin::SignOuts>(sign_outs);
  snapshot->objects = registry.Build();

  auto other = std::make_shared<model::AuthKey>();
  other->id = "key-2";
  other->user_path = "/team";
  const model::SecretHash hash = crypto::Sha256Of("sk_aur_2");
  AURORA_CHECK(snapshot->key_shards[hash[0]] == nullptr);
  auto shard = std::make_shared<model::KeyShard>();
  shard->emplace(hash, model::KeySecret{hash, 0, std::move(other)});
  snapshot->key_shards[hash[0]] = std::move(shard);
  context.snapshot = snapshot;
}

void Rig::Note(const Outbox& drained) {
  earlier_rows.insert(earlier_rows.end(), drained.failed_attempts.begin(), drained.failed_attempts.end());
  parking |= drained.parking;
  handed_over_ = handed_over_ || drained.hand_over;
  left_for_service = left_for_service || drained.for_service;
  client_is_paused = (client_is_paused || drained.pause_client) && !drained.resume_client;
  if (drained.close_upstream || drained.release_upstream) {
    dialled_.clear();
  }
  if (drained.dial != nullptr) {
    dialled_ = drained.dial->name;
  }

  if (drained.ask == nullptr) {
    return;
  }
  asked_ = drained.ask;
  if (asked_->job != nullptr) {
    ++jobs;
    asked_->job->Run();
    reply_ = 200;
  } else if (asked_->start) {
    asked_->start([this](int status) { reply_ = status; });
  }
}

void Rig::RunCalls() {
  while (reply_.has_value()) {
    const int status = *std::exchange(reply_, std::nullopt);
    if (!std::exchange(asked_, nullptr)->cancelled) {
      exchange->Replied(status, "", out);
      Drain();
    }
  }
}

std::string Rig::Fate() {
  RunCalls();
  if (handed_over_) {
    return "to a peer";
  }
  if (const std::string_view code = record().error_code.view(); !code.empty()) {
    return std::to_string(record().status) + " " + std::string(code);
  }
  if (exchange->finished()) {
    return std::to_string(record().status);
  }
  return dialled_.empty() ? "waits" : dialled_;
}

std::string Rig::Try(const std::string& request) {
  exchange.reset();
  parts_->books.Step();
  Publish();
  Start();
  if (context.detours != nullptr) {
    exchange->AllowDetour();
    exchange->AllowOffload();
  }

  request_decoder.Reset();
  client = upstream = log = dialled_ = "";
  earlier_rows.clear();
  reply_.reset();
  parking = jobs = 0;
  handed_over_ = left_for_service = client_is_paused = false;
  return SendMore(request);
}

std::string Rig::SendMore(const std::string& bytes) {
  Send(bytes);
  return Fate();
}

std::string Rig::Sent() {
  Ready();
  return upstream;
}

std::string Rig::Serve(int status, const std::string& body, const std::string& headers) {
  Ready();
  Respond(Reply(status, body, headers));
  return Fate();
}

std::string Rig::BeginStream() {
  Ready();
  Respond(std::string(kSseHead) + Chunk("data: {\"choices\":[{\"delta\":{\"content\":\"Hi\"}}]}\n\n"));
  return Fate();
}

std::string Rig::ChangePolicy() {
  Publish();
  exchange->PolicyChanged(context.snapshot, out);
  Drain();
  return Fate();
}

std::string Rig::Wait(Duration time) {
  const Duration step = std::min(time, std::max(Duration::Millis(50), time / 100));
  const bool waited = Fate() == "waits";
  for (Duration passed; passed < time && (!waited || Fate() == "waits"); passed = passed + step) {
    Advance(step);
    parts_->pacer.With([](capacity::Pacer& pacer, Instant now) { pacer.Step(now); });
    RunCalls();
  }
  return Fate();
}

std::string Rig::ReplyToFilter(int status) {
  reply_ = status;
  return Fate();
}

objects::ObjectPtr Rig::Row(const std::string& id) {
  return registry.Build()->Find("", id);
}

std::string Chat(const std::string& model, const std::string& members, const std::string& headers) {
  return Post("/v1/chat/completions",
              R"({"model":")" + model + "\"," + members + R"("messages":[{"role":"user","content":"hello"}]})",
              headers);
}

std::string PostForm(const std::string& path, const std::string& parts, const std::string& headers) {
  return Replaced(Post(path, parts + "--b--\r\n", headers), "application/json", "multipart/form-data; boundary=b");
}

std::string FormPart(const std::string& name, const std::string& content) {
  return "--b\r\nContent-Disposition: form-data; name=\"" + name + (name == "file" ? R"("; filename="a)" : "") +
         "\"\r\n\r\n" + content + "\r\n";
}

std::string Replaced(std::string text, std::string_view from, std::string_view to) {
  const size_t at = text.find(from);
  return at == std::string::npos ? text : text.replace(at, from.size(), to);
}

TestWorkflow::Filter Replacing(std::string from, std::string to) {
  return [from = std::move(from), to = std::move(to)](const steps::Request& request, steps::Work& work) {
    work.text = work.arena.Copy(Replaced(std::string(request.body), from, to));
    return steps::Verdict::kReplace;
  };
}

steps::Verdict AskServer(const steps::Request& /*request*/, steps::Work& work) {
  return work.Ask({});
}

}  // namespace aurora::exchange
