// A small MCP server without sessions, for clients of both protocol generations. Its tools are `echo` and `time`.
#include "shared/json/parse.h"
#include "tools/demo-provider/answer.h"

namespace aurora::demo {
namespace {

constexpr std::string_view kModernVersion = "2026-07-28";

Json Tools() {
  const Json text = {{"type", "object"}, {"properties", {{"text", {{"type", "string"}}}}}, {"required", {"text"}}};
  return {{{"name", "echo"}, {"description", "Returns its text."}, {"inputSchema", text}},
          {{"name", "time"}, {"description", "Returns the Unix time."}, {"inputSchema", {{"type", "object"}}}}};
}

// Null: the method or the tool is unknown.
Json ResultOf(const std::string& method, const Json& params, int64_t unix_s) {
  const Json capabilities = {{"tools", Json::object()}};
  if (method == "initialize") {
    const Json info = {{"name", "demo"}, {"version", "1"}};
    return {{"protocolVersion", "2025-06-18"}, {"capabilities", capabilities}, {"serverInfo", info}};
  }
  Json result = {{"resultType", "complete"}};
  if (const std::string tool = Text(Member(params, "name")); method == "tools/call") {
    const std::string text =
        tool == "time" ? std::to_string(unix_s) : Text(Member(Member(params, "arguments"), "text"));
    result["content"] = Json::array({{{"type", "text"}, {"text", text}}});
    return tool == "time" || tool == "echo" ? result : Json();
  }
  result.update({{"ttlMs", 60'000}, {"cacheScope", "public"}});
  if (method == "server/discover") {
    result.update({{"supportedVersions", {kModernVersion}}, {"capabilities", capabilities}});
    return result;
  }
  result["tools"] = Tools();
  return method == "tools/list" ? result : method == "ping" ? Json::object() : Json();
}

}  // namespace

Answer RespondAsMcpServer(const Request& request) {
  const Json message = ParseJson(request.body);
  const Json& id = Member(message, "id");
  if (request.method != "POST" || id.is_null()) {
    Answer answer;
    answer.status = request.method != "POST" ? 405 : message.is_object() ? 202 : 400;
    answer.parts.emplace_back();
    return answer;
  }
  const std::string method = Text(Member(message, "method"));
  const Json result = ResultOf(method, Member(message, "params"), request.unix_s);
  if (!result.is_null()) {
    return Whole(200, {{"jsonrpc", "2.0"}, {"id", id}, {"result", result}});
  }
  const Json error = {{"code", method == "tools/call" ? -32602 : -32601}, {"message", "Not found"}};
  return Whole(200, {{"jsonrpc", "2.0"}, {"id", id}, {"error", error}});
}

}  // namespace aurora::demo
