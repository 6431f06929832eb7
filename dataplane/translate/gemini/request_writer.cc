#include <algorithm>
#include <map>

#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

// Gemini accepts this in place of a signature that a client did not return: base64 of
// "skip_thought_signature_validator".
constexpr std::string_view kNoSignature = "c2tpcF90aG91Z2h0X3NpZ25hdHVyZV92YWxpZGF0b3I=";

class GeminiRequestWriter : RequestWriterBase {
 public:
  using RequestWriterBase::RequestWriterBase;

  void Write() {
    writer_.Object();
    System();
    Contents();
    Tools();
    Config();
    writer_.EndObject();
  }

 private:
  using Blocks = std::vector<const Block*>;
  struct SentCall {
    size_t position = 0;  // among the calls of its content
    std::string_view name;
  };

  static bool Media(const Block& block) {
    return block.kind == BlockKind::kImage || block.kind == BlockKind::kDocument || block.kind == BlockKind::kAudio;
  }

  // A function response holds images and PDF files. Text joins its output, and other files follow it.
  bool FitsResult(const Block& block) const {
    return can_.tool_result_media == Capabilities::ResultMedia::kAll && Media(block) && block.text.empty() &&
           block.kind != BlockKind::kAudio;
  }

  void System() {
    const std::vector<Message>& messages = request_.messages;
    system_ = LeadingSystem(request_);
    bool any = false;
    for (size_t i = 0; i < system_; ++i) {
      for (const Block* block = request_.begin(messages[i]); block != request_.end(messages[i]); ++block) {
        if (!block->text.empty()) {
          if (!any) {
            writer_.Object("systemInstruction").Array("parts");
          }
          any = true;
          Text(block->text);
        }
      }
    }
    if (any) {
      writer_.EndArray().EndObject();
    }
  }

  void Contents() {
    writer_.Array("contents");
    const std::vector<Message>& messages = request_.messages;
    if (system_ < messages.size() && messages[system_].role == Role::kAssistant) {
      losses_.Drop(request_.fields->list);  // a call must follow a user's turn
      writer_.Raw(R"({"role":"user","parts":[{"text":"Continue."}]})");
    }
    for (size_t i = system_; i < messages.size();) {
      const size_t first = i;
      const bool model = messages[i].role == Role::kAssistant;
      while (i < messages.size() && (messages[i].role == Role::kAssistant) == model) {
        ++i;
      }
      if (model) {
        Model(first, i);
      } else {
        User(first, i);
      }
    }
    if (writer_.out().back() == '[') {
      losses_.Refuse(request_.fields->list, "The request has no messages.", "invalid_value");
    }
    writer_.EndArray();
  }

  void Text(std::string_view text) { writer_.Object().Text("text", text).EndObject(); }

  void Model(size_t first, size_t last) {
    const Block* begin = request_.begin(request_.messages[first]);
    const Block* end = request_.end(request_.messages[last - 1]);
    calls_.clear();
    call_count_ = 0;
    size_t left = static_cast<size_t>(
        std::count_if(begin, end, [](const Block& block) { return block.kind == BlockKind::kToolCall; }));
    std::string_view signature;
    bool open = false;
    const auto part = [this, &open]() -> JsonWriter& {
      if (!open) {
        writer_.Object().Text("role", "model").Array("parts");
      }
      open = true;
      return writer_.Object();
    };
    for (const Block* block = begin; block != end; ++block) {
      if (block->kind == BlockKind::kThinking) {
        Thought(*block, part, signature);
      } else if (block->kind == BlockKind::kToolCall) {
        const std::string_view name = SentName(block->space, block->name, arena_);
        part().Object("functionCall").Text("name", name);
        CallId(*block);
        writer_.Raw("args", CallArguments(*block, arena_)).EndObject();
        // Only the first call of a step has a signature.
        Signature(signature.empty() && call_count_ == 0 && can_.call_signatures ? kNoSignature : signature);
        signature = {};
        writer_.EndObject();
        calls_.emplace(block->id, SentCall{call_count_++, name});
        --left;
      } else if (!block->text.empty()) {
        part().Text("text", block->text);
        if (left == 0) {
          Signature(signature);
          signature = {};
        }
        writer_.EndObject();
      } else if (!block->data.empty()) {
        Generated(*block, std::exchange(signature, {}), part());
      } else if (Media(*block)) {
        DropHistory(*block);
      }
    }
    if (!signature.empty()) {
      part().Text("text", "");
      Signature(signature);
      writer_.EndObject();
    }
    if (open) {
      writer_.EndArray().EndObject();
    }
  }

  // A step of a search returns as the part that it was (see ReadPart). Other thinking signs the next part.
  void Thought(const Block& block, absl::FunctionRef<JsonWriter&()> part, std::string_view& signature) {
    const bool own = block.maker == target_.provider || block.maker == kGoogleMaker;
    if (own && !block.signature.starts_with('{')) {
      signature = block.signature;
    } else if (JsonTree step; own && SearchesBesideFunctions() && step.Parse(Unescape(block.signature, arena_))) {
      part().Members(step.root(), {"toolCall", "toolResponse", "thoughtSignature"}).EndObject();
    } else {
      DropHistory(block);
    }
  }

  void Generated(const Block& file, std::string_view signature, JsonWriter& part) {
    part.Object("inlineData").Text("mimeType", MediaTypeOf(file.data, file.media_type));
    part.Text("data", file.data).EndObject();
    Signature(signature.empty() && can_.call_signatures ? kNoSignature : signature);
    part.EndObject();
  }

  void CallId(const Block& block) {
    if (can_.call_ids && !block.id.empty()) {
      writer_.Text("id", block.id);
    }
  }

  void Signature(std::string_view signature) {
    if (!signature.empty()) {
      writer_.Text("thoughtSignature", signature);
    }
  }

  void User(size_t first, size_t last) {
    Blocks results;
    for (size_t i = first; i < last; ++i) {
      const Message& message = request_.messages[i];
      for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
        if (block->kind == BlockKind::kToolResult) {
          results.push_back(block);
        }
      }
    }
    if (results.size() > kToolsMax || call_count_ > kToolsMax) {
      losses_.RefuseItem(request_.fields->list, request_.messages[first].index,
                         "A turn may have at most " + std::to_string(kToolsMax) + " tool calls.",
                         "too_many_tool_calls");
      return;
    }
    if (!results.empty()) {  // Gemini rejects other parts beside them
      Results(results, request_.messages[first]);
      writer_.EndArray().EndObject();
    }
    bool open = false;
    for (size_t i = first; i < last; ++i) {
      Said(request_.messages[i], open);
    }
    if (open) {
      writer_.EndArray().EndObject();
    }
  }

  // Writes the results in the order of the calls.
  void Results(const Blocks& results, const Message& message) {
    writer_.Object().Text("role", "user").Array("parts");
    std::vector<std::pair<SentCall, const Block*>> ordered;
    ordered.reserve(results.size());
    for (const Block* result : results) {
      const auto call = calls_.find(result->id);
      ordered.emplace_back(call == calls_.end() ? SentCall{call_count_, result->name} : call->second, result);
    }
    std::stable_sort(ordered.begin(), ordered.end(),
                     [](const auto& a, const auto& b) { return a.first.position < b.first.position; });
    for (const auto& [call, result] : ordered) {
      if (call.name.empty()) {
        losses_.RefuseItem(request_.fields->list, message.index, "This tool result matches no earlier tool call.",
                           "invalid_value");
        return;
      }
      writer_.Object().Object("functionResponse").Text("name", call.name);
      CallId(*result);
      writer_.Object("response").Text(result->failed ? "error" : "output", ResultText(*result)).EndObject();
      if (std::any_of(result + 1, result + 1 + result->inside, [this](const Block& b) { return FitsResult(b); })) {
        writer_.Array("parts");
        for (const Block* block = result + 1; block != result + 1 + result->inside; ++block) {
          if (FitsResult(*block)) {
            Data(message, *block);
          }
        }
        writer_.EndArray();
      }
      writer_.EndObject().EndObject();
    }
  }

  std::string_view ResultText(const Block& result) {
    if (result.inside == 1 && (&result + 1)->kind == BlockKind::kText) {
      return (&result + 1)->text;
    }
    std::string text;
    for (const Block* block = &result + 1; block != &result + 1 + result.inside; ++block) {
      if (block->kind == BlockKind::kText) {
        text += text.empty() ? "" : "\\n";
        text += block->text;
      }
    }
    return arena_.Copy(text);
  }

  // Everything but the results. `open` says whether a content is open, before and after.
  void Said(const Message& message, bool& open) {
    const auto begin = [this, &open] {
      if (!open) {
        writer_.Object().Text("role", "user").Array("parts");
      }
      open = true;
    };
    for (const Block* block = request_.begin(message); block != request_.end(message); block += 1 + block->inside) {
      if (block->kind == BlockKind::kToolResult) {
        for (const Block* part = block + 1; part != block + 1 + block->inside; ++part) {
          if (Media(*part) && !FitsResult(*part)) {
            begin();
            Data(message, *part);
          }
        }
      } else if (Media(*block)) {
        begin();
        Data(message, *block);
      } else if (!block->text.empty()) {
        begin();
        Text(block->text);
      }
    }
  }

  void Data(const Message& message, const Block& block) {
    if (!block.text.empty()) {
      Text(block.name.empty() ? block.text : Join(block.name, "\\n\\n", arena_, block.text));
    } else if (!block.url.empty()) {
      if (!can_.file_urls || !block.url.starts_with("https://")) {
        losses_.RefuseItem(request_.fields->list, message.index,
                           "This model accepts files only as public https URLs or base64.");
      }
      const std::string_view usual = block.kind == BlockKind::kImage ? "image/jpeg" : "application/pdf";
      writer_.Object().Object("fileData");
      writer_.Text("mimeType", block.media_type.empty() ? MediaTypeOfAddress(block.url, usual) : block.media_type);
      writer_.Text("fileUri", block.url).EndObject().EndObject();
    } else {
      writer_.Object().Object("inlineData").Text("mimeType", MediaTypeOf(block.data, block.media_type));
      writer_.Text("data", block.data).EndObject().EndObject();
    }
  }

  void Search(const WebSearch& search) {
    writer_.Object().Name("googleSearch");
    if (search.google || search.blocked_domains.empty()) {
      writer_.Raw(search.google ? search.google.raw() : "{}");
    } else {
      writer_.Object().Raw("excludeDomains", search.blocked_domains.raw()).EndObject();
    }
    writer_.EndObject();
  }

  bool SearchesBesideFunctions() const { return request_.search && !request_.tools.empty(); }

  void Tools() {
    if (request_.tools.empty() && !request_.search) {
      return;
    }
    writer_.Array("tools");
    if (!request_.tools.empty()) {
      Functions();
    }
    if (request_.search) {
      Search(request_.search);
    }
    writer_.EndArray();
    ToolConfig();
  }

  void Functions() {
    const ToolChoice& choice = request_.choice;
    writer_.Object().Array("functionDeclarations");
    for (const Tool& tool : request_.tools) {
      if (choice.choice != Choice::kAny && !MayCall(choice, tool)) {
        continue;
      }
      writer_.Object().Text("name", NameTool(tool, names_, arena_));
      writer_.Text("description", Description(tool, arena_, losses_));
      if (tool.free_text) {
        writer_.Raw("parametersJsonSchema", kFreeTextSchema);
      } else if (tool.schema && !tool.schema.json.empty()) {
        writer_.Name("parametersJsonSchema");
        WriteParameters(tool, SchemaForm::kGemini, target_, writer_, losses_);
      }
      writer_.EndObject();
    }
    writer_.EndArray().EndObject();
  }

  void ToolConfig() {
    const ToolChoice& choice = request_.choice;
    const bool has_mode = !request_.tools.empty() && choice.choice != Choice::kUnset && choice.choice != Choice::kAuto;
    if (!has_mode && !SearchesBesideFunctions()) {
      return;
    }
    writer_.Object("toolConfig");
    if (SearchesBesideFunctions()) {
      writer_.Bool("includeServerSideToolInvocations", true);  // Google rejects the combination without it.
    }
    if (has_mode) {
      CallingMode(choice);
    }
    writer_.EndObject();
  }

  void CallingMode(const ToolChoice& choice) {
    writer_.Object("functionCallingConfig");
    writer_.Text("mode", choice.choice == Choice::kAny ? "ANY" : "NONE");
    if (choice.choice == Choice::kAny && !choice.only.empty()) {
      writer_.Array("allowedFunctionNames");
      for (const Tool& tool : request_.tools) {
        if (MayCall(choice, tool)) {
          writer_.Text(SentName(tool.space, tool.name, arena_));
        }
      }
      writer_.EndArray();
    }
    writer_.EndObject();
  }

  void Config() {
    writer_.Object("generationConfig");
    if (const int64_t limit = OutputLimit(request_.output_max, target_); limit > 0) {
      writer_.Number("maxOutputTokens", limit);
    }
    if (request_.temperature) {
      writer_.Raw("temperature", request_.temperature.raw());
    }
    if (request_.top_p) {
      writer_.Raw("topP", request_.top_p.raw());
    }
    if (request_.top_k) {
      writer_.Raw("topK", request_.top_k.raw());
    }
    constexpr size_t kStopsMax = 5;
    Stops("stopSequences", kStopsMax);
    if (request_.format.format != Format::kText) {
      writer_.Text("responseMimeType", "application/json");
    }
    if (request_.format.format == Format::kSchema) {
      writer_.Name("responseJsonSchema");
      WriteSchema(request_.format.schema, SchemaForm::kGemini, writer_, losses_);
    }
    if (!request_.images.empty()) {
      writer_.Raw("responseModalities", R"(["TEXT","IMAGE"])");
    }
    WriteThinking();
    WritePlain(request_, Protocol::kGemini, target_, writer_, losses_);
    writer_.EndObject();
  }

  void WriteThinking() {
    const Thinking& thinking = request_.thinking;
    if (!thinking.asked() && !thinking.off() && !thinking.show) {
      return;
    }
    writer_.Object("thinkingConfig");
    const Effort level = EffortFor(thinking, can_);
    if (can_.reasoning == Capabilities::Reasoning::kBudget || level == Effort::kNone) {
      writer_.Number("thinkingBudget", BudgetFor(thinking, can_));
    } else if (level != Effort::kUnset) {
      writer_.Text("thinkingLevel", EffortWord(level));
    }
    writer_.Bool("includeThoughts", thinking.show && !thinking.off()).EndObject();
  }

  size_t system_ = 0;  // how many messages at the start are the system's
  // Of the latest model content: the first call with each id, and the number of all.
  std::map<std::string_view, SentCall> calls_;
  size_t call_count_ = 0;
};

}  // namespace

void WriteGeminiRequest(const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                        std::vector<ToolName>& names, std::string& out) {
  GeminiRequestWriter(request, target, arena, losses, names, out).Write();
}

}  // namespace aurora::dialect
