#include "dataplane/objects/isolation/object_access.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/http/operations/headers.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/objects/billing/delete_filter.h"
#include "dataplane/objects/billing/results_filter.h"
#include "dataplane/objects/billing/status_filter.h"
#include "dataplane/objects/isolation/list_filter.h"
#include "dataplane/objects/isolation/prefilter.h"
#include "dataplane/objects/isolation/references.h"
#include "dataplane/objects/isolation/seal_filter.h"
#include "dataplane/objects/isolation/sealed_id.h"
#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/objects/registry/object_json.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::objects {
namespace {

using routes::Objects;
using scan::Contains;
using Rejected = std::optional<llm::ApiError>;

template <class Test>
bool AnyProvider(const model::Catalog& catalog, const routing::Route& route, Test test) {
  return std::any_of(route.candidates.begin(), route.candidates.begin() + route.count,
                     [&](const routing::Candidate& one) { return test(catalog.providers[one.provider]); });
}

bool DeniesUnowned(const model::Provider& provider) {
  return provider.deny_unowned_objects;
}

Tenant TenantOf(const Registry& registry, const Call& call) {
  return Tenant::Of(registry, call.key, call.person);
}

// Whether what the request creates must be kept from others.
bool NeedsOwner(const Registry& registry, const Call& call) {
  return registry.has_teams() || !call.person.empty();
}

bool InPath(const Call& call) {
  const Objects objects = call.rules.objects;
  return objects == Objects::kInPathOrBody || objects == Objects::kUnknown || objects == Objects::kCreates;
}

// A request whose model selects the provider has no path of its own, and the usual ones need no row.
operations::Match OperationOf(const Call& call, const model::Provider& provider) {
  if (!InPath(call)) {
    return {};
  }
  const std::string of_route = std::string(call.rules.path).append(call.rules.suffix);
  return operations::Find(provider.type, call.method, call.path.empty() ? of_route : call.path);
}

// A provider's list of models has the tuned ones of all teams.
bool ReadsModels(const Call& call, const operations::Match& operation) {
  const bool in_other_spelling = operation.known() && !operation.segments.empty() && operation.segments[0] == "models";
  return call.method == http::Method::kGet && (call.rules.endpoint == model::Endpoint::kModels || in_other_spelling);
}

// Some servers accept JSON in UTF-16 and UTF-32.
bool IsWideText(std::string_view body) {
  constexpr std::string_view kFiller("\0\xff\xfe \t\r\n", 7);
  const size_t brace =
      body.substr(0, 4).find('\0') == std::string_view::npos ? body.size() : body.find_first_not_of(kFiller);
  const size_t quote =
      brace < body.size() && body[brace] == '{' ? body.find_first_not_of(kFiller, brace + 1) : body.size();
  return quote < body.size() && body[quote] == '"';
}

// Whether JSON may have this name. Any of its letters can be written as an escape.
bool MayName(std::string_view json, std::string_view quoted) {
  return Contains(json, quoted) || llm::HasEscapedLetter(json);
}

// Calls `take` with the name and the value of each header line.
template <class Take>
void ForEachHeader(std::string_view headers, Take take) {
  for (; !headers.empty(); headers.remove_prefix(std::min(headers.find('\n'), headers.size() - 1) + 1)) {
    const std::string_view line = headers.substr(0, headers.find('\r'));
    const size_t colon = line.find(':');
    take(line.substr(0, colon), line.substr(std::min(colon + 2, line.size())));
  }
}

bool HasRange(std::string_view headers) {
  bool found = false;
  ForEachHeader(headers, [&found](std::string_view name, std::string_view /*value*/) {
    found = found || http::EqualsIgnoreCase(name, "range");
  });
  return found;
}

// Notes the objects that a request names beside its body and its target.
void ReadHeadersAndSegments(const Call& call, const operations::Match& operation, References& named) {
  ForEachHeader(call.headers, [&named](std::string_view name, std::string_view value) {
    if (operations::NamesObject(name)) {
      named.ReadId(value);
    }
  });
  for (size_t at = 1; !operation.known() && at < operation.segments.size(); ++at) {
    named.ReadIfRecorded(operation.segments[at]);
  }

  // The name of a tuned model has colons, or is a word that its client has chosen.
  const std::span<const std::string> segments = operation.segments;
  if (ReadsModels(call, operation)) {
    named.ReadIfRecorded(call.path);
  } else if (segments.size() > 1 && segments[0] == "tunedModels") {
    named.ReadIfRecorded(segments[1]);
  }
}

// For a known operation that writes. Those that need provider_admin are left to that permission.
bool ChangesItsObject(const operations::Match& operation) {
  const bool leaves_object = operation.Has(operations::kCreates) || operation.Has(operations::kOnlyUses);
  const bool needs_admin = operation.Has(operations::kWholeAccount) || operation.Has(operations::kIssuesCredential);
  return !leaves_object && !needs_admin;
}

// Returns the id of the object that the request changes or deletes. "": it only reads or uses objects.
std::string_view ChangedId(const Call& call, const operations::Match& operation, const Location& at) {
  using enum http::Method;
  if (call.method == kGet || call.method == kHead || call.method == kOptions) {
    return {};
  }
  if (operation.known()) {
    return ChangesItsObject(operation) ? std::string_view(at.id) : std::string_view();
  }

  // A known collection may follow a prefix of its provider. A word in place of the id may be a collection within it.
  const bool names_object = at.collection != nullptr && (at.below.empty() || !operations::IsWord(at.id));
  if (names_object && call.method == kPost) {
    const std::string path = std::string(at.collection->name) + "/" + at.id + "/" + at.below;
    const operations::Match without_prefix = operations::Find(provider::Type::kOpenAi, kPost, path);
    return without_prefix.known() && ChangesItsObject(without_prefix) ? std::string_view(at.id) : std::string_view();
  }

  // An unknown POST may only use its object, and a PUT may create it.
  if (call.method == kPost || call.method == kPut) {
    return {};
  }
  if (names_object) {
    return at.id;
  }
  const auto has_digit = [](std::string_view segment) { return std::ranges::any_of(segment, absl::ascii_isdigit); };
  const auto id = std::ranges::find_if(operation.segments, has_digit);
  return id == operation.segments.end() ? std::string_view() : std::string_view(*id);
}

// Whether the object has an owner that the tenant stands for.
bool IsOwn(const Registry& registry, const Tenant& tenant, const References& named, std::string_view id) {
  const auto is_sealed = [id](const auto& entry) { return entry.second.text == id; };
  const auto may_use = [&tenant](const ObjectPtr& object) { return tenant.MayUse(*object); };
  return id.starts_with(dialect::kOwnResponse) || std::ranges::any_of(named.sealed(), is_sealed) ||
         std::ranges::any_of(registry.Find(id), may_use) ||
         std::ranges::any_of(registry.Find(BatchOfFile(id)), may_use);
}

Rejected CheckPermission(const Tenant& tenant, const operations::Match& operation) {
  if (tenant.MayAdministerAccount()) {
    return std::nullopt;
  }
  if (operation.Has(operations::kWholeAccount)) {
    return llm::ApiError{403, "provider_admin_required",
                         "This path administers the provider's account, which teams share. The API key needs the "
                         "permission provider_admin for it.",
                         ""};
  }
  if (operation.Has(operations::kIssuesCredential)) {
    return llm::ApiError{403, "provider_admin_required",
                         "This path issues a credential of the provider, whose use would bypass this gateway. The API "
                         "key needs the permission provider_admin for it.",
                         ""};
  }
  return std::nullopt;
}

// An evaluation can select its input from all responses and chat completions that the account has stored.
bool EvaluatesAccount(const Call& call, const Location& at) {
  if (!at.in("evals") || at.below != "runs" || call.method != http::Method::kPost) {
    return false;
  }
  dialect::JsonTree tree;
  bool all_files = tree.Parse(call.body) && !llm::HasEscapedLetter(call.body);
  for (const dialect::Json data : tree.root()) {
    for (const dialect::Json source : data.name() == "data_source" ? data : dialect::Json()) {
      for (const dialect::Json member : source.name() == "source" ? source : dialect::Json()) {
        all_files = all_files && (member.name() != "type" || member.text().starts_with("file_"));
      }
    }
  }
  return !all_files;
}

// Keeps the targets at which the key may use all that the request names. If none is left, it returns an id that is the
// reason, and otherwise "".
std::string_view Narrow(const References& named, const model::Catalog& catalog, routing::Route& route) {
  std::string_view forbidden;
  uint32_t kept = 0;
  for (uint32_t i = 0; i < route.count; ++i) {
    if (const std::string_view id = named.Forbidden(catalog.providers[route.candidates[i].provider]); id.empty()) {
      route.candidates[kept++] = route.candidates[i];
    } else {
      forbidden = id;
    }
  }
  if (kept == 0 || route.RoleAt(0) != model::TargetRole::kRegular) {
    return forbidden;
  }
  route.count = kept;
  return {};
}

// The error is the same for an object of another team, so that it does not reveal which ids exist.
llm::ApiError NoObjectToChange(std::string_view id, memory::Arena& arena) {
  llm::ApiError error = NoSuchObject(id, arena);
  error.message = arena.Join({"There is no stored object '", id.substr(0, 128),
                              "' that this API key may change or delete. If it was created outside this gateway, an "
                              "administrator can assign it to a team with `aurora-ctl objects assign`."});
  return error;
}

// `changed`: the id of the object that the request changes or deletes, if any.
Rejected CheckReferences(const model::Catalog& catalog, std::string_view changed, const References& named,
                         routing::Route& route, memory::Arena& arena) {
  const std::string_view id = Narrow(named, catalog, route);
  if (id.empty()) {
    return std::nullopt;
  }
  return id == changed ? NoObjectToChange(id, arena) : NoSuchObject(id, arena);
}

// Rejects a request that could reach the objects of others without naming them in a way that can be read.
Rejected CheckIsolable(const Tenant& tenant, const Call& call, const Location& at) {
  if (IsWideText(call.body)) {
    return llm::ApiError{400, "invalid_json", "The body is UTF-16 or UTF-32, and must be UTF-8.", ""};
  }
  if (!tenant.MayAdministerAccount() && EvaluatesAccount(call, at)) {
    return llm::ApiError{403, "provider_admin_required",
                         "This evaluation reads stored responses of the provider's whole account. The API key "
                         "needs the permission provider_admin for it, or a file as its source.",
                         ""};
  }
  return std::nullopt;
}

bool StartsBatch(const Call& call, const Location& at) {
  return call.method == http::Method::kPost && at.in("batches") && at.id.empty();
}

// Gives each response one of the filters for stored objects.
class ObjectStep final : public steps::RequestFilter {
 public:
  using Make = std::function<std::unique_ptr<steps::ResponseFilter>(int status)>;
  explicit ObjectStep(Make make) : make_(std::move(make)) {}

  bool sees_request() const override { return ledger != nullptr; }
  steps::Verdict OnRequest(const steps::Request& /*request*/, steps::Work& work) override {
    return AskToRecord(*ledger, {}, work);
  }
  steps::Verdict OnReply(int status, std::string_view /*body*/, steps::Work& work) override {
    return AfterRecording(status, required, work);
  }
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int status) const override { return make_(status); }
  void AppendCacheKey(std::string& key) const override { key += cache_key; }

  Ledger* ledger = nullptr;  // if set, it must be able to record owners before the request is sent
  bool required = false;     // see RecordFilter::Task
  std::string cache_key;

 private:
  const Make make_;
};

// Returns the batch whose results are downloaded under `id`, unless it is billed.
ObjectPtr UnbilledBatchOf(const Registry& registry, const model::Provider& provider, std::string_view id) {
  ObjectPtr batch = registry.Find(provider.name, id);
  if (batch == nullptr) {  // The file is recorded only when the status of its batch is read.
    batch = registry.Find(provider.name, BatchOfFile(id));
  }
  if (batch != nullptr && !batch->results_of.empty()) {
    batch = registry.Find(batch->provider, batch->results_of);
  }
  return batch != nullptr && batch->job != nullptr && !batch->job->billed ? batch : nullptr;
}

}  // namespace

bool MayConcernObjects(const Registry& registry, const model::Catalog& catalog, const routing::Route& route,
                       const Call& call) {
  const Objects objects = call.rules.objects;
  if (objects == Objects::kNone || InPath(call)) {
    return objects != Objects::kNone || (call.rules.endpoint == model::Endpoint::kModels && registry.has_teams());
  }
  const bool is_restricted = TenantOf(registry, call).is_restricted;
  if (is_restricted && (!registry.empty() || AnyProvider(catalog, route, DeniesUnowned))) {
    return true;
  }
  if (objects == Objects::kToolsCreate && call.has_thread) {
    return true;
  }
  if (objects == Objects::kStoresByDefault) {
    return NeedsOwner(registry, call) || MayName(call.abridged, "\"background\"") || Contains(call.abridged, kSealMark);
  }
  if (objects == Objects::kInBody) {
    return !registry.keys().empty() && Contains(call.abridged, kSealMark);
  }
  return NeedsOwner(registry, call) &&
         MayName(call.abridged, objects == Objects::kStoresOnRequest ? "\"store\"" : "\"code_execution");
}

bool NeedsSearch(const Registry& registry, const model::Catalog& catalog, const routing::Route& route,
                 const Call& call) {
  if (call.needs_search.has_value()) {
    return *call.needs_search;
  }
  const bool may_name_agent = call.rules.endpoint == model::Endpoint::kInteractions && registry.has_short_ids();
  return call.form || InPath(call) || may_name_agent ||
         (call.has_thread && AnyProvider(catalog, route, DeniesUnowned)) ||
         MayNameObjects(registry, call.body, call.middles, AnyProvider(catalog, route, DeniesUnowned));
}

Rejected ObjectAccess::Check(const Registry& registry, const model::Catalog& catalog, const Call& call,
                             routing::Route& route, Unsealed& unsealed, memory::Arena& arena) {
  operations::Match operation = OperationOf(call, catalog.providers[route.candidates[0].provider]);
  const bool shares_account =
      AnyProvider(catalog, route, [](const model::Provider& one) { return !one.client_credential; });
  const Tenant tenant = TenantOf(registry, call);
  if (Rejected rejected = shares_account ? CheckPermission(tenant, operation) : std::nullopt) {
    return rejected;
  }

  const bool shares_objects =
      !AnyProvider(catalog, route, [](const model::Provider& one) { return !one.share_objects; });
  isolates_ = !shares_objects && NeedsOwner(registry, call);
  restricts_ = isolates_ || (!shares_objects && registry.has_personal_objects());
  record_.location = Locate(operation);
  if (Rejected rejected = restricts_ ? CheckIsolable(tenant, call, record_.location) : std::nullopt) {
    return rejected;
  }

  References named(registry, tenant);
  std::ranges::for_each(call.models, [&named](const std::string& model) { named.AllowModel(model); });
  if (restricts_) {
    ReadHeadersAndSegments(call, operation, named);
  }
  if (InPath(call) || call.rules.endpoint == model::Endpoint::kInteractions) {
    named.ExpectChosenNames();
  }
  unsealed.target = named.ReadTarget(call.target, record_.location.id);
  if (NeedsSearch(registry, catalog, route, call) && (restricts_ || Contains(call.body, kSealMark))) {
    unsealed.body = named.ReadBody(call.body, call.form);
  }
  if (StartsBatch(call, record_.location)) {
    named.ReadModelsOfFiles();
  }
  if (named.too_many()) {
    return llm::ApiError{400, "too_many_objects", "A request can name at most 20000 stored items.", ""};
  }

  const bool may_change_all = !restricts_ || tenant.KeepsUnowned() || !InPath(call);
  const std::string_view changed = may_change_all ? std::string_view() : ChangedId(call, operation, record_.location);
  if (!changed.empty() && !IsOwn(registry, tenant, named, changed)) {
    named.ChangeUnowned(changed);
  }
  if (Rejected rejected = CheckReferences(catalog, changed, named, route, arena)) {
    return rejected;
  }

  checked_.route = route;
  checked_.models = call.models;
  checked_.form = call.form;
  for (const auto& [id, sealed] : named.sealed()) {
    checked_.known_ids.emplace(id, sealed.text);
    if (sealed.text == record_.location.id) {
      record_.location.id = id;
      seal_for_ = sealed.owner;
    }
  }

  PlanResponse(registry, call, std::move(operation), catalog.providers[route.candidates[0].provider], named);
  if (results_of_ != nullptr && HasRange(call.headers)) {
    return llm::ApiError{400, "unsupported_operation",
                         "The results of a batch must be read without Range until its usage is counted.", ""};
  }
  return std::nullopt;
}

void ObjectAccess::PlanResponse(const Registry& registry, const Call& call, operations::Match operation,
                                const model::Provider& provider, const References& named) {
  const bool lists_models = restricts_ && ReadsModels(call, operation);
  if (InPath(call)) {
    PlanCollection(registry, call, operation, provider);
    PlanUnknown(call, std::move(operation));
    PlanJob(registry, call, provider);
  } else {
    record_.named_containers = named.containers();
    PlanGeneration(registry, call, named.runs_code());
  }
  lists_ = lists_ || lists_models;
}

void ObjectAccess::PlanCollection(const Registry& registry, const Call& call, const operations::Match& operation,
                                  const model::Provider& provider) {
  const Location& at = record_.location;
  if (at.collection == nullptr) {
    return;
  }
  const bool posts_to_collection = call.method == http::Method::kPost && at.id.empty();
  const bool creates = operation.known() ? operation.Has(operations::kCreates) : posts_to_collection;
  const bool has_rows = at.collection->ownership == Ownership::kRow;
  const bool download = at.below == "content" || at.below == "results" || at.below == "download";
  if ((creates || posts_to_collection) && !has_rows && isolates_) {
    seal_for_ = TenantOf(registry, call).AsOwner();
  }
  record_.creates = creates && has_rows;
  if (record_.creates) {
    record_.ids = NewIds(call.target, call.body);
    record_.tunes = operation.Name() == model::kTuningOperation;
  }
  record_.prepares = record_.creates || (seal_for_.has_value() && registry.keys().empty());
  record_.deletes = call.method == http::Method::kDelete && !at.id.empty() && at.below.empty();
  record_.reads = at.collection->makes_files && !download;
  const bool may_list = at.id.empty() && (!operation.known() || call.method == http::Method::kGet);
  lists_ = may_list && restricts_;
  listed_ = lists_ ? at.collection : nullptr;
  const bool has_jobs = at.in("batches") || at.in("responses") || at.in("interactions") || at.in("jobs");
  reads_status_ = has_jobs && !download && at.below != "input_items";
  const ObjectPtr subject = registry.Find(provider.name, at.id);
  job_model_ = subject != nullptr && subject->job != nullptr && !subject->job->tuning ? subject->job->model : "";
  results_of_ = download ? UnbilledBatchOf(registry, provider, at.id) : nullptr;
}

// Covers what PlanCollection has left of an unknown operation.
void ObjectAccess::PlanUnknown(const Call& call, operations::Match operation) {
  if (operation.known() || !restricts_ || lists_ || record_.creates || record_.deletes || seal_for_.has_value()) {
    return;
  }
  const bool deletes = call.method == http::Method::kDelete;
  lists_ = !deletes;
  if (deletes || operation.unmetered()) {
    unknown_ = {.deletes = deletes, .segments = std::move(operation.segments), .ids = NewIds(call.target, call.body)};
  }
}

void ObjectAccess::PlanJob(const Registry& registry, const Call& call, const model::Provider& provider) {
  const Location& at = record_.location;
  if (record_.deletes) {
    ObjectPtr job = registry.Find(provider.name, at.id);
    if (at.in("files")) {
      job = job == nullptr ? registry.Find(provider.name, BatchOfFile(at.id))
                           : registry.Find(job->provider, job->results_of);
    }
    deleted_job_ = job != nullptr && IsPolled(*job) ? job : nullptr;
  }

  // Through /p/, a path with a prefix of its provider is no known route.
  const bool generates = call.method == http::Method::kPost && (at.in("responses") || at.in("interactions"));
  if (generates && at.id.empty() && MayName(call.abridged, "\"background\"")) {
    record_.background = llm::FindMember(call.body, "background") == "true";
    record_.prepares = record_.prepares || record_.background;
  }
}

void ObjectAccess::PlanGeneration(const Registry& registry, const Call& call, bool runs_code) {
  const Objects objects = call.rules.objects;
  const bool by_default = objects == Objects::kStoresByDefault;
  bool stored = by_default || (objects == Objects::kToolsCreate && call.has_thread);
  if (by_default || objects == Objects::kStoresOnRequest) {
    const auto member = [&call](const std::string& name) {
      return Contains(call.abridged, '"' + name + '"') ? llm::FindMember(call.body, name) : std::string_view();
    };
    record_.background = reads_status_ = by_default && member("background") == "true";
    stored = record_.background || (by_default ? member("store") != "false" : member("store") == "true");
  }
  if (stored && isolates_) {
    seal_for_ = TenantOf(registry, call).AsOwner();
  }
  if (call.rules.endpoint == model::Endpoint::kInteractions) {
    runs_code = MayName(call.abridged, "\"environment\"") || MayName(call.abridged, "\"agent\"");
  }
  record_.runs_code = runs_code && isolates_ && (by_default || objects == Objects::kToolsCreate);
  record_.prepares = record_.background || record_.runs_code || (seal_for_.has_value() && registry.keys().empty());
}

void ObjectAccess::AddFilters(Scope scope, steps::StepList& filters) {
  scope.target = &target_;
  if (deleted_job_ != nullptr) {
    filters.Add<DeleteFilter>(scope.ledger, deleted_job_);
  }
  if (restricts_ && filters.features.rules != nullptr) {
    filters.Add<RecheckFilter>(scope, checked_, filters);
  }
  // A response passes them from the last to the first.
  if (seal_for_.has_value()) {
    filters
        .Add<ObjectStep>(
            [this, scope](int) { return std::make_unique<SealFilter>(scope, *seal_for_, checked_.known_ids); })
        .cache_key.append("owner ")
        .append(*seal_for_)
        .push_back('\0');
  }
  if (results_of_ != nullptr) {
    filters.Add<ObjectStep>([this, scope](int status) {
      return status == 200 ? std::make_unique<ResultsFilter>(scope, results_of_) : nullptr;
    });
  } else if (reads_status_) {
    filters.Add<ObjectStep>(
        [this, scope](int) { return std::make_unique<StatusFilter>(scope, record_.background, record_.location.id); });
  }
  record_.required = isolates_ || scope.latest->counts;
  if (record_.prepares || record_.deletes || record_.reads) {
    ObjectStep& step = filters.Add<ObjectStep>([this, scope, &filters](int status) {
      RecordFilter::Task task = record_;
      for (const auto& filter : filters.filters) {
        filter->AppendFileChecks(task.checked_by);
      }
      return status < 300 ? std::make_unique<RecordFilter>(scope, std::move(task)) : nullptr;
    });
    step.ledger = record_.prepares ? &scope.ledger : nullptr;
    step.required = record_.required;
  }
  if (unknown_.has_value()) {
    filters.Add<ObjectStep>([this, scope](int status) {
      return status < 300 ? std::make_unique<UnknownFilter>(scope, *unknown_) : nullptr;
    });
  }
  if (lists_) {
    filters.Add<ObjectStep>([this, scope](int) { return std::make_unique<ListFilter>(scope, sent_, listed_); });
  }
}

}  // namespace aurora::objects
