#include "dataplane/translate/translator/null_fields.h"

#include <algorithm>

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/scan/scan.h"

namespace aurora::dialect {
namespace {

// The members whose own members a protocol defines. Any other one may hold the client's data.
constexpr std::string_view kProtocolObjects[] = {
    "messages",    "system",    "content",         "contents",    "parts",          "image_url",
    "source",      "file",      "summary",         "tool_calls",  "tools",          "function",
    "tool_choice", "reasoning", "thinking",        "text",        "format",         "output_config",
    "json_schema", "custom",    "response_format", "input_audio", "stream_options", "cache_control"};

class NullOmitter {
 public:
  explicit NullOmitter(std::string& out) : writer_(out) {}

  void CopyObject(Json object, int depth) {
    const bool is_message = object["role"].is_string();
    writer_.Object();
    for (const Json member : object) {
      // Chat templates expect the content of a message, which is null beside tool calls.
      if (member || (member.name() == "content" && is_message)) {
        writer_.Name(member.name());
        CopyValue(member, depth);
      } else {
        Note(member.name());
      }
    }
    writer_.EndObject();
  }

  std::vector<std::string>& names() { return names_; }

 private:
  void CopyValue(Json member, int depth) {
    // Below the top, `input` is that of a tool.
    const bool is_conversation = depth == 0 && member.name() == "input";
    if (member.values() == 1 || !(is_conversation || std::ranges::contains(kProtocolObjects, member.name()))) {
      writer_.Raw(member.raw());
      return;
    }
    if (member.is_object()) {
      CopyObject(member, depth + 1);
      return;
    }

    writer_.Array();
    for (const Json element : member) {
      if (element.is_object()) {
        CopyObject(element, depth + 1);
      } else {
        writer_.Raw(element.raw());
      }
    }
    writer_.EndArray();
  }

  void Note(std::string_view name) {
    constexpr size_t kNamesMax = 32;
    constexpr size_t kNameBytesMax = 64;
    name = name.substr(0, kNameBytesMax);
    if (names_.size() < kNamesMax && !std::ranges::contains(names_, name)) {
      names_.emplace_back(name);
    }
  }

  JsonWriter writer_;
  std::vector<std::string> names_;
};

// Returns the names of the nulls. `out` means something only if there are any.
std::vector<std::string> CopyWithoutNulls(std::string_view body, std::string& out) {
  JsonTree tree;
  if (!scan::Contains(body, "null") || !tree.Parse(body) || !tree.root().is_object()) {
    return {};
  }
  out.reserve(body.size());
  NullOmitter omitter(out);
  omitter.CopyObject(tree.root(), 0);
  return std::move(omitter.names());
}

std::string_view WithoutFinalBlanks(std::string_view text) {
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

}  // namespace

bool MayHaveNulls(provider::Protocol protocol, std::string_view body) {
  for (size_t at = scan::Find(body, "null"); at != scan::kNone; at = scan::Find(body, "null", at + 1)) {
    const std::string_view before = WithoutFinalBlanks(body.substr(0, at));
    const std::string_view name = before.ends_with(':') ? WithoutFinalBlanks(before.substr(0, before.size() - 1)) : "";

    // Inside a text, the quote would be escaped.
    const bool is_member = name.ends_with('"') && !name.ends_with("\\\"");
    const bool stays = protocol == provider::Protocol::kChat && name.ends_with(R"("content")");
    if (is_member && !stays) {
      return true;
    }
  }
  return false;
}

std::vector<std::string> NamesOfNulls(std::string_view body) {
  std::string unused;
  return CopyWithoutNulls(body, unused);
}

void OmitNulls(std::string& body) {
  if (std::string out; !CopyWithoutNulls(body, out).empty()) {
    body = std::move(out);
  }
}

}  // namespace aurora::dialect
