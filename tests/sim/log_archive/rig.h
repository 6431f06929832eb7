// Nodes with real log files, and queries that reach an object store without a cache. Thread: the test's.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/bucket/log_archive/compactor.h"
#include "controlplane/bucket/log_archive/reader.h"
#include "controlplane/bucket/log_archive/uploader.h"
#include "shared/schema/traffic_db.h"
#include "tests/support/memory_store.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::log_archive {

inline constexpr const char* kCluster = "cluster";
inline constexpr int64_t kNoonUs = 20'000 * traffic::kDayUs + 12 * traffic::kHourUs;
inline constexpr Compactor::Retention kMonth = {Duration::Seconds(int64_t{30} * 86'400)};

template <class T>
T ValueOf(absl::StatusOr<T> result) {
  INFO(result.status().ToString());
  REQUIRE(result.ok());
  return *std::move(result);
}

inline crypto::Secret KeyOf(char filling) {
  return crypto::Secret(std::string(crypto::kSealKeyBytes, filling));
}

struct Request {
  int64_t id = 0;
  int64_t cost = 1;
  std::string request_id = {};  // by default one that follows from the node and the id
  std::string session = {};
  std::string path = "/team";
};

class Node {
 public:
  Node(std::string id, bucket::Vault& vault)
      : id_(std::move(id)), vault_(vault), db_(ValueOf(schema::OpenTrafficForWrite(dir_.Path("traffic.db")))) {
    Restart();
  }

  // `keeps_state`: the node remembers what it has sent.
  void Restart(bool keeps_state = true, Duration prompts_max_age = {}) {
    uploader_.emplace(Uploader::Settings{.traffic_path = traffic_path(),
                                         .state_path = dir_.Path(keeps_state ? "state" : "missing/state"),
                                         .bucket_url = "s3://bucket",
                                         .cluster_id = kCluster,
                                         .node_id = id_,
                                         .prompts_max_age = prompts_max_age},
                      vault_);
  }

  // Writes one batch, or replaces the one with the same last id.
  void Serve(const std::vector<Request>& requests) {
    schema::UsageBatchEncoder batch;
    for (const Request& request : requests) {
      const std::string request_id = request.request_id.empty() ? RequestIdOf(request.id) : request.request_id;
      schema::UsageRow row;
      row.id = request.id;
      row.latency_us = 1000;
      row.started_at_us = request.id - row.latency_us;
      row.node_id = id_;
      row.request_id = request_id;
      row.session = request.session;
      row.user_path = request.path;
      row.status = 200;
      row.outcome = "success";
      row.cost_nano_usd = request.cost;
      batch.Add(row);
    }
    sqlite::Statement put =
        ValueOf(db_.Prepare("INSERT INTO usage_batch VALUES (?1, ?2, ?1, ?3, ?4) ON CONFLICT DO UPDATE SET data = ?4"));
    put.Bind(1, batch.last_id()).Bind(2, batch.first_id()).Bind(3, std::ssize(requests)).BindBlob(4, batch.Finish());
    REQUIRE(put.Run().ok());
  }

  absl::Status Upload(int64_t now_us = kNoonUs) { return uploader_->Run(now_us / 1000); }

  std::string RequestIdOf(int64_t row_id) const { return id_ + "-" + std::to_string(row_id); }
  const std::string& id() const { return id_; }
  std::string traffic_path() const { return dir_.Path("traffic.db"); }
  sqlite::Database& db() { return db_; }
  Uploader& uploader() { return *uploader_; }

 private:
  const std::string id_;
  bucket::Vault& vault_;
  testing::TempDir dir_;
  sqlite::Database db_;
  std::optional<Uploader> uploader_;
};

class DirectObjects final : public Objects {
 public:
  DirectObjects(s3::ObjectStore& store, std::function<bool()> is_time_out)
      : store_(store), is_time_out_(std::move(is_time_out)) {}

  absl::StatusOr<std::vector<s3::Listed>> List(const std::string& prefix, Age /*age*/) override {
    return store_.List(prefix);
  }
  absl::StatusOr<std::string> Get(const std::string& name, const std::string& /*version*/, Wait /*wait*/) override {
    AURORA_ASSIGN_OR_RETURN(s3::Object object, store_.Get(name));
    return std::move(object.bytes);
  }
  void Prefetch(const std::string& /*name*/, const std::string& /*version*/) override {}
  bool IsTimeOut() const override { return is_time_out_ != nullptr && is_time_out_(); }

 private:
  s3::ObjectStore& store_;
  const std::function<bool()> is_time_out_;
};

inline std::unique_ptr<Reader> NewReader(bucket::Vault& vault, traffic::FormerScope scope = {},
                                         std::function<bool()> is_time_out = nullptr) {
  return std::make_unique<Reader>(std::make_unique<DirectObjects>(vault.store(), std::move(is_time_out)), vault,
                                  Layout(kCluster), std::move(scope));
}

}  // namespace aurora::log_archive
