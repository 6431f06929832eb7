#include "dataplane/limits/driver/claims_codec.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/limits.pb.h"

namespace aurora::limits {
namespace {

int64_t BoundedUnits(uint64_t units) {
  return static_cast<int64_t>(std::min<uint64_t>(units, quota::kUnitsMax));
}

void EncodePage(const remote::TotalsPage& page, v1::TotalsPage& out) {
  out.set_life(page.life);
  out.set_since(page.cursor.since);
  out.set_round(page.cursor.round);
  out.set_place(page.cursor.place);
  out.set_cell(page.cursor.cell);
  out.set_complete(page.complete);
  out.set_cut_off_ms(static_cast<uint64_t>(page.cut_off_for.millis()));
  for (const quota::Total& row : page.rows) {
    out.add_limit(row.limit);
    out.add_period(row.period);
    out.add_node(row.node);
    out.add_units(static_cast<uint64_t>(row.units));
    out.add_version(row.version);
  }
}

std::optional<remote::TotalsPage> DecodePage(const v1::TotalsPage& in) {
  const int rows = in.limit_size();
  if (in.period_size() != rows || in.node_size() != rows || in.units_size() != rows || in.version_size() != rows) {
    return std::nullopt;
  }
  remote::TotalsPage page{in.life(), {in.since(), in.round(), in.place(), in.cell()}, in.complete()};
  page.cut_off_for = Duration::Millis(BoundedUnits(in.cut_off_ms()));
  for (int i = 0; i < rows; ++i) {
    if (in.node(i) == 0) {
      return std::nullopt;  // a keeper would read it as its own earlier life
    }
    page.rows.push_back({in.limit(i), in.period(i), in.node(i), BoundedUnits(in.units(i)), in.version(i)});
  }
  return page;
}

void EncodeReceipts(const remote::Batch& batch, v1::ClaimsFrame& out) {
  out.set_journal(batch.stamp.journal);
  out.set_sequence(batch.stamp.sequence);
  out.set_hub_life(batch.stamp.hub_life);
  out.set_hub_s(static_cast<uint64_t>(batch.stamp.hub_s));
  for (const auto& [journal, receipt] : batch.receipts) {
    out.add_inquiries(journal);
    out.add_receipts(static_cast<uint64_t>(receipt));
  }
}

void EncodeRanges(const remote::Claim& claim, v1::LimitClaim& out) {
  const auto is_budget = [](const remote::Part& part) { return part.range.least > 0; };
  if (claim.kind != remote::Claim::Kind::kAdmit || std::ranges::none_of(claim.parts, is_budget)) {
    return;
  }
  for (const remote::Part& part : claim.parts) {
    out.add_least(static_cast<uint64_t>(part.range.least));
    out.add_most(static_cast<uint64_t>(part.range.most));
    out.add_guessed(part.range.guessed);
  }
}

quota::CostRange DecodeRange(const v1::LimitClaim& in, int part) {
  if (part >= std::min({in.least_size(), in.most_size(), in.guessed_size()})) {
    return {};
  }
  return {BoundedUnits(in.least(part)), BoundedUnits(in.most(part)), in.guessed(part)};
}

// The keeper takes the window of a journal from its id.
bool IsJournal(quota::LimitId id) {
  return !quota::HasZone(id) && quota::WindowOf(id) == remote::kReceiptWindow;
}

bool DecodeReceipts(const v1::ClaimsFrame& in, remote::Batch& batch) {
  if (in.inquiries_size() != in.receipts_size() || !std::ranges::all_of(in.inquiries(), IsJournal)) {
    return false;
  }
  for (int i = 0; i < in.inquiries_size(); ++i) {
    batch.receipts[in.inquiries(i)] = BoundedUnits(in.receipts(i));
  }

  batch.stamp = {.journal = in.journal(),
                 .sequence = static_cast<uint64_t>(BoundedUnits(in.sequence())),
                 .hub_life = in.hub_life(),
                 .hub_s = BoundedUnits(in.hub_s())};
  const bool needs_receipt = batch.from_leaf() && in.sequence() != 0;
  return !needs_receipt || IsJournal(in.journal());
}

}  // namespace

std::string EncodeBatch(const remote::Batch& batch) {
  v1::ClaimsFrame out;
  out.set_kind(static_cast<v1::ClaimsFrame::Kind>(batch.kind));
  out.set_number(batch.number);
  for (const remote::Claim& claim : batch.claims) {
    v1::LimitClaim& to = *out.add_claims();
    to.set_ticket(claim.ticket);
    to.set_kind(static_cast<v1::LimitClaim::Kind>(claim.kind));
    for (const remote::Part& part : claim.parts) {
      to.add_limit(part.limit);
      to.add_units(static_cast<uint64_t>(std::max<int64_t>(part.units, 0)));
      to.add_counted(static_cast<uint64_t>(std::max<int64_t>(part.counted, 0)));
      to.add_max(static_cast<uint64_t>(part.max));
    }
    EncodeRanges(claim, to);
  }
  for (const remote::Grant& grant : batch.grants) {
    v1::LimitGrant& to = *out.add_grants();
    to.set_ticket(grant.ticket);
    to.set_kind(static_cast<v1::LimitGrant::Kind>(grant.kind));
    to.set_position(static_cast<uint32_t>(grant.position));
    to.set_retry_after_ms(static_cast<uint64_t>(grant.retry_after.millis()));
    const bool over = std::ranges::any_of(grant.left, [](int64_t left) { return left < 0; });
    for (const int64_t left : grant.left) {
      to.add_left(static_cast<uint64_t>(std::max<int64_t>(left, 0)));
      if (over) {
        to.add_over(static_cast<uint64_t>(std::max<int64_t>(-left, 0)));
      }
    }
  }
  if (batch.totals.has_value()) {
    EncodePage(*batch.totals, *out.mutable_totals());
  }
  EncodeReceipts(batch, out);
  return out.SerializeAsString();
}

std::optional<remote::Batch> DecodeBatch(std::string_view bytes) {
  v1::ClaimsFrame in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !v1::ClaimsFrame::Kind_IsValid(in.kind())) {
    return std::nullopt;
  }
  remote::Batch batch{.kind = static_cast<remote::Batch::Kind>(in.kind()), .number = in.number()};
  for (const v1::LimitClaim& from : in.claims()) {
    const int parts = from.limit_size();
    if (!v1::LimitClaim::Kind_IsValid(from.kind()) || from.units_size() != parts || from.counted_size() != parts) {
      return std::nullopt;
    }
    remote::Claim& claim = batch.claims.emplace_back();
    claim.ticket = from.ticket();
    claim.kind = static_cast<remote::Claim::Kind>(from.kind());
    for (int i = 0; i < parts; ++i) {
      claim.parts.push_back({from.limit(i), BoundedUnits(from.units(i)), BoundedUnits(from.counted(i)),
                             i < from.max_size() ? BoundedUnits(from.max(i)) : 0, DecodeRange(from, i)});
    }
  }
  for (const v1::LimitGrant& from : in.grants()) {
    if (!v1::LimitGrant::Kind_IsValid(from.kind())) {
      return std::nullopt;
    }
    remote::Grant& grant = batch.grants.emplace_back();
    grant.ticket = from.ticket();
    grant.kind = static_cast<remote::Grant::Kind>(from.kind());
    grant.position = from.position();
    grant.retry_after = Duration::Millis(BoundedUnits(from.retry_after_ms()));
    for (int i = 0; i < from.left_size(); ++i) {
      grant.left.push_back(BoundedUnits(from.left(i)) - (i < from.over_size() ? BoundedUnits(from.over(i)) : 0));
    }
  }
  if (!DecodeReceipts(in, batch)) {
    return std::nullopt;
  }
  if (in.has_totals()) {
    batch.totals = DecodePage(in.totals());
  }
  return in.has_totals() == batch.totals.has_value() ? std::optional(std::move(batch)) : std::nullopt;
}

}  // namespace aurora::limits
