#include <algorithm>

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/quirks.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {
namespace {

constexpr size_t kResponsesIdMax = 64;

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
    if (const int64_t limit = OutputLimit(request_.output_max, target_); limit > 0) {
      constexpr int64_t kOutputMin = 16;
      writer_.Number("max_output_tokens", std::max(limit, kOutputMin));
    }
    WriteSampling(request_, can_, writer_, losses_);
    Text();
    Reasoning();
    Include();
    if (!request_.user.empty()) {
      writer_.Text("safety_identifier", SentUser(request_.user, arena_));
    }
    WritePlain(request_, Protocol::kResponses, target_, writer_, losses_);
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
    // OpenAI rejects reasoning that no text or call follows.
    const Block* last = request_.end(message);
    while (last != request_.begin(message) && (last - 1)->kind == BlockKind::kThinking) {
      DropHistory(*--last);
    }
    for (const Block* block = request_.begin(message); block < last; block += 1 + block->inside) {
      if (assistant && (block->kind == BlockKind::kImage || block->kind == BlockKind::kDocument)) {
        DropHistory(*block);
        continue;
      }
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
        DropHistory(block);
        return;
      }
      writer_.Object().Text("type", "reasoning").Array("summary");
      if (!block.text.empty()) {
        writer_.Object().Text("type", "summary_text").Text("text", block.text).EndObject();
      }
      writer_.EndArray().Text("encrypted_content", block.signature).EndObject();
      return;
    }
    const bool custom = block.free_text && can_.free_text_tools;
    const std::string_view id = SentId(block.id, kResponsesIdMax, target_, arena_);
    if (block.kind == BlockKind::kToolCall) {
      writer_.Object().Text("type", custom ? "custom_tool_call" : "function_call").Text("call_id", id);
      writer_.Text("name", SentName(block.space, block.name, arena_));
      writer_.Text(custom ? "input" : "arguments", custom ? block.text : Escape(CallArguments(block, arena_), arena_));
      writer_.EndObject();
      return;
    }
    writer_.Object().Text("type", custom ? "custom_tool_call_output" : "function_call_output");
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

  void Search(const WebSearch& search) {
    writer_.Object().Text("type", "web_search");
    if (!search.allowed_domains.empty()) {
      writer_.Object("filters").Raw("allowed_domains", search.allowed_domains.raw()).EndObject();
    } else if (!search.blocked_domains.empty()) {
      writer_.Object("filters").Raw("blocked_domains", search.blocked_domains.raw()).EndObject();
    }
    if (search.context_size) {
      writer_.Text("search_context_size", search.context_size.text());
    }
    WriteSearchLocation(search, writer_);
    writer_.EndObject();
  }

  void Tools() {
    if (request_.tools.empty() && !request_.search) {
      return;
    }
    if (const std::optional<int64_t> most = request_.search.max_uses.Int()) {
      writer_.Number("max_tool_calls", *most);
    }
    const ToolChoice& choice = request_.choice;
    writer_.Array("tools");
    if (request_.search) {
      Search(request_.search);
    }
    for (const Tool& tool : request_.tools) {
      if (choice.only.size() <= 1 || MayCall(choice, tool)) {
        WriteTool(tool);
      }
    }
    writer_.EndArray();
    if (const Tool* tool = ChosenTool(request_); tool != nullptr) {
      writer_.Object("tool_choice").Text("type", tool->free_text && can_.free_text_tools ? "custom" : "function");
      writer_.Text("name", SentName(tool->space, tool->name, arena_)).EndObject();
    } else if (choice.choice != Choice::kUnset) {
      writer_.Text("tool_choice", ChoiceWord(choice.choice));
    }
    if (choice.one_call) {
      writer_.Bool("parallel_tool_calls", false);
    }
  }

  void WriteTool(const Tool& tool) {
    const bool custom = tool.free_text && can_.free_text_tools;
    Tool sent = tool;
    sent.free_text = tool.free_text && !custom;  // only a function's input needs translation back
    writer_.Object().Text("type", custom ? "custom" : "function").Text("name", NameTool(sent, names_, arena_));
    writer_.Text("description", custom ? tool.description : Description(tool, arena_, losses_));
    if (!custom) {
      writer_.Name("parameters");
      WriteParameters(tool, SchemaForm::kPlain, target_, writer_, losses_);
      writer_.Bool("strict", StaysStrict(tool.strict, tool.schema, "tools", losses_));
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
      WriteSchema(request_.format.schema, SchemaForm::kPlain, writer_, losses_);
      writer_
          .Bool("strict", StaysStrict(request_.format.strict, request_.format.schema, request_.fields->format, losses_))
          .EndObject();
    }
    writer_.EndObject();
  }

  void Reasoning() {
    if (!can_.controls_reasoning()) {
      return;
    }
    const Effort level = EffortFor(request_.thinking, can_);
    // OpenAI rejects a search with the minimal effort.
    const std::string_view effort = EffortWord(request_.search && level == Effort::kMinimal ? Effort::kLow : level);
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
  }

  void Include() {
    if (!can_.controls_reasoning() && !request_.search) {
      return;
    }
    writer_.Array("include");
    if (can_.controls_reasoning()) {
      writer_.Text("reasoning.encrypted_content");
    }
    if (request_.search) {
      writer_.Text("web_search_call.action.sources");
    }
    writer_.EndArray();
  }
};

}  // namespace

void WriteResponsesRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                           std::vector<ToolName>& names, std::string& out) {
  ResponsesRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
