#include "controlplane/cluster/policy_sync/held_rows.h"

#include <algorithm>
#include <string>
#include <utility>

#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/sign_out.h"
#include "controlplane/policy/store/row_codec.h"
#include "shared/schema/kinds.h"

namespace aurora::sync {
namespace {

// A rotation with an overlap adds no fact. It only gives the old secret an end.
template <class Spec>
void AddExpiries(const replication::Row& row, v1::Revocation& revocation) {
  for (const replication::Sibling& sibling : row.siblings) {
    Spec spec;
    if (!spec.ParseFromString(sibling.spec)) {
      continue;
    }
    for (const v1::KeySecret& secret : spec.secrets()) {
      if (secret.has_not_after()) {
        v1::Revocation::Expiry& expiry = *revocation.add_expiries();
        expiry.set_sha256(secret.sha256());
        expiry.set_not_after_unix_ms(secret.not_after().seconds() * 1000 + secret.not_after().nanos() / 1'000'000);
      }
    }
  }
}

v1::Revocation RevocationOf(const replication::RowRef& ref, const replication::Row& row) {
  v1::Revocation revocation;
  revocation.set_kind(ref.kind);
  revocation.set_id(ref.id);
  if (ref.kind == schema::kSignOut) {
    revocation.set_sign_out(kinds::ResolveSignOut(row).value_or(std::nullopt).value_or(""));
    return revocation;
  }

  revocation.set_ended(row.facts.ended_at.has_value());
  revocation.set_disabled(row.facts.Disabled());
  for (const std::string& hash : row.facts.revoked) {
    revocation.add_revoked_sha256(hash);
  }
  if (ref.kind == schema::kAuthKey) {
    AddExpiries<v1::AuthKeySpec>(row, revocation);
  } else if (ref.kind == schema::kAdminToken) {
    AddExpiries<v1::AdminTokenSpec>(row, revocation);
  }
  return revocation;
}

}  // namespace

bool HeldRows::CanRevoke(std::string_view kind) {
  return kind == schema::kAuthKey || kind == schema::kAdminToken || kind == schema::kSignOut ||
         kind == schema::kPersonBlock;
}

bool HeldRows::Add(const replication::WireRow& wire) {
  if (!CanRevoke(wire.kind)) {
    return true;
  }
  absl::StatusOr<replication::Row> row = store::DecodeRow(wire.row);
  if (!row.ok()) {
    return true;
  }

  // Every hub sends the row, and one of them may have an older state.
  const replication::RowRef ref{wire.kind, wire.id};
  const auto known = serials_.find(ref);
  const bool is_new = known == serials_.end();
  if (!is_new) {
    const replication::Row& before = entries_.at(known->second).row;
    *row = replication::Merge(before, *row);
    if (*row == before) {
      return true;
    }
  }

  v1::Revocation revocation = RevocationOf(ref, *row);
  if (is_new && !row->Urgent() && revocation.expiries().empty()) {
    return true;
  }
  if (is_new && entries_.size() >= rows_max_) {
    return false;
  }
  Put({*std::move(row), std::move(revocation), std::nullopt});
  return true;
}

void HeldRows::Put(Entry entry) {
  uint64_t& serial = serials_[{entry.revocation.kind(), entry.revocation.id()}];
  entries_.erase(serial);
  serial = ++last_serial_;
  entries_.emplace(serial, std::move(entry));
}

HeldRows::Page HeldRows::After(uint64_t serial) const {
  Page page;
  page.serial = serial;
  size_t bytes = 0;
  for (auto at = entries_.upper_bound(serial); at != entries_.end(); ++at) {
    const Entry& entry = at->second;
    replication::WireRow wire{entry.revocation.kind(), entry.revocation.id(), store::EncodeRow(entry.row)};
    bytes += wire.bytes();
    if (bytes > kPageBytes && !page.revocations.empty()) {
      break;
    }

    page.serial = at->first;
    page.revocations.push_back(entry.revocation);
    if (!entry.revocation.released()) {
      page.rows.push_back(std::move(wire));
    }
  }
  return page;
}

void HeldRows::OnStored(uint64_t serial, uint64_t head) {
  for (auto at = entries_.begin(); at != entries_.end() && at->first <= serial; ++at) {
    at->second.stored_at = at->second.stored_at.value_or(head);
  }
}

void HeldRows::Release(uint64_t head) {
  std::vector<Entry> loaded;
  for (const auto& numbered : entries_) {
    const Entry& entry = numbered.second;
    if (!entry.revocation.released() && entry.stored_at.has_value() && entry.stored_at <= head) {
      loaded.push_back(entry);
    }
  }
  for (Entry& entry : loaded) {
    entry.revocation.set_released(true);
    Put(std::move(entry));
  }

  if (std::ranges::all_of(entries_, [](const auto& numbered) { return numbered.second.revocation.released(); })) {
    entries_.clear();
    serials_.clear();
  }
}

void HeldRows::OnDelivered(uint64_t serial) {
  for (auto at = entries_.begin(); at != entries_.end() && at->first <= serial;) {
    const v1::Revocation& revocation = at->second.revocation;
    if (revocation.released()) {
      serials_.erase({revocation.kind(), revocation.id()});
      at = entries_.erase(at);
    } else {
      ++at;
    }
  }
}

}  // namespace aurora::sync
