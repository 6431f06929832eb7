#include "dataplane/routing/health/credential_watch.h"

#include <algorithm>

namespace aurora::health {

void CredentialWatch::Count(model::Slot credential, int status, bool refused, Instant now) {
  const bool limited = status == 429 && !refused;  // An account without credit gets 429 too.
  auto at = std::find_if(entries_.begin(), entries_.end(),
                         [credential](const Entry& entry) { return entry.report.slot == credential; });
  if (refused || limited) {
    if (at == entries_.end()) {
      at = entries_.insert(at, Entry{});
      at->report.slot = credential;
    }
    at->latest = now;
    at->report.refused += refused ? 1 : 0;
    at->report.limited += limited ? 1 : 0;
    at->report.status = refused ? status : at->report.status;
    at->report.works = false;
  } else if (at != entries_.end() && status < 400 && now - at->latest >= kSettled) {
    at->report.works = true;
  }
}

std::vector<CredentialReport> CredentialWatch::Take() {
  std::vector<CredentialReport> reports;
  for (Entry& entry : entries_) {
    if (entry.report.refused + entry.report.limited > 0 || entry.report.works) {
      reports.push_back(entry.report);
    }
    entry.report.refused = entry.report.limited = 0;
  }
  entries_.erase(std::remove_if(entries_.begin(), entries_.end(), [](const Entry& e) { return e.report.works; }),
                 entries_.end());
  return reports;
}

}  // namespace aurora::health
