// Folding: keeps calendar books small while hubs come and go. The oldest cells are replaced by one folded cell, whose
// version is a floor: it stands for every cell with a version up to it. Source: docs/internals/ledger.md#former-hubs.
// Thread: the keeper's. Errors: none. Always: floor and units only rise, and a node never folds its own cell.
#pragma once

#include <cstdint>

#include "dataplane/limits/ledger/books.h"
#include "dataplane/limits/ledger/members.h"
#include "dataplane/limits/ledger/timeline.h"

namespace aurora::quota {

class Folding {
 public:
  Folding(NodeId node, const Timeline& time, FrameSchedule& schedule, Books& books, Members& members)
      : node_(node), time_(time), schedule_(schedule), books_(books), members_(members) {}

  uint64_t NextVersion(const Place& place, const Cell& own, uint64_t frame) const;
  void RenewOwnCell(Index limit);
  void OvertakeEarlier(const Cell& heard, LimitId id);
  void Fold(Index limit);
  // If more than 32 hubs came and went while this one was absent, its own spending and the 48 newest cells of its side
  // may count once more until the period ends. Spending of former hubs can be forgotten if only the other side knew it,
  // and that side restarted, also saw more than 32 hubs go, or took over 5 minutes to restore its links. It can also be
  // forgotten if the first floor that side receives is below its 48 newest cells, and a hub that is still cut off folds
  // past the cell seconds before it reconnects.
  void HearFold(Member& from, const Head& head, const Cell& heard, Index limit);
  void PostponeFolding(Member& from);
  // For a report beyond the 8192 cells that a limit can hold.
  void CountOverflow(const Cell& heard, Index limit);

 private:
  bool MayFold() const;
  bool IsRenewed(const Cell& cell);
  Cell FoldUpTo(const Book& book, uint32_t period, uint64_t version);
  Cell& RaiseFold(Index limit, const Cell& to);

  const NodeId node_;
  const Timeline& time_;
  FrameSchedule& schedule_;
  Books& books_;
  Members& members_;
};

}  // namespace aurora::quota
