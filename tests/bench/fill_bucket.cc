// fill_bucket TRAFFIC_DB CLUSTER_ID ROWS NODES: puts 29 days of copies of a log's newest row into the bucket that the
// variables of a node name. They have 2000 developers, and three nodes serve at a time. The real compactor has merged
// all but the last hour. It prints the size and the oldest request id as JSON.
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/bucket/log_archive/compactor.h"
#include "controlplane/bucket/log_archive/piece.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/s3/client.h"
#include "shared/sqlite/database.h"
#include "tests/support/memory_store.h"

namespace aurora::log_archive {
namespace {

constexpr int64_t kHours = int64_t{29} * 24;
constexpr int64_t kNodesAtOnce = 3;

struct Order {
  std::string traffic_path;
  std::string cluster_id;
  int64_t rows = 0;
  int64_t nodes = 0;
};

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): there is one thread
  return value == nullptr ? "" : value;
}

class Month {
 public:
  Month(const Order& order, const schema::UsageRow& real, bucket::Vault& vault)
      : order_(order), real_(real), vault_(vault), layout_(order.cluster_id) {}

  absl::Status Write() {
    Compactor compactor(vault_, order_.cluster_id, {Duration::Seconds(int64_t{30} * 86'400)});
    for (int64_t hour = 0; hour < kHours; ++hour) {
      AURORA_RETURN_IF_ERROR(compactor.Run(now_us_ / 1000));
      const int64_t first = order_.rows * hour / kHours;
      const int64_t count = order_.rows * (hour + 1) / kHours - first;
      const int64_t parts = hour + 1 == kHours ? 60 : 1;
      for (int64_t part = 0; part < parts * kNodesAtOnce; ++part) {
        const int64_t minute = part / kNodesAtOnce;
        const int64_t node = hour * (order_.nodes - kNodesAtOnce + 1) / kHours + part % kNodesAtOnce;
        AURORA_RETURN_IF_ERROR(
            AddRows(node, first + count * minute / parts + part % kNodesAtOnce, first + count * (minute + 1) / parts));
      }
    }
    return absl::OkStatus();
  }

  const std::string& oldest_request_id() const { return oldest_request_id_; }

 private:
  absl::Status AddRows(int64_t node, int64_t first, int64_t end) {
    const std::string node_id = absl::StrCat("former-", node);
    const int64_t span_us = kHours * traffic::kHourUs;
    for (int64_t i = first; i < end; i += kNodesAtOnce) {
      const int64_t number = i / 10'000 * 200 + i % 200;
      const std::string request_id = crypto::UuidV4();
      const std::string session = absl::StrCat("00000000-0000-4000-8000-", absl::Dec(number, absl::kZeroPad12));
      const std::string path = absl::StrCat("/engineering/team", number % 40, "/dev", number % 2000, "@example.com");
      schema::UsageRow row = real_;
      row.id = now_us_ - span_us + i * (span_us / order_.rows);
      row.latency_us = Below(60'000'000);
      row.started_at_us = row.id - row.latency_us;
      row.time_to_first_token_us = Below(2'000'000);
      row.input_tokens = Below(150'000);
      row.output_tokens = Below(4000);
      row.cost_nano_usd = Below(500'000'000);
      row.node_id = node_id;
      row.request_id = request_id;
      row.session = session;
      row.user_path = path;

      AURORA_RETURN_IF_ERROR(builder_.Takes(row) ? absl::OkStatus() : AddPiece(vault_, layout_, builder_.Finish()));
      builder_.Add(row, /*revision=*/0, /*region=*/"");
      oldest_request_id_ = i == 0 ? request_id : oldest_request_id_;
    }
    return builder_.empty() ? absl::OkStatus() : AddPiece(vault_, layout_, builder_.Finish());
  }

  int64_t Below(uint64_t bound) { return static_cast<int64_t>(random_() % bound); }

  const Order& order_;
  const schema::UsageRow& real_;
  bucket::Vault& vault_;
  const Layout layout_;
  const int64_t now_us_ = absl::ToUnixMicros(absl::Now());
  std::mt19937_64 random_{1};
  PieceBuilder builder_;
  std::string oldest_request_id_;
};

absl::Status Fill(const Order& order) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, sqlite::Database::Open(order.traffic_path, {}));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement newest, db.Prepare("SELECT data FROM usage_batch ORDER BY last_id DESC"));
  AURORA_RETURN_IF_ERROR(newest.Step().status());
  std::vector<schema::UsageRow> rows;
  AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(newest.Blob(0), &rows));

  testing::MemoryStore memory;
  bucket::Vault vault(memory, crypto::Secret(crypto::Base64Decode(Variable("AURORA_ENCRYPTION_KEY")).value_or("")));
  Month month(order, rows.back(), vault);
  AURORA_RETURN_IF_ERROR(month.Write());

  const std::atomic<bool> cancel = false;
  s3::Traffic sent;
  s3::Client client(aws::ParseBucketUrl(Variable("AURORA_STORAGE_BUCKET_URL")).value_or(aws::BucketUrl()),
                    s3::ThisMachine({}, cancel), sent);
  for (const auto& [name, bytes] : memory.objects) {
    AURORA_RETURN_IF_ERROR(client.Put(name, bytes, std::nullopt).status());
  }
  std::cout << R"({"objects": )" << memory.objects.size() << R"(, "bytes": )" << sent.uploaded_bytes
            << R"(, "oldest_request_id": ")" << month.oldest_request_id() << "\"}\n";
  return absl::OkStatus();
}

}  // namespace
}  // namespace aurora::log_archive

int main(int argc, char** argv) {
  aurora::log_archive::Order order;
  if (argc != 5 || !absl::SimpleAtoi(argv[3], &order.rows) || !absl::SimpleAtoi(argv[4], &order.nodes)) {
    std::cerr << "usage: fill_bucket TRAFFIC_DB CLUSTER_ID ROWS NODES\n";
    return 2;
  }
  order.traffic_path = argv[1];
  order.cluster_id = argv[2];
  const absl::Status status = aurora::log_archive::Fill(order);
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
