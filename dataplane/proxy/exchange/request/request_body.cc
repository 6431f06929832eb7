#include "dataplane/proxy/exchange/request/request_body.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/model_path.h"
#include "dataplane/base/types/person.h"
#include "dataplane/http/payload/json_outline.h"
#include "dataplane/http/payload/multipart.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/http/routes/request_rules.h"
#include "dataplane/proxy/admission/end_users.h"
#include "dataplane/proxy/admission/malformed.h"
#include "dataplane/proxy/exchange/request/agent.h"
#include "dataplane/proxy/exchange/request/body_edits.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/translate/translator/embedding_parts.h"
#include "dataplane/translate/translator/mixed_request.h"

namespace aurora::exchange {
namespace {

std::vector<llm::ByteRange> RangesIn(std::string_view body, std::span<const std::string_view> parts) {
  std::vector<llm::ByteRange> ranges(parts.size());
  std::ranges::transform(parts, ranges.begin(), [body](std::string_view part) {
    const auto begin = static_cast<uint32_t>(part.data() - body.data());
    return llm::ByteRange{begin, begin + static_cast<uint32_t>(part.size())};
  });
  return ranges;
}

}  // namespace

Rejected RequestBody::Scan(model::UsageRecord& record) {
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

void RequestBody::ScanJson(llm::RequestScan& scan) {
  if (context_.tools->scanned == nullptr) [[likely]] {
    llm::ScanRequest(context_.tools->json, body(), scan);
  } else {
    scan = *std::exchange(context_.tools->scanned, nullptr);
  }
}

void RequestBody::SaveUser(std::string_view user) {
  if (findings_ != nullptr && findings_->user.has_value()) [[unlikely]] {
    *findings_->user = user.substr(0, model::kPersonNameBytesMax + 1);
  }
}

std::vector<std::string> RequestBody::TakeUsers() {
  const std::string user = std::exchange(findings().user, std::nullopt).value_or("");
  const std::string hollow = json_ && !bulk().empty() ? Hollow().text() : "";
  return admission::EndUsersOf({.user = user,
                                .json = hollow.empty() ? JsonOfBody().text : hollow,
                                .abridged = JsonOfBody().abridged,
                                .form = multipart_ ? body() : std::string_view(),
                                .headers = headers(),
                                .dialect = (rules_ == nullptr ? route_ : rules_)->dialect});
}

void RequestBody::TakeScan(const llm::RequestScan& scan) {
  SaveUser(scan.user);
  json_ = true;
  model_at_ = scan.model_at;
  usage_at_ = scan.usage_at;
  usage_edit_ = scan.usage_edit;
  empty_object_ = scan.empty_object;
  has_thread_ = scan.has_thread;
  if (!scan.abridged.empty()) [[unlikely]] {
    findings().abridged = llm::TakeAbridged(context_.tools->json, scan.abridged);
  }
  if (!scan.middles.empty()) [[unlikely]] {
    findings().middles = RangesIn(body(), scan.middles);
  }
  if (constexpr uint32_t kBulkBytesMin = 64 << 10; scan.bulk.end - scan.bulk.begin >= kBulkBytesMin) [[unlikely]] {
    findings().bulk = scan.bulk;
  }
  if (scan.prompt.messages.end > 0 && !conversation().empty()) [[unlikely]] {
    findings().prompt = scan.prompt;
    findings_->may_ask_diagnosis = scan.may_ask_diagnosis;
  }
  may_mix_protocols_ = (scan.has_input_or_system || scan.has_tools) &&
                       route_->endpoint == model::Endpoint::kChatCompletions &&
                       (scan.has_input_or_system || dialect::MayHaveFlatTools(abridged()));
  const uint64_t of_all = uint64_t{scan.max_tokens} * scan.choices;
  const bool known = of_all > 0 && of_all < UINT32_MAX && LimitsOutput(*rules_, scan.max_tokens_name);
  max_tokens_ = known ? static_cast<uint32_t>(of_all) : 0;
  stream_ = scan.stream || rules_->streaming == routes::Streaming::kAlways;
}

uint64_t RequestBody::PromptBytes() const {
  if (findings_ != nullptr && json_ && findings_->media_bytes.has_value() && *findings_->media_bytes < body_size_) {
    return body_size_ - *findings_->media_bytes;
  }
  return json_ ? llm::PromptQuarters(body()) : llm::MediaQuarters(body_size_);
}

// SDKs send audio and images as a form.
Rejected RequestBody::ScanForm(model::UsageRecord& record) {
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

Rejected RequestBody::SaveModel(std::string_view in_body, model::UsageRecord& record) {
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
    KeepSecondModel(in_body);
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

void RequestBody::RenameModel(std::string_view name) {
  Edit().Shorten(std::exchange(model_size_, static_cast<uint32_t>(name.size())));
  Edit().Append(*context_.buffers, name);
  model_in_body_ = false;
}

std::array<steps::Edit, 2> RequestBody::EditsFor(std::string_view upstream_model, bool asks_usage) const {
  const bool in_body =
      route_->model_in == routes::ModelIn::kBody || route_->model_in == routes::ModelIn::kBodyOrDefault;
  const steps::Edit name = in_body && !(model_in_body_ && upstream_model == model())
                               ? steps::ModelNameEdit(body(), model_at_, multipart_, upstream_model, *context_.arena)
                               : steps::Edit();
  const steps::Edit usage =
      asks_usage ? steps::Edit{usage_at_, llm::UsageEditText(usage_edit_, empty_object_)} : steps::Edit();
  return name.at.begin > usage.at.begin ? std::array{usage, name} : std::array{name, usage};
}

void RequestBody::ReplaceBody(std::string_view body, memory::BodyBuffer* edited) {
  constexpr size_t kComparedBytesMax = size_t{1} << 20;  // reading more would delay the loop
  if (route_->dialect == model::Dialect::kResponses && !instructions_changed_) {
    instructions_changed_ = std::max<size_t>(body_size_, body.size()) > kComparedBytesMax ||
                            llm::FindMember(this->body(), "instructions") != llm::FindMember(body, "instructions");
  }
  expected_body_ = 0;
  if (findings_ != nullptr) {
    findings_->other_models.reset();
    findings_->abridged.clear();
    findings_->middles.clear();
    findings_->bulk = {};
    findings_->prompt = {};
    findings_->media_bytes.reset();
  }
  if (edited != nullptr) {
    buffer_.Release();
    Edit().Swap(*edited);
    body_size_ = static_cast<uint32_t>(body.size());
    return;
  }

  const std::less<> before;
  const bool in_buffer = !before(body.data(), all().data()) && before(body.data(), all().data() + all().size());
  body = in_buffer ? context_.arena->Copy(body) : body;
  const std::string_view name = context_.arena->Copy(model());
  Edit().Shorten(buffer_.size() - body_begin());
  Edit().Reserve(*context_.buffers, buffer_.size() + body.size() + kModelNameMax);
  Edit().Append(*context_.buffers, body);
  body_size_ = static_cast<uint32_t>(body.size());
  Edit().Append(*context_.buffers, name);
}

void RequestBody::MoveToRoute(const routes::RouteInfo& route, const std::string& headers, const std::string& body) {
  route_ = rules_ = &route;
  moved_ = true;
  names_version_ = true;
  multipart_ = false;
  Edit().Shorten(buffer_.size());
  Edit().Append(*context_.buffers, headers);
  path_model_size_ = target_size_ = body_size_ = 0;
  headers_size_ = static_cast<uint32_t>(headers.size());
  ReplaceBody(body);
}

void RequestBody::EditBody(std::span<const steps::Edit> edits, memory::BodyBuffer* edited) {
  const uint32_t body_size = PositionAfter(edits, body_size_);
  if (edited != nullptr) {
    buffer_.Release();
    Edit().Swap(*edited);
  } else {
    const size_t size = body_begin() + body_size + model_size_;
    Edit().Reserve(*context_.buffers, size);
    Edit().Shorten(buffer_.size());  // its bytes stay, and become the room
    char* const bytes = Edit().Room().data();
    EditInPlace(edits, bytes + body_begin(), body_size_ + model_size_);
    Edit().Append(*context_.buffers, {bytes, size});
  }

  body_size_ = body_size;
  expected_body_ = 0;
  for (llm::ByteRange* range : {&model_at_, &usage_at_}) {
    *range = {PositionAfter(edits, range->begin), PositionAfter(edits, range->end)};
  }
  if (findings_ != nullptr) {
    findings_->other_models.reset();
    findings_->middles.clear();
    llm::PromptParts& prompt = findings_->prompt;
    for (llm::ByteRange* range : {&findings_->bulk, &prompt.tools, &prompt.system, &prompt.messages}) {
      *range = {PositionAfter(edits, range->begin), PositionAfter(edits, range->end)};
    }
    AddToAbridged(edits, body(), findings_->abridged);
  }
}

std::shared_ptr<const void> RequestBody::Share() {
  return std::make_shared<std::pair<std::shared_ptr<const void>, std::shared_ptr<Findings>>>(buffer_.Share(),
                                                                                             findings_);
}

size_t RequestBody::file_bytes() const {
  if (findings_ == nullptr) {
    return 0;
  }
  return dialect::BytesOf(findings_->files) + (findings_->embedded == nullptr ? 0 : findings_->embedded->bytes());
}

RequestBody::Findings& RequestBody::findings() {
  if (findings_ == nullptr) {
    findings_ = std::make_shared<Findings>();
  }
  return *findings_;
}

}  // namespace aurora::exchange
