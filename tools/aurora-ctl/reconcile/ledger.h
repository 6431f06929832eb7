// Ledger: sets each line of Aurora's usage against the charges that it has caused, by model, day and key.
// Source: docs/reference/reconcile.md. Thread: pure. Units: as in bill.h. Errors: none.
// Always: the entries and `unbilled` together have all of the usage, and the entries have all of the bill.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/aurora-ctl/reconcile/account.h"
#include "tools/aurora-ctl/reconcile/bill.h"

namespace aurora::ctl::reconcile {

// The sum of some lines of a bill.
struct Charges {
  ByTokenClass tokens = {};
  ByTokenClass usd = {};
  ByTokenClass list_usd = {};  // like `usd` where the vendor reports none
  double other_usd = 0;        // of the lines without tokens
  double other_list_usd = 0;
  bool has_list_prices = true;

  void Add(const BillLine& line);
  bool HasTokens() const;
  double TotalUsd() const;
};

struct EntryId {
  std::string model;  // as BilledModelOf returns it
  int64_t day = 0;
  std::string keys;  // a group of Aurora's own keys, or the id of another key

  std::strong_ordering operator<=>(const EntryId&) const = default;
};

struct LedgerEntry {
  bool is_own_key = false;
  Charges charges;
  std::vector<BillLine> lines;
  std::vector<UsageLine> usage;
};

struct Worth {
  double usd = 0;
  double list_usd = 0;
};

struct Ledger {
  std::map<EntryId, LedgerEntry> entries;
  std::map<std::string, Charges> by_model;  // of all days and keys
  std::vector<UsageLine> unbilled;          // usage for which no key has charges
  // What Aurora has recorded for the usage that was set against a key which is not known to be its own.
  std::map<std::string, double> assumed_usd_by_key;

  // Returns what the vendor charges for these tokens, at the rates of one entry. For a class of tokens that the entry
  // lacks, it takes the model's mean rate.
  Worth WorthOf(const ByTokenClass& tokens, const EntryId& id) const;
};

// Returns the name without its date, because a vendor bills the snapshot that an undated name stands for.
std::string BilledModelOf(const std::string& name);

Ledger MakeLedger(const std::vector<BillLine>& bill, const std::vector<UsageLine>& usage, const Account& account);

}  // namespace aurora::ctl::reconcile
