#include "dataplane/proxy/exchange/request/request_head.h"

#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/body_budget.h"
#include "dataplane/http/headers/allow_list.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/proxy/exchange/request/operation_rules.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

RequestKind KindOf(const routes::RouteInfo& route) {
  if (route.handling == routes::Handling::kRelay) {
    return RequestKind::kModelCall;
  }
  const bool is_own = route.handling == routes::Handling::kModels || route.handling == routes::Handling::kDiscard ||
                      route.endpoint == model::Endpoint::kKey;
  return is_own ? RequestKind::kSelfService : RequestKind::kAccountOperation;
}

}  // namespace

void RequestHead::Open(const http::Head& head, const routes::RouteInfo* route) {
  started_ = context_.now;
  route_ = route;
  method_ = head.method;
  if (route != nullptr) {
    rules_ = route;
    kind_ = KindOf(*route);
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

Rejected RequestHead::Accept(const http::Head& head, const heads::Match& match, OwnHeaders own) {
  if (head.body == http::Head::Body::kLength && head.content_length > context_.options.body_bytes_max &&
      !streams_body_) {
    return BodyTooLarge();
  }
  if (encoding_ == Encoding::kUnknown) {
    return admission::ClientError(415, "unsupported_encoding", "Content-Encoding must be gzip, zstd or identity.");
  }
  SaveHeaders(head, match, own);
  return std::nullopt;
}

void RequestHead::SaveHeaders(const http::Head& head, const heads::Match& match, OwnHeaders own) {
  constexpr std::string_view kJson = "Content-Type: application/json\r\n";
  memory::Arena& arena = *context_.arena;
  memory::BufferPool& pool = *context_.buffers;
  std::string_view hop_by_hop = http::NamedByConnection(head);
  if (own.trace_context) [[unlikely]] {
    hop_by_hop = arena.Join({"traceparent,tracestate,", hop_by_hop});
  }
  if (!own.person_header.empty()) [[unlikely]] {
    hop_by_hop = arena.Join({own.person_header, ",", hop_by_hop});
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
  const bool is_held_whole = head.body == http::Head::Body::kLength && !streams_body_;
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

routes::Metering RequestHead::MeteringOf(std::string_view path) const {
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

std::string_view RequestHead::upstream_path() const {
  const std::string_view path = http::PathOf(target());
  return route_->handling == routes::Handling::kPassthrough ? heads::ProviderPath(path) : path;
}

void RequestHead::KeepCredential(std::string_view value, std::string account_lines) {
  rare_headers().credential = "Authorization: " + std::string(value) + "\r\n";
  rare_headers_->account_lines = std::move(account_lines);
}

RequestHead::RareHeaders& RequestHead::rare_headers() {
  if (rare_headers_ == nullptr) {
    rare_headers_ = std::make_unique<RareHeaders>();
  }
  return *rare_headers_;
}

}  // namespace aurora::exchange
