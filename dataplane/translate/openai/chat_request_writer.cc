#include <algorithm>

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/chat.h"
#include "dataplane/translate/openai/quirks.h"

namespace aurora::dialect {
namespace {

constexpr size_t kChatStopsMax = 4;

class ChatRequestWriter : RequestWriterBase {
 public:
  using RequestWriterBase::RequestWriterBase;

  void Write() {
    writer_.Object().Text("model", target_.model);
    Messages();
    Tools();
    if (const int64_t limit = OutputLimit(request_.output_max, target_, facts_.output_max); limit > 0) {
      writer_.Number(TakesNewLimit(target_.type) ? "max_completion_tokens" : "max_tokens", limit);
    }
    WriteSampling(request_, facts_, writer_, losses_);
    Stops("stop", kChatStopsMax);
    AnswerFormat();
    const std::string_view effort = OpenAiEffort(facts_, EffortAsked(request_.thinking));
    if (!effort.empty()) {
      writer_.Text("reasoning_effort", effort);
    } else if (EffortAsked(request_.thinking) > Effort::kNone) {
      losses_.Drop(request_.fields->thinking);
    }
    if (!request_.verbosity.empty()) {
      writer_.Text("verbosity", request_.verbosity);
    }
    if (!request_.user.empty() && IsOpenAi(target_.type)) {
      writer_.Text("safety_identifier", SentId(request_.user, kUserMax, arena_));
    }
    WritePlain(request_, Protocol::kChat, writer_, losses_);
    if (request_.stream) {
      writer_.Bool("stream", true);
      if (provider::InfoOf(target_.type).takes_stream_options) {
        writer_.Raw("stream_options", R"({"include_usage":true})");
      }
    }
    writer_.EndObject();
  }

 private:
  bool NativeFreeText() const { return IsOpenAi(target_.type) && facts_.version >= 50; }

  void Messages() {
    writer_.Array("messages");
    const std::vector<Message>& messages = request_.messages;
    for (size_t i = 0; i < messages.size();) {
      if (messages[i].role == Role::kAssistant) {
        Assistant(messages[i++]);
        continue;
      }
      size_t end = i;
      while (end < messages.size() && messages[end].role != Role::kAssistant) {
        ++end;
      }
      // Every call needs its result before anything else is said.
      for (size_t j = i; j < end; ++j) {
        Results(messages[j]);
      }
      for (size_t j = i; j < end; ++j) {
        ResultMedia(messages[j]);
      }
      for (; i < end; ++i) {
        Said(messages[i]);
      }
    }
    writer_.EndArray();
  }

  void Results(const Message& message) {
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind != BlockKind::kToolResult) {
        continue;
      }
      writer_.Object().Text("role", "tool").Text("tool_call_id", SentId(block->id, kCallIdMax, arena_));
      writer_.Text("content", ResultText(*block, arena_)).EndObject();
    }
  }

  // A tool message holds only text. Images follow as a message of the user.
  void ResultMedia(const Message& message) {
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      const Block* inside = block + 1;
      if (block->kind != BlockKind::kToolResult ||
          std::all_of(inside, inside + block->inside, [](const Block& b) { return b.kind == BlockKind::kText; })) {
        continue;
      }
      writer_.Object().Text("role", "user").Array("content");
      Text(Join("From the tool call ", SentId(block->id, kCallIdMax, arena_), arena_, ":"));
      for (const Block* part = inside; part != inside + block->inside; ++part) {
        if (part->kind != BlockKind::kText) {
          Part(message, *part);
        }
      }
      writer_.EndArray().EndObject();
    }
  }

  // What a user or the system says beside the results of tools.
  void Said(const Message& message) {
    size_t parts = 0;
    const Block* only = nullptr;
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind != BlockKind::kToolResult) {
        ++parts;
        only = block;
      }
    }
    if (parts == 0) {
      return;
    }
    writer_.Object().Text("role", message.role == Role::kSystem ? "system" : "user");
    if (!message.name.empty()) {
      writer_.Text("name", message.name);
    }
    if (parts == 1 && only->kind == BlockKind::kText) {
      writer_.Text("content", only->text).EndObject();
      return;
    }
    writer_.Array("content");
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind != BlockKind::kToolResult) {
        Part(message, *block);
      }
    }
    writer_.EndArray().EndObject();
  }

  void Text(std::string_view text) { writer_.Object().Text("type", "text").Text("text", text).EndObject(); }

  void Part(const Message& message, const Block& block) {
    switch (block.kind) {
      case BlockKind::kText:
      case BlockKind::kRefusal:
      case BlockKind::kThinking:
      case BlockKind::kToolCall:
      case BlockKind::kToolResult:
        Text(block.text);
        return;
      case BlockKind::kImage:
        writer_.Object().Text("type", "image_url").Object("image_url");
        WriteAddress("url", block, writer_);
        writer_.EndObject().EndObject();
        return;
      case BlockKind::kAudio:
        writer_.Object().Text("type", "input_audio").Object("input_audio").Text("data", block.data);
        writer_.Text("format", block.media_type.substr(block.media_type.rfind('/') + 1)).EndObject().EndObject();
        return;
      case BlockKind::kDocument:
        Document(message, block);
    }
  }

  void Document(const Message& message, const Block& block) {
    if (!block.text.empty()) {
      Text(block.name.empty() ? block.text : Join(block.name, "\\n\\n", arena_, block.text));
    } else if (!block.url.empty()) {
      losses_.RefuseItem(request_.fields->list, message.index, "This provider does not support document URLs.");
    } else {
      writer_.Object().Text("type", "file").Object("file");
      writer_.Text("filename", block.name.empty() ? "document.pdf" : block.name);
      WriteAddress("file_data", block, writer_);
      writer_.EndObject().EndObject();
    }
  }

  // Compatible servers expect their own thinking back. A Cohere client returns it without saying whose it is.
  bool Returns(const Block& thinking) const {
    const bool unsaid = request_.client == Protocol::kCohere && thinking.maker.empty() && !IsOpenAi(target_.type);
    return thinking.maker == target_.provider || unsaid;
  }

  void Assistant(const Message& message) {
    std::string text;
    std::string thinking;
    bool calls = false;
    for (const Block* block = request_.begin(message); block != request_.end(message); ++block) {
      if (block->kind == BlockKind::kText || block->kind == BlockKind::kRefusal) {
        text += block->text;
      } else if (block->kind == BlockKind::kThinking && Returns(*block)) {
        thinking += block->text;
      } else if (block->kind == BlockKind::kToolCall) {
        calls = true;
      }
    }
    if (text.empty() && !calls) {
      return;
    }
    writer_.Object().Text("role", "assistant");
    if (!message.name.empty()) {
      writer_.Text("name", message.name);
    }
    if (text.empty()) {
      writer_.Raw("content", "null");
    } else {
      writer_.Text("content", text);
    }
    if (!thinking.empty()) {
      writer_.Text("reasoning_content", thinking);
    }
    if (calls) {
      writer_.Array("tool_calls");
      for (const Block* block = request_.begin(message); block != request_.end(message); ++block) {
        if (block->kind == BlockKind::kToolCall) {
          Call(*block);
        }
      }
      writer_.EndArray();
    }
    writer_.EndObject();
  }

  void Call(const Block& call) {
    const std::string_view name = SentName(call.space, call.name, arena_);
    writer_.Object().Text("id", SentId(call.id, kCallIdMax, arena_));
    if (call.free_text && NativeFreeText()) {
      writer_.Text("type", "custom").Object("custom").Text("name", name).Text("input", call.text);
    } else {
      writer_.Text("type", "function").Object("function").Text("name", name);
      writer_.Text("arguments", Escape(CallArguments(call, arena_), arena_));
    }
    writer_.EndObject().EndObject();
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
      const std::string_view kind = tool->free_text && NativeFreeText() ? "custom" : "function";
      writer_.Object("tool_choice").Text("type", kind).Object(kind);
      writer_.Text("name", SentName(tool->space, tool->name, arena_)).EndObject().EndObject();
    } else if (choice.choice != Choice::kUnset) {
      writer_.Text("tool_choice", ChoiceWord(choice.choice));
    }
    if (choice.one_call) {
      writer_.Bool("parallel_tool_calls", false);
    }
  }

  void WriteTool(const Tool& tool) {
    if (tool.free_text && NativeFreeText()) {
      Tool native = tool;
      native.free_text = false;  // its input needs no translation back
      writer_.Object().Text("type", "custom").Object("custom").Text("name", NameTool(native, names_, arena_));
      writer_.Text("description", tool.description);
      if (!tool.grammar.empty()) {
        writer_.Object("format").Text("type", "grammar").Object("grammar");
        writer_.Text("syntax", tool.syntax).Text("definition", tool.grammar).EndObject().EndObject();
      }
      writer_.EndObject().EndObject();
      return;
    }
    writer_.Object().Text("type", "function").Object("function").Text("name", NameTool(tool, names_, arena_));
    const std::string_view description = Description(tool, arena_, losses_);
    if (!description.empty()) {
      writer_.Text("description", description);
    }
    writer_.Name("parameters");
    WriteParameters(tool, SchemaForm::kPlain, writer_);
    if (tool.strict && FitsStrict(tool.schema.json)) {
      writer_.Bool("strict", true);
    }
    writer_.EndObject().EndObject();
  }

  void AnswerFormat() {
    if (request_.format.format == Format::kJson) {
      writer_.Raw("response_format", R"({"type":"json_object"})");
    } else if (request_.format.format == Format::kSchema) {
      writer_.Object("response_format").Text("type", "json_schema").Object("json_schema");
      writer_.Text("name", request_.format.name.empty() ? "answer" : request_.format.name).Name("schema");
      WriteSchema(request_.format.schema, SchemaForm::kPlain, writer_);
      if (request_.format.strict && FitsStrict(request_.format.schema.json)) {
        writer_.Bool("strict", true);
      }
      writer_.EndObject().EndObject();
    }
  }

  const OpenAiFacts facts_ = OpenAiFactsOf(target_.model);
};

}  // namespace

void WriteChatRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                      std::vector<ToolName>& names, std::string& out) {
  ChatRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
