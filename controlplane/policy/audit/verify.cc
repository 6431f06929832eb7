#include "controlplane/policy/audit/verify.h"

#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "controlplane/policy/audit/chain.h"
#include "controlplane/policy/audit/log.h"
#include "shared/base/status.h"

namespace aurora::audit {
namespace {

// The left join also finds links whose entry is gone.
constexpr std::string_view kChain =
    "SELECT l.seq, l.previous, l.later, a.at_ms, a.actor, a.action, a.kind, a.id, a.detail, l.address, l.value_before, "
    "l.value_after, l.hash, a.seq IS NULL FROM audit_link l LEFT JOIN audit_admin a ON a.seq = l.seq ORDER BY l.seq";
constexpr std::string_view kUnlinked =
    "SELECT a.seq FROM audit_admin a LEFT JOIN audit_link l ON l.seq = a.seq WHERE l.seq IS NULL ORDER BY a.seq";
constexpr std::string_view kLastPrune =
    "SELECT id, detail FROM audit_admin WHERE kind = ?1 AND action = ?2 ORDER BY seq DESC LIMIT 1";

std::string Number(int64_t seq) {
  return std::to_string(seq);
}

class Checker {
 public:
  explicit Checker(const std::vector<Mark>& marks) {
    for (const Mark& mark : marks) {
      marks_.emplace(mark.seq, mark);
    }
  }

  // The entry before the first one that is left, as the last prune noted it.
  void Begin(std::string_view pruned_seq, std::string_view detail) {
    pruned_ = pruned_seq;
    pruned_hash_ = HashFromHex(detail);
  }

  void Next(const sqlite::Statement& row) {
    Link link{row.Int64(0), row.Int64(1), row.Int64(2), row.Int64(3), {}};
    for (size_t i = 0; i < link.texts.size(); ++i) {
      link.texts[i] = row.Text(static_cast<int>(4 + i));
    }
    const std::string_view hash = row.Blob(12);
    const bool follows = CheckPlace(link);
    if (row.Int64(13) != 0) {
      report_.Add(link.seq, "is missing");
    } else if (follows && HashOf(hash_, link) != hash) {
      report_.Add(link.seq, "was changed: it does not have the content that its hash covers");
    }
    CheckMarks(link.seq, hash);
    CheckSkipped(link.seq);
    hash_ = hash;
    report_.last_seq = link.seq;
    ++report_.entries;
  }

  Report End() {
    for (auto mark = marks_.upper_bound(report_.last_seq); mark != marks_.end(); ++mark) {
      report_.Add(mark->first, "was truncated: " + mark->second.remembered_by + " remembers it, but the log ends at " +
                                   Number(report_.last_seq));
    }
    report_.last_hash = hash_;
    return std::move(report_);
  }

  Report& report() { return report_; }

 private:
  // False: the hash of the entry before is not known.
  bool CheckPlace(const Link& link) {
    if (report_.entries == 0) {
      report_.first_seq = link.seq;
      if (link.previous == 0) {
        return true;
      }
      if (Number(link.previous) == pruned_ && !pruned_hash_.empty()) {
        hash_ = pruned_hash_;
        return true;
      }
      report_.Add(link.previous, "and all entries before it are missing, and no prune is logged");
      return false;
    }
    if (link.previous == report_.last_seq) {
      return true;
    }
    if (link.previous > report_.last_seq) {
      report_.Add(link.previous, link.previous == report_.last_seq + 1
                                     ? "is missing"
                                     : "is missing, and so are those since " + Number(report_.last_seq + 1));
    } else {
      report_.Add(link.seq, "does not follow the entry before it");
    }
    return false;
  }

  void CheckMarks(int64_t seq, std::string_view hash) {
    const auto [begin, end] = marks_.equal_range(seq);
    for (auto mark = begin; mark != end; ++mark) {
      if (mark->second.hash != hash) {
        report_.Add(seq, "was rewritten: " + mark->second.remembered_by + " remembers another hash");
      }
    }
  }

  // Entries that were cut off before later ones were written: the numbers go on, so the chain has no gap.
  void CheckSkipped(int64_t seq) {
    if (report_.entries > 0) {
      for (auto mark = marks_.upper_bound(report_.last_seq); mark != marks_.lower_bound(seq); ++mark) {
        report_.Add(mark->first, "is missing: " + mark->second.remembered_by + " remembers it");
      }
    }
  }

  std::multimap<int64_t, Mark> marks_;
  std::string pruned_;
  std::string pruned_hash_;
  std::string hash_;  // of the last entry
  Report report_;
};

}  // namespace

void Report::Add(int64_t seq, std::string what) {
  ++wrong;
  if (findings.size() < kFindingsMax) {
    findings.push_back({seq, std::move(what)});
  }
}

absl::StatusOr<Verifier> Verifier::Open(sqlite::Database& db) {
  Verifier verifier(db);
  AURORA_ASSIGN_OR_RETURN(verifier.last_prune_, db.Prepare(kLastPrune));
  AURORA_ASSIGN_OR_RETURN(verifier.chain_, db.Prepare(kChain));
  AURORA_ASSIGN_OR_RETURN(verifier.unlinked_, db.Prepare(kUnlinked));
  return verifier;
}

absl::StatusOr<Report> Verifier::Verify(const std::vector<Mark>& marks) {
  AURORA_ASSIGN_OR_RETURN(const sqlite::Transaction view, sqlite::Transaction::BeginRead(*db_));
  Checker checker(marks);
  AURORA_ASSIGN_OR_RETURN(const bool pruned, last_prune_.BindText(1, kPruneKind).BindText(2, kPruneAction).Step());
  if (pruned) {
    checker.Begin(last_prune_.Text(0), last_prune_.Text(1));
  }
  last_prune_.Reset();
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, chain_.Step());
    if (!more) {
      break;
    }
    checker.Next(chain_);
  }
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, unlinked_.Step());
    if (!more) {
      return checker.End();
    }
    checker.report().Add(unlinked_.Int64(0), "was added outside the hash chain");
  }
}

absl::StatusOr<Report> Verify(sqlite::Database& db, const std::vector<Mark>& marks) {
  AURORA_ASSIGN_OR_RETURN(Verifier verifier, Verifier::Open(db));
  return verifier.Verify(marks);
}

}  // namespace aurora::audit
