// The object `head`, and the parts that it names. Source: docs/internals/bucket.md#objects.
// Thread: that of the vault. Errors: those of Vault. Always: the head is written only if it is still the one last read.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "aurora/v1/bucket.pb.h"
#include "controlplane/bucket/archive/vault.h"

namespace aurora::bucket {

enum class SeriesKind : uint8_t { kPolicy, kSpending, kHistory };
inline constexpr std::array kSeriesKinds = {SeriesKind::kPolicy, SeriesKind::kSpending, SeriesKind::kHistory};

const v1::BucketSeries& SeriesOf(const v1::BucketHead& head, SeriesKind kind);
v1::BucketSeries& SeriesOf(v1::BucketHead& head, SeriesKind kind);

struct StoredHead {
  bool is_lost = false;  // The object is missing or damaged, and `head` is empty.
  std::string etag;      // It is empty if there is no object.
  v1::BucketHead head;
};

absl::StatusOr<StoredHead> ReadHead(Vault& vault);
// Replaces the head, and then `stored`. Aborted: it has changed since it was read.
absl::Status ReplaceHead(Vault& vault, v1::BucketHead next, StoredHead& stored);
// Reads the head of this cluster, changes it and writes it. That is repeated while other hubs write in between.
absl::StatusOr<StoredHead> AmendHead(Vault& vault, const std::string& cluster_id,
                                     absl::FunctionRef<absl::Status(v1::BucketHead&)> change);
absl::Status CheckSameCluster(const v1::BucketHead& head, const std::string& cluster_id);
// An empty label takes the cluster's. Another one needs the operator's `confirmation`.
absl::Status CheckSameLabel(const v1::BucketHead& head, const std::string& label, std::string_view confirmation);
// Returns true if the head is that of a new cluster with this label, which yields to one that is in use.
bool MayDisplace(const v1::BucketHead& head, const std::string& label, int64_t unix_ms);

const v1::BucketHub* ListedHolder(const v1::BucketHead& head);  // null if the head does not list the holder
void ReleaseClaim(const std::string& node_uid, v1::BucketHead& head);

// Returns the beginning of the names of a cluster's parts.
std::string PartsFolder(const std::string& cluster_id);
// The names of a series sort by their time.
std::string NewPartName(const std::string& cluster_id, SeriesKind kind, int64_t unix_ms);
// Returns the names of the series' parts that the list lacks, or has with another content.
std::vector<std::string> LostParts(const v1::BucketSeries& series, const std::vector<s3::Listed>& listed);

// Returns a head for a bucket that has lost its own, or never had one. It names the parts of the cluster that are left.
// The parts of any other cluster than the `displaced` one are an error.
absl::StatusOr<v1::BucketHead> RebuildHead(Vault& vault, const std::string& cluster_id,
                                           const std::string& displaced = "");

// If the bucket is empty, it creates a head with `new_identity`, unless another node is faster or that identity has no
// cluster id. If the bucket has objects but no head, that needs the operator's `confirmation`.
absl::StatusOr<v1::BucketHead> FindOrCreateHead(Vault& vault, std::string_view confirmation,
                                                absl::FunctionRef<absl::StatusOr<v1::BucketIdentity>()> new_identity);

// Returns OK if the operator has confirmed the `situation`, and otherwise an error that ends with how to do so.
absl::Status RequireConfirmation(std::string_view confirmation, std::string_view situation, std::string_view message);

}  // namespace aurora::bucket
