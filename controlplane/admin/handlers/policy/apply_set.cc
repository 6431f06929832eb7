#include "controlplane/admin/handlers/policy/apply_set.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/schema/kinds.h"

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
std::string_view Subject(bool timed, std::string_view id) {
  return timed ? id.substr(0, id.rfind('@')) : id;
}

template <class Rows>
auto FindIn(const Rows& rows, std::string_view kind, std::string_view id) {
  return std::find_if(rows.begin(), rows.end(),
                      [&](const v1::ApplySetRow& r) { return r.kind() == kind && r.id() == id; });
}

std::string DisablesDigest(const store::Entry& key) {
  std::string text;
  for (const auto& [origin, counter] : key.row.facts.disables.counters) {
    text += origin.node_uid + "/" + std::to_string(origin.epoch) + "/" + std::to_string(counter) + " ";
  }
  const crypto::Digest digest = crypto::Sha256Of(text);
  return crypto::HexLower({reinterpret_cast<const char*>(digest.data()), 8});
}

// The entry for a row that the files describe. `old`: the set before.
v1::ApplySetRow EntryOf(const v1::ApplySetSpec& old, const ApplySet::Row& row) {
  const auto known = FindIn(old.rows(), row.kind, row.id);
  const bool ours = !row.before.has_value() ||
                    (known != old.rows().end() && !known->made().empty() && known->made() == MadeAt(*row.before));
  v1::ApplySetRow out;
  out.set_kind(row.kind);
  out.set_id(row.id);
  out.set_made(ours ? MadeAt(row.after) : "");
  if (row.kind == schema::kAuthKey && row.after.row.facts.Disabled()) {
    if (!row.before.has_value() || !row.before->row.facts.Disabled()) {
      out.set_disables(DisablesDigest(row.after));
    } else if (known != old.rows().end()) {
      out.set_disables(known->disables());
    }
  }
  return out;
}

absl::StatusOr<v1::ApplySetSpec> ReadSet(const store::Entry& entry) {
  return DecodeStored<v1::ApplySetSpec>(*entry.resolved);
}

}  // namespace

absl::StatusOr<ApplySet::Disable> ApplySet::DisableOf(store::Reader& reader, const store::Entry& key) {
  if (!key.row.facts.Disabled()) {
    return Disable();
  }
  AURORA_ASSIGN_OR_RETURN(const auto sets, reader.List(schema::kApplySet, "", store::kListMax));
  for (const store::Entry& entry : sets) {
    AURORA_ASSIGN_OR_RETURN(const v1::ApplySetSpec set, ReadSet(entry));
    const auto row = FindIn(set.rows(), key.kind, key.id);
    if (row != set.rows().end() && row->disables() == DisablesDigest(key)) {
      return Disable{entry.id, row->pruned()};
    }
  }
  return Disable();
}

absl::StatusOr<bool> ApplySet::OthersHave(store::Reader& reader, std::string_view kind, std::string_view id) const {
  AURORA_ASSIGN_OR_RETURN(const auto sets, reader.List(schema::kApplySet, "", store::kListMax));
  for (const store::Entry& entry : sets) {
    AURORA_ASSIGN_OR_RETURN(const v1::ApplySetSpec set, ReadSet(entry));
    if (entry.id != owner_ && FindIn(set.rows(), kind, id) != set.rows().end()) {
      return true;
    }
  }
  return false;
}

// A row of the set that the files no longer describe.
absl::Status ApplySet::Leave(const store::Transaction& tx, const v1::ApplySetRow& row, bool prune,
                             std::vector<Pruned>& out) {
  AURORA_ASSIGN_OR_RETURN(std::optional<store::Entry> entry, FindRow(tx.reader, row.kind(), row.id()));
  if (row.made().empty() || !entry.has_value() || MadeAt(*entry) != row.made()) {
    return absl::OkStatus();  // it belongs to others, or is gone
  }
  const bool key = row.kind() == schema::kAuthKey;
  if (!prune || key) {
    *next_.add_rows() = row;  // a key that comes back into the files is still the owner's
  }
  if (!prune) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const bool others, OthersHave(tx.reader, row.kind(), row.id()));
  if (others) {
    return absl::OkStatus();
  }
  const store::WriteRequest write = key                               ? DisableKeyWrite(caller_, row.id())
                                    : row.kind() == schema::kWorkflow ? DeactivateWrite(caller_, row.id(), entry->id)
                                                                      : DeleteWrite(caller_, row.kind(), row.id());
  AURORA_ASSIGN_OR_RETURN(const store::WriteResult result, tx.write(write));
  if (result.changed && key) {
    next_.mutable_rows()->rbegin()->set_disables(DisablesDigest(result.entry));
    next_.mutable_rows()->rbegin()->set_pruned(true);
  }
  if (result.changed) {
    out.push_back({row.kind(), row.id(), *std::move(entry), result.entry, key});
  } else if (key) {
    pruned_earlier_.push_back(*std::move(entry));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ApplySet::Pruned>> ApplySet::Update(const store::Transaction& tx,
                                                               const std::vector<Row>& rows, int documents,
                                                               bool prune) {
  v1::ApplySetSpec old;
  AURORA_ASSIGN_OR_RETURN(const auto stored, FindRow(tx.reader, schema::kApplySet, owner_));
  if (stored.has_value()) {
    AURORA_ASSIGN_OR_RETURN(old, ReadSet(*stored));
  }
  next_.set_owner(owner_);
  for (const Row& row : rows) {
    if (FindIn(next_.rows(), row.kind, row.id) == next_.rows().end()) {
      *next_.add_rows() = EntryOf(old, row);
    }
  }
  std::vector<Pruned> pruned;
  for (const v1::ApplySetRow& row : old.rows()) {
    const bool timed = HasTimedIds(row.kind());
    const bool kept = std::any_of(rows.begin(), rows.end(), [&](const Row& now) {
      return now.kind == row.kind() && Subject(timed, now.id) == Subject(timed, row.id());
    });
    if (!kept) {
      AURORA_RETURN_IF_ERROR(Leave(tx, row, prune, pruned));
    } else if (FindIn(next_.rows(), row.kind(), row.id()) == next_.rows().end()) {
      *next_.add_rows() = row;  // an older price
    }
  }
  *next_.mutable_updated_at() = old.updated_at();
  if (next_.SerializeAsString() == old.SerializeAsString()) {
    return pruned;
  }
  SetMillis(now_ms_, next_.mutable_updated_at());
  store::Attribution audit = AuditOf(caller_, "put");
  audit.detail = "applied " + std::to_string(documents) + (documents == 1 ? " document" : " documents");
  if (!pruned.empty()) {
    audit.detail += " and pruned " + std::to_string(pruned.size());
  }
  const store::WriteRequest write{std::string(schema::kApplySet), owner_,
                                  [spec = next_.SerializeAsString()](
                                      const store::EditContext&) -> absl::StatusOr<std::optional<replication::Write>> {
                                    replication::Write out;
                                    out.spec = spec;
                                    return out;
                                  },
                                  std::move(audit)};
  AURORA_RETURN_IF_ERROR(tx.write(write).status());
  return pruned;
}

}  // namespace aurora::admin
