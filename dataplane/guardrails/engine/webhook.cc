#include "dataplane/guardrails/engine/webhook.h"

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "shared/base/utf8.h"

namespace aurora::guard {

std::optional<steps::Question> Webhook::Ask(const Guardrail& guardrail, bool output, std::string_view user_path,
                                            const std::vector<std::string>& shown) {
  if (guardrail.server == nullptr) {
    return std::nullopt;
  }
  std::string body;
  memory::Arena arena;
  dialect::JsonWriter writer(body);
  writer.Object().Text("guardrail", dialect::Escape(guardrail.name, arena));
  writer.Text("direction", output ? "output" : "input").Text("user_path", dialect::Escape(user_path, arena));
  writer.Array("texts");
  for (const std::string& text : shown) {
    writer.Text(dialect::Escape(ValidUtf8(text), arena));  // a file may have another encoding
  }
  writer.EndArray().EndObject();
  const model::Provider& server = *guardrail.server;
  std::string request = "POST " + (server.base_path.empty() ? std::string("/") : server.base_path) + " HTTP/1.1\r\n" +
                        server.constant_lines +
                        "Content-Type: application/json\r\nAccept: application/json\r\nAccept-Encoding: identity\r\n"
                        "Content-Length: " +
                        std::to_string(body.size()) + "\r\n\r\n" + body;
  asked_ = shown.size();
  return steps::Question{.server = &server, .request = std::move(request), .timeout = guardrail.timeout};
}

Opinion Webhook::Read(int status, std::string_view body) {
  message.clear();
  texts.clear();
  dialect::JsonTree json;
  if (status != 200 || !json.Parse(body)) {
    return Opinion::kNone;
  }
  const std::string_view action = json.root()["action"].text();
  if (action == "allow") {
    return Opinion::kPass;
  }
  if (action == "block") {
    dialect::AppendUnescaped(message, json.root()["message"].text());
    message = message.size() > kMessageMax ? "" : message;
    return Opinion::kBlock;
  }
  for (const dialect::Json text : json.root()["texts"]) {
    if (!text.is_string()) {
      return Opinion::kNone;
    }
    dialect::AppendUnescaped(texts.emplace_back(), text.text());
  }
  return action == "replace" && texts.size() == asked_ ? Opinion::kReplace : Opinion::kNone;
}

}  // namespace aurora::guard
