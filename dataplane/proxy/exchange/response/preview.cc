#include "dataplane/proxy/exchange/response/preview.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "dataplane/http/payload/completion.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kEventsType = "text/event-stream";

// The buffer has a KeptHead, the headers, their names and values, and then the body.
struct KeptHead {
  uint64_t content_length;
  uint32_t header_count;
  http::Head::Body body;
};

}  // namespace

bool ResponsePreview::MayShowFailure(const http::Head& head) {
  return llm::BodyMayShowFailure(head.status) && head.body != http::Head::Body::kNone && answer::IsIdentity(head) &&
         (head.content_length <= llm::kErrorBytesMax || answer::HasEvents(head));
}

void ResponsePreview::BeginDetector(bool events) {
  using Body = llm::FailureDetector::Body;
  reading_.detector = {reading_.status, !events                         ? Body::kWhole
                                        : reading_.purpose.past_opening ? Body::kEventsAfterOpening
                                                                        : Body::kEvents};
}

void ResponsePreview::Begin(const http::Head& head, Purpose purpose, memory::BufferPool& pool) {
  reading_.status = static_cast<uint16_t>(head.status);
  reading_.purpose = purpose;
  reading_.compressed = !answer::IsIdentity(head);
  BeginDetector(accepted() && answer::HasEvents(head));
  const KeptHead kept{head.content_length, head.header_count, head.body};
  buffer_.Append(pool, {reinterpret_cast<const char*>(&kept), sizeof kept});
  buffer_.Append(pool, {reinterpret_cast<const char*>(head.headers.data()), head.all().size_bytes()});
  for (const http::Header& header : head.all()) {
    buffer_.Append(pool, header.name);
    buffer_.Append(pool, header.value);
  }
  reading_.body_begin = static_cast<uint32_t>(buffer_.size());
}

std::optional<llm::FailureClass> ResponsePreview::Add(std::string_view bytes, bool last, memory::BufferPool& pool) {
  buffer_.Append(pool, bytes);
  if (reading_.purpose.reads_error && !last && body().size() <= llm::kErrorBytesMax) [[unlikely]] {
    // An error that leads elsewhere need not be awaited to its end.
    const std::optional<llm::FailureClass> failure =
        reading_.purpose.classifies ? reading_.detector.Read(body(), last) : std::nullopt;
    if (failure != llm::FailureClass::kNone) {
      return failure;
    }
    reading_.purpose.classifies = false;
    return std::nullopt;
  }
  if (reading_.purpose.sniffs) [[unlikely]] {
    const std::optional<bool> events =
        (reading_.compressed ? llm::InflatesToEvents : llm::StartsWithEvents)(body(), last);
    if (!events.has_value()) {
      return std::nullopt;
    }
    reading_.purpose.sniffs = false;
    BeginDetector(reading_.mislabelled = *events);
  }
  if (brief()) {
    const std::optional<llm::FailureClass> failure = reading_.detector.Read(body(), last);
    const bool will_pass = failure == llm::FailureClass::kRateLimited &&
                           body().find("insufficient_quota") == std::string_view::npos;  // The account has no credit.
    // A lower token limit may help against a full context.
    return !failure || will_pass || failure == llm::FailureClass::kContextWindow ? failure : llm::FailureClass::kNone;
  }
  return reading_.purpose.classifies ? reading_.detector.Read(body(), last) : llm::FailureClass::kNone;
}

std::string_view ResponsePreview::Take(http::Head& head, memory::Arena& arena) {
  std::string_view text = arena.Copy(buffer_.view());
  buffer_.Release();
  const auto take = [&text](size_t size) { return std::exchange(text, text.substr(size)).substr(0, size); };
  KeptHead kept{};
  std::memcpy(&kept, take(sizeof kept).data(), sizeof kept);
  head.content_length = kept.content_length;
  head.header_count = kept.header_count;
  head.status = reading_.status;
  head.body = kept.body;
  std::memcpy(head.headers.data(), take(head.all().size_bytes()).data(), head.all().size_bytes());
  for (http::Header& header : std::span(head.headers).first(head.header_count)) {
    header.name = take(header.name.size());
    header.value = take(header.value.size());
    header.value = reading_.mislabelled && header.id == http::HeaderId::kContentType ? kEventsType : header.value;
  }
  if (reading_.mislabelled && !answer::HasEvents(head)) {
    head.header_count = std::min<uint32_t>(head.header_count + 1, http::kHeadersMax);
    head.headers[head.header_count - 1] = {"Content-Type", kEventsType, http::HeaderId::kContentType};
  }
  head.connection = head.Value(http::HeaderId::kConnection);
  return text;
}

}  // namespace aurora::exchange
