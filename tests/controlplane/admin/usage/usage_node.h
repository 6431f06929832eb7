// A node with a usage log and sums, without a network or a clock.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/admin/usage/feed.h"
#include "controlplane/admin/usage/summary.h"
#include "shared/schema/traffic_db.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::traffic {

inline constexpr int64_t kNow = 20'000 * kDayMs + 10 * kHourMs + 1'234'000;

template <class T>
T Must(absl::StatusOr<T> result) {
  INFO(result.status().ToString());
  REQUIRE(result.ok());
  return *std::move(result);
}

struct Served {
  int64_t end_ms = 0;
  int64_t cost = 1;
  int64_t took_ms = 0;
  std::string path = "/team/red";
  std::string model = "m1";
  int status = 200;
  std::string earlier_attempts = {};
};

class Node {
 public:
  explicit Node(std::string id, size_t response_bytes = 600'000) : id_(std::move(id)), response_bytes_(response_bytes) {
    Restart();
  }

  void Restart(const std::string& id = "", bool shared = true) {
    id_ = id.empty() ? id_ : id;
    Close();
    blocks_.emplace(Must(Blocks::Open(sums_path())));
    own_.emplace(Must(OwnSums::Open(*blocks_, id_, shared, traffic_path())));
    feed_.emplace(*blocks_, id_, response_bytes_);
  }
  void Lose(const std::string& file) {
    Close();
    for (const char* const ending : {"", "-wal", "-shm"}) {
      std::filesystem::remove(dir_.Path(file + ending));
    }
    Restart();
  }

  void Serve(const std::vector<Served>& requests) {
    sqlite::Database db = Must(schema::OpenTrafficForWrite(traffic_path()));
    sqlite::Transaction tx = Must(sqlite::Transaction::Begin(db));
    sqlite::Statement insert = Must(db.Prepare("INSERT INTO usage_batch VALUES (?1, ?1, ?2, 1, ?3)"));
    for (const Served& served : requests) {
      schema::UsageRow row;
      row.id = last_id_ = std::max(last_id_ + 1, served.end_ms * 1000);
      row.latency_us = served.took_ms * 1000;
      row.started_at_us = (served.end_ms - served.took_ms) * 1000;
      row.user_path = row.auth_key_id = served.path;
      row.provider = "p";
      row.model = served.model;
      row.status = served.status;
      row.outcome = served.status == 200 ? "success" : served.status == 429 ? "rate_limited" : "server_error";
      row.earlier_attempts = served.earlier_attempts;
      row.attempts = (served.status == 429 ? 0 : 1) + std::ranges::count(served.earlier_attempts, '\n');
      row.cost_nano_usd = served.cost;
      schema::UsageBatchEncoder batch;
      batch.Add(row);
      REQUIRE(insert.Bind(1, row.id).Bind(2, row.started_at_us).BindBlob(3, batch.Finish()).Run().ok());
    }
    const absl::Status committed = std::move(tx).Commit();
    REQUIRE(committed.ok());
  }
  void DeleteLogBefore(int64_t ms) {
    sqlite::Database db = Must(schema::OpenTrafficForWrite(traffic_path()));
    REQUIRE(db.Execute("DELETE FROM usage_batch WHERE last_id < " + std::to_string(ms * 1000)).ok());
    last_id_ = Must(db.QueryInt64("SELECT COALESCE(MAX(last_id), 0) FROM usage_batch"));
  }
  void Count(int64_t now_ms) {
    while (!Must(own_->Count(now_ms))) {
    }
  }
  void Fold(const NodeIds& members, int64_t now_ms) {
    while (!Must(blocks_->Fold(members, now_ms))) {
    }
  }
  // Returns the bytes of cells that were sent.
  size_t Fetch(Node& other, int64_t now_ms, bool all = false) {
    size_t bytes = 0;
    for (int round = 0; round < 1000; ++round) {
      const v1::UsageBlocksRequest request = Must(feed_->Request(all, now_ms));
      REQUIRE(other.own_->RaiseFloor(Feed::CursorOf(request, other.id_).folded_id()).ok());
      other.Count(now_ms);
      const v1::UsageBlocksResponse response = Must(other.feed_->Respond(request, now_ms));
      for (const v1::UsageBlockOffer& offer : response.offers()) {
        bytes += offer.data().size();
      }
      if (Must(feed_->Learn(response, now_ms))) {
        return bytes;
      }
    }
    FAIL("the feed does not end");
    return 0;
  }

  // The report of this node while `others` respond and `silent` do not.
  Report Sum(v1::GetUsageSummaryRequest request, int64_t now_ms, std::vector<Node*> others = {},
             const std::vector<std::string>& silent = {}) {
    others.push_back(this);
    NodeIds members(silent.begin(), silent.end());
    for (const Node* node : others) {
      members.insert(node->id_);
    }
    REQUIRE(SetRange(now_ms, now_ms - 31 * kDayMs, &request).ok());
    const std::unique_ptr<Summary> summary = Must(Summary::Begin(request, {sums_path(), members, now_ms}));
    for (const Node* node : others) {
      summary->AddResponse(node->id_, AnswerSummary(node->traffic_path(), node->own_->state(), summary->question()));
    }
    for (const std::string& id : silent) {
      summary->AddResponse(id, absl::UnavailableError("it is not connected"));
    }
    return Must(summary->Finish([this](const std::string& id) { return feed_->CaughtUpMs(id); }));
  }
  // Of all time.
  int64_t Cost(int64_t now_ms, const std::vector<Node*>& others = {}) {
    v1::GetUsageSummaryRequest request;
    request.mutable_since();
    return Sum(request, now_ms, others).total[sums::kCostNanoUsd];
  }
  int64_t Number(const std::string& sql) { return Must(blocks_->db().QueryInt64(sql)); }

  const std::string& id() const { return id_; }
  Blocks& blocks() { return *blocks_; }
  OwnSums& own() { return *own_; }
  Feed& feed() { return *feed_; }
  std::string path(const std::string& file) const { return dir_.Path(file); }
  std::string traffic_path() const { return path("traffic.db"); }
  std::string sums_path() const { return path("usage_sums.db"); }

 private:
  void Close() {
    feed_.reset();
    own_.reset();
    blocks_.reset();
  }

  aurora::testing::TempDir dir_;
  std::string id_;
  const size_t response_bytes_;
  int64_t last_id_ = 0;
  std::optional<Blocks> blocks_;
  std::optional<OwnSums> own_;
  std::optional<Feed> feed_;
};

}  // namespace aurora::traffic
