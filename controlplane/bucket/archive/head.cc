#include "controlplane/bucket/archive/head.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

constexpr const char* kHeadName = "head";
constexpr uint32_t kHeadFormat = 1;
constexpr int kAmendAttemptsMax = 20;
constexpr std::array<const char*, kSeriesKinds.size()> kSeriesNames = {"policy-", "spending-", "history-"};

std::string SeriesPrefix(const std::string& cluster_id, SeriesKind kind) {
  return PartsFolder(cluster_id) + kSeriesNames[static_cast<size_t>(kind)];
}

// Some stores quote an ETag in a header, but not in a list.
absl::string_view Unquoted(absl::string_view etag) {
  return absl::StripSuffix(absl::StripPrefix(etag, "\""), "\"");
}

// Returns the names of the objects that show that a cluster has used the bucket.
absl::StatusOr<std::string> Remains(Vault& vault) {
  std::string names;
  for (const char* const folder : {"parts/", "backups/"}) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List(folder));
    for (const s3::Listed& object : listed) {
      names += object.name.ends_with('/') ? "" : object.name;  // Some stores list empty folders.
    }
  }
  return names;
}

}  // namespace

const v1::BucketSeries& SeriesOf(const v1::BucketHead& head, SeriesKind kind) {
  if (kind == SeriesKind::kPolicy) {
    return head.policy();
  }
  return kind == SeriesKind::kSpending ? head.spending() : head.history();
}

v1::BucketSeries& SeriesOf(v1::BucketHead& head, SeriesKind kind) {
  if (kind == SeriesKind::kPolicy) {
    return *head.mutable_policy();
  }
  return kind == SeriesKind::kSpending ? *head.mutable_spending() : *head.mutable_history();
}

absl::StatusOr<StoredHead> ReadHead(Vault& vault) {
  absl::StatusOr<s3::Object> object = vault.store().Get(kHeadName);
  if (absl::IsNotFound(object.status())) {
    return StoredHead{.is_lost = true, .etag = "", .head = {}};
  }
  AURORA_RETURN_IF_ERROR(object.status());

  StoredHead stored{.is_lost = false, .etag = std::move(object->etag), .head = {}};
  const absl::StatusOr<crypto::Secret> plaintext = vault.Decrypt(kHeadName, object->bytes);
  if (absl::IsDataLoss(plaintext.status())) {
    stored.is_lost = true;
    return stored;
  }
  AURORA_RETURN_IF_ERROR(plaintext.status());

  const bool parses = stored.head.ParseFromArray(plaintext->Reveal().data(), static_cast<int>(plaintext->size()));
  if (!parses || stored.head.format() != kHeadFormat) {
    return FailedPrecondition("a newer version of Aurora has written the bucket: upgrade this node");
  }
  return stored;
}

absl::Status ReplaceHead(Vault& vault, v1::BucketHead next, StoredHead& stored) {
  AURORA_RETURN_IF_ERROR(vault.CheckConditionalWrites());
  next.set_format(kHeadFormat);
  AURORA_ASSIGN_OR_RETURN(std::string etag, vault.Write(kHeadName, next, stored.etag));
  stored = {.is_lost = false, .etag = std::move(etag), .head = std::move(next)};
  return absl::OkStatus();
}

absl::StatusOr<StoredHead> AmendHead(Vault& vault, const std::string& cluster_id,
                                     absl::FunctionRef<absl::Status(v1::BucketHead&)> change) {
  for (int attempt = 1;; ++attempt) {
    AURORA_ASSIGN_OR_RETURN(StoredHead stored, ReadHead(vault));
    if (stored.is_lost) {
      return Unavailable("the object `head` is missing or damaged");
    }
    AURORA_RETURN_IF_ERROR(CheckSameCluster(stored.head, cluster_id));

    v1::BucketHead next = stored.head;
    AURORA_RETURN_IF_ERROR(change(next));
    absl::Status status = ReplaceHead(vault, std::move(next), stored);
    if (status.ok()) {
      return stored;
    }
    if (!absl::IsAborted(status) || attempt == kAmendAttemptsMax) {
      return status;
    }
  }
}

absl::Status CheckSameCluster(const v1::BucketHead& head, const std::string& cluster_id) {
  if (head.identity().cluster_id() == cluster_id) {
    return absl::OkStatus();
  }
  return FailedPrecondition(absl::StrCat(
      "it belongs to cluster ", head.identity().cluster_id(), ", and this node to ", cluster_id,
      ", so this node's policy and spending are NOT in it: give each cluster a prefix of its own. If this node first "
      "ran under a wrong prefix, restart it with an empty state directory. Only if empty nodes have started too early "
      "and created that cluster, stop them, delete their state and the prefix's objects, and start them once "
      "aurora_bucket_writer is 1 here"));
}

absl::Status CheckSameLabel(const v1::BucketHead& head, const std::string& label, std::string_view confirmation) {
  for (const v1::ClusterSetting& setting : head.identity().settings()) {
    if (setting.key() == "cluster.label" && !label.empty() && setting.value() != label) {
      return RequireConfirmation(
          confirmation, absl::StrCat(head.identity().cluster_id(), " is labelled ", label),
          absl::StrCat("its cluster has the label \"", setting.value(), "\", and this node \"", label,
                       "\": correct CLUSTER_LABEL, or give each cluster a prefix of its own. To change the cluster's "
                       "label once all its nodes are stopped"));
    }
  }
  return absl::OkStatus();
}

bool MayDisplace(const v1::BucketHead& head, const std::string& label, int64_t unix_ms) {
  const bool is_new = head.claim().term() == 0 || unix_ms < head.new_until_unix_ms();
  const auto is_other_label = [&label](const v1::ClusterSetting& setting) {
    return setting.key() == "cluster.label" && setting.value() != label;
  };
  return is_new && std::none_of(head.identity().settings().begin(), head.identity().settings().end(), is_other_label);
}

const v1::BucketHub* ListedHolder(const v1::BucketHead& head) {
  const auto holds_claim = [&head](const v1::BucketHub& hub) { return hub.node_uid() == head.claim().node_uid(); };
  const auto found = std::find_if(head.hubs().begin(), head.hubs().end(), holds_claim);
  return found == head.hubs().end() ? nullptr : &*found;
}

void ReleaseClaim(const std::string& node_uid, v1::BucketHead& head) {
  if (head.claim().node_uid() == node_uid) {
    head.mutable_claim()->clear_node_uid();
    head.mutable_claim()->set_renewals(head.claim().renewals() + 1);
  }
}

std::string PartsFolder(const std::string& cluster_id) {
  return "parts/" + cluster_id + "/";
}

std::string NewPartName(const std::string& cluster_id, SeriesKind kind, int64_t unix_ms) {
  return absl::StrCat(SeriesPrefix(cluster_id, kind), absl::Dec(unix_ms, absl::kZeroPad14), "-", RandomName());
}

std::vector<std::string> LostParts(const v1::BucketSeries& series, const std::vector<s3::Listed>& listed) {
  std::map<std::string_view, absl::string_view> etags;
  for (const s3::Listed& object : listed) {
    etags[object.name] = Unquoted(object.etag);
  }

  std::vector<std::string> lost;
  for (const v1::BucketPart& part : series.parts()) {
    const auto found = etags.find(part.name());
    if (found == etags.end() || found->second != Unquoted(part.etag())) {
      lost.push_back(part.name());
    }
  }
  return lost;
}

absl::StatusOr<v1::BucketHead> RebuildHead(Vault& vault, const std::string& cluster_id, const std::string& displaced) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List("parts/"));
  v1::BucketHead head;
  head.mutable_identity()->set_cluster_id(cluster_id);
  head.set_incomplete(true);
  head.set_displaced_cluster_id(displaced);

  bool has_own_parts = false;
  for (const SeriesKind kind : kSeriesKinds) {
    for (const s3::Listed& object : listed) {
      if (object.name.starts_with(SeriesPrefix(cluster_id, kind))) {
        v1::BucketPart& part = *SeriesOf(head, kind).add_parts();
        part.set_name(object.name);
        part.set_bytes(object.bytes);
        part.set_etag(object.etag);
        has_own_parts = true;
      }
    }
  }

  const auto is_part = [&displaced](const s3::Listed& object) {
    return !object.name.ends_with('/') && !object.name.starts_with(PartsFolder(displaced));
  };
  if (!has_own_parts && std::ranges::any_of(listed, is_part)) {
    return FailedPrecondition("it has the objects of another cluster: give each cluster a prefix of its own");
  }
  return head;
}

absl::StatusOr<v1::BucketHead> FindOrCreateHead(Vault& vault, std::string_view confirmation,
                                                absl::FunctionRef<absl::StatusOr<v1::BucketIdentity>()> new_identity) {
  AURORA_ASSIGN_OR_RETURN(StoredHead stored, ReadHead(vault));
  if (!stored.is_lost) {
    return std::move(stored.head);
  }

  AURORA_ASSIGN_OR_RETURN(const std::string remains, Remains(vault));
  if (!remains.empty() || !stored.etag.empty()) {
    // Another node may have created the cluster since the head was read.
    AURORA_ASSIGN_OR_RETURN(stored, ReadHead(vault));
    if (!stored.is_lost) {
      return std::move(stored.head);
    }
    AURORA_RETURN_IF_ERROR(RequireConfirmation(
        confirmation, remains + stored.etag,
        "a cluster has used it, but the object `head` is missing or damaged. A running hub repairs that; otherwise "
        "restore the object. To create a new and empty cluster instead"));
  }

  v1::BucketHead head;
  AURORA_ASSIGN_OR_RETURN(*head.mutable_identity(), new_identity());
  if (head.identity().cluster_id().empty()) {
    return head;
  }
  absl::Status status = ReplaceHead(vault, std::move(head), stored);
  if (absl::IsAborted(status)) {
    AURORA_ASSIGN_OR_RETURN(stored, ReadHead(vault));
  }
  if (stored.is_lost) {
    return status;
  }
  return std::move(stored.head);
}

absl::Status RequireConfirmation(std::string_view confirmation, std::string_view situation, std::string_view message) {
  // The code fits only this situation, so a variable that is left in place confirms no later one.
  const std::string code = ShortCode(situation);
  if (confirmation.find(code) != std::string_view::npos) {
    return absl::OkStatus();
  }
  return FailedPrecondition(absl::StrCat(Absl(message), ", start a node with AURORA_STORAGE_BUCKET_RESTORE=",
                                         Absl(confirmation), confirmation.empty() ? "" : ",", code));
}

}  // namespace aurora::bucket
