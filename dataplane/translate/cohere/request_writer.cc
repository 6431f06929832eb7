#include <algorithm>

#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/quirks.h"

namespace aurora::dialect {
namespace {

constexpr size_t kCohereIdMax = 64;
constexpr size_t kCohereStopsMax = 5;

class CohereRequestWriter : RequestWriterBase {
 public:
  using RequestWriterBase::RequestWriterBase;

  void Write() {
    writer_.Object().Text("model", target_.model).Array("messages");
    for (const Message& message : request_.messages) {
      if (message.role == Role::kAssistant) {
        Assistant(message);
      } else {
        Results(message);
        Said(message);
      }
    }
    writer_.EndArray();
    Tools();
    Sampling();
    AnswerFormat();
    Thinking();
    WritePlain(request_, Protocol::kCohere, target_, writer_, losses_);
    writer_.Bool("stream", request_.stream).EndObject();
  }

 private:
  void Results(const Message& message) {
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind != BlockKind::kToolResult) {
        continue;
      }
      const bool text = std::all_of(block + 1, block + 1 + block->inside,
                                    [](const Block& inside) { return inside.kind == BlockKind::kText; });
      if (!text) {
        losses_.RefuseItem(request_.fields->list, message.index, "This model supports only text in tool results.");
      }
      writer_.Object().Text("role", "tool").Text("tool_call_id", SentId(block->id, kCohereIdMax, target_, arena_));
      writer_.Text("content", ResultText(*block, arena_)).EndObject();
    }
  }

  void Said(const Message& message) {
    bool any = false;
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind == BlockKind::kToolResult || (block->kind == BlockKind::kText && Blank(block->text))) {
        continue;
      }
      if (!any) {
        writer_.Object().Text("role", message.role == Role::kSystem ? "system" : "user").Array("content");
      }
      any = true;
      Part(message, *block);
    }
    if (any) {
      writer_.EndArray().EndObject();
    }
  }

  void Text(std::string_view text) { writer_.Object().Text("type", "text").Text("text", text).EndObject(); }

  void Part(const Message& message, const Block& block) {
    if (block.kind == BlockKind::kImage) {
      writer_.Object().Text("type", "image_url").Object("image_url");
      WriteAddress("url", block, writer_);
      writer_.EndObject().EndObject();
    } else if (block.kind == BlockKind::kAudio || (block.kind == BlockKind::kDocument && block.text.empty())) {
      losses_.RefuseItem(request_.fields->list, message.index, "This model supports only text and image input.");
    } else if (block.kind == BlockKind::kDocument && !block.name.empty()) {
      Text(Join(block.name, "\\n\\n", arena_, block.text));
    } else {
      Text(block.text);
    }
  }

  // What the model thought before its calls was its plan.
  void Assistant(const Message& message) {
    std::string text;
    std::string thinking;
    bool calls = false;
    for (const Block* block = request_.begin(message); block != request_.end(message); ++block) {
      if (block->kind == BlockKind::kText || block->kind == BlockKind::kRefusal) {
        text += block->text;
      } else if (block->kind == BlockKind::kThinking && block->maker == target_.provider) {
        thinking += block->text;
      } else if (block->kind == BlockKind::kToolCall) {
        calls = true;
      } else {
        DropHistory(*block);
      }
    }
    if (!calls && Blank(text)) {
      return;
    }
    writer_.Object().Text("role", "assistant");
    if (!Blank(text)) {
      writer_.Text("content", text);
    }
    if (!calls) {
      writer_.EndObject();
      return;
    }
    if (!thinking.empty()) {
      writer_.Text("tool_plan", thinking);
    }
    writer_.Array("tool_calls");
    for (const Block* block = request_.begin(message); block != request_.end(message); ++block) {
      if (block->kind == BlockKind::kToolCall) {
        writer_.Object().Text("id", SentId(block->id, kCohereIdMax, target_, arena_)).Text("type", "function");
        writer_.Object("function").Text("name", SentName(block->space, block->name, arena_));
        writer_.Text("arguments", Escape(CallArguments(*block, arena_), arena_)).EndObject().EndObject();
      }
    }
    writer_.EndArray().EndObject();
  }

  void Tools() {
    if (request_.tools.empty()) {
      return;
    }
    const ToolChoice& choice = request_.choice;
    bool strict = true;
    bool any_strict = false;
    writer_.Array("tools");
    for (const Tool& tool : request_.tools) {
      if (!MayCall(choice, tool)) {
        continue;  // there is no choice of one tool, so only that one is sent
      }
      strict = strict && tool.strict;
      any_strict = any_strict || tool.strict;
      writer_.Object().Text("type", "function").Object("function").Text("name", NameTool(tool, names_, arena_));
      if (const std::string_view description = Description(tool, arena_, losses_); !description.empty()) {
        writer_.Text("description", description);
      }
      writer_.Name("parameters");
      WriteParameters(tool, SchemaForm::kPlain, target_, writer_, losses_);
      writer_.EndObject().EndObject();
    }
    writer_.EndArray();
    if (strict) {
      writer_.Bool("strict_tools", true);
    } else if (any_strict) {
      losses_.Drop("tools.strict");
    }
    if (choice.choice == Choice::kAny || choice.choice == Choice::kNone) {
      writer_.Text("tool_choice", choice.choice == Choice::kAny ? "REQUIRED" : "NONE");
    }
  }

  struct Bound {
    double number;
    std::string_view text;
  };
  void WriteClamped(std::string_view name, Json value, Bound least, Bound most) {
    if (value) {
      const double number = value.Number().value_or(least.number);
      writer_.Raw(name, number < least.number ? least.text : number > most.number ? most.text : value.raw());
    }
  }

  void Sampling() {
    if (const int64_t limit = OutputLimit(request_.output_max, target_); limit > 0) {
      writer_.Number("max_tokens", limit);
    }
    if (request_.temperature) {
      writer_.Raw("temperature", request_.temperature.raw());
    }
    WriteClamped("p", request_.top_p, {0.01, "0.01"}, {0.99, "0.99"});
    WriteClamped("k", request_.top_k, {0, "0"}, {500, "500"});
    Stops("stop_sequences", kCohereStopsMax);
  }

  void AnswerFormat() {
    if (request_.format.format == Format::kText) {
      return;
    }
    writer_.Object("response_format").Text("type", "json_object");
    if (request_.format.format == Format::kSchema) {
      writer_.Name("json_schema");
      WriteSchema(request_.format.schema, SchemaForm::kPlain, writer_, losses_);
    }
    writer_.EndObject();
  }

  void Thinking() {
    const int64_t budget = BudgetFor(request_.thinking, can_);
    if (budget == 0) {
      writer_.Raw("thinking", R"({"type":"disabled"})");
    } else if (budget > 0) {
      writer_.Object("thinking").Text("type", "enabled").Number("token_budget", budget).EndObject();
    } else if (request_.thinking.asked()) {
      writer_.Raw("thinking", R"({"type":"enabled"})");
    }
  }
};

}  // namespace

void WriteCohereRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                        std::vector<ToolName>& names, std::string& out) {
  CohereRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
