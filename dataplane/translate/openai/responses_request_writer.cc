#include <algorithm>

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/quirks.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {
namespace {

class ResponsesRequestWriter : RequestWriterBase {
 public:
  using RequestWriterBase::RequestWriterBase;

  void Write() {
    writer_.Object().Text("model", target_.model).Array("input");
    for (const Message& message : request_.messages) {
      Items(message);
    }
    writer_.EndArray();
    Tools();
    if (const int64_t limit = OutputLimit(request_.output_max, target_, facts_.output_max); limit > 0) {
      constexpr int64_t kOutputMin = 16;
      writer_.Number("max_output_tokens", std::max(limit, kOutputMin));
    }
    WriteSampling(request_, facts_, writer_, losses_);
    if (!request_.stop.empty()) {
      losses_.Refuse(request_.fields->stop, "The model's provider does not support stop sequences.");
    }
    Text();
    Reasoning();
    if (!request_.user.empty() && IsOpenAi(target_.type)) {
      writer_.Text("safety_identifier", SentId(request_.user, kUserMax, arena_));
    }
    WritePlain(request_, Protocol::kResponses, writer_, losses_);
    writer_.Bool("store", false);
    if (request_.stream) {
      writer_.Bool("stream", true);
    }
    writer_.EndObject();
  }

 private:
  void Items(const Message& message) {
    const bool assistant = message.role == Role::kAssistant;
    bool open = false;  // a message item is open
    const auto end = [this, &open] {
      if (open) {
        writer_.EndArray().EndObject();
      }
      open = false;
    };
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind == BlockKind::kToolCall || block->kind == BlockKind::kToolResult ||
          block->kind == BlockKind::kThinking) {
        end();
        Item(message, *block);
        continue;
      }
      if (!open) {
        writer_.Object().Text("type", "message");
        writer_.Text("role", assistant ? "assistant" : message.role == Role::kUser ? "user" : "system");
        writer_.Array("content");
        open = true;
      }
      Part(message, *block, assistant);
    }
    end();
  }

  void Item(const Message& message, const Block& block) {
    if (block.kind == BlockKind::kThinking) {
      if (block.maker != target_.provider || block.signature.empty()) {
        return;
      }
      writer_.Object().Text("type", "reasoning").Array("summary");
      if (!block.text.empty()) {
        writer_.Object().Text("type", "summary_text").Text("text", block.text).EndObject();
      }
      writer_.EndArray().Text("encrypted_content", block.signature).EndObject();
      return;
    }
    const std::string_view id = SentId(block.id, kUserMax, arena_);
    if (block.kind == BlockKind::kToolCall) {
      writer_.Object().Text("type", block.free_text ? "custom_tool_call" : "function_call").Text("call_id", id);
      writer_.Text("name", SentName(block.space, block.name, arena_));
      writer_.Text(block.free_text ? "input" : "arguments",
                   block.free_text ? block.text : Escape(CallArguments(block, arena_), arena_));
      writer_.EndObject();
      return;
    }
    writer_.Object().Text("type", block.free_text ? "custom_tool_call_output" : "function_call_output");
    writer_.Text("call_id", id);
    const Block* inside = &block + 1;
    if (std::all_of(inside, inside + block.inside, [](const Block& b) { return b.kind == BlockKind::kText; })) {
      writer_.Text("output", ResultText(block, arena_));
    } else {
      writer_.Array("output");
      for (const Block* part = inside; part != inside + block.inside; ++part) {
        Part(message, *part, false);
      }
      writer_.EndArray();
    }
    writer_.EndObject();
  }

  void Part(const Message& message, const Block& block, bool assistant) {
    writer_.Object();
    switch (block.kind) {
      case BlockKind::kRefusal:
        writer_.Text("type", "refusal").Text("refusal", block.text);
        break;
      case BlockKind::kImage:
        writer_.Text("type", "input_image");
        WriteAddress("image_url", block, writer_);
        break;
      case BlockKind::kDocument:
        Document(block);
        break;
      case BlockKind::kAudio:
        losses_.RefuseItem(request_.fields->list, message.index, "This model does not support audio input.");
        break;
      default:
        writer_.Text("type", assistant ? "output_text" : "input_text").Text("text", block.text);
    }
    writer_.EndObject();
  }

  void Document(const Block& block) {
    if (!block.text.empty()) {
      writer_.Text("type", "input_text");
      writer_.Text("text", block.name.empty() ? block.text : Join(block.name, "\\n\\n", arena_, block.text));
    } else if (!block.url.empty()) {
      writer_.Text("type", "input_file").Text("file_url", block.url);
    } else {
      writer_.Text("type", "input_file").Text("filename", block.name.empty() ? "document.pdf" : block.name);
      WriteAddress("file_data", block, writer_);
    }
  }

  void Tools() {
    if (request_.tools.empty()) {
      return;
    }
    const ToolChoice& choice = request_.choice;
    writer_.Array("tools");
    for (const Tool& tool : request_.tools) {
      if (choice.only.size() <= 1 || MayCall(choice, tool)) {
        WriteTool(tool);
      }
    }
    writer_.EndArray();
    if (const Tool* tool = ChosenTool(request_); tool != nullptr) {
      writer_.Object("tool_choice").Text("type", tool->free_text ? "custom" : "function");
      writer_.Text("name", SentName(tool->space, tool->name, arena_)).EndObject();
    } else if (choice.choice != Choice::kUnset) {
      writer_.Text("tool_choice", ChoiceWord(choice.choice));
    }
    if (choice.one_call) {
      writer_.Bool("parallel_tool_calls", false);
    }
  }

  void WriteTool(const Tool& tool) {
    Tool native = tool;
    native.free_text = false;  // the protocol has free text tools, so their input needs no translation back
    writer_.Object().Text("type", tool.free_text ? "custom" : "function");
    writer_.Text("name", NameTool(native, names_, arena_)).Text("description", tool.description);
    if (!tool.free_text) {
      writer_.Name("parameters");
      WriteParameters(tool.schema, SchemaForm::kPlain, writer_);
      writer_.Bool("strict", tool.strict && FitsStrict(tool.schema.json));
    } else if (!tool.grammar.empty()) {
      writer_.Object("format").Text("type", "grammar").Text("syntax", tool.syntax);
      writer_.Text("definition", tool.grammar).EndObject();
    }
    writer_.EndObject();
  }

  void Text() {
    if (request_.verbosity.empty() && request_.format.format == Format::kText) {
      return;
    }
    writer_.Object("text");
    if (!request_.verbosity.empty()) {
      writer_.Text("verbosity", request_.verbosity);
    }
    if (request_.format.format == Format::kJson) {
      writer_.Raw("format", R"({"type":"json_object"})");
    } else if (request_.format.format == Format::kSchema) {
      writer_.Object("format").Text("type", "json_schema");
      writer_.Text("name", request_.format.name.empty() ? "answer" : request_.format.name).Name("schema");
      WriteSchema(request_.format.schema, SchemaForm::kPlain, writer_);
      writer_.Bool("strict", request_.format.strict && FitsStrict(request_.format.schema.json)).EndObject();
    }
    writer_.EndObject();
  }

  void Reasoning() {
    const std::string_view effort = OpenAiEffort(facts_, EffortAsked(request_.thinking));
    if (!facts_.reasons) {
      if (request_.thinking.asked()) {
        losses_.Drop(request_.fields->thinking);
      }
      return;
    }
    if (!effort.empty() || request_.thinking.show) {
      writer_.Object("reasoning");
      if (!effort.empty()) {
        writer_.Text("effort", effort);
      }
      if (request_.thinking.show) {
        writer_.Text("summary", "auto");
      }
      writer_.EndObject();
    }
    writer_.Raw("include", R"(["reasoning.encrypted_content"])");
  }

  const OpenAiFacts facts_ = OpenAiFactsOf(target_.model);
};

}  // namespace

void WriteResponsesRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                           std::vector<ToolName>& names, std::string& out) {
  ResponsesRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
