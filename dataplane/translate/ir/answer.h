// The neutral answer: a list of events about its blocks, and what is known about the answer as a whole. A whole answer
// is the same list as the events of a stream, so readers and writers treat both alike.
// Thread: pure. Always: blocks are numbered from 0 without gaps. Every block is opened once, before its deltas, and
// closed once. A tool call has at least one delta. Text is the content of a JSON string; it ends between characters.
// An image has exactly one delta, with its media type.
// Calls may be open side by side. In a whole answer the events of each block stand together.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

enum class Stop : uint8_t {
  kNone,  // not known yet
  kEnd,
  kStopString,
  kLimit,
  kContext,  // the context window is full
  kToolCalls,
  kPaused,
  kFiltered,  // the model refused, or a filter cut the answer
};

struct Usage {
  bool known = false;
  bool apart = false;  // see llm::TakeUsageReport
  int64_t input = 0;   // all input tokens, cached ones included
  int64_t cache_read = 0;
  int64_t cache_write = 0;
  int64_t output = 0;  // all output tokens, reasoning included
  int64_t reasoning = 0;
};

// Reads a provider's usage object as the meter does, so that a client sees what is billed. What the object leaves out
// keeps its value.
void ReadUsage(Json report, Usage& usage);

// How a generated image reaches a client: as a block of kind kImage, or as text with a data URL.
enum class ImageOutput : uint8_t { kNative, kMarkdown };

// An error, in the neutral form of a status and OpenAI's code.
struct Failure {
  int status = 0;  // 0 = none
  std::string code;
  std::string message;  // plain text
  std::string param;
  int64_t retry_after_s = -1;  // -1 = not given
};

// A part of the response's text that a web page or a document of the request supports.
struct Citation {
  static constexpr size_t kMax = 200;
  size_t begin = 0;  // characters of the text
  size_t end = 0;
  std::string url;  // contents of JSON strings
  std::string title;
  std::string quote = {};  // from the source
  std::string text = {};   // from `begin` to `end`, if Answer::text has it
  size_t begin_byte = 0;
  size_t end_byte = 0;
  uint32_t block = 0;      // the text block that ended after the provider had sent it
  size_t block_begin = 0;  // characters before that block

  enum class Unit : uint8_t { kCharacter, kPage, kChunk };
  int64_t document = -1;  // its position among the documents of the request; -1 = none
  Unit unit = Unit::kCharacter;
  int64_t from = 0;  // in the document
  int64_t to = 0;
};

// A web search that the provider has run. Texts are contents of JSON strings.
struct SearchCall {
  static constexpr size_t kMax = 100;  // in a response, and the results of each
  struct Page {
    std::string url;
    std::string title;
  };

  std::string query;
  std::string id = {};  // the provider's, if the results come separately
  std::vector<Page> results = {};
};

struct Answer {
  static constexpr size_t kTextMax = 1u << 18;

  Usage usage;
  ImageOutput images = ImageOutput::kNative;
  bool searches = false;  // the model may search the web
  std::string text;       // without escapes, up to kTextMax; citations refer to it
  std::vector<Citation> citations;
  std::vector<SearchCall> search_calls;
  std::string search_input;  // of the latest one, until all its pieces have come
  size_t part_begin = 0;     // in `text`, of the provider's latest block if several are joined
  size_t block_begin = 0;    // of the latest text block in `text`
  size_t placed = 0;         // how many of the citations have their final positions
  Stop stop = Stop::kNone;
  bool drops_signatures = false;
  bool whole = false;        // the provider has sent no stream
  bool begun = false;        // the provider has sent the first event
  bool ended = false;        // the provider has sent everything
  bool has_content = false;  // The client gets something besides thinking.
  std::string unknown_kind;  // of the first part that no reader knows; "": there is none
  std::string stop_string;
  Failure failure;
};

struct Event {
  enum class Kind : uint8_t { kOpen, kDelta, kClose };
  Kind kind = Kind::kOpen;
  BlockKind block = BlockKind::kText;
  bool hidden = false;     // thinking that only its provider can read
  bool free_text = false;  // a call whose input is text instead of JSON
  uint8_t built_in = 0;    // see Tool
  uint32_t index = 0;
  std::string_view text;                             // of a delta
  std::string_view id;                               // of a call
  std::string_view name;                             // of the tool; the media type of an image
  std::string_view space;                            // its namespace
  std::string_view signature;                        // when thinking closes
  const std::vector<Citation>* citations = nullptr;  // when text closes; null = none
};

// A tool that the provider knows under another name or form than the client.
struct ToolName {
  std::string sent;  // the provider's name
  std::string name;  // the client's name
  std::string space;
  bool free_text = false;
  bool is_format = false;  // not a tool of the client: its input is the answer's text
  uint8_t built_in = 0;    // see Tool
};

// The blocks of an answer that are not closed yet. It lives as long as the answer. Bounds: kMax open blocks.
struct OpenBlocks {
  static constexpr size_t kMax = 256;
  struct Entry {
    uint32_t key = 0;
    uint32_t index = 0;
    uint32_t id_hash = 0;
    BlockKind kind = BlockKind::kText;
    bool empty = true;
    bool free_text = false;
    bool wrapped = false;  // free text that comes as the field `input` of a JSON object
    bool hidden = false;
    bool own_id = false;  // the provider gave the call no id
    uint8_t held = 0;
    std::array<char, 6> half{};  // the first half of a character, until the other half arrives
    std::string input;           // of a call with wrapped text
  };
  // A call whose name has not arrived yet.
  struct Unnamed {
    uint32_t key = 0;
    std::string id;
    std::string arguments;
  };
  std::vector<Entry> list;
  std::vector<Unnamed> unnamed;
  uint32_t next = 0;
  bool called = false;           // the response contains a tool call
  size_t input_bytes = 0;        // of all entries
  std::string signature;         // of the open thinking, until all its pieces have come
  std::vector<size_t> call_ids;  // hashes of those that the conversation has used
};

// Where readers put what they read. It lives for one document.
class AnswerSink {
 public:
  // Key of the block that continues until something else starts, for protocols that do not number their blocks.
  static constexpr uint32_t kRunning = 0xffffffff;
  static constexpr size_t kInputMax = 8u << 20;  // bytes of a wrapped text or a signature

  AnswerSink(Answer& answer, OpenBlocks& open, const std::vector<ToolName>& tools, std::vector<Event>& events,
             memory::Arena& arena, std::string_view answer_id)
      : answer_(answer), open_(open), tools_(tools), events_(events), arena_(arena), answer_id_(answer_id) {}

  Answer& answer() { return answer_; }
  memory::Arena& arena() { return arena_; }

  // Adds to the running block of this kind, and opens it if another one is running.
  void Run(BlockKind kind, std::string_view text);
  // The running thinking ends with this signature. Without running thinking, it is hidden thinking of its own.
  void Sign(std::string_view signature);
  bool IsRunning(BlockKind kind);

  // Adds a generated file, given as base64.
  void Image(std::string_view media_type, std::string_view data);

  // Leaves out a part that has no translation. A response that has nothing else fails at its end.
  void SkipUnknown(std::string_view kind);

  // Adds a whole call.
  void Call(std::string_view id, std::string_view name, std::string_view arguments_json);
  // Opens a block under the reader's key; this closes the running block. A call without an id gets one that no other
  // call of the conversation has.
  enum class Form : uint8_t { kPlain, kHidden, kFreeText };
  void Open(uint32_t key, BlockKind kind, std::string_view id = {}, std::string_view name = {},
            Form form = Form::kPlain);
  // Adds a piece of a call, for protocols in which any piece may bring its id and name.
  struct CallPiece {
    std::string_view id;
    std::string_view name;
    std::string_view arguments;
    Form form = Form::kPlain;
  };
  void AddToCall(uint32_t key, CallPiece piece);
  bool Has(uint32_t key) const;
  bool Empty(uint32_t key) const;
  void Delta(uint32_t key, std::string_view text);
  // Signatures may come in pieces. Clients need them whole, so Close passes them on.
  void Signature(std::string_view piece);
  void Close(uint32_t key, std::string_view signature = {});
  void CloseAll();

  // The provider has said why it stopped.
  void StopFor(Stop stop);
  // The answer is complete.
  void End();
  void Fail(int status, std::string_view code, std::string_view message_content);

 private:
  OpenBlocks::Entry* Find(uint32_t key);
  void Emit(const OpenBlocks::Entry& entry, std::string_view text);
  void Unwrap(OpenBlocks::Entry& entry);

  Answer& answer_;
  OpenBlocks& open_;
  const std::vector<ToolName>& tools_;
  std::vector<Event>& events_;
  memory::Arena& arena_;
  const std::string_view answer_id_;
};

// Appends the arguments of a call as a JSON object, given as the content of a JSON string. Models sometimes write
// something else; it becomes {"raw":"…"}.
void AppendArguments(std::string& out, std::string_view content);

// The length of the text without half a character at its end.
size_t WholeCharacters(std::string_view content);

}  // namespace aurora::dialect
