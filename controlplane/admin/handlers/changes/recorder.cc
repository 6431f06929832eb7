#include "controlplane/admin/handlers/changes/recorder.h"

#include <algorithm>

#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/changes/overwrites.h"
#include "controlplane/admin/handlers/changes/written_fields.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/unreadable_secrets.h"
#include "controlplane/changes/alarm/risks.h"
#include "controlplane/changes/copies/keeper.h"
#include "controlplane/changes/history/history.h"
#include "controlplane/changes/undo/restore.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/fields/propagation.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr size_t kChangeIdBytes = 6;
constexpr size_t kVersionsOfPriceMax = 16;

// Returns the live entities of a kind whose ids begin with `prefix`.
std::vector<nlohmann::json> ShownEntities(const Deps& deps, store::Reader& reader, std::string_view kind,
                                          const std::string& prefix, std::string_view except_id = "") {
  std::vector<nlohmann::json> others;
  const size_t limit = prefix.empty() ? store::kListMax : kVersionsOfPriceMax;
  for (const store::Entry& entry : reader.List(kind, prefix, limit).value_or(std::vector<store::Entry>())) {
    if (entry.id.starts_with(prefix) && entry.id != except_id) {
      const std::string shown =
          kind == schema::kWorkflowScope ? "" : ShowRow(deps.entity_kinds, kind, reader, entry).value_or("");
      others.push_back(WrittenFields(deps, reader, entry, shown));
    }
  }
  return others;
}

// A price is never edited. A new one takes the place of the latest that has the same selector.
nlohmann::json ReplacedPrice(const Deps& deps, store::Reader& reader, const store::Entry& price) {
  const std::string selector = price.id.substr(0, price.id.rfind('@') + 1);
  const std::vector<nlohmann::json> others = ShownEntities(deps, reader, schema::kPricing, selector, price.id);
  return others.empty() || others.size() + 1 >= kVersionsOfPriceMax ? nlohmann::json::object() : others.back();
}

bool HasLowerLimit(const v1::RateLimits& before, const v1::RateLimits& after) {
  const google::protobuf::Reflection& values = *v1::RateLimits::GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> limits;  // without those that are 0, which means none
  values.ListFields(after, &limits);
  return std::ranges::any_of(limits, [&](const google::protobuf::FieldDescriptor* limit) {
    return !values.HasField(before, limit) || values.GetInt64(after, limit) < values.GetInt64(before, limit);
  });
}

bool TightensLimit(const store::Entry& before, const store::Entry& after) {
  if (!before.resolved.has_value() || !after.resolved.has_value()) {
    return after.resolved.has_value();
  }
  if (after.kind != schema::kAuthKey) {
    return kinds::Loosens(after.kind, *after.resolved, *before.resolved);
  }
  v1::AuthKeyResolved old;
  v1::AuthKeyResolved now;
  return old.ParseFromString(*before.resolved) && now.ParseFromString(*after.resolved) &&
         HasLowerLimit(old.spec().rate_limits(), now.spec().rate_limits());
}

const v1::ChangedRow* FindChangedRow(const v1::ChangeRecord& record, const v1::ChangedRow& row) {
  const auto found = std::find_if(record.rows().begin(), record.rows().end(), [&row](const v1::ChangedRow& other) {
    return other.kind() == row.kind() && other.id() == row.id();
  });
  return found == record.rows().end() ? nullptr : &*found;
}

// A controller that applies the same files again and again would otherwise break the traffic each time.
absl::Status RefuseRevertedValues(changes::History& history, const v1::ChangeRecord& record) {
  constexpr int64_t kRefusedForMs = 86'400'000;
  absl::Status refusal;
  const auto check = [&](const v1::ChangeRecord& revert) {
    const v1::ChangeRecord reverted = history.Newest({.id_prefix = revert.undoes()}).value_or(v1::ChangeRecord());
    const auto is_repeated = [&](const v1::ChangedRow& row) {
      const v1::ChangedRow* const then = FindChangedRow(reverted, row);
      const v1::ChangedRow* const now = FindChangedRow(record, row);
      return changes::IsBookkeeping(row) ||
             (then != nullptr && now != nullptr && then->fingerprint() == now->fingerprint());
    };
    if (std::all_of(revert.rows().begin(), revert.rows().end(), is_repeated)) {
      refusal = FailedPrecondition("change " + revert.undoes() +
                                   " wrote the same values and was reverted, because requests failed; correct them, "
                                   "or write them without --revert-on-errors");
    }
    return refusal.ok();
  };
  AURORA_RETURN_IF_ERROR(history.Scan({.automatic = true, .since_ms = record.at_ms() - kRefusedForMs}, check));
  return refusal;
}

// A write that has waited for the other nodes has usually received what they wrote meanwhile. ListChanges reports a
// conflict that shows only later.
Reply<AnyResponse> TellingIfOverwritten(const Deps& deps, const Caller& caller,
                                        std::shared_ptr<ChangeRecorder> recorder, Reply<AnyResponse> reply) {
  return
      [&deps, caller, recorder = std::move(recorder), reply = std::move(reply)](absl::StatusOr<AnyResponse> response) {
        v1::Propagation* const propagation = response.ok() ? fields::PropagationIn(**response) : nullptr;
        if (propagation == nullptr || propagation->enforced() < 2 || !recorder->committed()) {
          reply(std::move(response));
          return;
        }
        const auto look = [caller, recorder, propagation](store::Reader& reader) -> absl::Status {
          AURORA_ASSIGN_OR_RETURN(const Overwrites overwrites, Overwrites::Read(reader));
          if (std::string lost = overwrites.Describe(caller, recorder->record()); !lost.empty()) {
            propagation->set_overwritten(std::move(lost));
          }
          return absl::OkStatus();
        };
        deps.store->Read(look, [reply, kept = std::make_shared<AnyResponse>(*std::move(response))](
                                   const absl::Status&) { reply(std::move(*kept)); });
      };
}

}  // namespace

ChangeRecorder::ChangeRecorder(const Deps& deps, const Caller& caller, const v1::WriteOptions& options)
    : deps_(deps), watched_ms_(std::clamp<int64_t>(options.revert_on_errors_seconds(), 0, kWatchSecondsMax) * 1000) {
  record_.set_id(crypto::HexLower(crypto::RandomBytes(kChangeIdBytes)));
  record_.set_actor(caller.actor);
  record_.set_token_id(caller.token_id);
  record_.set_node_id(deps.config->cluster.node_id);
  record_.set_no_history(options.no_history());
}

void ChangeRecorder::OnWrite(const store::Entry& before, const store::Entry& after, store::AuditEntry& audit) {
  const auto [place, is_new] = places_.try_emplace({after.kind, after.id}, written_.size());
  if (is_new) {
    written_.push_back({before, {}, audit.before, ""});
  }
  written_[place->second].after = after;
  written_[place->second].shown_after = audit.after;
  if (after.kind == schema::kAuthKey || after.kind == schema::kCredit) {
    audit.detail.clear();  // the audit log shows their name or amount there
  } else {
    audit.detail += (audit.detail.empty() ? "change " : "; change ") + record_.id();
  }
}

// Somebody who has forgotten --no-history repeats the command with it.
void ChangeRecorder::OnUnchanged(const store::Entry& entry) {
  if (record_.no_history() && !StoredSecretsOf(entry).empty()) {
    v1::ChangedRow& row = *record_.add_rows();
    row.set_kind(entry.kind);
    row.set_id(entry.id);
    row.set_action("erased the history of");
    row.set_permanent("it was written with --no-history");
  }
}

absl::Status ChangeRecorder::Finish(store::Reader& reader, uint64_t wall_ms) {
  changes::History history(reader.db());
  for (const Written& written : std::exchange(written_, {})) {
    *record_.add_rows() = Describe(reader, written);
  }
  places_.clear();
  if (changes::CountEntities(record_) == 0) {
    return absl::OkStatus();
  }
  record_.set_at_ms(static_cast<int64_t>(wall_ms));
  if (watched_ms_ > 0) {
    record_.set_watched_until_ms(record_.at_ms() + watched_ms_);
    AURORA_RETURN_IF_ERROR(RefuseRevertedValues(history, record_));
  }
  changes::FitRecord(record_);
  return history.Add(record_);
}

void ChangeRecorder::OnCommit() {
  committed_ = changes::CountEntities(record_) > 0;
  if (committed_) {
    deps_.changes->Deliver(record_);
  }
}

v1::ChangedRow ChangeRecorder::Describe(store::Reader& reader, const Written& written) {
  const store::Entry& before = written.before;
  const store::Entry& after = written.after;
  v1::ChangedRow row =
      changes::DescribeRow(after.kind, after.id, {before.row, before.resolved}, {after.row, after.resolved});
  const nlohmann::json old_fields = WrittenFields(deps_, reader, before, written.shown_before);
  const nlohmann::json new_fields = WrittenFields(deps_, reader, after, written.shown_after);
  for (const std::string& name : DifferingFields(old_fields, new_fields)) {
    row.add_fields(name);
  }
  if (watched_ms_ > 0) {
    row.set_fingerprint(changes::DigestOf(new_fields.dump()));
  }
  if (after.kind == schema::kAuthKey || after.kind == schema::kAdminToken) {
    row.set_label((new_fields.empty() ? old_fields : new_fields).value("name", ""));
  }
  if (schema::InfoOfKind(after.kind).team != schema::TeamAccess::kDenied) {
    row.set_tightens(TightensLimit(before, after));
    for (const store::Entry* const entry : {&before, &after}) {
      if (entry->resolved.has_value()) {
        row.add_user_paths(team::PathOf(reader, *entry).value_or("/"));
      }
    }
  }
  DescribeSecrets(written, row);
  DescribeRisks(reader, after, old_fields, new_fields, row);
  if (record_.no_history() && row.has_before()) {
    changes::EraseEarlierValue("it was written with --no-history", row);
  }
  return row;
}

void ChangeRecorder::DescribeRisks(store::Reader& reader, const store::Entry& entry, const nlohmann::json& before,
                                   const nlohmann::json& after, v1::ChangedRow& row) {
  const bool is_new_price = entry.kind == schema::kPricing && row.action() == "created";
  if (is_new_price || changes::RemovesModels(entry.kind, before, after)) {
    if (!aliases_.has_value()) {  // a file may have thousands of prices
      aliases_ = ShownEntities(deps_, reader, schema::kAlias, /*prefix=*/"");
    }
    changes::DescribeRisks({is_new_price ? ReplacedPrice(deps_, reader, entry) : before, after, *aliases_}, row);
    return;
  }

  // The other workflows matter only to a scope that had none of its own, or has none now.
  const bool inherits = entry.kind == schema::kWorkflowScope && (before.empty() || after.empty());
  if (inherits && !workflows_.has_value()) {
    workflows_ = ShownEntities(deps_, reader, schema::kWorkflowScope, /*prefix=*/"");
  }
  const std::vector<nlohmann::json> none;
  changes::DescribeRisks({before, after, inherits ? *workflows_ : none}, row);
}

void ChangeRecorder::DescribeSecrets(const Written& written, v1::ChangedRow& row) {
  const crypto::SealKeys keys(deps_.config->storage.encryption_key, deps_.config->storage.encryption_key_previous);
  const std::vector<StoredSecret> present = StoredSecretsOf(written.after);
  for (const StoredSecret& old : StoredSecretsOf(written.before)) {
    const absl::StatusOr<crypto::Secret> text = crypto::Open(keys, old.sealed, old.aad);
    const auto kept = std::ranges::find_if(present, [&](const StoredSecret& secret) {
      const absl::StatusOr<crypto::Secret> other = crypto::Open(keys, secret.sealed, secret.aad);
      return secret.sealed == old.sealed || (text.ok() && other.ok() && text->Reveal() == other->Reveal());
    });
    const std::string key_id = crypto::SealedKeyId(old.sealed);
    row.add_key_ids(key_id);
    if (kept == present.end()) {
      row.set_replaces_secret(true);
    } else if (crypto::SealedKeyId(kept->sealed) != key_id) {
      record_.add_retired_key_ids(key_id);
    }
  }
}

Reply<AnyResponse> RecordChange(const Deps& deps, const v1::WriteOptions& options, Caller& caller,
                                Reply<AnyResponse> reply) {
  const auto recorder = std::make_shared<ChangeRecorder>(deps, caller, options);
  reply = TellingIfOverwritten(deps, caller, recorder, std::move(reply));
  caller.journal = recorder;
  return [&deps, recorder, reply = std::move(reply)](absl::StatusOr<AnyResponse> response) {
    if (!response.ok() || !recorder->committed()) {
      reply(std::move(response));
      return;
    }
    const v1::ChangeRecord& record = recorder->record();
    if (v1::Propagation* const propagation = fields::PropagationIn(**response)) {
      propagation->set_change_id(record.id());
    }
    if (record.watched_until_ms() == 0 && !record.no_history()) {
      reply(std::move(response));
      return;
    }
    // The other hubs must act on these two even if this node is lost right after its response.
    deps.changes->Deliver(
        record, [reply, kept = std::make_shared<AnyResponse>(*std::move(response))] { reply(std::move(*kept)); });
  };
}

}  // namespace aurora::admin
