// What the data plane reads after each write of the control plane, and the reason that goes the other way.
#include "shared/rolepage/control_writer.h"

#include <memory>
#include <string>

#include "shared/rolepage/data_page.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::rolepage {
namespace {

constexpr uint64_t kNow = 100'000'000'000;
constexpr uint64_t kSoon = kNow + 1'000'000'000;

// Both processes of a node.
class Planes {
 public:
  Planes() { StartNode(); }

  void StartControl() {
    control.reset();
    auto page = ControlPage::Open(dir_.Path("role.page"), boot);
    REQUIRE(page.ok());
    control = *std::move(page);
  }

  void StartData() {
    data.reset();
    auto page = DataPage::Open(dir_.Path("role.page"), /*loops=*/1, ++nonce_, boot);
    REQUIRE(page.ok());
    data = *std::move(page);
  }

  void StartNode() {
    control.reset();
    StartData();
    StartControl();
  }

  ControlWriter& writer() const { return control->writer(); }

  // Gives every value something other than its default.
  void WriteAll() const {
    writer().WriteLease({.leader = Leader{7, "n1", "a:1"}, .until_ns = kSoon});
    writer().WriteAdmission({.role = {{.leaf = true, .outlasts_hubs = true}},
                             .fresh_until_ns = kSoon,
                             .synced_nonce = data->start_nonce(),
                             .unstored = true,
                             .holds_revocations = true});
    writer().WriteTraffic({.forward_to = Leader{0, "n2", "b:2"},
                           .stand_in_until_ns = kSoon,
                           .cordon = CordonScope::kAnyRegion,
                           .cordon_until_ns = kSoon,
                           .others_serve_until_ns = kSoon,
                           .diversion = {{Diversion::kNoProvider, kSoon}}});
  }

  // Returns the names of the values that are in effect for the data plane.
  std::string Seen(uint64_t now_ns = kNow) const {
    std::string names;
    const auto add = [&names](bool set, const char* name) {
      if (set) {
        names += (names.empty() ? "" : " ") + std::string(name);
      }
    };
    add(data->HoldsLease(now_ns), "lease");
    add(data->StandsIn(now_ns), "stand_in");
    add(data->leader() == Leader{7, "n1", "a:1"}, "leader");
    add(data->nearest() == Leader{0, "n2", "b:2"}, "forward");
    add(data->synced(), "synced");
    add(data->sync_ok_until() > now_ns, "fresh");
    add(data->leaf(), "leaf");
    add(data->outlasts_hubs(), "outlasts");
    add(data->unstored(), "unstored");
    add(data->holds_revocations(), "holds");
    add(data->CordonInEffect(now_ns), "cordon");
    add(data->OthersServe(now_ns), "others");
    add(data->diversion(now_ns) == Diversion::kNoProvider, "diversion");
    return names;
  }

 private:
  testing::TempDir dir_;
  uint64_t nonce_ = 0;

 public:
  BootId boot = {1, 2};
  std::unique_ptr<ControlPage> control;
  std::unique_ptr<DataPage> data;
};

TEST_CASE("a data plane that starts while the control plane takes over a new page keeps its nonce") {
  const testing::TempDir dir;
  const BootId boot = {1, 2};
  const absl::StatusOr<MappedPage> mapped = MappedPage::Open(dir.Path("role.page"), kControlLockByte);
  REQUIRE(mapped.ok());

  absl::StatusOr<std::unique_ptr<DataPage>> data;
  const auto start_after_the_look = [&] {
    data = DataPage::Open(dir.Path("role.page"), /*loops=*/1, /*fresh_nonce=*/7, boot);
    return false;
  };
  ControlWriter(mapped->page()).Adopt(boot, /*foreign=*/true, start_after_the_look);

  REQUIRE(data.ok());
  CHECK((*data)->start_nonce() == 7);
  CHECK_FALSE((*data)->synced());
  CHECK_FALSE((*data)->claimed());
}

TEST_CASE_METHOD(Planes, "each field of the lease sets only its own value") {
  writer().WriteLease({.until_ns = kSoon});
  CHECK(Seen() == "lease");
  writer().WriteLease({.leader = Leader{7, "n1", "a:1"}});
  CHECK(Seen() == "lease leader");
  writer().WriteLease({.until_ns = 0});
  CHECK(Seen() == "leader");
}

TEST_CASE_METHOD(Planes, "each field of the admission sets only its own value, and can be cleared") {
  const auto only = [this](const Admission& set, const Admission& clear) {
    writer().WriteAdmission(set);
    std::string seen = Seen();
    writer().WriteAdmission(clear);
    CHECK(Seen().empty());
    return seen;
  };

  CHECK(only({.role = {{.leaf = true}}}, {.role = Admission::Role()}) == "leaf");
  CHECK(only({.role = {{.outlasts_hubs = true}}}, {.role = Admission::Role()}) == "outlasts");
  CHECK(only({.fresh_until_ns = kSoon}, {.fresh_until_ns = 0}) == "fresh");
  CHECK(only({.synced_nonce = data->start_nonce()}, {.synced_nonce = 0}) == "synced");
  CHECK(only({.unstored = true}, {.unstored = false}) == "unstored");
  CHECK(only({.holds_revocations = true}, {.holds_revocations = false}) == "holds");
}

TEST_CASE_METHOD(Planes, "each field of the traffic sets only its own value, and can be cleared") {
  const auto only = [this](const Traffic& set, const Traffic& clear) {
    writer().WriteTraffic(set);
    std::string seen = Seen();
    writer().WriteTraffic(clear);
    CHECK(Seen().empty());
    return seen;
  };

  CHECK(only({.forward_to = Leader{0, "n2", "b:2"}}, {.forward_to = Leader()}) == "forward");
  CHECK(only({.stand_in_until_ns = kSoon}, {.stand_in_until_ns = 0}) == "stand_in");
  CHECK(only({.others_serve_until_ns = kSoon}, {.others_serve_until_ns = 0}) == "others");
  CHECK(only({.diversion = {{Diversion::kNoProvider, kSoon}}}, {.diversion = Traffic::Detour()}) == "diversion");
  CHECK(only({.cordon = CordonScope::kRegion, .cordon_until_ns = kSoon}, {.cordon_until_ns = 0}) == "cordon");
}

TEST_CASE_METHOD(Planes, "the scope of a cordon is read as it was written") {
  for (const CordonScope scope : {CordonScope::kAnyRegion, CordonScope::kRegion, CordonScope::kNone}) {
    writer().WriteTraffic({.cordon = scope});
    CHECK(control->cordon() == scope);
    CHECK(Seen().empty());
  }
}

TEST_CASE_METHOD(Planes, "a value outlasts what does not concern it") {
  WriteAll();

  SECTION("absent fields change nothing") {
    writer().WriteLease({});
    writer().WriteAdmission({});
    writer().WriteTraffic({});
    CHECK(Seen() == "lease stand_in leader forward synced fresh leaf outlasts unstored holds cordon others diversion");
  }
  SECTION("revoking the lease leaves a stand-in serving") {
    writer().RevokeLease();
    CHECK(Seen() == "stand_in leader forward synced fresh leaf outlasts unstored holds cordon others diversion");
  }
  SECTION("a new control plane closes only the gate") {
    StartControl();
    CHECK(Seen() == "leader forward synced fresh leaf outlasts unstored holds cordon others diversion");
  }
  SECTION("deadlines lapse") {
    CHECK(Seen(kSoon) == "leader forward synced leaf outlasts unstored holds");
  }
}

TEST_CASE_METHOD(Planes, "a control plane that starts alone withdraws the admission and all that diverts traffic") {
  WriteAll();
  data.reset();
  StartControl();
  CHECK(control->synced() == 0);
  CHECK(control->cordon() == CordonScope::kNone);

  StartData();
  writer().WriteTraffic({.cordon = CordonScope::kRegion});
  CHECK_THAT(Seen(), !Catch::Matches(".*(lease|stand_in|synced|fresh|cordon|others|diversion).*"));
}

TEST_CASE_METHOD(Planes, "after a reboot only held revocations are still awaited") {
  WriteAll();
  boot = {3, 4};
  StartNode();
  CHECK(Seen() == "holds");
}

TEST_CASE_METHOD(Planes, "each commit is announced") {
  const uint32_t before = data->commits();
  writer().AnnounceCommit();
  CHECK(data->commits() == before + 1);
}

TEST_CASE_METHOD(Planes, "the control plane reads the latest reason of the data plane") {
  const auto pass = [this](const std::string& reason) {
    data->SetTrafficReason(reason, kNow);
    data->SetTick(kNow);
    return control->TrafficReason(kNow);
  };

  for (const std::string reason : {"", "sixteen letters.", "sixteen ", "sixteen letters, and more", "a", ""}) {
    CHECK(pass(reason) == reason);
  }
  const std::string most(kReasonBytes - 1, 'x');
  CHECK(pass(most + "yz") == most + "y");
  CHECK(pass(most + "\xc3\xa4") == most);
}

TEST_CASE_METHOD(Planes, "a reason does not outlast its tick or a reboot") {
  data->SetTrafficReason("draining", kNow);
  data->SetTick(kNow);
  REQUIRE(control->TrafficReason(kNow) == "draining");

  data->SetTick(kNow + 1);
  CHECK(control->TrafficReason(kNow).empty());
  data->SetTick(1);
  CHECK(control->TrafficReason(1).empty());
}

TEST_CASE_METHOD(Planes, "a data plane whose tick stands still is frozen, but one that is starting is not") {
  constexpr uint64_t kThreeSeconds = 3'000'000'000;
  CHECK(control->TrafficReason(kNow + kThreeSeconds).empty());

  data->SetTrafficReason("draining", kNow);
  data->SetTick(kNow);
  CHECK(control->TrafficReason(kNow + kThreeSeconds - 1) == "draining");
  CHECK(control->TrafficReason(kNow + kThreeSeconds) == "frozen: the data plane has not responded for 3 s");
}

}  // namespace
}  // namespace aurora::rolepage
