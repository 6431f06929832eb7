#include "controlplane/bucket/log_archive/layout.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/civil_time.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/bucket/archive/vault.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"

namespace aurora::log_archive {
namespace {

constexpr std::string_view kAddedFolder = "added/";
constexpr std::string_view kIndexFolder = "index/";
constexpr absl::CivilDay kEpoch(1970, 1, 1);

std::string DateOf(int64_t day) {
  return absl::FormatCivilTime(kEpoch + day);
}

std::optional<int64_t> DayOf(std::string_view date) {
  absl::CivilDay day;
  return absl::ParseCivilTime(Absl(date), &day) ? std::optional<int64_t>(day - kEpoch) : std::nullopt;
}

std::string KeyMark(std::string_view key_id) {
  return absl::StrCat("-k", crypto::HexLower(key_id), "-");
}

// The node id comes last, because it may contain the separator.
std::optional<v1::LogPieceInfo> ParseAdded(std::string_view file) {
  enum Field : uint8_t { kFirstId, kLastId, kOldestStart, kKey, kRegion, kRandom, kNode };
  const std::vector<std::string> fields = absl::StrSplit(Absl(file), absl::MaxSplits('-', kNode));
  int64_t first_id = 0;
  int64_t last_id = 0;
  int64_t oldest_start_us = 0;
  if (fields.size() <= kNode || !absl::SimpleAtoi(fields[kFirstId], &first_id) ||
      !absl::SimpleAtoi(fields[kLastId], &last_id) || !absl::SimpleAtoi(fields[kOldestStart], &oldest_start_us)) {
    return std::nullopt;
  }

  v1::LogPieceInfo piece;
  piece.set_first_id(first_id);
  piece.set_last_id(last_id);
  piece.set_oldest_start_us(oldest_start_us);
  piece.set_region(crypto::HexDecode(fields[kRegion]).value_or(""));
  piece.set_node_id(fields[kNode]);
  return piece;
}

}  // namespace

Layout::Layout(std::string_view cluster_id) : cluster_(bucket::ShortCode(cluster_id)) {}

std::string Layout::ListPrefix() const {
  return absl::StrCat("log/", cluster_, "/list/");
}

ListedDays Layout::Parse(std::span<const s3::Listed> listed) const {
  const size_t prefix_size = ListPrefix().size();
  ListedDays days;
  for (const s3::Listed& object : listed) {
    const std::string_view name = std::string_view(object.name).substr(prefix_size);
    if (name.starts_with(kAddedFolder)) {
      if (std::optional<v1::LogPieceInfo> piece = ParseAdded(name.substr(kAddedFolder.size()))) {
        piece->set_name(object.name);
        days[piece->last_id() / traffic::kDayUs].added.push_back(*piece);
      }
    } else if (name.starts_with(kIndexFolder)) {
      if (const std::optional<int64_t> day = DayOf(name.substr(kIndexFolder.size()))) {
        days[*day].index_etag = object.etag;
      }
    }
  }
  return days;
}

std::string Layout::NewAddedName(const v1::LogPieceInfo& piece, std::string_view key_id) const {
  return absl::StrCat(ListPrefix(), Absl(kAddedFolder), piece.first_id(), "-", piece.last_id(), "-",
                      piece.oldest_start_us(), KeyMark(key_id), crypto::HexLower(piece.region()), "-",
                      bucket::RandomName(), "-", piece.node_id());
}

bool Layout::IsAddedWithKey(const v1::LogPieceInfo& piece, std::string_view key_id) {
  return piece.name().contains(KeyMark(key_id));
}

std::string Layout::IndexName(int64_t day) const {
  return absl::StrCat(ListPrefix(), Absl(kIndexFolder), DateOf(day));
}

std::string Layout::MergedFolder(int64_t day) const {
  return absl::StrCat("log/", cluster_, "/merged/", DateOf(day), "/");
}

std::string Layout::RepricedFolder() const {
  return absl::StrCat("log/", cluster_, "/repriced/");
}

std::string Layout::RepricedPrefix(std::string_view node_id) const {
  return absl::StrCat(RepricedFolder(), bucket::ShortCode(node_id), "-");
}

std::string Layout::ErasedName() const {
  return absl::StrCat("log/", cluster_, "/erased");
}

std::string Layout::PromptsFolder() const {
  return absl::StrCat("prompts/", cluster_, "/");
}

std::string Layout::PromptsPrefix(int64_t day, std::string_view node_id) const {
  return absl::StrCat(PromptsFolder(), DateOf(day), "/", bucket::ShortCode(node_id), "-");
}

std::optional<int64_t> Layout::DayOfPrompts(std::string_view name) const {
  name.remove_prefix(PromptsFolder().size());
  return DayOf(name.substr(0, name.find('/')));
}

}  // namespace aurora::log_archive
