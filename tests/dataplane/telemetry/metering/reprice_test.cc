// Costs of stored requests, computed anew.
#include "dataplane/telemetry/metering/reprice.h"

#include "dataplane/telemetry/metering/traffic_file.h"
#include "shared/schema/traffic_db.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::metering {
namespace {

constexpr int64_t kSecondUs = 1'000'000;

struct Stored {
  Stored() {
    auto opened = TrafficFile::Open(dir.Path("traffic.db"), {});
    REQUIRE(opened.ok());
    file = *std::move(opened);
  }
  // A request that began at `second` and used so many tokens of input.
  void Add(int64_t second, int64_t input, int64_t cost, std::string_view model = "m",
           model::Cached cached = model::Cached::kNot) {
    model::UsageRecord r;
    r.cached = cached;
    r.request_id = "r" + std::to_string(second);
    r.provider = "up";
    r.model = model;
    r.metered = true;
    r.started_unix_us = second * kSecondUs;
    r.latency_us = 1000;
    r.tokens.input = input;
    r.tokens.cache_creation_1h_input = 7;
    r.tokens.tier = model::ServiceTier::kFlex;
    r.cost_nano_usd = cost;
    r.cost_source = cost > 0 ? model::CostSource::kCatalog : model::CostSource::kNone;
    REQUIRE(ring.Push(r));
    REQUIRE(file->Add(ring, 1, "n1").ok());
    REQUIRE(file->Flush().ok());
    ring.Consume(1);
  }
  Repriced Run(int64_t since_s, int64_t until_s) {
    const auto out = Reprice(
        file->db(), {since_s * kSecondUs, until_s * kSecondUs, 0},
        [this](const model::Bill& bill) {
          CHECK(bill.provider == "up");
          CHECK(bill.tokens->cache_creation_1h_input == 7);
          CHECK(bill.tokens->tier == model::ServiceTier::kFlex);
          return bill.model == "m" ? model::Charge{model::CostSource::kStored, bill.tokens->input * per_token}
                                   : model::Charge{};
        },
        [this] {
          ++pauses;
          return absl::OkStatus();
        });
    REQUIRE(out.ok());
    return *out;
  }
  int64_t Sum() { return *file->db().QueryInt64("SELECT sum(cost_nano_usd) FROM usage"); }

  testing::TempDir dir;
  std::unique_ptr<TrafficFile> file;
  UsageRing ring;
  int64_t per_token = 10;
  int pauses = 0;
};

}  // namespace

TEST_CASE("only requests of the time asked for get another cost, and their other fields stay") {
  Stored s;
  s.Add(100, 1, 5);
  s.Add(200, 2, 5);
  s.Add(300, 3, 0);
  s.Add(400, 4, 5);
  const Repriced done = s.Run(200, 400);
  CHECK(done.requests == 2);
  CHECK(done.changed == 2);
  CHECK(done.before_nano_usd == 5);
  CHECK(done.after_nano_usd == 50);
  CHECK(done.next == 0);
  CHECK(s.pauses == 1);  // after each transaction
  CHECK(s.Sum() == 5 + 20 + 30 + 5);
  CHECK(*s.file->db().QueryInt64("SELECT count(*) FROM usage WHERE request_id = 'r' || (started_at_us / 1000000) AND "
                                 "cache_creation_1h_input_tokens = 7 AND service_tier = 1") == 4);
  CHECK(s.Run(200, 400).changed == 0);
}

TEST_CASE("a model without a price is counted, and costs nothing any more") {
  Stored s;
  s.Add(100, 1, 5, "unknown");
  const Repriced done = s.Run(0, 1000);
  CHECK(done.without_price == 1);
  CHECK(done.changed == 1);
  CHECK(s.Sum() == 0);
}

TEST_CASE("an answer from the response cache stays free, whatever the price is now") {
  Stored s;
  s.Add(100, 1, 0, "m", model::Cached::kHit);
  s.Add(200, 1, 0, "m", model::Cached::kMiss);
  CHECK(s.Run(0, 1000).requests == 1);
  CHECK(s.Sum() == 10);
  CHECK(*s.file->db().QueryInt64("SELECT started_at_us FROM usage WHERE cache_hit") == 100 * kSecondUs);
}

TEST_CASE("batches of one request share a transaction, and a call ends early if there are very many") {
  Stored s;
  s.Add(1, 1, 0);
  constexpr int64_t kBatches = kRepriceWork / kRepriceWorkPerBatch;
  REQUIRE(s.file->db()
              .Execute("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
                       std::to_string(kBatches - 1) +
                       ") INSERT INTO usage_batch SELECT last_id + i, first_id + i, newest_start_us, row_count, data "
                       "FROM usage_batch, n")
              .ok());

  int transactions = 0;
  const auto reprice = [&](int64_t after) {
    const auto charge = [](const model::Bill&) { return model::Charge{model::CostSource::kStored, 7}; };
    const auto pause = [&transactions] {
      ++transactions;
      return absl::OkStatus();
    };
    const absl::StatusOr<Repriced> done = Reprice(s.file->db(), {0, INT64_MAX / 2, after}, charge, pause);
    REQUIRE(done.ok());
    return *done;
  };
  const Repriced first = reprice(0);
  REQUIRE(first.next > 0);
  const Repriced rest = reprice(first.next);
  CHECK(rest.next == 0);
  CHECK(first.changed + rest.changed == kBatches);
  CHECK(transactions <= kBatches / 1000 + 1);
}

TEST_CASE("a long time is worked off in several calls, each from where the last one ended") {
  Stored s;
  for (int64_t i = 1; i <= 3; ++i) {
    s.Add(i, i, 1);
  }
  const auto first_id = *s.file->db().QueryInt64("SELECT min(last_id) FROM usage_batch");
  const auto rest = Reprice(
      s.file->db(), {0, 1000 * kSecondUs, first_id}, [](const model::Bill&) { return model::Charge{}; },
      [] { return absl::OkStatus(); });
  REQUIRE(rest.ok());
  CHECK(rest->requests == 2);
}

}  // namespace aurora::metering
