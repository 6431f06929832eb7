// Keeper: frames, in and out.
#include <algorithm>
#include <utility>

#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/ledger/keeper_times.h"

namespace aurora::quota {

void Keeper::Receive(const Moment& now, NodeId from, const Head& head, std::span<const Entry> entries, Outbox& out) {
  Member* member = members_.Find(from);
  if (member == nullptr || member->adopted || head.life == 0 || entries.size() > kFrameEntriesMax) {
    return;
  }
  Advance(now);
  member = members_.Find(from);  // the end of a slot may have moved the members
  member->silence = {};
  // Before the frame is heard: it may replace what only this node knows of the sender's earlier lives.
  if (!member->linked || (head.wants_table && time_.at - member->table_at >= kTableGap)) {
    SendTable(*member, out);
  }
  if (Follows(*member, head)) {
    HearAll(*member, head, entries);
    if (head.kind != Head::Kind::kTablePart) {  // a piece confirms nothing: the next one may hold what was collected
      HearHead(*member, head);
      folding_.PostponeFolding(*member);
    }
    HearMembers(from, entries);  // this may move the members, so `member` is not used after it
    if (head.kind == Head::Kind::kTable) {
      members_.TakeBackMembers();
      SetAside();
    }
    if (head.urgent) {
      books_.Gather();  // so that the reply holds all that was spent here before the sender asked
      schedule_.PlanNow();
    } else if (!entries.empty()) {
      schedule_.PlanLazily();
    }
    Release();
    CheckReady();
  }
  TellIfDue(out);
}

void Keeper::HearAll(Member& from, const Head& head, std::span<const Entry> entries) {
  if (head.kind != Head::Kind::kNews && from.heard != head.number) {
    from.hears.clear();
  }
  for (const Entry& entry : entries) {
    if (entry.limit != kMemberEntry) {
      Hear(from, head, entry);
    }
  }
}

void Keeper::HearMembers(NodeId from, std::span<const Entry> entries) {
  // If a partition has outlasted keep_lost, the hubs that the other side has gained get no share here either. That
  // shows in the sender, or in what it says of a hub on this side.
  const auto gave_up = [this](const Entry& entry) {
    const Member* member = entry.limit == kMemberEntry ? members_.Find(entry.owner) : nullptr;
    return member != nullptr && member->tabled && entry.slot == kMemberLost &&
           Duration::Millis(entry.left_ms) >= rules_.keep_lost;
  };
  const Member* const sender = members_.Find(from);
  const bool overdue = sender->lost && time_.at - sender->lost_at >= rules_.keep_lost;
  const bool rejoins =
      rules_.policy == Policy::kFairShare && members_.ready() && (overdue || std::ranges::any_of(entries, gave_up));
  bool any = false;
  for (const Entry& entry : entries) {
    if (entry.limit == kMemberEntry && entry.owner != node_ && entry.owner != from &&
        !(rejoins && entry.slot == kMemberHeard && members_.Find(entry.owner) == nullptr)) {
      HearMember(from, entry);
      any = true;
    }
  }
  if (any) {
    SetAside();
  }
}

// What a whole frame says about its sender.
void Keeper::HearHead(Member& from, const Head& head) {
  if (head.heard_life == life_) {
    from.acked = std::max(from.acked, head.heard);
    if (from.acked >= from.asked) {
      from.knew_at = from.asked_at;
      from.asked = number_;
      from.asked_at = schedule_.sent_at();
    }
  }
  if (head.kind == Head::Kind::kTable) {
    books_.ForgetRunning(from.life, head.number);  // what the table does not name runs no more
    from.tabled = true;
    from.met = from.counts_us = from.shares = from.confirmed_share = true;
    from.expired = false;
    // After keep_lost each side has used the whole limit. Reserving shares again while the links return would only
    // reject requests. Under fail_closed the smaller side is about to start admitting, so it needs its share.
    if (!from.lost || rules_.policy != Policy::kFairShare || time_.at - from.lost_at < rules_.keep_lost) {
      from.lost_at = from.lost ? time_.at : Instant::Never();
    }
    from.back_at = time_.at;
    from.down = false;
  }
  from.heard = head.number;
  from.contact = time_.at;
  from.knows = head.nodes > 0 ? head.nodes : from.knows;
  from.nodes = from.lost ? from.nodes : members_.CommonNodes();
}

// Whether the frame is a table or the next one after the last. If one is missing, nothing counts until a table comes.
bool Keeper::Follows(Member& from, const Head& head) {
  if (head.life != from.life) {
    if (from.life != 0) {
      books_.ForgetRunning(from.life, UINT64_MAX);
      Share(from);
    }
    from.life = head.life;
    from.heard = from.confirmed = 0;
    from.tabled = false;
  }
  if (head.kind != Head::Kind::kNews || (from.tabled && head.number == from.heard + 1)) {
    return true;
  }
  if (from.tabled) {
    from.tabled = false;
    schedule_.PlanNow();
  }
  return false;
}

void Keeper::Hear(Member& from, const Head& head, const Entry& entry) {
  if (!HasKnownSchedule(entry.limit) || entry.units < 0 || entry.units > kUnitsMax) {
    return;
  }
  const Window window = WindowOf(entry.limit);
  const bool own = entry.owner == 0;  // the sender's
  Cell heard;
  heard.owner = own ? (IsCalendar(window) ? from.node : head.life) : entry.owner;
  heard.version = own ? head.number : entry.version;
  heard.units = entry.units;
  heard.slot = entry.slot;
  if (window == Window::kMinute) {
    const int64_t left = own ? int64_t{entry.slot} * kSlotMs + kMinuteMs + kLateMs - static_cast<int64_t>(head.life_ms)
                             : int64_t{entry.left_ms};
    if (left <= 0 || heard.owner == life_) {
      return;
    }
    heard.ends =
        static_cast<Tick>((time_.LifeMs() + std::min(left, kSlotLeftMsMax) + kTickMs - 1) / kTickMs) & kEndsMask;
  } else if (window == Window::kRunning) {
    if (!own) {
      return;
    }
    heard.slot = 0;
  } else {
    HearCalendarCell(from, head, heard, entry);
    return;
  }
  HearCell(heard, entry.limit);
}

void Keeper::HearCalendarCell(Member& from, const Head& head, Cell heard, const Entry& entry) {
  const uint32_t period = time_.PeriodOf(entry.limit).number;
  if (entry.slot != period && entry.slot != period + 1) {
    return;
  }
  if (heard.owner == node_) {
    if (heard.version > earlier_until_ && was_ready_) {
      folding_.OvertakeEarlier(heard, entry.limit);
      return;  // this life said so itself
    }
    // If the clock was set back between two lives: what this one will say must be newer.
    earlier_until_ = std::max(earlier_until_, heard.version);
    number_ = std::max(number_, heard.version);
    heard.owner = kEarlier;
    HearCell(heard, entry.limit);
    return;
  }
  if (!books_.HasRoomFor(entry.limit)) {
    return;
  }
  const Index limit = books_.PlaceOf(entry.limit);
  Book& book = books_.Open(limit);
  if (IsAdjustment(heard.owner)) {
    heard.units = UnitsOfAdjustment(heard.owner, heard.version);
  }
  if (heard.owner == kFolded) {
    folding_.HearFold(from, head, heard, limit);
    return;
  }
  if (const Cell* folded = book.Folded(heard.slot); folded != nullptr && entry.owner == 0) {
    // The sender does not know the floor, and its frame numbers may be below it. Its own report always counts.
    const Cell* known = book.Find(heard.owner, heard.slot);
    heard.version = std::max(heard.version, (known != nullptr ? known : folded)->version + 1);
  }
  if (!book.IsBelowFloor(heard)) {
    heard.ends = from.life == 0 ? 0 : (time_.tick + 1) & kEndsMask;  // Restore() has no sender
    HearCell(heard, entry.limit);
  }
}

// First lowers what loops may admit, then collects what they admitted until then. The frame that confirms this one
// carries it.
void Keeper::HearCell(const Cell& heard, LimitId id) {
  if (!books_.HasRoomFor(id)) {
    return;
  }
  const Index limit = books_.PlaceOf(id);
  Book& book = books_.Open(limit);
  Cell* cell = book.Find(heard.owner, heard.slot);
  const bool known = cell != nullptr;
  if (!known) {
    if (book.cells().size() >= Book::kCellsMax && heard.owner != kEarlier && !IsAdjustment(heard.owner)) {
      folding_.CountOverflow(heard, limit);
      return;
    }
    cell = &book.Add(heard.owner, heard.slot, heard.ends);
  } else if (cell->ends == 0) {
    cell->ends = heard.ends;  // a calendar cell from disk, which a running node knows too
  }
  if (known && heard.version <= cell->version) {
    return;
  }
  cell->version = heard.version;
  if (IsCrowded(books_[limit])) {
    cell->unsaved = 1;
  }
  if (cell->units != heard.units || IsAdjustment(heard.owner)) {
    cell->ends = IsCalendar(WindowOf(id)) ? heard.ends : cell->ends;
    book.BeginEra(time_.era);
    book.Set(*cell, heard.units);
    cell->unsaved = 1;
    books_.Publish(limit);
    books_.Collect(limit);
    if (heard.owner == kEarlier && members_.ready()) {
      books_.TellEarlier(limit);
    }
  }
}

// What another node says of a member counts only while this life has not heard that member itself.
void Keeper::HearMember(NodeId from, const Entry& entry) {
  if (members_.Find(entry.owner) == nullptr) {
    members_.Adopt(entry);
  } else if (std::vector<NodeId>& hears = members_.Find(from)->hears;
             entry.slot == kMemberHeard && hears.size() < kMembersMax) {
    hears.push_back(entry.owner);
  }
  Member* member = members_.Find(entry.owner);
  if (member == nullptr || member->contact != Instant()) {
    return;
  }
  if (entry.slot == kMemberRemoved) {
    if (member->adopted) {
      Forget(*member);
      members_.EraseIf([&](const Member& m) { return m.node == entry.owner; });
    }
    return;
  }
  if (entry.units > 0) {
    member->nodes = std::min(member->nodes, entry.units);
    member->counts_us = member->shares = member->confirmed_share = true;
  } else if (!member->confirmed_share) {
    member->shares = false;
  }
  if (entry.slot == kMemberLost) {
    member->lost_at = std::min(member->lost_at, time_.at - Duration::Millis(entry.left_ms));
  }
}

void Keeper::TellIfDue(Outbox& out) {
  if (time_.at >= schedule_.due()) {
    Tell(out);
  }
}

// All that changed, to everybody who is linked, in frames of at most kFrameEntriesMax entries. Only the last one
// confirms what was heard: by then everything that was collected has been told.
void Keeper::Tell(Outbox& out) {
  const size_t first = out.entries.size();
  const uint64_t first_number = number_ + 1;
  const auto number = [&] { return first_number + (out.entries.size() - first) / kFrameEntriesMax; };
  out.entries.insert(out.entries.end(), ended_.begin(), ended_.end());
  ended_.clear();
  for (const Index limit : books_.dirty()) {
    const Place& place = books_[limit];
    Book& book = *place.book;
    book.dirty = false;
    bool own = false;
    uint64_t last = 0;
    for (Cell& cell : book.cells()) {
      if (cell.changed) {
        cell.changed = 0;
        last = number();
        if (books_.IsOwn(place, cell)) {
          own = true;
          cell.version = folding_.NextVersion(place, cell, last);
        }
        out.entries.push_back(books_.EntryOf(place, cell));
      }
    }
    if (own) {
      book.Told(last, time_.tick);
    }
    if (book.Waiting() && !book.in_flight) {
      book.in_flight = true;
      in_flight_.push_back(limit);
    }
  }
  books_.dirty().clear();
  SendToAll(first, out);
  if (schedule_.urgent()) {
    urgent_number_ = number_;
    urgent_at_ = time_.at;
  }
  schedule_.Sent();
  Release();
}

// Puts the entries from `first` on into frames. There is one at least.
void Keeper::SendToAll(size_t first, Outbox& out) {
  const size_t end = out.entries.size();
  for (size_t from = first; from == first || from < end; from += kFrameEntriesMax) {
    ++number_;
    const bool last = from + kFrameEntriesMax >= end;
    for (Member& member : members_) {
      if (member.linked || member.probed) {
        member.confirmed = last ? member.heard : member.confirmed;
        out.envelopes.push_back({member.node, HeadFor(member), from, std::min(end - from, kFrameEntriesMax)});
      }
    }
  }
}

// All that this node knows, of every node. Whatever is sent later follows it.
void Keeper::SendTable(Member& member, Outbox& out) {
  books_.Gather();
  Tell(out);  // so that the table holds nothing newer than its number says
  const size_t first = out.entries.size();
  for (const Member& other : members_) {
    if (other.node != member.node) {
      out.entries.push_back(members_.EntryFor(other));
    }
  }
  if (out.entries.size() == first) {
    // Receivers take nothing from it but its version.
    out.entries.push_back({.limit = kMemberEntry, .slot = kMemberDown, .owner = node_, .version = kMemberEntryVersion});
  }
  for (const Index limit : books_.active()) {
    const Place& place = books_[limit];
    for (const Cell& cell : place.book->cells()) {
      const bool told = cell.owner == kEarlier && members_.ready();  // as a part of this node's own sum
      if (!told && (WindowOf(place.id) != Window::kRunning || cell.owner == life_)) {
        out.entries.push_back(books_.EntryOf(place, cell));
      }
    }
  }
  member.linked = true;
  member.probed = false;
  member.table_at = time_.at;
  member.confirmed = member.heard;
  const size_t end = out.entries.size();
  for (size_t from = first; from == first || from < end; from += kFrameEntriesMax) {
    Head head = HeadFor(member);
    head.urgent = !members_.ready();
    head.kind = from + kFrameEntriesMax >= end ? Head::Kind::kTable : Head::Kind::kTablePart;
    out.envelopes.push_back({member.node, head, from, std::min(end - from, kFrameEntriesMax)});
  }
}

Head Keeper::HeadFor(const Member& member) const {
  return {.kind = Head::Kind::kNews,
          .life = life_,
          .number = number_,
          .life_ms = static_cast<uint64_t>(time_.LifeMs()),
          .heard_life = member.life,
          .heard = member.confirmed,
          .nodes = members_.sharing(),
          .urgent = schedule_.urgent(),
          .wants_table = !member.tabled};
}

}  // namespace aurora::quota
