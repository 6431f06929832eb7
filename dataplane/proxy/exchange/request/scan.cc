// Reads from a complete request what routing and retries need to know.
#include "dataplane/base/scan/scan.h"

#include <algorithm>
#include <array>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/model_path.h"
#include "dataplane/base/types/person.h"
#include "dataplane/http/payload/form_parts.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/json_outline.h"
#include "dataplane/http/payload/multipart.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/http/roles/ties.h"
#include "dataplane/http/routes/request_rules.h"
#include "dataplane/objects/isolation/item_references.h"
#include "dataplane/objects/isolation/references.h"
#include "dataplane/proxy/admission/end_users.h"
#include "dataplane/proxy/exchange/request/agent.h"
#include "dataplane/proxy/exchange/request/client_request.h"
#include "dataplane/proxy/exchange/request/operation_rules.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/translate/translator/mixed_request.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// This runs on the loop, so only the start of a long body is read as JSON.
bool RefersToStoredObject(std::string_view body, std::string_view abridged) {
  return roles::NamesAccountObject(abridged) ||
         !objects::FindItemReferences(body.substr(0, objects::kInlineCheckBytesMax)).empty();
}

bool MayNameObject(http::Method method, std::string_view path) {
  const operations::Match operation = operations::Find(model::ProviderType::kOpenAi, method, path);
  return operation.known() ? operation.id_at < operation.segments.size() : operation.segments.size() > 1;
}

std::vector<llm::ByteRange> RangesIn(std::string_view body, std::span<const std::string_view> parts) {
  std::vector<llm::ByteRange> ranges(parts.size());
  std::ranges::transform(parts, ranges.begin(), [body](std::string_view part) {
    const auto begin = static_cast<uint32_t>(part.data() - body.data());
    return llm::ByteRange{begin, begin + static_cast<uint32_t>(part.size())};
  });
  return ranges;
}

}  // namespace

Rejected ClientRequest::Scan(model::UsageRecord& record) {
  if (multipart_) {
    return ScanForm(record);
  }
  llm::RequestScan scan;
  ScanJson(scan);
  if (scan.error != llm::ScanError::kNone) {
    return admission::ScanErrorOf(scan, body(), *context_.arena);
  }
  TakeScan(scan);
  record.stream = stream_;
  Rejected rejected = SaveModel(scan.model, record);
  context_.tools->json.Trim();
  return rejected;
}

void ClientRequest::ScanJson(llm::RequestScan& scan) {
  if (context_.tools->scanned == nullptr) [[likely]] {
    llm::ScanRequest(context_.tools->json, body(), scan);
  } else {
    scan = *std::exchange(context_.tools->scanned, nullptr);
  }
}

void ClientRequest::KeepPerson(std::string_view header, bool in_body) {
  extras().person_header = header;
  if (in_body) {
    extras_->user.emplace();
  }
}

void ClientRequest::SaveUser(std::string_view user) {
  if (extras_ != nullptr && extras_->user.has_value()) [[unlikely]] {
    *extras_->user = user.substr(0, model::kPersonNameBytesMax + 1);
  }
}

std::vector<std::string> ClientRequest::TakeUsers() {
  const std::string user = std::exchange(extras().user, std::nullopt).value_or("");
  const std::string hollow = json_ && !bulk().empty() ? Hollow().text() : "";
  return admission::EndUsersOf({.user = user,
                                .json = hollow.empty() ? json().text : hollow,
                                .abridged = json().abridged,
                                .form = multipart_ ? body() : std::string_view(),
                                .headers = headers(),
                                .dialect = (rules_ == nullptr ? route_ : rules_)->dialect});
}

void ClientRequest::TakeScan(const llm::RequestScan& scan) {
  SaveUser(scan.user);
  json_ = true;
  model_at_ = scan.model_at;
  usage_at_ = scan.usage_at;
  usage_edit_ = scan.usage_edit;
  empty_object_ = scan.empty_object;
  has_thread_ = scan.has_thread;
  if (!scan.abridged.empty()) [[unlikely]] {
    extras().abridged = llm::TakeAbridged(context_.tools->json, scan.abridged);
  }
  if (!scan.middles.empty()) [[unlikely]] {
    extras().middles = RangesIn(body(), scan.middles);
  }
  if (constexpr uint32_t kBulkBytesMin = 64 << 10; scan.bulk.end - scan.bulk.begin >= kBulkBytesMin) [[unlikely]] {
    extras().bulk = scan.bulk;
  }
  may_mix_protocols_ = (scan.has_input_or_system || scan.has_tools) &&
                       route_->endpoint == model::Endpoint::kChatCompletions &&
                       (scan.has_input_or_system || dialect::MayHaveFlatTools(abridged()));
  const uint64_t of_all = uint64_t{scan.max_tokens} * scan.choices;
  const bool known = of_all > 0 && of_all < UINT32_MAX && LimitsOutput(*rules_, scan.max_tokens_name);
  max_tokens_ = known ? static_cast<uint32_t>(of_all) : 0;
  stream_ = scan.stream || rules_->streaming == routes::Streaming::kAlways;
}

uint64_t ClientRequest::PromptBytes() const {
  if (extras_ != nullptr && json_ && extras_->media_bytes.has_value() && *extras_->media_bytes < body_size_) {
    return body_size_ - *extras_->media_bytes;
  }
  return json_ ? llm::PromptQuarters(body()) : llm::MediaQuarters(body_size_);
}

// SDKs send audio and images as a form.
Rejected ClientRequest::ScanForm(model::UsageRecord& record) {
  const llm::MultipartScan scan = llm::ScanMultipart(body(), headers());
  if (!scan.valid) {
    return admission::ClientError(400, "invalid_form",
                                  "The body must be a complete multipart/form-data form with at most one 'model'.");
  }
  SaveUser(scan.user);
  model_at_ = scan.model_at;
  usage_edit_ = llm::UsageEdit::kNone;
  return SaveModel(scan.model, record);
}

Rejected ClientRequest::SaveModel(std::string_view in_body, model::UsageRecord& record) {
  std::string_view name = path_names_model() ? all().substr(0, path_model_size_) : in_body;
  if (route_->relayed_by == routes::RelayedBy::kGoogle) [[unlikely]] {
    name = model::WithoutGooglePath(name);
    const std::string_view agent = AgentOf(*route_, body());
    if (route_->endpoint == model::Endpoint::kInteractions && name.empty() == agent.empty()) {
      return admission::ClientError(400, "missing_model", "The body must name either a model or an agent.", "model");
    }
    if (!agent.empty()) {
      name = in_body = agent;
      metering_ = routes::Metering::kOpaque;  // An agent costs, even if it has no price.
    }
  }
  model_in_body_ = name == in_body;
  if (route_->model_in == routes::ModelIn::kPath && !in_body.empty()) {
    extras().second_model = in_body.substr(0, kModelNameMax);
  }
  Edit().Shorten(std::exchange(model_size_, 0));
  if (name.empty()) {
    const bool optional = route_->model_in == routes::ModelIn::kBodyOrDefault;
    return optional ? Rejected() : admission::ClientError(400, "missing_model", "The body must name a model.", "model");
  }
  record.model = name;
  if (name.size() > kModelNameMax) {
    return admission::ClientError(404, "model_not_found", "The model name is too long.", "model");
  }
  model_size_ = static_cast<uint32_t>(name.size());
  Edit().Append(*context_.buffers, context_.arena->Copy(name));  // it may lie in the buffer, which grows here
  return std::nullopt;
}

routes::Metering ClientRequest::MeteringOf(std::string_view path) const {
  const heads::Match match = route_->handling == routes::Handling::kPassthrough
                                 ? heads::FindProviderEndpoint(path, *context_.arena)
                                 : heads::Match();
  // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): IsProviderRoute is false for a match without an endpoint.
  const routes::RouteInfo& rules = heads::IsProviderRoute(match, method_) ? *match.endpoint : *route_;
  if (rules.handling == routes::Handling::kRelay) {
    return rules.metering;
  }
  // The provider is not known yet. OpenAI's rows call nothing paid that is free elsewhere.
  return MeteringOn(rules, method_, operations::Find(model::ProviderType::kOpenAi, method_, path), body());
}

admission::NamedModels ClientRequest::FindModels(const model::Provider& provider, const operations::Match& operation,
                                                 model::UsageRecord& record) {
  const std::string_view path = upstream_path();
  memory::Arena& arena = *context_.arena;
  heads::Match match;
  if (route_->handling == routes::Handling::kPassthrough) {
    match = heads::FindProviderEndpoint(path, arena);
    event_dialect_ = heads::DialectOfEvents(match.endpoint, path, names_version_);
  }
  const bool known = heads::IsProviderRoute(match, method_);
  rules_ = known ? match.endpoint : route_;
  // NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): IsProviderRoute is false for a match without an endpoint.
  metering_ = MeteringOn(*rules_, method_, operation, body());
  admission::NamedModels models;
  models.in_path = known && !match.model.empty() ? arena.Copy(match.model) : heads::ModelInProviderPath(path, arena);
  if (route_ == &routes::kGoogleOperations && metering_ == routes::Metering::kFree) {
    models.in_path = {};  // Reading an operation runs no model, and the key may know this one only by an alias.
  }
  models.readable = models.in_path.find('%') == std::string_view::npos;
  models.required = rules_->handling != routes::Handling::kAccount ||
                    (metering_ != routes::Metering::kFree && MayRunModel(*rules_, operation));
  json_ = false;
  usage_edit_ = llm::UsageEdit::kNone;
  if (multipart_) {
    const llm::MultipartScan scan = llm::ScanMultipart(body(), headers());
    models.readable = models.readable && scan.valid;
    SaveUser(scan.user);
    models.in_body = models.as_written = scan.valid ? arena.Copy(scan.model) : std::string_view();
  } else if (!body().empty() && !is_upload_part()) {
    llm::RequestScan scan;
    ScanJson(scan);
    if (scan.error == llm::ScanError::kNone) {
      TakeScan(scan);
      models.in_body = model::NameAt(*context_.snapshot->catalog, provider, models.as_written = arena.Copy(scan.model));
    }
    models.readable = models.readable && (json_ || route_ == &routes::kGoogleUpload);
    context_.tools->json.Trim();
  }
  record.stream = stream_;
  record.model = models.first().empty() ? AgentOf(*rules_, body()) : models.first();
  if (rules_->request_text == routes::RequestText::kInteraction && models.first().empty()) {
    metering_ = routes::Metering::kOpaque;  // An agent costs, even if it has no price.
  }
  hides_model_ = !models.readable;
  if (!models.as_written.empty() && models.as_written != models.first()) {
    extras().second_model = models.as_written.substr(0, kModelNameMax);
  }
  const std::string_view name = models.first().substr(0, kModelNameMax);
  Edit().Shorten(std::exchange(model_size_, static_cast<uint32_t>(name.size())));
  Edit().Append(*context_.buffers, name);
  return models;
}

void ClientRequest::RenameModel(std::string_view name) {
  Edit().Shorten(std::exchange(model_size_, static_cast<uint32_t>(name.size())));
  Edit().Append(*context_.buffers, name);
  model_in_body_ = false;
}

std::string_view ClientRequest::upstream_path() const {
  const std::string_view path = http::PathOf(target());
  return route_->handling == routes::Handling::kPassthrough ? heads::ProviderPath(path) : path;
}

bool HasObjectId(const ClientRequest& request) {
  const std::string_view collection = request.route().path;
  return http::PathOf(request.target()).size() > collection.size() + (collection.back() == '/' ? 0 : 1);
}

std::string_view ObjectIdInBody(const ClientRequest& request) {
  const std::string_view start = request.body().substr(0, objects::kInlineCheckBytesMax);
  if (request.form()) {
    std::string_view id;
    llm::ForEachFormPart(start,
                         [&id](const llm::FormPart& part) { id = part.name == "video[id]" ? part.content : id; });
    return id;
  }
  for (const std::string_view member :
       {"input_file_id", "training_file", "operationName", "video.id", "document.file_id"}) {
    if (const std::string_view quoted = llm::FindMember(start, member); quoted.size() > 2 && quoted.starts_with('"')) {
      const std::string_view name = quoted.substr(1, quoted.size() - 2);
      return name.substr(name.rfind('/') + 1);
    }
  }
  return {};
}

bool ClientRequest::MayBelongToOtherAccount(int status) const {
  // Google does not say whether an object of another project exists.
  status = status == 403 && route_->dialect == model::Dialect::kGemini ? 404 : status;
  if (status != 404 && status != 400) {
    return false;
  }
  switch (route_->objects) {
    case routes::Objects::kInPathOrBody:
      return (status == 404 && HasObjectId(*this)) || RefersToStoredObject(body(), abridged());
    case routes::Objects::kInBody:
    case routes::Objects::kStoresOnRequest:
    case routes::Objects::kStoresByDefault:
    case routes::Objects::kToolsCreate:
    case routes::Objects::kCreates:
      return RefersToStoredObject(body(), abridged());
    case routes::Objects::kUnknown:
      return (status == 404 && MayNameObject(method_, upstream_path())) || RefersToStoredObject(body(), abridged());
    case routes::Objects::kNone:
      break;
  }
  return false;
}

std::array<steps::Edit, 2> ClientRequest::EditsFor(std::string_view upstream_model, bool asks_usage) const {
  const bool in_body =
      route_->model_in == routes::ModelIn::kBody || route_->model_in == routes::ModelIn::kBodyOrDefault;
  const steps::Edit name = in_body && !(model_in_body_ && upstream_model == model())
                               ? steps::ModelNameEdit(body(), model_at_, multipart_, upstream_model, *context_.arena)
                               : steps::Edit();
  const steps::Edit usage =
      asks_usage ? steps::Edit{usage_at_, llm::UsageEditText(usage_edit_, empty_object_)} : steps::Edit();
  return name.at.begin > usage.at.begin ? std::array{usage, name} : std::array{name, usage};
}

}  // namespace aurora::exchange
