#include "dataplane/snapshot/builder/discovery.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <iterator>

#include <nlohmann/json.hpp>

#include "dataplane/snapshot/builder/context_sizes.h"
#include "dataplane/snapshot/builder/discovery_http.h"
#include "dataplane/snapshot/builder/listed_model.h"
#include "shared/base/status.h"
#include "shared/http/url.h"
#include "shared/json/parse.h"

namespace aurora::snapshot {
namespace {

constexpr size_t kNameMax = 256;
constexpr size_t kCursorMax = 1024;

// Two descriptions of a provider with the same fingerprint have the same list of models.
std::string Fingerprint(const model::Provider& p) {
  std::string out = p.constant_lines + p.base_path + (p.tls ? "s" : "") + p.ca_file;
  for (const model::Credential& c : p.credentials) {
    out += c.header_lines;
  }
  return out;
}

// The cursor comes from the provider. It is encoded as one query value, whatever it contains.
std::string NextPage(std::string_view parameter, std::string_view cursor) {
  std::string out(parameter);
  http::PercentEncode(cursor.substr(0, kCursorMax), [&out](std::string_view part) { out += part; });
  return out;
}

// Such a server is asked even if its models are configured, because only it knows their context sizes.
bool ReportsContextSizes(const model::Provider& provider) {
  return !provider.client_credential && provider.self_hosted() && !provider::InfoOf(provider.type).models->path.empty();
}

int64_t UnixMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

}  // namespace

bool CanDiscover(const model::Provider& provider) {
  return provider.models.empty() && !provider.client_credential &&
         !provider::InfoOf(provider.type).models->path.empty();
}

std::string ModelListPath(const model::Provider& provider) {
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  if (!type.models->version.empty()) {
    return std::string(type.models->version) + std::string(type.models->path);
  }
  return std::string(provider::VersionPath(type, provider.base_path)) + std::string(type.models->path);
}

absl::StatusOr<ModelPage> ParseModelList(const provider::ModelList& list, std::string_view json) {
  const auto root = ParseJson(json);
  if (root.is_discarded()) {
    return InvalidArgument("the response is not JSON");
  }
  const auto member = root.find(list.member);
  const auto& entries = root.is_object() && member != root.end() ? *member : root;
  if (!entries.is_array()) {
    return InvalidArgument("the response is neither an array nor an object with an array `" + std::string(list.member) +
                           "`");
  }
  ModelPage page;
  for (const auto& entry : entries) {
    if (!entry.is_object() || !entry.contains(list.name) || !entry[list.name].is_string()) {
      continue;
    }
    DiscoveredModel m;
    m.id = entry[list.name].get<std::string>();
    if (m.id.starts_with(list.name_prefix)) {
      m.id.erase(0, list.name_prefix.size());
    }
    ReadListedModel(entry, m);
    if (!m.id.empty() && m.id.size() <= kNameMax && page.models.size() < kModelsMax) {
      page.models.push_back(std::move(m));
    }
  }
  if (root.is_array()) {
    return page;
  }
  const auto more = root.find(list.more);
  if (list.more.empty() || (more != root.end() && more->is_boolean() && more->get<bool>())) {
    const auto cursor = root.find(list.cursor);
    if (cursor != root.end() && cursor->is_string() && !cursor->get<std::string>().empty()) {
      page.next = NextPage(list.cursor_parameter, cursor->get<std::string>());
    }
  }
  return page;
}

absl::StatusOr<std::vector<DiscoveredModel>> FetchModels(const model::Provider& configured, const Via* via,
                                                         const std::atomic<bool>* cancel) {
  model::Provider provider = configured;
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  if (!type.models->version.empty() && provider.base_path.ends_with(type.version_path)) {
    provider.base_path.resize(provider.base_path.size() - type.version_path.size());  // the list has another version
  }
  std::vector<DiscoveredModel> all;
  const std::string path = ModelListPath(provider);
  std::string next;
  for (size_t i = 0; i < kPagesMax && all.size() < kModelsMax; ++i) {
    const char* separator = path.find('?') == std::string::npos ? "?" : "&";
    AURORA_ASSIGN_OR_RETURN(std::string body,
                            Get(provider, next.empty() ? path : path + separator + next, via, cancel));
    absl::StatusOr<ModelPage> read = ParseModelList(*provider::InfoOf(provider.type).models, body);
    if (!read.ok()) {
      return WithContext("GET " + provider.authority + provider.base_path + path, read.status());
    }
    ModelPage& page = *read;
    page.models.resize(std::min(page.models.size(), kModelsMax - all.size()));
    all.insert(all.end(), std::make_move_iterator(page.models.begin()),
               std::make_move_iterator(page.models.end()));
    // The same cursor again would cause an endless loop.
    if (page.next.empty() || page.next == next) {
      break;
    }
    next = std::move(page.next);
  }
  return all;
}

Discovery::Discovery(DiscoveryOptions options)
    : options_(std::move(options)),
      jobs_({.first_round_max = options_.first_round_max,
             .plan = [this](const auto& catalog) { return Plan(catalog); },
             .on_change =
                 [this](const JobReport& job) {
                   if (options_.on_change) {
                     options_.on_change(ReportOf(job));
                   }
                 },
             .on_failing =
                 [this](const std::vector<JobReport>& failing) {
                   if (options_.on_failing) {
                     options_.on_failing(ReportsOf(failing));
                   }
                 }}) {}

Jobs Discovery::Plan(const std::shared_ptr<const model::Catalog>& catalog) {
  Jobs jobs;
  for (const model::Provider& provider : catalog->providers) {
    if (CanDiscover(provider) || ReportsContextSizes(provider)) {
      jobs.emplace(provider.name, Job{.provider = provider.name,
                                      .stamp = Fingerprint(provider),
                                      .run = [this, catalog, &provider] { return Ask(provider); }});
    }
  }
  const std::lock_guard lock(mu_);
  std::erase_if(lists_, [&jobs](const auto& list) { return !jobs.contains(list.first); });
  return jobs;
}

absl::StatusOr<Duration> Discovery::Ask(const model::Provider& provider) {
  const std::optional<Via> via = options_.via ? options_.via(provider) : std::nullopt;
  absl::StatusOr<std::vector<DiscoveredModel>> listed = FetchModels(provider, via.has_value() ? &*via : nullptr);
  if (!listed.ok() && !CanDiscover(provider)) {
    constexpr Duration kTryAgain = Duration::Seconds(300);
    return kTryAgain;  // Its models are known, so this is no problem to report.
  }
  AURORA_ASSIGN_OR_RETURN(std::vector<DiscoveredModel> models, std::move(listed));
  AddContextSizes(provider, via.has_value() ? &*via : nullptr, models);
  if (options_.on_server && !models.empty() && CanDiscover(provider)) {
    options_.on_server(provider, std::ranges::all_of(models, &DiscoveredModel::of_known_server));
  }
  options_.on_models(provider.name, models);
  const std::lock_guard lock(mu_);
  lists_[provider.name] = {models.size(), UnixMs()};
  return options_.refresh_every;
}

ProviderDiscovery Discovery::ReportOf(const JobReport& job) const {
  const std::lock_guard lock(mu_);
  const auto found = lists_.find(job.provider);
  const List list = found == lists_.end() ? List() : found->second;
  return {job.provider, list.models, list.fetched_unix_ms, job.error};
}

std::vector<ProviderDiscovery> Discovery::ReportsOf(const std::vector<JobReport>& jobs) const {
  std::vector<ProviderDiscovery> out;
  for (const JobReport& job : jobs) {
    out.push_back(ReportOf(job));
  }
  return out;
}

}  // namespace aurora::snapshot
