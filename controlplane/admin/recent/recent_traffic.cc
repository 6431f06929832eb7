#include "controlplane/admin/recent/recent_traffic.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <map>
#include <memory_resource>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "controlplane/admin/recent/first_turns.h"
#include "controlplane/admin/usage/usage_log.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/request_features.h"
#include "shared/base/status.h"
#include "shared/base/string_map.h"
#include "shared/base/tags.h"
#include "shared/schema/replayed_sums.h"
#include "shared/schema/usage_findings.h"
#include "shared/uv/core_sharing.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kMinuteUs = 60'000'000;
constexpr int64_t kWindowMinutes = 60;
constexpr int64_t kCostOfClient = 5;  // the cost_source of a request that had the client's own credential

// Rows of earlier versions lack the name that the client sent, and a very long one is cut.
std::string_view RequestedModel(const schema::UsageRow& row, std::string& scratch) {
  constexpr size_t kCutAtBytes = 94;
  if (!row.alias.empty()) {
    return row.alias;
  }
  if (!row.requested_model.empty() && row.requested_model.size() < kCutAtBytes) {
    return row.requested_model;
  }
  if (row.provider.empty() || row.model.empty()) {
    return row.model;
  }
  return scratch.assign(row.provider).append("/").append(row.model);
}

// Rules and positions are left out, because they would only split the groups.
std::string_view FindingsOfMonitors(std::string_view findings, std::string& scratch) {
  std::set<std::pair<std::string_view, std::string_view>> effects;
  for (schema::UsageFinding finding; schema::TakeFinding(findings, finding);) {
    if (finding.monitored) {
      effects.emplace(finding.guardrail, finding.effect);
    }
  }

  scratch.clear();
  for (const auto& [guardrail, effect] : effects) {
    schema::AppendFinding({.guardrail = guardrail, .rule = {}, .effect = effect, .monitored = true, .position = {}},
                          scratch);
  }
  return scratch;
}

uint8_t FeaturesOf(const schema::UsageRow& row) {
  auto features = static_cast<uint8_t>(row.media & (kHasImage | kHasPdf));
  features |= row.image_input_tokens > 0 ? kHasImage : 0;
  features |= row.audio_input_tokens > 0 ? kHasAudio : 0;
  features |= row.web_searches > 0 ? kHasWebSearch : 0;
  return features;
}

bool HasProviderFailed(const schema::UsageRow& row) {
  return !row.provider.empty() &&
         (row.outcome == "server_error" || row.outcome == "timeout" || row.outcome == "connect_error");
}

// Counts requests by the seconds from their start to the end of the window's last minute.
class Timeline {
 public:
  void Add(int64_t until_us, int64_t started_us) {
    const int64_t age = (until_us / kMinuteUs + 1) * 60 - 1 - started_us / 1'000'000;
    ++by_age_[static_cast<size_t>(std::clamp<int64_t>(age, 0, std::ssize(by_age_) - 1))];
    ++requests_;
  }

  void Encode(v1::RecentTraffic::Timeline& out) const {
    for (uint32_t age = 0, last = 0; age < by_age_.size(); ++age) {
      if (by_age_[age] > 0) {
        out.add_gaps(age - std::exchange(last, age));
        out.add_requests(by_age_[age]);
      }
    }
  }

  int64_t requests() const { return requests_; }

 private:
  std::array<uint32_t, (kWindowMinutes + 1) * 60> by_age_ = {};
  int64_t requests_ = 0;
};

class Grouper {
 public:
  explicit Grouper(const v1::RecentTrafficRequest& request)
      : request_(request),
        first_keys_(request.first_key_ids().begin(), request.first_key_ids().end()),
        rule_tags_(request.rule_tags().begin(), request.rule_tags().end()) {}

  void Add(const schema::UsageRow& row) {
    Group* const group = GroupOf(row);
    if (group == nullptr) {
      ++omitted_;
      return;
    }
    const int64_t age = request_.until_us() / kMinuteUs - row.started_at_us / kMinuteUs;
    ++group->per_minute[static_cast<size_t>(std::clamp<int64_t>(age, 0, kWindowMinutes))];
    ++group->requests;
    if (group->timeline != nullptr) {
      group->timeline->Add(request_.until_us(), row.started_at_us);
    }
    for (size_t i = 0; row.cost_source != schema::kCostOfCacheHit && i < group->sums.size(); ++i) {
      // Most amounts are zero, and touching their sums would cost cache misses.
      if (const int64_t amount = row.*schema::kReplayedSums[i]; amount != 0) {
        group->sums[i] += static_cast<uint64_t>(amount);
      }
    }
  }

  void EncodeGroups() {
    EncodeTimelines();

    std::vector<Group*> sorted;
    sorted.reserve(groups_.size());
    for (Group& group : groups_) {
      sorted.push_back(&group);
    }
    std::sort(sorted.begin(), sorted.end(), [](const Group* a, const Group* b) {
      return std::pair(a->first, a->requests) > std::pair(b->first, b->requests);
    });
    for (Group* const group : sorted) {
      if (bytes_ < request_.bytes_max() - FirstTurnsBytesMax()) {
        group->encoded_at = out_.groups_size();
        Encode(*group);
      } else {
        omitted_ += group->requests;
      }
    }
  }

  // After EncodeGroups, with the oldest row first.
  void AddFirstTurn(const schema::UsageRow& row) {
    if (const Group* const group = GroupOf(row); group != nullptr && group->served && group->encoded_at >= 0) {
      first_turns_.Add(row, group->names[kRequestedModel], static_cast<uint32_t>(group->encoded_at));
    }
  }

  v1::RecentTraffic Finish() && {
    first_turns_.Encode(request_.until_us(), FirstTurnsBytesMax(), out_);
    out_.set_with_findings(true);
    out_.set_omitted_requests(omitted_);
    return std::move(out_);
  }

 private:
  static constexpr size_t kFramingBytes = 3;  // the tag and length of a field
  static constexpr size_t kFlags = 8;         // the bytes of a key before its names

  static constexpr size_t kRequestedModel = 3;  // its place among the names

  struct Group {
    std::array<std::string_view, 8> names;  // parts of its key
    bool served = false;
    bool has_session = false;
    bool client_credential = false;
    uint8_t service_tier = 0;
    bool first = false;
    uint8_t features = 0;
    bool provider_failed = false;
    bool cache_hit = false;
    Timeline* timeline = nullptr;
    int64_t requests = 0;
    int encoded_at = -1;
    std::array<uint64_t, schema::kReplayedSums.size()> sums = {};
    std::array<uint32_t, kWindowMinutes + 1> per_minute = {};
  };

  size_t FirstTurnsBytesMax() const { return request_.for_outage() ? request_.bytes_max() / 8 : 0; }

  // Null: there are too many.
  Timeline* TimelineOf(std::string_view requested_model) {
    constexpr size_t kTimelinesMax = 256;
    const bool has_room = timelines_.size() < kTimelinesMax || timelines_.contains(requested_model);
    return has_room ? &timelines_[requested_model] : nullptr;
  }

  // They get at most an eighth of the response.
  void EncodeTimelines() {
    std::vector<std::pair<std::string_view, const Timeline*>> sorted;
    sorted.reserve(timelines_.size());
    for (const auto& [name, timeline] : timelines_) {
      sorted.emplace_back(name, &timeline);
    }
    std::ranges::stable_sort(sorted, std::greater(), [](const auto& one) { return one.second->requests(); });
    for (size_t i = 0; i < sorted.size() && bytes_ < request_.bytes_max() / 8; ++i) {
      v1::RecentTraffic::Timeline& out = *out_.add_timelines();
      out.set_requested_model(IndexOf(sorted[i].first));
      sorted[i].second->Encode(out);
      bytes_ += out.ByteSizeLong() + kFramingBytes;
    }
  }

  // It runs for each row, so the string is sized only once.
  void SetKey(const std::array<uint8_t, kFlags>& flags, std::span<const std::string_view> names) {
    size_t size = flags.size();
    for (const std::string_view name : names) {
      size += name.size() + 1;
    }
    key_.resize(size);
    char* at = std::copy(flags.begin(), flags.end(), key_.data());
    for (const std::string_view name : names) {
      at = std::copy(name.begin(), name.end(), at);
      *at++ = '\0';
    }
  }

  // Other tags would only split the groups.
  std::string_view TagsOfRules(std::string_view tags) {
    tags_.clear();
    while (!rule_tags_.empty() && !tags.empty()) {
      if (const std::string_view tag = TakeTag(tags); rule_tags_.contains(tag)) {
        AppendTag(tag, tags_);
      }
    }
    return tags_;
  }

  // Returns how many of the rules' sizes the request exceeds.
  uint8_t SizeClassOf(const schema::UsageRow& row) const {
    const auto& sizes = request_.rule_input_tokens();
    const auto exceeded = std::lower_bound(sizes.begin(), sizes.end(), row.input_tokens) - sizes.begin();
    return static_cast<uint8_t>(std::min<ptrdiff_t>(exceeded, UINT8_MAX));
  }

  // Null: there are too many groups.
  Group* GroupOf(const schema::UsageRow& row) {
    const std::string_view findings = row.findings.empty() ? row.findings : FindingsOfMonitors(row.findings, findings_);
    const std::array names = {row.auth_key_id, row.user_path, row.endpoint, RequestedModel(row, scratch_),
                              row.provider,    row.model,     findings,     TagsOfRules(row.tags)};
    const bool served = row.status < 400;
    const bool client_credential = row.cost_source == kCostOfClient;
    const uint8_t features = FeaturesOf(row);
    const bool provider_failed = request_.for_outage() && !served && HasProviderFailed(row);
    const bool cache_hit = request_.for_outage() && row.cost_source == schema::kCostOfCacheHit;
    SetKey({served, row.session.empty(), client_credential, static_cast<uint8_t>(row.service_tier), SizeClassOf(row),
            features, provider_failed, cache_hit},
           names);
    if (const auto found = by_key_.find(key_); found != by_key_.end()) {
      return found->second;
    }
    if (groups_.size() == kRecentGroupsMax) {
      return nullptr;
    }
    Group& group = groups_.emplace_back(Group{.names = {},
                                              .served = served,
                                              .has_session = !row.session.empty(),
                                              .client_credential = client_credential,
                                              .service_tier = static_cast<uint8_t>(row.service_tier),
                                              .first = first_keys_.contains(row.auth_key_id),
                                              .features = features,
                                              .provider_failed = provider_failed,
                                              .cache_hit = cache_hit});
    char* const key = static_cast<char*>(keys_.allocate(key_.size(), 1));
    key_.copy(key, key_.size());
    for (size_t i = 0, at = kFlags; i < names.size(); at += names[i++].size() + 1) {
      group.names[i] = {key + at, names[i].size()};
    }
    group.timeline = served || provider_failed ? TimelineOf(group.names[kRequestedModel]) : nullptr;
    return by_key_[std::string_view(key, key_.size())] = &group;
  }

  uint32_t IndexOf(std::string_view name) {
    const auto [found, added] = name_indexes_.try_emplace(name, static_cast<uint32_t>(out_.names_size()));
    if (added) {
      out_.add_names(name.data(), name.size());
      bytes_ += name.size() + kFramingBytes;
    }
    return found->second;
  }

  void Encode(const Group& group) {
    v1::RecentTraffic::Group& out = *out_.add_groups();
    const auto& [key, path, endpoint, requested_model, provider, model, findings, tags] = group.names;
    out.set_auth_key_id(IndexOf(key));
    out.set_user_path(IndexOf(path));
    out.set_endpoint(IndexOf(endpoint));
    out.set_requested_model(IndexOf(requested_model));
    out.set_provider(IndexOf(provider));
    out.set_model(IndexOf(model));
    if (!findings.empty()) {
      out.set_findings(IndexOf(findings));
    }
    if (!tags.empty()) {
      out.set_tags(IndexOf(tags));
    }
    out.set_served(group.served);
    out.set_has_session(group.has_session);
    out.set_client_credential(group.client_credential);
    out.set_service_tier(group.service_tier);
    out.set_features(group.features);
    out.set_provider_failed(group.provider_failed);
    out.set_cache_hit(group.cache_hit);
    for (size_t minute = 0; minute < group.per_minute.size(); ++minute) {
      if (group.per_minute[minute] > 0) {
        out.set_minutes(out.minutes() | uint64_t{1} << minute);
        out.add_requests(group.per_minute[minute]);
      }
    }
    const auto last = std::find_if(group.sums.rbegin(), group.sums.rend(), [](uint64_t sum) { return sum != 0; });
    std::for_each(group.sums.begin(), last.base(), [&out](uint64_t sum) { out.add_sums(static_cast<int64_t>(sum)); });
    bytes_ += out.ByteSizeLong() + kFramingBytes;
  }

  const v1::RecentTrafficRequest& request_;
  const StringSet first_keys_;
  const StringSet rule_tags_;
  std::string key_;
  std::string tags_;
  std::string scratch_;
  std::string findings_;
  std::deque<Group> groups_;
  std::pmr::monotonic_buffer_resource keys_;  // Each row reads a key, so they lie close together.
  absl::flat_hash_map<std::string_view, Group*, TransparentHash> by_key_;
  std::map<std::string_view, Timeline> timelines_;  // by requested model
  FirstTurns first_turns_;
  int64_t omitted_ = 0;
  v1::RecentTraffic out_;
  StringMap<uint32_t> name_indexes_;
  size_t bytes_ = 0;  // of out_
};

}  // namespace

absl::StatusOr<v1::RecentTraffic> ReadRecentTraffic(const std::string& traffic_path,
                                                    const v1::RecentTrafficRequest& request) {
  AURORA_ASSIGN_OR_RETURN(UsageLog log, UsageLog::Open(traffic_path, std::nullopt));
  // If the oldest batch is damaged, it is not known which rows the bucket must supply.
  const absl::StatusOr<int64_t> first_id = log.FirstId();
  uv::LetLoopsGoFirst();
  const auto scan = [&log](sums::Interval ids, bool newest_first, schema::UsageVisitor visit) {
    return log.ForEach(ids, newest_first, visit);
  };
  AURORA_ASSIGN_OR_RETURN(v1::RecentTraffic traffic, GroupRecentTraffic(scan, request));
  if (first_id.ok()) {
    traffic.set_log_start_id(*first_id > 0 ? *first_id : request.until_us());
  }
  return traffic;
}

sums::Interval RecentIds(const v1::RecentTrafficRequest& request) {
  return {request.until_us() - kWindowMinutes * kMinuteUs, request.for_outage() ? request.until_us() : INT64_MAX};
}

absl::StatusOr<v1::RecentTraffic> GroupRecentTraffic(RowScan scan, const v1::RecentTrafficRequest& request) {
  constexpr int64_t kRowsPerOffer = 64;
  constexpr int64_t kRowsPerClockRead = 4096;
  const Duration within = request.for_outage() ? kReadForOutageWithin : kReadRecentWithin;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(within.micros());
  uv::CoreSharing core;
  Grouper grouper(request);
  int64_t rows = 0;
  int64_t read_seconds = 0;
  const auto visit = [&](const schema::UsageRow& row) {
    if (request.user_paths().empty() || access::Covers(request.user_paths(), row.user_path)) {
      grouper.Add(row);
    }
    if (++rows % kRowsPerOffer == 0) {
      core.Offer();
    }
    if (rows % kRowsPerClockRead == 0 && std::chrono::steady_clock::now() > deadline) {
      read_seconds = std::max<int64_t>(1, (request.until_us() - row.id) / 1'000'000);
    }
    return read_seconds == 0;
  };
  const sums::Interval hour = RecentIds(request);
  AURORA_RETURN_IF_ERROR(scan(hour, /*newest_first=*/true, visit));
  grouper.EncodeGroups();

  if (request.for_outage() && read_seconds == 0) {
    int64_t first_id = 0;
    const auto visit_first = [&](const schema::UsageRow& row) {
      first_id = first_id == 0 ? row.id : first_id;
      grouper.AddFirstTurn(row);
      if (++rows % kRowsPerOffer == 0) {
        core.Offer();
      }
      return row.id - first_id < FirstTurns::kWithinUs;
    };
    AURORA_RETURN_IF_ERROR(scan(hour, /*newest_first=*/false, visit_first));
  }
  v1::RecentTraffic traffic = std::move(grouper).Finish();
  traffic.set_read_seconds(read_seconds);
  return traffic;
}

}  // namespace aurora::traffic
