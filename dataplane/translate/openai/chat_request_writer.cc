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
    WriteChatMessages(request_, target_, arena_, losses_, names_, writer_.out());
    Tools();
    Search(request_.search);
    if (const int64_t limit = OutputLimit(request_.output_max, target_); limit > 0) {
      writer_.Number(can_.max_completion_tokens ? "max_completion_tokens" : "max_tokens", limit);
    }
    WriteSampling(request_, can_, writer_, losses_);
    if (request_.top_k) {
      writer_.Raw("top_k", request_.top_k.raw());
    }
    Stops("stop", kChatStopsMax);
    AnswerFormat();
    Reasoning();
    if (!request_.verbosity.empty()) {
      writer_.Text("verbosity", request_.verbosity);
    }
    if (!request_.user.empty()) {
      writer_.Text("safety_identifier", SentUser(request_.user, arena_));
    }
    WritePlain(request_, Protocol::kChat, target_, writer_, losses_);
    if (request_.stream) {
      writer_.Bool("stream", true);
      if (provider::InfoOf(target_.type).takes_stream_options || target_.type == provider::Type::kBedrock) {
        writer_.Raw("stream_options", R"({"include_usage":true})");
      }
    }
    writer_.EndObject();
  }

 private:
  // The names other than web_search_options are Perplexity's.
  void Search(const WebSearch& search) {
    if (search.context_size) {
      writer_.Object("web_search_options").Text("search_context_size", search.context_size.text()).EndObject();
    }
    if (!search.allowed_domains.empty()) {
      writer_.Raw("search_domain_filter", search.allowed_domains.raw());
    } else if (!search.blocked_domains.empty()) {
      writer_.Array("search_domain_filter");
      for (const Json domain : search.blocked_domains) {
        writer_.Text(Join("-", domain.text(), arena_));
      }
      writer_.EndArray();
    } else if (search.restricted && target_.type == provider::Type::kPerplexity) {
      writer_.Bool("disable_search", true);
    } else if (search.restricted && can_.web_search == Capabilities::Search::kAlways) {
      losses_.Refuse("tools", "This model always searches, and cannot keep the restrictions of the search tool.");
    }
  }

  void Reasoning() {
    const bool has_off_level = can_.controls_reasoning() && can_.reasoning_levels.Has(Effort::kNone);
    if (request_.thinking.off() && !has_off_level && can_.thinking_switch != Capabilities::ThinkingSwitch::kNone) {
      const std::string_view object = ThinkingSwitchOf(can_);
      writer_.Raw(object.substr(1, object.size() - 2));
      return;
    }

    const Effort effort = EffortFor(request_.thinking, can_);
    if (effort == Effort::kUnset) {
      return;
    }
    // On Bedrock, only Converse has this field.
    if (can_.reasoning_field == Capabilities::ReasoningField::kReasoning && target_.type != provider::Type::kBedrock) {
      writer_.Object("reasoning").Text("effort", EffortWord(effort)).EndObject();
      return;
    }
    const bool has_switch = can_.reasoning_field == Capabilities::ReasoningField::kThinking;
    if (has_switch) {
      writer_.Object("thinking").Text("type", effort == Effort::kNone ? "disabled" : "enabled").EndObject();
    }
    if (!has_switch || effort != Effort::kNone) {
      writer_.Text("reasoning_effort", EffortWord(effort));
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
      const std::string_view kind = tool->free_text && can_.free_text_tools ? "custom" : "function";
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
    if (tool.free_text && can_.free_text_tools) {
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
    WriteParameters(tool, SchemaForm::kPlain, target_, writer_, losses_);
    if (StaysStrict(tool.strict, tool.schema, "tools", losses_)) {
      writer_.Bool("strict", true);
    }
    writer_.EndObject();
    if (!tool.cache.empty()) {
      writer_.Raw("cache_control", tool.cache);
    }
    writer_.EndObject();
  }

  void AnswerFormat() {
    if (request_.format.format == Format::kJson) {
      writer_.Raw("response_format", R"({"type":"json_object"})");
    } else if (request_.format.format == Format::kSchema) {
      writer_.Object("response_format").Text("type", "json_schema").Object("json_schema");
      writer_.Text("name", request_.format.name.empty() ? "answer" : request_.format.name).Name("schema");
      WriteSchema(request_.format.schema, SchemaForm::kPlain, writer_, losses_);
      if (StaysStrict(request_.format.strict, request_.format.schema, request_.fields->format, losses_)) {
        writer_.Bool("strict", true);
      }
      writer_.EndObject().EndObject();
    }
  }
};

}  // namespace

void WriteChatRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                      std::vector<ToolName>& names, std::string& out) {
  ChatRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
