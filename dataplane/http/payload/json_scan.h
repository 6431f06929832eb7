// ScanRequest: reads the top level of a request body once, and finds the fields that the gateway uses and their
// positions.
// Source: request bodies of OpenAI and Anthropic. Thread: pure. Units: byte offsets into the text.
// Bounds: nested values are skipped without recursion. The whole text is checked for valid strings and UTF-8; values
// that are not read are left for the provider to check.
// Errors: a second `model` or `stream` is refused, so that gateway and provider cannot read different values.
// Always: offsets cover exactly the bytes of the value. `model` points into the text or into the parser's memory, and
// is valid until the parser is used again.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "dataplane/http/payload/json_parser.h"

namespace aurora::llm {

struct ByteRange {
  uint32_t begin = 0;
  uint32_t end = 0;
};

enum class ScanError : uint8_t { kNone, kInvalidJson, kNotAnObject, kDuplicateKey, kWrongType };

// The edit that makes the provider report usage at the end of a stream, and its position.
enum class UsageEdit : uint8_t {
  kNone,             // the client has asked for usage itself
  kInsertMember,     // `"stream_options":{"include_usage":true},` at usage_at.begin, right after '{'
  kInsertInOptions,  // `"include_usage":true,` (or without the comma) at usage_at.begin, inside stream_options
  kInsertInEmptyOptions,
  kReplaceOptions,  // stream_options is null: replace the whole value
  kReplaceFlag,     // include_usage is false or null: replace that value
};

// Where a prompt of at least kCachedBytesMin has the parts that a provider caches first. A missing part is empty.
struct PromptParts {
  ByteRange tools;
  ByteRange system;    // unless it is among the messages
  ByteRange messages;  // or the input
};

struct RequestScan {
  ScanError error = ScanError::kNone;
  std::string_view param;  // with `error`: the field that caused it, if there is one
  bool has_model = false;
  bool stream = false;
  bool has_max_tokens = false;
  bool empty_object = false;
  bool has_tools = false;
  bool has_thread = false;
  bool may_ask_diagnosis = false;  // It has a member with which a client asks why the prompt cache has missed.
  bool has_input_or_system = false;  // Chat Completions has neither
  uint32_t max_tokens = 0;  // the largest output that the client allows; 0 = not known
  uint32_t choices = 1;     // outputs that may each have that size; 0 = not known
  bool empty_settings = false;  // an object that may hold these two has no members
  std::string_view max_tokens_name;  // the last member that set it
  std::string_view model;
  std::string_view user;
  ByteRange model_at;  // position of the value, with its quotes
  UsageEdit usage_edit = UsageEdit::kInsertMember;
  ByteRange usage_at;
  // The body without the middles of its long strings, which is no JSON. A search for a name, or for the first or last
  // scan::Skipped::kMarginBytes of a string, finds in it all that it finds in the body. "": search the body. Valid as
  // long as `model`.
  std::string_view abridged;
  std::span<const std::string_view> middles;  // These parts of the body are what `abridged` lacks.
  PromptParts prompt;
  ByteRange bulk;                             // as llm::BulkOf, or empty if the scan has not met it
};

// Requires: kJsonPadding readable bytes after `text`; text.size() < 4 GiB.
void ScanRequest(JsonParser& parser, std::string_view text, RequestScan& out);
// The same result, without the shortcut for long bodies (json_outline.h).
void ScanWhole(JsonParser& parser, std::string_view text, RequestScan& out);

// The text that a UsageEdit writes.
std::string_view UsageEditText(UsageEdit edit, bool empty_object);

}  // namespace aurora::llm
