#include <algorithm>
#include <array>

#include "dataplane/translate/anthropic/plan.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/bedrock/formats.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

constexpr size_t kConverseIdMax = 64;
constexpr size_t kDocumentNameMax = 200;
constexpr size_t kConverseStopsMax = 2500;

class ConverseRequestWriter : RequestWriterBase {
 public:
  using RequestWriterBase::RequestWriterBase;

  void Write() {
    writer_.Object();
    System();
    Messages();
    Inference();
    Tools();
    Extra();
    AnswerFormat();
    if (!request_.verbosity.empty()) {
      losses_.Drop("verbosity");
    }
    WritePlain(request_, Protocol::kConverse, writer_, losses_);
    writer_.EndObject();
  }

 private:
  void System() {
    bool any = false;
    for (size_t i = 0; i < plan_.system; ++i) {
      for (const Block* block = request_.begin(request_.messages[i]); block != request_.end(request_.messages[i]);
           ++block) {
        if (Carries(*block, target_.provider)) {
          if (!any) {
            writer_.Array("system");
          }
          any = true;
          Text(block->text);
        }
      }
    }
    if (any) {
      writer_.EndArray();
    }
  }

  void Text(std::string_view text) { writer_.Object().Text("text", text).EndObject(); }

  void Messages() {
    writer_.Array("messages");
    if (!plan_.turns.empty() && plan_.turns.front().assistant) {
      losses_.Drop(request_.fields->list);
      writer_.Raw(R"({"role":"user","content":[{"text":"Continue."}]})");
    }
    for (const Turn& turn : plan_.turns) {
      writer_.Object().Text("role", turn.assistant ? "assistant" : "user").Array("content");
      bool text = turn.assistant;
      bool document = false;
      // The results of tools stand before everything else of their turn.
      for (const bool results : {true, false}) {
        for (size_t i = turn.first; i <= turn.last; ++i) {
          const Message& message = request_.messages[i];
          for (const Block* block = request_.begin(message); block != request_.end(message);
               block += 1 + block->inside) {
            if (Carries(*block, target_.provider) && (block->kind == BlockKind::kToolResult) == results) {
              Content(message, *block);
              text = text || block->kind == BlockKind::kText;
              document = document || block->kind == BlockKind::kDocument;
            }
          }
        }
      }
      if (document && !text) {
        Text("See the document.");  // Bedrock wants a text beside it
      }
      writer_.EndArray().EndObject();
    }
    writer_.EndArray();
  }

  void Content(const Message& message, const Block& block) {
    switch (block.kind) {
      case BlockKind::kText:
      case BlockKind::kRefusal:
        Text(message.role == Role::kSystem ? Join("[System message]\\n", block.text, arena_)
             : message.name.empty()        ? block.text
                                           : Join(message.name, ": ", arena_, block.text));
        return;
      case BlockKind::kThinking:
        Thought(block);
        return;
      case BlockKind::kImage:
      case BlockKind::kDocument:
        Media(message, block);
        return;
      case BlockKind::kAudio:
        losses_.RefuseItem(request_.fields->list, message.index, "This model does not support audio input.");
        return;
      case BlockKind::kToolCall:
        Call(block);
        return;
      case BlockKind::kToolResult:
        Result(message, block);
    }
  }

  void Thought(const Block& block) {
    writer_.Object().Object("reasoningContent");
    if (block.hidden) {
      writer_.Text("redactedContent", block.signature);
    } else {
      writer_.Object("reasoningText").Text("text", block.text).Text("signature", block.signature).EndObject();
    }
    writer_.EndObject().EndObject();
  }

  // Bedrock refuses calls in the conversation of a request without tools. They become text there.
  void Call(const Block& block) {
    const std::string_view name = SentName(block.space, block.name, arena_);
    const std::string_view arguments = CallArguments(block, arena_);
    if (!tools_) {
      Text(Join(Join("[Called ", name, arena_, " with "), Escape(arguments, arena_), arena_, "]"));
      return;
    }
    writer_.Object().Object("toolUse").Text("toolUseId", SentId(block.id, kConverseIdMax, arena_));
    writer_.Text("name", name).Raw("input", arguments).EndObject().EndObject();
  }

  void Result(const Message& message, const Block& result) {
    const Block* inside = &result + 1;
    if (tools_) {
      writer_.Object().Object("toolResult").Text("toolUseId", SentId(result.id, kConverseIdMax, arena_));
      writer_.Array("content");
    }
    for (const Block* block = inside; block != inside + result.inside; ++block) {
      if (Carries(*block, target_.provider)) {
        Content(message, *block);
      } else if (!tools_) {
        Text("[No result]");
      }
    }
    if (tools_) {
      writer_.EndArray().Text("status", result.failed ? "error" : "success").EndObject().EndObject();
    }
  }

  void Media(const Message& message, const Block& block) {
    if (!block.url.empty()) {
      losses_.RefuseItem(request_.fields->list, message.index,
                         "This provider does not support file URLs. Send the bytes as base64.");
      return;
    }
    const bool image = block.kind == BlockKind::kImage;
    const std::string_view type = MediaTypeOf(block.data, block.media_type);
    writer_.Object().Object(image ? "image" : "document");
    if (!block.text.empty()) {
      writer_.Text("format", "txt").Text("name", DocumentName(block.name)).Object("source").Text("text", block.text);
    } else {
      writer_.Text("format", FormatOfMediaType(type));
      if (!image) {
        writer_.Text("name", DocumentName(block.name));
      }
      writer_.Object("source").Text("bytes", block.data);
    }
    writer_.EndObject().EndObject().EndObject();
  }

  // Letters, digits, single blanks, hyphens and brackets.
  std::string_view DocumentName(std::string_view name) {
    std::string clean;
    for (const char c : name.substr(0, kDocumentNameMax)) {
      const bool letter = (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
      if (letter || std::string_view("-()[]").find(c) != std::string_view::npos) {
        clean += c;
      } else if (!clean.empty() && clean.back() != ' ') {
        clean += ' ';
      }
    }
    while (!clean.empty() && clean.back() == ' ') {
      clean.pop_back();
    }
    return clean.empty() ? "document" : arena_.Copy(clean);
  }

  void Inference() {
    writer_.Object("inferenceConfig");
    if (request_.output_max > 0 || plan_.facts.known) {
      writer_.Number("maxTokens", plan_.output_max);
    }
    if (!plan_.temperature.empty()) {
      writer_.Raw("temperature", plan_.temperature);
    }
    if (!plan_.top_p.empty()) {
      writer_.Raw("topP", plan_.top_p);
    }
    Stops("stopSequences", kConverseStopsMax);
    writer_.EndObject();
  }

  void Tools() {
    if (!tools_) {
      return;
    }
    const ToolChoice& choice = request_.choice;
    writer_.Object("toolConfig").Array("tools");
    for (const Tool& tool : request_.tools) {
      if (choice.only.size() > 1 && !MayCall(choice, tool)) {
        continue;
      }
      writer_.Object().Object("toolSpec").Text("name", NameTool(tool, names_, arena_));
      const std::string_view description = Description(tool, arena_, losses_);
      writer_.Text("description", description.empty() ? tool.name : description);  // an empty one is refused
      writer_.Object("inputSchema").Name("json");
      WriteParameters(tool, SchemaForm::kPlain, writer_);
      writer_.EndObject().EndObject().EndObject();
    }
    writer_.EndArray();
    if (const Tool* tool = ChosenTool(request_); tool != nullptr) {
      writer_.Object("toolChoice").Object("tool").Text("name", SentName(tool->space, tool->name, arena_));
      writer_.EndObject().EndObject();
    } else if (choice.choice == Choice::kAny) {
      writer_.Raw("toolChoice", R"({"any":{}})");
    }
    writer_.EndObject();
  }

  // Fields that only Claude has.
  void Extra() {
    const bool one_call = tools_ && request_.choice.one_call;
    if (!plan_.facts.known) {
      if (plan_.thinks) {
        losses_.Drop(request_.fields->thinking);
      }
      if (!plan_.top_k.empty()) {
        losses_.Drop(request_.fields->top_k);
      }
      if (one_call) {
        losses_.Drop("parallel_tool_calls");
      }
      return;
    }
    if (!plan_.thinks && plan_.top_k.empty() && !one_call) {
      return;
    }
    writer_.Object("additionalModelRequestFields");
    if (plan_.thinks && plan_.facts.effort) {
      writer_.Raw("thinking", R"({"type":"adaptive"})");
    } else if (plan_.thinks) {
      writer_.Object("thinking").Text("type", "enabled").Number("budget_tokens", plan_.budget).EndObject();
    }
    if (!plan_.top_k.empty()) {
      writer_.Raw("top_k", plan_.top_k);
    }
    if (one_call) {
      // A type here would contradict toolConfig.toolChoice.
      writer_.Object("tool_choice");
      if (request_.choice.choice != Choice::kAny) {
        writer_.Text("type", "auto");
      }
      writer_.Bool("disable_parallel_tool_use", true).EndObject();
    }
    writer_.EndObject();
  }

  void AnswerFormat() {
    if (request_.format.format == Format::kJson) {
      losses_.Drop(request_.fields->format);
    }
    if (plan_.format_tool) {
      losses_.Refuse(request_.fields->format, "This model does not support structured output.");
    }
    const Effort effort = EffortAsked(request_.thinking);
    const bool writes_effort = plan_.thinks && plan_.facts.known && plan_.facts.effort && effort > Effort::kNone;
    const bool schema = request_.format.format == Format::kSchema;
    if (!writes_effort && !schema) {
      return;
    }
    writer_.Object("outputConfig");
    if (writes_effort) {
      writer_.Text("effort", EffortWord(std::max(effort, Effort::kLow)));
    }
    if (schema) {
      std::string text;
      JsonWriter json(text);
      WriteSchema(request_.format.schema, SchemaForm::kStrict, json);
      writer_.Object("textFormat").Text("type", "json_schema").Object("structure").Object("jsonSchema");
      writer_.Text("schema", Escape(text, arena_)).EndObject().EndObject().EndObject();
    }
    writer_.EndObject();
  }

  const ClaudePlan plan_ = PlanClaude(request_, target_, losses_);
  // The request has tools that may be called.
  const bool tools_ = !request_.tools.empty() && request_.choice.choice != Choice::kNone;
};

}  // namespace

void WriteConverseRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                          std::vector<ToolName>& names, std::string& out) {
  ConverseRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
