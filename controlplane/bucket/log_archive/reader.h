// Reader: one query's view of the log in the bucket. It fetches only the pieces that the query may need.
// Source: docs/internals/request-log.md#in-the-bucket. Thread: one; the calls block. Bounds: those of MergeRows, and
// one day's index. Errors: those of Objects. A piece that is lost or damaged is skipped, and findings() names its node.
// Always: a row is visited at most once, also while pieces are merged, and a search that runs out of time has advanced.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/bucket/archive/vault.h"
#include "controlplane/bucket/log_archive/layout.h"
#include "controlplane/bucket/log_archive/row_merge.h"

namespace aurora::log_archive {

// How a query reaches the bucket. Errors: those of s3::ObjectStore; DeadlineExceeded if the bucket is too slow.
class Objects {
 public:
  enum class Age : uint8_t { kRecent, kFresh };
  enum class Wait : uint8_t { kUntilTimeIsOut, kLonger };

  virtual ~Objects() = default;

  virtual absl::StatusOr<std::vector<s3::Listed>> List(const std::string& prefix, Age age) = 0;
  // `version`: the ETag of an object that can be replaced. The result is that version or a later one.
  virtual absl::StatusOr<std::string> Get(const std::string& name, const std::string& version, Wait wait) = 0;
  virtual void Prefetch(const std::string& name, const std::string& version) = 0;
  virtual bool IsTimeOut() const = 0;
};

class Reader final : public traffic::FormerLog {
 public:
  // It uses only the keys of the vault.
  Reader(std::unique_ptr<Objects> objects, const bucket::Vault& vault, Layout layout, traffic::FormerScope scope);

  absl::StatusOr<int64_t> ForEach(const traffic::LogQuery& query, schema::UsageVisitor visit) override;
  absl::Status Describe(v1::NodePart* /*part*/) override { return absl::OkStatus(); }

  absl::StatusOr<std::set<std::string>> Regions(sums::Interval ids) override;
  absl::Status ScanRegion(const std::string& region, sums::Interval ids, bool newest_first,
                          schema::UsageVisitor visit) override;
  const traffic::ArchivedNodes& findings() const override { return findings_; }

  // Visits the rows with their pieces and revisions, the oldest first. DeadlineExceeded: the bucket is too slow.
  absl::Status Scan(const traffic::LogQuery& query, RowVisitor visit);

 private:
  class Pass;

  absl::Status List(Objects::Age age);

  const std::unique_ptr<Objects> objects_;
  const bucket::Vault& vault_;
  const Layout layout_;
  const traffic::FormerScope scope_;
  std::optional<ListedDays> days_;
  traffic::ArchivedNodes findings_;
};

}  // namespace aurora::log_archive
