#include "tests/dataplane/guardrails/old_walk/walk.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/reasoning.h"
#include "shared/http/message.h"
#include "tests/dataplane/guardrails/old_walk/member_names.h"
#include "tests/dataplane/guardrails/old_walk/parent.h"

namespace aurora::guard::old {
namespace {

using dialect::Json;
using dialect::JsonKind;

// What a document is taken for if it declares no media type.
constexpr std::string_view kPlainText = "text/plain";

// Whether a member's name is one that a protocol or a program would use: "tool_calls", "b64_json", "$ref".
bool IsIdentifier(std::string_view name) {
  constexpr size_t kBytesMax = 64;
  constexpr int kDigitsMax = 3;
  int digits = 0;
  for (const char c : name) {
    const char lower = static_cast<char>(c | 0x20);
    if ((lower < 'a' || lower > 'z') && c != '_' && c != '$' && (c < '0' || c > '9' || ++digits > kDigitsMax)) {
      return false;
    }
  }
  return name.size() <= kBytesMax;
}

// Of Converse. The translator makes a media type of any other.
bool IsPictureFormat(std::string_view format) {
  return IsKeyword(format) && !http::StartsWithIgnoreCase(format, "svg");
}

// A list of numbers, or of lists of numbers: a text that was cut into tokens.
bool IsTokens(Json value) {
  while (value.is_array() && value.begin() != value.end()) {
    value = *value.begin();
  }
  return value.is_array() && !value.empty();  // a list of numbers has no elements of its own
}

// Some servers also take lists that mix tokens with texts.
bool HasTokens(Json list) {
  bool found = IsTokens(list);
  for (const Json element : list.is_array() ? list : Json()) {
    found = found || element.kind() == JsonKind::kNumber || HasTokens(element);
  }
  return found;
}

// Whether a member of a request has its prompt in a form that only the provider can read.
bool HidesPrompt(Json member) {
  constexpr auto kPrompts =
      std::to_array<std::string_view>({"context", "input", "input_ids", "input_prefix", "input_suffix", "inputs",
                                       "prompt", "prompt_token_ids", "token_ids", "tokens"});
  const auto is_named = [member](std::string_view name) { return http::EqualsIgnoreCase(member.name(), name); };
  return member.is_array() && std::ranges::any_of(kPrompts, is_named) && HasTokens(member);
}

bool IsListOfOne(Json value) {
  size_t count = 0;
  for (auto at = value.begin(); at != value.end() && count < 2; ++at) {
    ++count;
  }
  return value.is_array() && count == 1;
}

// Protocols have many names for it, and Go's parser ignores their case.
bool IsConversation(std::string_view name, Json list) {
  const auto is = [name](std::string_view other) { return http::EqualsIgnoreCase(name, other); };
  bool found = is("messages") || is("contents") || is("input");
  for (const Json element : found ? Json() : list) {
    for (const Json member : element) {
      found = found || http::EqualsIgnoreCase(member.name(), "role");
    }
  }
  return found;
}

struct Walk {
  Texts& out;
  uint64_t stream = 0;
  bool answer = true;
  bool system = false;
  bool definition = false;
  bool schema = false;
  bool values = false;  // within the values of a schema
  bool setting = false;
  bool document = false;  // within a document of Converse
  bool nested = false;    // within the content of a message, which can call nothing a prompt, a setting or a credential

  // For values that come whole, also in a stream.
  Walk Whole() const {
    Walk walk = *this;
    walk.stream = 0;
    return walk;
  }

  void Add(Json value, std::string_view name, bool thinking = false, bool sealed = false) const {
    out.list.push_back({.content = value.text(),
                        .escaped = value.escaped(),
                        .sealed = sealed,
                        .traits = {.json = name == "arguments" || name == "partial_json",
                                   .system = system,
                                   .thinking = thinking,
                                   .reasoning = name == "reasoning" || name == "reasoning_content"},
                        .stream = stream == 0 ? 0 : PlaceBelow(stream, name)});
  }

  // A number, or a list of numbers. Only long ones can say anything.
  void AddNumbers(std::string_view numbers) const {
    constexpr size_t kShortNumber = 8;
    while (!numbers.empty() && out.HasRoom()) {
      const std::string_view number = numbers.substr(0, numbers.find_first_of("[], \t\r\n"));
      if (number.size() > kShortNumber) {
        out.list.push_back({.content = number, .number = true, .traits = {.system = system}});
      }
      numbers.remove_prefix(std::min(number.size() + 1, numbers.size()));
    }
  }

  void AddWhole(std::string_view content) const {
    out.list.push_back(
        {.content = content, .escaped = content.find('\\') != std::string_view::npos, .traits = {.system = system}});
  }

  // Encrypted or binary data, or an address. Anything else in its place is a text.
  void AddOpaque(std::string_view content) const {
    if (!ReasoningIn(content).empty()) {
      out.list.push_back({.content = content, .wrapped = true, .sealed = true, .traits = {.thinking = true}});
    } else if (!IsOpaque(content) && !IsAddress(content)) {
      AddWhole(content);
    }
  }

  void AddFile(std::string_view base64, std::string_view type) const {
    while (base64.starts_with(' ') || base64.starts_with("\\n") || base64.starts_with("\\r")) {
      base64.remove_prefix(base64[0] == ' ' ? 1 : 2);
    }
    ++out.files;
    const FileKind kind = KindOfBase64(type, base64);
    if (kind == FileKind::kText) {
      out.list.push_back({.content = base64, .base64 = true, .traits = {.system = system}});
    } else if (kind == FileKind::kUnreadable) {
      out.unreadable = true;
    } else if (!IsOpaque(base64)) {
      AddWhole(base64);
    }
  }

  // "data:text/plain;base64,SGk="
  void AddDataUrl(std::string_view url) const {
    const size_t comma = std::min(url.find(','), url.size());
    const std::string_view type = url.substr(0, comma).substr(url.find(':') + 1);
    if (comma == url.size() || !type.ends_with(";base64")) {
      out.unreadable = true;
      return;
    }
    if (!IsOpaque(type)) {
      AddWhole(type);
    }
    AddFile(url.substr(comma + 1), type);
  }

  // Everything is a text, and so are the names.
  void Free(Json value) const {
    if (value.is_string()) {
      Add(value, "");
    } else if (value.kind() == JsonKind::kNumber || (value.is_array() && !(value.begin() != value.end()))) {
      AddNumbers(value.raw());
    }
    for (const Json below : value) {
      if (value.is_object()) {
        AddWhole(below.name());
      }
      Free(below);
    }
  }

  // Of a tool. Only what has a type is a block of the protocol.
  void Result(const Parent& of, std::string_view name, Json value) const {
    if (value.is_array() && value.begin() != value.end()) {
      for (const Json element : value) {
        Result(of, name, element);
      }
    } else {
      value.is_string() || value["type"] ? Value(of, name, value) : Free(value);
    }
  }

  // A string named "data" is a file, sound, encrypted thinking, or a text.
  void Data(const Parent& of, Json value) const {
    const bool encrypted = of.type.starts_with("redacted") || of.type.ends_with("encrypted");
    if (of.name == "document") {  // Cohere reads it as a text, whatever it claims to be
      out.unreadable |= of.media_type || of.type == "base64" || encrypted;
      Add(value, "data");
    } else if (of.is_file || of.name == "inlineData" || of.name == "inline_data" ||
               (of.type != "text" && (of.media_type || of.type == "base64"))) {
      out.unreadable = out.unreadable || encrypted;
      AddFile(value.text(), of.media_type.text());
    } else if (encrypted || of.name.ends_with("audio")) {
      AddOpaque(value.text());
    } else {
      Add(value, "data");
    }
  }

  void FileMember(const Parent& of, std::string_view name, Json value) const {
    if (name == "data") {
      Data(of, value);
    } else if (name == "content" || name == "sdkBlob") {
      AddFile(value.text(), "");
    } else if (name == "audio" || name == "result") {
      const bool media = of.type == "input_audio" || of.type == "image_generation_call";
      media ? AddFile(value.text(), "image") : Prose(of, name, value);
    } else if (http::StartsWithIgnoreCase(value.text(), "data:")) {
      AddDataUrl(value.text());
    } else if (name == "file_data" || name == "bytes") {
      AddFile(value.text(), name == "bytes" && !document ? "image" : kPlainText);
    } else {  // parsers of URLs skip white space, also before and within "data:"
      out.unreadable |= MayBeBase64Url(value.text()) ||
                        (value.text().find(";base64,") != std::string_view::npos && !IsAddress(value.text()));
      kIsFileMember.contains(name) ? AddOpaque(value.text()) : Prose(of, name, value);
    }
  }

  void Prose(const Parent& of, std::string_view name, Json value) const {
    const bool arguments = name == "input" && of.name == "toolUse";
    const bool thinking = name == "thinking" || of.name == "reasoningText" || of.name == "reasoningContent";
    Add(value, arguments ? "arguments" : name, thinking, thinking && of.has_signature);
    out.list.back().structural = http::EqualsIgnoreCase(name, "role") || http::EqualsIgnoreCase(name, "type");
    out.list.back().quote = answer && name == "text" && (of.name == "segment" || of.name == "citations");
  }

  void String(const Parent& of, std::string_view name, Json value) const {
    const MemberKind kind = (setting && !schema) || name == "type" || name == "role" || name == "id" || name == "name"
                                ? MemberKind::kKeyword
                            : name == "text" || name == "content" ? MemberKind::kText
                                                                  : KindOfMember(name);
    if (kind == MemberKind::kKeyword && !values) {
      // The model reads the name of a message's author, of a document of Converse, and of a link of MCP.
      if (!IsKeyword(value.text()) ||
          (name == "name" && (!of.role.empty() || of.name == "document" || of.type == "resource_link"))) {
        AddWhole(value.text());
        out.list.back().structural = name == "role" || name.ends_with("ype");
      }
    } else if (schema) {
      Add(value, name);
    } else if (kind == MemberKind::kFile || (of.encoded && name == "content")) {
      const size_t first = out.list.size();
      FileMember(of, name, value);
      out.MarkAsFiles(first);
    } else if (kind == MemberKind::kText ||
               (name == "encrypted_content" && of.type == name && !value.text().starts_with("gAAAA"))) {  // from Codex
      Prose(of, name, value);
    } else {
      const size_t first = out.list.size();
      http::StartsWithIgnoreCase(value.text(), "data:") ? AddDataUrl(value.text()) : AddOpaque(value.text());
      out.MarkAsFiles(first);
    }
  }

  // A response only repeats the definitions of its request.
  void Definition(Json value) const {
    if (!answer) {
      Walk{.out = out,
           .answer = false,
           .system = system || !nested,
           .definition = true,
           .setting = value.is_string(),
           .nested = nested}
          .Value({}, value.name(), value);
    }
  }

  // Google's settings hold the schema of the response.
  void Setting(Json member) const {
    Walk{.out = out, .answer = answer, .system = true, .definition = true, .setting = true}.Value({}, member.name(),
                                                                                                  member);
  }

  void Member(const Parent& of, Json member) const {
    const std::string_view name = member.name();
    const bool common =
        member.is_string() && (name == "type" || name == "text" || name == "role" || name == "content" ||
                               name == "id" || name == "name" || name == "tool_use_id" || name == "description");
    if (!common && !IsIdentifier(name)) {
      AddWhole(name);
      out.list.back().structural = !schema;
      out.unreadable |= !schema && !answer && HasFoldedLetter(name);
    }
    if (common && of.name != "variables" && of.name.substr(0, 5) != "input") {  // no rule below concerns these
      String(of, name, member);
    } else if (!schema && of.name == "variables") {  // of a stored prompt, whose author has named them
      Whole().Value(of, "", member);
    } else if (!schema && (name == "cache_control" || name == "s3Location")) {
      Walk{.out = out, .answer = answer, .system = system, .definition = true, .setting = true, .nested = true}.Value(
          {}, name, member);
    } else if (!schema && !definition) {
      ProtocolMember(of, name, member);
    } else if (schema || nested ||
               !(setting ? name.starts_with("stop") && kIsUnread.contains(name) : IsCredential(of, name))) {
      Value(of, name, member);
    }
  }

  // Below the top level, `context` means other things. `content` is tested first only because it is so common.
  bool HoldsTokens(std::string_view name, Json member) const {
    return !answer && !nested && member.is_array() && name != "content" && name != "context" && HidesPrompt(member);
  }

  void ProtocolMember(const Parent& of, std::string_view name, Json member) const {
    if (!answer && IsStoredInput(of.name, name)) {
      out.unreadable = true;
    } else if ((answer && RepeatsText(of.name, member)) ||
               ((name == "logprobs" || name == "logprobsResult" || name == "logprobs_result") &&
                (answer || of.type == "output_text") && (member.is_array() || member.is_object()))) {
      out.logprobs.push_back(member.raw());
    } else if (of.name == "invokeModel" && name == "body" && member.is_string()) {
      String(of, "file_data", member);  // a request whose tokens Bedrock counts
    } else if (IsFree(of, member)) {
      Whole().Free(member);
    } else if (stream == 0 && IsResult(of, name)) {
      Result(of, name, member);
    } else if (name == "format" && member.is_object() && (!answer || (of.name == "text" && !nested))) {
      Definition(member);
    } else if (of.in_batch && !nested && (name == "body" || name == "params") && member.is_object()) {
      Body(member, "");
    } else {
      out.unreadable |= HoldsTokens(name, member);
      (stream != 0 && ComesWhole(name) ? Whole() : *this).Value(of, name, member);
    }
  }

  void Object(std::string_view name, Json value) const {
    const Parent object(value, name);
    out.unreadable = out.unreadable || (object.ambiguous && !definition && !schema);
    Walk below = *this;
    below.stream = stream == 0 ? 0 : PlaceBelow(PlaceBelow(stream, name), object.index);
    below.nested = nested || name == "content" || name == "contents" || name == "output" || name == "result";
    const bool instructs = object.instructs() && !below.nested &&
                           (!answer || name == "data" || name == "item");  // a stored or a repeated message
    below.schema = schema || (!answer && OpensSchema(name, definition));
    below.values = values || (below.schema && kIsSchemaValue.contains(name));
    below.definition = definition || (!answer && name == "tools");  // found by a search
    below.document = document || name == "document" || (name == "image" && !IsPictureFormat(value["format"].text()));
    for (const Json member : value) {
      below.system = system || (instructs && (member.name() == "content" || member.name() == "tools"));
      below.Member(object, member);
    }
  }

  // `name`: of the member that is or holds the value.
  void Value(const Parent& of, std::string_view name, Json value) const {
    if (value.is_string()) {
      String(of, name, value);
    } else if (value.is_object()) {
      Object(name, value);
    } else {
      size_t count = 0;
      for (const Json element : value) {
        ++count;
        const bool continues =
            stream != 0 && name == "content" && element["type"].text() == "text" && !element["text"].is_object();
        continues ? ContentPart(element) : Value(of, name, element);
      }
      if (count > out.messages && !nested && !definition && name != "content" && IsConversation(name, value)) {
        out.messages = count;
      }
    }
  }

  // Mistral sends the parts of one text both as `content` and as elements of a list of that name.
  void ContentPart(Json part) const {
    const Parent object(part, "content");
    for (const Json member : part) {
      member.name() == "text" && member.is_string() ? Add(member, "content") : Whole().Member(object, member);
    }
  }

  void BodyMember(const Parent& top, Json member, bool failed) const {
    const std::string_view name = member.name();
    if (!answer && (name == "client_metadata" || name == "cache_salt" || name == "session_id" || name == "user_id")) {
      return;  // These are labels, which have a list of their own.
    }
    if (IsSetting(member, answer, failed)) {
      if (!answer && !kIsUnread.contains(name)) {
        Setting(member);
      }
    } else if (kIsDefinition.contains(name)) {
      Definition(member);
    } else if (!answer && member.is_object() && (name == "session" || name == "response")) {  // of Realtime
      Body(member, "");
    } else if (kIsNamedByClient.contains(name)) {
      Free(member);
    } else {
      Member(top, member);
    }
  }

  // A request or a response, without its member `except`.
  void Body(Json body, std::string_view except) const {
    Parent top(body, "");
    top.named = false;                  // its "response" is no tool's
    top.type = answer ? top.type : "";  // nor is a request a call
    bool skipped = false;
    const bool repeats = answer && RepeatsPrompt(body);
    const bool failed = answer && body["error"];
    for (const Json member : body) {
      const std::string_view name = member.name();
      if (name == except && !except.empty()) {
        out.unreadable = std::exchange(skipped, true) || out.unreadable;
        continue;
      }
      if (repeats && IsPrompt(name)) {
        continue;
      }
      if (!answer && member && (HidesPrompt(member) || UsesUncheckedFile(name, !IsListOfOne(member)))) {
        out.unreadable = true;
      }
      const Walk walk{.out = out, .answer = answer, .system = kIsSystem.contains(name)};
      walk.BodyMember(top, member, failed);
    }
  }
};

}  // namespace

bool RepeatsText(std::string_view parent, Json member) {
  const std::string_view name = member.name();
  if (member.kind() == JsonKind::kNumber) {
    return name == "token_id" || (name == "id" && parent == "token");
  }
  if (!member.is_array() || member.empty()) {
    return false;
  }
  if (IsTokens(member)) {
    return name.ends_with("token_ids") || name == "tokens" || name == "output_ids" || name == "context";
  }
  return name == "completion_probabilities" || name == "top_tokens" || name.ends_with("_logprobs") ||
         (name == "tokens" && (parent == "details" || (*member.begin())["logprob"])) ||
         (name == "words" && (*member.begin())["start"]);
}

void FindTextsBelow(Json value, uint64_t stream, Texts& out) {
  Walk{.out = out, .stream = stream}.Value({}, "", value);
}

void FindTexts(Json body, bool answer, Texts& out) {
  const Walk walk{.out = out, .answer = answer};
  body.is_object() ? walk.Body(body, "") : walk.Value({}, "", body);
}

void FindRepeatedTexts(Json body, Texts& out) {
  const Walk walk{.out = out};
  const bool failed = static_cast<bool>(body["error"]);
  const bool repeats = RepeatsPrompt(body);
  for (const Json member : body) {
    if ((repeats && IsPrompt(member.name())) || IsSetting(member, true, failed) ||
        kIsDefinition.contains(member.name())) {
      walk.Free(member);
    }
  }
}

bool UsesUncheckedFile(std::string_view name, bool several) {
  return http::EqualsIgnoreCase(name, "input_file_id") || (several && http::EqualsIgnoreCase(name, "part_ids"));
}

}  // namespace aurora::guard::old
