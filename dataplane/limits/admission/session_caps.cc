#include "dataplane/limits/admission/session_caps.h"

#include <algorithm>

namespace aurora::charges {
namespace {

// FNV-1a, because all nodes and versions must agree.
uint64_t SessionHash(std::string_view text, uint64_t hash = 0xcbf2'9ce4'8422'2325) {
  for (const char c : text) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100'0000'01b3;
  }
  return hash;
}

void KeepLowerCap(const model::CountedLimit& limit, const model::CountedLimit*& lowest) {
  if (limit.max != model::SessionCap::kNoLimit && (lowest == nullptr || limit.max < lowest->max)) {
    lowest = &limit;
  }
}

}  // namespace

void SetSession(std::string_view id, model::UsageRecord& record) {
  constexpr size_t kBytesMax = decltype(model::UsageRecord::session)::kBytesMax;
  const auto unprintable = [](char c) { return c < ' ' || c > '~'; };
  if (id.size() <= kBytesMax && std::none_of(id.begin(), id.end(), unprintable)) {
    record.session = id;
    return;
  }
  std::string name(id.substr(0, kBytesMax));
  std::erase_if(name, unprintable);
  const std::string mark = "~" + std::to_string(SessionHash(id));
  record.session = name.substr(0, kBytesMax - mark.size()) + mark;
}

bool FindSession(const model::SharedLimits& shared, const model::UsageRecord& record, bool budgets, SessionHold& out) {
  out = {};
  const std::string_view id = record.session.view();
  ForEachSessionCap(shared, record.auth_key_id.view(), record.user_path.view(), [&](const model::SessionCap& cap) {
    if (id.empty()) {
      out.requires_id = cap.required ? &cap.requests : out.requires_id;
      return;
    }
    KeepLowerCap(cap.requests, out.requests);
    if (budgets) {
      KeepLowerCap(cap.cost, out.cost);
    }
  });
  out.key = SessionHash(record.auth_key_id.view());
  out.id = SessionHash(id, SessionHash("\n", SessionHash(record.user_path.view())));
  return out.requests != nullptr || out.cost != nullptr || out.requires_id != nullptr;
}

Refusal ReserveInSession(agent_sessions::Counter& counter, const SessionHold& session, agent_sessions::Amount amount) {
  // The counter takes 0 for no limit.
  for (const model::CountedLimit* const limit : {session.requests, session.cost}) {
    if (limit != nullptr && limit->max == 0) {
      return {.limit = limit, .retry_after = {}, .session = true};
    }
  }

  using agent_sessions::Verdict;
  const agent_sessions::Amount cap{session.requests == nullptr ? 0 : session.requests->max,
                                   session.cost == nullptr ? 0 : session.cost->max};
  const Verdict verdict = counter.Reserve({session.key, session.id}, cap, amount);
  if (verdict == Verdict::kAdmitted) {
    return {};
  }
  return {.limit = verdict == Verdict::kRequestsUsed ? session.requests : session.cost,
          .retry_after = verdict == Verdict::kCostReserved ? Duration::Seconds(1) : Duration(),
          .session = true};
}

// The request counts only once the ledger has admitted it too.
Refusal Charges::AdmitInSession(Hold& hold) {
  SessionHold& session = hold.session;
  agent_sessions::Counter& counter = *keeper_.sessions();
  if (session.counts && !session.taken) {
    if (!counter.IsCurrent({session.key, session.id}, session.question, session.now)) {
      return {
          .limit = session.cost == nullptr ? session.requests : session.cost, .unconfirmed = true, .retry_after = {}};
    }
    session.micro_usd = hold.booked.nano_usd / 1000;
    if (const Refusal refusal = ReserveInSession(counter, session, {1, session.micro_usd}); refusal.limit != nullptr) {
      return refusal;
    }
    session.taken = true;
  }
  const Refusal refusal = hold.bookings.empty() && !hold.crowded ? Refusal() : AdmitInLedger(hold);
  if (refusal.limit == nullptr) {
    hold.admitted = true;
    if (session.taken) {
      counter.Release({session.key, session.id}, {.requests = 1}, {.requests = 1});
    }
  }
  return refusal;
}

}  // namespace aurora::charges
