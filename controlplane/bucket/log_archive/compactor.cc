#include "controlplane/bucket/log_archive/compactor.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "aurora/v1/erasure.pb.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/bucket/log_archive/erasing.h"
#include "controlplane/bucket/log_archive/piece.h"
#include "controlplane/bucket/log_archive/prompts.h"
#include "controlplane/bucket/log_archive/repricing.h"
#include "controlplane/bucket/log_archive/row_merge.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/erasure/rows.h"

namespace aurora::log_archive {
namespace {

constexpr size_t kCallersMax = 20'000;

}  // namespace

// One change of a day's index.
class Compactor::DayMerge {
 public:
  DayMerge(bucket::Vault& vault, const Layout& layout, int64_t day, const erasure::Selection& erasures)
      : vault_(vault), layout_(layout), day_(day), erasures_(erasures) {}

  absl::Status Run(std::span<const v1::LogPieceInfo> added) {
    AURORA_RETURN_IF_ERROR(vault_.CheckConditionalWrites());
    AURORA_RETURN_IF_ERROR(ReadIndex());

    std::map<std::string_view, std::vector<const v1::LogPieceInfo*>> by_node;
    for (const v1::LogPieceInfo& piece : added) {
      by_node[piece.node_id()].push_back(&piece);
    }
    for (const auto& [node_id, pieces] : by_node) {
      AURORA_RETURN_IF_ERROR(MergeNode(pieces));
    }
    const erasure::Selection pending = PendingErasures();
    AURORA_RETURN_IF_ERROR(EraseInOtherPieces(pending));
    if (merged_.empty() && !has_other_key_ && pending.empty()) {
      return absl::OkStatus();
    }

    // After an error the new pieces stay until their day expires, because the write may have happened.
    AURORA_RETURN_IF_ERROR(vault_.Write(layout_.IndexName(day_), NewIndex(), etag_).status());
    for (const std::string& name : merged_) {
      AURORA_RETURN_IF_ERROR(vault_.store().Delete(name));
    }
    return absl::OkStatus();
  }

 private:
  // A damaged index is replaced. One with an unknown key is not, because other nodes may have that key.
  absl::Status ReadIndex() {
    const std::string name = layout_.IndexName(day_);
    const absl::StatusOr<s3::Object> object = vault_.store().Get(name);
    if (!object.ok()) {
      return absl::IsNotFound(object.status()) ? absl::OkStatus() : object.status();
    }
    etag_ = object->etag;
    has_other_key_ = crypto::SealedKeyId(object->bytes) != vault_.key_id();

    absl::StatusOr<v1::LogDay> index = DecryptIndex(vault_, name, object->bytes);
    if (absl::IsDataLoss(index.status())) {
      return absl::OkStatus();
    }
    AURORA_ASSIGN_OR_RETURN(stored_, std::move(index));
    has_more_callers_ = stored_.has_more_callers();
    for (const v1::LogDay::Caller& caller : stored_.callers()) {
      NoteCaller(caller.auth_key_id(), caller.user_path());
    }
    return absl::OkStatus();
  }

  // The merged pieces that overlap the added ones are written again.
  absl::Status MergeNode(std::vector<const v1::LogPieceInfo*> pieces) {
    const std::string node_id = pieces.front()->node_id();
    int64_t first_id = INT64_MAX;
    int64_t last_id = 0;
    for (const v1::LogPieceInfo* const piece : pieces) {
      first_id = std::min(first_id, piece->first_id());
      last_id = std::max(last_id, piece->last_id());
    }
    for (const v1::LogPieceInfo& piece : stored_.pieces()) {
      if (piece.node_id() == node_id && piece.last_id() >= first_id && piece.first_id() <= last_id) {
        pieces.push_back(&piece);
      }
    }

    PieceBuilder builder;
    absl::Status written;
    std::string request_id;
    const auto add = [&](const schema::UsageRow& row, const v1::LogPieceInfo& source, int64_t revision) {
      if (!builder.Takes(row)) {
        written = Write(builder.Finish());
      }
      builder.Add(erasures_.ErasesRow(row) ? erasure::Erased(row, request_id) : row, revision, source.region());
      NoteCaller(row.auth_key_id, row.user_path);
      return written.ok();
    };
    const auto load = [this](PieceInfos next) { return Load(*next.front()); };
    AURORA_RETURN_IF_ERROR(MergeRows(std::move(pieces), Order::kOldestFirst, /*text=*/"", load, add));
    AURORA_RETURN_IF_ERROR(written);
    return builder.empty() ? absl::OkStatus() : Write(builder.Finish());
  }

  // Returns the erasures of people that reach into the index.
  std::vector<erasure::Selection::Shared> ErasuresOf(const v1::LogDay& index) const {
    int64_t oldest_start_us = INT64_MAX;
    for (const v1::LogPieceInfo& piece : index.pieces()) {
      oldest_start_us = std::min(oldest_start_us, piece.oldest_start_us());
    }
    std::vector<erasure::Selection::Shared> reaching;
    for (const auto& [id, one] : erasures_.by_id()) {
      if (!one->person().empty() && one->until_us() >= oldest_start_us) {
        reaching.push_back(one);
      }
    }
    return reaching;
  }

  erasure::Selection PendingErasures() const {
    const std::set<std::string> done(stored_.erasure_ids().begin(), stored_.erasure_ids().end());
    erasure::Selection pending;
    for (const erasure::Selection::Shared& one : ErasuresOf(stored_)) {
      if (!done.contains(one->id())) {
        pending.Add(*one);
      }
    }
    return pending;
  }

  // Those that MergeNode has written again have nothing to erase.
  absl::Status EraseInOtherPieces(const erasure::Selection& pending) {
    const auto is_erased = [&pending](const v1::LogDay::Caller& caller) {
      return pending.ErasesRequest(caller.user_path(), /*started_at_us=*/0);
    };
    if (!stored_.has_more_callers() && std::ranges::none_of(stored_.callers(), is_erased)) {
      return absl::OkStatus();
    }

    for (const v1::LogPieceInfo& piece : stored_.pieces()) {
      if (merged_.contains(piece.name())) {
        continue;
      }
      AURORA_ASSIGN_OR_RETURN(std::vector<Piece> copies, ErasedCopiesOf(vault_, piece, pending));
      for (Piece& copy : copies) {
        AURORA_RETURN_IF_ERROR(Write(std::move(copy)));
        merged_.insert(piece.name());
      }
    }
    return absl::OkStatus();
  }

  // A piece that cannot be read stays where it is, so that queries report it.
  absl::StatusOr<v1::LogPiece> Load(const v1::LogPieceInfo& info) {
    const absl::StatusOr<s3::Object> object = vault_.store().Get(info.name());
    absl::StatusOr<v1::LogPiece> piece = object.ok() ? DecryptPiece(vault_, info, object->bytes) : object.status();
    if (IsUnreadable(piece.status())) {
      return v1::LogPiece();
    }
    merged_.insert(info.name());
    return piece;
  }

  absl::Status Write(Piece piece) {
    v1::LogPieceInfo& info = piece.info;
    info.set_name(layout_.MergedFolder(day_) + bucket::RandomName());
    info.set_key(crypto::RandomBytes(crypto::kSealKeyBytes));
    AURORA_ASSIGN_OR_RETURN(const std::string bytes, crypto::Seal(info.key(), Compress(piece.rows), info.name()));
    AURORA_RETURN_IF_ERROR(vault_.store().Put(info.name(), bytes, std::nullopt).status());
    written_.push_back(std::move(info));
    return absl::OkStatus();
  }

  void NoteCaller(std::string_view key, std::string_view path) {
    if (const auto known = paths_.find(key); known != paths_.end() && known->second.contains(path)) {
      return;
    }
    has_more_callers_ = has_more_callers_ || ++callers_ > kCallersMax;
    if (!has_more_callers_) {
      paths_[std::string(key)].insert(std::string(path));
    }
  }

  v1::LogDay NewIndex() const {
    v1::LogDay index;
    for (const v1::LogPieceInfo& piece : stored_.pieces()) {
      if (!merged_.contains(piece.name())) {
        *index.add_pieces() = piece;
      }
    }
    index.mutable_pieces()->Add(written_.begin(), written_.end());
    // An erasure that this node does not know is left out, because it was not applied to the added pieces.
    for (const erasure::Selection::Shared& one : ErasuresOf(index)) {
      index.add_erasure_ids(one->id());
    }

    index.set_has_more_callers(has_more_callers_);
    for (const auto& [key, paths] : paths_) {
      for (const std::string& path : paths) {
        v1::LogDay::Caller& caller = *index.add_callers();
        caller.set_auth_key_id(key);
        caller.set_user_path(path);
      }
    }
    return index;
  }

  bucket::Vault& vault_;
  const Layout& layout_;
  const int64_t day_;
  const erasure::Selection& erasures_;

  v1::LogDay stored_;
  std::string etag_;  // It is empty if there is no index.
  bool has_other_key_ = false;

  std::set<std::string> merged_;  // the names of the pieces whose rows are in `written_`
  std::vector<v1::LogPieceInfo> written_;
  StringMap<StringSet> paths_;  // by key
  size_t callers_ = 0;
  bool has_more_callers_ = false;
};

absl::StatusOr<ListedDays> Compactor::List() {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault_.store().List(layout_.ListPrefix()));
  return layout_.Parse(listed);
}

void Compactor::SetErasures(std::shared_ptr<const erasure::Selection> erasures) {
  if (erasures != erasures_) {
    erasures_ = std::move(erasures);
    erased_indexes_.clear();
    erased_prompts_.clear();
  }
}

absl::Status Compactor::Run(int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const ListedDays days, List());
  const int64_t first_day = (now_ms - retention_.rows.millis()) / traffic::kDayMs;
  AURORA_RETURN_IF_ERROR(MergeDays(days, first_day));
  AURORA_RETURN_IF_ERROR(ExpirePrompts(now_ms));
  AURORA_RETURN_IF_ERROR(FinishErasures());

  if (days.empty() || days.begin()->first >= first_day) {
    return absl::OkStatus();
  }
  return DeleteDay(days.begin()->first, days.begin()->second);
}

absl::Status Compactor::MergeDays(const ListedDays& days, int64_t first_day) {
  std::set<std::string> erased;
  for (const auto& [day, listed] : days) {
    // Expired days are deleted one an hour, which an erasure must not wait for.
    const bool merges = !listed.added.empty() && (day >= first_day || erasures_->has_people());
    const bool may_erase = erasures_->has_people() && !erased_indexes_.contains(listed.index_etag);
    if (merges || may_erase) {
      const absl::Status merged = DayMerge(vault_, layout_, day, *erasures_).Run(listed.added);
      const bool has_unknown_key = absl::IsFailedPrecondition(merged);
      AURORA_RETURN_IF_ERROR(has_unknown_key ? absl::OkStatus() : merged);
    }
    erased.insert(listed.index_etag);
  }
  erased_indexes_ = std::move(erased);
  return absl::OkStatus();
}

absl::Status Compactor::FinishErasures() {
  if (erasures_->empty()) {
    return absl::OkStatus();
  }
  // The list of prompts is long, so it is not read once all that an erasure reaches has expired.
  if (erasures_->MayEraseTexts(first_prompt_day_.value_or(0) * traffic::kDayUs, INT64_MAX)) {
    AURORA_RETURN_IF_ERROR(ErasePrompts(vault_, layout_, /*node_id=*/"", *erasures_, erased_prompts_));
  }
  return WriteErasedIds(vault_, layout_, *erasures_);
}

absl::Status Compactor::ReEncrypt() {
  AURORA_ASSIGN_OR_RETURN(ListedDays days, List());
  const std::string key_id = vault_.key_id();
  std::set<std::string> current;
  for (auto& [day, listed] : days) {
    std::erase_if(listed.added, [&key_id](const auto& piece) { return Layout::IsAddedWithKey(piece, key_id); });
    const bool is_index_current = listed.index_etag.empty() || current_indexes_.contains(listed.index_etag);
    if (!listed.added.empty() || !is_index_current) {
      const absl::Status merged = DayMerge(vault_, layout_, day, *erasures_).Run(listed.added);
      const bool has_unknown_key = absl::IsFailedPrecondition(merged);
      AURORA_RETURN_IF_ERROR(has_unknown_key ? absl::OkStatus() : merged);
    }
    current.insert(listed.index_etag);
  }
  current_indexes_ = std::move(current);
  return absl::OkStatus();
}

// What shows the day in the list goes last, so that a later call completes an interrupted one.
absl::Status Compactor::DeleteDay(int64_t day, const ListedDay& listed) {
  s3::ObjectStore& store = vault_.store();
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> merged, store.List(layout_.MergedFolder(day)));
  for (const s3::Listed& object : merged) {
    AURORA_RETURN_IF_ERROR(store.Delete(object.name));
  }
  for (const v1::LogPieceInfo& piece : listed.added) {
    AURORA_RETURN_IF_ERROR(store.Delete(piece.name()));
  }
  AURORA_RETURN_IF_ERROR(DeleteMarks(store, layout_.RepricedFolder(), (day + 1) * traffic::kDayUs));
  return store.Delete(layout_.IndexName(day));
}

// The list of prompts is long, so it is read only once a day.
absl::Status Compactor::ExpirePrompts(int64_t now_ms) {
  const int64_t first_day = (now_ms - retention_.prompts.millis()) / traffic::kDayMs;
  if (first_prompt_day_ != first_day) {
    AURORA_RETURN_IF_ERROR(DeletePromptsBefore(vault_, layout_, first_day));
    first_prompt_day_ = first_day;
  }
  return absl::OkStatus();
}

}  // namespace aurora::log_archive
