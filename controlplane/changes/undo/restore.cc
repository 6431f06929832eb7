#include "controlplane/changes/undo/restore.h"

#include <algorithm>

#include "aurora/v1/policy.pb.h"
#include "shared/crypto/sha256.h"
#include "shared/schema/kinds.h"

namespace aurora::changes {
namespace {

replication::Dot DotOf(const v1::Dot& dot) {
  return {{dot.origin().node_uid(), dot.origin().epoch()}, dot.counter()};
}

// The highest entry of `after` that `before` lacks.
v1::Dot AddedDot(const replication::VersionVector& before, const replication::VersionVector& after) {
  v1::Dot dot;
  for (const auto& [origin, counter] : after.counters) {
    if (counter > dot.counter() && !before.Covers({origin, counter})) {
      dot.mutable_origin()->set_node_uid(origin.node_uid);
      dot.mutable_origin()->set_epoch(origin.epoch);
      dot.set_counter(counter);
    }
  }
  return dot;
}

v1::AuthKeySpec KeySpecOf(const RowState& key) {
  v1::AuthKeyResolved resolved;
  resolved.ParseFromString(key.value.value_or(""));
  return resolved.spec();
}

std::string SecretsOfKey(const RowState& key) {
  v1::AuthKeySpec secrets;
  *secrets.mutable_secrets() = KeySpecOf(key).secrets();
  return secrets.SerializeAsString();
}

// The part of a value that an undo restores. A rotation does not change it, and so is no obstacle.
std::optional<std::string> SettingsOf(std::string_view kind, const RowState& state) {
  if (kind != schema::kAuthKey || !state.value.has_value()) {
    return state.value;
  }
  v1::AuthKeySpec spec = KeySpecOf(state);
  spec.clear_secrets();
  spec.clear_replaced_secrets();
  spec.clear_updated_at();
  return spec.SerializeAsString();
}

uint64_t SettingsDigest(std::string_view kind, const RowState& state) {
  const std::optional<std::string> settings = SettingsOf(kind, state);
  return settings.has_value() ? DigestOf(*settings) : 0;
}

bool ChangesSettings(const v1::ChangedRow& row) {
  return row.before_digest() != row.after_digest();
}

void DescribeKey(const RowState& before, const RowState& after, v1::ChangedRow& row) {
  if (after.row.facts.ended_at.has_value()) {
    row.set_action(after.value.has_value() ? "revoked" : "deleted");
    EraseEarlierValue("a revoked or deleted API key never works again", row);
    return;
  }
  const bool worked = before.value.has_value() && !before.row.facts.Disabled();
  const bool works = !after.row.facts.Disabled();
  row.set_enabled(works && !worked);
  if (worked && !works) {
    *row.mutable_disable() = AddedDot(before.row.facts.disables, after.row.facts.disables);
  }
  if (!before.value.has_value()) {
    row.set_before_digest(row.after_digest());  // the undo only disables the key, because a delete is final
    return;
  }
  row.set_replaces_secret(SecretsOfKey(before) != SecretsOfKey(after));
  if (ChangesSettings(row)) {
    return;
  }
  row.set_action(works ? "enabled" : "disabled");
  if (worked == works && row.replaces_secret()) {
    row.set_action("rotated");
    EraseEarlierValue("the replaced secret of an API key never works again", row);
  }
}

}  // namespace

uint64_t DigestOf(std::string_view bytes) {
  const crypto::Digest hash = crypto::Sha256Of(bytes);
  uint64_t digest = 0;
  for (size_t i = 0; i < sizeof digest; ++i) {
    digest = digest << 8U | hash[i];
  }
  return digest;
}

v1::ChangedRow DescribeRow(std::string_view kind, std::string_view id, const RowState& before, const RowState& after) {
  v1::ChangedRow row;
  row.set_kind(std::string(kind));
  row.set_id(std::string(id));
  row.set_action(!after.value.has_value() ? "deleted" : before.value.has_value() ? "changed" : "created");
  if (kind == schema::kAdminToken || kind == schema::kSignOut) {
    row.set_permanent("admin tokens and sign-outs are never undone");
    return row;
  }
  if (kind == schema::kPersonBlock) {
    row.set_permanent("use aurora-ctl people block or unblock instead");
    return row;
  }
  *row.mutable_version() = AddedDot(before.row.version, after.row.version);
  row.set_before_digest(SettingsDigest(kind, before));
  row.set_after_digest(SettingsDigest(kind, after));
  if (std::optional<std::string> settings = SettingsOf(kind, before); settings.has_value() && ChangesSettings(row)) {
    row.set_before(*std::move(settings));
  }
  if (kind == schema::kAuthKey) {
    DescribeKey(before, after, row);
  }
  return row;
}

void EraseEarlierValue(std::string_view why, v1::ChangedRow& row) {
  row.clear_before();
  row.clear_key_ids();
  row.set_permanent(std::string(why));
}

bool IsBookkeeping(const v1::ChangedRow& row) {
  return row.kind() == schema::kApplySet || (row.kind() == schema::kWorkflow && row.before_digest() == 0);
}

bool HasField(const v1::ChangedRow& row, std::string_view name) {
  return std::find(row.fields().begin(), row.fields().end(), name) != row.fields().end();
}

Obstacle ObstacleToUndo(const v1::ChangedRow& changed, const RowState& now) {
  if (!changed.permanent().empty()) {
    return Obstacle::kPermanent;
  }
  if (now.row.facts.ended_at.has_value()) {
    return Obstacle::kRevoked;
  }
  // A compacted version may have dropped the entry. Values are compared, so that changes can be undone in turn.
  if (!now.row.version.Covers(DotOf(changed.version())) && !replication::IsCompacted(now.row)) {
    return Obstacle::kNotArrived;
  }
  const uint64_t digest = SettingsDigest(changed.kind(), now);
  const bool known = digest == changed.after_digest() || digest == changed.before_digest();
  return known || !ChangesSettings(changed) ? Obstacle::kNone : Obstacle::kEdited;
}

std::optional<replication::Write> UndoWrite(const v1::ChangedRow& changed, const RowState& now,
                                            const replication::Dot& dot) {
  replication::Write write;
  if (ChangesSettings(changed) && SettingsDigest(changed.kind(), now) != changed.before_digest()) {
    write.spec = changed.before();
    write.deleted = !changed.has_before();
    if (v1::AuthKeySpec spec; changed.kind() == schema::kAuthKey && spec.ParseFromString(changed.before())) {
      const v1::AuthKeySpec present = KeySpecOf(now);
      *spec.mutable_secrets() = present.secrets();
      *spec.mutable_replaced_secrets() = present.replaced_secrets();
      *spec.mutable_updated_at() = present.updated_at();
      write.spec = spec.SerializeAsString();
    }
  }
  // Only the change's own disable is lifted, so one that somebody has made since stays.
  if (changed.has_disable() && now.row.facts.Disabled() && !now.row.facts.undone.Covers(DotOf(changed.disable()))) {
    write.facts.undone.Add(DotOf(changed.disable()));
  }
  if (changed.enabled() && !now.row.facts.Disabled()) {
    write.facts.disables.Add(dot);
  }
  if (!write.spec.has_value() && write.facts.empty()) {
    return std::nullopt;
  }
  return write;
}

}  // namespace aurora::changes
