#include "dataplane/proxy/exchange/response/preview.h"

#include <algorithm>
#include <cstring>

#include "dataplane/http/payload/completion.h"
#include "shared/http/inflate.h"

namespace aurora::exchange {
namespace {

// The buffer has a KeptHead, and then a KeptHeader, the name and the value of each header.
struct KeptHead {
  uint64_t content_length;
  uint32_t header_count;
  uint16_t status;
  uint8_t minor_version;
  http::Head::Body body;
};
struct KeptHeader {
  uint32_t name_size;
  uint32_t value_size;
  uint32_t id;
};

template <class T>
std::string_view BytesOf(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

std::string_view TakeBytes(std::string_view& text, size_t size) {
  const std::string_view front = text.substr(0, size);
  text.remove_prefix(size);
  return front;
}

template <class T>
T TakeValue(std::string_view& text) {
  T value;
  std::memcpy(&value, TakeBytes(text, sizeof value).data(), sizeof value);
  return value;
}

}  // namespace

bool ResponsePreview::MayShowFailure(const http::Head& head) {
  return llm::BodyMayShowFailure(head.status) && head.body != http::Head::Body::kNone && answer::IsIdentity(head) &&
         (head.content_length <= llm::kErrorBytesMax || answer::HasEvents(head));
}

void ResponsePreview::BeginDetector(bool events) {
  using Body = llm::FailureDetector::Body;
  detector_ = {status_, !events ? Body::kWhole : purpose_.past_opening ? Body::kEventsAfterOpening : Body::kEvents};
}

void ResponsePreview::Begin(const http::Head& head, Purpose purpose, memory::BufferPool& pool) {
  status_ = static_cast<uint16_t>(head.status);
  purpose_ = purpose;
  compressed_ = !answer::IsIdentity(head);
  BeginDetector(accepted() && answer::HasEvents(head));
  buffer_.Append(pool, BytesOf(KeptHead{head.content_length, head.header_count, static_cast<uint16_t>(head.status),
                                        static_cast<uint8_t>(head.minor_version), head.body}));
  for (const http::Header& header : head.all()) {
    buffer_.Append(
        pool, BytesOf(KeptHeader{static_cast<uint32_t>(header.name.size()), static_cast<uint32_t>(header.value.size()),
                                 static_cast<uint32_t>(header.id)}));
    buffer_.Append(pool, header.name);
    buffer_.Append(pool, header.value);
  }
  body_begin_ = static_cast<uint32_t>(buffer_.size());
}

std::optional<llm::FailureClass> ResponsePreview::Add(std::string_view bytes, bool last, memory::BufferPool& pool) {
  buffer_.Append(pool, bytes);
  if (purpose_.sniffs) [[unlikely]] {
    const std::optional<bool> events = Sniff(last);
    if (!events.has_value()) {
      return std::nullopt;
    }
    purpose_.sniffs = false;
    BeginDetector(mislabelled_ = *events);
  }
  return purpose_.classifies ? detector_.Read(body(), last) : llm::FailureClass::kNone;
}

std::optional<bool> ResponsePreview::Sniff(bool last) const {
  if (!compressed_) {
    return llm::StartsWithEvents(body(), last);
  }
  char room[256];
  std::string_view in = body();
  const absl::StatusOr<size_t> size = http::Inflater().Next(in, room);
  return size.ok() ? llm::StartsWithEvents({room, *size}, last || body().size() > 4 * sizeof room) : false;
}

std::string_view ResponsePreview::Take(http::Head& head, memory::Arena& arena) {
  std::string_view text = arena.Copy(buffer_.view());
  buffer_.Release();
  const auto kept = TakeValue<KeptHead>(text);
  head.content_length = kept.content_length;
  head.header_count = kept.header_count;
  head.status = kept.status;
  head.minor_version = kept.minor_version;
  head.body = kept.body;
  for (uint32_t i = 0; i < kept.header_count; ++i) {
    const auto header = TakeValue<KeptHeader>(text);
    head.headers[i].name = TakeBytes(text, header.name_size);
    head.headers[i].value = TakeBytes(text, header.value_size);
    head.headers[i].id = static_cast<http::HeaderId>(header.id);
  }
  if (mislabelled_) [[unlikely]] {
    const auto end = std::remove_if(&head.headers[0], &head.headers[0] + head.header_count,
                                    [](const http::Header& one) { return one.id == http::HeaderId::kContentType; });
    head.header_count = static_cast<uint32_t>(
        std::min<size_t>(static_cast<size_t>(end - &head.headers[0]), std::size(head.headers) - 1));
    head.headers[head.header_count++] = {"Content-Type", "text/event-stream", http::HeaderId::kContentType};
  }
  head.connection = head.Value(http::HeaderId::kConnection);
  return text;
}

}  // namespace aurora::exchange
