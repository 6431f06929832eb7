#include "controlplane/admin/sums/cells.h"

#include <algorithm>
#include <bit>

#include "shared/base/civil.h"
#include "shared/base/lower_case.h"
#include "shared/base/model_pattern.h"
#include "shared/base/status.h"
#include "shared/base/tags.h"

namespace aurora::sums {
namespace {

constexpr uint64_t kCellsVersion = 1;
constexpr uint32_t kNotSeen = UINT32_MAX;
constexpr uint64_t kTagsBit = uint64_t{1} << 20;
constexpr uint64_t kCredentialBit = uint64_t{1} << 22;
static_assert(uint64_t{2} << kPlaceOfTags == kTagsBit && uint64_t{2} << kPlaceOfCredential == kCredentialBit);

void PutVarint(uint64_t n, std::string& out) {
  for (; n >= 0x80; n >>= 7) {
    out += static_cast<char>(n | 0x80);
  }
  out += static_cast<char>(n);
}

int64_t Plus(int64_t sum, int64_t added) {
  return added <= 0 ? sum : sum + std::min(added, INT64_MAX - sum);
}

// After an error it returns zeros. A report spends most of its time here.
class CellReader {
 public:
  explicit CellReader(std::string_view bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  bool ok() const { return ok_; }
  bool done() const { return at_ == end_; }

  [[gnu::always_inline]] uint64_t Varint(uint64_t most) {
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !done(); shift += 7) {
      const auto byte = static_cast<uint8_t>(*at_++);
      value |= uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) {
        return value <= most ? value : Fail();
      }
    }
    return Fail();
  }

  TimeUnit Head() {
    ok_ = Varint(kCellsVersion) == kCellsVersion;
    return static_cast<TimeUnit>(Varint(static_cast<uint64_t>(TimeUnit::kNone)));
  }

  // Never empty, so that index 0 exists after an error too.
  [[gnu::always_inline]] std::vector<std::string_view> Names() {
    std::vector<std::string_view> names(std::max<size_t>(Varint(left()), 1));
    for (std::string_view& name : names) {
      const size_t size = Varint(UINT32_MAX);
      if (size > left()) {
        Fail();
        break;
      }
      name = {at_, size};
      at_ += size;
    }
    return names;
  }

  // Looks ahead from the end of the mask, because this name decides where the numbers before it are added.
  size_t PeekName(uint64_t mask, uint64_t bit, size_t most) {
    CellReader ahead = *this;
    for (int n = std::popcount((mask & (bit - 1)) >> 1); n > 0 && !ahead.done(); ++ahead.at_) {
      n -= static_cast<uint8_t>(*ahead.at_) < 0x80 ? 1 : 0;
    }
    const size_t index = ahead.Varint(most);
    return ahead.ok() ? index : Fail();
  }

  // Reads the rest of a cell, after its mask. With null for `sums` it is skipped.
  [[gnu::always_inline]] void AddSums(uint64_t mask, int64_t time_s, bool with_latencies, Sums* sums) {
    for (uint64_t bits = mask >> 1; bits != 0; bits &= bits - 1) {
      const auto value = static_cast<int64_t>(Varint(INT64_MAX));
      if (const auto index = static_cast<size_t>(std::countr_zero(bits)); sums != nullptr && index < kNumbers) {
        sums->numbers[index] = Plus(sums->numbers[index], value);
      }
    }
    const int64_t last_start_s = time_s + static_cast<int64_t>(Varint(kTimeMaxS));
    if (sums != nullptr) {
      sums->last_start_s = std::max(sums->last_start_s, last_start_s);
      sums->numbers[kPlaceOfTags] = sums->numbers[kPlaceOfCredential] = 0;
    }
    for (uint64_t n = Varint(Latencies::kBuckets); n > 0; --n) {
      const uint64_t bucket = Varint(Latencies::kBuckets - 1);
      const uint64_t count = Varint(UINT64_MAX);
      if (sums != nullptr && with_latencies) {
        sums->latencies.Add(bucket, count);
      }
    }
  }

 private:
  size_t left() const { return static_cast<size_t>(end_ - at_); }
  uint64_t Fail() {
    ok_ = false;
    at_ = end_;
    return 0;
  }

  const char* at_;
  const char* const end_;
  bool ok_ = true;
};

void PutSums(int64_t time_s, bool failed, const std::array<uint32_t, kNames>& names, const Sums& sums,
             std::string& out) {
  std::array<int64_t, kNumbers> numbers = sums.numbers;
  numbers[kPlaceOfTags] = names[kTags];
  numbers[kPlaceOfCredential] = names[kCredential];

  uint64_t mask = failed ? 1 : 0;
  for (size_t i = 0; i < kNumbers; ++i) {
    mask |= numbers[i] != 0 ? uint64_t{2} << i : 0;
  }
  PutVarint(mask, out);
  for (const int64_t number : numbers) {
    if (number != 0) {
      PutVarint(static_cast<uint64_t>(number), out);
    }
  }
  PutVarint(static_cast<uint64_t>(std::clamp<int64_t>(sums.last_start_s - time_s, 0, kTimeMaxS)), out);
  PutVarint(sums.latencies.entries().size(), out);
  for (const Latencies::Entry entry : sums.latencies.entries()) {
    PutVarint(entry.bucket, out);
    PutVarint(entry.count, out);
  }
}

// For the administrator of several teams, `top` has a path on each line.
bool IsAtOrBelow(std::string_view path, std::string_view top) {
  if (const size_t end = top.find('\n'); end != std::string_view::npos) {
    for (size_t at = 0, next = end; at < top.size(); at = next + 1, next = std::min(top.find('\n', at), top.size())) {
      if (next > at && IsAtOrBelow(path, top.substr(at, next - at))) {
        return true;
      }
    }
    return false;
  }
  return top.empty() || top == "/" || (path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/'));
}

bool IsModel(std::string_view name, std::string_view provider, std::string_view model) {
  return name.empty() || name == model ||
         (name.size() == provider.size() + 1 + model.size() && name.starts_with(provider) &&
          name[provider.size()] == '/' && name.ends_with(model));
}

bool IsPathOfPerson(std::string_view path, const Filter& filter) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const bool may_have_capitals =
      std::ranges::any_of(name, [](unsigned char c) { return (c >= 'A' && c <= 'Z') || c > 127; });
  const bool same = name == filter.person || (may_have_capitals && Utf8ToLower(name) == filter.person);
  return same && std::ranges::count(filter.namesakes, path) == 0;
}

absl::Status Malformed() {
  return DataLoss("usage totals are malformed");
}

}  // namespace

int64_t StartOf(TimeUnit unit, int64_t unix_s) {
  switch (unit) {
    case TimeUnit::kMinute:
      return unix_s - unix_s % 60;
    case TimeUnit::kHour:
      return unix_s - unix_s % kHourS;
    case TimeUnit::kDay:
      return unix_s - unix_s % kDayS;
    case TimeUnit::kMonth:
      return (unix_s / kDayS - CivilFromDays(unix_s / kDayS).day + 1) * kDayS;
    case TimeUnit::kNone:
      break;
  }
  return 0;
}

std::string_view PathPrefix(std::string_view path, int depth) {
  size_t end = 0;
  for (int i = 0; i < depth && end != std::string_view::npos; ++i) {
    end = path.find('/', end + 1);
  }
  return path.substr(0, end);
}

void Sums::Add(const Sums& other, bool with_latencies) {
  for (size_t i = 0; i < kNumbers; ++i) {
    numbers[i] = Plus(numbers[i], other.numbers[i]);
  }
  last_start_s = std::max(last_start_s, other.last_start_s);
  if (with_latencies) {
    latencies.Add(other.latencies);
  }
}

void Sums::SetPromptCacheSavings(int64_t nano_usd) {
  numbers[kPromptCacheGainNanoUsd] = std::max<int64_t>(nano_usd, 0);
  numbers[kPromptCacheLossNanoUsd] = -std::clamp<int64_t>(nano_usd, -INT64_MAX, 0);
}

double Sums::PromptCacheHitRate() const {
  const int64_t input = numbers[kInputTokens];
  const int64_t cached = std::min(numbers[kCachedInputTokens], input);
  return input <= 0 ? 0 : static_cast<double>(cached) / static_cast<double>(input);
}

bool Filter::Matches(const Cell& cell) const {
  return (cell.failed || !only_failed) && (key.empty() || key == cell.names[kKey]) &&
         IsAtOrBelow(cell.names[kPath], path) && (provider.empty() || provider == cell.names[kProvider]) &&
         IsModel(model, cell.names[kProvider], cell.names[kModel]) &&
         (alias.empty() || ModelMatches(alias, "", cell.names[kAlias])) &&
         (tag.empty() || HasTag(cell.names[kTags], tag)) &&
         (person.empty() || IsPathOfPerson(cell.names[kPath], *this));
}

size_t Cells::KeyHash::operator()(const Key& key) const {
  uint64_t hash = static_cast<uint64_t>(key.time_s) * 2 + (key.failed ? 1 : 0);
  static_assert(kNames % 2 == 0);
  for (size_t i = 0; i < kNames; i += 2) {
    hash = (std::rotl(hash, 23) ^ (uint64_t{key.names[i]} << 32 | key.names[i + 1])) * 0x9e3779b97f4a7c15ULL;
  }
  return hash ^ hash >> 32;
}

Cells::Cells(const Selection& selection) : selection_(selection), names_({""}), indexes_({{"", 0}}), last_places_(1) {}

uint32_t Cells::IndexOf(size_t field, std::string_view name) {
  if (field == kPath && selection_.path_depth > 0) {
    name = PathPrefix(name, selection_.path_depth);
  }
  if (const auto found = indexes_.find(name); found != indexes_.end()) {
    return found->second;
  }
  const auto index = static_cast<uint32_t>(names_.size());
  indexes_.emplace(names_.emplace_back(name), index);
  last_places_.push_back(0);
  return index;
}

Sums& Cells::At(Key key, int64_t time_s, bool failed) {
  if (time_s != last_time_s_) {
    last_time_s_ = time_s;
    last_start_s_ = StartOf(selection_.unit, std::clamp<int64_t>(time_s, 0, kTimeMaxS - 1));
  }
  key.time_s = last_start_s_;
  key.failed = failed && selection_.by_failed;
  uint32_t& last = last_places_[key.names[kKey]];
  if (cells_.empty() || cells_[last].first != key) {
    const auto [place, added] = places_.try_emplace(key, static_cast<uint32_t>(cells_.size()));
    if (added) {
      cells_.emplace_back(key, Sums());
    }
    last = place->second;
  }
  return cells_[last].second;
}

Sums& Cells::At(const Cell& cell) {
  Key key;
  for (size_t field = 0; field < kNames; ++field) {
    key.names[field] = selection_.names[field] ? IndexOf(field, cell.names[field]) : 0;
  }
  return At(key, cell.time_s, cell.failed);
}

void Cells::Add(const Cell& cell, const Sums& sums) {
  At(cell).Add(sums, selection_.latencies);
}

void Cells::Subtract(const Cell& cell, const Sums& sums, std::span<const Number> numbers) {
  Sums& stored = At(cell);
  for (const Number number : numbers) {
    stored.numbers[number] -= std::min(stored[number], sums[number]);
  }
}

absl::Status Cells::AddEncoded(std::string_view bytes, const Filter& filter, TimeRange range) {
  CellReader reader(bytes);
  reader.Head();
  std::vector<std::string_view> names = reader.Names();
  const size_t no_name = names.size();
  names.emplace_back();
  // Each name is looked up once: as a path, which may be cut, and as anything else.
  std::vector<uint32_t> known(2 * names.size(), kNotSeen);
  Cell cell;
  std::array<size_t, kNames> indexes = {};
  while (!reader.done()) {
    cell.time_s = static_cast<int64_t>(reader.Varint(kTimeMaxS));
    for (size_t field = 0; field < kTags; ++field) {
      indexes[field] = reader.Varint(no_name - 1);
      cell.names[field] = names[indexes[field]];
    }
    const uint64_t mask = reader.Varint(UINT64_MAX);
    cell.failed = (mask & 1) != 0;
    indexes[kTags] = (mask & kTagsBit) == 0 ? no_name : reader.PeekName(mask, kTagsBit, no_name - 1);
    cell.names[kTags] = names[indexes[kTags]];
    const bool has_credential = selection_.names[kCredential] && (mask & kCredentialBit) != 0;
    indexes[kCredential] = has_credential ? reader.PeekName(mask, kCredentialBit, no_name - 1) : no_name;
    cell.names[kCredential] = names[indexes[kCredential]];
    if (!reader.ok() || cell.time_s < range.since_s || cell.time_s >= range.until_s || !filter.Matches(cell)) {
      reader.AddSums(mask, cell.time_s, false, nullptr);
      continue;
    }
    Key key;
    for (size_t field = 0; field < kNames; ++field) {
      if (selection_.names[field]) {
        uint32_t& index = known[2 * indexes[field] + (field == kPath ? 1 : 0)];
        index = index == kNotSeen ? IndexOf(field, cell.names[field]) : index;
        key.names[field] = index;
      }
    }
    reader.AddSums(mask, cell.time_s, selection_.latencies, &At(key, cell.time_s, cell.failed));
  }
  return reader.ok() ? absl::OkStatus() : Malformed();
}

std::string Cells::Encode() const {
  std::string out;
  PutVarint(kCellsVersion, out);
  PutVarint(static_cast<uint64_t>(selection_.unit), out);
  PutVarint(names_.size(), out);
  for (const std::string& name : names_) {
    PutVarint(name.size(), out);
    out += name;
  }
  for (const auto& [key, sums] : cells_) {
    PutVarint(static_cast<uint64_t>(key.time_s), out);
    for (size_t field = 0; field < kTags; ++field) {
      PutVarint(key.names[field], out);
    }
    PutSums(key.time_s, key.failed, key.names, sums, out);
  }
  return out;
}

void Cells::ForEach(absl::FunctionRef<void(const Cell&, const Sums&)> visit) const {
  for (const auto& [key, sums] : cells_) {
    Cell cell{key.time_s, {}, key.failed};
    for (size_t field = 0; field < kNames; ++field) {
      cell.names[field] = names_[key.names[field]];
    }
    visit(cell, sums);
  }
}

int64_t Cells::Total(Number number) const {
  int64_t total = 0;
  for (const auto& [key, sums] : cells_) {
    total = Plus(total, sums[number]);
  }
  return total;
}

absl::StatusOr<TimeUnit> UnitOfEncoded(std::string_view bytes) {
  CellReader reader(bytes);
  const TimeUnit unit = reader.Head();
  return reader.ok() ? absl::StatusOr<TimeUnit>(unit) : Malformed();
}

}  // namespace aurora::sums
