#include "controlplane/bucket/archive/records.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "controlplane/policy/store/row_codec.h"
#include "shared/schema/kinds.h"

namespace aurora::bucket {
namespace {

// Calls `merge` for each of `more` whose key is in `all`, and appends the others.
template <class List, class KeyOf, class Merge>
void AbsorbByKey(const List& more, List& all, const KeyOf& key_of, const Merge& merge) {
  if (more.empty()) {
    return;
  }

  std::map<decltype(key_of(more[0])), int> places;
  for (int i = 0; i < all.size(); ++i) {
    places[key_of(all[i])] = i;
  }
  for (const auto& one : more) {
    const auto [place, is_new] = places.try_emplace(key_of(one), all.size());
    if (is_new) {
      *all.Add() = one;
    } else {
      merge(one, all[place->second]);
    }
  }
}

void MergeRow(const v1::BucketRow& other, v1::BucketRow& row) {
  if (other.row() == row.row()) {
    return;
  }
  const auto one = store::DecodeRow(row.row());
  const auto two = store::DecodeRow(other.row());
  row.set_row(one.ok() && two.ok() ? store::EncodeRow(replication::Merge(*one, *two)) : other.row());
}

void MergeTotal(const v1::BucketTotal& other, v1::BucketTotal& total) {
  if (other.version() >= total.version()) {
    total = other;
  }
}

}  // namespace

void Absorb(const v1::BucketRecords& more, v1::BucketRecords& records) {
  const auto key_of_row = [](const v1::BucketRow& row) { return std::pair(row.kind(), row.id()); };
  const auto key_of_total = [](const v1::BucketTotal& total) {
    return std::tuple(total.limit(), total.period(), total.node());
  };
  AbsorbByKey(more.rows(), *records.mutable_rows(), key_of_row, MergeRow);
  AbsorbByKey(more.totals(), *records.mutable_totals(), key_of_total, MergeTotal);
  records.mutable_usage()->MergeFrom(more.usage());
  records.mutable_audit()->MergeFrom(more.audit());
  records.mutable_changes()->MergeFrom(more.changes());
}

bool HasEdits(const v1::BucketRecords& records) {
  return std::any_of(records.rows().begin(), records.rows().end(),
                     [](const v1::BucketRow& row) { return row.kind() != schema::kStoredObject; });
}

}  // namespace aurora::bucket
