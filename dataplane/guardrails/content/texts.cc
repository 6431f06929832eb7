#include "dataplane/guardrails/content/texts.h"

#include <algorithm>
#include <utility>

#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/reasoning.h"
#include "dataplane/http/roles/member.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

using dialect::Json;
using dialect::JsonKind;
using roles::IsTokens;
using roles::Name;
using roles::Parent;
using roles::Role;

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

// Some servers also take lists that mix tokens with texts.
bool HasTokens(Json list) {
  bool found = IsTokens(list);
  for (const Json element : list.is_array() ? list : Json()) {
    found = found || element.kind() == JsonKind::kNumber || HasTokens(element);
  }
  return found;
}

// Whether a member of a request has its prompt in a form that only the provider can read.
bool HidesPrompt(const Name& name, Json member) {
  return name.Is(Role::kTokenPrompt) && HasTokens(member);
}

bool IsListOfOne(Json value) {
  size_t count = 0;
  for (auto at = value.begin(); at != value.end() && count < 2; ++at) {
    ++count;
  }
  return value.is_array() && count == 1;
}

// Protocols have many names for it, and Go's parser ignores their case.
bool IsConversation(const Name& name, Json list) {
  bool found = name.Is(Role::kConversation);
  for (const Json element : found ? Json() : list) {
    for (const Json member : element) {
      found = found || http::EqualsIgnoreCase(member.name(), "role");
    }
  }
  return found;
}

// Responses repeat the settings of their request, but some have content of their own under the same names.
bool IsSetting(const Parent& body, const Name& name, Json member, bool answer, bool failed) {
  return name.Has(Role::kSetting, body, member) &&
         !(answer && (name.Has(Role::kResponseContent, body, member) || (failed && name == "metadata")));
}

// A stored object of another kind, such as a subagent, has instructions of its own.
bool RepeatsPrompt(Json response) {
  const std::string_view kind = (response["object"] ? response["object"] : response["type"]).text();
  return kind.empty() || kind == "response" || kind == "thread.run" || kind.starts_with("realtime") ||
         kind.find("completion") != std::string_view::npos;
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

  Text& Add(Json value, const Name& name) const {
    Text& text = out.list.emplace_back();
    text.content = value.text();
    text.escaped = value.escaped();
    text.traits = {.json = name.Is(Role::kArguments), .system = system, .reasoning = name.Is(Role::kReasoning)};
    text.stream = stream == 0 ? 0 : PlaceBelow(stream, name.text());
    return text;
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
      out.binaries.push_back(base64);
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
      Add(value, Name());
    } else if (value.kind() == JsonKind::kNumber || (value.is_array() && !(value.begin() != value.end()))) {
      AddNumbers(value.raw());
    }
    for (const Json below : value) {
      if (value.is_object()) {
        AddWhole(below.name());
      }
      Free(below);
      if (value.is_object() && below.is_string()) {
        out.list.back().named = true;
      }
    }
  }

  // Of a tool. Only what has a type is a block of the protocol.
  void Result(const Parent& of, const Name& name, Json value) const {
    if (value.is_array() && value.begin() != value.end()) {
      for (const Json element : value) {
        Result(of, name, element);
      }
    } else {
      value.is_string() || value["type"] ? Value(of, name, value) : Free(value);
    }
  }

  void Data(const Parent& of, const Name& name, Json value) const {
    if (name.Has(Role::kText, of, value)) {  // One provider reads it as a text, whatever it claims to be.
      out.unreadable |= of.declares_file() || of.encrypted();
      Add(value, name);
    } else if (name.Has(Role::kDeclaredFile, of, value)) {
      out.unreadable |= of.encrypted();
      AddFile(value.text(), of.media_type.text());
    } else if (name.Has(Role::kOpaque, of, value)) {
      AddOpaque(value.text());
    } else {
      Add(value, name);
    }
  }

  [[gnu::noinline]] void FileMember(const Parent& of, const Name& name, Json value) const {
    if (name.Is(Role::kData)) {
      Data(of, name, value);
    } else if (name.May(Role::kUntypedFile)) {
      AddFile(value.text(), "");
    } else if (name.May(Role::kMediaFile)) {
      name.Has(Role::kMediaFile, of, value) ? AddFile(value.text(), "image") : Prose(of, name, value);
    } else if (http::StartsWithIgnoreCase(value.text(), "data:")) {
      AddDataUrl(value.text());
    } else if (name.Is(Role::kDocumentFile | Role::kBytes)) {
      AddFile(value.text(), name.Is(Role::kBytes) && !document ? "image" : kPlainText);
    } else if (name.Is(Role::kOpaque)) {
      AddOpaque(value.text());
    } else {  // parsers of URLs skip white space, also before and within "data:"
      out.unreadable |= MayBeBase64Url(value.text()) ||
                        (value.text().find(";base64,") != std::string_view::npos && !IsAddress(value.text()));
      name.Is(Role::kAddress) ? AddOpaque(value.text()) : Prose(of, name, value);
    }
  }

  void Prose(const Parent& of, const Name& name, Json value) const {
    Text& text = Add(value, name);
    text.traits.json = name.Has(Role::kArguments, of, value);
    text.traits.thinking = name.Is(Role::kThinking) || of.name.Is(Role::kThinkingBlock);
    text.sealed = text.traits.thinking && of.has_signature;
    text.structural = name.Is(Role::kTag);
    text.quote = answer && name.Has(Role::kQuote, of, value);
  }

  void String(const Parent& of, const Name& name, Json value) const {
    if (((setting && !schema) || name.Is(Role::kKeyword)) && !values) {
      if (!IsKeyword(value.text()) || (name.Is(Role::kKeyword) && name.Has(Role::kText, of, value))) {
        AddWhole(value.text());
        out.list.back().structural = name == "role" || name.text().ends_with("ype");
      }
    } else if (schema) {
      Add(value, name);
    } else if (name.Is(Role::kOpaque)
                   ? !name.Has(Role::kText, of, value)
                   : name.holds_files() || (of.in_base64 && name.Has(Role::kUntypedFile, of, value))) {
      const size_t first = out.list.size();
      FileMember(of, name, value);
      out.MarkAsFiles(first);
    } else {
      Prose(of, name, value);
    }
  }

  // A response only repeats the definitions of its request.
  void Definition(const Name& name, Json value) const {
    if (!answer) {
      Walk{.out = out,
           .answer = false,
           .system = system || !nested,
           .definition = true,
           .setting = value.is_string(),
           .nested = nested}
          .Value({}, name, value);
    }
  }

  // It is read as a definition, because Google's settings hold the schema of the response.
  void Setting(const Name& name, Json member, bool inner) const {
    Walk{.out = out, .answer = answer, .system = system || !inner, .definition = true, .setting = true, .nested = inner}
        .Value({}, name, member);
  }

  [[gnu::always_inline]] void Member(const Parent& of, const Name& name, Json member) const {
    if (!name.listed() && !IsIdentifier(name.text())) {
      AddWhole(name.text());
      out.list.back().structural = !schema;
      out.unreadable |= !schema && !answer && HasFoldedLetter(name.text());
    }
    if (member.is_string() && name.Is(Role::kText | Role::kKeyword) &&
        !of.name.Is(Role::kVariables | Role::kInputConfig)) {  // No rule below concerns these common members.
      String(of, name, member);
    } else if (!schema && of.name.Is(Role::kVariables)) {
      Whole().Value(of, Name(), member);
    } else if (!schema && name.Is(Role::kInnerSetting)) {
      Setting(name, member, true);
    } else if (!schema && !definition) {
      ProtocolMember(of, name, member);
    } else if (schema || nested || !name.Has(setting ? Role::kStopSequence : Role::kCredential, of, member)) {
      Value(of, name, member);
    }
  }

  // Mistral's batches name a list of uploaded files.
  void StoredInput(const Name& name, Json member) const {
    const bool uploaded = name.Is(Role::kReference) && member.is_array() && member.begin() != member.end();
    out.stored_input |= !uploaded;
    for (const Json file : uploaded ? member : Json()) {
      out.batch_files.push_back(file.text());
    }
  }

  void NoteUnread(const Name& name, Json member) const {
    out.tokens |= HidesPrompt(name, member);
    out.joined_parts |= name.Is(Role::kUploadParts) && !IsListOfOne(member);
    if (name.Is(Role::kBatchFile)) {
      out.batch_files.push_back(member.text());
    }
  }

  [[gnu::noinline]] void ProtocolMember(const Parent& of, const Name& name, Json member) const {
    const bool stored = name.Is(Role::kStoredInput) || (of.name.Is(Role::kInputConfig) && !name.Is(Role::kInlineInput));
    if (!answer && stored) {
      StoredInput(name, member);
    } else if ((answer && name.Has(Role::kTokenCopy, of, member)) ||
               (name.Has(Role::kLogprobs, of, member) && (answer || of.type == "output_text"))) {
      out.AddLogprobs(member);
    } else if (name.Has(Role::kEncodedRequest, of, member)) {
      String(of, Name("file_data"), member);
    } else if (name.Has(Role::kToolValue, of, member)) {
      Whole().Free(member);
    } else if (stream == 0 && name.Has(Role::kToolResult, of, member)) {
      Result(of, name, member);
    } else if (name.Has(Role::kFormat, of, member) && (!answer || (of.name == "text" && !nested))) {
      Definition(name, member);
    } else if (!nested && name.Has(Role::kBatchRequest, of, member)) {
      Body(member, "");
    } else {
      // Below the top level, `context` means other things.
      out.tokens |= !answer && !nested && name != "context" && HidesPrompt(name, member);
      (stream != 0 && name.Is(Role::kWhole) ? Whole() : *this).Value(of, name, member);
    }
  }

  void Object(const Name& name, Json value) const {
    const Parent object(value, name);
    out.unreadable = out.unreadable || (object.ambiguous && !definition && !schema);
    Walk below = *this;
    below.stream = stream == 0 ? 0 : PlaceBelow(PlaceBelow(stream, name.text()), IndexText(object.index));
    below.nested = nested || name.Is(Role::kContent);
    const bool instructs = !below.nested && object.instructs() && (!answer || name.Is(Role::kStoredMessage));
    const bool opens_schema = name.Is(Role::kSchema) || (definition && name.Is(Role::kDefinedSchema));
    below.schema = schema || (!answer && opens_schema);
    below.values = values || (below.schema && name.Is(Role::kSchemaValue));
    below.definition = definition || (!answer && name.Is(Role::kToolList));  // found by a search
    below.document =
        document || name.Is(Role::kDocument) || (name.Is(Role::kPicture) && !IsPictureFormat(value["format"].text()));
    for (const Json member : value) {
      const Name own(member.name());
      below.system = system || (instructs && (own == "content" || own.Is(Role::kToolList)));
      below.Member(object, own, member);
    }
  }

  // `name`: of the member that is or holds the value.
  void Value(const Parent& of, const Name& name, Json value) const {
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
        continues ? ContentPart(name, element) : Value(of, name, element);
      }
      if (count > out.messages && !nested && !definition && name != "content" && IsConversation(name, value)) {
        out.messages = count;
      }
    }
  }

  // Mistral sends the parts of one text both as `content` and as elements of a list of that name.
  void ContentPart(const Name& list, Json part) const {
    const Parent object(part, list);
    for (const Json member : part) {
      if (const Name name(member.name()); name == "text" && member.is_string()) {
        Add(member, list);
      } else {
        Whole().Member(object, name, member);
      }
    }
  }

  // Google and Amazon restrict the characters of their labels.
  [[gnu::noinline]] void Labels(const Name& name, Json member) const {
    const size_t first = out.list.size();
    Free(member);
    for (size_t i = first; i < out.list.size(); ++i) {
      const Text& text = out.list[i];
      out.labels.push_back({.text = text,
                            .name = text.named ? out.list[i - 1].content : std::string_view(),
                            .is_word = name == "labels" || name == "requestMetadata"});
    }
    out.list.resize(first);
  }

  void BodyMember(const Parent& top, const Name& name, Json member, bool failed) const {
    if (!answer && name.Is(Role::kLabel)) {
      Labels(name, member);
    } else if (IsSetting(top, name, member, answer, failed)) {
      if (!answer && !name.Is(Role::kUnread)) {
        Setting(name, member, false);
      }
    } else if (name.Is(Role::kDefinition)) {
      Definition(name, member);
    } else if (!answer && name.Has(Role::kInnerRequest, top, member)) {
      Body(member, "");
    } else if (name.Is(Role::kClientJson)) {
      Free(member);
    } else {
      Member(top, name, member);
    }
  }

  // A request or a response, without its member `except`.
  void Body(Json body, std::string_view except) const {
    Parent top(body, Name());
    top.named = false;                  // its "response" is no tool's
    top.type = answer ? top.type : "";  // nor is a request a call
    bool skipped = false;
    const bool repeats = answer && RepeatsPrompt(body);
    const bool failed = answer && body["error"];
    for (const Json member : body) {
      if (member.name() == except && !except.empty()) {
        out.unreadable = std::exchange(skipped, true) || out.unreadable;
        continue;
      }
      const Name name(member.name());
      if (repeats && name.Is(Role::kRepeatedPrompt)) {
        continue;
      }
      if (!answer && member) {
        NoteUnread(name, member);
      }
      const Walk walk{.out = out, .answer = answer, .system = name.Is(Role::kSystemPrompt)};
      walk.BodyMember(top, name, member, failed);
    }
  }
};

}  // namespace

bool RepeatsText(std::string_view parent, Json member) {
  const Name name(member.name());
  return name.May(Role::kTokenCopy) && name.Has(Role::kTokenCopy, Parent({}, Name(parent)), member);
}

void FindTextsBelow(Json value, uint64_t stream, Texts& out) {
  Walk{.out = out, .stream = stream}.Value({}, Name(), value);
}

void FindTexts(Json body, bool answer, Texts& out) {
  const Walk walk{.out = out, .answer = answer};
  body.is_object() ? walk.Body(body, "") : walk.Value({}, Name(), body);
}

void FindRepeatedTexts(Json body, Texts& out) {
  const Walk walk{.out = out};
  const bool failed = static_cast<bool>(body["error"]);
  const bool repeats = RepeatsPrompt(body);
  for (const Json member : body) {
    const Name name(member.name());
    if ((repeats && name.Is(Role::kRepeatedPrompt)) || IsSetting({}, name, member, true, failed) ||
        name.Is(Role::kDefinition)) {
      walk.Free(member);
    }
  }
}

void FindAllTexts(Json value, Texts& out) {
  Walk{.out = out}.Free(value);
}

void FindTextsBeside(Json event, std::string_view except, Texts& out) {
  const Walk walk{.out = out};
  event.is_object() ? walk.Body(event, except) : walk.Value({}, Name(), event);
}

bool UsesUncheckedFile(std::string_view name) {
  return Name(name).Is(Role::kBatchFile | Role::kUploadParts);
}

bool IsLabelField(std::string_view name) {
  return Name(name.substr(0, name.find('['))).Is(Role::kLabel);
}

// A role may depend on the type of the object that has the list.
bool HasIndependentLists(Json body) {
  return body.is_object() && Parent(body, Name()).type.empty();
}

}  // namespace aurora::guard
