#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/anthropic/client_tools.h"
#include "dataplane/translate/anthropic/messages.h"
#include "dataplane/translate/ir/cache_marks.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/list.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/ir/thinking.h"
#include "dataplane/translate/ir/tool_list.h"
#include "shared/base/short_text.h"

namespace aurora::dialect {
namespace {

// Claude Code puts a text in front that changes with every request, and would make prompt caches useless.
constexpr std::string_view kBillingText = "x-anthropic-billing-header:";

class RequestReader : RequestReaderBase {
 public:
  using RequestReaderBase::RequestReaderBase;

  void System(Json system) {
    if (!system) {
      return;
    }
    request_.Add(Role::kSystem, 0);
    if (system.is_string()) {
      request_.Add(BlockKind::kText).text = system.text();
    }
    for (const Json block : ListOf(system, losses_)) {
      if (!block["text"].text().starts_with(kBillingText)) {
        Content(block);
      }
    }
  }

  void Messages(Json messages) {
    size_t index = 0;
    std::vector<size_t> temporary;  // messages that the next one of the user clears
    for (const Json message : ListOf(messages, losses_)) {
      const std::string_view name = message["role"].text();
      const Role role = EqualShort(name, "user")     ? Role::kUser
                        : EqualShort(name, "system") ? Role::kSystem
                                                     : Role::kAssistant;
      if (request_.full()) {
        return;
      }
      if (role == Role::kAssistant && !EqualShort(name, "assistant")) {
        losses_.RefuseItem("messages", index, "This message has an unknown role.", "invalid_value");
        return;
      }
      index_ = index;
      request_.Add(role, index++);
      Contents(message["content"]);
      if (role == Role::kSystem && message["clear_at"].text() == "next_user_message") {
        temporary.push_back(request_.messages.size() - 1);
      }
      for (; role == Role::kUser && !temporary.empty(); temporary.pop_back()) {
        Clear(request_.messages[temporary.back()]);
      }
    }
    std::erase_if(request_.messages, [](const Message& m) { return m.role == Role::kSystem && m.count == 0; });
  }

  void Tools(Json tools) {
    for (const Json tool : ListOf(tools, losses_)) {
      AddTool(tool);
    }
  }

  // Requires: the messages and the tools were read.
  void ChangeTools() {
    if (tool_changes_.empty()) {
      return;
    }
    tools_.BeginChanges();
    for (const Json change : tool_changes_) {
      if (const Json definition = change["tool"]["definition"]) {
        AddTool(definition);
      } else if (!change["tool"]["server_name"]) {
        tools_.SetOffered(Plain(change["tool"]["name"].text(), arena_), change["type"].text() == "tool_addition");
      }
    }
    tools_.RemoveUnoffered();
  }

  void Choose(Json choice) {
    const std::string_view type = choice["type"].text();
    request_.choice.one_call = choice["disable_parallel_tool_use"].is_true();
    request_.choice.choice = type == "auto"                    ? Choice::kAuto
                             : type == "none"                  ? Choice::kNone
                             : type == "any" || type == "tool" ? Choice::kAny
                                                               : Choice::kUnset;
    if (choice && request_.choice.choice == Choice::kUnset) {
      losses_.Drop("tool_choice");
    }
    if (type == "tool") {
      request_.choice.only.push_back(Plain(choice["name"].text(), arena_));
    }
  }

  void ReadFormat(Json format) {
    if (format["type"].text() == "json_schema") {
      request_.format = {.format = Format::kSchema, .name = {}, .schema = {format["schema"], false}, .strict = true};
    } else if (format) {
      losses_.Drop(request_.fields->format);
    }
  }

  void OutputConfig(Json config) {
    ReadFormat(config["format"]);
    if (!request_.thinking.off()) {
      request_.thinking.effort = ReadEffort(config["effort"], request_, losses_);
    }
  }

 private:
  void Clear(Message& message) {
    std::fill_n(request_.blocks.begin() + message.first, std::exchange(message.count, 0), Block());
  }

  void AddTool(Json tool) {
    const std::string_view type = tool["type"].text();
    const Json definition = type.empty() || type == "custom" ? tool : ClientToolOf(type);
    if (IsSearchName(type)) {
      request_.search = {.name = type,
                         .allowed_domains = tool["allowed_domains"],
                         .blocked_domains = tool["blocked_domains"],
                         .restricted = static_cast<bool>(request_.search),  // The filters of two cannot be combined.
                         .location = tool["user_location"],
                         .max_uses = tool["max_uses"]};
    } else if (definition && request_.tools.size() <= kToolsMax) {
      Tool& out = tools_.Add({}, Plain(tool["name"].text(), arena_));
      out.description = definition["description"].text();
      out.schema = {definition["input_schema"], false};
      out.strict = tool["strict"].is_true();
      out.cache = CacheMarkOf(tool);
    }
  }

  void Contents(Json content) {
    if (content.is_string()) {
      request_.Add(BlockKind::kText).text = content.text();
    }
    for (const Json block : ListOf(content, losses_)) {
      Content(block);
    }
  }

  void Content(Json block) {
    if (request_.full()) {
      return;
    }
    const std::string_view type = block["type"].text();
    if (EqualShort(type, "text")) {
      Block& out = request_.Add(BlockKind::kText);
      out.text = block["text"].text();
      out.cache = CacheMarkOf(block);
    } else if (EqualShort(type, "compaction")) {  // a summary of earlier turns, which the client may have removed
      Block& out = request_.Add(BlockKind::kText);
      out.text = block["content"].text();
      out.cache = CacheMarkOf(block);
    } else if (EqualShort(type, "image") || EqualShort(type, "document")) {
      Media(block, type == "image" ? BlockKind::kImage : BlockKind::kDocument);
    } else if (EqualShort(type, "tool_use")) {
      Block& out = request_.Add(BlockKind::kToolCall);
      out.id = Plain(block["id"].text(), arena_);
      out.name = Plain(block["name"].text(), arena_);
      out.json = block["input"].is_object() ? block["input"].raw() : "{}";
      out.cache = CacheMarkOf(block);
    } else if (EqualShort(type, "tool_result")) {
      Result(block);
    } else if (EqualShort(type, "thinking")) {
      ReadThinking(Plain(block["signature"].text(), arena_), block["thinking"].text(), {}, arena_, request_);
    } else if (type == "redacted_thinking") {
      ReadThinking(Plain(block["data"].text(), arena_), {}, {}, arena_, request_);
    } else if (type == "search_result") {
      request_.Add(BlockKind::kText).text = Join(block["title"].text(), "\\n", arena_, block["source"].text());
      Contents(block["content"]);
    } else if (type == "tool_reference") {
      request_.Add(BlockKind::kText).text = block["tool_name"].text();
    } else if (type == "tool_addition" || type == "tool_removal") {
      if (!block["tool"]["name"] && !block["tool"]["type"]) {
        losses_.RefuseItem("messages", index_, "This " + std::string(type) + " has no member 'tool'.");
      }
      tool_changes_.push_back(block);
    } else {
      Skip(type);
    }
  }

  void Result(Json block) {
    const size_t at = request_.blocks.size();
    Block& out = request_.Add(BlockKind::kToolResult);
    out.id = Plain(block["tool_use_id"].text(), arena_);
    out.failed = block["is_error"].is_true() || block["status"].text() == "failed";
    out.cache = CacheMarkOf(block);
    Contents(block["content"]);
    request_.blocks[at].inside = static_cast<uint32_t>(request_.blocks.size() - at - 1);
  }

  void Media(Json block, BlockKind kind) {
    const Json source = block["source"];
    const std::string_view type = source["type"].text();
    if (type != "base64" && type != "url" && type != "text" && type != "content" && !type.empty()) {
      return;
    }
    if (type.empty() && source["data"] && !source["media_type"]) {
      losses_.RefuseItem("messages", index_, "This source has neither a type nor a media_type.");
    }
    AddText(block["context"]);
    const bool cited = kind == BlockKind::kDocument && block["citations"]["enabled"].is_true();
    if (type == "content") {
      if (cited) {
        losses_.Drop("messages.content.citations");
      }
      AddText(block["title"]);
      Contents(source["content"]);
      return;
    }
    Block& out = request_.Add(kind);
    out.cited = cited;
    out.name = block["title"].text();
    out.cache = CacheMarkOf(block);
    if (type == "url") {
      out.url = Plain(source["url"].text(), arena_);
    } else if (type == "text") {
      out.text = source["data"].text();
    } else {
      out.data = Plain(source["data"].text(), arena_);
      out.media_type = Plain(source["media_type"].text(), arena_);
    }
  }

  ToolList tools_{request_.tools};
  std::vector<Json> tool_changes_;
};

}  // namespace

void ReadMessagesRequest(Json body, Request& request, memory::Arena& arena, Losses& losses) {
  RequestReader reader(request, arena, losses);
  reader.System(body["system"]);
  reader.Messages(body["messages"]);
  ReadMessagesThinking(body["thinking"], request.thinking, losses);
  for (const Json member : body) {
    const std::string_view name = member.name();
    if (name == "max_tokens") {
      request.output_max = member.Int().value_or(0);
    } else if (name == "stop_sequences") {
      for (const Json stop : member) {
        request.stop.push_back(stop.text());
      }
    } else if (name == "temperature") {
      request.temperature = member;
    } else if (name == "top_p") {
      request.top_p = member;
    } else if (name == "top_k") {
      request.top_k = member;
    } else if (name == "stream") {
      request.stream = member.is_true();
    } else if (name == "tools") {
      reader.Tools(member);
    } else if (name == "tool_choice") {
      reader.Choose(member);
    } else if (name == "output_config") {
      reader.OutputConfig(member);
    } else if (name == "output_format") {
      reader.ReadFormat(member);
    } else if (name == "metadata") {
      request.user = Plain(member["user_id"].text(), arena);
      request.user_field = "metadata.user_id";
    } else if (name == "cache_control") {
      request.cache = CacheMarkOf(body);
    }
  }
  reader.ChangeTools();
  CheckChoice(request, losses);
}

}  // namespace aurora::dialect
