// Receives the request. What reads its body is in dataplane/proxy/exchange/request/scan.cc.
#include "dataplane/proxy/exchange/request/client_request.h"

#include <algorithm>
#include <functional>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/body_budget.h"
#include "dataplane/http/headers/allow_list.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/payload/audio_length.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/request/body_edits.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/translate/translator/embedding_parts.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// The connection is kept if the unwanted rest of a body is no longer than this.
constexpr uint32_t kSkipMax = 1U << 20;
// The whole body must arrive within this many body timeouts, even if it keeps arriving.
constexpr int64_t kBodyTimeoutsMax = 5;

}  // namespace

Rejection BodyTooLarge() {
  return admission::ClientError(413, "request_too_large", "The body is larger than this gateway accepts.");
}

void ClientRequest::Open(const http::Head& head, const routes::RouteInfo* route) {
  started_ = context_.now;
  route_ = route;
  method_ = head.method;
  if (route != nullptr) {
    rules_ = route;
    metering_ = by_model() ? route->metering : routes::Metering::kFree;  // until FindModels has seen the path
  }
  awaits_continue_ = head.expect_continue && head.minor_version != 0;
  if (head.body == http::Head::Body::kLength && head.content_length > kSkipMax) {
    skipped_ = kSkipMax;
  }
  std::string_view content_type;
  std::string_view encoding;
  for (const http::Header& header : head.all()) {  // one pass for all three, because every request comes here
    if (header.id == http::HeaderId::kContentType) {
      content_type = content_type.empty() ? header.value : content_type;
    } else if (header.id == http::HeaderId::kContentEncoding) {
      encoding = encoding.empty() ? header.value : encoding;
    } else if (header.id == http::HeaderId::kAnthropicVersion) {
      names_version_ = true;
    }
  }
  multipart_ = http::StartsWithIgnoreCase(content_type, "multipart/form-data");
  if (!encoding.empty() && !http::EqualsIgnoreCase(encoding, "identity")) {
    encoding_ = http::EqualsIgnoreCase(encoding, "gzip")   ? Encoding::kGzip
                : http::EqualsIgnoreCase(encoding, "zstd") ? Encoding::kZstd
                                                           : Encoding::kUnknown;
  }
}

Rejected ClientRequest::Accept(const http::Head& head, const heads::Match& match, bool own_trace) {
  if (head.body == http::Head::Body::kLength && head.content_length > context_.options.body_bytes_max &&
      batch_file() == nullptr) {
    return BodyTooLarge();
  }
  if (encoding_ == Encoding::kUnknown) {
    return admission::ClientError(415, "unsupported_encoding", "Content-Encoding must be gzip, zstd or identity.");
  }
  SaveHeaders(head, match, own_trace);
  return std::nullopt;
}

void ClientRequest::SaveHeaders(const http::Head& head, const heads::Match& match, bool own_trace) {
  constexpr std::string_view kJson = "Content-Type: application/json\r\n";
  memory::Arena& arena = *context_.arena;
  memory::BufferPool& pool = *context_.buffers;
  std::string_view hop_by_hop = http::NamedByConnection(head);
  if (own_trace) [[unlikely]] {
    hop_by_hop = arena.Join({"traceparent,tracestate,", hop_by_hop});
  }
  if (extras_ != nullptr) [[unlikely]] {
    hop_by_hop = arena.Join({extras_->person_header, ",", hop_by_hop});
  }
  size_t lines = 0;
  for (const http::Header& header : head.all()) {
    lines += header.name.size() + header.value.size() + 4;
  }
  const std::string_view query =
      heads::QueryToProvider(http::QueryOf(head.target), route_->handling != routes::Handling::kPassthrough, arena);
  std::string_view target = query;
  if (!match.model.empty()) {
    path_model_size_ = static_cast<uint32_t>(match.model.size());
    target = arena.Join({match.model, route_->suffix, query.empty() ? "" : "?", query});
  } else if (!by_model()) {
    target = query.empty() ? match.path : arena.Join({match.path, "?", query});
  }
  const bool is_held_whole = head.body == http::Head::Body::kLength && batch_file() == nullptr;
  expected_body_ = is_held_whole ? static_cast<uint32_t>(head.content_length) : 0;
  const size_t body = expected_body_ <= memory::kUncountedBytes ? expected_body_ : 0;
  Edit().Reserve(pool, target.size() + lines + kJson.size() + body + kModelNameMax);
  Edit().Append(pool, target);
  target_size_ = static_cast<uint32_t>(target.size());
  char* scratch = arena.Allocate(lines);
  http::Buffer forwarded(std::span<char>(scratch, lines));
  bool content_type = false;
  for (const http::Header& header : head.all()) {
    if (heads::ToProvider(header, hop_by_hop)) {
      forwarded.Header(header.name, header.value);
      content_type = content_type || header.id == http::HeaderId::kContentType;
      has_uncommon_headers_ = has_uncommon_headers_ || !heads::IsForEveryProvider(header);
    }
  }
  Edit().Append(pool, forwarded.view());
  arena.ShrinkTo(scratch);
  if (by_model() && !content_type) {
    Edit().Append(pool, kJson);
  }
  headers_size_ = static_cast<uint32_t>(buffer_.size()) - target_size_;
}

// Placeholders are longer than most values that they replace. Without room for them, the whole body would be copied.
void ReceivedRequest::Reserve() {
  constexpr size_t kBytesPerSpareByte = 256;
  const size_t spare = expected_body_ > memory::BufferPool::kClasses.back() ? expected_body_ / kBytesPerSpareByte : 0;
  Edit().Reserve(*context_.buffers, body_begin() + expected_body_ + kModelNameMax + spare);
}

std::span<char> ReceivedRequest::Room(uint64_t left) {
  constexpr size_t kWorthIt = 8 * 1024;
  constexpr uint64_t kReadMax = 1U << 20;  // a connection reads once in an iteration, and others wait meanwhile
  const std::span<char> room = Edit().Room();
  return left < kWorthIt || room.size() < left ? std::span<char>() : room.first(std::min(left, kReadMax));
}

Rejected ReceivedRequest::Append(std::string_view bytes) {
  if (bytes.size() > context_.options.body_bytes_max - body_size_) {
    return BodyTooLarge();
  }
  Edit().Append(*context_.buffers, bytes);
  body_size_ += static_cast<uint32_t>(bytes.size());
  return std::nullopt;
}

Instant ReceivedRequest::BodyDeadline() const {
  const Duration timeout = context_.options.body_timeout;
  return std::min(started_ + timeout * kBodyTimeoutsMax, context_.now + timeout);
}

std::shared_ptr<DecompressJob> ReceivedRequest::BeginDecompression(uint64_t bytes_max) {
  const auto compression = encoding_ == Encoding::kZstd ? http::Compression::kZstd : http::Compression::kGzip;
  auto job = std::make_shared<DecompressJob>(compression, body(), measured() ? expected_body_ : bytes_max);
  if (measured()) {
    job->output.Reserve(*context_.buffers, body_begin() + expected_body_ + kModelNameMax);
    job->output.AppendInPlace(all().substr(0, body_begin()));
  }
  return job;
}

Rejected ReceivedRequest::EndDecompression(DecompressJob& job) {
  if (job.result() == http::Decompressed::kStopped) {
    return admission::ClientError(413, "request_too_large", "The decompressed body is too large for this gateway.");
  }
  if (job.result() == http::Decompressed::kMalformed) {
    return admission::ClientError(
        400, "invalid_encoding",
        encoding_ == Encoding::kZstd ? "The body is not valid zstd." : "The body is not valid gzip.");
  }
  expected_body_ = static_cast<uint32_t>(job.size());
  if (measured()) {
    Edit().Swap(job.output);
    body_size_ = expected_body_;
  }
  stage_ = measured() ? Stage::kDecompressed : Stage::kMeasured;
  return std::nullopt;
}

void ClientRequest::ReplaceBody(std::string_view body, memory::BodyBuffer* edited) {
  constexpr size_t kComparedBytesMax = size_t{1} << 20;  // reading more would delay the loop
  if (route_->dialect == model::Dialect::kResponses && !instructions_changed_) {
    instructions_changed_ = std::max<size_t>(body_size_, body.size()) > kComparedBytesMax ||
                            llm::FindMember(this->body(), "instructions") != llm::FindMember(body, "instructions");
  }
  expected_body_ = 0;
  if (extras_ != nullptr) {
    extras_->other_models.reset();
    extras_->abridged.clear();
    extras_->middles.clear();
    extras_->bulk = {};
    extras_->media_bytes.reset();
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

void ClientRequest::MoveToRoute(const routes::RouteInfo& route, const std::string& headers, const std::string& body) {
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

void ClientRequest::EditBody(std::span<const steps::Edit> edits, memory::BodyBuffer* edited) {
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
  if (extras_ != nullptr) {
    extras_->other_models.reset();
    extras_->middles.clear();
    extras_->bulk = {PositionAfter(edits, extras_->bulk.begin), PositionAfter(edits, extras_->bulk.end)};
    AddToAbridged(edits, body(), extras_->abridged);
  }
}

void ReceivedRequest::ReplaceTarget(std::string_view target) {
  const std::string_view rest = context_.arena->Copy(all().substr(target_size_));
  Edit().Shorten(buffer_.size());
  Edit().Append(*context_.buffers, target);
  Edit().Append(*context_.buffers, rest);
  target_size_ = static_cast<uint32_t>(target.size());
}

bool ReceivedRequest::skippable() const {
  return ended_ || (!awaits_continue_ && skipped_ < kSkipMax);
}

bool ReceivedRequest::Skip(size_t bytes) {
  skipped_ += static_cast<uint32_t>(std::min<size_t>(bytes, kSkipMax));
  return skipped_ <= 8 * kSkipMax;
}

void ClientRequest::Release(bool lent) {
  release_due_ = lent;
  if (!lent) {
    buffer_.Release();
    if (extras_ != nullptr) {
      ReleaseExtras();
    }
    path_model_size_ = target_size_ = headers_size_ = body_size_ = model_size_ = expected_body_ = 0;
  }
}

void ClientRequest::ReleaseExtras() {
  const std::shared_ptr<Extras> released = std::exchange(extras_, nullptr);
  if (released->operation.has_value()) {
    extras().operation = released->operation;
  }
  if (released->account != nullptr) {
    extras().account = released->account;
  }
}

AccountRequest& ClientRequest::KeepAccountRequest() {
  if (extras().account == nullptr) {
    extras_->account = std::make_shared<AccountRequest>();
  }
  return *extras_->account;
}

void ClientRequest::KeepOperation(const operations::Match& operation) {
  extras().operation = {.name = operation.Name(),
                        .known = operation.known(),
                        .unmetered = operation.unmetered(),
                        .free = operation.billing == operations::Billing::kFree,
                        .updates = operation.known() && operation.row->methods == operations::kPatch};
  if (form() && extras_->operation->name.starts_with("api:audio.trans")) {
    extras_->operation->audio_seconds = llm::EstimateAudioSeconds(body());
  }
}

std::shared_ptr<const void> ClientRequest::Share() {
  return std::make_shared<std::pair<std::shared_ptr<const void>, std::shared_ptr<Extras>>>(buffer_.Share(), extras_);
}

size_t ClientRequest::file_bytes() const {
  if (extras_ == nullptr) {
    return 0;
  }
  return dialect::BytesOf(extras_->files) + (extras_->embedded == nullptr ? 0 : extras_->embedded->bytes());
}

ClientRequest::Extras& ClientRequest::extras() {
  if (extras_ == nullptr) {
    extras_ = std::make_shared<Extras>();
  }
  return *extras_;
}

dialect::Files& ClientRequest::files() {
  return extras().files;
}

}  // namespace aurora::exchange
