// The headers of a response, and bodies that are no stream.
#include "dataplane/proxy/exchange/response/response_relay.h"

#include <algorithm>
#include <string>

#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/payload/json_skip.h"
#include "dataplane/proxy/exchange/request/operation_rules.h"
#include "dataplane/proxy/exchange/response/stop_scan.h"

namespace aurora::exchange {

using steps::ResponseFilter;

namespace {

// The limits of a client's own subscription concern that client.
template <answer::Passes kOthers>
bool ToSubscriber(const http::Header& header) {
  return kOthers(header) || http::StartsWithIgnoreCase(header.name, "anthropic-ratelimit-unified-");
}

answer::Passes PassesOf(bool decompressed, bool limited, const model::Provider& provider) {
  if (limited && provider.client_credential) [[unlikely]] {
    return decompressed ? &ToSubscriber<heads::ToCountedClientUnpacked> : &ToSubscriber<heads::ToCountedClient>;
  }
  return decompressed ? (limited ? heads::ToCountedClientUnpacked : heads::ToClientUnpacked)
                      : (limited ? heads::ToCountedClient : heads::ToClient);
}

// Providers are asked for identity, so a client gets that even if they ignore it. A range is one of compressed bytes.
bool CanDecompress(const http::Head& head) {
  return head.status != 206 && http::Inflater::Knows(head.Value(http::HeaderId::kContentEncoding));
}

bool RejectsBody(int status) {
  return status == 400 || status == 422;
}

// Audio may begin with any byte, and a download may be a part.
bool IsJson(const routes::RouteInfo& route, const http::Head& head) {
  return (route.action != routes::Action::kNone && route.action != routes::Action::kMedia) ||
         (route.handling == routes::Handling::kRelay &&
          head.Value(http::HeaderId::kContentType).starts_with("application/json"));
}

// For a part of a chunked body that should be a model's response: it is a page, or a document without usage.
bool MayBeWholeError(std::string_view part) {
  if (part.starts_with("<!") || part.starts_with("<html")) {
    return true;
  }
  const std::string_view text = part.substr(0, part.find_last_not_of(" \r\n") + 1);
  if (!text.starts_with('{') || !text.ends_with('}') || text.find("\"usage") != std::string_view::npos) {
    return false;
  }
  return llm::SkipJson(text, 0) == text.size();
}

bool MayBeSmallJson(const http::Head& head, const ClientRequest& request, uint64_t bytes_max) {
  // Some providers stream a JSON array. That needs a POST, so a client cannot make a list pass by asking for it.
  if (request.stream() && request.method() == http::Method::kPost && head.body != http::Head::Body::kLength) {
    return false;
  }
  std::string_view type = head.Value(http::HeaderId::kContentType);
  type = type.substr(0, type.find_first_of("; "));
  return head.content_length <= bytes_max &&
         (http::EqualsIgnoreCase(type, "application/json") || type.ends_with("+json"));
}

// A 404 for an unknown model or deployment would be the same at another path.
bool IsAboutModel(std::string_view error) {
  return error.find("odel") != std::string_view::npos || error.find("eployment") != std::string_view::npos;
}

// Many servers copy these two protocols, with errors of their own. Empty: the error is relayed as it is.
std::optional<translation::ErrorRewording::Of> RewordingOf(int status, const ClientRequest& request,
                                                           const model::Provider& provider, std::string_view model) {
  const routes::Action action = request.route().action;
  if (action == routes::Action::kGenerate && (status == 400 || status == 413) &&
      (provider.dialect == model::Dialect::kChat || provider.dialect == model::Dialect::kMessages)) {
    return translation::ErrorRewording::Of::kGeneration;
  }

  // OpenAI's own models take tokens, so their errors have other reasons.
  const bool takes_tokens = provider.type == model::ProviderType::kAzure ||
                            model.find("text-embedding-3") != std::string_view::npos ||
                            model.find("text-embedding-ada") != std::string_view::npos;
  if (action == routes::Action::kEmbed && RejectsBody(status) && !takes_tokens &&
      translation::EmbedsTokens(request.body())) {
    return translation::ErrorRewording::Of::kTokens;
  }
  return std::nullopt;
}

}  // namespace

std::string_view TranslationHeaders(const translation::Translation& translation, memory::Arena& arena) {
  const std::string_view dropped = translation.dropped();
  return arena.Join({dropped.empty() ? "" : "x-aurora-dropped: ", dropped, dropped.empty() ? "" : "\r\n",
                     translation.estimated() ? "x-aurora-estimated: tokens\r\n" : ""});
}

ResponseRelay::Held& ResponseRelay::held() {
  if (held_ == nullptr) {
    held_ = std::make_unique<Held>();
  }
  return *held_;
}

void ResponseRelay::Pace(Outbox& out) {
  const bool pause = !provider_done_ && (client_.blocked() || filters_.waiting() || yielded());
  if (pause != paused_) {
    paused_ = out.pause_upstream = pause;
    out.resume_upstream = !pause;
  }
  // While the client is blocked, it is the one that must make progress.
  deadline_ = context_.now + (client_.blocked() ? context_.options.body_timeout : *idle_);
  if (yielded() && !client_.blocked()) {
    deadline_ = context_.now + Duration::Micros(1);
  }
}

// Called while the request is still held.
void ResponseRelay::BeginUnits(const model::Model* listed) {
  const routes::RouteInfo& route = request_.rules();
  if (request_.metering() == routes::Metering::kFree) {
    return;
  }
  if (route.operation == "/audio/speech") {
    tokens_.units.speech_characters = llm::SpeechCharacters(request_.body());
  } else if (route.endpoint == model::Endpoint::kRerank) {
    held().units.emplace(llm::UnitCounter::Of::kSearchUnits);
  } else if (route.endpoint == model::Endpoint::kOcr) {
    held().units.emplace(llm::UnitCounter::Of::kPages);
    held_->counts_operation = true;
  } else if (request_.operation() != nullptr && OrdersVideo(*request_.operation())) {
    held().video = std::make_unique<VideoBill>(*request_.operation(), request_.body());
    held_->counts_operation = true;
  } else if (route.endpoint == model::Endpoint::kImages || route.suffix == ":predict") {
    held().units.emplace(llm::UnitCounter::Of::kImages);
  } else if (route.action == routes::Action::kGenerate &&
             (route.dialect != model::Dialect::kMessages || translation_ != nullptr) &&
             (!request_.held() || llm::MayAskForSearch(request_.abridged()))) {
    held().units.emplace(llm::SearchUnitOf(*provider_, listed, model_->view()));
  }
  if (route.dialect == model::Dialect::kResponses &&
      (!request_.held() || llm::MayAskForPaidTool(request_.abridged()))) {
    held().paid_tools.emplace(llm::UnitCounter::Of::kPaidTools);
  }
}

void ResponseRelay::BeginMetering(const http::Head& head, const model::Model* listed) {
  const bool is_joined = translation_ != nullptr && !translation_->more().empty() && accepted();  // It names no tier.
  if (!is_joined) {
    meter_.WatchTier();
  }
  if (!accepted()) {
    return;
  }
  if (request_.rules().endpoint != model::Endpoint::kChatCompletions || translation_ != nullptr) {
    BeginUnits(listed);
  }
  if (request_.metering() != routes::Metering::kFree && BillingTerms::MayBeIn(head, *provider_, listed)) [[unlikely]] {
    held().terms.emplace(head, *provider_);
  }
  if (request_.may_ask_diagnosis()) [[unlikely]] {
    held().diagnosis = std::make_unique<CacheDiagnosis>();
  }
}

ResponseRelay::Result ResponseRelay::Begin(const http::Head& head, const Source& source, const CacheLookup* cache,
                                           Outbox& out) {
  provider_ = source.provider;
  credential_ = source.credential;
  translation_ = source.translation;
  model_ = source.model;
  idle_ = source.idle == nullptr ? &provider_->timeouts.idle : source.idle;
  content_length_ = static_cast<uint32_t>(std::min<uint64_t>(head.content_length, UINT32_MAX));
  status_ = static_cast<uint16_t>(head.status);
  until_close_ = head.body == http::Head::Body::kUntilClose;
  deadline_ = context_.now + provider_->timeouts.first_byte;
  const bool identity = answer::IsIdentity(head);
  const bool readable = identity || CanDecompress(head);
  ResponseFilter* rewriter = translates() ? translation_ : nullptr;
  const bool is_relayed_error = head.status >= 400 && rewriter == nullptr && readable;
  if (const auto of = is_relayed_error ? RewordingOf(head.status, request_, *provider_, model_->view()) : std::nullopt)
      [[unlikely]] {
    rewriter = &held().rewording.emplace(request_.route().dialect, *of);
  }
  filters_.Begin(context_, source.workflow, source.snapshot, head.status, rewriter);
  BeginMetering(head, source.listed);
  decompresses_ = !identity && readable;
  if (decompresses_) {
    held().inflater.emplace(head.Value(http::HeaderId::kContentEncoding));
  }
  if (cache != nullptr && readable) {
    fill_ = cache->Fill(head);
  }
  const std::string_view id_header = provider::InfoOf(provider_->type).request_id_header;
  const std::string_view id = id_header.empty() ? head.Value(http::HeaderId::kXRequestId) : head.Value(id_header);
  ChooseReading(head, source, id, readable);
  if (unusable_) [[unlikely]] {
    return {Result::kUnusable, "unexpected Content-Encoding"};
  }
  if (!accepted()) [[unlikely]] {
    error_scan_.Decide(/*is_error=*/true);
    const bool is_unreadable = !readable && head.body != http::Head::Body::kNone;
    if (is_unreadable && !secrets().empty()) {
      return {Result::kReplaced,
              context_.arena->Join({"Provider '", provider_->name, "' sent an error in an unknown Content-Encoding."}),
              status_ >= 400 ? status_ : 502};
    }
  }
  RelayHeaders(head, source, id, out);
  if (request_.route().handling == routes::Handling::kPassthrough && streaming()) [[unlikely]] {
    client_.set_dialect(answer::HasFrames(head) ? model::Dialect::kConverse : request_.event_dialect());
  }
  if (client_.blocked()) [[unlikely]] {
    Pace(out);
  }
  return {};
}

void ResponseRelay::ChooseReading(const http::Head& head, const Source& source, std::string_view id, bool plain) {
  // Google's errors are JSON, but have the type of the stream that was requested.
  const bool events = plain && answer::HasEvents(head) && accepted() && status_ != 206 &&
                      (!translates() || (translation_->sees() & ResponseFilter::kEvents) != 0);
  suspect_path_ = source.may_lack_responses && plain;
  const bool filtered =
      filters_.sees(ResponseFilter::kBody) || (filters_.sees(ResponseFilter::kSmallJson) && plain &&
                                               MayBeSmallJson(head, request_, context_.options.body_bytes_max));
  const bool whole = !events && (filtered || client_.provisional() || suspect_path_ || client_.bedrock_form() ||
                                 (hides_usage_ && plain && RejectsBody(head.status)));
  if (events && request_.held() && request_.rules().endpoint != model::Endpoint::kMessages) {  // it has no choices
    completion_.ExpectChoicesOf(request_.abridged());
  }
  if (!(until_close_ || request_.stream()) || events || !plain || !accepted() || !IsJson(request_.rules(), head)) {
    balance_.Ignore();
  }
  if (whole || translates()) [[unlikely]] {
    held().upstream_id = id;
  }
  unusable_ = !plain && (whole || filters_.sees(answer::HasEvents(head) ? ResponseFilter::kEvents : 0));
  const bool collects = whole && (head.body != http::Head::Body::kNone || client_.provisional());
  reading_ = events ? Reading::kEvents : collects && !unusable_ ? Reading::kWhole : Reading::kBytes;
}

void ResponseRelay::RelayHeaders(const http::Head& head, const Source& source, std::string_view id, Outbox& out) {
  const bool events = reads_events();
  const answer::Passes passes = PassesOf(decompresses_, source.limited, *provider_);
  const std::string_view added = translation_ == nullptr || translates()
                                     ? std::string_view()
                                     : TranslationHeaders(*translation_, *context_.arena);  // its request was adapted
  if (translates()) [[unlikely]] {
    BeginTranslated(head, source.pause);
  } else if (reading_ == Reading::kWhole) [[unlikely]] {
    held().headers.Append(*context_.buffers, client_.RelayedHeaders(head, passes, id));
    held().headers.Append(*context_.buffers, added);
  } else {
    client_.set_upstream_id(id);
    client_.provisional() ? client_.Confirm() : client_.BeginRelayed(head, passes, added, events || decompresses_, out);
    if (!events && accepted() && (decompresses_ || answer::IsIdentity(head))) {
      reading_ = Reading::kJson;
    }
  }
  // Otherwise the request may be sent again, or be quoted in the error.
  if (head.status < 400 && (!reads_events() || client_.committed())) {
    request_.Release(!out.upstream.empty());
  }
  if (streaming() && client_.keepalive_at() == Instant::Never()) {
    client_.EnableKeepAlive(request_.takes_comments());
  }
}

// The provider's headers belong to its own protocol, so the client gets new ones. Those of a stream are sent with its
// first event, and until then another provider can still respond.
void ResponseRelay::BeginTranslated(const http::Head& head, Duration pause) {
  translation_->ReleaseBody();
  if (reads_events()) {
    return;
  }
  reading_ = Reading::kWhole;
  translation_->SetErrorKind(head.Value("x-amzn-errortype"));
  translation_->SetEmbeddedTokens(head.Value("x-amzn-bedrock-input-token-count"));
  held().headers.Append(*context_.buffers, head.Value(http::HeaderId::kRetryAfter));
  if (held_->headers.empty() && pause > Duration()) {
    constexpr int64_t kSecond = 1'000'000;
    held_->headers.Append(*context_.buffers, std::to_string((pause.micros() + kSecond - 1) / kSecond));
  }
}

ResponseRelay::Result ResponseRelay::OnBody(std::string_view bytes, Outbox& out) {
  if (first_byte_us_ == 0) {
    first_byte_us_ = std::max<int64_t>(request_.age().micros(), 1);
  }
  deadline_ = client_.blocked() ? deadline_ : context_.now + *idle_;
  return decompresses_ ? Decompress(bytes, out) : Read(bytes, out);
}

ResponseRelay::Result ResponseRelay::Decompress(std::string_view bytes, Outbox& out) {
  while (const std::optional<std::string_view> plain = held_->inflater->Next(bytes, *context_.arena)) {
    if (plain->empty()) {
      if (yielded()) {
        Pace(out);
      }
      return {};
    }
    if (const Result result = Read(*plain, out); result.kind != Result::kRunning) {
      return result;
    }
  }
  return {Result::kIncomplete, "its response cannot be decompressed"};
}

ResponseRelay::Result ResponseRelay::Continue(Outbox& out) {
  const bool done = std::exchange(provider_done_, false);  // These bytes have arrived before the end.
  const Result result = Decompress(held_->inflater->Resume(), out);
  provider_done_ = done;
  Pace(out);
  return result.kind == Result::kRunning && provider_done_ ? OnEnd(lost_, out) : result;
}

ResponseRelay::Result ResponseRelay::Read(std::string_view bytes, Outbox& out) {
  if (filters_.sees(ResponseFilter::kBytes)) [[unlikely]] {
    filters_.OnBytes(bytes);
  }
  if (held_ != nullptr) [[unlikely]] {
    if (held_->units.has_value()) {
      held_->units->Read(bytes);
    }
    if (held_->paid_tools.has_value()) {
      held_->paid_tools->Read(bytes);
    }
    if (held_->video != nullptr) {
      held_->video->OnBytes(bytes);
    }
    if (held_->diagnosis != nullptr) {
      held_->diagnosis->OnBytes(bytes);
    }
  }
  if (held_ != nullptr && held_->terms.has_value() && !reads_events()) [[unlikely]] {
    held_->terms->OnBytes(bytes);
  }
  if (tracer_.active() && accepted()) [[unlikely]] {
    tracer_.OnChunk(reads_events() || reading_ == Reading::kBytes ? std::string_view() : bytes, request_.age());
  }
  if (status_ >= 400) [[unlikely]] {
    NoteProviderError(bytes);
  }
  if (reads_events()) {
    return ReadEvents(bytes, out);
  }
  if (request_.rules().action == routes::Action::kGenerate && accepted()) {
    NoteStopInPart(bytes);
  }
  if (!balance_.ignored()) [[unlikely]] {
    balance_.Read(bytes);
  }
  if (reading_ == Reading::kWhole) [[unlikely]] {
    return Hold(bytes);
  }
  bytes = reading_ == Reading::kBytes ? MaskPart(bytes, /*last=*/false) : MeterAndMask(bytes);
  Write(filters_.Bypass(ResponseFilter::kBody, bytes), out);
  return {};
}

void ResponseRelay::NoteStop(std::string_view json) {
  stopped_ = std::max(stopped_, FindStop(json));
}

void ResponseRelay::NoteStopInPart(std::string_view bytes) {
  NoteStop(bytes);
  // Most responses arrive in one part, and no reason continues behind a brace.
  if (held_ == nullptr && (bytes.ends_with('}') || bytes.ends_with("}\n"))) [[likely]] {
    return;
  }

  std::string& tail = held().tail;
  NoteStop(tail.append(bytes.substr(0, kStopBytesMax)));
  if (bytes.size() > kStopBytesMax) {
    tail = bytes.substr(bytes.size() - kStopBytesMax);
  } else {
    tail.erase(0, tail.size() - std::min(tail.size(), kStopBytesMax));
  }
}

size_t ResponseRelay::announced_bytes() const {
  const bool known = reading_ == Reading::kWhole && !decompresses_;
  return known ? std::min<size_t>(content_length_, context_.options.body_bytes_max) : 0;
}

ResponseRelay::Result ResponseRelay::Hold(std::string_view bytes) {
  memory::BodyBuffer& body = held().body.Edit(*context_.buffers);
  if (body.size() + bytes.size() > context_.options.body_bytes_max) {
    unusable_ = true;
    return {Result::kUnusable, "it is larger than this gateway can check"};
  }
  if (!body.empty()) {  // after the first bytes the exchange has taken held_bytes() from the memory budget
    body.Reserve(*context_.buffers, announced_bytes());
  }
  body.Append(*context_.buffers, bytes);
  return {};
}

// Returns what the client gets of these bytes.
std::string_view ResponseRelay::MeterAndMask(std::string_view bytes) {
  if (client_.framing() == answer::Framing::kLength && carry_.empty() && bytes.size() == content_length_) {
    meter_.ReadWhole(bytes, tokens_);  // in place, because it arrived in one read
    return MaskBody(bytes);
  }
  if (bytes.size() <= llm::kErrorBytesMax && request_.metering() == routes::Metering::kReported &&
      MayBeWholeError(bytes)) [[unlikely]] {
    error_scan_.Decide(/*is_error=*/true);
  }
  meter_.ReadPart(bytes, carry_, *context_.buffers, tokens_);
  return MaskPart(bytes, /*last=*/false);
}

void ResponseRelay::Skip(std::string_view bytes) {
  if (!bytes.empty()) [[unlikely]] {
    meter_.ReadPart(bytes, carry_, *context_.buffers, tokens_);
    meter_.End(carry_, tokens_);
  }
}

void ResponseRelay::ReportHeld(model::UsageRecord& record, settlement::Ending& ending) {
  if (held_->units.has_value()) {
    held_->units->AddTo(tokens_.units);
    if (request_.rules().endpoint == model::Endpoint::kImages && tokens_.image_output == 0) {
      tokens_.image_output = tokens_.output;  // gpt-image-1 reports no details of its output
    }
  }
  if (held_->terms.has_value()) {
    ending.response_model = held_->terms->End(tokens_.tier);
  }
  if (held_->diagnosis != nullptr) {
    record.cache_diagnosis = held_->diagnosis->reason();
  }
}

void ResponseRelay::Report(model::UsageRecord& record, settlement::Ending& ending) {
  if (reading_ == Reading::kJson) {
    meter_.End(carry_, tokens_);
  }
  if (held_ != nullptr) [[unlikely]] {
    ReportHeld(record, ending);
  }
  if (translation_ != nullptr && translation_->failure() != nullptr) [[unlikely]] {
    // It has the provider's own words, which may quote the request.
    NoteError(llm::WithoutEchoes(translation_->failure()->message, sent()));
  }
  if (held_ != nullptr) [[unlikely]] {
    if (translation_ != nullptr && translation_->media_units().any()) {
      tokens_.units = translation_->media_units();
    }
    if (held_->video != nullptr) {
      held_->video->Report(*provider_, tokens_.units, record, ending);
    }
    ending.counts_operation = held_->counts_operation;
    record.NoteError(held_->error);
    ending.unmetered_tool = held_->paid_tools.has_value() ? held_->paid_tools->PaidTool() : std::string_view();
    if (!client_.committed()) {
      record.upstream_request_id = held_->upstream_id.view();
    }
  }
  record.status = record.status == 0 ? status_ : record.status;
  record.stream = record.stream || reads_events();
  record.time_to_first_token_us = first_byte_us_;
  record.tokens = tokens_;
  record.stopped = stopped_;
  // The text of a response that is no stream has not been counted, but it is most of the response.
  if (!meter_.reported() && !reads_events() && record.status / 100 == 2 &&
      request_.rules().action == routes::Action::kGenerate) [[unlikely]] {
    unreported_ = static_cast<uint32_t>(std::min<uint64_t>(record.response_bytes, INT32_MAX));
  }
  ending.executed = ending.executed || accepted();
  ending.usage_reported = meter_.reported();
  ending.unreported_output = unreported_output();
  ending.streamed_output = streamed_ / llm::kQuartersPerToken;
  ending.discarded = unusable_;
}

AttemptFailure ResponseRelay::failure() const {
  const dialect::Failure* const translated = translation_ == nullptr ? nullptr : translation_->failure();
  return translated == nullptr ? failure_ : FailureOf(llm::ClassOfStatus(translated->status));
}

void ResponseRelay::NoteError(std::string_view text) {
  if (held().error.empty()) {
    held_->error = text;
  }
}

void ResponseRelay::NoteProviderError(std::string_view said) {
  if (held().error.empty()) {
    const std::string text = ErrorTextOf(said);
    NoteError(text.empty() ? context_.arena->Join({"Provider '", provider_->name, "' reported an error."}) : text);
  }
}

llm::Sent ResponseRelay::sent() const {
  const std::string_view key = credential_ == nullptr ? request_.CredentialFor(*provider_) : credential_->header_lines;
  return {.request = request_.all(),
          .credential = provider_->fixed_headers.empty() ? key : context_.arena->Join({key, provider_->constant_lines}),
          .model = model_->view()};
}

ResponseRelay::Result ResponseRelay::OnEnd(bool lost, Outbox& out) {
  provider_done_ = true;
  lost_ = lost;
  if (paused_) [[unlikely]] {
    Pace(out);  // the connection returns to the pool unpaused
  }
  return filters_.waiting() || yielded() ? Result() : reads_events() ? EndStream(out) : Complete(out);
}

ResponseRelay::Result ResponseRelay::Complete(Outbox& out) {
  if (decompresses_ && (lost_ || !held_->inflater->between_members())) [[unlikely]] {
    return {Result::kIncomplete, "its compressed response is incomplete"};
  }
  if (!balance_.ignored() && !balance_.closed()) [[unlikely]] {
    return {Result::kIncomplete, "its JSON is incomplete"};
  }
  if (reading_ != Reading::kWhole) [[likely]] {
    if (held_ != nullptr && !held_->undecided.empty()) [[unlikely]] {
      Write(filters_.Bypass(ResponseFilter::kBody, MaskPart("", /*last=*/true)), out);
    }
    return {Result::kComplete};
  }
  memory::BodyBuffer& buffer = held_->body.Edit(*context_.buffers);
  buffer.Reserve(*context_.buffers, 1);  // an empty body needs its padding too
  const std::string_view body = buffer.view();
  if (hides_usage_ && RejectsBody(status_) && body.find("stream_options") != std::string_view::npos) {
    return {Result::kResendPlain};
  }
  if (suspect_path_ && !IsAboutModel(body)) {
    // A client can provoke a 404 by naming an object, which the error then quotes. That must not affect others.
    if (body.find_first_of("'`\\") == std::string_view::npos) {
      context_.health->ResponsesMissing(provider_->slot, context_.now);
    }
    return {Result::kResendAsChat};
  }
  if (!held_->rewording.has_value()) {  // an error costs nothing
    meter_.ReadWhole(body, tokens_);
  }
  return OnWhole(filters_.OnBody(MaskBody(body), &held_->body), out);
}

ResponseRelay::Result ResponseRelay::OnReply(int status, std::string_view body, Outbox& out) {
  const Filtered filtered = filters_.OnReply(status, body);
  if (reading_ == Reading::kWhole) {
    return OnWhole(filtered, out);
  }
  Result result = OnEvents(filtered, out);
  if (result.kind == Result::kRunning && !filters_.waiting()) {  // what has arrived in the meantime follows
    const std::string_view later = context_.arena->Copy(held().body.view());
    held_->body.Release();
    result = ReadEvents(later, out);
  }
  Pace(out);
  return result.kind == Result::kRunning && provider_done_ ? OnEnd(lost_, out) : result;
}

ResponseRelay::Result ResponseRelay::OnWhole(const Filtered& filtered, Outbox& out) {
  if (filters_.streams()) [[unlikely]] {  // the client has asked for a stream, and the translation has made one
    reading_ = Reading::kEvents;
    unreported_ = meter_.reported() ? 0 : static_cast<uint32_t>(held_->body.size());
  }
  if (filters_.streams() || filtered.kind != Filtered::kPassed) {
    return OnEvents(filtered, out);
  }
  client_.set_upstream_id(held_->upstream_id.view());
  if (client_.provisional()) {
    return SendAsEvent(filtered.output, out);
  }
  if (fill_ != nullptr) {
    fill_->Add(filtered.output);
  }
  if (filtered.output.bytes().size() >= Outbox::kLentBytesMin) {
    const memory::SharedBytes replaced = filters_.shared_output();
    out.Lend(replaced.owner != nullptr ? replaced : memory::SharedBytes{held_->body.view(), held_->body.Share()});
  }
  if (translates()) {
    SendTranslated(filtered.output, out);
  } else {
    client_.SendRelayed(status_, context_.arena->Copy(held_->headers.view()), filtered.output, out);
  }
  return {Result::kComplete};
}

// The provider responded without a stream after this node had begun one. The body becomes an event if the client can
// read it, and otherwise an error in the client's protocol.
ResponseRelay::Result ResponseRelay::SendAsEvent(Approved body, Outbox& out) {
  fill_ = nullptr;  // no other client could read that
  const int status = translates() ? translation_->status() : status_;
  const bool error = status >= 300 || llm::HasError(body.bytes());
  if (error) {
    NoteProviderError(body.bytes());
  }
  if (client_.WriteAsEvent(error, request_.route().action == routes::Action::kGenerate, body, out)) {
    return {Result::kComplete};
  }
  const std::string said = error ? ErrorTextOf(body.bytes()) : "";
  const bool plain = said.empty() || !(body.bytes().starts_with('{') || body.bytes().starts_with("data: {"));
  const std::string_view what = !error         ? "responded without a stream"
                                : status < 500 ? "rejected the request"
                                               : "failed";
  return {Result::kReplaced,
          context_.arena->Join({"Provider '", provider_->name, "' ", what, plain ? "." : ": ", plain ? "" : said}),
          status >= 400 ? status : 502};
}

void ResponseRelay::SendTranslated(Approved body, Outbox& out) {
  memory::Arena& arena = *context_.arena;
  const translation::Translation& translation = *translation_;
  if (!meter_.reported() && translation.embedded_tokens() > 0) {
    meter_.ReadWhole(body.bytes(), tokens_);  // the meter knows the client's name for them
  }
  std::string_view pause = held_->headers.view();
  if (pause.empty() && translation.retry_after_s() >= 0) {  // Google says it in the body
    pause = arena.Copy(std::to_string(translation.retry_after_s()));
  }
  const std::string_view headers =
      arena.Join({TranslationHeaders(translation, arena), pause.empty() ? "" : "Retry-After: ", pause,
                  pause.empty() ? "" : "\r\n"});
  client_.Send(translation.status(), translation.content_type(), body, headers, out);
}

}  // namespace aurora::exchange
