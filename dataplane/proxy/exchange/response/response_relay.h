// ResponseRelay: carries the response of one attempt to the client. Its bytes are decompressed, divided into events,
// metered, filtered and written, in this order. It cannot reach the usage record before Report, so an attempt that is
// given up leaves nothing behind.
// Thread: one loop. Pure. Bounds: a response or an event that a filter must see whole has at most
// Options::body_bytes_max.
// Memory: a relayed response is not copied. A buffer is held only while an event is spread over several reads, while
// the usage of a JSON response in several reads is read, and while a filter needs the whole response or waits.
// Always: neither the client nor the request log gets the provider's credential in a header or an error.
// Errors: each call returns how the response stands; dataplane/proxy/exchange/ending.h decides what follows.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/http/payload/completion.h"
#include "dataplane/http/payload/echoes.h"
#include "dataplane/http/payload/error_scan.h"
#include "dataplane/http/payload/repeated_deltas.h"
#include "dataplane/http/payload/secret_mask.h"
#include "dataplane/http/payload/skeleton.h"
#include "dataplane/http/payload/sse.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/http/payload/unit_count.h"
#include "dataplane/http/payload/usage.h"
#include "dataplane/proxy/exchange/filter_chain.h"
#include "dataplane/proxy/exchange/request/client_request.h"
#include "dataplane/proxy/exchange/response/billing_terms.h"
#include "dataplane/proxy/exchange/response/cache_diagnosis.h"
#include "dataplane/proxy/exchange/response/cache_lookup.h"
#include "dataplane/proxy/exchange/response/paced_inflater.h"
#include "dataplane/proxy/exchange/response/video_bill.h"
#include "dataplane/proxy/settlement/settlement.h"
#include "dataplane/telemetry/tracing/tracer.h"

namespace aurora::exchange {

// The headers that name what a translation has dropped, and token counts that are estimates.
std::string_view TranslationHeaders(const translation::Translation& translation, memory::Arena& arena);

class ResponseRelay {
 public:
  using ModelName = decltype(model::UsageRecord::model);
  // The attempt that a response belongs to. What it refers to outlives the relay.
  struct Source {
    const model::Provider* provider = nullptr;
    const model::Credential* credential = nullptr;
    const model::Model* listed = nullptr;  // null: the catalog does not list the model
    const ModelName* model = nullptr;
    translation::Translation* translation = nullptr;
    const RequestFilters& workflow;
    const std::shared_ptr<const model::Snapshot>& snapshot;
    Duration pause = {};              // that the response asks for; needed only if it is translated
    bool limited = false;             // this node reports its own rate limits instead of the provider's
    bool may_lack_responses = false;  // a 404 of /responses, for a request that Chat Completions could serve
    const Duration* idle = nullptr;   // instead of the provider's timeout
  };

  struct Result {
    enum Kind : uint8_t {
      kRunning,
      kComplete,
      kBlocked,       // see ResponseFilters::rejection()
      kReplaced,      // it cannot be relayed, so the client gets the error `detail` with `status` instead
      kUnusable,      // a filter cannot read it, because of `detail`
      kIncomplete,    // the provider has ended it too early, as `detail` says
      kLost,          // the same by a failure of the connection
      kResendPlain,   // the provider rejects the `stream_options` that this gateway added
      kResendAsChat,  // the provider has no /responses
    };
    Kind kind = kRunning;
    std::string_view detail = {};
    int status = 0;
  };

  ResponseRelay(const Context& context, ClientRequest& request, ClientResponse& client, Tracer& tracer)
      : context_(context), request_(request), client_(client), tracer_(tracer) {}

  // This gateway has added `stream_options`, so the client has not asked for the usage.
  void set_hides_usage(bool hides) { hides_usage_ = hides; }
  // `cache` is null if the response may not be stored.
  Result Begin(const http::Head& head, const Source& source, const CacheLookup* cache, Outbox& out);
  Result OnBody(std::string_view bytes, Outbox& out);
  // `lost`: the connection has failed instead.
  Result OnEnd(bool lost, Outbox& out);
  // The reply to a filter's question. Status 0: none came in time.
  Result OnReply(int status, std::string_view body, Outbox& out);
  // Decompression has had its share of an iteration of the loop. Call Continue at the deadline.
  bool yielded() const { return decompresses_ && held_->inflater->paused(); }
  Result Continue(Outbox& out);
  // The provider is paused exactly while the client is blocked, a filter waits, or decompression has yielded.
  void Pace(Outbox& out);
  // Ends a stream that the client has begun to receive, with an error in its protocol.
  void Break(const llm::ApiError& error, Outbox& out);

  // Reads the usage in the start of a response that may not be relayed.
  void Skip(std::string_view bytes);
  // Keeps the first error for the request log.
  void NoteError(std::string_view text);
  // The attempt is over.
  void Report(model::UsageRecord& record, settlement::Ending& ending);

  // The provider has responded with 2xx.
  bool accepted() const { return status_ / 100 == 2; }
  // What its events have reported.
  AttemptFailure failure() const;
  const model::TokenCounts& reported_tokens() const { return tokens_; }
  // Reported and estimated tokens.
  uint64_t output_so_far() const { return static_cast<uint64_t>(tokens_.output) + unreported_output(); }
  // When the provider, the client or a filter's question has taken too long.
  Instant deadline() const { return filters_.waiting() ? filters_.call().deadline() : deadline_; }
  bool reads_events() const { return reading_ == Reading::kEvents || reading_ == Reading::kLongEvent; }
  // The client receives a provider's events. No total timeout applies to them.
  bool streaming() const { return reads_events() && client_.committed(); }
  bool between_events() const { return reading_ != Reading::kLongEvent && !open_event_; }
  // The provider has sent the last event of its stream, so it does not matter how its connection ends.
  bool has_last_event() const { return completion_.has_last_event() && reading_ == Reading::kEvents && carry_.empty(); }
  bool delivered_last_event() const {
    return !filters_.withholds() && (translates() ? translation_->finished() : has_last_event());
  }
  // With the rest that a collected response has announced.
  size_t held_bytes() const {
    return carry_.size() + filters_.held_bytes() +
           (held_ == nullptr ? 0 : std::max(held_->body.size(), announced_bytes()));
  }
  const ResponseFilters& filters() const { return filters_; }
  CacheFill* fill() const { return fill_.get(); }

 private:
  // An event longer than this is forwarded in parts, unless a filter must see it.
  static constexpr size_t kEventBytesMax = 64 * 1024;

  enum class Reading : uint8_t {
    kBytes,      // not read: an error, or an unknown encoding
    kJson,       // read for usage
    kEvents,     // read event by event
    kLongEvent,  // inside an event above kEventBytesMax; read for its usage and its facts only
    kWhole,      // collected for the filters; the client has no headers yet
  };
  // What most responses do not need.
  struct Held {
    memory::BodyBuffer headers;  // to relay with `body`; if it is translated, the value of Retry-After
    memory::SharedBuffer body;   // the whole response, or what arrived of a stream while a filter waited
    model::FixedString<64> upstream_id;
    std::string error;
    std::string undecided;  // the end of an error so far, which may be the beginning of a secret
    std::string tail;       // the end of a document so far, which may be the beginning of its stop reason
    llm::Skeleton long_event;
    std::optional<PacedInflater> inflater;
    std::optional<translation::ErrorRewording> rewording;
    std::optional<llm::UnitCounter> units;  // empty: the response has none that its usage omits
    std::optional<llm::UnitCounter> paid_tools;
    std::optional<BillingTerms> terms;
    std::unique_ptr<VideoBill> video;
    std::unique_ptr<CacheDiagnosis> diagnosis;
    bool counts_operation = false;  // see settlement::Ending
  };

  // dataplane/proxy/exchange/response/response_relay.cc
  void ChooseReading(const http::Head& head, const Source& source, std::string_view id, bool plain);
  void RelayHeaders(const http::Head& head, const Source& source, std::string_view id, Outbox& out);
  void BeginTranslated(const http::Head& head, Duration pause);
  void ReportHeld(model::UsageRecord& record, settlement::Ending& ending);
  void BeginMetering(const http::Head& head, const model::Model* listed);
  void BeginUnits(const model::Model* listed);
  Result Decompress(std::string_view bytes, Outbox& out);
  Result Read(std::string_view bytes, Outbox& out);
  void NoteStop(std::string_view json);
  void NoteStopInPart(std::string_view bytes);
  Result Hold(std::string_view bytes);
  size_t announced_bytes() const;
  std::string_view MeterAndMask(std::string_view bytes);
  Result Complete(Outbox& out);
  Result OnWhole(const Filtered& filtered, Outbox& out);
  Result SendAsEvent(Approved body, Outbox& out);
  void SendTranslated(Approved body, Outbox& out);
  void NoteProviderError(std::string_view said);
  llm::Sent sent() const;
  Held& held();
  bool translates() const { return translation_ != nullptr && !translation_->relays_answer(); }
  uint64_t unreported_output() const { return (unreported_ + llm::kQuartersPerToken - 1) / llm::kQuartersPerToken; }

  // dataplane/proxy/exchange/response/relay_events.cc
  Result ReadEvents(std::string_view bytes, Outbox& out);
  void Note(const llm::EventFacts& facts);
  Filtered FilterEvent(std::string_view raw);
  Result OnEvents(const Filtered& filtered, Outbox& out);
  void Write(Approved bytes, Outbox& out);
  void Commit(Outbox& out);
  std::string_view TakeCarry();
  Result HoldPart(std::string_view part, Outbox& out);
  void ReadUsageEvent(llm::SseEvent& event, std::string_view& raw);
  void ReadLongEvent(std::string_view part, bool last);
  Result ReadRest(const Result& incomplete, Outbox& out);
  bool IsComplete() const;
  Result EndStream(Outbox& out);

  // dataplane/proxy/exchange/response/relay_secrets.cc
  llm::SecretMask secrets() const {
    return {*provider_, credential_, accepted() ? llm::SecretMask::Under::kSuccess : llm::SecretMask::Under::kFailure};
  }
  bool IsError(std::string_view body) const;
  std::string_view MaskBody(std::string_view body) const;
  std::string_view MaskPart(std::string_view part, bool last);
  std::string ErrorTextOf(std::string_view said) const;

  const Context& context_;
  ClientRequest& request_;
  ClientResponse& client_;
  Tracer& tracer_;
  const model::Provider* provider_ = nullptr;
  const model::Credential* credential_ = nullptr;
  translation::Translation* translation_ = nullptr;
  const ModelName* model_ = nullptr;
  const Duration* idle_ = nullptr;
  Instant deadline_;
  uint32_t unreported_ = 0;  // quarters of a token that have passed since the provider last reported any
  uint32_t streamed_ = 0;    // the same of all events
  int64_t first_byte_us_ = 0;
  model::TokenCounts tokens_;
  memory::BodyBuffer carry_;  // the start of an event, or the meter's
  std::unique_ptr<Held> held_;
  std::unique_ptr<llm::RepeatedDeltas> deltas_;
  ResponseFilters filters_;
  std::unique_ptr<CacheFill> fill_;
  uint32_t content_length_ = 0;  // It saturates, because no longer body is held or arrives in one read.
  llm::SseSplitter splitter_;
  llm::JsonBalance balance_;
  llm::UsageMeter meter_;
  llm::StreamCompletion completion_;
  uint16_t status_ = 0;
  llm::ErrorScan error_scan_;
  Reading reading_ = Reading::kBytes;
  AttemptFailure failure_ = AttemptFailure::kNone;
  model::Stopped stopped_ = model::Stopped::kNot;
  bool decompresses_ = false;  // the client gets the response decompressed
  bool provider_done_ = false;
  bool until_close_ : 1 = false;  // so HTTP cannot tell whether the body is complete
  bool lost_ : 1 = false;         // see OnEnd
  bool unusable_ : 1 = false;
  bool hides_usage_ : 1 = false;
  bool suspect_path_ : 1 = false;  // see Source::may_lack_responses
  bool paused_ : 1 = false;
  bool open_event_ : 1 = false;  // the client's last event lacks its blank line
  bool added_lf_ : 1 = false;    // the latest event ended inside its CRLF, and has got its LF in advance
};

}  // namespace aurora::exchange
