#include "dataplane/translate/translator/mixed_request.h"

#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/scan/scan.h"

namespace aurora::dialect {
namespace {

bool IsFlatTool(Json tool) {
  const std::string_view type = tool["type"].text();
  const bool of_client = tool["input_schema"] || type == "function" || type == "custom";
  return of_client && tool["name"] && !tool["function"] && !tool["custom"];
}

bool IsFreeTextTool(Json tool) {
  return tool["type"].text() == "custom" && !tool["input_schema"];
}

void WriteNestedTool(Json tool, JsonWriter& writer) {
  const std::string_view type = IsFreeTextTool(tool) ? "custom" : "function";
  writer.Object().Text("type", type).Members(tool, {"cache_control"}).Object(type);

  for (const Json member : tool) {
    const std::string_view name = member.name();
    if (name == "format" && member["definition"]) {
      writer.Object("format").Text("type", "grammar").Object("grammar");
      writer.Members(member, {"syntax", "definition"}).EndObject().EndObject();
    } else if (name != "type" && name != "cache_control") {
      writer.Raw(name == "input_schema" ? "parameters" : name, member.raw());
    }
  }
  writer.EndObject().EndObject();
}

void WriteNestedTools(Json tools, JsonWriter& writer) {
  writer.Array("tools");
  for (const Json tool : tools) {
    if (IsFlatTool(tool)) {
      WriteNestedTool(tool, writer);
    } else {
      writer.Raw(tool.raw());
    }
  }
  writer.EndArray();
}

void WritePlainChoice(Json choice, JsonWriter& writer) {
  const std::string_view type = choice["type"].text();
  if (choice["name"]) {
    const std::string_view kind = type == "custom" ? type : "function";
    writer.Object("tool_choice").Text("type", kind).Object(kind).Members(choice, {"name"}).EndObject().EndObject();
  } else if (type == "auto" || type == "none" || type == "any" || type == "required") {
    writer.Text("tool_choice", type == "any" ? "required" : type);
  } else {
    writer.Raw("tool_choice", choice.raw());
  }

  if (choice["disable_parallel_tool_use"].is_true()) {
    writer.Bool("parallel_tool_calls", false);
  }
}

void WritePlainPart(Json block, JsonWriter& writer) {
  const Json source = block["source"];
  const bool image = block["type"].text() == "image";
  const bool has_address = source["type"].text() == "base64" || source["url"];
  if (!has_address) {
    writer.Raw(block.raw());
    return;
  }

  std::string url(source["url"].text());
  if (url.empty()) {
    url.append("data:").append(source["media_type"].text()).append(";base64,").append(source["data"].text());
  }
  writer.Object().Members(block, {"cache_control"});
  if (image) {
    writer.Text("type", "image_url").Object("image_url").Text("url", url).EndObject();
  } else {
    writer.Text("type", "document_url").Text("document_url", url);
  }
  writer.EndObject();
}

// Chat Completions has calls and results outside the content, and no place for redacted thinking.
bool StaysInContent(Json block) {
  const std::string_view type = block["type"].text();
  return type != "tool_use" && type != "tool_result" && type != "redacted_thinking";
}

void WritePlainContent(Json content, JsonWriter& writer) {
  if (!content.is_array()) {
    writer.Text("content", content.text());
    return;
  }

  writer.Array("content");
  for (const Json block : content) {
    if (StaysInContent(block)) {
      WritePlainPart(block, writer);
    }
  }
  writer.EndArray();
}

void WritePlainCalls(Json message, JsonWriter& writer) {
  writer.Array("tool_calls");
  for (const Json call : message["tool_calls"]) {
    writer.Raw(call.raw());
  }

  for (const Json block : message["content"]) {
    if (block["type"].text() == "tool_use") {
      std::string arguments;
      AppendEscaped(arguments, block["input"] ? block["input"].raw() : "{}");
      writer.Object().Members(block, {"id", "cache_control"}).Text("type", "function");
      writer.Object("function").Members(block, {"name"}).Text("arguments", arguments).EndObject().EndObject();
    }
  }
  writer.EndArray();
}

// Each result becomes a message of its own, which precedes what the user says beside it.
void WritePlainMessage(Json message, JsonWriter& writer) {
  const Json content = message["content"];
  if (!content.is_array() || content.empty()) {
    writer.Raw(message.raw());
    return;
  }

  bool says_more = false;
  for (const Json block : content) {
    if (block["type"].text() != "tool_result") {
      says_more = true;
      continue;
    }
    writer.Object().Text("role", "tool").Text("tool_call_id", block["tool_use_id"].text());
    WritePlainContent(block["content"], writer.Members(block, {"cache_control"}));
    writer.EndObject();
  }
  if (!says_more) {
    return;
  }

  writer.Object();
  for (const Json member : message) {
    if (member.name() != "content" && member.name() != "tool_calls") {
      writer.Raw(member.name(), member.raw());
    }
  }
  WritePlainContent(content, writer);
  WritePlainCalls(message, writer);
  writer.EndObject();
}

// The member `system` follows the leading system messages, because a guardrail may have put one first.
void WritePlainMessages(Json messages, Json system, JsonWriter& writer) {
  bool system_is_due = system.is_array() ? !system.empty() : !system.text().empty();
  writer.Array("messages");
  for (const Json message : messages) {
    if (message["role"].text() != "system" && std::exchange(system_is_due, false)) {
      writer.Object().Text("role", "system").Raw("content", system.raw()).EndObject();
    }
    WritePlainMessage(message, writer);
  }
  writer.EndArray();
}

}  // namespace

// Inside a text, the quotes of these names would be escaped.
bool MayHaveFlatTools(std::string_view body) {
  return scan::Contains(body, R"("input_schema")") || scan::Contains(body, R"("custom")") ||
         !scan::Contains(body, R"("function":)") || scan::Contains(body, R"("function","name")") ||
         scan::Contains(body, R"("tool_use_id")");
}

bool IsMixedRequest(Json body) {
  bool mixed = body["system"].is_array();
  for (const Json tool : body["tools"]) {
    mixed = mixed || IsFlatTool(tool);
  }
  for (const Json message : body["messages"]) {
    for (const Json block : message["content"]) {
      mixed = mixed || block["type"].text() == "tool_result";
    }
  }
  return mixed && body["messages"].is_array();
}

std::string AsPlainChat(Json body) {
  const Json messages = body["messages"];
  std::string plain;
  JsonWriter writer(plain);
  WritePlainMessages(messages, body["system"], writer.Object());

  for (const Json member : body) {
    const std::string_view name = member.name();
    if (name == "tools") {
      WriteNestedTools(member, writer);
    } else if (name == "tool_choice") {
      WritePlainChoice(member, writer);
    } else if (name == "output_config" && member["effort"] && member.values() == 2) {
      writer.Raw("reasoning_effort", member["effort"].raw());
    } else if (name != "system" && name != "messages") {
      writer.Raw(name == "stop_sequences" ? "stop" : name, member.raw());
    }
  }
  writer.EndObject();
  return plain;
}

}  // namespace aurora::dialect
