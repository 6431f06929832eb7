#include "controlplane/admin/audit_copies/sign_ins.h"

#include "shared/protojson/protojson.h"

namespace aurora::admin {

void SignIns::Count(const std::string& address, bool accepted, int64_t now_ms) {
  std::pair<std::string, bool> key(address, accepted);
  if (tries_.size() >= kAddressesMax && !tries_.contains(key)) {
    key.first = "others";
  }
  Tries& tries = tries_[key];
  if (tries.count++ == 0) {
    tries.first_ms = now_ms;
  }
}

std::vector<audit::Entry> SignIns::Take(int64_t now_ms, bool all) {
  std::vector<audit::Entry> due;
  for (auto at = tries_.begin(); at != tries_.end();) {
    Tries& tries = at->second;
    const bool waits = tries.written_ms != 0 && now_ms - tries.written_ms < kTogetherMs;
    if (waits && !all) {
      ++at;
      continue;
    }
    if (tries.count == 0) {
      at = tries_.erase(at);
      continue;
    }
    audit::Entry& entry = due.emplace_back();
    entry.actor = at->first.second ? "dashboard" : "unknown";
    entry.action = at->first.second ? "sign_in" : "refuse";
    entry.kind = "SignIn";
    entry.id = entry.address = at->first.first;
    if (tries.count > 1) {
      entry.detail = std::to_string(tries.count) + " times since " + protojson::FormatTime(tries.first_ms / 1000, 0);
    }
    tries = {0, 0, now_ms};
    ++at;
  }
  return due;
}

}  // namespace aurora::admin
