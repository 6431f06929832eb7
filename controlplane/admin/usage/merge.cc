#include "controlplane/admin/usage/merge.h"

#include <algorithm>
#include <string>

#include "absl/strings/numbers.h"

namespace aurora::traffic {

void Merge(v1::ListUsageResponse part, size_t size, Ranking ranking, v1::ListUsageResponse* all) {
  auto* const entries = all->mutable_entries();
  for (v1::UsageEntry& entry : *part.mutable_entries()) {
    if (ranking.Admits(entry.latency_us(), entry.cost_nano_usd())) {  // A node of 0.6.0 ignores the bounds.
      entries->Add(std::move(entry));
    }
  }
  // A page may be short because its time ran out. Nothing is known of that node below its token.
  int64_t known_from = 0;
  for (const std::string& token : {all->next_page_token(), part.next_page_token()}) {
    int64_t id = 0;
    known_from = absl::SimpleAtoi(token, &id) ? std::max(known_from, id) : known_from;
  }
  if (ranking.sorts()) {
    ranking.KeepHighest(size, *all);
    all->set_next_page_token(known_from > 0 ? std::to_string(known_from) : "");
    return;
  }

  std::sort(entries->begin(), entries->end(), [](const v1::UsageEntry& a, const v1::UsageEntry& b) {
    return a.id() != b.id() ? a.id() > b.id() : a.node_id() < b.node_id();
  });
  while (!entries->empty() && entries->rbegin()->id() < known_from) {
    entries->RemoveLast();
  }
  // The next page begins below an id, so entries of two nodes with the same id stay on one page.
  size_t kept = std::min(size, static_cast<size_t>(entries->size()));
  while (kept > 0 && kept < static_cast<size_t>(entries->size()) &&
         entries->Get(static_cast<int>(kept)).id() == entries->Get(static_cast<int>(kept) - 1).id()) {
    ++kept;
  }
  const int cut = static_cast<int>(kept);
  if (entries->size() > cut || known_from > 0) {
    all->set_next_page_token(std::to_string(entries->size() > cut ? entries->Get(cut - 1).id() : known_from));
  }
  entries->DeleteSubrange(cut, entries->size() - cut);
}

}  // namespace aurora::traffic
