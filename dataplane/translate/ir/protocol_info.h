// ProtocolInfo: everything that other code needs to know of a protocol. Each protocol's folder defines its row as
// constinit, and dataplane/translate/protocols/table.h finds it. No column has a default, so a row that omits one does
// not compile. A pointer may be null only where its comment says so. Thread: constants; all functions are pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/http/payload/frame.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/model_list.h"
#include "dataplane/translate/ir/models.h"
#include "dataplane/translate/ir/request_fields.h"
#include "dataplane/translate/ir/response_writer.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/system_prompt.h"
#include "shared/http/encoder.h"

namespace aurora::dialect {

// A request's path at a provider depends on these.
struct Call {
  std::string_view model;  // the provider's name of it, as plain text
  provider::Type type = provider::Type::kOpenAi;
  bool stream = false;
};

// What becomes of a member `model` when a body is copied for a provider of the same protocol.
enum class ModelMember : uint8_t { kReplaced, kRemoved };
// Where a client asks for a stream.
enum class StreamFlag : uint8_t { kInBody, kInPath };

struct RequestFormat {
  RequestFields fields = kRequired;
  void (*read)(Json body, Request& request, memory::Arena& arena, Losses& losses) = kRequired;
  // Appends the body. `names` receives the tools whose names the response must translate back.
  void (*write)(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                std::vector<ToolName>& names, std::string& out) = kRequired;
  // Appends what follows the provider's base path and version.
  void (*append_path)(const Call& call, std::string& out) = kRequired;
  // Whether the provider needs the bytes of the file at this web address.
  bool (*needs_bytes)(const Target& target, std::string_view address) = kRequired;
  // False: the body has no sure place for a system prompt.
  bool (*add_prompt)(PromptFor prompt_for, Json body, JsonEdits& edits) = kRequired;
  std::span<const std::string_view> prompt_members = kRequired;  // the members of the body that add_prompt reads
  ModelMember model_member = kRequired;
  StreamFlag stream_flag = kRequired;
  SearchSupport (*web_search)(const Target& target) = kRequired;
};

// How a provider's stream ends.
enum class StreamEnd : uint8_t {
  kLastEvent,   // with an event that `read` knows
  kStopReason,  // anywhere after a stop reason
};

inline constexpr std::string_view kServerSentEvents = "text/event-stream; charset=utf-8";

// Where an event of a stream has its text. Guardrails need it to find a match that is spread over several events.
struct EventText {
  enum Kind : uint8_t {
    kForeign,    // the event belongs to another protocol
    kWhole,      // its texts are complete
    kDelta,      // `delta` continues a part of the response
    kEndOfPart,  // a part is complete
    kEnd,        // all parts are
  };
  Kind kind = kForeign;
  Json index = {};  // with `part`, it tells the parts apart
  std::string_view part = {};
  Json delta = {};
};

// Whether a client accepts a block that starts before the previous one has ended.
enum class BlockOrder : uint8_t { kSequential, kInterleaved };

// Whether a guardrail has changed a request's instructions. The client must not see the result.
enum class Instructions : uint8_t { kOfClient, kChanged };

struct ResponseFormat {
  // Reads a whole response, or the data of one server-sent event.
  void (*read)(Json document, AnswerSink& sink) = kRequired;
  // Reads one binary frame of a stream. Null: streams are server-sent events.
  void (*read_frame)(const llm::Frame& frame, Json payload, AnswerSink& sink) = kRequired;
  WriterSlot::Create create_writer = kRequired;
  std::string_view stream_type = kRequired;  // the Content-Type of a stream
  StreamEnd stream_end = kRequired;
  // It also gets the events of other protocols, because /p/ does not name one. Null: the events need more than
  // EventText can say, and dataplane/guardrails/content/events.cc reads them.
  EventText (*locate_text)(Json event) = kRequired;
  // The members with which a response repeats its request. Null: it has none.
  std::string (*repeat_settings)(Json request, Instructions instructions) = kRequired;
  BlockOrder blocks = kRequired;
  bool streams_one_text = kRequired;  // all text deltas of a stream continue one text, and so does its reasoning
  ImageOutput images = kRequired;
  std::string_view context_overflow = kRequired;  // the words on which the protocol's clients compact a conversation
};

// A provider's translated errors keep the vendor's own types and order of members. Those of this node have a form that
// clients already rely on, and are written without allocation.
struct ErrorFormat {
  // `kind` is the header x-amzn-ErrorType. `document` is null if the body is not JSON.
  Failure (*read)(int status, std::string_view kind, Json document) = kRequired;
  void (*write_translated)(const Failure& failure, std::string& out) = kRequired;
  llm::ErrorRenderer write_own = kRequired;
  llm::ErrorRenderer write_own_event = kRequired;  // the last event of a stream
  int overloaded_status = kRequired;               // what a provider's 503 or 529 becomes
  int unpaid_status = kRequired;                   // what a provider's 402 becomes
};

struct TokenCounter {
  // Writes the members of the counter's request. `request` is a request for generation in the same protocol.
  void (*write)(Json request, const Call& call, memory::Arena& arena, JsonWriter& writer) = kRequired;
  void (*append_path)(const Call& call, std::string& out) = kRequired;
  std::string_view wrapper = kRequired;  // a member in which a client may wrap its request; "" = none
  std::string_view count = kRequired;    // the member of the response
  std::string_view object = kRequired;   // the value of the response's member `object`; "" = it has none
};

// These are in dataplane/translate/ir/embeddings.h.
struct EmbeddingClient;
struct EmbeddingProvider;
struct EmbeddingRequest;

struct ModelListFormat {
  std::string_view begin = kRequired;  // up to the bracket of the array
  void (*append_model)(const ListedModel& model, std::string& out) = kRequired;
  // Appends the members that follow the array. The ids are "" if it is empty.
  void (*append_paging)(std::string_view first, std::string_view last, std::string& out) = kRequired;
};

struct ProtocolInfo {
  Protocol protocol = kRequired;
  RequestFormat request = kRequired;
  ResponseFormat response = kRequired;
  const ErrorFormat* errors = kRequired;
  const TokenCounter* counter = kRequired;                  // null: tokens are estimated
  const EmbeddingClient* embedding_client = kRequired;      // null: it has no route for embeddings
  const EmbeddingProvider* embedding_provider = kRequired;  // null: its providers have none
  const ModelListFormat* model_list = kRequired;            // null: it has no route that lists models
};

}  // namespace aurora::dialect
