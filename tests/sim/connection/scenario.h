// Scenario and Script: everything that a seed chooses. Thread: values.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/rng.h"
#include "shared/base/time.h"
#include "tests/sim/connection/kernel.h"

namespace aurora::connsim {

// The gateway's settings. They are shorter than the defaults, because every tick of the loop costs time.
inline constexpr Duration kKeepAlive = Duration::Seconds(1);
inline constexpr Duration kProviderTimeout = Duration::Seconds(4);
inline constexpr Duration kHookTimeout = Duration::Seconds(4);
inline constexpr Duration kClientTimeout = Duration::Seconds(6);
inline constexpr Duration kIdleTimeout = Duration::Seconds(8);
inline constexpr Duration kPace = Duration::Seconds(1);
inline constexpr size_t kHighWatermark = 4096;
// How much of a stream may wait for a webhook or judge. It is no setting.
inline constexpr size_t kWithheldBytesMax = size_t{16} << 20;

inline constexpr uint16_t kActivePort = 8080;
inline constexpr uint16_t kPassivePort = 8081;
inline constexpr uint16_t kPeerPort = 7950;
inline constexpr uint16_t kFirstTargetPort = 9000;
inline constexpr uint16_t kWebhookPort = 9100;
inline constexpr uint16_t kJudgePort = 9101;

inline constexpr std::string_view kApiKey = "sk-aurora-simulated";
inline constexpr std::string_view kPromptSecret = "bob@example.com";
inline constexpr std::string_view kSecretSlice = kPromptSecret.substr(0, 11);
inline constexpr std::string_view kRequestState = "second-step";  // in each MCP result
inline constexpr std::string_view kPdfInBase64 = "JVBERi0xLjQKJeLjz9MK";
inline constexpr std::string_view kForbiddenWord = "swordfish";
inline constexpr std::string_view kPrivateWord = "private";  // a webhook may replace it
inline constexpr std::string_view kPrivateReplacement = "PRIVATE";

enum class Api : uint8_t { kChat, kResponses, kMessages, kGemini, kMcp, kRealtime };
inline constexpr std::array<std::string_view, 6> kApiNames = {"Chat",   "Responses", "Messages",
                                                              "Gemini", "MCP",       "Realtime"};

enum class Vendor : uint8_t { kOpenAi, kChatOnly, kAnthropic, kGoogle, kMcp };
inline constexpr std::array<std::string_view, 5> kVendorNames = {"openai", "deepseek", "anthropic", "gemini", "mcp"};

// The guardrails of a workflow, as bits.
enum Guard : uint8_t {
  kRedacts = 1,
  kBlocksWord = 2,
  kWebhook = 4,
  kJudge = 8,
  kMatchesNothing = 16,
  kRedactsInput = 32,
  kInputWebhook = 64,
};
inline constexpr std::array<std::string_view, 7> kGuardNames = {"pii",   "regex",     "webhook",      "judge",
                                                                "inert", "input-pii", "input-webhook"};

// A provider with one model, or the MCP server.
struct Target {
  Vendor vendor = Vendor::kOpenAi;
  uint8_t guards = 0;
  bool flaky = false;   // it refuses or ignores some connections
  bool paced = false;   // it has a Capacity of one running request and one request in kPace
  bool denied = false;  // to the key
  bool pool = false;    // of two servers
};
inline constexpr size_t kProviders = 3;
inline constexpr size_t kMcpTarget = kProviders;
std::string ProviderName(size_t target);
std::string ModelName(size_t target);

enum class Verdict : uint8_t { kAllow, kReplace, kBlock, kError, kGarbage, kReset, kStall };
inline constexpr std::array<std::string_view, 7> kVerdictNames = {"allow",   "replace", "block", "error",
                                                                  "garbage", "reset",   "stall"};
// What a webhook or judge does with a text.
struct HookScript {
  Verdict verdict = Verdict::kAllow;
  Duration delay;
};

enum class Fault : uint8_t {
  kNone,
  // Instead of a response:
  kReset,
  kStall,
  kRedirect,
  kRedirectWithoutLocation,
  kRateLimit,
  kServerError,
  kContextOverflow,
  kUnsupported,  // rejects stream_options, or lacks /responses
  kForeignJson,
  kHtml,
  // After status 200 and a part of the body:
  kErrorEvent,
  kHalfThenClose,      // the close delimits the body
  kHalfThenLastChunk,  // HTTP's framing is intact
  kHalfThenReset,
  kHalfThenStall,
};
inline constexpr std::array<std::string_view, 16> kFaultNames = {"none",          "reset",
                                                                 "stall",         "redirect",
                                                                 "bare redirect", "429",
                                                                 "5xx",           "context overflow",
                                                                 "unsupported",   "foreign JSON",
                                                                 "HTML",          "error event",
                                                                 "half, close",   "half, last chunk",
                                                                 "half, reset",   "half, stall"};
inline bool BreaksBody(Fault fault) {
  return fault >= Fault::kErrorEvent;
}

// What is unusual about a response, but leaves it valid. As bits.
enum Quirk : uint16_t {
  kPlainType = 1,  // a stream with the type text/plain
  kByteOrderMark = 2,
  kCrLf = 4,
  kGzip = 8,
  kUnterminated = 16,  // the last event lacks its blank line
  kEarlyUsage = 32,    // the opening event reports the input tokens
  kComments = 64,
  kUntilClose = 128,
  kContentLength = 256,
  kSilentClose = 512,  // the provider closes a connection that it has promised to keep
  kOtherForm = 1024,   // JSON to a streamed request, or the reverse
};
inline constexpr std::array<std::string_view, 11> kQuirkNames = {
    "text/plain", "BOM",         "CRLF",           "gzip",         "unterminated", "early usage",
    "comments",   "until close", "content length", "silent close", "other form"};

// A stream that its route does not promise, but that a client of another API reads all the same.
enum class Shape : uint8_t {
  kOrdinary,
  kAssistants,
  kPartialArguments,  // Gemini's
  kUnknownProtocol,
  kAlternating,     // the same, with another text between the parts
  kMessageParts,    // chunks with a message instead of a delta
  kRepeatedParts,   // each chunk has its delta twice
  kCumulative,      // each chunk repeats the text so far
  kResumed,         // a stored response, from inside the secret on
  kOpensWithText,   // the event that adds a part has the beginning of the secret
  kConstantMember,  // each chunk has a member whose value is also that of one delta
  kQuoted,          // citations repeat the text in slices
};
inline constexpr std::array<std::string_view, 12> kShapeNames = {
    "ordinary",       "Assistants", "partial arguments", "unknown protocol", "alternating",     "message parts",
    "repeated parts", "cumulative", "resumed",           "opens with text",  "constant member", "quoted"};

// What a provider does with one attempt.
struct Script {
  Fault fault = Fault::kNone;
  uint16_t quirks = 0;
  Shape shape = Shape::kOrdinary;
  bool right_after_opening = false;  // where the body breaks; otherwise anywhere before the final event
  bool inside_event = false;
  bool forbidden = false;  // the text has kForbiddenWord
  bool cached_tokens = false;
  size_t filler_bytes = 0;
  size_t padding_bytes = 0;  // comments after the opening event
  Duration head_delay;
  Duration gap;  // between events
  HookScript hook;

  bool has(Quirk quirk) const { return (quirks & quirk) != 0; }
  // Only the guardrails' guarantees hold for such a response.
  bool unexpected() const { return has(kOtherForm) || shape != Shape::kOrdinary; }
};

// What an MCP client sends in a session. All requests of a session have the same id.
enum class InSession : uint8_t {
  kNo,
  kCall,
  kUnguardedCall,  // of another tool
  kReply,          // to an elicitation whose id it has guessed
  kContinuation,   // a call of that other tool with a requestState of the guarded one
  kListen,         // the server then reports on a task of the guarded tool
};

struct Prompt {
  Api api = Api::kChat;
  bool stream = false;
  bool asks_usage = false;       // Chat's include_usage
  bool merged = false;           // MCP: /mcp instead of /mcp/NAME
  std::vector<size_t> targets;   // in the order of its alias
  bool overflow_target = false;  // the last one takes only prompts that are too long
  size_t filler_bytes = 0;
  HookScript hook;
  // Of all its targets.
  Duration first_token_timeout = {};
  Duration hedge_after = {};
  Duration spill_after = {};
  InSession in_session = InSession::kNo;
  bool offending_history = false;  // an earlier message has the forbidden word and a PDF
  bool disguised = false;
  std::string_view disguised_text = {};  // of its response, if that succeeds
  std::string written = {};              // the whole request; "": it is made from the members above
};

enum class Transport : uint8_t { kHttp, kResponsesSocket, kRealtimeSocket };

struct ClientPlan {
  Transport transport = Transport::kHttp;
  bool passive = false;  // it connects to the passive node
  bool pipelines = false;
  bool http_1_0 = false;
  std::vector<size_t> prompts;
  std::vector<Duration> pauses;  // before each request: since the previous one if it pipelines, else since the response
  Duration stall_after;          // it does not read for `stall`
  Duration stall;
  Duration abort_after = Duration::Max();
  size_t abort_after_bytes = SIZE_MAX;
  bool resets = false;  // an abort is a reset, not a FIN
};

enum class Incident : uint8_t {
  kNone,
  kNewPolicy,  // equal to the old one, which is freed
  kDrain,
  kRevocation,
  kShutdown,
  kPassiveShutdown,
  kPeerLinkLost,
  kTakeover,      // the passive node becomes active
  kStepDown,      // the passive node was active at first
  kNoGuardrails,  // all guardrails and workflows are deleted
};
inline constexpr std::array<std::string_view, 10> kIncidentNames = {
    "none",           "new policy", "drain",     "revocation",   "shutdown", "passive shutdown",
    "peer link lost", "takeover",   "step down", "no guardrails"};

// Some situations need so many choices at once that independent ones would hardly ever produce them.
enum class Focus : uint8_t {
  kNone,
  kBackpressure,  // responses exceed the watermark many times, and clients stall
  kFallback,      // first attempts fail after their opening event, with the cache on
  kCancellation,  // requests end while a job or a webhook has their bytes
  kPipelining,    // requests end at their provider's headers, while one waits behind them and another comes later
  kHttp10,        // relayed bodies break off, and only the end of the connection delimits them for their client
  kCongestion,    // several clients meet at providers with little capacity
  kImpatience,    // slow attempts are hedged, or have a first token timeout
  kShapes,        // relayed and guarded streams have every Shape
  kSession,       // MCP clients share a session, and only one tool has guardrails
  kDisguise,      // tests/sim/connection/disguises.h
  kActions,       // sensitive_data redacts and restores, earlier messages are withheld, and monitors match everything
  kFlood,         // a stream exceeds kWithheldBytesMax, and its webhook's on_error is allow
};

// The second node may serve, but cannot connect to some providers.
struct Sickness {
  static constexpr uint8_t kAll = (1U << kProviders) - 1;
  bool HasLost(size_t target) const { return (lost >> target & 1U) != 0; }

  uint8_t lost = 0;          // a bit for each provider; 0: the node is an ordinary passive one
  bool drops = false;        // Connections hang instead of being refused.
  bool known = false;        // Probes have found the fault before the first request.
  bool moves_lease = false;  // active_passive
};

struct Scenario {
  Scenario() = default;
  explicit Scenario(uint64_t seed);
  // `previous`: of the request's previous attempt; null: this is its first.
  Script ChooseScript(Rng& rng, const Prompt& prompt, const Script* previous, bool repeat) const;
  std::string Describe() const;
  // For all providers.
  bool HasOneWorkflow() const {
    return targets[0].guards == targets[1].guards && targets[1].guards == targets[2].guards;
  }

  Focus focus = Focus::kNone;
  KernelOptions kernel;
  std::array<Target, kProviders + 1> targets;
  std::vector<Prompt> prompts;
  std::vector<ClientPlan> clients;
  bool cache = false;          // afterwards each prompt is sent again
  bool limits = false;         // the key has some
  bool keeps_requests = true;  // there is memory to keep them for a retry
  uint64_t body_bytes_max = 32U << 20;
  bool passive_node = false;
  bool leader_known = true;  // to the passive node, from the start
  Sickness sickness;

  bool resends = false;         // resilience.resend_unanswered
  bool strict_breaker = false;  // one failure opens it
  Duration queue = Duration::Seconds(10);
  Incident incident = Incident::kNone;
  bool exempts_model = false;  // with kDisguise: the provider has the guardrails, except for the model "other"
  bool long_list = false;      // with kDisguise: one response has more numbers than JSON may have values
  Duration incident_after;
  bool incident_inside_body = false;  // it waits beyond `incident_after` until a client has a part of a body
};

// "a, b": the names of the bits that are set.
std::string NamesOf(unsigned bits, std::span<const std::string_view> names);
std::string Describe(const Script& script);

}  // namespace aurora::connsim
