#include "dataplane/proxy/exchange/request/client_request.h"

#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/model_path.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/payload/audio_length.h"
#include "dataplane/http/payload/form_parts.h"
#include "dataplane/http/payload/multipart.h"
#include "dataplane/http/roles/ties.h"
#include "dataplane/objects/isolation/item_references.h"
#include "dataplane/objects/isolation/references.h"
#include "dataplane/proxy/exchange/request/agent.h"
#include "dataplane/proxy/exchange/request/operation_rules.h"
#include "dataplane/proxy/exchange/tools.h"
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

}  // namespace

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
    KeepSecondModel(models.as_written);
  }
  const std::string_view name = models.first().substr(0, kModelNameMax);
  Edit().Shorten(std::exchange(model_size_, static_cast<uint32_t>(name.size())));
  Edit().Append(*context_.buffers, name);
  return models;
}

void ClientRequest::KeepOperation(const operations::Match& operation) {
  routed().operation = {.name = operation.Name(),
                        .known = operation.known(),
                        .unmetered = operation.unmetered(),
                        .free = operation.billing == operations::Billing::kFree,
                        .updates = operation.known() && operation.row->methods == operations::kPatch};
  if (form() && routed_->operation->name.starts_with("api:audio.trans")) {
    routed_->operation->audio_seconds = llm::EstimateAudioSeconds(body());
  }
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

AccountRequest& ClientRequest::KeepAccountRequest() {
  std::optional<AccountRequest>& account = routed().account;
  return account.has_value() ? *account : account.emplace();
}

ClientRequest::Routed& ClientRequest::routed() {
  if (routed_ == nullptr) {
    routed_ = std::make_unique<Routed>();
  }
  return *routed_;
}

void ClientRequest::Release(bool lent) {
  release_due_ = lent;
  if (lent) {
    return;
  }

  buffer_.Release();
  ReleaseRareHeaders();
  ReleaseFindings();
  path_model_size_ = target_size_ = headers_size_ = body_size_ = model_size_ = expected_body_ = 0;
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

objects::ObjectPtr NamedObject(const model::Snapshot& snapshot, const ClientRequest& request) {
  const objects::Registry* const registry = snapshot.objects.get();
  std::string_view rest = request.upstream_path();
  for (std::string_view id = ObjectIdInBody(request); registry != nullptr;) {
    if (objects::ObjectPtr object = registry->Find("", id); object != nullptr && object->id == id) {
      return object;
    }
    if (rest.empty()) {
      break;
    }
    const size_t slash = rest.rfind('/');
    id = rest.substr(slash + 1, rest.find(':', slash) - slash - 1);
    rest = rest.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
  return nullptr;
}

}  // namespace aurora::exchange
