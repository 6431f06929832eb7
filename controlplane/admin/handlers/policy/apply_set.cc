#include "controlplane/admin/handlers/policy/apply_set.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "absl/strings/numbers.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/schema/kinds.h"
#include "shared/schema/settings_owner.h"

namespace aurora::admin {
namespace {

using google::protobuf::Message;

// When the row's entity was made, which tells it from a later one of the same id. Every kind's spec has created_at.
std::string MadeAt(const store::Entry& entry) {
  const bool key = entry.kind == schema::kAuthKey;
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
      key ? "aurora.v1.AuthKeyResolved" : "aurora.v1." + entry.kind + "Spec");
  if (type == nullptr || !entry.resolved.has_value()) {
    return "";
  }
  const std::unique_ptr<Message> value(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  if (!value->ParseFromString(*entry.resolved)) {
    return "";
  }
  const Message& spec = key ? value->GetReflection()->GetMessage(*value, type->FindFieldByName("spec")) : *value;
  const auto* field = spec.GetDescriptor()->FindFieldByName("created_at");
  if (field == nullptr) {
    return "";
  }
  const auto& at = static_cast<const google::protobuf::Timestamp&>(spec.GetReflection()->GetMessage(spec, field));
  return std::to_string(at.seconds() * 1000 + at.nanos() / 1'000'000);
}

// Whether the ids of the kind are "name@time", like those of prices.
bool HasTimedIds(std::string_view name) {
  const kinds::Kind* const kind = kinds::Find(kinds::All(), name);
  return kind != nullptr && kind->writes == kinds::Writes::kOnce;
}

// An older row of the same name still counts for past requests.
EntityName SubjectOf(const std::string& kind, const std::string& id) {
  return {kind, HasTimedIds(kind) ? id.substr(0, id.rfind('@')) : id};
}

std::string DisablesDigest(const store::Entry& key) {
  std::string text;
  for (const auto& [origin, counter] : key.row.facts.disables.counters) {
    text += origin.node_uid + "/" + std::to_string(origin.epoch) + "/" + std::to_string(counter) + " ";
  }
  const crypto::Digest digest = crypto::Sha256Of(text);
  return crypto::HexLower({reinterpret_cast<const char*>(digest.data()), 8});
}

}  // namespace

absl::StatusOr<DisablesOfApplies::Disable> DisablesOfApplies::Of(store::Reader& reader, const store::Entry& key) {
  if (!key.row.facts.Disabled()) {
    return Disable();
  }

  if (!known_.has_value()) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<v1::ApplySetSpec> sets, ReadApplySets(reader));
    known_.emplace();
    for (const v1::ApplySetSpec& set : sets) {
      for (const v1::ApplySetRow& row : set.rows()) {
        if (row.kind() == schema::kAuthKey && !row.disables().empty()) {
          known_->try_emplace({row.id(), row.disables()}, Disable{set.owner(), row.pruned()});
        }
      }
    }
  }
  const auto found = known_->find({key.id, DisablesDigest(key)});
  return found == known_->end() ? Disable() : found->second;
}

absl::Status ApplySet::Load(store::Reader& reader) {
  AURORA_ASSIGN_OR_RETURN(std::vector<v1::ApplySetSpec> sets, ReadApplySets(reader));
  for (v1::ApplySetSpec& set : sets) {
    if (set.owner() == request_.owner()) {
      old_ = std::move(set);
      continue;
    }
    for (const v1::ApplySetRow& row : set.rows()) {
      if (IsInFiles(row)) {
        others_.emplace(EntityName(row.kind(), row.id()), Claim{set.owner(), row.made()});
      }
    }
  }

  for (const v1::ApplySetRow& row : old_.rows()) {
    old_rows_.emplace(EntityName(row.kind(), row.id()), &row);
  }
  return absl::OkStatus();
}

// Returns the entry for a row that the files describe.
v1::ApplySetRow ApplySet::Describe(Row& row) const {
  const EntityName name(row.kind, row.id);
  const auto found = old_rows_.find(name);
  const v1::ApplySetRow& known = found == old_rows_.end() ? v1::ApplySetRow::default_instance() : *found->second;
  const std::string made = row.before.has_value() ? MadeAt(*row.before) : "";
  const bool is_own = !row.before.has_value() || (!known.made().empty() && known.made() == made);

  // A node applies its settings file unattended. If that adopted, a rollback of the file would prune a person's work.
  if (!is_own && (request_.adopt() || request_.owner() != schema::kSettingsOwner)) {
    for (auto [other, end] = others_.equal_range(name); other != end; ++other) {
      if (!made.empty() && other->second.made == made) {
        row.other_owner = other->second.owner;
      }
    }
    row.adopted = row.other_owner.empty() && !MadeAt(row.after).empty();
  }

  v1::ApplySetRow out;
  out.set_kind(row.kind);
  out.set_id(row.id);
  out.set_made(is_own || row.adopted ? MadeAt(row.after) : "");
  if (row.kind == schema::kAuthKey && row.after.row.facts.Disabled()) {
    const bool was_disabled = row.before.has_value() && row.before->row.facts.Disabled();
    // Files that begin to say `enabled: false` take over a disable, so that a later edit of that line counts.
    const bool takes_over = row.disables_key && known.disables().empty() && !request_.enable_own_keys();
    out.set_disables(was_disabled && !takes_over ? known.disables() : DisablesDigest(row.after));
  }
  return out;
}

bool ApplySet::Owns(const v1::ApplySetRow& row, const store::Entry& entry) const {
  if (!row.made().empty()) {
    return row.made() == MadeAt(entry);
  }

  // The files described the row without adopting it, because an older version applied them or another owner had it.
  // An entity that was created since then is another one of the same name.
  const int64_t applied_ms = old_.updated_at().seconds() * 1000 + old_.updated_at().nanos() / 1'000'000;
  int64_t made_ms = 0;
  return request_.owner() != schema::kSettingsOwner && !others_.contains({row.kind(), row.id()}) &&
         absl::SimpleAtoi(MadeAt(entry), &made_ms) && made_ms <= applied_ms;
}

// A row of the set that the files no longer describe.
absl::Status ApplySet::Leave(const store::Transaction& tx, v1::ApplySetRow row) {
  AURORA_ASSIGN_OR_RETURN(std::optional<store::Entry> entry, FindRow(tx.reader, row.kind(), row.id()));
  if (!entry.has_value() || !Owns(row, *entry)) {
    return absl::OkStatus();
  }

  row.set_made(MadeAt(*entry));
  row.set_left(!row.pruned());
  if (request_.prune() && !others_.contains({row.kind(), row.id()})) {
    return Prune(tx, std::move(row), *std::move(entry), /*undescribed=*/false);
  }
  if (!request_.prune() || !row.disables().empty()) {
    *next_.add_rows() = std::move(row);
  }
  return absl::OkStatus();
}

absl::Status ApplySet::Prune(const store::Transaction& tx, v1::ApplySetRow row, store::Entry entry, bool undescribed) {
  const bool key = row.kind() == schema::kAuthKey;
  const store::WriteRequest write = key                               ? DisableKeyWrite(caller_, row.id())
                                    : row.kind() == schema::kWorkflow ? DeactivateWrite(caller_, row.id(), entry.id)
                                                                      : DeleteWrite(caller_, row.kind(), row.id());
  AURORA_ASSIGN_OR_RETURN(const store::WriteResult result, tx.write(write));
  if (result.changed) {
    pruned_.push_back({row.kind(), row.id(), std::move(entry), result.entry, key, undescribed});
  } else if (key) {
    pruned_earlier_.push_back(std::move(entry));
  }

  // The set keeps a key, so that it is enabled when it comes back into the files.
  if (key && result.changed) {
    row.set_disables(DisablesDigest(result.entry));
    row.set_pruned(true);
    row.clear_left();
  }
  if (key) {
    *next_.add_rows() = std::move(row);
  }
  return absl::OkStatus();
}

absl::Status ApplySet::PruneUndescribed(const store::Transaction& tx, std::set<EntityName> described) {
  for (const auto& [name, claim] : others_) {
    described.insert(name);
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<v1::UndescribedEntity> found,
                          FindUndescribed(tx.reader, oidc_, {.described = described, .now_ms = now_ms_}));

  for (const v1::UndescribedEntity& entity : found) {
    if (entity.self_service() && request_.keep_self_service()) {
      continue;
    }
    AURORA_ASSIGN_OR_RETURN(std::optional<store::Entry> entry, FindRow(tx.reader, entity.kind(), entity.name()));
    if (entry.has_value() && !LimitsPrunedKey(tx.reader, described, entry->kind, entry->resolved.value_or(""))) {
      v1::ApplySetRow row;
      row.set_kind(entity.kind());
      row.set_id(entity.name());
      row.set_made(MadeAt(*entry));
      AURORA_RETURN_IF_ERROR(Prune(tx, std::move(row), *std::move(entry), /*undescribed=*/true));
    }
  }
  return absl::OkStatus();
}

absl::Status ApplySet::Store(const store::Transaction& tx) {
  // The rows of the files come first. A key that no longer fits stays disabled when it returns to them.
  while (static_cast<size_t>(next_.rows_size()) > kinds::kApplySetRowsMax && next_.rows().rbegin()->pruned()) {
    next_.mutable_rows()->RemoveLast();
  }
  next_.set_owner(request_.owner());
  *next_.mutable_updated_at() = old_.updated_at();
  if (next_.SerializeAsString() == old_.SerializeAsString()) {
    return absl::OkStatus();
  }

  SetMillis(now_ms_, next_.mutable_updated_at());
  const int documents = request_.documents_size();
  store::Attribution audit = AuditOf(caller_, "put");
  audit.detail = "applied " + std::to_string(documents) + (documents == 1 ? " document" : " documents");
  if (!pruned_.empty()) {
    audit.detail += " and pruned " + std::to_string(pruned_.size());
  }
  store::Edit edit = [spec = next_.SerializeAsString()](
                         const store::EditContext&) -> absl::StatusOr<std::optional<replication::Write>> {
    replication::Write out;
    out.spec = spec;
    return out;
  };
  return tx.write({std::string(schema::kApplySet), request_.owner(), std::move(edit), std::move(audit)}).status();
}

absl::StatusOr<std::vector<ApplySet::Pruned>> ApplySet::Update(const store::Transaction& tx, std::vector<Row>& rows) {
  AURORA_RETURN_IF_ERROR(Load(tx.reader));
  std::set<EntityName> described;
  std::set<EntityName> subjects;
  for (Row& row : rows) {
    if (described.emplace(row.kind, row.id).second) {
      *next_.add_rows() = Describe(row);
      subjects.insert(SubjectOf(row.kind, row.id));
    }
  }

  for (const v1::ApplySetRow& row : old_.rows()) {
    if (!subjects.contains(SubjectOf(row.kind(), row.id()))) {
      AURORA_RETURN_IF_ERROR(Leave(tx, row));
    } else if (!described.contains({row.kind(), row.id()})) {
      *next_.add_rows() = row;  // another version of a price
    }
  }

  if (request_.exact()) {
    AURORA_RETURN_IF_ERROR(PruneUndescribed(tx, std::move(described)));
  }
  AURORA_RETURN_IF_ERROR(Store(tx));
  return std::move(pruned_);
}

}  // namespace aurora::admin
