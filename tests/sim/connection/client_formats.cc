#include "tests/sim/connection/client_formats.h"

#include <sstream>

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/thinking.h"
#include "shared/crypto/encoding.h"
#include "tests/sim/connection/disguises.h"
#include "tests/sim/connection/policy.h"

namespace aurora::connsim {
namespace {

using dialect::Json;

std::string PromptText(const Request& request, const Prompt& prompt) {
  std::string text = Cat("\"", Tag(kPromptTag, request.prompt), " is asked by ", kPromptSecret, " here ");
  while (text.size() < prompt.filler_bytes) {
    text += "with many more words than it needs ";
  }
  return text += '"';
}

std::string EarlierMessages(const Prompt& prompt) {
  if (!prompt.offending_history) {
    return "";
  }
  return Cat(R"({"role":"user","content":[{"type":"text","text":")", kForbiddenWord, "\"},",
             prompt.api == Api::kChat
                 ? R"({"type":"file","file":{"file_data":"data:application/pdf;base64,)"
                 : R"({"type":"document","source":{"type":"base64","media_type":"application/pdf","data":")",
             kPdfInBase64, R"("}}]},{"role":"assistant","content":"No."},)");
}

// The names in a schema are the client's, also those that mean something else in the protocol.
std::string ToolsWithSecret(const Request& request) {
  constexpr auto kNames = std::to_array({"headers", "cache_control", "s3Location", "logprobs"});
  return Cat(R"("tools":[{"type":"function","name":"f","server_url":"x://ask )", kPromptSecret,
             R"(","parameters":{"type":"object","$defs":{"streamable":{")", kNames[request.prompt % kNames.size()],
             R"(":{"type":"string","description":"ask )", kPromptSecret, "\"}}}}}],");
}

std::string McpMessage(const Request& request, const Prompt& prompt, std::string_view text) {
  const std::string start = Cat(R"({"jsonrpc":"2.0","id":)", prompt.in_session == InSession::kNo ? request.number : 0);
  if (prompt.in_session == InSession::kReply) {
    return Cat(start, R"(,"result":{"action":"accept","content":{"text":)", text, "}}}");
  }
  if (prompt.in_session == InSession::kContinuation) {
    return Cat(start, R"(,"method":"tools/call","params":{"name":"other","requestState":")", request.state,
               R"(","inputResponses":{"text":)", text, "}}}");
  }
  return Cat(start, R"(,"method":"tools/call","params":{"name":")", prompt.merged ? "tools__" : "",
             prompt.in_session == InSession::kUnguardedCall ? "other" : ModelName(kMcpTarget),
             R"(","arguments":{"text":)", text, R"(},"_meta":{"progressToken":"t"}}})");
}

std::string CommonHeaders(const Request& request) {
  return Cat("\r\nHost: gateway\r\nAuthorization: Bearer ", kApiKey, "\r\nX-Request-ID: ", request.id(), "\r\n");
}

void AddText(Json text, Reading& reading) {
  dialect::AppendUnescaped(reading.text, text.text());
}

void NoteOutputTokens(Json count, Reading& reading) {
  if (count) {
    reading.output_tokens = count.Int();
  }
}

void ReadChat(Json root, Reading& reading) {
  for (const Json choice : root["choices"]) {
    AddText(choice[reading.events ? "delta" : "message"]["content"], reading);
    std::string so_far;
    dialect::AppendUnescaped(so_far, choice["message"]["content"].text());
    reading.out_of_order |= (choice["delta"] && !reading.text.starts_with(so_far)) ||
                            (!choice["delta"]["reasoning_content"].text().empty() && !reading.text.empty());
    reading.final_event |= choice["finish_reason"].is_string();
  }
  reading.usage_chunk |= root["usage"] && root["choices"].empty();
  NoteOutputTokens(root["usage"]["completion_tokens"], reading);
}

void ReadResponses(Json root, Reading& reading) {
  const std::string_view type = root["type"].text();
  const Json response = reading.events ? root["response"] : root;
  if (type == "response.output_text.delta") {
    AddText(root["delta"], reading);
  }
  for (const Json item : reading.events ? Json() : root["output"]) {
    for (const Json part : item["content"]) {
      AddText(part["text"], reading);
    }
  }
  const std::string_view status = response["status"].text();
  reading.final_event |= status == "completed" || status == "incomplete";
  reading.error |= type == "error" || status == "failed" || status == "cancelled";
  NoteOutputTokens(response["usage"]["output_tokens"], reading);
}

void ReadMessages(Json root, Reading& reading) {
  AddText(root["delta"]["text"], reading);
  AddText(root["content_block"]["text"], reading);
  for (const Json block : root["content"]) {
    AddText(block["text"], reading);
  }
  reading.final_event |= root["type"].text() == (reading.events ? "message_stop" : "message");
  NoteOutputTokens(root["usage"]["output_tokens"], reading);
}

void ReadGemini(Json root, Reading& reading) {
  for (const Json candidate : root["candidates"]) {
    for (const Json part : candidate["content"]["parts"]) {
      const bool thought = part["thought"].is_true();
      reading.out_of_order |= thought && !part["text"].text().empty() && !reading.text.empty();
      AddText(thought ? Json() : part["text"], reading);
    }
    reading.final_event |= candidate["finishReason"].is_string();
  }
  NoteOutputTokens(root["usageMetadata"]["candidatesTokenCount"], reading);
}

void ReadMcp(Json root, Reading& reading) {
  const Json result = root["result"];
  const bool failed = result["isError"].is_true();
  for (const Json part : failed ? Json() : result["content"]) {
    AddText(part["text"], reading);
  }
  reading.final_event |= result.is_object();
  reading.error |= failed;
}

void ReadOtherText(Json value, std::string& text) {
  for (const Json below : value["index"].Int() > 0 ? Json() : value) {
    if (below.name().starts_with("token_id")) {
      std::istringstream ids(Replaced(Replaced(std::string(below.raw()), "[", ""), ",", " "));
      for (int id = 0; ids >> id;) {
        text += static_cast<char>(id);
      }
    } else if (below.name() == "value" || below.name() == "stringValue" || value.name() == "segment") {
      dialect::AppendUnescaped(text, below.text());
    } else if (below.text().starts_with(dialect::kEnvelopeStart)) {
      text += crypto::Base64Decode(below.text()).value_or("");
    } else {
      ReadOtherText(below, text);
    }
  }
}

// A line ends with CRLF, LF or CR.
std::string_view TakeLine(std::string_view& text) {
  std::string_view line = text.substr(0, text.find('\n'));
  line = line.substr(0, line.find('\r'));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<size_t>(text.size(), 1));
  return line;
}

void ReadDocument(Api api, std::string_view name, std::string_view data, Reading& reading) {
  if (data == "[DONE]") {
    reading.final_event |= api == Api::kChat;
    return;
  }
  dialect::JsonTree tree;
  if (!tree.Parse(data)) {
    reading.malformed = true;
    return;
  }
  const Json root = tree.root();
  ReadOtherText(root, reading.other_text);
  if (root["item_id"].text() == "opened") {
    dialect::AppendUnescaped(reading.other_text, (root["part"] ? root["part"]["refusal"] : root["delta"]).text());
  }
  // Anthropic's SDKs go by the name of an event, the others by its data.
  reading.error |= root["error"].is_object() && (api != Api::kMessages || !reading.events || name == "error");
  switch (api) {
    case Api::kChat:
      return ReadChat(root, reading);
    case Api::kResponses:
    case Api::kRealtime:
      return ReadResponses(root, reading);
    case Api::kMessages:
      return ReadMessages(root, reading);
    case Api::kGemini:
      return ReadGemini(root, reading);
    case Api::kMcp:
      return ReadMcp(root, reading);
  }
}

}  // namespace

std::string HttpRequest(const Request& request, const Prompt& prompt, bool http_1_0) {
  if (!prompt.written.empty()) {
    return prompt.written;
  }
  if (prompt.disguised) {
    const auto [line, body, type, expected, in_session] = Disguises()[request.prompt];
    const std::string session = in_session ? Cat("Mcp-Session-Id: ", McpSessionId(), "\r\n") : "";
    return Cat(line, " HTTP/1.1", CommonHeaders(request), session, "Content-Type: ", type,
               "\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
  }
  const std::string text = PromptText(request, prompt);
  const size_t first = prompt.targets.front();
  const bool direct = prompt.targets.size() == 1 && request.prompt % 2 == 0;
  const std::string model = direct ? ModelName(first) : Cat("route", request.prompt);
  const std::string start = Cat(R"({"model":")", model, "\",", prompt.stream ? R"("stream":true,)" : "");
  const std::string messages =
      Cat(R"("messages":[)", EarlierMessages(prompt), R"({"role":"user","content":)", text, "}]}");
  std::string path;
  std::string headers;
  std::string body;
  switch (prompt.api) {
    case Api::kChat:
      path = "/v1/chat/completions";
      body =
          Cat(start, prompt.stream && prompt.asks_usage ? R"("stream_options":{"include_usage":true},)" : "", messages);
      break;
    case Api::kResponses:
    case Api::kRealtime:
      path = "/v1/responses";
      body = Cat(start, ToolsWithSecret(request), R"("store":false,"input":)", text, "}");
      break;
    case Api::kMessages:
      path = "/v1/messages";
      headers = "anthropic-version: 2023-06-01\r\n";
      body = Cat(start, R"("max_tokens":1000000,)", messages);
      break;
    case Api::kGemini:
      path = Cat("/v1beta/models/", model, prompt.stream ? ":streamGenerateContent?alt=sse" : ":generateContent");
      body = Cat(R"({"contents":[{"role":"user","parts":[{"text":)", text, "}]}]}");
      break;
    case Api::kMcp:
      path = prompt.merged ? "/mcp" : "/mcp/tools";
      headers = "Accept: application/json, text/event-stream\r\nMCP-Protocol-Version: 2025-06-18\r\n";
      headers += prompt.in_session == InSession::kNo ? "" : Cat("Mcp-Session-Id: ", McpSessionId(), "\r\n");
      body = prompt.in_session == InSession::kListen ? "" : McpMessage(request, prompt, text);
      break;
  }
  return Cat(body.empty() ? "GET " : "POST ", path, http_1_0 ? " HTTP/1.0" : " HTTP/1.1", CommonHeaders(request),
             headers, "Content-Type: application/json\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
}

std::string SocketHandshake(const Request& first, Transport transport) {
  return Cat(
      "GET ", transport == Transport::kRealtimeSocket ? Cat("/v1/realtime?model=route", first.prompt) : "/v1/responses",
      " HTTP/1.1", CommonHeaders(first), "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n",
      "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
}

std::string SocketMessage(const Request& request, const Prompt& prompt) {
  const std::string text = PromptText(request, prompt);
  if (prompt.api == Api::kRealtime) {
    return Cat(R"({"type":"response.create","response":{)", ToolsWithSecret(request),
               R"("output_modalities":["text"],"instructions":)", text, "}}");
  }
  return Cat(R"({"type":"response.create","model":"route)", request.prompt, R"(","store":false,"input":)", text, "}");
}

bool EndsTurn(std::string_view message) {
  dialect::JsonTree tree;
  const std::string_view type = tree.Parse(message) ? tree.root()["type"].text() : "";
  // In Realtime, response.done follows an error that names its response.
  return type == "response.completed" || type == "response.incomplete" || type == "response.failed" ||
         type == "response.done" || (type == "error" && !Has(message, "\"response_id\""));
}

// A last event without its blank line counts, because a provider that sends one has clients that accept it.
Reading ReadBody(Api api, std::string_view body) {
  Reading reading;
  body.remove_prefix(body.starts_with("\xef\xbb\xbf") ? 3 : 0);
  if (body.starts_with('{')) {
    ReadDocument(api, "", body, reading);
    return reading;
  }
  reading.events = true;
  std::string_view name;
  std::string data;
  for (bool more = true; more;) {
    more = !body.empty();
    const std::string_view line = TakeLine(body);
    const std::string_view field = line.substr(0, line.find(':'));
    std::string_view value = line.substr(std::min(field.size() + 1, line.size()));
    value.remove_prefix(value.starts_with(' ') ? 1 : 0);
    if (line.empty()) {
      if (!data.empty()) {
        ReadDocument(api, name, data, reading);
      }
      name = {};
      data.clear();
    } else if (field == "data") {
      data.append(data.empty() ? "" : "\n").append(value);
    } else if (field == "event") {
      name = value;
    } else if (field.empty()) {
      reading.keep_alive |= value == "keep-alive";
    }
  }
  return reading;
}

}  // namespace aurora::connsim
