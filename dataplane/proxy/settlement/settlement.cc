#include "dataplane/proxy/settlement/settlement.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/deployments.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/base/types/person.h"
#include "dataplane/http/operations/match.h"
#include "shared/base/check.h"

namespace aurora::settlement {
namespace {

// A request with a revoked or expired key gets a row, so that an operator finds why it failed. Such rows are rate
// limited, because the holder of a leaked key could otherwise push all other rows out of the log.
constexpr Duration kBetweenRejectedRows = Duration::Millis(100);

// Not every provider reports reasoning apart from the other output.
bool HidText(const model::TokenCounts& tokens, const Ending& ending) {
  constexpr int64_t kFewTokens = 256;
  const auto streamed = static_cast<int64_t>(ending.streamed_output);
  return tokens.reasoning > 0 || (streamed > 0 && tokens.output > 3 * streamed + kFewTokens);
}

}  // namespace

void Settlement::Attribute(const admission::Caller& caller, bool authenticated) {
  if (!authenticated && caller.key == nullptr) [[unlikely]] {
    return;
  }
  record_.auth_key_id = caller.key->id;
  record_.user_path = caller.key->user_path;
  record_.names_person = caller.key->owner_hash != 0 && caller.key->owner.empty();
  record_.tags = caller.key->tags;
  if (!authenticated) [[unlikely]] {
    if (environment_.now < environment_.next_refusal_row) {
      return;
    }
    environment_.next_refusal_row = environment_.now + kBetweenRejectedRows;
    const std::string_view person = caller.user.empty() ? caller.key->owner : caller.user;
    if (const std::string path = model::PersonPath(caller.key->user_path, person); !path.empty()) {
      record_.user_path = path;
      record_.names_person = true;
    }
  }
  record_.metered = true;
}

void Settlement::Settle(const Ending& ending) {
  AURORA_CHECK(started_ != Instant::Never());
  record_.latency_us = (environment_.now - std::exchange(started_, Instant::Never())).micros();
  record_.outcome = ending.outcome;
  const bool served = record_.status >= 200 && record_.status < 300;
  record_.unread =
      ending.executed && served && ending.metering == routes::Metering::kReported && !ending.usage_reported;
  if (ending.repeats_usage) [[unlikely]] {
    record_.tokens = {};
  } else {
    const int64_t by_time = ending.client_left ? OutputByTime(ending) : 0;
    if (NeedsEstimate(ending) || by_time > record_.tokens.output) [[unlikely]] {
      Estimate(ending, by_time);
    } else if (ending.usage_reported && ending.outcome == model::Outcome::kSuccess) {
      admission::Calibration::Entry& learned = calibration();
      learned.input.Learn(prompt_tokens_, record_.tokens.input);
      learned.cached.Learn(record_.tokens.input, record_.tokens.cached_input);
      learned.output.Learn(record_.tokens.reasoning == 0 ? ending.streamed_output : 0, record_.tokens.output);
      if (record_.tokens.output > 0 && ending.run_time > Duration()) {
        output_history().Learn(record_.tokens.output, ending.run_time, HidText(record_.tokens, ending));
      }
    }
    // A workflow may switch the usage row off, but the budget still needs the price.
    if ((record_.metered || reservation_.held()) && ending.catalog != nullptr) {
      Price(ending);
    }
  }
  if (reservation_.held()) [[unlikely]] {
    const model::TokenCounts& tokens = record_.tokens;
    // Later estimates learn only from what a provider reported.
    reservation_.Charge({tokens.input + tokens.output, record_.cost_nano_usd, tokens.cached_input},
                        record_.unread ? 0 : static_cast<uint64_t>(tokens.output));
  }
}

// Whether the provider bills more than it has reported.
bool Settlement::NeedsEstimate(const Ending& ending) const {
  if (!ending.executed || ending.metering == routes::Metering::kFree) {
    return false;
  }
  if (ending.outcome == model::Outcome::kSuccess) {
    // Without a cost or a limit that needs a number, the row says that the usage is unknown.
    const bool has_tokens = ending.metering != routes::Metering::kOpaque || ending.unreported_output > 0;
    return !ending.usage_reported && has_tokens && (reservation_.held() || MayCost(ending));
  }
  const bool ended_here =
      ending.discarded || ending.outcome == model::Outcome::kCancelled || ending.outcome == model::Outcome::kRejected;
  return ending.unreported_output > 0 || (ended_here && !ending.usage_reported);
}

bool Settlement::MayCost(const Ending& ending) const {
  if (ending.route == nullptr || ending.catalog == nullptr) {
    return false;
  }
  return model::MedianPrice(*ending.catalog, record_.provider.view(), record_.model.view(), record_.endpoint,
                            record_.started_unix_us / 1'000'000) != nullptr;
}

// Returns the output that the model has written until the client left, if the text that has passed may not show it.
[[gnu::cold]] int64_t Settlement::OutputByTime(const Ending& ending) {
  const bool generates = ending.route != nullptr && ending.route->action == routes::Action::kGenerate;
  // Anthropic's stream reports the usage of the prompt before any output.
  const bool is_reported =
      ending.usage_reported && ending.unreported_output == 0 && (ending.streamed_output > 0 || !record_.stream);
  if (!generates || is_reported || ending.metering == routes::Metering::kFree) {
    return 0;
  }

  const admission::ModelHistory::Output& history = output_history();
  const model::Facts* const facts = ending.model == nullptr ? nullptr : ending.model->facts.get();
  const bool can_reason = facts != nullptr && !facts->reasoning_levels.empty();
  const bool is_silent = ending.streamed_output == 0;
  const bool may_hide = history.known() ? history.hides_text() || (can_reason && is_silent) : can_reason || is_silent;
  return may_hide || !record_.stream ? history.TokensIn(ending.run_time) : 0;
}

void Settlement::Estimate(const Ending& ending, int64_t least_output) {
  model::TokenCounts& tokens = record_.tokens;
  const admission::Calibration::Entry& learned = calibration();
  if (tokens.input == 0) {
    tokens.input = learned.input.Apply(prompt_tokens_);
    tokens.cached_input = learned.cached.Apply(tokens.input);
  }
  const int64_t output = std::max(tokens.output + learned.output.Apply(ending.unreported_output), least_output);
  tokens.output = output_max_ == 0 ? output : std::max(tokens.output, std::min<int64_t>(output, output_max_));
  record_.unread = true;
}

// The record keeps the model that has priced a deployment, so that its cost can be recalculated. A request that gets no
// response with that name is priced like the deployment's latest one.
const model::Facts* Settlement::FactsOfModel(const Ending& ending) {
  const std::string_view provider = record_.provider.view();
  const std::string_view name = record_.model.view();
  if (!ending.response_model.empty()) [[unlikely]] {
    const model::Facts* const named = model::FactsByResponse(*ending.catalog, provider, name, ending.response_model);
    if (named != nullptr) {
      record_.response_model = ending.response_model;
      if (!ending.counts_operation) {  // That of a video depends on its size.
        environment_.history.NoteDeployment(provider, name, record_.response_model);
      }
      return named;
    }
  }
  if (name.empty()) {
    return nullptr;
  }

  const model::Facts* const own =
      ending.model != nullptr ? ending.model->facts.get() : model::FactsOf(*ending.catalog, provider, name);
  if ((own != nullptr && own->estimated_from.empty()) || !ending.response_model.empty()) [[likely]] {
    return own;
  }
  const std::string_view latest = environment_.history.ModelOfDeployment(provider, name);
  const model::Facts* const named =
      latest.empty() ? nullptr : model::FactsByResponse(*ending.catalog, provider, name, latest);
  if (named == nullptr) {
    return own;
  }
  record_.response_model = latest;
  return named;
}

// Returns the name of the operation if the vendor has billed something that the record does not show, or else "".
[[gnu::cold]] std::string Settlement::UnmeasuredOperation(const Ending& ending, const model::Facts* facts) const {
  if (!ending.executed || ending.route == nullptr || ending.metering == routes::Metering::kFree) {
    return {};
  }
  if (ending.operation != nullptr && (ending.operation->unmetered || ending.operation->free)) {
    return ending.operation->unmetered ? ending.operation->name : std::string();
  }
  if (!ending.unmetered_tool.empty()) {
    return std::string(ending.unmetered_tool);
  }

  const model::TokenCounts& tokens = record_.tokens;
  const bool measured = ending.usage_reported || tokens.input + tokens.output > 0 || tokens.units.any();
  if (measured || ending.outcome != model::Outcome::kSuccess) {
    return {};
  }
  const model::Price* const price = model::PriceOf(*ending.catalog, facts, record_.provider.view(),
                                                   record_.model.view(), record_.started_unix_us / 1'000'000);
  if (price != nullptr && model::NeedsNoUsage(*price)) {
    return {};
  }
  if (ending.operation != nullptr) {
    return ending.operation->name;
  }
  const std::string path = std::string(ending.route->path).append(ending.route->suffix);
  return operations::Find(provider::Type::kOpenAi, http::Method::kPost, path).Name();
}

// A stored price of the operation takes the place of its units. Returns its name unless the model's price covers them.
[[gnu::cold]] std::string Settlement::OperationOfUnits(const Ending& ending, const model::Facts* facts) {
  const std::string_view provider = record_.provider.view();
  const int64_t unix_s = record_.started_unix_us / 1'000'000;
  if (model::PriceOfOperation(*ending.catalog, provider, ending.operation->name, unix_s) != nullptr) {
    record_.tokens.units = {};
    return ending.operation->name;
  }
  const model::Price* const price = model::PriceOf(*ending.catalog, facts, provider, record_.model.view(), unix_s);
  const bool has_rate = price != nullptr && price->units.audio_second > 0 && !ending.lacks_rate;
  return has_rate && record_.tokens.units.any() ? std::string() : UnmeasuredOperation(ending, facts);
}

// Clients choose the paths of unknown operations, so the table of their names can become full.
void Settlement::NoteOperation(const Ending& ending, std::string_view name) {
  if (name.empty()) {
    return;
  }
  record_.unknown_operation = ending.operation != nullptr && !ending.operation->known;
  record_.operation = operations::kOtherName;
  decltype(record_.operation) own;
  own = name;
  record_.operation = own.empty() ? record_.operation : own;
}

void Settlement::Price(const Ending& ending) {
  const model::Catalog& catalog = *ending.catalog;
  const model::Facts* const facts = FactsOfModel(ending);
  std::string operation;
  if (ending.operation != nullptr || !ending.usage_reported || !ending.unmetered_tool.empty()) [[unlikely]] {
    if (ending.operation != nullptr && ending.operation->updates) {
      record_.tokens = {};
    }
    const bool by_units = ending.counts_operation && ending.operation != nullptr;
    operation = by_units ? OperationOfUnits(ending, facts) : UnmeasuredOperation(ending, facts);
    NoteOperation(ending, operation);
    if (!operation.empty() && ending.operation != nullptr && ending.operation->audio_seconds > 0) {
      record_.tokens.units.audio_seconds = ending.operation->audio_seconds;
      record_.unread = true;
    }
  }

  const bool may_be_agent = ending.route != nullptr && ending.route->endpoint == model::Endpoint::kInteractions;
  const bool failed = ending.outcome != model::Outcome::kSuccess && !ending.bills_request;
  const model::Charge charge = model::ChargeOf(catalog, facts,
                                               {.provider = record_.provider.view(),
                                                .model = record_.model.view(),
                                                .began_s = record_.started_unix_us / 1'000'000,
                                                .failed = failed,
                                                .tokens = &record_.tokens,
                                                .operation = operation,
                                                .may_be_agent = may_be_agent,
                                                .endpoint = record_.endpoint});
  record_.cost_source = charge.source;
  record_.cost_nano_usd = charge.nano_usd;
  record_.prompt_cache_savings_nano_usd = charge.prompt_cache_savings_nano_usd;
  record_.partly_priced = charge.partly;
}

}  // namespace aurora::settlement
