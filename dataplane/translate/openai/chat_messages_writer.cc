// Writes the messages of a Chat Completions request, in the order and form that the model's chat template accepts.
#include <algorithm>
#include <span>

#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/chat.h"
#include "dataplane/translate/openai/quirks.h"

namespace aurora::dialect {
namespace {

class ChatMessagesWriter : RequestWriterBase {
 public:
  using RequestWriterBase::RequestWriterBase;

  void Write() {
    writer_.Array("messages");
    const std::span<const Message> messages = request_.messages;
    for (size_t first = 0, end = 0; first < messages.size(); first = end) {
      const bool assistant = messages[first].role == Role::kAssistant;
      end = first + 1;
      while (end < messages.size() && (messages[end].role == Role::kAssistant) == assistant &&
             (!assistant || can_.alternating_roles)) {
        ++end;
      }
      if (assistant) {
        Assistant(messages.subspan(first, end - first), end == messages.size());
      } else {
        Others(messages.subspan(first, end - first));
      }
    }
    writer_.EndArray();
  }

 private:
  using History = Capabilities::ReasoningHistory;
  // Without a block it is a text of the gateway.
  struct Part {
    const Message* message = nullptr;
    const Block* block = nullptr;
    std::string_view text = {};
  };

  std::string_view IdOf(const Block& block) { return SentId(block.id, kCallIdMax, target_, arena_); }

  template <class Visit>
  void ForEachBlock(std::span<const Message> messages, Visit visit) {
    for (const Message& message : messages) {
      for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
        visit(message, *block);
      }
    }
  }

  // Every call needs its result before anything else is said.
  void Others(std::span<const Message> messages) {
    ForEachBlock(messages, [this](const Message&, const Block& block) {
      if (block.kind == BlockKind::kToolResult) {
        writer_.Raw(R"({"role":"tool")").Text("tool_call_id", IdOf(block));
        TextContent(ResultText(block, arena_), block.cache);
        writer_.EndObject();
        after_result_ = true;
      }
    });
    ForEachBlock(messages, [this](const Message& message, const Block& block) { AddResultMedia(message, block); });
    ForEachBlock(messages, [this](const Message& message, const Block& block) {
      if (block.kind != BlockKind::kToolResult) {
        AddPart({&message, &block, block.text});
      }
    });
    Flush();
    after_result_ = false;
  }

  // A tool message holds only text. Images follow as a message of the user.
  void AddResultMedia(const Message& message, const Block& result) {
    const std::span<const Block> inside(&result + 1, result.inside);
    if (std::ranges::all_of(inside, [](const Block& block) { return block.kind == BlockKind::kText; })) {
      return;
    }
    AddPart({&message, nullptr, Join("From the tool call ", IdOf(result), arena_, ":")});
    for (const Block& block : inside) {
      if (block.kind != BlockKind::kText) {
        AddPart({&message, &block, block.text});
      }
    }
    if (!can_.alternating_roles) {
      Flush();
    }
  }

  bool Merges(Role role) const {
    return role == Role::kSystem ? can_.system_messages != Capabilities::SystemMessages::kAny : can_.alternating_roles;
  }

  void AddPart(const Part& part) {
    const Message* const previous = parts_.empty() ? part.message : parts_.back().message;
    if (previous != part.message && (previous->role != part.message->role || !Merges(previous->role))) {
      Flush();
    }
    parts_.push_back(part);
  }

  // Writes the collected parts as one message.
  void Flush() {
    if (parts_.empty()) {
      return;
    }
    if (std::exchange(after_result_, false) && can_.after_tool_results == Capabilities::AfterResults::kAssistant) {
      writer_.Raw(R"({"role":"assistant","content":"OK."})");
    }
    const Message& message = *parts_.front().message;
    writer_.Object().Text("role", message.role == Role::kSystem ? "system" : "user");
    if (!message.name.empty()) {
      writer_.Text("name", message.name);
    }
    const bool plain = std::ranges::all_of(parts_, [](const Part& part) {
      return part.block == nullptr || (part.block->kind == BlockKind::kText && part.block->cache.empty());
    });
    if (plain && (parts_.size() == 1 || Merges(message.role))) {
      std::string& out = writer_.Name("content").out();
      for (const Part& part : parts_) {
        out.append(&part == parts_.data() ? "\"" : R"(\n\n)").append(part.text);
      }
      out += '"';
    } else {
      writer_.Array("content");
      for (const Part& part : parts_) {
        WritePart(part);
      }
      writer_.EndArray();
    }
    writer_.EndObject();
    parts_.clear();
  }

  // A cache mark needs a part.
  void TextContent(std::string_view text, std::string_view cache) {
    if (cache.empty()) {
      writer_.Text("content", text);
    } else {
      writer_.Array("content").Object().Text("type", "text").Text("text", text);
      writer_.Raw("cache_control", cache).EndObject().EndArray();
    }
  }

  void WritePart(const Part& part) {
    const BlockKind kind = part.block == nullptr ? BlockKind::kText : part.block->kind;
    writer_.Object();
    if (kind == BlockKind::kImage) {
      writer_.Text("type", "image_url").Object("image_url");
      WriteAddress("url", *part.block, writer_);
      writer_.EndObject();
    } else if (kind == BlockKind::kAudio) {
      const std::string_view type = part.block->media_type;
      writer_.Text("type", "input_audio").Object("input_audio").Text("data", part.block->data);
      writer_.Text("format", type == "audio/mpeg" ? "mp3" : type.substr(type.rfind('/') + 1)).EndObject();
    } else if (kind == BlockKind::kDocument) {
      Document(*part.message, *part.block);
    } else {
      writer_.Text("type", "text").Text("text", part.text);
    }
    if (part.block != nullptr && !part.block->cache.empty()) {
      writer_.Raw("cache_control", part.block->cache);
    }
    writer_.EndObject();
  }

  void Document(const Message& message, const Block& block) {
    if (!block.text.empty()) {
      writer_.Text("type", "text");
      writer_.Text("text", block.name.empty() ? block.text : Join(block.name, R"(\n\n)", arena_, block.text));
    } else if (can_.document_url) {
      WriteAddress("document_url", block, writer_.Text("type", "document_url"));
      if (!block.name.empty()) {
        writer_.Text("document_name", block.name);
      }
    } else if (!block.url.empty()) {
      losses_.RefuseItem(request_.fields->list, message.index, "This provider does not support document URLs.");
    } else {
      writer_.Text("type", "file").Object("file").Text("filename", block.name.empty() ? "document.pdf" : block.name);
      WriteAddress("file_data", block, writer_);
      writer_.EndObject();
    }
  }

  // Compatible servers expect their own thinking back. A client may return it without saying whose it is.
  bool Returns(const Block& thinking) const {
    return can_.reasoning_history != History::kNone &&
           (thinking.maker == target_.provider || (thinking.maker.empty() && thinking.signature.empty()));
  }

  void Assistant(std::span<const Message> messages, bool last) {
    std::string& text = assistant_text_.erase();
    std::string_view cache;
    std::vector<const Block*> thoughts;
    bool calls = false;
    ForEachBlock(messages, [&](const Message&, const Block& block) {
      if (block.kind == BlockKind::kText || block.kind == BlockKind::kRefusal) {
        text += block.text;
        cache = block.cache.empty() ? cache : block.cache;
      } else if (block.kind == BlockKind::kThinking && Returns(block)) {
        thoughts.push_back(&block);
      } else if (block.kind == BlockKind::kToolCall) {
        calls = true;
      } else {
        DropHistory(block);
      }
    });
    if (text.empty() && !calls) {
      return;
    }
    writer_.Raw(R"({"role":"assistant")");
    if (!messages.front().name.empty()) {
      writer_.Text("name", messages.front().name);
    }
    if (text.empty()) {
      writer_.Raw("content", "null");
    } else {
      TextContent(text, cache);
    }
    Thoughts(thoughts);
    if (calls) {
      writer_.Array("tool_calls");
      ForEachBlock(messages, [this](const Message&, const Block& block) { Call(block); });
      writer_.EndArray();
    } else if (last && can_.prefill == Capabilities::Prefill::kPrefix) {
      writer_.Bool("prefix", true);
    }
    writer_.EndObject();
  }

  void Thoughts(const std::vector<const Block*>& thoughts) {
    std::string text;
    for (const Block* thought : thoughts) {
      text += thought->text;
    }
    if (can_.reasoning_history == History::kRequired) {
      writer_.Text("reasoning_content", text.empty() ? " " : text);  // also for turns of another model
    } else if (!text.empty()) {
      writer_.Text(can_.reasoning_history == History::kReasoningContent ? "reasoning_content" : "reasoning", text);
    }
    if (can_.reasoning_history == History::kReasoningDetails) {
      Details(thoughts);
    }
  }

  // Each signature holds the members of a detail beside its text.
  void Details(const std::vector<const Block*>& thoughts) {
    JsonTree tree;
    bool any = false;
    for (const Block* thought : thoughts) {
      if (!tree.Parse(Unescape(thought->signature, arena_)) || !tree.root().is_object()) {
        continue;
      }
      if (!std::exchange(any, true)) {
        writer_.Array("reasoning_details");
      }
      writer_.Object().Members(tree.root(), {"type", "id", "format", "index", "signature", "data"});
      if (tree.root()["signature"]) {
        writer_.Text("text", thought->text);
      }
      writer_.EndObject();
    }
    if (any) {
      writer_.EndArray();
    }
  }

  void Call(const Block& call) {
    if (call.kind != BlockKind::kToolCall) {
      return;
    }
    const std::string_view name = SentName(call.space, call.name, arena_);
    writer_.Object().Text("id", IdOf(call));
    if (call.free_text && can_.free_text_tools) {
      writer_.Text("type", "custom").Object("custom").Text("name", name).Text("input", call.text);
    } else {
      writer_.Raw(R"("type":"function","function":{)").Text("name", name);
      writer_.Text("arguments", Escape(CallArguments(call, arena_), arena_));
    }
    writer_.EndObject();
    if (!call.cache.empty()) {
      writer_.Raw("cache_control", call.cache);
    }
    writer_.EndObject();
  }

  std::vector<Part> parts_;
  std::string assistant_text_;  // reused, to spare each message an allocation
  bool after_result_ = false;
};

}  // namespace

void WriteChatMessages(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                       std::vector<ToolName>& names, std::string& out) {
  ChatMessagesWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
