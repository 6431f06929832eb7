// The key, the workflow and the limits. Provider and model rules are in dataplane/proxy/admission/targets.cc.
#include "dataplane/proxy/admission/admission.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/decider.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/admission/words.h"
#include "dataplane/proxy/admission/client_providers.h"
#include "dataplane/proxy/admission/model_budgets.h"
#include "dataplane/proxy/admission/trial.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/routing/auth/session_token.h"

namespace aurora::admission {
namespace {

// Without x-should-retry, Claude Code retries a 401 for three minutes. It runs its token command before each retry.
constexpr std::string_view kChallenge = "WWW-Authenticate: Bearer\r\nx-should-retry: false\r\n";
constexpr std::string_view kRenewToken = "WWW-Authenticate: Bearer\r\n";

model::Limited LimitedBy(const charges::Refusal& refusal) {
  if (refusal.unconfirmed || refusal.held) {
    return model::Limited::kUnconfirmed;
  }
  return refusal.limit->unit == model::LimitUnit::kMicroUsd ? model::Limited::kBudget : model::Limited::kLimit;
}

// The most tokens that a response can have. 0: its cost does not depend on such a limit.
int64_t OutputMaxOf(const Demand& demand, const model::Facts* facts) {
  constexpr int64_t kOfUnknownModel = 32'000;
  if (demand.metering == routes::Metering::kOpaque) {
    return 0;
  }
  const int64_t of_model = facts == nullptr ? 0 : facts->output_max;
  if (demand.output_max > 0) {
    return of_model > 0 ? std::min<int64_t>(demand.output_max, of_model) : demand.output_max;
  }
  return of_model > 0 ? of_model : kOfUnknownModel;
}

bool LacksSession(const charges::Hold& hold) {
  return hold.capped && hold.session.counts && hold.session.requires_id != nullptr;
}

Rejection SessionRequired(const charges::Hold& hold, memory::Arena& arena, model::UsageRecord& record) {
  record.rule = model::RuleOfLimit(*hold.session.requires_id, true);
  return {
      {400, "session_required",
       arena.Join({hold.session.requires_id->Scope(), " requires a session id. Send one in the header x-session-id."}),
       ""},
      model::Outcome::kRejected};
}

// Of several limits that are spent, Charges::Foresee names the first, but Charges::Admit names a budget.
[[gnu::cold]] void MoveBudgetsFirst(charges::Hold& hold) {
  size_t budgets = 0;
  for (size_t i = 0; i < hold.limits.size(); ++i) {
    if (hold.limits[i]->unit != model::LimitUnit::kMicroUsd) {
      continue;
    }
    for (size_t at = i; at > budgets; --at) {
      std::swap(hold.limits[at], hold.limits[at - 1]);
      std::swap(hold.bookings[at], hold.bookings[at - 1]);
    }
    ++budgets;
  }
}

void BookNothingAsRunning(charges::Hold& hold) {
  for (quota::Booking& booking : hold.bookings) {
    booking.units = booking.running ? 0 : booking.units;
  }
}

}  // namespace

Rejected CheckKey(const model::Snapshot* snapshot, const model::SecretHash& hash, int64_t unix_us) {
  const model::KeySecret* secret = snapshot == nullptr ? nullptr : snapshot->FindKey(hash);
  const policy::AuthError error = secret == nullptr || secret->key == nullptr
                                      ? policy::AuthError::kDeactivated
                                      : policy::CheckSecret(*secret, unix_us / 1000);
  if (error == policy::AuthError::kNone) {
    return std::nullopt;
  }
  return Rejection{{401, policy::CodeOf(error), policy::MessageOf(error), ""}, model::Outcome::kRejected, kChallenge};
}

Rejected CheckPerson(const model::Snapshot& snapshot, const signin::Session& session, std::string_view key_path) {
  if (snapshot.sign_outs == nullptr || session.person == 0) {
    return std::nullopt;
  }
  if (snapshot.sign_outs->Blocks(session.person, key_path)) {
    constexpr policy::AuthError kBlocked = policy::AuthError::kPersonBlocked;
    return Forbidden(policy::CodeOf(kBlocked), policy::MessageOf(kBlocked));
  }
  if (!snapshot.sign_outs->Ends(session)) {
    return std::nullopt;
  }
  constexpr policy::AuthError kError = policy::AuthError::kSignedOut;
  return Rejection{{401, policy::CodeOf(kError), policy::MessageOf(kError), ""}, model::Outcome::kRejected, kChallenge};
}

inline Rejected Admission::CheckReadiness() const {
  if (environment_.snapshot == nullptr || environment_.snapshot->catalog == nullptr) {
    return Unavailable("not_ready", "This node has not loaded its policy yet.");
  }
  switch (environment_.admission) {
    case Readiness::kOpen:
      break;
    case Readiness::kUnsynced:
      return Unavailable("not_synced", "This node has not caught up with its cluster yet.");
    case Readiness::kStale:
      return Unavailable("stale_policy", "This node cannot reach its cluster and does not serve stale policy.");
  }
  return std::nullopt;
}

Rejected Admission::Authenticate(std::string_view credential, crypto::Sha256& sha256, policy::JwtReader* jwt,
                                 Caller& caller) {
  snapshot_ = environment_.snapshot;
  if (Rejected rejected = CheckReadiness()) [[unlikely]] {
    return rejected;
  }
  const policy::AuthResult auth =
      policy::Authenticate(credential, *snapshot_, sha256, environment_.unix_us / 1000, jwt);
  caller.key = auth.secret == nullptr ? nullptr : auth.secret->key.get();
  caller.user = auth.user;
  if (auth.error == policy::AuthError::kPersonBlocked) [[unlikely]] {
    return Forbidden(policy::CodeOf(auth.error), policy::MessageOf(auth.error));
  }
  if (auth.error != policy::AuthError::kNone) {
    const int status = policy::StatusOf(auth.error);
    return Rejection{{status, policy::CodeOf(auth.error), environment_.arena->Copy(policy::MessageOf(auth)), ""},
                     model::Outcome::kRejected,
                     status == 503    ? kRetrySoon
                     : auth.renewable ? kRenewToken
                                      : kChallenge};
  }
  if (auth.token != nullptr) {
    if (!signin::ResourceCovers(auth.token->resource, caller.mcp_path)) {
      const std::string_view message =
          environment_.arena->Join({"This token is valid only for ", auth.token->resource, "."});
      return Rejection{
          {401, policy::CodeOf(policy::AuthError::kTokenRefused), message, ""}, model::Outcome::kRejected, kChallenge};
    }
    sign_in_ = auth.token->session;
    caller.token = auth.token;
  }
  secret_ = auth.secret;
  // A client would repeat a tool call that gets 401, and the tokens of sign-in expire all the time.
  token_ends_ms_ = sign_in_.id != 0 && !caller.mcp_path.empty() ? INT64_MAX : auth.token_ends_ms;
  caller.by_claim = auth.by_claim;
  return std::nullopt;
}

Rejected Admission::AuthenticateSocket(std::string_view credential, crypto::Sha256& sha256, policy::JwtReader* jwt,
                                       Caller& caller, policy::ClientSecret& secret) {
  if (!credential.starts_with(policy::ClientSecret::kPrefix) || CheckReadiness()) {
    return Authenticate(credential, sha256, jwt, caller);
  }
  snapshot_ = environment_.snapshot;
  if (!policy::OpenClientSecret(catalog(), credential, environment_.unix_us / 1'000'000, secret)) {
    return Rejection{{401, "invalid_api_key", "This client secret is not valid, or has expired.", ""},
                     model::Outcome::kRejected,
                     kChallenge};
  }
  return AuthenticateIssued(&secret, caller);
}

Rejected Admission::AuthenticateIssued(const policy::ClientSecret* secret, Caller& caller) {
  snapshot_ = environment_.snapshot;
  if (Rejected rejected = CheckReadiness()) {
    return rejected;
  }
  if (secret == nullptr) {
    return Rejection{
        {401, "invalid_api_key", "This URL is not valid, or has expired.", ""}, model::Outcome::kRejected, kChallenge};
  }
  if (Rejected rejected = CheckKey(snapshot_.get(), secret->key, environment_.unix_us)) {
    return rejected;
  }
  if (Rejected rejected = CheckPerson(*snapshot_, secret->sign_in, snapshot_->FindKey(secret->key)->key->user_path)) {
    return rejected;
  }

  secret_ = snapshot_->FindKey(secret->key);
  sign_in_ = secret->sign_in;
  token_ends_ms_ = secret->token_ends_ms;
  caller.key = &key();
  return std::nullopt;
}

Rejected Admission::AuthenticateReplayed(const model::SecretHash& hash) {
  snapshot_ = environment_.snapshot;
  secret_ = snapshot_->FindKey(hash);
  return CheckKey(snapshot_.get(), hash, environment_.unix_us);
}

Rejected Admission::CheckCredential() const {
  if (Rejected rejected = CheckKey(environment_.snapshot.get(), key_hash(), environment_.unix_us)) {
    return rejected;
  }
  if (environment_.unix_us / 1000 < token_ends_ms_) {
    return CheckPerson(*environment_.snapshot, sign_in_, key().user_path);
  }
  return Rejection{{401, policy::CodeOf(policy::AuthError::kTokenRefused), "The token has expired.", ""},
                   model::Outcome::kRejected,
                   kRenewToken};
}

Rejected Admission::Resume(const Admission& session) {
  person_ = session.person_;
  is_personal_ = session.is_personal_;
  person_share_ = session.person_share_;
  sign_in_ = session.sign_in_;
  Rejected rejected = CheckReadiness();
  rejected = rejected ? rejected : session.CheckCredential();
  snapshot_ = rejected ? session.snapshot_ : environment_.snapshot;
  secret_ = snapshot_->FindKey(session.key_hash());
  return rejected;
}

void Admission::ApplyWorkflow(const steps::Request& request, steps::StepList& filters,
                              model::UsageRecord& record) const {
  if (environment_.steps == nullptr) {
    return;
  }
  environment_.steps->StepsFor(request, *snapshot_, filters);
  record.metered = filters.features.usage;
}

namespace {

// `self_hosted`: the target is, and has no price.
bool IsKnownToBeFree(const Demand& demand, const model::Price* price, bool self_hosted) {
  if (demand.whole_nano_usd.has_value()) {
    return *demand.whole_nano_usd == 0;
  }
  return price == nullptr ? self_hosted : model::IsZero(*price);
}

// The instance of a default has its limit from the request's own snapshot, which lacks the jobs that have begun since.
// Returns an instance that has no room for those beside this hold, or null.
const model::CountedLimit* TakenByNewerJobs(const Environment& environment, const charges::Hold& hold) {
  const model::SharedLimits* const latest = environment.snapshot->shared_limits.get();
  if (latest == nullptr) {
    return nullptr;
  }
  for (const model::CountedLimit& instance : hold.instances) {
    model::CountedLimit current = instance;
    charges::SetHeldByJobs(*latest, *instance.path, current);
    if (current.held_by_jobs() - instance.held_by_jobs() > environment.charges->Left(instance)) {
      return &instance;
    }
  }
  return nullptr;
}

}  // namespace

// False: no limit covers the request.
bool Admission::Estimate(const Demand& demand, Reservation& reservation, const model::UsageRecord& record) const {
  // The size of an opaque request says little about its tokens.
  constexpr uint64_t kOpaqueBytesMax = 16 * 1024;
  charges::Charges& charges = *environment_.charges;
  if (!reservation.Open(charges, *snapshot_, key(), demand.budgets, PersonOf(record))) {
    return false;
  }
  // The client's own account or a local model costs nothing, but a fallback needs no second admission.
  const routing::Candidate* const billed =
      client_credential_ && demand.route != nullptr ? FirstBilledTarget(catalog(), *demand.route) : &demand.target;
  const routing::Candidate& target = billed == nullptr ? demand.target : *billed;
  const bool routed = demand.server.empty();
  const model::Model* known = routed && target.model != routing::kNoModel ? &catalog().models[target.model] : nullptr;
  const std::string_view provider = routed ? catalog().providers[target.provider].name : demand.server;
  const std::string_view name = routed ? routing::ModelName(catalog(), target, demand.model) : demand.model;
  const model::Facts* facts = known != nullptr ? known->facts.get() : model::FactsOf(catalog(), provider, name);
  const ExpectedPrices prices{catalog(), environment_.history, record.started_unix_us / 1'000'000, record.endpoint};
  const model::Price* price = prices.Of(facts, provider, name);
  const bool has_fallback = demand.route != nullptr && demand.route->count > 1;
  price = has_fallback ? FirstPriceOf(prices, demand, price) : price;
  const bool opaque = demand.metering == routes::Metering::kOpaque;
  charges.Estimate(reservation.hold(), key(), known == nullptr ? 0 : known->slot,
                   opaque ? std::min(demand.prompt_bytes, kOpaqueBytesMax) : demand.prompt_bytes,
                   demand.metering != routes::Metering::kFree, price, OutputMaxOf(demand, facts));
  const bool self_hosted = price == nullptr && routed && catalog().providers[target.provider].self_hosted();
  if (opaque && billed != nullptr && (has_fallback || !IsKnownToBeFree(demand, price, self_hosted))) {
    charges.EstimateUnpriced(reservation.hold(), key());
  }
  if (price == nullptr && routed && billed != nullptr && demand.metering != routes::Metering::kFree && !self_hosted) {
    charges::ReserveOfZeroBudgets(reservation.hold());
  }
  if (demand.whole_nano_usd.value_or(0) > 0) [[unlikely]] {
    charges::RequireWhole(reservation.hold(), *demand.whole_nano_usd);
  }
  if (reservation.hold().by_model) [[unlikely]] {
    EstimateModels(demand, reservation.hold(), record);
  }
  if (!demand.guardrail_models.empty()) [[unlikely]] {
    EstimateGuardrails(demand, reservation.hold(), record);
  }
  if (!demand.running) [[unlikely]] {
    BookNothingAsRunning(reservation.hold());
  }
  return true;
}

Rejection Admission::OverLimit(const charges::Refusal& refusal, model::UsageRecord& record) const {
  if (refusal.no_hub) {
    return Unavailable("limits_unavailable", "This node cannot reach a node that counts the limits of this API key.");
  }
  if (refusal.crowded) {
    return Unavailable("limits_unavailable", "This node counts the limits of too many people to add another one.");
  }
  record.limited = LimitedBy(refusal);
  record.rule = model::RuleOfLimit(*refusal.limit, refusal.session);
  const charges::RefusalText text = charges::TextOf(refusal);
  return {{429, text.code, environment_.arena->Copy(text.message), ""},
          model::Outcome::kRateLimited,
          environment_.arena->Copy(text.lines)};
}

Rejected Admission::Foresee(Reservation& reservation, model::UsageRecord& record) const {
  charges::Charges& charges = *environment_.charges;
  const charges::Refusal refusal = charges.ready() ? charges.Foresee(reservation.hold()) : charges::Refusal();
  if (refusal.limit == nullptr) {
    reservation.Cancel();
    return std::nullopt;
  }

  // A real request keeps its hold, for the headers that report its limits.
  const Rejection rejection = OverLimit(refusal, record);
  if (environment_.trial == nullptr) {
    charges.NoteRejection(refusal);
  } else {
    reservation.Cancel();
  }
  return rejection;
}

// Whether the key may use a model that is known to cost nothing.
bool Admission::HasFreeModel() const {
  const auto own_machine = [this](const model::Provider& provider) {
    return (provider.self_hosted() || provider.hosting == model::Hosting::kUndecided) &&
           policy::ProviderAllowed(key(), catalog(), provider.name);
  };
  const auto free = [this](const model::Model& listed) {
    const model::Provider& provider = catalog().providers[listed.provider_index];
    const model::Price* price =
        model::PriceOf(catalog(), listed.facts.get(), provider.name, listed.id, environment_.unix_us / 1'000'000);
    return price != nullptr && model::IsZero(*price) && !provider.client_credential &&
           policy::ProviderAllowed(key(), catalog(), provider.name);
  };
  return std::any_of(catalog().providers.begin(), catalog().providers.end(), own_machine) ||
         std::any_of(catalog().models.begin(), catalog().models.end(), free) ||
         std::ranges::any_of(catalog().prices, [](const auto& stored) { return model::IsZero(stored.second.back()); });
}

Rejected Admission::PrecheckEarly(routes::Metering metering, Reservation& reservation,
                                  model::UsageRecord& record) const {
  const bool costs = metering != routes::Metering::kFree;
  const bool budgets =
      costs && !client_credential_ &&
      (environment_.steps == nullptr || !environment_.steps->MayDisableBudgets(key().user_path, *snapshot_));
  if (!reservation.Open(*environment_.charges, *snapshot_, key(), budgets, PersonOf(record))) {
    return std::nullopt;
  }
  charges::Hold& hold = reservation.hold();
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    const model::CountedLimit& limit = *hold.limits[i];
    bool takes = costs || limit.unit != model::LimitUnit::kTokens;
    if (limit.unit == model::LimitUnit::kMicroUsd) {
      takes = environment_.charges->Left(limit) == 0 && !HasFreeModel();
    }
    hold.bookings[i].units = takes && limit.model_budget().empty() ? 1 : 0;
  }
  return Foresee(reservation, record);
}

Rejected Admission::Precheck(const Demand& demand, Reservation& reservation, model::UsageRecord& record) const {
  Trial* const trial = environment_.trial;
  if (trial != nullptr) [[unlikely]] {
    trial->with_budgets = demand.budgets;
  }

  for (Demand rest = demand; Estimate(rest, reservation, record); reservation.Cancel()) {
    charges::Hold& hold = reservation.hold();
    if (trial != nullptr && trial->reached_reserve) [[unlikely]] {
      MoveBudgetsFirst(hold);
    }
    if (LacksSession(hold)) [[unlikely]] {
      return SessionRequired(hold, *environment_.arena, record);
    }
    const bool may_drop = rest.route != nullptr && rest.route->count > 1 && environment_.charges->ready();
    const model::CountedLimit* const spent = may_drop ? environment_.charges->Foresee(hold).limit : nullptr;
    if (spent == nullptr || !DropTargets(rest, *spent)) {
      return Foresee(reservation, record);
    }
  }
  return std::nullopt;
}

Rejected Admission::Reserve(const Demand& demand, Reservation& reservation, model::UsageRecord& record) const {
  if (environment_.trial != nullptr) [[unlikely]] {
    return ReserveInTrial(demand, reservation, record);
  }
  if (!reservation.held() && !Estimate(demand, reservation, record)) {
    return std::nullopt;
  }
  if (LacksSession(reservation.hold())) [[unlikely]] {
    return SessionRequired(reservation.hold(), *environment_.arena, record);
  }
  const charges::Refusal refusal = reservation.Take(environment_.now);
  if (refusal.limit == nullptr && demand.whole_nano_usd.value_or(0) > 0) [[unlikely]] {
    if (const model::CountedLimit* const taken = TakenByNewerJobs(environment_, reservation.hold())) {
      const Rejection rejection =
          OverLimit({.limit = taken, .retry_after = Duration::Seconds(1), .held = true}, record);
      reservation.Cancel();
      return rejection;
    }
  }
  if (refusal.limit == nullptr ||
      (refusal.unconfirmed && environment_.charges->MayPark(reservation.hold(), environment_.now))) {
    return std::nullopt;
  }
  if (Demand rest = demand; !refusal.no_hub && !refusal.crowded && DropTargets(rest, *refusal.limit)) {
    reservation.Cancel();
    return Reserve(rest, reservation, record);
  }
  if (refusal.held && environment_.charges->MayPark(reservation.hold(), environment_.now)) {
    return std::nullopt;
  }
  return OverLimit(refusal, record);
}

void Admission::Spend(const model::UsageRecord& record, bool budgets) const {
  environment_.charges->Spend(*snapshot_, key(), budgets,
                              {record.tokens.input + record.tokens.output, record.cost_nano_usd}, PersonOf(record));
}

Rejected Admission::ReadLimits(Reservation& reservation, const model::UsageRecord& record) const {
  const bool counts = environment_.charges != nullptr && has_limits() && environment_.trial == nullptr;
  if (!reservation.held() &&
      (!counts || !reservation.Open(*environment_.charges, *snapshot_, key(), /*budgets=*/true, PersonOf(record)))) {
    return std::nullopt;
  }
  // No limit rejects a request that books nothing.
  if (reservation.Take(environment_.now).limit != nullptr && !reservation.awaits_hub()) {
    return Unavailable("limits_unavailable", "This node does not know what is left of the limits. Try again.");
  }
  return std::nullopt;
}

// The name that the caller used is no longer known once the response has begun. So if the key may use the model only
// through an alias, the request ends only when the model is denied.
bool Admission::StillAllowed(const model::AuthKey& latest_key, const model::Catalog& latest,
                             const policy::Target& target) const {
  if (!policy::ProviderAllowed(latest_key, latest, target.provider) ||
      policy::ModelDenied(latest_key, latest, target)) {
    return false;
  }
  if (target.model.empty()) {
    return true;
  }
  const bool by_alias = !policy::ModelAllowed(key(), catalog(), target);
  return (by_alias || policy::ModelAllowed(latest_key, latest, target)) &&
         policy::OverridesAllow(latest, latest_key.user_path, target);
}

Rejected Admission::Recheck(const model::Snapshot& latest, const policy::Target* target) const {
  if (const Rejected rejected = CheckPerson(latest, sign_in_, key().user_path)) {
    return Rejection{rejected->error, model::Outcome::kCancelled, rejected->headers};
  }
  const uint8_t shard = key_hash()[0];
  if (latest.catalog == snapshot_->catalog && latest.key_shards[shard] == snapshot_->key_shards[shard]) {
    return std::nullopt;  // most changes concern other keys
  }
  if (const Rejected rejected = CheckKey(&latest, key_hash(), environment_.unix_us)) {
    return Rejection{rejected->error, model::Outcome::kCancelled};
  }
  const model::AuthKey& latest_key = *latest.FindKey(key_hash())->key;
  if (target == nullptr || latest.catalog == nullptr || StillAllowed(latest_key, *latest.catalog, *target)) {
    return std::nullopt;
  }
  const std::string_view why = policy::WhyNot(latest_key, *latest.catalog, *target);
  const std::string_view message = environment_.arena->Join({"This API key may no longer use this model: ", why, "."});
  return Rejection{{403, "model_not_allowed", message, "model"}, model::Outcome::kCancelled};
}

}  // namespace aurora::admission
