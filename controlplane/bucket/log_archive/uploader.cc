#include "controlplane/bucket/log_archive/uploader.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/admin/usage/index/segments.h"
#include "controlplane/bucket/log_archive/erasing.h"
#include "controlplane/bucket/log_archive/piece.h"
#include "controlplane/bucket/log_archive/prompts.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"

namespace aurora::log_archive {
namespace {

// Returns 0 if there is no such batch.
absl::StatusOr<int64_t> LastIdBefore(sqlite::Database& log, int64_t id) {
  return log.QueryInt64(absl::StrCat("SELECT coalesce(max(last_id), 0) FROM usage_batch WHERE last_id < ", id));
}

absl::StatusOr<int64_t> EndOfBatchAfter(sqlite::Database& log, sums::Interval ids) {
  return log.QueryInt64(
      absl::StrCat("SELECT coalesce(min(last_id), ", ids.last, ") FROM usage_batch WHERE last_id > ", ids.after));
}

}  // namespace

Uploader::Uploader(Settings settings, bucket::Vault& vault)
    : settings_(std::move(settings)), vault_(vault), layout_(settings_.cluster_id) {
  const std::string destination = absl::StrCat(settings_.bucket_url, " ", settings_.cluster_id);
  std::ifstream file(settings_.state_path, std::ios::binary);
  if (!state_.ParseFromIstream(&file) || state_.destination() != destination) {
    state_.Clear();
    state_.set_destination(destination);
  }
}

absl::Status Uploader::Run(int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(traffic::UsageLog log, traffic::UsageLog::Open(settings_.traffic_path, std::nullopt));
  if (log.db() == nullptr) {
    return absl::OkStatus();
  }

  absl::Status status = SendRows(log, now_ms);
  if (status.ok() && settings_.prompts_max_age > Duration()) {
    status = SendPrompts(*log.db(), now_ms);
  }

  SaveState();
  return status;
}

// If this fails, a restart only repeats some pieces.
void Uploader::SaveState() {
  if (!is_state_saved_) {
    is_state_saved_ = config::ReplaceFile(settings_.state_path, state_.SerializeAsString()).ok();
  }
}

absl::Status Uploader::Erase(const erasure::Selection& selection) {
  const std::set<std::string> done(state_.erasure_ids().begin(), state_.erasure_ids().end());
  erasure::Selection pending;
  for (const auto& [id, one] : selection.by_id()) {
    if (!done.contains(id)) {
      pending.Add(*one);
    }
  }
  if (pending.empty()) {
    return absl::OkStatus();
  }

  AURORA_RETURN_IF_ERROR(settings_.may_write());
  AURORA_RETURN_IF_ERROR(EraseInAddedPieces(vault_, layout_, settings_.node_id, pending));
  std::set<std::string> clean;
  AURORA_RETURN_IF_ERROR(ErasePrompts(vault_, layout_, settings_.node_id, pending, clean));

  for (const auto& [id, one] : pending.by_id()) {
    state_.add_erasure_ids(id);
  }
  is_state_saved_ = false;
  SaveState();
  return absl::OkStatus();
}

absl::Status Uploader::SendRows(traffic::UsageLog& log, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(int64_t last_id, LastIdBefore(*log.db(), INT64_MAX));
  int64_t day = 0;
  while (last_id > 0) {
    day = last_id / traffic::kDayUs;
    AURORA_ASSIGN_OR_RETURN(const int64_t earlier_id, LastIdBefore(*log.db(), day * traffic::kDayUs));
    AURORA_RETURN_IF_ERROR(SendDay(log, {earlier_id, last_id}, now_ms));
    last_id = earlier_id;
  }

  auto& days = *state_.mutable_days();
  for (auto known = days.begin(); known != days.end();) {
    known = known->first < day ? days.erase(known) : std::next(known);
  }
  return absl::OkStatus();
}

// The stamps are read before the rows, so a change in between is sent by the next call.
absl::Status Uploader::SendDay(traffic::UsageLog& log, sums::Interval ids, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const traffic::Stamps stamps, traffic::ReadStamps(*log.db(), ids.last));
  AURORA_ASSIGN_OR_RETURN(const traffic::Stamps initial, traffic::ReadStamps(*log.db(), -traffic::kDayUs));
  const int64_t revision = stamps.updated == initial.updated ? 0 : now_ms;

  v1::LogUploadState::Day& day = (*state_.mutable_days())[ids.last / traffic::kDayUs];
  if (const std::string stamp = absl::StrCat(stamps.inserted, " ", stamps.updated); day.stamp() != stamp) {
    day.set_stamp(stamp);
    day.set_sent_id(0);
  }

  while (day.sent_id() < ids.last) {
    AURORA_ASSIGN_OR_RETURN(const int64_t sent_id,
                            SendPiece(log, {std::max(ids.after, day.sent_id()), ids.last}, revision));
    day.set_sent_id(sent_id);
    is_state_saved_ = false;
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> Uploader::SendPiece(traffic::UsageLog& log, sums::Interval ids, int64_t revision) {
  PieceBuilder builder;
  const absl::Status read = log.ForEach(ids, /*newest_first=*/false, [&](const schema::UsageRow& row) {
    if (!builder.Takes(row)) {
      return false;
    }
    builder.Add(row, revision, settings_.region);
    return true;
  });

  // A damaged batch must not hold up the rows behind it.
  AURORA_RETURN_IF_ERROR(absl::IsDataLoss(read) ? absl::OkStatus() : read);
  if (builder.empty()) {
    return read.ok() ? ids.last : EndOfBatchAfter(*log.db(), ids);
  }

  const Piece piece = builder.Finish();
  AURORA_RETURN_IF_ERROR(settings_.may_write());
  AURORA_RETURN_IF_ERROR(AddPiece(vault_, layout_, piece));
  return piece.info.last_id();
}

absl::Status Uploader::SendPrompts(sqlite::Database& log, int64_t now_ms) {
  const int64_t since_us = now_ms * 1000 - settings_.prompts_max_age.micros();
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const UnsentPrompts unsent,
                            ReadPrompts(log, {state_.prompt_id(), state_.prompt_started_at_us()}, since_us));
    if (unsent.prompts.prompts().empty()) {
      return absl::OkStatus();
    }

    AURORA_RETURN_IF_ERROR(settings_.may_write());
    AURORA_RETURN_IF_ERROR(AddPrompts(vault_, layout_, settings_.node_id, unsent.prompts));
    state_.set_prompt_id(unsent.last.id);
    state_.set_prompt_started_at_us(unsent.last.started_at_us);
    is_state_saved_ = false;
  }
}

}  // namespace aurora::log_archive
