#include "dataplane/guardrails/content/texts.h"

#include <algorithm>
#include <string>

#include "dataplane/guardrails/content/name_set.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

using dialect::Json;
using dialect::JsonKind;

// Members of a body that say how to answer, not what about. In Amazon's events "p" is padding.
constexpr std::string_view kSettings[] = {"additionalModelResponseFieldPaths",
                                          "background",
                                          "betas",
                                          "cachedContent",
                                          "cached_content",
                                          "citation_options",
                                          "container",
                                          "context_management",
                                          "conversation",
                                          "created",
                                          "created_at",
                                          "encoding_format",
                                          "function_call",
                                          "functions",
                                          "generationConfig",
                                          "generation_config",
                                          "guardrailConfig",
                                          "include",
                                          "inferenceConfig",
                                          "labels",
                                          "mcp_servers",
                                          "metadata",
                                          "metrics",
                                          "modalities",
                                          "model",
                                          "modelVersion",
                                          "object",
                                          "outputConfig",
                                          "output_format",
                                          "p",
                                          "performanceConfig",
                                          "previous_response_id",
                                          "prompt_cache_key",
                                          "prompt_cache_retention",
                                          "quality",
                                          "reasoning",
                                          "reasoning_effort",
                                          "requestId",
                                          "requestMetadata",
                                          "responseId",
                                          "response_format",
                                          "safetySettings",
                                          "safety_identifier",
                                          "safety_mode",
                                          "safety_settings",
                                          "serviceTier",
                                          "service_tier",
                                          "size",
                                          "stop",
                                          "stop_reason",
                                          "stop_sequence",
                                          "stop_sequences",
                                          "stream_options",
                                          "style",
                                          "system_fingerprint",
                                          "thinking",
                                          "toolConfig",
                                          "tool_choice",
                                          "tool_config",
                                          "tools",
                                          "truncation",
                                          "usage",
                                          "usageMetadata",
                                          "user",
                                          "verbosity",
                                          "voice",
                                          "web_search_options"};

// Members of a body that are the system prompt.
constexpr std::string_view kSystem[] = {"instructions", "system", "systemInstruction", "system_instruction"};

// Members of a body whose own members have names that the client has chosen.
constexpr std::string_view kNamedByClient[] = {"documents", "promptVariables"};

// Members that hold no text, wherever they stand.
constexpr std::string_view kNoText[] = {"b64_json",
                                        "bytes",
                                        "cache_control",
                                        "call_id",
                                        "data",
                                        "detail",
                                        "embedding",
                                        "encrypted_content",
                                        "encrypted_index",
                                        "fileUri",
                                        "file_data",
                                        "file_id",
                                        "file_uri",
                                        "finishReason",
                                        "finish_reason",
                                        "format",
                                        "id",
                                        "image_url",
                                        "input_file_id",
                                        "item_id",
                                        "logprobs",
                                        "logprobsResult",
                                        "media_type",
                                        "mimeType",
                                        "mime_type",
                                        "name",
                                        "obfuscation",
                                        "phase",
                                        "redactedContent",
                                        "role",
                                        "s3Location",
                                        "signature",
                                        "status",
                                        "stopReason",
                                        "stop_reason",
                                        "thoughtSignature",
                                        "thought_signature",
                                        "toolUseId",
                                        "tool_call_id",
                                        "tool_use_id",
                                        "type",
                                        "url"};

constexpr NameSet kIsSetting(kSettings);
constexpr NameSet kIsSystem(kSystem);
constexpr NameSet kIsNamedByClient(kNamedByClient);
constexpr NameSet kIsNoText(kNoText);

struct Walk {
  Texts& out;
  uint64_t stream;
  bool system = false;

  void Add(Json value, std::string_view name, bool thinking = false, bool sealed = false) const {
    const bool is_string = value.is_string();
    out.list.push_back(
        {.content = is_string ? value.text() : value.raw(),
         .escaped = value.escaped(),
         .number = !is_string,
         .sealed = sealed,
         .traits = {.json = name == "arguments" || name == "partial_json", .system = system, .thinking = thinking},
         .stream = stream == 0 ? 0 : PlaceBelow(stream, name)});
  }

  // Everything is a text, whatever its name. Only long numbers can say anything.
  void Free(Json value) const {
    constexpr size_t kShortNumber = 8;
    if (value.is_string() || (value.kind() == JsonKind::kNumber && value.raw().size() > kShortNumber)) {
      Add(value, "");
    }
    for (const Json below : value) {
      Free(below);
    }
  }

  // The values of a call and of its result have names that the tool's author has chosen.
  static bool IsFree(Json member, std::string_view type, std::string_view of, bool named) {
    const std::string_view name = member.name();
    const bool call = type == "tool_use" || type == "server_tool_use" || type == "mcp_tool_use" || of == "toolUse";
    return (name == "input" && call && !member.is_string()) || name == "json" ||
           ((name == "args" || name == "response") && named) || (name == "document" && type == name);
  }

  // `of`: the name of the object.
  void Object(Json object, std::string_view of) const {
    const std::string_view type = object["type"].text();
    const bool named = static_cast<bool>(object["name"]);
    const bool signature = static_cast<bool>(object["signature"]);
    for (const Json member : object) {
      const std::string_view name = member.name();
      // A document may hold its text as data. Converse shows the model a document's name.
      const bool document = (name == "data" && type == "text") || (name == "name" && of == "document");
      if (name == "logprobs" || name == "logprobsResult") {
        if (member) {
          out.logprobs.push_back(member);
        }
      } else if (IsFree(member, type, of, named)) {
        Walk{.out = out, .stream = 0, .system = system}.Free(member);  // such a value comes whole, also in a stream
      } else if (kIsNoText.contains(name) && !document) {
        continue;
      } else if (member.is_string()) {
        const bool arguments = name == "input" && of == "toolUse";
        const bool thinking = name == "thinking" || of == "reasoningText" || of == "reasoningContent";
        Add(member, arguments ? "arguments" : name, thinking, thinking && signature);
      } else {
        Value(member, name);
      }
    }
  }

  void Value(Json value, std::string_view name) const {
    if (value.is_string()) {
      Add(value, name);
    } else if (value.is_object()) {
      const Json index = value["index"];  // the parts of a stream say which call they belong to
      const std::string_view role = value["role"].text();
      Walk{.out = out,
           .stream = stream == 0 ? 0 : PlaceBelow(PlaceBelow(stream, name), index.raw()),
           .system = system || role == "system" || role == "developer"}
          .Object(value, name);
    } else if (value.is_array()) {
      for (const Json element : value) {
        Value(element, name);
      }
    }
  }
};

// A list of numbers, or of lists of numbers: a text that was cut into tokens.
bool IsTokens(Json value) {
  if (!value.is_array() || value.raw().find_first_of("0123456789") == std::string_view::npos) {
    return false;
  }
  return !(value.begin() != value.end()) || IsTokens(*value.begin());  // a list of numbers has no elements of its own
}

// Whether a line of a form's part says that the part is a file: its Content-Disposition has the parameter "filename" or
// "filename*". The same word in quotes or in another line says nothing.
bool NamesFile(std::string_view line) {
  if (!http::StartsWithIgnoreCase(line, "content-disposition:")) {
    return false;
  }
  bool quoted = false;
  for (size_t at = 0; at < line.size(); ++at) {
    if (line[at] == '\\') {
      ++at;
    } else if (line[at] == '"') {
      quoted = !quoted;
    } else if (line[at] == ';' && !quoted) {
      const std::string_view parameter = line.substr(std::min(line.find_first_not_of(' ', at + 1), line.size()));
      if (http::StartsWithIgnoreCase(parameter, "filename=") || http::StartsWithIgnoreCase(parameter, "filename*=")) {
        return true;
      }
    }
  }
  return false;
}

// `head`: the lines of a form's part before its content.
bool IsFile(std::string_view head) {
  while (!head.empty()) {
    const size_t end = std::min(head.find("\r\n"), head.size());
    if (NamesFile(head.substr(0, end))) {
      return true;
    }
    head.remove_prefix(std::min(end + 2, head.size()));
  }
  return false;
}

}  // namespace

void FindTextsBelow(Json value, uint64_t stream, Texts& out) {
  Walk{.out = out, .stream = stream}.Value(value, "");
}

void FindTexts(Json body, bool answer, Texts& out) {
  if (!body.is_object()) {
    FindTextsBelow(body, 0, out);
    return;
  }
  for (const Json member : body) {
    const std::string_view name = member.name();
    const bool tokens = (name == "prompt" || name == "input") && IsTokens(member);
    out.unreadable = out.unreadable || tokens || (name == "input_file_id" && member);
    if (kIsSetting.contains(name) || kIsNoText.contains(name) ||
        (answer && (name == "instructions" || name == "prompt"))) {
      continue;
    }
    const Walk walk{.out = out, .stream = 0, .system = kIsSystem.contains(name)};
    kIsNamedByClient.contains(name) ? walk.Free(member) : walk.Value(member, name);
  }
}

bool FindFormTexts(std::string_view body, Texts& out) {
  constexpr std::string_view kHeadEnd = "\r\n\r\n";
  const std::string_view delimiter = body.substr(0, body.find("\r\n"));
  if (!delimiter.starts_with("--") || delimiter.size() == body.size()) {
    return false;
  }
  const std::string next = "\r\n" + std::string(delimiter);
  size_t at = delimiter.size();
  while (body.substr(at, 2) == "\r\n") {
    const size_t head_end = body.find(kHeadEnd, at);
    const size_t end = head_end == std::string_view::npos ? head_end : body.find(next, head_end + 2);
    if (end == std::string_view::npos) {
      return false;
    }
    if (!IsFile(body.substr(at, head_end - at)) && end > head_end + kHeadEnd.size()) {
      const size_t begin = head_end + kHeadEnd.size();
      out.list.push_back({.content = body.substr(begin, end - begin), .plain = true});
    }
    at = end + next.size();
  }
  return true;
}

size_t CountMessages(Json body) {
  for (const std::string_view name : {"messages", "contents", "input"}) {
    if (const Json list = body[name]; list.is_array()) {
      size_t count = 0;
      for (const Json message : list) {
        count += message ? 1u : 0u;
      }
      return count;
    }
  }
  return 1;
}

}  // namespace aurora::guard
