#include "tests/sim/connection/access/control.h"

#include <algorithm>
#include <utility>

#include "dataplane/routing/auth/access.h"
#include "shared/crypto/sha256.h"
#include "tests/sim/connection/policy.h"
#include "tests/sim/connection/text.h"

namespace aurora::connsim {
namespace {

class ModelRewriter final : public steps::RequestFilter {
 public:
  ModelRewriter(const Errand& errand, int& count) : errand_(errand), count_(count) {}

  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override {
    const Rewrite& rewrite = *errand_.rewrite;
    body_ = request.body;
    if (rewrite.added.has_value()) {
      body_.insert(1, Cat(R"("other_models":[")", Tag(kModelTag, *rewrite.added), "\"],"));
    } else {
      const bool is_passthrough = errand_.task == Task::kPassthrough;
      const size_t begin = std::string_view(R"({"model":")").size();
      body_.replace(begin, body_.find('"', begin) - begin,
                    is_passthrough ? Tag(kModelTag, rewrite.model->place.model) : rewrite.model->Text());
    }

    if (rewrite.wait == Duration()) {
      return OnReply(200, "", work);
    }
    return work.Ask({.start = [wait = rewrite.wait](std::function<void(int)> done) {
      Kernel::Get().After(wait, [done = std::move(done)] { done(200); });
    }});
  }

  steps::Verdict OnReply(int /*status*/, std::string_view /*body*/, steps::Work& work) override {
    ++count_;
    work.text = body_;
    return steps::Verdict::kReplace;
  }

 private:
  const Errand& errand_;
  int& count_;
  std::string body_;
};

void AddPlaces(const AccessPlan& plan, model::Catalog& catalog) {
  for (model::Slot slot = 0; slot < kProviders; ++slot) {
    model::Provider provider = ServerAt(ProviderName(slot), slot, kFirstTargetPort + slot);
    provider.resilience = {
        .breaker_failures = 0, .cooldown = Duration::Millis(200), .resend_unanswered = plan.scenario.resends};
    model::Credential& credential = provider.credentials.emplace_back();
    credential.slot = slot;
    credential.header_lines = "Authorization: Bearer provider-credential\r\n";
    catalog.provider_by_name[provider.name] = slot;
    catalog.providers.push_back(std::move(provider));
  }

  for (model::Slot slot = 0; slot < kPlaces; ++slot) {
    const Place place = Place::At(slot);
    model::Model& listed = catalog.models.emplace_back();
    listed.id = listed.upstream_id = Tag(kModelTag, place.model);
    listed.slot = slot;
    listed.provider_index = static_cast<uint32_t>(place.provider);
    catalog.model_by_qualified_name[place.Qualified()] = slot;
    catalog.models_by_name[listed.id].push_back(slot);
    catalog.aliases[place.Alias()] = {
        .name = place.Alias(),
        .targets = {{.model = place.Qualified(), .hedge_after = plan.hedges ? kHedgeAfter : Duration()},
                    {.model = place.Fallback().Qualified(), .order = 1}}};
  }
}

// The places are visited in the order of their names, so the lists are sorted.
void WriteRules(const Rules& rules, model::AuthKey& key, model::Catalog& catalog) {
  std::vector<std::string> listed;
  for (size_t i = 0; i < kPlaces; ++i) {
    const std::string name = Place::At(i).Qualified();
    if (rules.bans[i] != Ban::kNotOnKeyList) {
      listed.push_back(name);
    }
    if (rules.bans[i] == Ban::kKeyDenies) {
      key.denied_models.push_back(name);
    } else if (rules.bans[i] == Ban::kTeamDenies) {
      catalog.team_rules["/team"].denied_models.push_back(name);
      catalog.team_rules["/team"].reasons.model_denied = "its team denies it";
    } else if (rules.bans[i] == Ban::kOverride) {
      catalog.overrides[name] = {.selector = name, .enabled = false, .user_paths = {}};
    }
  }
  if (listed.size() < kPlaces) {
    key.allowed_models = std::move(listed);
  }

  if (rules.closed_provider.has_value()) {
    key.allowed_providers = {{ProviderName(0), ProviderName(1), ProviderName(2)}};
    std::erase(*key.allowed_providers, ProviderName(*rules.closed_provider));
  }
  policy::IndexOverrides(catalog);
}

}  // namespace

Control::Control(const AccessPlan& plan, model::CountedLimits limits, Publish publish)
    : plan_(plan), limits_(std::move(limits)), publish_(std::move(publish)), rewritten_(plan.errands.size()) {
  registry_.CountApiKey("/team", 1);
  registry_.SetKey("first", objects::IdKey{std::string(32, 'k')});
  for (size_t i = 0; i < kPlaces; ++i) {
    const Place place = Place::At(i);
    registry_.Put({.provider = ProviderName(place.provider),
                   .id = FileAt(place),
                   .owner = "/team",
                   .models = {{Tag(kModelTag, place.model), ""}}});
  }
  for (size_t provider = 0; provider < kProviders; ++provider) {
    registry_.Put({.provider = ProviderName(provider), .id = ForeignFileAt(provider), .owner = "/other"});
  }
  latest_.counts = true;
}

void Control::Enforce(const Rules& rules) {
  auto catalog = std::make_shared<model::Catalog>();
  auto key = std::make_shared<model::AuthKey>();
  key->id = key->name = "key";
  key->user_path = "/team";
  key->counted = limits_;
  catalog->has_teams = true;
  AddPlaces(plan_, *catalog);
  WriteRules(rules, *key, *catalog);

  const crypto::Digest digest = crypto::Sha256Of(kApiKey);
  auto shard = std::make_shared<model::KeyShard>();
  if (rules.has_key) {
    (*shard)[digest] = {.sha256 = digest, .not_after_ms = 0, .key = std::move(key)};
  }
  latest_.key_shards[digest[0]] = std::move(shard);
  latest_.catalog = std::move(catalog);
  PublishLatest();
}

void Control::PublishLatest() {
  ++latest_.seq;
  latest_.objects = registry_.Build();
  publish_(std::make_shared<const model::Snapshot>(latest_));
}

void Control::StepsFor(const steps::Request& request, const model::Snapshot& /*snapshot*/, steps::StepList& steps) {
  const std::vector<size_t> tags = FindTags(kPromptTag, request.body);
  if (tags.empty() || !plan_.errands[tags[0]].calls_model() || !plan_.errands[tags[0]].rewrite.has_value()) {
    return;
  }
  const Errand& errand = plan_.errands[tags[0]];
  const bool is_elsewhere = plan_.workflow_for_each_provider && errand.rewrite->only_at.has_value() &&
                            request.provider != ProviderName(*errand.rewrite->only_at);
  if (!is_elsewhere) {
    steps.Add<ModelRewriter>(errand, rewritten_[tags[0]]);
  }
}

Control::Workflow Control::WorkflowOf(const steps::Request& request, const model::Snapshot& snapshot) const {
  const model::Catalog& catalog = *snapshot.catalog;
  const model::Provider& provider = catalog.providers[catalog.provider_by_name.find(request.provider)->second];
  return {.id = plan_.workflow_for_each_provider ? &provider : nullptr};
}

void Control::Record(std::vector<objects::Object> objects, Done done) {
  Kernel& kernel = Kernel::Get();
  kernel.After(kernel.UpTo(Duration::Millis(3)), [this, objects = std::move(objects), done = std::move(done)] {
    for (const objects::Object& object : objects) {
      registry_.Put(object);
    }
    if (!objects.empty()) {
      PublishLatest();
    }
    done(kDone);
  });
}

}  // namespace aurora::connsim
