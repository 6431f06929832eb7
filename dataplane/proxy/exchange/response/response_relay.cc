// The headers of a response, and bodies that are no stream.
#include "dataplane/proxy/exchange/response/response_relay.h"

#include <algorithm>
#include <string>

#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/payload/error_text.h"

namespace aurora::exchange {
namespace {

answer::Passes PassesOf(bool decompressed, bool limited) {
  if (decompressed) {
    return limited ? heads::ToCountedClientUnpacked : heads::ToClientUnpacked;
  }
  return limited ? heads::ToCountedClient : heads::ToClient;
}

bool RejectsBody(int status) {
  return status == 400 || status == 422;
}

// A 404 for an unknown model or deployment would be the same at another path.
bool IsAboutModel(std::string_view error) {
  return error.find("odel") != std::string_view::npos || error.find("eployment") != std::string_view::npos;
}

llm::UnitCounter::Of SearchUnitOf(const model::Provider& provider, const model::Model* listed, std::string_view model) {
  const bool by_query =
      (provider.dialect == model::Dialect::kGemini || provider.dialect == model::Dialect::kVertex) &&
      (listed != nullptr
           ? listed->capabilities
           : provider::CapabilitiesOf(provider.type, model, {.provider_overrides = provider.capability_overrides}))
          .bills_each_query;
  return by_query ? llm::UnitCounter::Of::kSearchQueries : llm::UnitCounter::Of::kSearches;
}

// Many servers copy these two protocols, with errors of their own.
bool MayReword(int status, const ClientRequest& request, const model::Provider& provider, const FilterChain& filters) {
  return (status == 400 || status == 413) && request.route().action == routes::Action::kGenerate &&
         !filters.translates_response() &&
         (provider.dialect == model::Dialect::kChat || provider.dialect == model::Dialect::kMessages);
}

// For a response that is relayed, although its request was adapted.
std::string_view AdaptedHeaders(const FilterChain& filters, memory::Arena& arena) {
  return filters.translation() == nullptr ? std::string_view() : TranslationHeaders(*filters.translation(), arena);
}

constexpr uint8_t kAnyEvents = steps::Step::kEvents | steps::Step::kUsageEvents;

bool ReadsEvents(const http::Head& head, const FilterChain& filters) {
  return answer::HasEvents(head) &&
         (!filters.translates_response() || (filters.translation()->sees() & kAnyEvents) != 0);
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

// A byte was transferred.
void ResponseRelay::Touch() {
  if (!client_blocked_) {
    deadline_ = context_.now + provider_->timeouts.idle;
  }
}

void ResponseRelay::Ask(const steps::Question& question, Outbox& out) {
  out.ask = &question;
  deadline_ = context_.now + question.timeout;
}

bool ResponseRelay::StartInflater(const http::Head& head) {
  if (!http::Inflater::Knows(head.Value(http::HeaderId::kContentEncoding))) {
    return false;
  }
  inflater_ = std::make_unique<http::Inflater>();
  return true;
}

// Called while the request is still held.
void ResponseRelay::BeginUnits(const model::Model* listed) {
  const routes::RouteInfo& route = request_.rules();
  if (request_.metering() == routes::Metering::kFree) {
    return;
  }
  if (route.operation == "/audio/speech") {
    record_.tokens.units.speech_characters = llm::SpeechCharacters(request_.body());
  } else if (route.endpoint == model::Endpoint::kImages || route.suffix == ":predict") {
    units_ = std::make_unique<llm::UnitCounter>(llm::UnitCounter::Of::kImages);
  } else if (route.action == routes::Action::kGenerate &&
             (route.dialect != model::Dialect::kMessages || filters_.translation() != nullptr) &&
             (!request_.held() || llm::MayAskForSearch(request_.abridged()))) {
    units_ = std::make_unique<llm::UnitCounter>(SearchUnitOf(*provider_, listed, record_.model.view()));
  }
}

void ResponseRelay::FinishUnits() {
  model::TokenCounts& tokens = record_.tokens;
  units_->AddTo(tokens.units);
  if (request_.rules().endpoint == model::Endpoint::kImages && tokens.image_output == 0) {
    tokens.image_output = tokens.output;  // gpt-image-1 reports no details of its output
  }
}

ResponseRelay::Result ResponseRelay::Begin(const http::Head& head, const Source& source, Outbox& out) {
  provider_ = source.provider;
  credential_ = source.credential;
  content_length_ = head.content_length;
  accepted_ = head.status < 300;
  unreported_ = streamed_ = 0;
  deadline_ = context_.now + provider_->timeouts.first_byte;
  record_.status = static_cast<uint16_t>(head.status);
  const std::string_view id_header = provider::InfoOf(provider_->type).request_id_header;
  record_.upstream_request_id = id_header.empty() ? head.Value(http::HeaderId::kXRequestId) : head.Value(id_header);
  if (source.priced_by_tier) {
    meter_.WatchTier();
  }
  if (accepted_ && (request_.rules().endpoint != model::Endpoint::kChatCompletions || filters_.translation())) {
    BeginUnits(source.listed);
  }
  const bool identity = answer::IsIdentity(head);
  if (!identity) [[unlikely]] {
    const int reads = steps::Step::kBytes | (answer::HasEvents(head) ? kAnyEvents : +steps::Step::kAnswer);
    const bool filtered = (filters_.sees() & reads) != 0;
    decompresses_ = (filtered || client_.provisional() || filters_.translates_response()) && StartInflater(head);
  }
  const Result result = ChooseReading(head, source, identity || decompresses_, out);
  if (request_.route().handling == routes::Handling::kPassthrough && streaming_) [[unlikely]] {
    client_.set_dialect(answer::HasFrames(head) ? model::Dialect::kConverse : request_.event_dialect());
  }
  return result;
}

// `plain`: the body can be read here.
ResponseRelay::Result ResponseRelay::ChooseReading(const http::Head& head, const Source& source, bool plain,
                                                   Outbox& out) {
  const bool events = plain && ReadsEvents(head, filters_);
  record_.stream |= events;
  suspect_options_ = RejectsBody(head.status) && source.added_stream_options && plain;
  suspect_path_ = source.may_lack_responses && plain;
  rewords_ = plain && MayReword(head.status, request_, *provider_, filters_);
  const bool whole = !events && ((filters_.sees() & steps::Step::kAnswer) != 0 || client_.provisional() ||
                                 suspect_options_ || suspect_path_ || rewords_);
  const answer::Passes passes = PassesOf(decompresses_, source.limited);
  if (filters_.translates_response() && plain) [[unlikely]] {
    BeginTranslated(head, events, source.pause);
  } else if (whole && !plain) [[unlikely]] {
    unusable_ = true;
    return {Result::kUnusable, "unexpected Content-Encoding"};
  } else if (whole && head.body != http::Head::Body::kNone) [[unlikely]] {
    reading_ = Reading::kWhole;
    held().headers.Append(*context_.buffers, client_.RelayedHeaders(head, passes));
    held().headers.Append(*context_.buffers, AdaptedHeaders(filters_, *context_.arena));
  } else if (client_.provisional()) {
    client_.Confirm();
    reading_ = Reading::kEvents;
  } else {
    client_.BeginRelayed(head, passes, AdaptedHeaders(filters_, *context_.arena),
                         events && (filters_.sees() & kAnyEvents) != 0, out);
    if (events) {
      reading_ = Reading::kEvents;
    } else if (head.status < 300 && plain) {
      reading_ = Reading::kJson;
    } else if (head.status < 300 && StartInflater(head)) {
      reading_ = Reading::kCompressed;
    }
  }
  if (head.status < 400 && !undecided_) {  // otherwise the request may be sent again, or be quoted in the error
    request_.Release(!out.upstream.empty());
  }
  client_.EnableKeepAlive(events && request_.takes_comments());
  streaming_ = events && !undecided_;
  return {};
}

// The provider's headers belong to its own protocol, so the client gets new ones.
void ResponseRelay::BeginTranslated(const http::Head& head, bool events, Duration pause) {
  translation::Translation& translation = *filters_.translation();
  translation.ReleaseBody();
  if (events && head.status < 300) {
    reading_ = Reading::kEvents;
    undecided_ = true;
    return;
  }
  reading_ = Reading::kWhole;
  translation.SetErrorKind(head.Value("x-amzn-errortype"));
  held().headers.Append(*context_.buffers, head.Value(http::HeaderId::kRetryAfter));
  if (held_->headers.empty() && pause > Duration()) {
    constexpr int64_t kSecond = 1'000'000;
    held_->headers.Append(*context_.buffers, std::to_string((pause.micros() + kSecond - 1) / kSecond));
  }
}

ResponseRelay::Result ResponseRelay::OnBody(std::string_view bytes, Outbox& out) {
  client_.PostponeKeepAlive();
  if (record_.time_to_first_token_us == 0) {
    record_.time_to_first_token_us = std::max<int64_t>(request_.age().micros(), 1);
  }
  return decompresses_ ? Decompress(bytes, out) : Read(bytes, out);
}

ResponseRelay::Result ResponseRelay::Decompress(std::string_view bytes, Outbox& out) {
  Result result;
  size_t size = 0;
  do {
    char* const room = context_.arena->Allocate(kInflateRoom);
    const absl::StatusOr<size_t> written = inflater_->Next(bytes, {room, kInflateRoom});
    if (!written.ok()) {
      return {Result::kBroken, "its response cannot be decompressed"};
    }
    size = *written;
    context_.arena->ShrinkTo(room + size);
    if (size > 0) {
      result = Read({room, size}, out);
    }
  } while (result.kind == Result::kRunning && (!bytes.empty() || size == kInflateRoom));
  return result;
}

ResponseRelay::Result ResponseRelay::Read(std::string_view bytes, Outbox& out) {
  if ((filters_.sees() & steps::Step::kBytes) != 0) [[unlikely]] {
    filters_.OnBytes(bytes);
  }
  if (units_ != nullptr) [[unlikely]] {
    units_->Read(bytes);
  }
  if (filters_.waiting()) [[unlikely]] {
    held().body.Append(*context_.buffers, bytes);  // the provider is paused, but these bytes were on their way
    return {};
  }
  Touch();
  if (tracer_.active() && reading_ != Reading::kCompressed && record_.status < 300) [[unlikely]] {
    tracer_.OnChunk(bytes, request_.age());
  }
  if (record_.status >= 400) [[unlikely]] {
    NoteError(bytes);
  }
  switch (reading_) {
    case Reading::kEvents:
    case Reading::kLongEvent:
      return ReadEvents(bytes, out);
    case Reading::kWhole:
      return Collect(bytes);
    case Reading::kJson:
    case Reading::kCompressed:
      ReadUsage(bytes);
      break;
    case Reading::kBytes:
      break;
  }
  client_.Write(bytes, out);
  return {};
}

size_t ResponseRelay::announced_bytes() const {
  const bool known = reading_ == Reading::kWhole && !decompresses_;
  return known ? std::min<size_t>(content_length_, context_.options.body_bytes_max) : 0;
}

ResponseRelay::Result ResponseRelay::Collect(std::string_view bytes) {
  if (held_->body.size() + bytes.size() > context_.options.body_bytes_max) {
    unusable_ = true;
    return {Result::kUnusable, "it is larger than this gateway can check"};
  }
  if (!held_->body.empty()) {  // after the first bytes the exchange has taken held_bytes() from the memory budget
    held_->body.Reserve(*context_.buffers, announced_bytes());
  }
  held_->body.Append(*context_.buffers, bytes);
  return {};
}

void ResponseRelay::ReadUsage(std::string_view bytes) {
  if (reading_ == Reading::kCompressed) [[unlikely]] {
    char* const room = context_.arena->Allocate(kInflateRoom);
    if (!meter_.ReadPacked(bytes, *inflater_, {room, kInflateRoom}, carry_, *context_.buffers, record_.tokens)) {
      meter_.End(carry_, record_.tokens);
      reading_ = Reading::kBytes;
    }
    context_.arena->ShrinkTo(room);
  } else if (client_.framing() == answer::Framing::kLength && carry_.empty() && bytes.size() == content_length_) {
    meter_.ReadWhole(bytes, record_.tokens);  // in place, because it arrived in one read
  } else {
    meter_.ReadPart(bytes, carry_, *context_.buffers, record_.tokens);
  }
}

bool ResponseRelay::FinishUsage() {
  if (reading_ == Reading::kJson || reading_ == Reading::kCompressed) {
    meter_.End(carry_, record_.tokens);
  }
  if (units_ != nullptr) [[unlikely]] {
    FinishUnits();
  }
  // The text of a response that is no stream has not been counted, but it is most of the response.
  const bool whole = reading_ != Reading::kEvents && reading_ != Reading::kLongEvent;
  if (!meter_.reported() && whole && accepted_ && request_.rules().action == routes::Action::kGenerate) [[unlikely]] {
    unreported_ = std::max<uint64_t>(unreported_, record_.status < 300 ? record_.response_bytes : 0);
  }
  return meter_.reported();
}

// Keeps for the request log what the provider says of its failure.
void ResponseRelay::NoteError(std::string_view said) {
  if (record_.error.view().empty()) {
    const std::string text = llm::ErrorText(said, sent());
    record_.error = text.empty() ? context_.arena->Join({"Provider '", provider_->name, "' reported an error."}) : text;
  }
}

llm::Sent ResponseRelay::sent() const {
  return {.request = request_.all(),
          .credential = credential_ == nullptr ? std::string_view() : credential_->header_lines,
          .model = record_.model.view()};
}

ResponseRelay::Result ResponseRelay::OnEnd(Outbox& out) {
  provider_done_ = true;
  if (client_blocked_ || filters_.waiting()) {
    out.resume_upstream = true;  // the connection returns to the pool unpaused
  }
  return filters_.waiting() ? Result() : Complete(out);
}

ResponseRelay::Result ResponseRelay::Complete(Outbox& out) {
  if (reading_ == Reading::kEvents || reading_ == Reading::kLongEvent) {
    return EndStream(out);
  }
  if (reading_ != Reading::kWhole) [[likely]] {
    return End(out);
  }
  if (decompresses_ && !inflater_->between_members()) {
    return {Result::kBroken, "its compressed response is incomplete"};
  }
  held_->body.Reserve(*context_.buffers, 1);  // an empty body needs its padding too
  const std::string_view body = held_->body.view();
  if (suspect_options_ && body.find("stream_options") != std::string_view::npos) {
    return {Result::kResendPlain};
  }
  if (suspect_path_ && !IsAboutModel(body)) {
    // A client can provoke a 404 by naming an object, which the error then quotes. That must not affect others.
    if (body.find_first_of("'`\\") == std::string_view::npos) {
      context_.health->ResponsesMissing(provider_->slot, context_.now);
    }
    return {Result::kResendAsChat};
  }
  if (!rewords_) {  // an error costs nothing
    meter_.ReadWhole(body, record_.tokens);
  }
  const std::string reworded = rewords_ ? translation::RewordRelayedError(request_.route().dialect, body) : "";
  if (!reworded.empty()) {  // a filter that waits borrows the body, so it cannot lie in the arena
    held_->body.Clear();
    held_->body.Append(*context_.buffers, reworded);
  }
  return OnWhole(filters_.OnResponse(record_.status, held_->body.view()), out);
}

ResponseRelay::Result ResponseRelay::OnReply(int status, std::string_view body, Outbox& out) {
  Touch();
  return reading_ == Reading::kWhole ? OnWhole(filters_.OnResponseReply(status, body, record_.status), out)
                                     : ResumeStream(filters_.OnEventReply(status, body), out);
}

ResponseRelay::Result ResponseRelay::OnWhole(const Filtered& filtered, Outbox& out) {
  if (filters_.translation() != nullptr && filters_.translation()->wrote_stream()) [[unlikely]] {
    reading_ = Reading::kEvents;
    undecided_ = true;
    unreported_ = meter_.reported() ? 0 : held_->body.size();
    return OnLastEvents(filtered, out);
  }
  if (filtered.kind == Filtered::kAsk) {
    Ask(*filtered.question, out);
    return {};
  }
  if (filtered.kind == Filtered::kBlock) {
    return {Result::kResponseBlocked};
  }
  if (client_.provisional()) {
    return SendAsEvent(filtered.text, out);
  }
  if (filters_.translation() != nullptr) {
    SendTranslated(filtered.text, out);
  } else {
    client_.SendRelayed(context_.arena->Copy(held_->headers.view()), filtered.text, out);
  }
  return End(out);
}

// The provider responded without a stream after this node had begun one. The body becomes an event: an error if the
// status says so, otherwise the whole response.
ResponseRelay::Result ResponseRelay::SendAsEvent(std::string_view body, Outbox& out) {
  memory::Arena& arena = *context_.arena;
  const bool error = record_.status >= 400;
  if (error && !body.starts_with('{')) {
    Break({record_.status, "provider_error",
           arena.Join({"Provider '", provider_->name,
                       "' rejected the "
                       "request."}),
           ""},
          out);
    return {Result::kCutShort};
  }
  client_.Write(error && client_.dialect() == model::Dialect::kAnthropic ? "event: error\ndata: " : "data: ", out);
  for (size_t end = body.find('\n'); end != std::string_view::npos; end = body.find('\n')) {
    client_.Write(arena.Join({body.substr(0, end), "\ndata: "}), out);
    body.remove_prefix(end + 1);
  }
  client_.Write(body, out);
  const bool chat = client_.dialect() == model::Dialect::kChat && request_.route().action == routes::Action::kGenerate;
  client_.Write(error || !chat ? "\n\n" : "\n\ndata: [DONE]\n\n", out);
  if (error) {
    client_.CloseConnection();
  }
  return End(out);
}

void ResponseRelay::SendTranslated(std::string_view body, Outbox& out) {
  memory::Arena& arena = *context_.arena;
  const translation::Translation& translation = *filters_.translation();
  if (!meter_.reported() && translation.embedded_tokens() > 0) {
    meter_.ReadWhole(body, record_.tokens);  // the meter knows the client's name for them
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

ResponseRelay::Result ResponseRelay::End(Outbox& out) {
  client_.End(out);
  return {Result::kComplete};
}

void ResponseRelay::Abandon() {
  reading_ = Reading::kBytes;
  undecided_ = decompresses_ = provider_done_ = event_withheld_ = false;
  carry_.Release();
  splitter_ = {};
  last_event_ = {};
  held_.reset();
  inflater_.reset();
  units_.reset();
  filters_.DropResponse();
  record_.time_to_first_token_us = 0;
}

void ResponseRelay::OnClientBlocked(Outbox& out) {
  if (!client_blocked_) {
    client_blocked_ = true;
    out.pause_upstream = true;
    deadline_ = context_.now + context_.options.body_timeout;  // from now on the client must make progress
  }
}

void ResponseRelay::OnClientDrained(Outbox& out) {
  if (client_blocked_) {
    client_blocked_ = false;
    out.resume_upstream = !filters_.waiting();
    Touch();
  }
}

}  // namespace aurora::exchange
