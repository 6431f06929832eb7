#include "dataplane/proxy/exchange/attempts/upstream_request.h"

#include <algorithm>
#include <array>

#include "dataplane/http/headers/allow_list.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/headers/google_paths.h"
#include "dataplane/http/headers/signature.h"
#include "dataplane/http/headers/target.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/translate/translator/dropped_fields.h"
#include "dataplane/translate/translator/target_defaults.h"

namespace aurora::exchange {
namespace {

// Absent: the body has none of them.
std::optional<std::string> WithoutDroppedFields(std::span<const std::string_view> pieces,
                                                std::span<const std::string> paths) {
  if (std::ranges::none_of(pieces, [paths](std::string_view piece) { return dialect::MayHaveFields(piece, paths); })) {
    return std::nullopt;
  }
  std::string body;
  for (const std::string_view piece : pieces) {
    body += piece;
  }
  dialect::Losses unlisted;
  return dialect::WithoutFields(body, paths, unlisted);
}

}  // namespace

bool LacksUsage(const Context& context, const ClientRequest& request, const model::Provider& provider) {
  if (!request.lacks_stream_usage()) {
    return false;
  }
  const bool may_be_native = provider.type == model::ProviderType::kBedrock && request.by_model();
  return (provider::InfoOf(provider.type).takes_stream_options || may_be_native) &&
         !context.health->RefusesStreamOptions(provider.slot);
}

std::string ServiceHostOf(const model::Provider& provider, const translation::Translation* translation) {
  const media::Row* const row = translation == nullptr ? nullptr : translation->media();
  return row == nullptr ? "" : media::HostOf(row->service, provider.host);
}

// Splits the body into pieces, with the edits for this provider between them.
std::span<const std::string_view> UpstreamRequest::BodyPieces(bool asks_usage,
                                                              std::span<std::string_view, kBodyPieces> room) {
  if (translation_ != nullptr) {
    room[0] = translation_->body();  // it asks for the usage already
    return room.first(1);
  }
  const std::string_view body = request_.body();
  size_t from = 0;
  size_t count = 0;
  std::string_view name = to_.model;
  if (request_.route().endpoint == model::Endpoint::kCachedContents) [[unlikely]] {
    name = heads::GoogleModelResource(to_.provider, name, *context_.arena);
  }
  for (const steps::Edit& edit : request_.EditsFor(name, asks_usage)) {
    if (!edit.text.empty()) {
      room[count++] = body.substr(from, edit.at.begin - from);
      room[count++] = edit.text;
      from = edit.at.end;
    }
  }
  room[count++] = body.substr(from);
  return room.first(count);
}

// A translation has the default parameters already. The `bulk` of the body is not copied.
std::array<std::string_view, 3> UpstreamRequest::WithDefaults(std::span<const std::string_view> pieces,
                                                              std::string_view bulk) const {
  if (translation_ != nullptr && to_.defaults->extra_body.empty()) {
    return {pieces.front()};
  }

  // Translate has dropped the fields of a request for a generation, and of any that it has translated.
  std::optional<std::string> reduced;
  std::string_view whole;
  if (translation_ == nullptr && request_.route().action != routes::Action::kGenerate) {
    reduced = WithoutDroppedFields(pieces, to_.defaults->drop_fields);
  }
  if (reduced.has_value()) {
    whole = *reduced;
    pieces = {&whole, 1};
    bulk = {};
  }

  llm::HollowObject body(pieces, bulk);
  if (translation_ == nullptr) {
    if (const std::string added = ParameterDefaults(*to_.defaults, request_.route(), to_.provider, body.text());
        !added.empty()) {
      body.MergeDefaults(added);
    }
  }
  if (!to_.defaults->extra_body.empty() && request_.route().action != routes::Action::kCountTokens) {
    body.MergeDefaults(to_.defaults->extra_body);
  }
  const auto [front, content, back] = body.Pieces();
  if (content.empty()) {
    return {context_.arena->Copy(body.text())};
  }
  return {context_.arena->Copy(front), content, context_.arena->Copy(back)};
}

std::string_view UpstreamRequest::WithBody(std::string_view body) const {
  body = to_.defaults == nullptr ? body : WithDefaults({&body, 1}, /*bulk=*/{}).front();
  return Render({&body, 1}, body.size(), true);
}

// Returns the header lines that the route needs unless the operator has set them.
std::string_view UpstreamRequest::AppendForClaudeInCloud(std::vector<std::string>& replaced,
                                                         http::Buffer& buffer) const {
  if (to_.provider.type == model::ProviderType::kBedrock) {  // InvokeModel validates these two.
    buffer.Append(heads::WithoutHeaders("Content-Type: application/json\r\nAccept: application/json\r\n", replaced));
    replaced.insert(replaced.end(), {"content-type", "accept"});
    return "";
  }

  // Azure reads x-api-key on this route. A proxy in front of it may still read api-key.
  if (CredentialLines().starts_with("api-key:")) {
    buffer.Append(heads::WithoutHeaders("x-" + std::string(CredentialLines()), replaced));
  }
  return request_.names_version() ? "" : provider::InfoOf(model::ProviderType::kAnthropic).version_header;
}

// The client's headers, except for those that the provider or the translation sets.
[[gnu::cold]] void UpstreamRequest::AppendUnreplaced(std::string_view version, http::Buffer& buffer) const {
  std::vector<std::string> replaced = to_.provider.fixed_headers;
  if (const std::optional<std::string> betas = translation_ == nullptr ? std::nullopt : translation_->betas()) {
    replaced.emplace_back("anthropic-beta");
    if (!betas->empty()) {
      buffer.Header("anthropic-beta", *betas);
    }
  }
  if (translation_ != nullptr && translation_->native() == model::Dialect::kMessages) {
    version = AppendForClaudeInCloud(replaced, buffer);
  }
  if (media() != nullptr) {  // The client may have sent a form, and may accept only audio.
    const std::string type(translation_->media_type());
    buffer.Append(heads::WithoutHeaders("Content-Type: " + type + "\r\nAccept: application/json\r\n", replaced));
    replaced.insert(replaced.end(), {"content-type", "accept"});
  }
  buffer.Append(heads::WithoutHeaders(version, replaced));
  heads::AppendAllowedLines(to_.provider, heads::WithoutHeaders(request_.forwarded_headers(), replaced), buffer);
}

void UpstreamRequest::AppendHeaders(http::Buffer& buffer) const {
  std::string_view lines = to_.provider.constant_lines;
  if (media() != nullptr) [[unlikely]] {
    if (const std::string host = ServiceHostOf(to_.provider, translation_); !host.empty()) {
      buffer.Header("Host", host);
      lines.remove_prefix(lines.find('\n') + 1);
    }
  }
  buffer.Append(lines);
  buffer.Append(CredentialLines());
  if (to_.provider.client_credential) [[unlikely]] {
    buffer.Append(heads::WithoutHeaders(request_.AccountLinesFor(to_.provider), to_.provider.fixed_headers));
  }
  // The client's own version header takes precedence.
  const std::string_view version = request_.names_version() ? "" : provider::InfoOf(to_.provider.type).version_header;
  const bool translation_sets =
      translation_ != nullptr && (translation_->betas() || translation_->native() || media() != nullptr);
  if (!to_.provider.fixed_headers.empty() || translation_sets) [[unlikely]] {
    AppendUnreplaced(version, buffer);
  } else if (request_.has_uncommon_headers()) [[unlikely]] {
    buffer.Append(version);
    heads::AppendAllowedLines(to_.provider, request_.forwarded_headers(), buffer);
  } else {
    buffer.Append(version);
    buffer.Append(request_.headers());
  }
  buffer.Append("Accept-Encoding: identity\r\n");
  if (to_.provider.stamp) {
    buffer.Header("x-aurora-node", context_.options.node_id);
    buffer.Header("x-aurora-term", record_.term);
    buffer.Header("x-aurora-admitted-ns",
                  context_.gate != nullptr ? context_.admitted_ns : context_.boottime_ns());
    buffer.Header("x-request-id", record_.request_id.view());
  }
  if (tracer_.sends_own_context()) [[unlikely]] {
    tracer_.AppendContext(buffer);
  }
}

heads::Target UpstreamRequest::MakeTarget() const {
  return {.provider = to_.provider,
          .endpoint = request_.route(),
          .path = request_.target(),
          .path_names_model = request_.path_names_model(),
          .model = to_.model,
          .translated = translation_ == nullptr ? std::string_view() : translation_->operation(),
          .is_whole = media() != nullptr && media()->service != media::Service::kOwn,
          .needs_preview = to_.needs_preview};
}

void UpstreamRequest::AppendSignature(const aws::Signer& signer, std::span<const std::string_view> body,
                                      http::Buffer& head) const {
  const int64_t unix_s = context_.unix_us / 1'000'000;
  const bool is_translation = translation_ != nullptr && body.front().data() == translation_->body().data();
  if (media() != nullptr && media()->service == media::Service::kPolly) {
    const std::string host = ServiceHostOf(to_.provider, translation_);
    const std::string region(to_.provider.region.empty() ? aws::RegionOfHost(to_.provider.host) : to_.provider.region);
    heads::AppendSignature(aws::Signer(signer.keys(), region, "polly"), host.empty() ? to_.provider.authority : host,
                           body, unix_s, context_.tools->sha256, head);
  } else if (is_translation && translation_->body_sha256.has_value()) {
    heads::AppendSignature(signer, to_.provider.authority, *translation_->body_sha256, unix_s, head);
  } else {
    heads::AppendSignature(signer, to_.provider.authority, body, unix_s, context_.tools->sha256, head);
  }
}

[[gnu::cold]] std::string_view UpstreamRequest::ChunkedHeaders() const {
  const std::string_view empty;
  const std::string_view head = Render({&empty, 1}, 0, /*with_body=*/false);
  return context_.arena->Join({head.substr(0, head.rfind("Content-Length")), "Transfer-Encoding: chunked\r\n\r\n"});
}

std::string UpstreamRequest::TargetText() const {
  if (!to_.location.empty()) {
    return std::string(to_.location);
  }
  const heads::Target target = MakeTarget();
  std::string text(heads::TargetBytesMax(target), '\0');
  http::Buffer buffer{std::span<char>(text)};
  heads::AppendTarget(target, buffer);
  text.resize(buffer.size());
  return text;
}

std::string_view UpstreamRequest::Render(std::span<const std::string_view> body, size_t body_size,
                                         bool with_body) const {
  const heads::Target target = MakeTarget();
  const aws::Signer* const signer = to_.credential == nullptr ? nullptr : to_.credential->signer.get();
  const size_t bound = 2048 + (signer == nullptr ? 0 : signer->BytesMax()) + heads::TargetBytesMax(target) +
                       to_.provider.constant_lines.size() + request_.AccountLinesFor(to_.provider).size() +
                       2 * CredentialLines().size() + to_.location.size() + request_.forwarded_headers().size() +
                       context_.options.node_id.size() + (with_body ? body_size : 0);
  char* text = context_.arena->Allocate(bound);
  http::Buffer head(std::span<char>(text, bound));
  const http::Method method = request_.method();
  head.Append(http::MethodName(method));
  head.Append(" ");
  if (!to_.location.empty()) [[unlikely]] {
    head.Append(to_.location);
  } else {
    heads::AppendTarget(target, head);
  }
  head.Append(" HTTP/1.1\r\n");
  AppendHeaders(head);
  if (signer != nullptr) [[unlikely]] {
    AppendSignature(*signer, body, head);
  }
  if (body_size > 0 || method == http::Method::kPost || method == http::Method::kPut ||
      method == http::Method::kPatch) {
    head.Header("Content-Length", uint64_t{body_size});
  }
  head.Append("\r\n");
  if (with_body) {
    for (const std::string_view piece : body) {
      head.Append(piece);
    }
  }
  AURORA_CHECK(!head.overflow());
  context_.arena->ShrinkTo(text + head.size());
  return head.view();
}

inline bool UpstreamRequest::AsksUsage() const {
  return LacksUsage(context_, request_, to_.provider) && (translation_ == nullptr || translation_->relays_answer());
}

inline std::span<const std::string_view> UpstreamRequest::FinalPieces(bool asks_usage,
                                                                      std::span<std::string_view, kBodyPieces> room) {
  if (!replaced_body_.empty()) [[unlikely]] {
    return {&replaced_body_, 1};
  }
  const std::span<const std::string_view> pieces = BodyPieces(asks_usage, room);
  if (to_.defaults != nullptr && !request_.form()) [[unlikely]] {
    const auto merged = WithDefaults(pieces, translation_ == nullptr ? request_.bulk() : translation_->bulk());
    std::ranges::fill(room, std::string_view());
    std::ranges::copy(merged, room.begin());
    return room.first(merged[1].empty() ? 1 : merged.size());
  }
  return pieces;
}

std::string_view UpstreamRequest::Body() {
  std::array<std::string_view, kBodyPieces> room;
  const std::span<const std::string_view> pieces = FinalPieces(AsksUsage(), room);
  return pieces.size() == 1 ? pieces.front() : context_.arena->Join({room[0], room[1], room[2], room[3], room[4]});
}

bool UpstreamRequest::Write(memory::Pieces& upstream) {
  constexpr size_t kJoinBytesMax = 8 * 1024;  // a smaller body is copied behind the headers, to make one piece
  std::array<std::string_view, kBodyPieces> room;
  const bool asks_usage = AsksUsage();
  const std::span<const std::string_view> body = FinalPieces(asks_usage, room);
  size_t size = 0;
  for (const std::string_view piece : body) {
    size += piece.size();
  }
  const bool join = size <= kJoinBytesMax;
  memory::AddJoining(upstream, *context_.arena, Render(body, size, join));
  if (!join) {
    for (const std::string_view piece : body) {
      memory::AddJoining(upstream, *context_.arena, piece);
    }
  }
  return asks_usage;
}

}  // namespace aurora::exchange
