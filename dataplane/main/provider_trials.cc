#include "dataplane/main/provider_trials.h"

#include <atomic>
#include <chrono>
#include <utility>

#include "dataplane/proxy/explain/providers.h"
#include "dataplane/snapshot/builder/discovery.h"
#include "shared/base/status.h"

namespace aurora::server {
namespace {

using explain::TriedKey;

TriedKey Try(const model::Provider& provider, const snapshot::Via* via) {
  TriedKey out;
  out.id = provider.credentials.empty() ? "" : provider.credentials.front().id;
  if (provider.client_credential) {
    out.untested = true;
    out.problem = "only clients have a credential for this provider; send a request instead";
    return out;
  }
  if (provider::InfoOf(provider.type).models->path.empty()) {
    out.untested = true;
    out.problem = "providers of this type do not list their models; send a request instead";
    return out;
  }
  const auto began = std::chrono::steady_clock::now();
  const auto models = snapshot::FetchModels(provider, via);
  const auto took = std::chrono::steady_clock::now() - began;
  out.took_ms = std::chrono::duration_cast<std::chrono::milliseconds>(took).count();
  if (models.ok()) {
    out.models = models->size();
  } else {
    out.problem = Std(models.status().message());
  }
  return out;
}

std::string Problem(const char* text) {
  TriedKey none;
  none.problem = text;
  return explain::JsonOf(std::vector<TriedKey>{none});
}

}  // namespace

// Shared with the job, which may outlast the trial.
struct ProviderTrials::Work {
  std::vector<TriedKey> keys;  // read by the loop after the job has ended
  std::atomic<bool> ended{false};
};

struct ProviderTrials::Trial {
  Trial(uv::Loop& loop, Done then, absl::AnyInvocable<void()> late)
      : done(std::move(then)), timer(loop, std::move(late)) {}

  Done done;
  uv::Timer timer;
};

ProviderTrials::ProviderTrials(uv::Loop& loop, Via via) : loop_(loop), via_(std::move(via)) {}
ProviderTrials::~ProviderTrials() = default;

ProviderTrials::Lane* ProviderTrials::FreeLane() {
  for (const auto& lane : lanes_) {
    if (lane->work->ended) {
      return lane.get();
    }
  }
  return lanes_.size() < kAtOnceMax ? lanes_.emplace_back(std::make_unique<Lane>(loop_)).get() : nullptr;
}

void ProviderTrials::Run(const std::shared_ptr<const model::Catalog>& catalog, std::string_view provider, Done done) {
  const auto found = catalog->provider_by_name.find(provider);
  if (found == catalog->provider_by_name.end()) {
    done(explain::JsonOf(std::vector<TriedKey>()));
    return;
  }
  Lane* const lane = FreeLane();
  if (lane == nullptr) {
    done(Problem("other tests are still running; try again"));
    return;
  }
  const uint64_t id = next_id_++;
  auto trial = std::make_unique<Trial>(loop_, std::move(done), [this, id] { End(id, nullptr); });
  trial->timer.Start(kAnswerWithin);
  trials_.emplace(id, std::move(trial));
  const auto work = std::make_shared<Work>();
  lane->work = work;
  const model::Provider& asked = catalog->providers[found->second];
  lane->thread.Run(
      [catalog, &asked, via = via_(asked), work] {
        const snapshot::Via* const proxy = via.has_value() ? &*via : nullptr;
        for (const model::Credential& credential : asked.credentials) {
          model::Provider one = asked;
          one.credentials = {credential};
          work->keys.push_back(Try(one, proxy));
        }
        if (asked.credentials.empty()) {
          work->keys.push_back(Try(asked, proxy));
        }
        work->ended = true;
      },
      [this, id, work] { End(id, work.get()); });
}

// `work`: null if the time is over.
void ProviderTrials::End(uint64_t id, const Work* work) {
  auto node = trials_.extract(id);
  if (node.empty()) {
    return;
  }
  node.mapped()->done(work != nullptr ? explain::JsonOf(work->keys) : Problem("no response within 4.5 s"));
  loop_.Retire(std::move(node.mapped()));  // its timer may be on the stack
}

}  // namespace aurora::server
