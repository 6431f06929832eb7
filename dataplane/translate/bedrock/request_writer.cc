#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "dataplane/translate/anthropic/plan.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/bedrock/formats.h"
#include "dataplane/translate/ir/betas.h"
#include "dataplane/translate/ir/cache_marks.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

constexpr size_t kConverseIdMax = 64;
constexpr size_t kDocumentNameMax = 190;  // of 200; a number may follow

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
    WritePlain(request_, Protocol::kConverse, target_, writer_, losses_);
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
          CachePoint(block->cache);
        }
      }
    }
    if (any) {
      writer_.EndArray();
    }
  }

  void Text(std::string_view text) { writer_.Object().Text("text", text).EndObject(); }

  void CachePoint(std::string_view mark) {
    if (!mark.empty()) {
      writer_.Raw(LastsAnHour(mark) ? R"({"cachePoint":{"type":"default","ttl":"1h"}})"
                                    : R"({"cachePoint":{"type":"default"}})");
    }
  }

  void Messages() {
    writer_.Array("messages");
    if (!plan_.turns.empty() && plan_.turns.front().assistant) {
      losses_.Drop(request_.fields->list);
      writer_.Raw(R"({"role":"user","content":[{"text":"Continue."}]})");
    }
    for (const Turn& turn : plan_.turns) {
      WriteTurn(turn);
    }
    writer_.EndArray();
  }

  struct Part {
    const Message* message;
    const Block* block;
  };

  bool FitsResult(const Block& block) const {
    using Media = Capabilities::ResultMedia;
    return (block.kind != BlockKind::kImage && block.kind != BlockKind::kDocument) ||
           can_.tool_result_media == Media::kAll ||
           can_.tool_result_media == (block.kind == BlockKind::kImage ? Media::kImages : Media::kDocuments);
  }

  // The results of tools stand before everything else of their turn, and files that they cannot hold follow them.
  void WriteTurn(const Turn& turn) {
    results_.clear();
    others_.clear();
    for (size_t i = turn.first; i <= turn.last; ++i) {
      const Message& message = request_.messages[i];
      for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
        if (Carries(*block, target_.provider)) {
          (block->kind == BlockKind::kToolResult ? results_ : others_).push_back({&message, block});
        }
        for (const Block* inside = block + 1; inside != block + 1 + block->inside; ++inside) {
          if (!FitsResult(*inside)) {
            others_.push_back({&message, inside});
          }
        }
      }
    }
    const auto has = [this](BlockKind kind) {
      return std::ranges::any_of(others_, [kind](const Part& part) { return part.block->kind == kind; });
    };
    writer_.Object().Text("role", turn.assistant ? "assistant" : "user").Array("content");
    WriteParts(results_);
    using After = Capabilities::AfterResults;
    if (tools_ && !turn.assistant && !results_.empty() && !others_.empty() &&
        (can_.after_tool_results == After::kAssistant ||
         (can_.after_tool_results == After::kNoDocuments && has(BlockKind::kDocument)))) {
      writer_.EndArray().EndObject().Raw(R"({"role":"assistant","content":[{"text":"OK."}]})");
      writer_.Object().Text("role", "user").Array("content");
    }
    WriteParts(others_);
    if (!turn.assistant && has(BlockKind::kDocument) && !has(BlockKind::kText)) {
      Text("See the document.");  // Bedrock wants a text beside it
    }
    writer_.EndArray().EndObject();
  }

  void WriteParts(const std::vector<Part>& parts) {
    for (const Part& part : parts) {
      Content(*part.message, *part.block);
      CachePoint(part.block->cache);
    }
  }

  void Content(const Message& message, const Block& block) {
    switch (block.kind) {
      case BlockKind::kText:
      case BlockKind::kRefusal:
        Text(block.text);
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
    writer_.Object().Object("toolUse").Text("toolUseId", SentId(block.id, kConverseIdMax, target_, arena_));
    writer_.Text("name", name).Raw("input", arguments).EndObject().EndObject();
  }

  void Result(const Message& message, const Block& result) {
    const Block* inside = &result + 1;
    if (tools_) {
      writer_.Object().Object("toolResult").Text("toolUseId", SentId(result.id, kConverseIdMax, target_, arena_));
      writer_.Array("content");
    }
    bool any = false;
    for (const Block* block = inside; block != inside + result.inside; ++block) {
      if (Carries(*block, target_.provider) && FitsResult(*block)) {
        Content(message, *block);
        any = true;
      }
    }
    if (!any) {
      Text(std::all_of(inside, inside + result.inside, [this](const Block& block) { return FitsResult(block); })
               ? "[No result]"
               : "See the file below.");
    }
    if (!tools_) {
      return;
    }
    writer_.EndArray();
    if (can_.tool_result_status) {
      writer_.Text("status", result.failed ? "error" : "success");
    } else if (result.failed) {
      losses_.Drop(request_.fields->list, "is_error");
    }
    writer_.EndObject().EndObject();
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
    if (block.cited) {
      writer_.Raw("citations", R"({"enabled":true})");
    }
    if (!block.text.empty()) {
      writer_.Text("format", "txt").Text("name", DocumentName(block.name)).Object("source");
      // Bedrock takes a source of text only for a document with citations.
      block.cited ? writer_.Text("text", block.text) : writer_.Text("bytes", Base64Of(block.text, arena_));
    } else {
      writer_.Text("format", FormatOfMediaType(type));
      if (!image) {
        writer_.Text("name", DocumentName(block.name));
      }
      writer_.Object("source").Text("bytes", block.data);
    }
    writer_.EndObject().EndObject().EndObject();
  }

  // Letters, digits, single blanks, hyphens and brackets. No two documents of a request may have the same name.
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
    clean = clean.empty() ? "document" : clean;
    size_t& uses = document_names_[clean];
    std::string unique = clean;
    while (++uses > 1) {
      unique = clean + " (" + std::to_string(uses) + ")";
      if (document_names_.emplace(unique, 1).second) {
        break;
      }
    }
    return arena_.Copy(unique);
  }

  void Inference() {
    writer_.Object("inferenceConfig");
    if (request_.output_max > 0 || budgeted_) {
      writer_.Number("maxTokens", plan_.output_max);
    }
    if (!plan_.temperature.empty()) {
      writer_.Raw("temperature", plan_.temperature);
    }
    if (!plan_.top_p.empty()) {
      writer_.Raw("topP", plan_.top_p);
    }
    if (!plan_.stop.empty()) {
      writer_.Array("stopSequences");
      for (const std::string_view stop : plan_.stop) {
        writer_.Text(stop);
      }
      writer_.EndArray();
    }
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
      const bool strict = tool.strict && request_.tools.size() <= kStrictToolsMax;
      writer_.Object("inputSchema").Name("json");
      WriteParameters(tool, strict ? SchemaForm::kStrict : SchemaForm::kPlain, target_, writer_, losses_);
      writer_.EndObject();
      if (strict) {
        writer_.Bool("strict", true);
      } else if (tool.strict) {
        losses_.Drop("tools.strict");
      }
      writer_.EndObject().EndObject();
      CachePoint(tool.cache);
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

  // Converse has no field for an effort, so each vendor has its own.
  void WriteEffort(Effort effort) {
    const std::string_view word = EffortWord(effort);
    if (can_.reasoning_field == Capabilities::ReasoningField::kNovaConfig) {
      writer_.Object("reasoningConfig").Text("type", effort == Effort::kNone ? "disabled" : "enabled");
      if (effort != Effort::kNone) {
        writer_.Text("maxReasoningEffort", word);
      }
      writer_.EndObject();
    } else if (can_.reasoning_field == Capabilities::ReasoningField::kReasoning) {
      writer_.Object("reasoning").Text("effort", word).EndObject();
    } else {
      const bool qwen = can_.reasoning_field == Capabilities::ReasoningField::kQwenConfig;
      writer_.Text(qwen ? "reasoning_config" : "reasoning_effort", word);
    }
  }

  // Converse ignores the header. Returns the elements of the field that replaces it.
  std::string Betas() {
    std::string list;
    for (const std::string_view beta : BedrockBetas(can_.anthropic_beta ? target_.betas : "", losses_)) {
      JsonWriter(list).Text(beta);
    }
    return list;
  }

  // Fields that Bedrock passes on to the model.
  void Extra() {
    const bool one_call = tools_ && request_.choice.one_call;
    const Effort effort = budgeted_ ? plan_.effort : EffortFor(request_.thinking, can_);
    const std::string betas = Betas();
    if (!plan_.thinks && !plan_.disabled && effort == Effort::kUnset && plan_.top_k.empty() && !one_call &&
        betas.empty()) {
      return;
    }
    writer_.Object("additionalModelRequestFields");
    if (!betas.empty()) {
      writer_.Array("anthropic_beta").Raw(betas).EndArray();
    }
    WriteClaudeThinking(plan_, request_.thinking.show, writer_);
    if (effort != Effort::kUnset && budgeted_) {
      writer_.Object("output_config").Text("effort", EffortWord(effort)).EndObject();
    } else if (effort != Effort::kUnset) {
      WriteEffort(effort);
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
    if (request_.format.format != Format::kSchema) {
      return;
    }
    std::string text;
    JsonWriter json(text);
    WriteSchema(request_.format.schema, SchemaForm::kStrict, json, losses_);
    writer_.Object("outputConfig").Object("textFormat").Text("type", "json_schema").Object("structure");
    writer_.Object("jsonSchema").Text("schema", Escape(text, arena_)).EndObject().EndObject().EndObject().EndObject();
  }

  const ClaudePlan plan_ = PlanClaude(request_, target_, losses_);
  // The request has tools that may be called.
  const bool tools_ = !request_.tools.empty() && request_.choice.choice != Choice::kNone;
  // The model thinks as Claude does. Bedrock's default limit would cut that off.
  const bool budgeted_ =
      can_.reasoning == Capabilities::Reasoning::kBudget || can_.reasoning == Capabilities::Reasoning::kAdaptive;
  std::vector<Part> results_;
  std::vector<Part> others_;
  std::map<std::string, size_t> document_names_;  // how often each was used
};

}  // namespace

void WriteConverseRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                          std::vector<ToolName>& names, std::string& out) {
  ConverseRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
