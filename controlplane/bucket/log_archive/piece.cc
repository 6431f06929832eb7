#include "controlplane/bucket/log_archive/piece.h"

#include <algorithm>
#include <bit>
#include <utility>

#include <zstd.h>

#include "controlplane/admin/usage/block_reads.h"
#include "shared/base/status.h"

namespace aurora::log_archive {
namespace {

constexpr size_t kBatchRowsMax = 256;
constexpr size_t kDecompressedBytesMax = size_t{256} << 20;

// With these, one piece in 2000 is fetched in vain.
constexpr size_t kFilterBytesPerTerm = 2;
constexpr uint64_t kFilterProbes = 11;
constexpr size_t kFilterBytesMin = 32;

// A request id is filed under its beginning, so that a search for a UUID also finds the ids that continue it. A longer
// id than a UUID is also filed whole, because many may have one beginning.
constexpr size_t kIdBeginningBytes = 32;
constexpr size_t kUuidBytes = 36;

// The checksum is stored, so it is the same in all versions. Its bits are mixed as in SplitMix64.
uint64_t HashOfTerm(std::string_view term) {
  uint64_t hash = schema::UsageBatchChecksum(term);
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
  return hash ^ (hash >> 31);
}

size_t BitOfProbe(uint64_t hash, uint64_t probe, std::string_view filter) {
  return (hash + probe * (std::rotl(hash, 32) | 1)) % (8 * filter.size() - 1);
}

std::string FilterOf(std::vector<uint64_t> terms) {
  std::ranges::sort(terms);
  terms.erase(std::ranges::unique(terms).begin(), terms.end());

  std::string filter(std::max(kFilterBytesMin, kFilterBytesPerTerm * terms.size()), '\0');
  for (const uint64_t hash : terms) {
    for (uint64_t probe = 0; probe < kFilterProbes; ++probe) {
      const size_t bit = BitOfProbe(hash, probe, filter);
      filter[bit / 8] = static_cast<char>(filter[bit / 8] | 1 << bit % 8);
    }
  }
  return filter;
}

// Returns "" if the filters cannot tell.
std::string_view FiledUnder(const traffic::Terms& terms) {
  using Kind = traffic::Terms::Kind;
  const std::string_view value = terms.value;
  switch (terms.kind) {
    case Kind::kNone:
    case Kind::kSession:
      return value;
    case Kind::kRequestId:
      return value.size() > kUuidBytes ? value : value.substr(0, kIdBeginningBytes);
    case Kind::kRequestIdPrefix:
      return value.size() >= kIdBeginningBytes ? value.substr(0, kIdBeginningBytes) : "";
  }
  return "";
}

}  // namespace

bool PieceBuilder::Takes(const schema::UsageRow& row) const {
  if (empty()) {
    return true;
  }
  const bool has_room = rows_ < kPieceRowsMax && bytes_ < kPieceBytesMax;
  const bool is_same_day = row.id / traffic::kDayUs == piece_.info.first_id() / traffic::kDayUs;
  return has_room && is_same_day && row.node_id == piece_.info.node_id();
}

void PieceBuilder::Add(const schema::UsageRow& row, int64_t revision, std::string_view region) {
  v1::LogPieceInfo& info = piece_.info;
  if (empty()) {
    info.set_node_id(std::string(row.node_id));
    info.set_region(std::string(region));
    info.set_first_id(row.id);
    info.set_oldest_start_us(row.id);
  }
  ++rows_;
  info.set_last_id(row.id);
  info.set_oldest_start_us(std::clamp<int64_t>(row.started_at_us, 0, info.oldest_start_us()));

  terms_.push_back(HashOfTerm(row.request_id.substr(0, kIdBeginningBytes)));
  if (row.request_id.size() > kUuidBytes) {
    terms_.push_back(HashOfTerm(row.request_id));
  }
  if (!row.session.empty()) {
    terms_.push_back(HashOfTerm(row.session));
  }

  if (batch_.count() == kBatchRowsMax || revision != revision_) {
    EndBatch();
  }
  revision_ = revision;
  schema::UsageRow copy = row;
  for (const schema::UsageField& field : schema::kUsageFields) {
    if (field.form == schema::UsageForm::kName) {
      copy.*field.text = CopyOf(row.*field.text);
    }
  }
  batch_.Add(copy);
}

std::string_view PieceBuilder::CopyOf(std::string_view name) {
  if (name.empty()) {
    return {};
  }
  if (const auto known = names_.find(name); known != names_.end()) {
    return *known;
  }
  char* const bytes = static_cast<char*>(name_bytes_.allocate(name.size(), 1));
  return *names_.emplace(bytes, name.copy(bytes, name.size())).first;
}

void PieceBuilder::EndBatch() {
  if (batch_.count() == 0) {
    return;
  }
  v1::LogPiece::Batch& batch = *piece_.rows.add_batches();
  batch.set_data(std::string(batch_.Finish()));
  batch.set_revision(revision_);
  bytes_ += batch.data().size();

  batch_.Clear();
  names_.clear();
  name_bytes_.release();
}

Piece PieceBuilder::Finish() {
  EndBatch();
  piece_.info.set_filter(FilterOf(std::exchange(terms_, {})));
  rows_ = 0;
  bytes_ = 0;
  return std::exchange(piece_, {});
}

bool MayHave(const v1::LogPieceInfo& piece, const traffic::Terms& terms) {
  const std::string_view term = FiledUnder(terms);
  const std::string& filter = piece.filter();
  if (term.empty() || filter.empty()) {
    return true;
  }

  const uint64_t hash = HashOfTerm(term);
  for (uint64_t probe = 0; probe < kFilterProbes; ++probe) {
    const size_t bit = BitOfProbe(hash, probe, filter);
    if ((filter[bit / 8] >> bit % 8 & 1) == 0) {
      return false;
    }
  }
  return true;
}

std::string Compress(const google::protobuf::MessageLite& message) {
  const std::string plain = message.SerializeAsString();
  std::string bytes(ZSTD_compressBound(plain.size()), '\0');
  bytes.resize(ZSTD_compress(bytes.data(), bytes.size(), plain.data(), plain.size(), ZSTD_CLEVEL_DEFAULT));
  return bytes;
}

absl::Status Decompress(std::string_view bytes, google::protobuf::MessageLite& message) {
  // The values that stand for errors are beyond the bound too.
  const uint64_t size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  std::string plain(size <= kDecompressedBytesMax ? size : 0, '\0');
  const bool is_whole = ZSTD_decompress(plain.data(), plain.size(), bytes.data(), bytes.size()) == size;
  return is_whole && message.ParseFromString(plain) ? absl::OkStatus() : DataLoss("an object of the log is malformed");
}

absl::Status AddPiece(bucket::Vault& vault, const Layout& layout, const Piece& piece) {
  const std::string name = layout.NewAddedName(piece.info, vault.key_id());
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, vault.Encrypt(name, Compress(piece.rows)));
  return vault.store().Put(name, bytes, std::nullopt).status();
}

absl::StatusOr<v1::LogPiece> DecryptPiece(const bucket::Vault& vault, const v1::LogPieceInfo& info,
                                          std::string_view bytes) {
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret compressed, info.key().empty()
                                                               ? vault.Decrypt(info.name(), bytes)
                                                               : crypto::Open(info.key(), bytes, info.name()));
  v1::LogPiece piece;
  AURORA_RETURN_IF_ERROR(Decompress(compressed.Reveal(), piece));
  return piece;
}

absl::StatusOr<v1::LogDay> DecryptIndex(const bucket::Vault& vault, const std::string& name, std::string_view bytes) {
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret plain, vault.Decrypt(name, bytes));
  v1::LogDay index;
  if (!index.ParseFromArray(plain.Reveal().data(), static_cast<int>(plain.size()))) {
    return DataLoss("the object " + name + " is malformed");
  }
  return index;
}

bool IsUnreadable(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status) || absl::IsFailedPrecondition(status);
}

}  // namespace aurora::log_archive
