#include "controlplane/policy/replication/row.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "shared/base/rng.h"
#include "tests/support/test.h"

namespace aurora::replication {
namespace {

Dot MakeDot(uint64_t origin, uint64_t counter) {
  return {{"n" + std::to_string(origin), origin * 7}, counter};
}

// Three nodes write one row and exchange it at random: the rows that can really meet.
struct World {
  explicit World(uint64_t seed) : rng(seed) {}

  void Step() {
    const size_t i = rng.Below(3);
    if (rng.OneIn(3)) {
      nodes[i] = Merge(nodes[i], nodes[rng.Below(3)]);
      return;
    }
    Write write;
    if (!rng.OneIn(4)) {
      write.spec = std::to_string(rng.Next());
      write.deleted = rng.OneIn(5);
    }
    const Dot dot = MakeDot(i + 1, ++counters[i]);
    const Hlc hlc{1'000 + rng.Below(20), static_cast<uint32_t>(rng.Below(3))};
    switch (rng.Below(6)) {
      case 0:
        write.facts.ended_at = hlc;
        break;
      case 1:
        write.facts.revoked.insert(std::to_string(rng.Below(5)));
        break;
      case 2:
        write.facts.disables.Add(dot);
        break;
      case 3:
        write.facts.undone = nodes[i].facts.disables;
        break;
      default:
        break;
    }
    nodes[i] = WriteRow(nodes[i], dot, hlc, write);
  }

  Rng rng;
  std::array<Row, 3> nodes;
  std::array<uint64_t, 3> counters{};
};

bool Grown(const Facts& before, const Facts& after) {
  Facts joined = before;
  joined.Join(after);
  return joined == after;
}

void CheckSound(const Row& row) {
  for (size_t i = 0; i < row.siblings.size(); ++i) {
    REQUIRE(row.version.Covers(row.siblings[i].dot));
    REQUIRE((i == 0 || row.siblings[i - 1].dot < row.siblings[i].dot));
  }
}

TEST_CASE("merge is commutative, associative and idempotent over causal histories") {
  size_t concurrent = 0;
  for (uint64_t seed = 1; seed <= 3'000; ++seed) {
    World world(seed);
    const uint64_t steps = 1 + world.rng.Below(14);
    for (uint64_t step = 0; step < steps; ++step) {
      world.Step();
    }
    const auto& [a, b, c] = world.nodes;
    INFO("seed " << seed);
    REQUIRE(Merge(a, b) == Merge(b, a));
    REQUIRE(Merge(Merge(a, b), c) == Merge(a, Merge(b, c)));
    REQUIRE(Merge(a, a) == a);
    REQUIRE(Merge(Merge(a, b), b) == Merge(a, b));
    const Row all = Merge(Merge(a, b), c);
    CheckSound(all);
    concurrent += all.siblings.size() > 1 ? 1U : 0U;
  }
  CHECK(concurrent > 300);  // the histories do fork
}

TEST_CASE("facts only grow, by writes and by merges") {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    World world(seed);
    for (size_t step = 0; step < 30; ++step) {
      const std::array<Row, 3> before = world.nodes;
      world.Step();
      for (size_t i = 0; i < 3; ++i) {
        REQUIRE(Grown(before[i].facts, world.nodes[i].facts));
        REQUIRE(before[i].version.LessOrEqual(world.nodes[i].version));
      }
    }
  }
}

TEST_CASE("no write is lost unseen: each dot is a sibling or was replaced by a write that saw it") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    World world(seed);
    for (int step = 0; step < 25; ++step) {
      world.Step();
    }
    const Row all = Merge(Merge(world.nodes[0], world.nodes[1]), world.nodes[2]);
    for (const Row& node : world.nodes) {
      REQUIRE(node.version.LessOrEqual(all.version));
      for (const Sibling& sibling : node.siblings) {
        const bool kept = std::count(all.siblings.begin(), all.siblings.end(), sibling) == 1;
        const bool replaced =
            std::any_of(world.nodes.begin(), world.nodes.end(), [&](const Row& other) {
              return other.version.Covers(sibling.dot) &&
                     std::count(other.siblings.begin(), other.siblings.end(), sibling) == 0;
            });
        REQUIRE(kept != replaced);
      }
    }
  }
}

TEST_CASE("a stale copy cannot bring a deleted value back") {
  const Row old = WriteRow({}, MakeDot(1, 1), {1, 0}, {"v", false, {}});
  const Row gone = WriteRow(old, MakeDot(2, 1), {2, 0}, {"", true, {}});
  CHECK(Merge(old, gone) == gone);
  CHECK(Merge(gone, old).Newest()->deleted);
}

// The only write of the n-th start of a node, at `ms`.
Row WriteAsNewOrigin(const Row& row, uint64_t n, uint64_t ms, const Write& write) {
  const Hlc hlc{ms, 0};
  return WriteRow(row, DotFor(row, MakeDot(n, 1), hlc), hlc, write);
}

// The row after each of `count` origins has edited it, one minute apart.
std::vector<Row> EditedByOrigins(uint64_t count) {
  std::vector<Row> rows(1);
  for (uint64_t n = 1; n <= count; ++n) {
    rows.push_back(WriteAsNewOrigin(rows.back(), n, n * 60'000, {std::to_string(n), false, {}}));
  }
  return rows;
}

TEST_CASE("a version vector stops growing, and no older copy brings a value or an entry back") {
  const std::vector<Row> rows = EditedByOrigins(1000);
  CHECK(rows[100].version.counters.size() == kPlainOriginsMax + kTimedOriginsMax + 1);
  CHECK(rows[1000].version.counters.size() == rows[100].version.counters.size());
  for (const Row& older : rows) {
    REQUIRE(Merge(rows[1000], older) == rows[1000]);
    REQUIRE(Merge(older, rows[1000]) == rows[1000]);
  }
}

TEST_CASE("a concurrent write is a conflict unless more than 32 origins have written the row later") {
  const std::vector<Row> rows = EditedByOrigins(200);
  Write write{"cut off", false, {}};
  write.facts.revoked.insert("secret");
  const Row cut_off = WriteAsNewOrigin(rows[100], 5000, 6'030'000, write);
  CHECK(Merge(rows[100 + kTimedOriginsMax], cut_off).siblings.size() == 2);
  const Row merged = Merge(rows[101 + kTimedOriginsMax], cut_off);
  CHECK(merged.siblings == rows[101 + kTimedOriginsMax].siblings);
  CHECK(merged.facts.revoked.contains("secret"));
  SECTION("a recent write to an old copy stays") {
    for (const size_t copy : {0U, 5U, 100U}) {
      CHECK(Merge(rows[200], WriteAsNewOrigin(rows[copy], 5000, 11'970'000, write)).siblings.size() == 2);
    }
  }
  SECTION("a clock that is behind loses no write") {
    const Row behind = WriteAsNewOrigin(rows[200], 5000, 1, write);
    CHECK(Merge(rows[200], behind).siblings.at(0).spec == "cut off");
  }
}

TEST_CASE("a burst of origins replaces no write of a node whose clock is a minute behind") {
  const Row start = EditedByOrigins(20).back();
  Row row = start;
  constexpr uint64_t kNowMs = 10'000'000;
  for (uint64_t n = 100; n < 200; ++n) {
    row = WriteAsNewOrigin(row, n, kNowMs + n, {"burst", false, {}});
  }
  CHECK(Merge(row, WriteAsNewOrigin(start, 5000, kNowMs - 60'000, {"late", false, {}})).siblings.size() == 2);
  row = WriteAsNewOrigin(row, 200, kNowMs + 2 * kFloorAgeMinMs, {"later", false, {}});
  CHECK(row.version.counters.size() == kPlainOriginsMax + kTimedOriginsMax + 1);
}

TEST_CASE("merge keeps its laws and a value while origins come and go and clocks differ") {
  size_t floors = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Rng rng(seed);
    std::array<Row, 3> nodes;
    std::array<Dot, 3> last = {MakeDot(1, 0), MakeDot(2, 0), MakeDot(3, 0)};
    nodes.fill(WriteAsNewOrigin({}, 4, 1, {"first", false, {}}));
    for (uint64_t step = 5; step < 400; ++step) {
      const size_t i = rng.OneIn(20) ? 2 : rng.Below(2);  // the third node is rarely heard
      if (rng.OneIn(4)) {
        nodes[i] = Merge(nodes[i], nodes[rng.OneIn(20) ? 2 : rng.Below(2)]);
        continue;
      }
      last[i] = rng.OneIn(3) ? Dot{last[i].origin, last[i].counter + 1} : MakeDot(step, 1);
      const Hlc hlc{(step + rng.Below(100)) * 60'000, 0};
      const Write write{rng.OneIn(4) ? std::nullopt : std::optional(std::to_string(step)), false, {}};
      const Row before = std::exchange(nodes[i], WriteRow(nodes[i], DotFor(nodes[i], last[i], hlc), hlc, write));
      const auto& [a, b, c] = nodes;
      const Row all = Merge(Merge(a, b), c);
      INFO("seed " << seed << ", step " << step);
      REQUIRE(Merge(before, nodes[i]) == nodes[i]);
      REQUIRE(all == Merge(a, Merge(c, b)));
      REQUIRE(Merge(all, all) == all);
      REQUIRE(!all.siblings.empty());
      CheckSound(all);
    }
    floors += nodes[0].version.counters.count({"floor", 0});
  }
  CHECK(floors == 20);
}

// The n-th start of a node disables or enables the key at `ms`.
Row SetEnabled(const Row& row, bool enabled, const Dot& next, uint64_t ms) {
  const Hlc hlc{ms, 0};
  const Dot dot = DotFor(row, next, hlc);
  Write write;
  if (enabled) {
    write.facts.undone = row.facts.disables;
  } else {
    write.facts.disables.Add(dot);
  }
  return WriteRow(row, dot, hlc, write);
}

// The key after each of `count` origins has disabled (odd) or enabled (even) it, one minute apart.
std::vector<Row> ToggledByOrigins(Row row, uint64_t count) {
  std::vector<Row> rows = {std::move(row)};
  for (uint64_t n = 1; n <= count; ++n) {
    rows.push_back(SetEnabled(rows.back(), n % 2 == 0, MakeDot(1000 + n, 1), (1000 + n) * 60'000));
    REQUIRE(rows.back().facts.Disabled() == (n % 2 == 1));
  }
  return rows;
}

TEST_CASE("a key is no larger after a thousand origins have disabled and enabled it than after a hundred") {
  const uint64_t edits = GENERATE(1U, 20U, 100U);
  const std::vector<Row> rows = ToggledByOrigins(EditedByOrigins(edits).back(), 1000);
  CHECK(rows[1000].version.counters.size() == rows[100].version.counters.size());
  CHECK(rows[1000].facts.disables.counters.size() == rows[100].facts.disables.counters.size());
  CHECK(rows[1000].facts.undone.counters.size() == rows[100].facts.undone.counters.size());
  CHECK(rows[1000].siblings == rows[0].siblings);
  for (const Row& older : rows) {
    REQUIRE(Merge(rows[1000], older) == rows[1000]);
    REQUIRE(Merge(older, rows[1000]) == rows[1000]);
  }
}

TEST_CASE("a disable that no enable has seen holds unless more than 32 later ones were undone") {
  const std::vector<Row> rows = ToggledByOrigins(EditedByOrigins(1).back(), 300);
  const Row cut_off = SetEnabled(rows[100], false, MakeDot(5000, 1), 1100 * 60'000 + 1);
  CHECK(Merge(rows[100 + 2 * kTimedOriginsMax], cut_off).facts.Disabled());
  CHECK_FALSE(Merge(rows[102 + 2 * kTimedOriginsMax], cut_off).facts.Disabled());
  SECTION("a recent disable of an old copy holds") {
    for (const size_t copy : {0U, 6U, 100U}) {
      CHECK(Merge(rows[300], SetEnabled(rows[copy], false, MakeDot(5000, 1), 1295 * 60'000)).facts.Disabled());
    }
  }
  SECTION("a clock that is behind loses no disable") {
    CHECK(Merge(rows[300], SetEnabled(rows[300], false, MakeDot(5000, 1), 1)).facts.Disabled());
  }
  SECTION("edits undo nothing") {
    Row edited = rows[100];
    for (uint64_t n = 2000; n < 2100; ++n) {
      edited = WriteAsNewOrigin(edited, n, n * 60'000, {"edit", false, {}});
    }
    CHECK(Merge(edited, cut_off).facts.Disabled());
  }
}

TEST_CASE("merge keeps its laws while origins that come and go disable and enable a key") {
  size_t floors = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Rng rng(seed);
    std::array<Row, 3> nodes;
    nodes.fill(EditedByOrigins(1).back());
    for (uint64_t step = 5; step < 400; ++step) {
      const size_t i = rng.OneIn(20) ? 2 : rng.Below(2);  // the third node is rarely heard
      if (rng.OneIn(4)) {
        nodes[i] = Merge(nodes[i], nodes[rng.OneIn(20) ? 2 : rng.Below(2)]);
        continue;
      }
      const Row before = nodes[i];
      const bool enable = before.facts.Disabled();
      const uint64_t ms = (step + rng.Below(100)) * 60'000;
      const bool edit = rng.OneIn(4);
      nodes[i] = edit ? WriteAsNewOrigin(before, step, ms, {std::to_string(step), false, {}})
                      : SetEnabled(before, enable, MakeDot(step, 1), ms);
      const auto& [a, b, c] = nodes;
      const Row all = Merge(Merge(a, b), c);
      INFO("seed " << seed << ", step " << step);
      REQUIRE(nodes[i].facts.Disabled() == (edit ? enable : !enable));
      REQUIRE(Merge(before, nodes[i]) == nodes[i]);
      REQUIRE(all == Merge(a, Merge(c, b)));
      REQUIRE(Merge(all, all) == all);
      CheckSound(all);
    }
    floors += nodes[0].facts.undone.counters.count({"floor", 0});
  }
  CHECK(floors == 10);
}

TEST_CASE("a write replaces exactly what it saw and a facts-only write forks nothing") {
  const Row base = WriteRow({}, MakeDot(1, 1), {1, 0}, {"v", false, {}});
  const Row left = WriteRow(base, MakeDot(1, 2), {2, 0}, {"l", false, {}});
  const Row right = WriteRow(base, MakeDot(2, 1), {3, 0}, {"r", false, {}});
  const Row both = Merge(left, right);
  REQUIRE(both.siblings.size() == 2);
  CHECK(both.Newest()->spec == "r");
  Write disable;
  disable.facts.disables.Add(MakeDot(1, 3));
  const Row disabled = WriteRow(both, MakeDot(1, 3), {4, 0}, disable);
  CHECK(disabled.siblings == both.siblings);
  CHECK(disabled.facts.Disabled());
  CHECK(disabled.Urgent());
  CHECK(WriteRow(both, MakeDot(1, 3), {4, 0}, {"one", false, {}}).siblings.size() == 1);
}

TEST_CASE("an enable undoes only the disables it saw") {
  Facts a;
  a.disables.Add(MakeDot(1, 1));
  Facts enable = a;
  enable.undone = a.disables;
  CHECK_FALSE(enable.Disabled());
  Facts concurrent;
  concurrent.disables.Add(MakeDot(2, 1));
  enable.Join(concurrent);
  CHECK(enable.Disabled());
}

TEST_CASE("the earliest end wins") {
  Facts a;
  a.ended_at = Hlc{5, 0};
  Facts b;
  b.ended_at = Hlc{4, 9};
  a.Join(b);
  CHECK(a.ended_at == Hlc{4, 9});
  a.Join(Facts{});
  CHECK(a.ended_at == Hlc{4, 9});
}

}  // namespace
}  // namespace aurora::replication
