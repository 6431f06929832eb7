#include <string>

#include "dataplane/mcp/gateway/protocol/handles.h"
#include "dataplane/mcp/gateway/protocol/texts.h"
#include "dataplane/mcp/gateway/protocol/tool.h"
#include "dataplane/proxy/handler/event_reader.h"
#include "dataplane/routing/auth/session_token.h"
#include "dataplane/routing/mcp/servers.h"
#include "shared/crypto/seal.h"
#include "tests/support/test.h"

namespace aurora::mcp {
namespace {

std::string HashOf(std::string_view definition) {
  dialect::JsonTree tree;
  REQUIRE(tree.Parse(definition));
  return ReadTool(tree.root()).value_or(Tool()).sha256;
}

TEST_CASE("A message that two parsers could read differently is rejected") {
  Message message;
  CHECK(message.Parse(R"({"id":"a","method":"tools/call","params":{"name":"r\u0065ad"}})").text.empty());
  CHECK(message.name() == "read");
  for (const std::string_view text :
       {R"([{"id":1,"method":"ping"}])", R"({"id":1,"method":"ping","method":"tools/call"})",
        R"({"id":1,"method":"ping","Method":"tools/call"})", R"({"id":1,"method":"ping","m\u0065thod":"tools/call"})",
        R"({"id":1,"method":"tools/call","params":{"name":"a","NAME":"b"}})", R"({"id":1,"method":"a","params":[1]})",
        R"({"id":1,"method":"ping","result":{}})", R"({"id":{},"method":"ping"})", "{\"method\":\"\xff\"}", "{}", ""}) {
    CAPTURE(text);
    CHECK_FALSE(message.Parse(text).text.empty());
  }
}

TEST_CASE("The hash of a tool covers its meaning and not its spelling") {
  const std::string hash = HashOf(R"({"name":"a","description":"é","inputSchema":{"enum":[1,2],"type":"object"}})");
  CHECK(hash.size() == 64);
  CHECK(hash == HashOf(R"({"inputSchema": {"type": "object", "enum": [1, 2]}, "description": "\u00e9", "name": "a",
                           "_meta": {"at": 5}})"));
  CHECK(hash != HashOf(R"({"name":"a","description":"e","inputSchema":{"enum":[1,2],"type":"object"}})"));
  CHECK(hash != HashOf(R"({"name":"a","description":"é","inputSchema":{"enum":[1,3],"type":"object"}})"));
  CHECK(HashOf(R"({"name":"a","Name":"b"})").empty());
}

TEST_CASE("Guardrails get every text of a message, and nothing of the protocol") {
  Message message;
  const std::string_view text =
      R"({"id":1,"method":"tools/call","params":{"name":"n","requestState":"s","arguments":{"a":"old"},"other":"o"}})";
  REQUIRE(message.Parse(text).text.empty());
  CHECK(TextsOf(message) == R"({"json":{"arguments":{"a":"old"},"other":"o"}})");
  CHECK(WithTexts(message, R"({"json":{"arguments":{"a":"new"}}})") ==
        R"({"id":1,"method":"tools/call","params":{"name":"n","requestState":"s","arguments":{"a":"new"}}})");
}

TEST_CASE("Only the response to tools/list has definitions that guardrails skip") {
  Message message;
  REQUIRE(message.Parse(R"({"id":1,"result":{"tools":["old"]}})").text.empty());
  CHECK(TextsOf(message, kListTools).empty());
  CHECK(TextsOf(message, kCallTool) == R"({"json":{"tools":["old"]}})");
  CHECK(WithTexts(message, R"({"json":{"tools":["new"]}})") == R"({"id":1,"result":{"tools":["new"]}})");
}

TEST_CASE("Guardrails get the members of _meta that are not the protocol's") {
  Message message;
  const std::string protocol = R"("progressToken":"p","io.modelcontextprotocol\/protocolVersion":"v")";
  const auto call = [&protocol](std::string_view more) {
    return R"({"id":1,"method":"ping","params":{"_meta":{)" + protocol + std::string(more) + "}}}";
  };
  std::string text = call("");
  REQUIRE(message.Parse(text).text.empty());
  CHECK(TextsOf(message).empty());
  text = call(R"(,"io.modelcontextprotocol/hint":"old")");
  REQUIRE(message.Parse(text).text.empty());
  CHECK(TextsOf(message) == R"({"json":{"_meta":{"io.modelcontextprotocol/hint":"old"}}})");
  CHECK(WithTexts(message, R"({"json":{"_meta":{"a":"new"}}})") == call(R"(,"a":"new")"));
}

TEST_CASE("No escape hides a file from guardrails") {
  for (const std::string_view text : {R"({"id":1,"result":{"a":"d\u0061ta:;b\u0061se64,YQ=="}})",
                                      R"({"id":1,"result":{"a":{"type":"im\u0061ge","data":"YQ=="}}})"}) {
    Message message;
    REQUIRE(message.Parse(text).text.empty());
    CHECK(TextsOf(message).find(R"("files":[)") != std::string::npos);
  }
}

TEST_CASE("Guardrails get each file in base64, and their changes return to its place") {
  Message message;
  const auto result = [](std::string_view in_content, std::string_view in_free) {
    return R"({"id":1,"result":{"contents":[{"uri":"u","mimeType":"image/png","mimeType":"a/b","Bl\u006fb":")" +
           std::string(in_content) + R"("}],"other":{"uri":"u","mimeType":"a/b","blob":")" + std::string(in_free) +
           R"("}}})";
  };
  const auto texts = [](std::string_view as_text, std::string_view first, std::string_view second) {
    return R"({"contents":[{"uri":"u","mimeType":"image/png","mimeType":"a/b","Bl\u006fb":""}],)"
           R"("json":{"other":{"uri":"u","mimeType":"a/b","blob":")" +
           std::string(as_text) + R"("}},"files":[{"type":"base64","data":")" + std::string(first) +
           R"("},{"type":"base64","mimeType":"a/b","data":")" + std::string(second) + R"("}]})";
  };
  const std::string text = result("YQ==", "Yg==");
  REQUIRE(message.Parse(text).text.empty());
  CHECK(TextsOf(message) == texts("Yg==", "YQ==", "Yg=="));
  CHECK(WithTexts(message, texts("Yg==", "Yw==", "ZA==")) == result("Yw==", "ZA=="));
  CHECK(WithTexts(message, texts("[X]", "YQ==", "Yg==")) == result("YQ==", "[X]"));
  CHECK(WithTexts(message, R"({"json":{},"files":[]})").empty());
}

TEST_CASE("A tool needs a pattern of the key or a grant of the path, and its pin") {
  Server server;
  server.name = "docs";
  server.grants = {{"/search", {"find"}}};
  model::AuthKey key;
  key.tools = {"docs/read", "docs/list_*", "doc/*", "docs2/*"};
  for (const auto& [path, tool, allowed] : {std::tuple{"", "read", true},
                                            {"", "reader", false},
                                            {"", "list_all", true},
                                            {"", "find", false},
                                            {"/search", "find", true},
                                            {"/search/ann", "find", true},
                                            {"/searchers", "find", false}}) {
    CAPTURE(path, tool);
    CHECK(MayUse({key, path}, server, tool, "") == allowed);
  }
  CHECK(AccessTo({key, ""}, server) == Access::kSomeTools);
  CHECK(AccessTo({model::AuthKey(), "/other"}, server) == Access::kNone);
  server.pinned = true;
  server.pins["read"] = "abc";
  CHECK(MayUse({key, ""}, server, "read", "abc"));
  CHECK_FALSE(MayUse({key, ""}, server, "read", "abd"));
  CHECK_FALSE(MayUse({key, ""}, server, "list_all", ""));
}

TEST_CASE("A merged name leads back to its tool") {
  Servers servers;
  Server& server = servers.list.emplace_back();
  server.name = "docs";
  server.renames["a.long.name"] = "short";
  CHECK(servers.FindMerged(server.MergedName("a__b")).tool == "a__b");
  CHECK(servers.FindMerged("docs__short").tool == "a.long.name");
  CHECK(servers.FindMerged("docs__a.long.name").server == nullptr);
  CHECK(server.MergedName("short").empty());
}

TEST_CASE("A session id opens for its purpose until it expires") {
  model::Catalog catalog;
  catalog.session_keys = std::make_shared<const crypto::SealKeys>(crypto::Secret(std::string(32, 'k')));
  const std::string id = policy::SealToken(catalog, "ann", 100, "at the server");
  CHECK(policy::OpenToken(catalog, "ann", 99, id) == "at the server");
  CHECK_FALSE(policy::OpenToken(catalog, "ann", 100, id).has_value());
  CHECK_FALSE(policy::OpenToken(catalog, "bob", 99, id).has_value());
  CHECK_FALSE(policy::OpenToken(catalog, "ann", 99, id.substr(1)).has_value());
}

TEST_CASE("A handle is found under each spelling, but not in a tool's own data") {
  const auto replaced = [](const std::string& params) {
    const std::string text = RequestText("1", "m", params);
    Message message;
    REQUIRE(message.Parse(text).text.empty());
    std::vector<Handle> handles = HandlesOf(message);
    for (Handle& handle : handles) {
      handle.replacement = "x";
    }
    return WithHandles(message, handles);
  };
  CHECK(
      replaced(R"({"TASKID":1,"request_state":"s","arguments":{"taskId":"a"},"_meta":{"taskId":"a"}})") ==
      RequestText("1", "m", R"({"TASKID":"x","request_state":"x","arguments":{"taskId":"a"},"_meta":{"taskId":"a"}})"));
  CHECK(replaced(R"({"notifications":{"taskIds":["a",2],"tas\u212aIds":[1],"task_ids":[]}})") ==
        RequestText("1", "m", R"({"notifications":{"taskIds":["x","x"],"tas\u212aIds":"x","task_ids":[]}})"));
}

TEST_CASE("A signed handle holds for one owner and kind, also after the key was rotated") {
  const crypto::SealKeys first(crypto::Secret(std::string(32, 'a')));
  const crypto::SealKeys other(crypto::Secret(std::string(32, 'b')));
  const crypto::SealKeys rotated(other.current, first.current);
  const std::string handle = HandleSigner(first, "ann").Sign(HandleKind::kTask, "a.1");
  CHECK(HandleSigner(rotated, "ann").Verify(HandleKind::kTask, handle) == "a.1");
  CHECK_FALSE(HandleSigner(other, "ann").Verify(HandleKind::kTask, handle));
  CHECK_FALSE(HandleSigner(first, "bob").Verify(HandleKind::kTask, handle));
  CHECK_FALSE(HandleSigner(first, "ann").Verify(HandleKind::kEvent, handle));
  CHECK_FALSE(HandleSigner(first, "ann").Verify(HandleKind::kTask, "b" + handle.substr(1)));
  CHECK_FALSE(HandleSigner(first, "ann").Verify(HandleKind::kTask, ""));
}

TEST_CASE("the retry field of an event is relayed only if it is a time") {
  exchange::EventReader reader(true);
  reader.Append("retry: ann@example.org\nretry: 4111111111111111\nretry: 500\ndata: {}\n\n");
  exchange::Event event;
  REQUIRE(reader.Next(event));
  CHECK(event.fields == "retry: 500\n");
}

}  // namespace
}  // namespace aurora::mcp
