#include "dataplane/routing/pool/watch.h"

#include <set>
#include <utility>

namespace aurora::pool {
namespace {

// A pod that is replaced refuses connections for some seconds before it leaves the DNS. A hang has been proved already.
Duration DelayOfEvent(State state) {
  if (state == State::kHung) {
    return {};
  }
  return Duration::Seconds(state == State::kSlow ? 60 : 20);
}

}  // namespace

std::vector<News> Watch::Look(const Pools& pools, Instant now) {
  std::vector<News> news;
  std::map<std::string, Entry> avoided;
  std::set<std::string> present;
  for (const auto& [slot, pool] : pools) {
    for (const auto& server : pool.servers) {
      const std::string subject = "server " + server->address() + " of provider " + pool.provider;
      present.insert(subject);
      const State state = server->state();
      const auto known = avoided_.find(subject);
      if (state == State::kHealthy || (state == State::kBusy && known == avoided_.end())) {
        continue;
      }

      Entry& entry = avoided[subject] = known == avoided_.end() ? Entry{now} : known->second;
      if (!entry.reported && state != State::kBusy && now >= entry.since + DelayOfEvent(state)) {
        entry.reported = true;
        std::string text = subject + " is avoided because it is ";
        text.append(kStateNames[static_cast<size_t>(state)]).append(": ").append(server->Reason(now));
        news.push_back({true, std::move(text)});
      }
    }
  }

  for (const auto& [subject, entry] : avoided_) {
    if (entry.reported && !avoided.contains(subject)) {
      const char* const end = present.contains(subject) ? "" : " or is replaced: it has left the pool";
      news.push_back({false, subject + " works again" + end});
    }
  }
  avoided_ = std::move(avoided);
  return news;
}

}  // namespace aurora::pool
