// Reads from a complete request what routing and retries need to know.
#include <algorithm>
#include <array>

#include "dataplane/base/memory/arena.h"
#include "dataplane/http/payload/multipart.h"
#include "dataplane/proxy/exchange/request/client_request.h"
#include "dataplane/proxy/exchange/tools.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// Names what shells and editors do to a body, because the client's own text does not show it.
std::string_view WhyNoJson(std::string_view body) {
  if (body.empty()) {
    return "The body is empty, but must be a JSON object.";
  }
  if (body.starts_with("\xEF\xBB\xBF")) {
    return "The body is not valid JSON: it begins with a byte order mark. Save the file as UTF-8 without one.";
  }
  if (body.starts_with("\xFF\xFE") || body.starts_with("\xFE\xFF")) {
    return "The body is not valid JSON: it is UTF-16, and must be UTF-8.";
  }
  if (body.starts_with('\'')) {
    return "The body is not valid JSON: it begins with a single quote, which the shell of Windows passes on.";
  }
  return "The body is not valid JSON.";
}

Rejected ScanErrorOf(const llm::RequestScan& scan, std::string_view body, memory::Arena& arena) {
  using admission::ClientError;
  switch (scan.error) {
    case llm::ScanError::kNone:
      break;
    case llm::ScanError::kInvalidJson:
      return ClientError(400, "invalid_json", WhyNoJson(body), scan.param);
    case llm::ScanError::kNotAnObject:
      return ClientError(400, "invalid_json", "The body must be a JSON object.", scan.param);
    case llm::ScanError::kDuplicateKey:
      return ClientError(400, "duplicate_key", arena.Join({"The key '", scan.param, "' occurs twice."}), scan.param);
    case llm::ScanError::kWrongType:
      return ClientError(400, "invalid_type", arena.Join({"'", scan.param, "' has the wrong type."}), scan.param);
  }
  return std::nullopt;
}

bool RefersToStoredObject(std::string_view body) {
  constexpr std::array<std::string_view, 6> kMembers = {
      "\"previous_response_id\"", "\"conversation\"",     "\"file_id\"",
      "\"input_file_id\"",        "\"vector_store_ids\"", "\"container\""};
  return std::any_of(kMembers.begin(), kMembers.end(),
                     [body](std::string_view member) { return body.find(member) != std::string_view::npos; });
}

}  // namespace

Rejected ClientRequest::Scan(model::UsageRecord& record) {
  if (multipart_) {
    return ScanForm(record);
  }
  llm::RequestScan scan;
  llm::ScanRequest(context_.tools->json, body(), scan);
  if (scan.error != llm::ScanError::kNone) {
    return ScanErrorOf(scan, body(), *context_.arena);
  }
  model_at_ = scan.model_at;
  usage_at_ = scan.usage_at;
  usage_edit_ = scan.usage_edit;
  empty_object_ = scan.empty_object;
  stream_ = record.stream = scan.stream || route_->streaming == routes::Streaming::kAlways;
  Rejected rejected = SaveModel(scan.model, record);
  context_.tools->json.Trim();
  return rejected;
}

// SDKs send audio and images as a form.
Rejected ClientRequest::ScanForm(model::UsageRecord& record) {
  const llm::MultipartScan scan = llm::ScanMultipart(body());
  if (!scan.valid) {
    return admission::ClientError(400, "invalid_form",
                                  "The body is not a whole multipart/form-data form with at most one 'model'.");
  }
  model_at_ = scan.model_at;
  usage_edit_ = llm::UsageEdit::kNone;
  return SaveModel(scan.model, record);
}

Rejected ClientRequest::SaveModel(std::string_view in_body, model::UsageRecord& record) {
  const std::string_view name = path_names_model() ? all().substr(0, path_model_size_) : in_body;
  model_in_body_ = name == in_body;
  if (name.empty()) {
    if (route_->model_in == routes::ModelIn::kBodyOrDefault) {
      return std::nullopt;
    }
    return admission::ClientError(400, "missing_model", "The body must name a model.", "model");
  }
  record.model = name;
  if (name.size() > kModelNameMax) {
    return admission::ClientError(404, "model_not_found", "There is no model with such a long name.", "model");
  }
  model_size_ = static_cast<uint32_t>(name.size());
  buffer_.Append(*context_.buffers, context_.arena->Copy(name));  // it may lie in the buffer, which grows here
  return std::nullopt;
}

admission::NamedModels ClientRequest::FindModels(std::string_view path, model::UsageRecord& record) {
  admission::NamedModels models;
  models.in_path = heads::ModelInPath(path);
  models.readable = models.in_path.find('%') == std::string_view::npos;
  if (!body().empty()) {
    llm::RequestScan scan;
    llm::ScanRequest(context_.tools->json, body(), scan);
    const bool is_json = scan.error == llm::ScanError::kNone;
    models.readable = models.readable && is_json;
    models.in_body = is_json ? context_.arena->Copy(scan.model) : std::string_view();
    stream_ = record.stream = is_json && scan.stream;
    context_.tools->json.Trim();
  }
  record.model = models.first();
  return models;
}

void ClientRequest::RenameModel(std::string_view name) {
  buffer_.Shorten(model_size_);
  buffer_.Append(*context_.buffers, name);
  model_in_body_ = false;
}

bool ClientRequest::HasObjectId() const {
  return http::PathOf(target()).size() > route_->path.size() + (route_->path.back() == '/' ? 0 : 1);
}

bool ClientRequest::MayBelongToOtherAccount(int status) const {
  if (status != 404 && status != 400) {
    return false;
  }
  switch (route_->objects) {
    case routes::Objects::kInPathOrBody:
      return (status == 404 && HasObjectId()) || RefersToStoredObject(body());
    case routes::Objects::kInBody:
      return RefersToStoredObject(body());
    case routes::Objects::kNone:
    case routes::Objects::kUnknown:
      break;
  }
  return false;
}

steps::Attempt ClientRequest::ForAttempt(std::string_view upstream_model) const {
  return {body(),    model(),       upstream_model, model_at_,     usage_edit_,
          usage_at_, empty_object_, multipart_,     model_in_body_};
}

}  // namespace aurora::exchange
