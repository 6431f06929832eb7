#include "dataplane/base/types/findings.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "shared/metrics/name_numbers.h"

namespace aurora::model {
namespace {

// In the order of a conversation, so that a later position has a higher number.
constexpr auto kFindingPlaces =
    std::to_array<std::string_view>({"", "tools", "system", "messages", "input", "contents", "response"});
constexpr int kIndexesPerPlace = 9000;
static_assert(kFindingPlaces.size() * kIndexesPerPlace <= UINT16_MAX);
constexpr size_t kRuleBytesMax = 64;

using SeriesNames = metrics::NameNumbers<Findings::kSeriesMax>;

SeriesNames& AllSeries() {
  static auto* const names = new SeriesNames();  // NOLINT: never destroyed
  return *names;
}

// A series is named by a byte for the effect, a byte for `monitored`, the guardrail, a tab and the rule.
uint16_t SeriesOf(const Finding& finding) {
  const std::string effect = {static_cast<char>(finding.effect), static_cast<char>(finding.monitored)};
  const std::string guardrail = effect + std::string(finding.guardrail) + '\t';
  // A remote detector chooses the names of its rules, so they can hold any byte, and must not fill the table.
  std::string rule(finding.rule.substr(0, kRuleBytesMax));
  std::ranges::replace_if(rule, [](char c) { return c < ' ' || c > '~'; }, '?');
  size_t series = AllSeries().NumberOf(guardrail + rule, Findings::kSeriesMax * 3 / 4);
  if (series == 0) {
    series = AllSeries().NumberOf(guardrail + "other", Findings::kSeriesMax - 2 * kEffectNames.size());
  }
  if (series == 0) {
    series = AllSeries().NumberOf(effect + "(other)\tother", Findings::kSeriesMax);
  }
  return static_cast<uint16_t>(series);
}

uint16_t PackPosition(const Finding& finding) {
  const auto* const place = std::ranges::find(kFindingPlaces, finding.place);
  if (place == kFindingPlaces.end()) {
    return 0;
  }
  const int index = finding.index >= 0 && finding.index < kIndexesPerPlace - 1 ? finding.index + 1 : 0;
  return static_cast<uint16_t>((place - kFindingPlaces.begin()) * kIndexesPerPlace + index);
}

}  // namespace

std::string Finding::Position() const {
  return std::string(place) + (place.empty() || index < 0 ? "" : "[" + std::to_string(index) + "]");
}

void Findings::Add(const Finding& finding) {
  const Entry added = {SeriesOf(finding), PackPosition(finding)};
  for (Entry& entry : entries_) {
    if (entry.series == 0 || entry.series == added.series) {
      entry = {added.series, std::max(entry.position, added.position)};
      return;
    }
  }
  // After blocks comes the only finding of a guardrail with its effect, so that the totals of guardrails stay exact.
  const auto importance = [&](const Entry& entry) {
    const Finding one = OfSeries(entry.series);
    const auto is_similar = [&](const Entry& other) {
      const Finding two = OfSeries(other.series);
      return other.series != entry.series && two.guardrail == one.guardrail && two.effect == one.effect;
    };
    const bool only = !is_similar(added) && std::ranges::none_of(entries_, is_similar);
    const bool blocks = one.effect == Effect::kBlocked;
    return std::tuple(blocks && !one.monitored, only, blocks, one.effect, entry.position);
  };
  Entry& least = *std::ranges::min_element(entries_, {}, importance);
  if (importance(least) < importance(added)) {
    least = added;
  }
}

size_t Findings::size() const {
  return static_cast<size_t>(std::ranges::find(entries_, 0, &Entry::series) - entries_.begin());
}

Finding Findings::operator[](size_t i) const {
  Finding finding = OfSeries(entries_[i].series);
  finding.place = kFindingPlaces[entries_[i].position / size_t{kIndexesPerPlace}];
  finding.index = entries_[i].position % kIndexesPerPlace - 1;
  return finding;
}

Finding Findings::OfSeries(size_t series) {
  const std::string_view name = AllSeries().NameOf(series);
  const size_t tab = name.rfind('\t');
  return {.guardrail = name.substr(2, tab - 2),
          .rule = name.substr(tab + 1),
          .effect = static_cast<Effect>(name[0]),
          .monitored = name[1] != 0};
}

}  // namespace aurora::model
