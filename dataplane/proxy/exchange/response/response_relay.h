// ResponseRelay: carries a provider's response through the filters to the client. It decompresses what a filter must
// read, splits a stream into events, and reads the usage and the provider's error into the usage record.
// Thread: one loop. Pure. Bounds: a response or an event that a filter must see whole has at most
// Options::body_bytes_max.
// Memory: a relayed response is not copied. A buffer is held only while an event is spread over several reads, while
// the usage of a JSON response in several reads is read, and while a filter needs the whole response or waits.
// Errors: each call returns how the response stands; the exchange decides what follows a failure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>

#include "dataplane/http/payload/echoes.h"
#include "dataplane/http/payload/last_event.h"
#include "dataplane/http/payload/sse.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/http/payload/unit_count.h"
#include "dataplane/http/payload/usage.h"
#include "dataplane/proxy/exchange/filter_chain.h"
#include "dataplane/proxy/exchange/request/client_request.h"
#include "dataplane/proxy/exchange/response/client_response.h"
#include "dataplane/proxy/exchange/tracer.h"
#include "shared/http/inflate.h"

namespace aurora::exchange {

// The headers that name what a translation has dropped, and token counts that are estimates.
std::string_view TranslationHeaders(const translation::Translation& translation, memory::Arena& arena);

class ResponseRelay {
 public:
  // The attempt that a response belongs to.
  struct Source {
    const model::Provider* provider = nullptr;
    const model::Credential* credential = nullptr;
    const model::Model* listed = nullptr;  // null: the catalog does not list the model
    Duration pause;                        // that the response asks for; needed only if it is translated
    bool limited = false;                  // this node reports its own rate limits instead of the provider's
    bool priced_by_tier = false;           // the service tier must be read too
    bool added_stream_options = false;     // needed only for an error
    bool may_lack_responses = false;       // a 404 of /responses, for a request that Chat Completions could serve
  };

  struct Result {
    enum Kind : uint8_t {
      kRunning,
      kComplete,         // the client has the whole response
      kCutShort,         // the client has an error event in its place
      kStreamBlocked,    // see FilterChain::rejection()
      kResponseBlocked,  // the same for a response that is no stream
      kUnusable,         // a filter cannot read it, because of `detail`
      kBroken,           // it cannot be continued, because of `detail`
      kResendPlain,      // the provider rejects the `stream_options` that this gateway added
      kResendAsChat,     // the provider has no /responses
    };
    Kind kind = kRunning;
    const char* detail = "";
  };

  ResponseRelay(const Context& context, ClientRequest& request, FilterChain& filters, ClientResponse& client,
                model::UsageRecord& record, Tracer& tracer)
      : context_(context), request_(request), filters_(filters), client_(client), record_(record), tracer_(tracer) {}

  Result Begin(const http::Head& head, const Source& source, Outbox& out);
  Result OnBody(std::string_view bytes, Outbox& out);
  Result OnEnd(Outbox& out);
  // The reply to a filter's question. Status 0: none came in time.
  Result OnReply(int status, std::string_view body, Outbox& out);
  void OnClientBlocked(Outbox& out);
  void OnClientDrained(Outbox& out);

  // Ends a response that the client has begun to receive, with an error in its protocol. False: the client has the
  // whole stream already, so it ends without the error.
  bool Break(const llm::ApiError& error, Outbox& out);
  // Forgets a response of which the client has received nothing.
  void Abandon();
  // Reads the rest of the usage. True: the provider has reported any.
  bool FinishUsage();

  // The provider has responded with 2xx.
  bool accepted() const { return accepted_; }
  // The result was kUnusable.
  bool unusable() const { return unusable_; }
  // Estimated tokens of the output that has passed since the provider last reported any.
  uint64_t unreported_output() const { return (unreported_ + llm::kQuartersPerToken - 1) / llm::kQuartersPerToken; }
  // The same of all events.
  uint64_t streamed_output() const { return streamed_ / llm::kQuartersPerToken; }

  // When the provider, the client or a filter's question has taken too long.
  Instant deadline() const { return deadline_; }
  // A translated stream has begun, but has not produced an event yet. Another provider can still respond.
  bool undecided() const { return undecided_; }
  // The client receives a provider's events. No total timeout applies to them.
  bool streaming() const { return streaming_; }
  // The provider has sent the last event of its stream, so OnEnd may be called however its connection ends.
  bool has_last_event() const;
  // Of a response that is collected for the filters, with the rest that it has announced.
  size_t held_bytes() const { return held_ == nullptr ? 0 : std::max(held_->body.size(), announced_bytes()); }
  bool client_blocked() const { return client_blocked_; }
  bool decompresses() const { return decompresses_; }
  // Whether a comment would neither add to a backlog nor split an event.
  bool takes_comment() const { return !client_blocked_ && reading_ != Reading::kLongEvent; }

 private:
  // An event longer than this is forwarded in parts, unless a filter must see it.
  static constexpr size_t kEventBytesMax = 64 * 1024;
  static constexpr size_t kInflateRoom = 16 * 1024;

  enum class Reading : uint8_t {
    kBytes,       // not read: an error, or an unknown encoding
    kJson,        // read for usage
    kCompressed,  // decompressed for usage; the client gets it as it is
    kEvents,      // read event by event
    kLongEvent,   // inside an event above kEventBytesMax; read for usage only
    kWhole,       // collected for the filters; the client has no headers yet
  };
  struct Held {
    memory::BodyBuffer headers;  // to relay with `body`; if it is translated, the value of Retry-After
    memory::BodyBuffer body;     // the whole response, or what arrived of a stream while a filter waited
  };

  // dataplane/proxy/exchange/response/response_relay.cc
  Result ChooseReading(const http::Head& head, const Source& source, bool plain, Outbox& out);
  void BeginTranslated(const http::Head& head, bool events, Duration pause);
  void BeginUnits(const model::Model* listed);
  void FinishUnits();
  bool StartInflater(const http::Head& head);
  Result Decompress(std::string_view bytes, Outbox& out);
  Result Read(std::string_view bytes, Outbox& out);
  Result Collect(std::string_view bytes);
  size_t announced_bytes() const;
  void ReadUsage(std::string_view bytes);
  Result Complete(Outbox& out);
  Result OnWhole(const Filtered& filtered, Outbox& out);
  Result SendAsEvent(std::string_view body, Outbox& out);
  void SendTranslated(std::string_view body, Outbox& out);
  Result End(Outbox& out);
  void Ask(const steps::Question& question, Outbox& out);
  void NoteError(std::string_view said);
  llm::Sent sent() const;
  Held& held();
  void Touch();

  // dataplane/proxy/exchange/response/relay_events.cc
  Result ReadEvents(std::string_view bytes, Outbox& out);
  Filtered FilterEvent(std::string_view raw);
  Result OnEvents(const Filtered& filtered, Outbox& out);
  Result HoldPart(std::string_view part, Outbox& out);
  void ForwardComments(Outbox& out);
  void ReadLongEvent(std::string_view part, bool last);
  Result EndStream(Outbox& out);
  Result OnLastEvents(const Filtered& filtered, Outbox& out);
  Result ResumeStream(const Filtered& filtered, Outbox& out);
  void Decide(Outbox& out);

  const Context& context_;
  ClientRequest& request_;
  FilterChain& filters_;
  ClientResponse& client_;
  model::UsageRecord& record_;
  Tracer& tracer_;
  const model::Provider* provider_ = nullptr;
  const model::Credential* credential_ = nullptr;
  Instant deadline_;
  uint64_t content_length_ = 0;
  uint64_t unreported_ = 0;   // quarters of a token
  uint64_t streamed_ = 0;     // the same
  memory::BodyBuffer carry_;  // the start of an event, or the meter's
  std::unique_ptr<Held> held_;
  std::unique_ptr<http::Inflater> inflater_;
  std::unique_ptr<llm::UnitCounter> units_;  // null: the response has none that its usage omits
  llm::SseSplitter splitter_;
  llm::UsageMeter meter_;
  llm::LastEventWatch last_event_;
  Reading reading_ = Reading::kBytes;
  bool accepted_ = false;
  bool unusable_ = false;
  bool undecided_ = false;
  bool streaming_ = false;
  bool decompresses_ = false;         // the client gets the response decompressed
  bool suspect_options_ : 1 = false;  // an error that may be due to `stream_options`
  bool suspect_path_ : 1 = false;     // see Source::may_lack_responses
  bool rewords_ : 1 = false;          // see translation::RewordRelayedError
  bool event_withheld_ : 1 = false;   // the filters have returned nothing for the latest event that they saw
  bool provider_done_ = false;
  bool client_blocked_ = false;
  bool event_dropped_ = false;  // the last one; if it ended in CR, the LF in the next read is dropped too
};

}  // namespace aurora::exchange
