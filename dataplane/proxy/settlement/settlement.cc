#include "dataplane/proxy/settlement/settlement.h"

#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/charge.h"
#include "shared/base/check.h"

namespace aurora::settlement {
namespace {

// A request with a revoked or expired key gets a row, so that an operator finds why it failed. Such rows are rate
// limited, because the holder of a leaked key could otherwise push all other rows out of the log.
constexpr Duration kBetweenRejectedRows = Duration::Millis(100);

}  // namespace

void Settlement::Attribute(const admission::Caller& caller, bool authenticated) {
  if (!authenticated) [[unlikely]] {
    if (caller.key == nullptr || environment_.now < environment_.next_refusal_row) {
      return;
    }
    environment_.next_refusal_row = environment_.now + kBetweenRejectedRows;
  }
  record_.metered = true;
  record_.auth_key_id = caller.key->id;
  record_.user_path = caller.key->user_path;
  // People who share a key are told apart by their tokens: /search becomes /search/ann@example.com.
  if (!caller.user.empty()) [[unlikely]] {
    const std::string_view path = record_.user_path.view();
    const std::string_view longer = environment_.arena->Join({path == "/" ? "" : path, "/", caller.user});
    if (longer.size() <= decltype(record_.user_path)::kBytesMax) {
      record_.user_path = longer;
    }
  }
}

void Settlement::Settle(const Ending& ending) {
  AURORA_CHECK(started_ != Instant::Never());
  record_.latency_us = (environment_.now - std::exchange(started_, Instant::Never())).micros();
  record_.outcome = ending.outcome;
  record_.unread = record_.attempts > 0 && served() && ending.usage_expected && !ending.usage_reported;
  if (record_.metered && record_.cached != model::Cached::kHit && ending.catalog != nullptr) {
    Price(ending);
  }
  if (reservation_.held()) [[unlikely]] {
    Charge(ending);
  }
}

void Settlement::Price(const Ending& ending) {
  const model::Catalog& catalog = *ending.catalog;
  const model::Facts* facts = nullptr;
  if (ending.model != nullptr) {
    facts = ending.model->facts.get();
  } else if (!record_.model.view().empty()) {
    facts = model::FactsOf(catalog, record_.provider.view(), record_.model.view());
  }
  if (facts == nullptr && catalog.prices.empty() && record_.tokens.charged_nano_usd == 0) {
    return;
  }
  const model::Charge charge = model::ChargeOf(catalog, facts,
                                               {.provider = record_.provider.view(),
                                                .model = record_.model.view(),
                                                .began_s = record_.started_unix_us / 1'000'000,
                                                .failed = ending.outcome != model::Outcome::kSuccess,
                                                .tokens = &record_.tokens});
  record_.cost_source = charge.source;
  record_.cost_nano_usd = charge.nano_usd;
}

void Settlement::Charge(const Ending& ending) {
  const int64_t tokens = record_.tokens.input + record_.tokens.output;
  if (tokens == 0 && served() && ending.usage_expected) {
    reservation_.ChargeEstimate();  // the client left early, or the provider reported no usage
  } else {
    reservation_.Charge({tokens, record_.cost_nano_usd}, static_cast<uint64_t>(record_.tokens.output));
  }
}

}  // namespace aurora::settlement
