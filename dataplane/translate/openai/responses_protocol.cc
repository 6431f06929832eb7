// The row of Responses in the table of protocols.

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/errors.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {
namespace {

constexpr FieldRule kResponsesFields[] = {
    {"moderation", "", kRefuse, {{Protocol::kChat, "moderation"}}},
    {"service_tier", "\"auto\"", kDrop, {{Protocol::kChat, "service_tier"}}},
    {"prompt_cache_key", "", kDrop, {{Protocol::kChat, "prompt_cache_key"}}},
    {"prompt_cache_retention", "", kDrop, {{Protocol::kChat, "prompt_cache_retention"}}},
    {"prompt_cache_options", "", kDrop, {{Protocol::kChat, "prompt_cache_options"}}},
};
constexpr FieldTable kResponsesTable = {"responses", ResponsesDecisions, kResponsesFields};

constexpr std::string_view kResponsesPromptMembers[] = {"input", "instructions"};

bool AddResponsesPrompt(PromptFor prompt_for, Json body, JsonEdits& edits) {
  const Json instructions = body["instructions"];
  const Json list = body["input"];
  if (instructions && !instructions.is_string()) {
    return false;
  }
  const MessageList messages(list.is_array() ? list : Json());
  const bool instructed = !instructions.text().empty();
  SystemPrompt wanted = prompt_for(instructed || messages.own > 0);
  if (wanted.replace) {
    messages.RemoveOwn(edits);
  } else if (messages.own > 0 && !wanted.back.empty()) {
    SystemPrompt back = wanted;
    back.front.clear();
    wanted.back.clear();
    if (!ExtendText(messages.all[messages.last_own]["content"], back, R"({"type":"input_text","text":)", edits)) {
      return false;
    }
  }
  if (wanted.nothing()) {
    return true;
  }
  if (instructed && !wanted.replace) {
    return ExtendText(instructions, wanted, "", edits);
  }
  SetMember(body, "instructions", QuotedText(wanted.all()), edits);
  return true;
}

void AppendResponsesCall(const Call& /*call*/, std::string& out) {
  out += "/responses";
}

void WriteResponsesCounter(Json request, const Call& /*call*/, memory::Arena& /*arena*/, JsonWriter& writer) {
  writer.Members(request, {"model", "messages", "system", "tools", "tool_choice", "thinking", "input", "instructions",
                           "text", "reasoning", "parallel_tool_calls"});
}

void AppendResponsesCounterPath(const Call& /*call*/, std::string& out) {
  out += "/responses/input_tokens";
}

constexpr TokenCounter kResponsesCounter{.write = WriteResponsesCounter,
                                         .append_path = AppendResponsesCounterPath,
                                         .wrapper = "",
                                         .count = "input_tokens",
                                         .object = "response.input_tokens"};

SearchSupport ResponsesSearch(const Target& target) {
  return {.runs = target.capabilities.web_search == Capabilities::Search::kTool,
          .beside_functions = true,
          .allowed_domains = true,
          .blocked_domains = true,
          .location = true,
          .max_uses = true,
          .context_size = true};
}

}  // namespace

constinit const ProtocolInfo kResponsesProtocol{
    .protocol = Protocol::kResponses,
    .request = {.fields = {.list = "input",
                           .thinking = "reasoning",
                           .top_p = "top_p",
                           .top_k = "top_k",
                           .stop = "stop",
                           .format = "text.format",
                           .choice = "tool_choice",
                           .table = &kResponsesTable,
                           .spelling = Spelling::kExact},
                .read = ReadResponsesRequest,
                .write = WriteResponsesRequest,
                .append_path = AppendResponsesCall,
                .needs_bytes = [](const Target&, std::string_view) { return false; },
                .add_prompt = AddResponsesPrompt,
                .prompt_members = kResponsesPromptMembers,
                .model_member = ModelMember::kReplaced,
                .stream_flag = StreamFlag::kInBody,
                .web_search = ResponsesSearch},
    .response = {.read = ReadResponsesAnswer,
                 .read_frame = nullptr,
                 .create_writer = WriterSlot::CreateAs<ResponsesAnswerWriter>,
                 .stream_type = kServerSentEvents,
                 .stream_end = StreamEnd::kLastEvent,
                 .locate_text = nullptr,
                 .repeat_settings = ResponsesSettings,
                 .blocks = BlockOrder::kSequential,
                 .streams_one_text = false,
                 .images = ImageOutput::kNative,
                 .context_overflow = "Your input exceeds the context window of this model"},
    .errors = &kResponsesErrorFormat,
    .counter = &kResponsesCounter,
    .embedding_client = nullptr,
    .embedding_provider = nullptr,
    .model_list = nullptr,
};

}  // namespace aurora::dialect
