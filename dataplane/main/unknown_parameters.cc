#include "dataplane/main/unknown_parameters.h"

namespace aurora::server {

void UnknownParameters::Count(std::string_view protocol, std::string_view name, bool rejected) {
  Key key(protocol, name, rejected);
  std::unique_lock lock(mu_);
  if (counts_.size() >= kNamesMax && !counts_.contains(key)) {
    std::get<1>(key) = "other";
  }
  const bool first = counts_[key]++ == 0;
  lock.unlock();
  if (first) {
    raise_("'" + std::string(name) + "' of the protocol " + std::string(protocol) + " is unknown, so translation " +
           (rejected ? "rejects" : "drops") +
           " it. Upgrade Aurora, or add the name to server.allow_unsupported if requests work without it");
  }
}

void UnknownParameters::CollectInto(metrics::Families& families) const {
  std::unique_lock lock(mu_);
  const std::map<Key, uint64_t> counts = counts_;
  lock.unlock();
  for (const auto& [key, count] : counts) {
    const auto& [protocol, name, rejected] = key;
    families.Counter(
        "aurora_unknown_parameters_total",
        "Translations that met an unknown field, tool type, content block or input item. Beyond 100 names the "
        "parameter is other.",
        {{"client_protocol", protocol}, {"parameter", name}, {"action", rejected ? "rejected" : "dropped"}},
        static_cast<double>(count));
  }
}

}  // namespace aurora::server
