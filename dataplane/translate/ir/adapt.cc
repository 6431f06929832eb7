#include "dataplane/translate/ir/adapt.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>

#include "dataplane/translate/ir/cache_marks.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/generated_images.h"
#include "dataplane/translate/ir/instruct.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/schema_merge.h"
#include "dataplane/translate/ir/stray_results.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

class Adapter {
 public:
  Adapter(Request& request, Protocol to, const Capabilities& capabilities, memory::Arena& arena, Losses& losses)
      : request_(request), to_(to), can_(capabilities), arena_(arena), losses_(losses) {}

  void Adapt() {
    Options();
    Maps();
    Citations();
    AdaptGeneratedImages(request_, to_, losses_);
    Reasoning();
    StructuredOutput();
    ForcedTool();
    ForcedSearch();
    Speakers();
    SystemMessages();
    EmptyLastMessage();
    TellStrayResultsAsText(request_, arena_);
    JoinCallingMessages();
    UniqueCallIds();
    AdaptCacheMarks(request_, to_, can_, losses_);
  }

 private:
  template <class Value>
  void Remove(Value& value, bool given, std::string_view name) {
    if (given) {
      value = Value();
      losses_.Drop(name);
    }
  }

  std::span<Block> BlocksOf(const Message& message) {
    return std::span(request_.blocks).subspan(message.first, message.count);
  }

  void Options() {
    const bool openai = provider::FamilyOf(to_) == Protocol::kChat;
    const bool has_user = openai || to_ == Protocol::kMessages;
    const bool has_top_k = to_ != Protocol::kResponses;
    const bool has_stop = to_ != Protocol::kResponses;
    Remove(request_.top_k, request_.top_k && !(can_.top_k && has_top_k), request_.fields->top_k);
    Remove(request_.stop, !request_.stop.empty() && !(can_.stop && has_stop), request_.fields->stop);
    Remove(request_.verbosity, !request_.verbosity.empty() && !(can_.verbosity && openai), "verbosity");
    Remove(request_.user, !request_.user.empty() && !(can_.user_id && has_user), request_.user_field);
    Remove(request_.choice.one_call, request_.choice.one_call && !request_.tools.empty() && !can_.parallel_tool_calls,
           "parallel_tool_calls");
    if (!request_.images.empty() && to_ != Protocol::kGemini) {
      losses_.Refuse(request_.images, "The model's provider does not support this field.");
    }
    for (Tool& tool : request_.tools) {
      Remove(tool.strict, tool.strict && (!can_.strict_tools || tool.free_text), "tools.strict");
    }
  }

  // Messages and Converse enforce only closed objects, and a closed map could only be empty.
  void Maps() {
    if (to_ != Protocol::kMessages && to_ != Protocol::kConverse) {
      return;
    }
    for (Tool& tool : request_.tools) {
      Remove(tool.strict, tool.strict && HasMap(tool.schema.json), "tools.strict");
    }
    const Json schema = request_.format.schema.json;
    const bool open_root = IsBareObject(schema) ||
                           (schema["properties"] && schema["properties"].empty() && !schema["additionalProperties"]);
    if (structured_output_ == Capabilities::StructuredOutput::kNative && (open_root || HasMap(schema))) {
      // The input of a tool is always an object.
      const bool by_tool = can_.forced_tool != Capabilities::When::kNever && !schema["items"];
      structured_output_ = by_tool ? Capabilities::StructuredOutput::kTool : Capabilities::StructuredOutput::kJsonMode;
    }
  }

  void Citations() {
    if (to_ != Protocol::kMessages && to_ != Protocol::kConverse &&
        std::ranges::any_of(request_.blocks, &Block::cited)) {
      losses_.Drop("messages.content.citations");
    }
  }

  void Reasoning() {
    Thinking& thinking = request_.thinking;
    if (thinking.off() && to_ == Protocol::kChat && can_.thinking_switch != Capabilities::ThinkingSwitch::kNone) {
      return;  // The server turns it off for any model.
    }
    if (!can_.controls_reasoning()) {
      if (thinking.asked() || (thinking.off() && can_.reasons_by_default)) {
        losses_.Drop(request_.fields->thinking);
      }
      thinking = Thinking();
    } else if (thinking.off() && !can_.reasoning_levels.Has(Effort::kNone)) {
      losses_.Drop(request_.fields->thinking);  // the writer asks for as little as the model allows
    }
  }

  // Turns reasoning off for a feature that excludes it. False: the model always reasons.
  bool StopReasoning() {
    if (request_.thinking.asked()) {
      losses_.Drop(request_.fields->thinking);
    }
    request_.thinking = {.effort = Effort::kNone};
    return !Reasons(request_.thinking, can_);
  }

  void StructuredOutput() {
    AnswerFormat& format = request_.format;
    if (format.format == Format::kSchema && !format.schema.json) {  // it is optional in Chat Completions
      format.format = Format::kJson;
    }
    if (format.format == Format::kSchema && structured_output_ == Capabilities::StructuredOutput::kTool) {
      AddFormatTool();
    } else if (format.format == Format::kSchema && structured_output_ != Capabilities::StructuredOutput::kNative) {
      std::string schema;
      JsonWriter writer(schema);
      WriteSchema(format.schema, SchemaForm::kPlain, writer, losses_);
      Instruct(Join(R"(Answer with one JSON object that follows this schema:\n)", Escape(schema, arena_), arena_),
               request_);
      losses_.Drop(request_.fields->format);
      format.format = can_.json_mode ? Format::kJson : Format::kText;
    } else if (format.format == Format::kJson && (!can_.json_mode || LacksJsonWord())) {
      Instruct("Answer with one JSON object and nothing else.", request_);
      Remove(format, !can_.json_mode, request_.fields->format);
    }
  }

  // OpenAI, and providers that copy it, reject JSON mode unless a message mentions it.
  bool LacksJsonWord() const {
    const auto mentions = [](const Block& block) {
      return block.kind == BlockKind::kText &&
             (block.text.find("json") != std::string_view::npos || block.text.find("JSON") != std::string_view::npos);
    };
    return provider::FamilyOf(to_) == Protocol::kChat && std::ranges::none_of(request_.blocks, mentions);
  }

  // The model must call either one of the client's tools or this one, whose input is the response.
  void AddFormatTool() {
    ToolChoice& choice = request_.choice;
    const Schema schema = std::exchange(request_.format, {}).schema;
    if (choice.choice == Choice::kAny) {
      losses_.Drop(request_.fields->format);  // the response will be a call of the client's tool
      return;
    }
    if (!Allows(can_.forced_tool, Reasons(request_.thinking, can_)) &&
        (can_.forced_tool == Capabilities::When::kNever || !StopReasoning())) {
      losses_.Refuse(request_.fields->format, "This model does not support structured output.");
    }
    const bool taken = std::ranges::any_of(request_.tools, [](const Tool& tool) { return tool.name == "answer"; });
    Tool& tool = request_.tools.emplace_back();
    tool.name = taken ? "aurora_structured_answer" : "answer";
    tool.description = "Gives the answer.";
    tool.schema = schema;
    tool.is_format = true;
    if (choice.choice == Choice::kNone || (request_.tools.size() == 1 && !request_.search)) {
      choice.only = {tool.name};
    } else if (!choice.only.empty()) {
      choice.only.insert(std::ranges::lower_bound(choice.only, tool.name), tool.name);
    }
    choice.choice = Choice::kAny;
  }

  void ForcedTool() {
    if (request_.choice.choice != Choice::kAny || Allows(can_.forced_tool, Reasons(request_.thinking, can_))) {
      return;
    }
    if (can_.inherited) {
      return;  // The provider knows better.
    }
    if (can_.forced_tool == Capabilities::When::kNever) {
      losses_.Refuse(request_.fields->choice, "This model does not support forced tool calls.");
    } else if (request_.thinking.asked() || !StopReasoning()) {
      losses_.Refuse(request_.fields->choice, "This model does not support forced tool calls with thinking enabled.");
    }
  }

  // A model that cannot be forced still searches if the prompt asks for it.
  void ForcedSearch() {
    if (!request_.search.forced) {
      return;
    }
    if (to_ != Protocol::kGemini && Allows(can_.forced_tool, Reasons(request_.thinking, can_))) {
      request_.choice.choice = Choice::kAny;
    } else {
      losses_.Drop(request_.fields->choice);
    }
  }

  void Prefix(const Message& message, std::string_view first, std::string_view second = {}) {
    for (Block& block : BlocksOf(message)) {
      if (block.kind == BlockKind::kText && !Blank(block.text)) {
        block.text = Join(first, second, arena_, block.text);
      }
    }
  }

  void Speakers() {
    for (Message& message : request_.messages) {
      if (!message.name.empty() && !(can_.message_names && to_ == Protocol::kChat)) {
        Prefix(message, std::exchange(message.name, {}), ": ");
      }
    }
  }

  // A system message that the model does not take stays in its place as the user's. Moving it to the front would
  // change the order of the conversation, and its cached prefix.
  void SystemMessages() {
    using Allowed = Capabilities::SystemMessages;
    size_t leading = can_.system_messages == Allowed::kNone ? 0 : LeadingSystem(request_);
    for (size_t i = 0; i < request_.messages.size(); ++i) {
      Message& message = request_.messages[i];
      if (message.role != Role::kSystem) {
        continue;
      }
      if (std::ranges::any_of(BlocksOf(message), [](const Block& block) { return block.kind != BlockKind::kText; })) {
        leading = std::min(leading, i);  // no provider takes a file there
      } else if (i < leading || can_.system_messages == Allowed::kAny) {
        continue;
      }
      message.role = Role::kUser;
      Prefix(message, R"([System message]\n)");
    }
  }

  // OpenAI lets the model take another turn after an empty message, which AutoGen relies on. The others reject such a
  // message, and without it they would continue the assistant's previous turn.
  void EmptyLastMessage() {
    const auto is_blank = [](const Block& block) { return block.kind == BlockKind::kText && Blank(block.text); };
    const auto is_empty = [&](const Message& message) { return std::ranges::all_of(BlocksOf(message), is_blank); };
    std::vector<Message>& messages = request_.messages;
    if (messages.empty() || messages.back().role != Role::kUser || !is_empty(messages.back()) ||
        provider::FamilyOf(to_) == Protocol::kChat) {
      return;
    }

    const size_t index = messages.back().index;
    while (!messages.empty() && is_empty(messages.back())) {
      messages.pop_back();
    }
    if (messages.empty() || messages.back().role != Role::kUser) {
      request_.Add(Role::kUser, index);
      request_.Add(BlockKind::kText).text = "Continue.";
    }
    losses_.Drop(request_.fields->list);
  }

  // The results of calls must follow their message, so further messages of the assistant join it.
  void JoinCallingMessages() {
    std::vector<Message>& messages = request_.messages;
    size_t kept = 0;
    bool calls = false;
    for (const Message& message : messages) {
      if (calls && message.role == Role::kAssistant &&
          messages[kept - 1].first + messages[kept - 1].count == message.first) {
        messages[kept - 1].count += message.count;
        continue;
      }
      calls = message.role == Role::kAssistant && std::ranges::any_of(BlocksOf(message), [](const Block& block) {
                return block.kind == BlockKind::kToolCall;
              });
      messages[kept++] = message;
    }
    messages.resize(kept);
  }

  bool RepeatsCallId() const {
    std::vector<std::string_view> ids;
    for (const Block& block : request_.blocks) {
      if (block.kind == BlockKind::kToolCall) {
        ids.push_back(block.id);
      }
    }
    std::ranges::sort(ids);
    return std::ranges::adjacent_find(ids) != ids.end();
  }

  // Some servers number the calls of every turn from zero, and Claude rejects an id that occurs twice. Results take the
  // ids of the latest turn's calls in their order.
  void UniqueCallIds() {
    if (!RepeatsCallId()) {
      return;
    }
    struct Uses {
      size_t calls = 0;
      size_t next_result = 0;
      size_t turn = 0;
    };
    std::map<std::string_view, Uses> uses;
    size_t turn = 1;
    for (Block& block : request_.blocks) {
      if (block.kind == BlockKind::kToolCall) {
        Uses& id = uses[block.id];
        id.next_result = std::exchange(id.turn, turn) == turn ? id.next_result : id.calls;
        block.id = RepeatedId(block.id, id.calls++, arena_);
      } else if (block.kind == BlockKind::kToolResult) {
        ++turn;
        if (const auto id = uses.find(block.id); id != uses.end()) {
          block.id = RepeatedId(block.id, std::min(id->second.next_result++, id->second.calls - 1), arena_);
        }
      }
    }
  }

  Request& request_;
  const Protocol to_;
  const Capabilities& can_;
  memory::Arena& arena_;
  Losses& losses_;
  Capabilities::StructuredOutput structured_output_ = can_.structured_output;  // for this request's schema
};

}  // namespace

void AdaptRequest(Request& request, Protocol to, const Capabilities& capabilities, memory::Arena& arena,
                  Losses& losses) {
  Adapter(request, to, capabilities, arena, losses).Adapt();
}

}  // namespace aurora::dialect
