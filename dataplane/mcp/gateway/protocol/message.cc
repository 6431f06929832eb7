#include "dataplane/mcp/gateway/protocol/message.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/errors.h"
#include "shared/base/utf8.h"
#include "shared/http/message.h"

namespace aurora::mcp {
namespace {

using dialect::JsonKind;
using dialect::JsonWriter;

constexpr size_t kMembersMax = 64;
// The members by which this node decides.
constexpr std::array<std::string_view, 10> kDecidingNames = {"id",   "method", "params", "result", "error",
                                                             "name", "uri",    "tools",  "_meta",  "arguments"};

bool IsPlainName(std::string_view name) {
  const auto misspells = [name](std::string_view known) {
    return known.size() == name.size() && known != name && http::EqualsIgnoreCase(known, name);
  };
  return std::ranges::none_of(name, [](char c) { return c == '\\' || static_cast<unsigned char>(c) > 0x7f; }) &&
         std::ranges::none_of(kDecidingNames, misspells);
}

bool HasUnambiguousMembers(Json object) {
  std::array<std::string_view, kMembersMax> seen;
  size_t count = 0;
  for (const Json member : object) {
    auto* const end = seen.begin() + count;
    if (count == kMembersMax || !IsPlainName(member.name()) || std::find(seen.begin(), end, member.name()) != end) {
      return false;
    }
    seen[count++] = member.name();
  }
  return true;
}

JsonWriter Envelope(std::string& out, std::string_view id) {
  JsonWriter writer(out);
  writer.Object().Text("jsonrpc", "2.0");
  if (!id.empty()) {
    writer.Raw("id", id);
  }
  return writer;
}

}  // namespace

bool IsLegacyVersion(std::string_view version) {
  return std::ranges::find(kLegacyVersions, version) != kLegacyVersions.end();
}

Message::Problem Message::Parse(std::string_view text) {
  constexpr std::string_view kAmbiguous =
      "The members of a message and of its params must be at most 64, unique, in ASCII without escapes, and spelt in "
      "the protocol's case.";
  payload_ = Json();
  id_ = "null";
  method_.clear();
  name_.clear();
  if (!tree_.Parse(IsUtf8(text) ? text : "")) {  // so that no tree outlives its text
    return {ErrorCode::kParse, "The message is not valid JSON in UTF-8."};
  }
  const Json all = root();
  if (!all.is_object()) {
    return {.text = "The message must be one JSON object; batches are not supported."};
  }
  if (!HasUnambiguousMembers(all)) {
    return {.text = kAmbiguous};
  }
  if (const Json id = all["id"]; id.is_string() || id.kind() == JsonKind::kNumber) {
    id_ = id.raw();
  } else if (id) {
    return {.text = "The id must be a string or a number."};
  }
  const Json method = all["method"];
  const Json result = all["result"];
  const Json error = all["error"];
  method_ = TextOf(method);
  const int kinds = (method ? 1 : 0) + (result ? 1 : 0) + (error ? 1 : 0);
  if (kinds != 1 || (method && method_.empty())) {
    return {.text = "The message must have exactly one of method, result and error."};
  }
  payload_ = method ? all["params"] : result ? result : error;
  if (payload_ && !payload_.is_object()) {
    return {.text = "The params, result or error must be an object."};
  }
  if (!HasUnambiguousMembers(payload_)) {
    return {.text = kAmbiguous};
  }
  name_ = TextOf(payload_[method_ == "resources/read" ? "uri" : "name"]);
  return {};
}

Json Message::Meta(std::string_view name) const {
  for (const Json member : payload_["_meta"]) {
    // Some encoders escape the slash.
    if (member.name() == name || (member.name().find('\\') != std::string_view::npos && NameOf(member) == name)) {
      return member;
    }
  }
  return {};
}

std::string TextOf(Json value) {
  std::string text;
  dialect::AppendUnescaped(text, value.text());
  return text;
}

std::string NameOf(Json member) {
  std::string name;
  dialect::AppendUnescaped(name, member.name());
  return name;
}

std::string RequestText(std::string_view id, std::string_view method, std::string_view params) {
  std::string out;
  Envelope(out, id).Text("method", method).Raw("params", params).EndObject();
  return out;
}

std::string ResultText(std::string_view id, std::string_view result) {
  std::string out;
  Envelope(out, id).Raw("result", result).EndObject();
  return out;
}

std::string ErrorText(std::string_view id, ErrorCode code, std::string_view message, std::string_view data) {
  std::string out;
  JsonWriter writer = Envelope(out, id);
  writer.Object("error").Number("code", static_cast<int>(code)).Name("message");
  llm::AppendJsonString(out, ValidUtf8(message));
  if (!data.empty()) {
    writer.Raw("data", data);
  }
  writer.EndObject().EndObject();
  return out;
}

std::string ToolErrorText(std::string_view id, std::string_view message, bool modern) {
  std::string result = R"({"content":[{"type":"text","text":)";
  llm::AppendJsonString(result, ValidUtf8(message));
  result += modern ? R"(}],"isError":true,"resultType":"complete"})" : R"(}],"isError":true})";
  return ResultText(id, result);
}

std::string WithValue(const Message& message, Json value, std::string_view json) {
  const std::string_view all = message.root().raw();
  const std::string_view old = value.raw();
  const auto begin = static_cast<size_t>(old.data() - all.data());
  std::string text;
  text.reserve(all.size() + json.size());
  text.append(all.substr(0, begin)).append(json).append(all.substr(begin + old.size()));
  return text;
}

}  // namespace aurora::mcp
