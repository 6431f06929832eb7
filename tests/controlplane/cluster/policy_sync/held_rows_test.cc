#include "controlplane/cluster/policy_sync/held_rows.h"

#include <string>

#include "controlplane/policy/store/row_codec.h"
#include "shared/schema/kinds.h"
#include "tests/support/test.h"

namespace aurora::sync {
namespace {

// A key whose latest disable and latest undone disable have these numbers; 0: none.
replication::WireRow ToggledKey(const std::string& id, uint64_t disabled = 1, uint64_t undone = 0) {
  const replication::Origin origin{std::string(32, 'a'), 1};
  replication::Row row;
  row.version.Add({origin, 9});
  if (disabled > 0) {
    row.facts.disables.Add({origin, disabled});
  }
  if (undone > 0) {
    row.facts.undone.Add({origin, undone});
  }
  return {std::string(schema::kAuthKey), id, store::EncodeRow(row)};
}

TEST_CASE("rows that revoke nothing or do not decode are not held") {
  HeldRows held(10);
  held.Add(ToggledKey("plain", /*disabled=*/0));
  held.Add({std::string(schema::kAlias), "alias", ToggledKey("alias").row});
  held.Add({std::string(schema::kAuthKey), "damaged", "\xff\xff"});
  CHECK(held.empty());
}

TEST_CASE("an older state of a held row changes nothing") {
  HeldRows held(10);
  held.Add(ToggledKey("key", /*disabled=*/2, /*undone=*/1));
  const HeldRows::Page first = held.After(0);
  CHECK(first.revocations.at(0).disabled());

  held.Add(ToggledKey("key", /*disabled=*/1, /*undone=*/1));
  CHECK_FALSE(held.HasAfter(first.serial));
  held.Add(ToggledKey("key", /*disabled=*/2, /*undone=*/2));
  CHECK_FALSE(held.After(first.serial).revocations.at(0).disabled());
}

TEST_CASE("a row is released only when its latest state is stored and loaded") {
  HeldRows held(10);
  held.Add(ToggledKey("stored"));
  held.Add(ToggledKey("changed"));
  const uint64_t merged = held.After(0).serial;
  held.Add(ToggledKey("changed", /*disabled=*/2));
  const uint64_t delivered = held.After(0).serial;
  held.OnStored(merged, /*head=*/7);
  held.Release(/*head=*/6);
  CHECK_FALSE(held.HasAfter(delivered));

  held.Release(/*head=*/7);
  const HeldRows::Page news = held.After(delivered);
  REQUIRE(news.revocations.size() == 1);
  CHECK(news.revocations[0].id() == "stored");
  CHECK(news.revocations[0].released());
  CHECK(news.rows.empty());

  held.OnDelivered(news.serial);
  CHECK(held.After(0).revocations.size() == 1);
  held.OnStored(news.serial, /*head=*/8);
  held.Release(/*head=*/8);
  CHECK(held.empty());
}

TEST_CASE("a full set rejects only new rows, and its pages have every row once") {
  constexpr size_t kRows = 2000;
  HeldRows held(kRows);
  for (size_t i = 0; i < kRows; ++i) {
    held.Add(ToggledKey(std::to_string(i)));
  }
  CHECK_FALSE(held.Add(ToggledKey("one more")));
  CHECK(held.Add(ToggledKey("0", /*disabled=*/2)));

  size_t rows = 0;
  for (uint64_t serial = 0; held.HasAfter(serial);) {
    const HeldRows::Page page = held.After(serial);
    CHECK(page.rows.size() < kRows);
    rows += page.rows.size();
    serial = page.serial;
  }
  CHECK(rows == kRows);
}

}  // namespace
}  // namespace aurora::sync
