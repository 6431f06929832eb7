#include "dataplane/plan/driver/traffic.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>
#include <utility>

#include "dataplane/plan/replay/inherited_caches.h"
#include "dataplane/telemetry/metering/reprice.h"
#include "shared/base/status.h"
#include "shared/schema/replayed_sums.h"
#include "shared/schema/usage_findings.h"

namespace aurora::plan {
namespace {

std::vector<model::Finding> ReadFindings(std::string_view text) {
  std::vector<model::Finding> findings;
  for (schema::UsageFinding finding; schema::TakeFinding(text, finding);) {
    const auto effect = std::ranges::find(model::kEffectNames, finding.effect) - model::kEffectNames.begin();
    if (effect < std::ssize(model::kEffectNames)) {
      findings.push_back({.guardrail = finding.guardrail, .effect = static_cast<model::Effect>(effect)});
    }
  }
  return findings;
}

Group GroupOf(const v1::RecentTraffic& part, const v1::RecentTraffic::Group& in) {
  const auto name = [&part](uint32_t index) {
    return index < static_cast<uint32_t>(part.names_size()) ? part.names(static_cast<int>(index)) : std::string_view();
  };
  const int64_t requests =
      std::max<int64_t>(1, std::accumulate(in.requests().begin(), in.requests().end(), int64_t{0}));
  schema::UsageRow mean;
  mean.service_tier = in.service_tier();
  for (int i = 0; i < in.sums_size() && i < std::ssize(schema::kReplayedSums); ++i) {
    const int64_t sum = in.sums(i);
    mean.*schema::kReplayedSums[static_cast<size_t>(i)] = sum / requests + (2 * (sum % requests) >= requests ? 1 : 0);
  }
  return {.key_id = name(in.auth_key_id()),
          .user_path = name(in.user_path()),
          .endpoint = name(in.endpoint()),
          .requested_model = name(in.requested_model()),
          .provider = name(in.provider()),
          .model = name(in.model()),
          .tags = in.has_tags() ? name(in.tags()) : "",
          .served = in.served(),
          .has_session = in.has_session(),
          .client_credential = in.client_credential(),
          .requests = requests,
          .minutes = in.minutes(),
          .per_minute = {in.requests().data(), static_cast<size_t>(in.requests_size())},
          .tokens = metering::TokensOf(mean),
          .latency_us = mean.latency_us,
          .findings = ReadFindings(in.has_findings() ? name(in.findings()) : ""),
          .features = static_cast<uint8_t>(in.features()),
          .provider_failed = in.provider_failed(),
          .cache_hit = in.cache_hit()};
}

// `groups`: those of this part.
void AddFirstTurns(const v1::RecentTraffic& part, std::span<Group> groups, InheritedCaches& caches) {
  std::vector<Turn> turns;
  for (const v1::RecentTraffic::FirstTurns& sent : part.first_turns()) {
    const int count = std::min({sent.groups_size(), sent.ages_us_size(), sent.input_tokens_size(),
                                sent.output_tokens_size(), sent.cached_tokens_size()});
    turns.clear();
    for (int i = 0; i < count && sent.groups(i) < groups.size(); ++i) {
      turns.push_back({-sent.ages_us(i), sent.input_tokens(i), sent.output_tokens(i), sent.cached_tokens(i),
                       &groups[sent.groups(i)].inherited_cached_tokens});
    }
    caches.Add(sent.caller(), turns, sent.has_more());
  }
}

}  // namespace

absl::Status Traffic::Read(const google::protobuf::RepeatedPtrField<std::string>& parts, const StringSet& changed) {
  for (const std::string& bytes : parts) {
    v1::RecentTraffic& part = *google::protobuf::Arena::CreateMessage<v1::RecentTraffic>(&arena_);
    if (!part.ParseFromString(bytes)) {
      return InvalidArgument("the recent requests of a node cannot be read");
    }
    for (const v1::RecentTraffic::Group& group : part.groups()) {
      by_region_[part.region()].emplace_back(GroupOf(part, group)).origin = origins_.size();
    }
    origins_.push_back(&part);
    AddTimelines(part);
    omitted_ += part.omitted_requests();
    if (part.read_seconds() > 0 && (read_seconds_ == 0 || part.read_seconds() < read_seconds_)) {
      read_seconds_ = part.read_seconds();
    }
  }
  SetPulses();
  SetInheritedCaches();

  for (auto& [region, groups] : by_region_) {
    const auto others = std::partition(groups.begin(), groups.end(),
                                       [&changed](const Group& group) { return changed.contains(group.key_id); });
    std::sort(others, groups.end(), [](const Group& a, const Group& b) { return a.requests > b.requests; });
  }
  return absl::OkStatus();
}

void Traffic::AddTimelines(const v1::RecentTraffic& part) {
  for (const v1::RecentTraffic::Timeline& timeline : part.timelines()) {
    if (timeline.requested_model() >= static_cast<uint32_t>(part.names_size())) {
      continue;
    }
    Pulse& pulse = pulses_[part.names(static_cast<int>(timeline.requested_model()))];
    size_t age = 0;
    for (int i = 0; i < std::min(timeline.gaps_size(), timeline.requests_size()); ++i) {
      if (age += timeline.gaps(i); age < kSeconds) {
        pulse.shares[kSeconds - 1 - age] += static_cast<float>(timeline.requests(i));
      }
    }
  }
}

// Turns the counts of AddTimelines into shares.
void Traffic::SetPulses() {
  for (auto& [name, pulse] : pulses_) {
    for (size_t first = 0; first < kSeconds; first += 60) {
      const std::span minute = std::span(pulse.shares).subspan(first, 60);
      const float requests = std::accumulate(minute.begin(), minute.end(), 0.0F);
      for (float& share : minute) {
        share = requests > 0 ? share / requests : 1.0F / 60;
      }
    }
  }
  for (auto& [region, groups] : by_region_) {
    for (Group& group : groups) {
      const auto pulse = pulses_.find(group.requested_model);
      group.pulse = pulse == pulses_.end() ? nullptr : &pulse->second;
    }
  }
}

// Requires: the groups are still in the order of their parts.
void Traffic::SetInheritedCaches() {
  InheritedCaches caches;
  std::map<std::string_view, size_t> next_group;  // by region
  for (const v1::RecentTraffic* const part : origins_) {
    const auto count = static_cast<size_t>(part->groups_size());
    const size_t first = std::exchange(next_group[part->region()], next_group[part->region()] + count);
    if (count > 0) {
      AddFirstTurns(*part, std::span(by_region_[part->region()]).subspan(first, count), caches);
    }
  }
  caches.Finish();

  for (auto& [region, groups] : by_region_) {
    for (Group& group : groups) {
      group.inherited_cached_tokens /= group.requests;
    }
  }
}

int64_t WholeRequests(double requests) {
  return requests > 0 ? std::max<int64_t>(1, std::llround(requests)) : 0;
}

}  // namespace aurora::plan
