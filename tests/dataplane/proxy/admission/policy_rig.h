// PolicyRig: a policy with one key and two providers, and the counters of a node that is alone. It has no exchange and
// no HTTP. Thread: one test.
#pragma once

#include <memory>
#include <string>

#include "dataplane/base/memory/arena.h"
#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/proxy/admission/admission.h"

namespace aurora::admission {

class PolicyRig final : public charges::Keeper {
 public:
  PolicyRig() {
    quota::Outbox out;
    keeper_.SetMembers(kMoment, {}, out).IgnoreError();
    environment.now = kMoment.at;
    environment.unix_us = 1'767'571'200'000'000;
    environment.arena = &arena_;
    environment.health = &health_;
    environment.charges = &charges_;
    key.id = "key-1";
    key.user_path = "/team";
    AddProvider("east", "small");
    AddProvider("west", "large");
  }

  void LimitTokens(int64_t max) {
    const quota::Limit limit{quota::MakeLimitId(8, static_cast<quota::Window>(model::LimitWindow::kMinute)), max};
    key.counted = {{.id = limit.id,
                    .max = max,
                    .place = keeper_.SetLimits(kMoment, {&limit, 1}).value().places[0],
                    .unit = model::LimitUnit::kTokens,
                    .window = model::LimitWindow::kMinute,
                    .path = nullptr}};
  }
  // A refund becomes visible with the keeper's next step.
  int64_t TokensLeft() {
    quota::Outbox out;
    keeper_time_.at = keeper_time_.at + Duration::Millis(100);
    keeper_.Step(keeper_time_, out);
    return charges_.Left(key.counted[0]);
  }

  // Makes `catalog` and `key` the current policy. The key's secret is "secret".
  const model::Snapshot& Publish() {
    auto snapshot = std::make_shared<model::Snapshot>();
    snapshot->catalog = std::make_shared<const model::Catalog>(catalog);
    snapshot->counts = !key.counted.empty();
    const model::SecretHash hash = crypto::Sha256Of("secret");
    auto shard = std::make_shared<model::KeyShard>();
    shard->emplace(hash, model::KeySecret{hash, 0, std::make_shared<const model::AuthKey>(key)});
    snapshot->key_shards[hash[0]] = shard;
    environment.snapshot = snapshot;
    return *snapshot;
  }
  Rejected Authenticate(Admission& admission, std::string_view credential = "secret") {
    return admission.Authenticate(credential, sha256_, nullptr, caller);
  }
  // 100 bytes of prompt and the first guess of the response make 525 tokens.
  static Demand SmallDemand() { return {.target = {0, 0}, .model = "small", .prompt_bytes = 100, .has_tokens = true}; }

  bool ready() const override { return confirmed; }
  void Wake() override {}
  Duration RetryAfter(quota::Index limit, int64_t units) override { return keeper_.RetryAfter(kMoment, limit, units); }

  Environment environment;
  model::Catalog catalog;
  model::AuthKey key;
  Caller caller;
  bool confirmed = true;  // by the other nodes

 private:
  static constexpr quota::Moment kMoment{Instant::FromMicros(1'000'000), 1'767'571'200};

  void AddProvider(const std::string& name, const std::string& model_name) {
    const auto index = static_cast<uint32_t>(catalog.providers.size());
    model::Provider& provider = catalog.providers.emplace_back();
    provider.name = name;
    provider.slot = index;
    provider.models = {model_name};
    model::Model& model = catalog.models.emplace_back();
    model.id = model.upstream_id = model_name;
    model.slot = model.provider_index = index;
    catalog.provider_by_name[name] = index;
    catalog.models_by_name[model_name] = {index};
    catalog.model_by_qualified_name[name + "/" + model_name] = index;
  }

  memory::Arena arena_;
  crypto::Sha256 sha256_;
  health::Health health_{Rng(1)};
  quota::Moment keeper_time_ = kMoment;
  quota::Words words_{1};
  quota::Keeper keeper_{{.node = 1, .life = 7, .first_number = 1}, words_, kMoment};
  charges::Charges charges_{words_, 0, *this, {Duration::Millis(30)}};
};

}  // namespace aurora::admission
