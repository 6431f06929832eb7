#include "dataplane/mcp/gateway/protocol/tool.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/mcp/gateway/protocol/headers.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/http/encoder.h"

namespace aurora::mcp {
namespace {

constexpr size_t kToolNameBytesMax = 128;
constexpr size_t kHeaderParamsMax = 32;

// The parser bounds the depth.
void AppendCanonical(Json value, std::string_view without, std::string& out) {
  if (value.is_string()) {
    llm::AppendJsonString(out, TextOf(value));
  } else if (value.is_object()) {
    std::vector<std::pair<std::string, Json>> members;
    for (const Json member : value) {
      if (without.empty() || member.name() != without) {
        members.emplace_back(NameOf(member), member);
      }
    }
    std::ranges::stable_sort(members, std::less<>(), [](const auto& each) -> const std::string& { return each.first; });
    out += '{';
    for (const auto& [name, member] : members) {
      out += out.back() == '{' ? "" : ",";
      llm::AppendJsonString(out, name);
      AppendCanonical(member, "", out += ':');
    }
    out += '}';
  } else if (value.begin() != value.end()) {
    out += '[';
    for (const Json element : value) {
      AppendCanonical(element, "", out += out.back() == '[' ? "" : ",");
    }
    out += ']';
  } else {  // also a list of numbers
    std::ranges::copy_if(value.raw(), std::back_inserter(out), [](char c) { return c > ' '; });
  }
}

void FindHeaderParams(Json schema, std::vector<std::string>& path, std::vector<Tool::HeaderParam>& found) {
  const std::string header = TextOf(schema["x-mcp-header"]);
  if (!path.empty() && IsHeaderName(header) && found.size() < kHeaderParamsMax) {
    found.push_back({path, header});
  }
  for (const Json property : schema["properties"]) {
    path.push_back(NameOf(property));
    FindHeaderParams(property, path, found);
    path.pop_back();
  }
}

Json ValueAt(Json object, const std::vector<std::string>& path) {
  for (const std::string& name : path) {
    Json next;
    for (const Json member : object) {
      next = object.is_object() && NameOf(member) == name ? member : next;
    }
    object = next;
  }
  return object;
}

}  // namespace

std::optional<Tool> ReadTool(Json definition) {
  Tool tool;
  int names = 0;
  for (const Json member : definition) {
    if (http::EqualsIgnoreCase(NameOf(member), "name")) {
      ++names;
      continue;
    }
    const bool modern = member.name() == "outputSchema" && member["type"].text() != "object";
    dialect::JsonWriter(modern ? tool.modern_members : tool.members).Raw(member.name(), member.raw());
  }
  tool.name = TextOf(definition["name"]);
  if (names != 1 || tool.name.empty() || tool.name.size() > kToolNameBytesMax) {
    return std::nullopt;
  }
  std::string canonical;
  AppendCanonical(definition, "_meta", canonical);
  const crypto::Digest digest = crypto::Sha256Of(canonical);
  tool.sha256 = crypto::HexLower({reinterpret_cast<const char*>(digest.data()), digest.size()});
  tool.description = TextOf(definition["description"]);
  std::vector<std::string> path;
  FindHeaderParams(definition["inputSchema"], path, tool.header_params);
  return tool;
}

void AppendTool(const Tool& tool, std::string_view name, bool modern, std::string& out) {
  dialect::JsonWriter writer(out);
  writer.Object().Name("name");
  llm::AppendJsonString(out, name);
  if (!tool.members.empty()) {
    writer.Raw(tool.members);
  }
  if (modern && !tool.modern_members.empty()) {
    writer.Raw(tool.modern_members);
  }
  writer.EndObject();
}

void AppendParamHeaders(const Tool& tool, Json arguments, std::string& out) {
  for (const Tool::HeaderParam& param : tool.header_params) {
    if (const Json value = ValueAt(arguments, param.path); value && !value.is_object() && !value.is_array()) {
      const std::string text = value.is_string() ? TextOf(value) : std::string(value.raw());
      http::AppendHeader(out, "Mcp-Param-" + param.name, EncodeHeaderValue(text));
    }
  }
}

}  // namespace aurora::mcp
