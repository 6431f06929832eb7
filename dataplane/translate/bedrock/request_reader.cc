#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/anthropic/messages.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/bedrock/formats.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/ir/cache_marks.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/list.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/ir/thinking.h"

namespace aurora::dialect {
namespace {

class ConverseRequestReader : RequestReaderBase {
 public:
  using RequestReaderBase::RequestReaderBase;

  void System(Json system) {
    if (system.empty()) {
      return;
    }
    request_.Add(Role::kSystem, 0);
    Contents(system);
  }

  void Messages(Json messages) {
    for (const Json message : ListOf(messages, losses_)) {
      const std::string_view role = message["role"].text();
      if (request_.full()) {
        return;
      }
      if (role != "user" && role != "assistant" && role != "system") {
        losses_.RefuseItem("messages", index_, "This message has an unknown role.", "invalid_value");
        return;
      }
      request_.Add(role == "user" ? Role::kUser : role == "system" ? Role::kSystem : Role::kAssistant, index_);
      Contents(message["content"]);
      ++index_;
    }
  }

  void Tools(Json config) {
    for (const Json tool : ListOf(config["tools"], losses_)) {
      if (request_.tools.size() > kToolsMax) {
        break;
      }
      const Json spec = tool["toolSpec"];
      if (spec) {
        Tool& out = request_.tools.emplace_back();
        out.name = Plain(spec["name"].text(), arena_);
        out.description = spec["description"].text();
        out.schema = {spec["inputSchema"]["json"], false};
        out.strict = spec["strict"].is_true();
      } else if (tool["cachePoint"]) {
        if (!request_.tools.empty()) {
          request_.tools.back().cache = MarkOf(tool["cachePoint"]);
        }
      }
    }
    const Json choice = config["toolChoice"];
    request_.choice.choice = choice["auto"]                    ? Choice::kAuto
                             : choice["any"] || choice["tool"] ? Choice::kAny
                                                               : Choice::kUnset;
    if (choice["tool"]) {
      request_.choice.only.push_back(Plain(choice["tool"]["name"].text(), arena_));
    }
  }

  void Inference(Json config) {
    request_.output_max = config["maxTokens"].Int().value_or(0);
    request_.temperature = config["temperature"];
    request_.top_p = config["topP"];
    for (const Json stop : config["stopSequences"]) {
      request_.stop.push_back(stop.text());
    }
  }

  // The fields of Claude's own protocol that Converse passes on.
  void More(Json fields) {
    for (const Json field : fields) {
      const std::string_view name = field.name();
      if (name == "thinking") {
        ReadMessagesThinking(field, request_.thinking, losses_);
      } else if (name == "top_k") {
        request_.top_k = field;
      } else if (name == "tool_choice") {
        request_.choice.one_call = field["disable_parallel_tool_use"].is_true();
      }
    }
    SetEffort(fields["output_config"]["effort"]);
  }

  // Requires: More was read, which may turn thinking off.
  void Output(Json config) {
    SetEffort(config["effort"]);
    const std::string_view schema = config["textFormat"]["structure"]["jsonSchema"]["schema"].text();
    if (schema.empty()) {
      return;
    }
    // The schema is a text, so it is a document of its own.
    if (!ParseObject(Unescape(schema, arena_), "outputConfig.textFormat", request_.schema_text, losses_)) {
      return;
    }
    request_.format.format = Format::kSchema;
    request_.format.schema = {request_.schema_text.root(), false};
    request_.format.strict = true;
  }

 private:
  static std::string_view MarkOf(Json point) { return point["ttl"].text() == "1h" ? kHourCacheMark : kCacheMark; }

  void SetEffort(Json word) {
    if (word && !request_.thinking.off()) {
      request_.thinking.effort = ReadEffort(word, request_, losses_);
    }
  }

  void Contents(Json contents) {
    for (const Json block : ListOf(contents, losses_)) {
      if (request_.full()) {
        return;
      }
      Content(block);
    }
  }

  void Content(Json block) {
    if (const Json text = block["text"]) {
      request_.Add(BlockKind::kText).text = text.text();
    } else if (block["toolUse"]["type"].text() == "server_tool_use" ||
               (block["toolResult"] && request_.messages.back().role == Role::kAssistant)) {
      losses_.Drop("server_tool_use");  // what tools of the provider have left in the conversation
    } else if (const Json call = block["toolUse"]) {
      Block& out = request_.Add(BlockKind::kToolCall);
      out.id = Plain(call["toolUseId"].text(), arena_);
      out.name = Plain(call["name"].text(), arena_);
      out.json = call["input"].is_object() ? call["input"].raw() : "{}";
    } else if (const Json result = block["toolResult"]) {
      Result(result);
    } else if (const Json reasoning = block["reasoningContent"]) {
      Reasoning(reasoning);
    } else if (const Json json = block["json"]) {
      request_.Add(BlockKind::kText).text = Escape(json.raw(), arena_);
    } else if (block["cachePoint"]) {
      if (!request_.blocks.empty()) {
        request_.blocks.back().cache = MarkOf(block["cachePoint"]);
      }
    } else if (block["image"]) {
      Media(BlockKind::kImage, block["image"]);
    } else if (block["document"]) {
      Media(BlockKind::kDocument, block["document"]);
    } else if (const Json cited = block["citationsContent"]) {
      Contents(cited["content"]);
    } else if (const Json found = block["searchResult"]) {
      request_.Add(BlockKind::kText).text = Join(found["title"].text(), "\\n", arena_, found["source"].text());
      Contents(found["content"]);
    } else {
      Skip(block.values() > 1 ? (*block.begin()).name() : "");
    }
  }

  void Reasoning(Json reasoning) {
    const Json hidden = reasoning["redactedContent"];
    const Json text = reasoning["reasoningText"];
    const size_t before = request_.blocks.size();
    ReadThinking(Plain(hidden ? hidden.text() : text["signature"].text(), arena_), text["text"].text(), {}, arena_,
                 request_);
    if (hidden && request_.blocks.size() > before) {  // a damaged envelope adds no block
      request_.blocks.back().hidden = true;
    }
  }

  void Result(Json result) {
    const size_t at = request_.blocks.size();
    Block& out = request_.Add(BlockKind::kToolResult);
    out.id = Plain(result["toolUseId"].text(), arena_);
    out.failed = result["status"].text() == "error";
    Contents(result["content"]);
    request_.blocks[at].inside = static_cast<uint32_t>(request_.blocks.size() - at - 1);
  }

  void Media(BlockKind kind, Json media) {
    const Json source = media["source"];
    const bool cited = kind == BlockKind::kDocument && media["citations"]["enabled"].is_true();
    AddText(media["context"]);
    if (!source["bytes"] && !source["text"]) {
      if (cited) {
        losses_.Drop("messages.content.citations");
      }
      Contents(source["content"]);
      return;
    }
    Block& out = request_.Add(kind);
    const std::string_view format = Plain(media["format"].text(), arena_);
    out.cited = cited;
    out.name = media["name"].text();
    out.text = source["text"].text();
    out.data = Plain(source["bytes"].text(), arena_);
    out.media_type =
        MediaTypeOf(out.data, kind == BlockKind::kImage ? Join("image/", format, arena_) : MediaTypeOfFormat(format));
  }
};

}  // namespace

void ReadConverseRequest(Json body, Request& request, memory::Arena& arena, Losses& losses) {
  ConverseRequestReader reader(request, arena, losses);
  reader.System(body["system"]);
  reader.More(body["additionalModelRequestFields"]);
  for (const Json member : body) {
    const std::string_view name = member.name();
    if (name == "messages") {
      reader.Messages(member);
    } else if (name == "inferenceConfig") {
      reader.Inference(member);
    } else if (name == "toolConfig") {
      reader.Tools(member);
    } else if (name == "outputConfig") {
      reader.Output(member);
    }
  }
  CheckChoice(request, losses);
}

}  // namespace aurora::dialect
