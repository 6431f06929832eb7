// Admission: a caller with its policy, and the checks of what it may do. Every request has one, on the node that
// receives it and on the node that serves it. It sees values and no HTTP messages, so any transport can use it.
// Authenticate needs only the headers. Admit (admit.h) then puts the checks of targets and models in their order, and
// Reserve charges the limits.
// Thread: one loop. Pure. Errors: a Rejection that names the rule.
// Always: all checks use the snapshot that was current at Authenticate; Recheck applies a later one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "dataplane/base/memory/owner.h"
#include "dataplane/filter/step_list.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/proxy/admission/caller.h"
#include "dataplane/proxy/admission/environment.h"
#include "dataplane/proxy/admission/other_models.h"
#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/proxy/admission/reservation.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"
#include "shared/crypto/sha256.h"
#include "shared/http/message.h"
#include "shared/signin/sign_out.h"

namespace aurora::policy {
class JwtReader;
struct ClientSecret;
}  // namespace aurora::policy

namespace aurora::admission {

// Returns memory::Owner::key.
inline uint16_t ShareOf(const model::SecretHash& key) {
  return static_cast<uint16_t>(uint32_t{key[2]} << 8U | key[3]);
}

// A request whose model selects the provider.
struct ModelCall {
  std::string_view model;  // "": the provider's default. RouteByModel corrects a name that is in the wrong case.
  const routes::RouteInfo* route = nullptr;
  std::string_view conversation;  // the JSON body, if it is a turn of a conversation
  model::Dialect dialect = model::Dialect::kOpenAi;
  bool stream = false;
  int64_t input_tokens = 0;          // estimated; only needed if Catalog::has_size_rules
  routing::Expansion expanded = {};  // set by RouteByModel; it must be kept as long as the route
};

// A request that concerns stored objects, and names models.
struct AccountCall {
  const routes::RouteInfo& route;
  model::Dialect dialect;
  const model::UsageRecord& record;
  bool names_object = false;
  std::string_view holder = {};  // the provider that is recorded as storing that object
};

struct AccountTarget {
  uint32_t provider = 0;
  AccountModel model;
};

// llm::ConversationOf, with the person and the session of the request.
uint64_t ConversationOf(std::string_view body, const model::AuthKey& key, const model::UsageRecord& record);

// The models that a request names although they do not select its provider.
struct NamedModels {
  std::string_view in_path;
  std::string_view in_body;
  bool readable = true;              // false: the request may name another one
  bool required = true;              // false: it runs no model unless it names one
  std::string_view as_written = {};  // `in_body` with Google's path, which may be a part of the name

  std::string_view first() const { return in_path.empty() ? in_body : in_path; }
};

// What a request is expected to cost.
struct Demand {
  routing::Candidate target;
  std::string_view model;     // the name that the caller used
  uint64_t prompt_bytes = 0;  // with media counted as the text that costs the same
  routes::Metering metering = routes::Metering::kFree;
  bool budgets = true;           // false: the workflow switches them off
  std::string_view server = {};  // who serves it, if that is no `target`
  bool running = true;           // false: it belongs to a session, which counts as the running request
  // All targets that may serve it, from which Reserve removes those whose model budget is spent. Null: only `target`.
  routing::Route* route = nullptr;
  uint32_t output_max = 0;  // the client's limit in tokens; 0: it set none
  // The estimate of a job, or the cost of an operation without usage. Budgets must have room for all of it.
  std::optional<int64_t> whole_nano_usd = {};
  // What its guardrails call, at its cost even if it is free itself.
  std::vector<steps::StepSource::BilledModel> guardrail_models = {};
};

// The demand of a call at an MCP server. It is free unless a price is stored for `record.model`, which is its tool.
Demand DemandOfToolCall(const model::Catalog& catalog, std::string_view server, const model::UsageRecord& record,
                        bool budgets);

// Checks a key that was valid earlier against a snapshot, which may be null.
Rejected CheckKey(const model::Snapshot* snapshot, const model::SecretHash& hash, int64_t unix_us);
// Checks that the session has not ended, and that its person is not blocked from a key of this path.
Rejected CheckPerson(const model::Snapshot& snapshot, const signin::Session& session, std::string_view key_path);

// What happens to a target without a price. Once a workflow has begun, the targets must keep their positions.
enum class Unpriced : uint8_t { kRemove, kReject };

class Admission {
 public:
  explicit Admission(const Environment& environment) : environment_(environment) {}

  // `jwt` is null if only API keys are accepted. All other methods require that this one succeeded.
  Rejected Authenticate(std::string_view credential, crypto::Sha256& sha256, policy::JwtReader* jwt, Caller& caller);
  // The same for a credential that may also be a Realtime client secret, whose content `secret` then gets.
  Rejected AuthenticateSocket(std::string_view credential, crypto::Sha256& sha256, policy::JwtReader* jwt,
                              Caller& caller, policy::ClientSecret& secret);
  // The same for a token that this gateway has issued in the name of a key. Null: it is invalid or has expired.
  Rejected AuthenticateIssued(const policy::ClientSecret* secret, Caller& caller);
  // The same for a request that is only replayed, of whose secret only the hash is known.
  Rejected AuthenticateReplayed(const model::SecretHash& hash);
  // The same for a later part of a session, by the present policy. After a rejection the other methods use the
  // session's.
  Rejected Resume(const Admission& session);
  // `path`: of the person who was identified when a client secret was made.
  void ResumePerson(std::string_view path, model::UsageRecord& record);
  // Finds the person for whom the request is made, and makes record.user_path that person's, where it must stay.
  // `in_header`: the value of the key's person_header, if the request has it.
  Rejected IdentifyPerson(const Caller& caller, std::string_view in_header, model::UsageRecord& record);
  Rejected IdentifyPerson(const Caller& caller, std::span<const http::Header> headers, model::UsageRecord& record);
  // Whether the body's `user` must be passed to NamePerson, even an empty one.
  bool awaits_person() const { return person_ == Person::kPending; }
  Rejected NamePerson(std::string_view name, model::UsageRecord& record);
  // The first of EndUsersOf is the person, and a block of any of them rejects the request.
  Rejected NameEndUsers(std::span<const std::string> names, model::UsageRecord& record);
  charges::Person PersonOf(const model::UsageRecord& record) const {
    // A trial belongs to no session, so it has no record by which a session cap could count it.
    return {person_ == Person::kNamed ? record.user_path.view() : std::string_view(), awaits_person(),
            environment_.trial == nullptr ? &record : nullptr};
  }
  // The path of the person who has sent the request with a key of their own or by sign-in. "": there is none, or an
  // application has named the person.
  std::string_view PersonalPath(const model::UsageRecord& record) const {
    return is_personal_ ? record.user_path.view() : std::string_view();
  }
  // Sets record.session if a header names one.
  void IdentifySession(std::span<const http::Header> headers, model::UsageRecord& record) const;
  // The request has a token that should name a person and does not.
  bool lacks_claim() const { return person_ == Person::kUnclaimed; }
  // The caller names the provider of a request that has no model.
  Rejected PinProvider(std::string_view name);
  // The caller has sent a provider credential of its own. Otherwise providers with `client_credential` are skipped.
  void AllowClientCredential() { client_credential_ = true; }

  // One of these methods fills `route` with those that the key may use. `record` gets
  // the provider that a rejection concerns.
  Rejected RouteByModel(ModelCall& call, routing::Route& route, model::UsageRecord& record) const;
  Rejected RouteToProvider(std::string_view name, routing::Route& route, model::UsageRecord& record) const;
  // For objects that are stored at a provider. Only a request with an id may mean several providers. `holder`: the
  // one that is recorded as storing the object, and so is tried first.
  Rejected RouteToAccounts(model::Dialect dialect, bool has_id, routing::Route& route, model::UsageRecord& record,
                           std::string_view holder = {}) const;
  // May precede RouteToAccounts. It pins a provider at which the key may use all of `names`, and fills `models`. They
  // stay empty if the names do not tell the provider.
  Rejected ChooseAccount(const AccountCall& call, std::span<const std::string> names,
                         std::vector<AccountModel>& models);
  // Adds a further model of a request whose provider has been chosen.
  Rejected AddAccountModel(const AccountCall& call, uint32_t provider, const std::string& name,
                           std::vector<AccountModel>& models) const;
  // Pins the first provider of this type that the key may use, unless the caller has named one.
  void PreferType(model::ProviderType type);
  // Checks a model that is recorded for an object at `call.holder`, which the request will run again. `alias`: by which
  // the model was named, or "".
  Rejected AddRecordedModel(const AccountCall& call, const std::string& name, std::string_view alias,
                            std::vector<AccountModel>& models) const;
  // The catalog's spelling of a model, which rules and prices use. Providers may ignore case, as routing does.
  std::string_view ListedName(const model::Provider& provider, std::string_view model) const;
  // Must follow RouteToProvider and RouteToAccounts, because their routes do not depend on a model.
  Rejected CheckModels(const routing::Route& route, const NamedModels& models) const;

  // A body may name more models: fallbacks, the models of tools, the requests of a batch. If the key has model rules,
  // each one must be allowed at every provider of the route. `asked` has been checked.
  Rejected CheckOtherModels(const routing::Route& route, const JsonBody& body, std::string_view asked) const;

  // Whether CheckPrices can reject any request.
  bool needs_prices() const { return snapshot_->shared_limits != nullptr && snapshot_->shared_limits->reject_unpriced; }
  // For a request that can cost. Under a budget with reject_unpriced, it removes the targets at which the model, or
  // another one that the body names, has no price, and rejects the request if none is left.
  // `operation`: the name of the request's operation if its usage will be unknown, so that it needs a price itself.
  Rejected CheckPrices(routing::Route& route, const JsonBody& body, std::string_view asked,
                       const model::UsageRecord& record, Unpriced action = Unpriced::kRemove,
                       std::string_view operation = {}) const;

  // Whether CheckModelBudgets can reject any request.
  bool has_model_budgets() const {
    return snapshot_->shared_limits != nullptr && snapshot_->shared_limits->model_budgets;
  }
  // A request is billed to the model of its target. So it may not run another model that has a budget of its own.
  Rejected CheckModelBudgets(const routing::Route& route, const JsonBody& body, std::string_view asked,
                             const model::UsageRecord& record) const;

  // One request runs one workflow, so it may not also run a model that has other guardrails.
  Rejected CheckOtherWorkflows(const steps::Request& request, const JsonBody& body) const;
  // Then the workflow: adds its filters to `filters`, and switches off the features that it disables.
  void ApplyWorkflow(const steps::Request& request, steps::StepList& filters, model::UsageRecord& record) const;

  steps::StepSource::Workflow WorkflowOf(const steps::Request& request) const {
    return environment_.steps->WorkflowOf(request, *snapshot_);
  }

  // These two reject what Reserve would certainly reject now, to spare the request the work before it. They take
  // nothing. The early one needs no body. It leaves out budgets if a workflow or a free model may exempt the request.
  Rejected PrecheckEarly(routes::Metering metering, Reservation& reservation, model::UsageRecord& record) const;
  Rejected Precheck(const Demand& demand, Reservation& reservation, model::UsageRecord& record) const;
  // Last the limits. If the result is empty and `reservation` is held but not granted, other nodes have yet to confirm
  // their counts; call it again after kReserveAgain, or after Reservation::AwaitHub on a leaf. In a trial it only calls
  // Precheck.
  static constexpr Duration kReserveAgain = Duration::Millis(3);
  Rejected Reserve(const Demand& demand, Reservation& reservation, model::UsageRecord& record) const;

  // Charges what a provider has billed although no reservation was granted.
  void Spend(const model::UsageRecord& record, bool budgets) const;

  // Finds the limits of the caller and what is left of them, and takes nothing. If `reservation` awaits its hub
  // afterwards, call it again when the hub has responded.
  Rejected ReadLimits(Reservation& reservation, const model::UsageRecord& record) const;

  // Whether the key and the JWT of a running request are valid now, by the present policy.
  Rejected CheckCredential() const;
  // Applies a later policy to a running request. `target` is null before the first attempt.
  Rejected Recheck(const model::Snapshot& latest, const policy::Target* target) const;

  bool authenticated() const { return secret_ != nullptr; }
  const model::SecretHash& key_hash() const { return secret_->sha256; }
  memory::Owner owner() const {
    return authenticated() ? memory::Owner{ShareOf(key_hash()), person_share_} : memory::Owner();
  }
  // From this Unix time on, the caller's JWT is no longer valid.
  int64_t token_ends_ms() const { return token_ends_ms_; }
  const signin::Session& sign_in() const { return sign_in_; }
  const model::AuthKey& key() const { return *secret_->key; }
  const model::Catalog& catalog() const { return *snapshot_->catalog; }
  const std::shared_ptr<const model::Snapshot>& snapshot() const { return snapshot_; }
  bool has_limits() const { return snapshot_->counts; }

 private:
  enum class Person : uint8_t { kNone, kPending, kNamed, kUnclaimed };

  Rejected CheckReadiness() const;
  void SetPerson(std::string_view segment, model::UsageRecord& record);
  bool Estimate(const Demand& demand, Reservation& reservation, const model::UsageRecord& record) const;
  void EstimateModels(const Demand& demand, charges::Hold& hold, const model::UsageRecord& record) const;
  void EstimateGuardrails(const Demand& demand, charges::Hold& hold, const model::UsageRecord& record) const;
  bool DropTargets(Demand& demand, const model::CountedLimit& budget) const;
  bool HasFreeModel() const;
  Rejected ReserveInTrial(Demand demand, Reservation& reservation, model::UsageRecord& record) const;
  Rejected Foresee(Reservation& reservation, model::UsageRecord& record) const;
  Rejection OverLimit(const charges::Refusal& refusal, model::UsageRecord& record) const;
  Rejected CheckModel(const model::Provider& provider, std::string_view model) const;
  Rejected FindProviders(model::Dialect dialect, bool several, routing::Route& route,
                         std::string_view first = {}) const;
  bool AliasLeadsTo(const AccountCall& call, std::string_view alias, std::string_view model) const;
  std::string_view AllowedAliasOf(const AccountCall& call, std::string_view model) const;
  Rejected FindAccountTargets(const AccountCall& call, std::string_view name,
                              std::vector<AccountTarget>& targets) const;
  Rejected CheckProvider(const model::Provider& provider, model::UsageRecord& record) const;
  Rejected ObeyFallbackSwitch(const routing::Question& question, routing::Route& route) const;
  Rejected RouteWithoutModel(const ModelCall& call, routing::Route& route) const;
  Rejection RouteError(const ModelCall& call, const routing::Route& route, model::UsageRecord& record) const;
  Rejection ModelNotFound(std::string_view name, const model::Alias* alias) const;
  bool StillAllowed(const model::AuthKey& latest_key, const model::Catalog& latest, const policy::Target& target) const;

  const Environment& environment_;
  std::shared_ptr<const model::Snapshot> snapshot_;
  const model::KeySecret* secret_ = nullptr;  // points into snapshot_
  int64_t token_ends_ms_ = INT64_MAX;
  signin::Session sign_in_;
  uint32_t pinned_ = routing::kNoModel;  // index of a provider in the catalog
  uint16_t person_share_ = 0;            // memory::Owner::person
  Person person_ = Person::kNone;
  bool is_personal_ : 1 = false;  // see PersonalPath
  bool client_credential_ : 1 = false;
};

}  // namespace aurora::admission
