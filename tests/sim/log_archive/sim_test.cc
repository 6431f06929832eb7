// Random histories of the real uploaders, compactors, repricing and readers. The bucket loses, repeats and delays their
// writes, and another actor may take its turn between any two requests.
#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "controlplane/bucket/log_archive/repricing.h"
#include "shared/base/rng.h"
#include "tests/sim/log_archive/rig.h"

namespace aurora::log_archive {
namespace {

class FaultyStore final : public s3::ObjectStore {
 public:
  explicit FaultyStore(Rng& rng) : rng_(rng) {}

  absl::StatusOr<s3::Object> Get(const std::string& name) override { return Fails() ? Lost() : real.Get(name); }
  absl::StatusOr<std::vector<s3::Listed>> List(const std::string& prefix) override {
    return Fails() ? Lost() : real.List(prefix);
  }
  absl::StatusOr<std::string> Put(const std::string& name, std::string_view bytes,
                                  const s3::Condition& condition) override {
    return Write([this, name, copy = std::string(bytes), condition] { return real.Put(name, copy, condition); });
  }
  absl::Status Delete(const std::string& name) override {
    return Write([this, name] { return real.Delete(name).ok() ? absl::StatusOr<std::string>("") : Lost(); }).status();
  }

  void DeliverLateWrite() {
    if (!late_.empty()) {
      const auto chosen = late_.begin() + static_cast<ptrdiff_t>(rng_.Below(late_.size()));
      (*chosen)().IgnoreError();
      late_.erase(chosen);
    }
  }
  bool has_late_writes() const { return !late_.empty(); }

  testing::MemoryStore real;
  size_t fault_percent = 0;
  std::function<void()> between_requests = [] {};

 private:
  using Effect = std::function<absl::StatusOr<std::string>()>;
  enum Fault : uint8_t { kLost, kUnanswered, kLate, kRepeated, kFaults };

  static absl::Status Lost() { return absl::UnavailableError("no response"); }

  bool Fails() {
    between_requests();
    return rng_.Below(400) < fault_percent;
  }

  absl::StatusOr<std::string> Write(const Effect& effect) {
    between_requests();
    const size_t fault = rng_.Below(100) < fault_percent ? rng_.Below(kFaults) : size_t{kFaults};
    if (fault == kLate || fault == kRepeated) {
      late_.push_back(effect);
    }
    const absl::StatusOr<std::string> result = fault == kLost || fault == kLate ? Lost() : effect();
    return fault == kUnanswered ? Lost() : result;
  }

  Rng& rng_;
  std::vector<Effect> late_;
};

absl::StatusOr<std::vector<std::string>> WithCost(int64_t cost, const std::vector<std::string>& batches) {
  std::vector<std::string> priced;
  for (const std::string& batch : batches) {
    std::vector<schema::UsageRow> rows;
    AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(batch, &rows));
    schema::UsageBatchEncoder encoder;
    for (schema::UsageRow& row : rows) {
      row.cost_nano_usd = cost;
      encoder.Add(row);
    }
    priced.emplace_back(encoder.Finish());
  }
  return priced;
}

class History {
 public:
  explicit History(uint64_t seed) : rng_(seed) {
    for (int i = 0; i < 3; ++i) {
      StartNode();
    }
    store_.fault_percent = rng_.Below(30);
    store_.between_requests = [this] {
      if (!is_nested_ && rng_.OneIn(10)) {
        is_nested_ = true;
        rng_.OneIn(2) ? store_.DeliverLateWrite() : rival_.Run(now_us_ / 1000).IgnoreError();
        is_nested_ = false;
      }
    };
  }

  void Run() {
    for (int step = 0; step < 80; ++step) {
      // Ids of two nodes may be equal, and a history crosses midnight.
      now_us_ += static_cast<int64_t>(rng_.Below(3)) * traffic::kHourUs / 4 + 10'000;
      Step();
    }

    store_.fault_percent = 0;
    for (const auto& node : nodes_) {
      REQUIRE(Upload(*node));
    }
    while (store_.has_late_writes()) {
      store_.DeliverLateWrite();
    }
    REQUIRE(Query());

    store_.between_requests = [] {};
    REQUIRE(compactor_.Run(now_us_ / 1000).ok());
    CHECK(store_.real.NamesWith(Layout(kCluster).ListPrefix() + "added").empty());
    REQUIRE(Query());
  }

 private:
  using RowKey = std::pair<int64_t, std::string>;  // its id and its node
  struct Known {
    bool is_stored = false;
    // Costs rise with each repricing. A reader must see that of the last acknowledged one, or a later one.
    int64_t lowest_cost = 1;
    int64_t latest_cost = 1;
  };

  void StartNode() {
    nodes_.push_back(std::make_unique<Node>("node-" + std::to_string(++started_), vault_));
    nodes_.back()->Restart(/*keeps_state=*/false);
  }

  void Step() {
    const size_t chosen = rng_.Below(nodes_.size());
    Node& node = *nodes_[chosen];
    const size_t action = rng_.Below(100);
    if (action < 30) {
      Serve();
    } else if (action < 55) {
      Upload(node);
    } else if (action < 65) {
      compactor_.Run(now_us_ / 1000).IgnoreError();
    } else if (action < 70) {
      node.Restart(/*keeps_state=*/false);
    } else if (action < 75) {
      nodes_.erase(nodes_.begin() + static_cast<ptrdiff_t>(chosen));
      StartNode();
    } else if (action < 80) {
      RepriceOwnRow(node);
    } else if (action < 85) {
      RepriceFormerRows();
    } else {
      Query();
    }
  }

  void Serve() {
    for (const auto& node : nodes_) {
      for (int64_t id = now_us_, end = id + static_cast<int64_t>(rng_.Below(3)); id < end; ++id) {
        node->Serve({{.id = id}});
        rows_[{id, node->id()}] = {};
      }
    }
  }

  bool Upload(Node& node) {
    const bool is_done = node.Upload(now_us_).ok();
    for (auto& [key, row] : rows_) {
      if (is_done && key.second == node.id()) {
        row = {.is_stored = true, .lowest_cost = row.latest_cost, .latest_cost = row.latest_cost};
      }
    }
    return is_done;
  }

  void RepriceOwnRow(Node& node) {
    for (auto& [key, row] : rows_) {
      if (key.second == node.id() && rng_.OneIn(3)) {
        row.latest_cost = now_us_;
        node.Serve({{.id = key.first, .cost = row.latest_cost}});
      }
    }
  }

  void RepriceFormerRows() {
    traffic::FormerScope scope;
    for (const auto& node : nodes_) {
      scope.present[node->id()] = 0;
    }
    const absl::StatusOr<traffic::FormerRepricing> result = Reprice(
        *NewReader(vault_, scope), vault_, Layout(kCluster), {}, std::bind_front(WithCost, now_us_), now_us_ / 1000);

    const bool is_done = result.ok() && result->written.ok();
    for (auto& [key, row] : rows_) {
      if (!scope.present.contains(key.second)) {
        row.latest_cost = now_us_;
        row.lowest_cost = is_done && row.is_stored ? now_us_ : row.lowest_cost;
      }
    }
  }

  // Reads all rows in pages that run out of time at random. Returns false if the bucket has failed.
  bool Query() {
    std::set<RowKey> seen;
    int64_t previous_id = INT64_MAX;
    const auto check = [&](const schema::UsageRow& row) {
      const RowKey key = {row.id, std::string(row.node_id)};
      CAPTURE(key.first, key.second);
      REQUIRE(rows_.contains(key));
      REQUIRE(seen.insert(key).second);
      REQUIRE(row.id <= std::exchange(previous_id, row.id));
      REQUIRE(row.cost_nano_usd >= rows_[key].lowest_cost);
      REQUIRE(row.cost_nano_usd <= rows_[key].latest_cost);
      return true;
    };

    for (int64_t last_id = INT64_MAX; last_id > 0;) {
      const std::unique_ptr<Reader> reader = NewReader(vault_, {}, [this] { return rng_.OneIn(10); });
      const absl::StatusOr<int64_t> unread_id = reader->ForEach({.last_id = last_id}, check);
      if (!unread_id.ok()) {
        return false;
      }
      REQUIRE(*unread_id < std::exchange(last_id, *unread_id));
      REQUIRE(reader->findings().damaged.empty());
    }
    REQUIRE(std::ranges::none_of(rows_,
                                 [&](const auto& row) { return row.second.is_stored && !seen.contains(row.first); }));
    return true;
  }

  Rng rng_;
  FaultyStore store_{rng_};
  bucket::Vault vault_{store_, KeyOf('k')};
  bucket::Vault rival_vault_{store_, KeyOf('k')};
  Compactor compactor_{vault_, kCluster, kMonth};
  Compactor rival_{rival_vault_, kCluster, kMonth};
  bool is_nested_ = false;

  int64_t now_us_ = kNoonUs;
  int started_ = 0;
  std::deque<std::unique_ptr<Node>> nodes_;
  std::map<RowKey, Known> rows_;
};

void RunHistories(uint64_t first_seed, uint64_t last_seed) {
  for (uint64_t seed = first_seed; seed <= last_seed; ++seed) {
    CAPTURE(seed);
    History(seed).Run();
  }
}

TEST_CASE("with lost, repeated and late pieces, a reader sees each stored row once and with its latest cost") {
  RunHistories(1, 20);
}

TEST_CASE("many more histories keep the same rules", "[.soak]") {
  RunHistories(21, 1000);
}

}  // namespace
}  // namespace aurora::log_archive
