#include "dataplane/limits/driver/claims_codec.h"

#include "shared/base/rng.h"
#include "tests/support/test.h"

namespace aurora::limits {
namespace {

remote::Batch FullBatch() {
  return {.kind = remote::Batch::Kind::kFirstClaims,
          .number = UINT64_MAX,
          .claims = {{7, remote::Claim::Kind::kEnd, {{UINT64_MAX, 30, 100}, {8, 1, 1}}}},
          .grants = {{9, remote::Grant::Kind::kSetAside, 1, Duration::Seconds(4), {0, 12}}},
          .totals =
              remote::TotalsPage{5, {1, 2, 3, 4}, true, {{UINT64_MAX, 7, quota::kFolded, 8, 9}}, Duration::Seconds(6)},
          .stamp = {quota::MakeLimitId(16, remote::kReceiptWindow), 2, 3, 4},
          .receipts = {{quota::MakeLimitId(32, remote::kReceiptWindow), 5}}};
}

}  // namespace

TEST_CASE("a batch survives its encoding") {
  CHECK(DecodeBatch(EncodeBatch(FullBatch())) == FullBatch());
}

TEST_CASE("the cost range of a claim and an exceeded budget survive their encoding") {
  const remote::Batch batch{.claims = {{7, remote::Claim::Kind::kAdmit, {{8, 1}, {9, 30, 0, 0, {2, 600, true}}}}},
                            .grants = {{7, remote::Grant::Kind::kHeld, 1, {}, {5, -12}}}};
  CHECK(DecodeBatch(EncodeBatch(batch)) == batch);
}

TEST_CASE("a batch whose journal has another window than a day is rejected") {
  remote::Batch stamped = FullBatch();
  stamped.stamp.journal = quota::kMemberEntry;
  CHECK(!DecodeBatch(EncodeBatch(stamped)).has_value());
  remote::Batch inquiring = FullBatch();
  inquiring.receipts[quota::kMemberEntry] = 0;
  CHECK(!DecodeBatch(EncodeBatch(inquiring)).has_value());
}

TEST_CASE("a damaged batch is rejected or has its units within bounds") {
  Rng rng(1);
  int rejected = 0;
  for (int i = 0; i < 5000; ++i) {
    std::string bytes = EncodeBatch(FullBatch());
    bytes[rng.Below(bytes.size())] = static_cast<char>(rng.Below(256));
    const std::optional<remote::Batch> batch = DecodeBatch(bytes);
    rejected += batch.has_value() ? 0 : 1;
    for (const remote::Claim& claim : batch.value_or(remote::Batch()).claims) {
      for (const remote::Part& part : claim.parts) {
        REQUIRE((part.units >= 0 && part.units <= quota::kUnitsMax && part.counted >= 0));
      }
    }
  }
  CHECK(rejected > 0);
}

}  // namespace aurora::limits
