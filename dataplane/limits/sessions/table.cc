#include "dataplane/limits/sessions/table.h"

#include <algorithm>

namespace aurora::agent_sessions {
namespace {

Amount Sum(Amount a, Amount b) {
  return {std::clamp<int64_t>(a.requests + b.requests, 0, Table::kAmountMax),
          std::clamp<int64_t>(a.micro_usd + b.micro_usd, 0, Table::kAmountMax)};
}

Verdict Judge(Amount cap, Amount used, Amount held) {
  if (cap.requests > 0 && used.requests + held.requests >= cap.requests) {
    return Verdict::kRequestsUsed;
  }
  if (cap.micro_usd > 0 && used.micro_usd + held.micro_usd >= cap.micro_usd) {
    return used.micro_usd >= cap.micro_usd ? Verdict::kCostUsed : Verdict::kCostReserved;
  }
  return Verdict::kAdmitted;
}

}  // namespace

// The caller gives a new session a cell.
Table::Session& Table::Use(SessionId id, int64_t now_s) {
  if (const auto old = index_.find(id); old != index_.end() && now_s - old->second->used_s >= kIdleSeconds) {
    Drop(id);
  }
  std::list<Session>& sessions = keys_[id.first].sessions;
  const auto [found, added] = index_.try_emplace(id);
  if (added) {
    found->second = sessions.insert(sessions.end(), Session{id, next_counter_++, now_s, {}, {}, {}});
  } else {
    sessions.splice(sessions.end(), sessions, found->second);
  }
  return *found->second;
}

Table::Cell& Table::CellOf(Session& session, uint64_t counter) {
  for (Cell& cell : session.cells) {
    if (cell.counter == counter) {
      return cell;
    }
  }
  if (session.cells.size() == kRowsPerSession) {
    return session.cells.back();
  }
  CountRows(session.id.first, 1);
  return session.cells.emplace_back(Cell{counter, {}});
}

void Table::CountRows(uint64_t key, ptrdiff_t change) {
  size_t& rows = keys_.at(key).rows;
  keys_by_rows_.erase({rows, key});
  rows += static_cast<size_t>(change);
  rows_ += static_cast<size_t>(change);
  if (rows == 0) {
    keys_.erase(key);
  } else {
    keys_by_rows_.emplace(rows, key);
  }
}

void Table::Drop(SessionId id) {
  const auto session = index_.extract(id).mapped();
  const ptrdiff_t rows = std::ssize(session->cells);
  if (session->unsent.has_value()) {
    unsent_.erase(*session->unsent);
  }
  keys_.at(id.first).sessions.erase(session);
  CountRows(id.first, -rows);
}

void Table::Trim() {
  while (rows_ > kRowsMax || keys_by_rows_.rbegin()->first > kRowsPerKey) {
    Drop(keys_.at(keys_by_rows_.rbegin()->second).sessions.front().id);
  }
}

void Table::Queue(Session& session) {
  if (session.unsent.has_value()) {
    unsent_.erase(*session.unsent);
  }
  session.unsent = unsent_.insert(unsent_.begin(), &session);
}

Verdict Table::Reserve(SessionId id, Amount cap, Amount amount, int64_t now_s) {
  Session& session = Use(id, now_s);
  Amount used;
  for (const Cell& cell : session.cells) {
    used = Sum(used, cell.amount);
  }
  const Verdict verdict = Judge(cap, used, session.held);
  if (verdict == Verdict::kAdmitted) {
    session.held = Sum(session.held, amount);
    CellOf(session, session.own);
    Trim();
  }
  return verdict;
}

void Table::Release(SessionId id, Amount held, Amount used, int64_t now_s) {
  Session& session = Use(id, now_s);
  session.held = Sum(session.held, {-held.requests, -held.micro_usd});
  Cell& own = CellOf(session, session.own);
  if (used != Amount()) {
    own.amount = Sum(own.amount, used);
    session.used_s = now_s;
    Queue(session);
  }
  Trim();
}

void Table::Merge(const Row& row, bool pass_on, int64_t now_s) {
  if (row.used_s <= now_s - kIdleSeconds || row.amount == Amount()) {
    return;
  }
  Session& session = Use(row.id, now_s);
  const bool counted =
      std::any_of(session.cells.begin(), session.cells.end(), [](const Cell& cell) { return cell.amount != Amount(); });
  session.used_s = std::min(now_s, counted ? std::max(session.used_s, row.used_s) : row.used_s);
  Amount& known = CellOf(session, row.counter).amount;
  const Amount merged{std::clamp(row.amount.requests, known.requests, kAmountMax),
                      std::clamp(row.amount.micro_usd, known.micro_usd, kAmountMax)};
  if (std::exchange(known, merged) != merged && pass_on) {
    Queue(session);
  }
  Trim();
}

void Table::MarkUnsent(SessionId id, int64_t now_s) {
  Session& session = Use(id, now_s);
  CellOf(session, session.own);
  Queue(session);
  Trim();
}

void Table::MarkAllUnsent() {
  for (auto& [hash, key] : keys_) {
    for (Session& session : key.sessions) {
      if (!session.unsent.has_value()) {
        session.unsent = unsent_.insert(unsent_.end(), &session);
      }
    }
  }
}

std::vector<Row> Table::TakeUnsent(size_t rows) {
  std::vector<Row> out;
  for (; !unsent_.empty() && out.size() < rows; unsent_.pop_front()) {
    unsent_.front()->unsent.reset();
    AppendRows(unsent_.front()->id, out);
  }
  return out;
}

void Table::AppendRows(SessionId id, std::vector<Row>& out) const {
  if (const auto found = index_.find(id); found != index_.end()) {
    for (const Cell& cell : found->second->cells) {
      out.push_back({id, cell.counter, cell.amount, found->second->used_s});
    }
  }
}

std::vector<Row> Table::AllRows() const {
  std::vector<Row> out;
  out.reserve(rows_);
  for (const auto& [hash, key] : keys_) {
    for (const Session& session : key.sessions) {
      AppendRows(session.id, out);
    }
  }
  return out;
}

}  // namespace aurora::agent_sessions
