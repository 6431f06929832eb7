#include "dataplane/http/payload/json_scan.h"

#include <algorithm>
#include <utility>

#include "dataplane/http/payload/conversation.h"
#include "dataplane/http/payload/json_impl.h"
#include "dataplane/http/payload/json_skip.h"
#include "shared/http/message.h"

namespace aurora::llm {
namespace {

using json::Type;
using json::Value;

constexpr simdjson::error_code kOk = simdjson::SUCCESS;

class Scanner {
 public:
  Scanner(std::string_view text, bool finds_prompt, RequestScan& out)
      : text_(text), finds_prompt_(finds_prompt), out_(out) {}

  void Walk(json::Document& document) {
    json::Object object;
    if (document.get_object().get(object) != kOk) {
      Type type{};
      const bool is_value = document.type().get(type) == kOk && type != Type::object;
      Fail(is_value ? ScanError::kNotAnObject : ScanError::kInvalidJson, "");
      return;
    }
    const size_t open = text_.find('{');
    out_.usage_at = {static_cast<uint32_t>(open + 1), static_cast<uint32_t>(open + 1)};
    out_.empty_object = true;
    for (auto item : object) {
      std::string_view key;
      json::Value value;
      out_.empty_object = false;
      if (item.unescaped_key().get(key) != kOk || item.value().get(value) != kOk) {
        Fail(ScanError::kInvalidJson, "");
        return;
      }
      if (finds_prompt_) [[unlikely]] {
        NotePromptPart(key, value);
      }
      if (!Field(key, value)) {
        return;
      }
    }
    const char* rest = nullptr;
    if (document.current_location().get(rest) == kOk) {  // more text follows the object
      Fail(ScanError::kInvalidJson, "");
    }
  }

 private:
  bool Fail(ScanError error, std::string_view param) {
    out_.error = error;
    out_.param = param;
    return false;
  }

  ByteRange RangeOf(Value& value) const {
    const std::string_view token = value.raw_json_token();
    size_t size = token.size();
    while (size > 0 &&
           (token[size - 1] == ' ' || token[size - 1] == '\n' || token[size - 1] == '\r' || token[size - 1] == '\t')) {
      --size;
    }
    const auto begin = static_cast<size_t>(token.data() - text_.data());
    return {static_cast<uint32_t>(begin), static_cast<uint32_t>(begin + size)};
  }

  [[gnu::noinline]] void NotePromptPart(std::string_view key, Value& value) {
    const auto begin = static_cast<uint32_t>(value.raw_json_token().data() - text_.data());
    const auto whole = [this, begin]() -> ByteRange {
      const bool is_skippable = text_[begin] == '"' || text_[begin] == '[' || text_[begin] == '{';
      const size_t end = is_skippable ? SkipJson(text_, begin) : kNoEnd;
      return end == kNoEnd ? ByteRange() : ByteRange{begin, static_cast<uint32_t>(end)};
    };

    if (key == "tools" || key == "toolConfig") {
      // Gemini has both, and its toolConfig only chooses among the tools.
      out_.prompt.tools = key == "tools" || out_.prompt.tools.end == 0 ? whole() : out_.prompt.tools;
    } else if (key == "system" || key == "instructions" || key == "systemInstruction" || key == "system_instruction") {
      out_.prompt.system = whole();
    } else if (key == "messages" || key == "input" || key == "contents") {
      out_.prompt.messages = whole();
    } else if (key == "diagnostics" || key == "prompt_cache_options") {
      out_.may_ask_diagnosis = true;
    }
  }

  // Reads one top-level member. False: stop. Keys are compared by length first, because most members are none of these.
  bool Field(std::string_view key, Value& value) {
    switch (key.size()) {
      case 1:
        return key != "n" || Choices(value);
      case 4:
        return key != "user" || Ignore(value.get_string().get(out_.user));
      case 5:
        return key == "model" ? CountModel() && Model(value) : OtherThanModel(key);
      case 6:
        out_.has_input_or_system |= key == "system";
        out_.has_thread |= key == "thread";
        return key == "prompt" ? Prompt(value) : key != "stream" || Stream(value);
      case 7:
        return key != "best_of" || Choices(value);
      case 10:
        return key != "max_tokens" || MaxTokens("max_tokens", value);
      case 14:
        return key != "stream_options" || Options(value);
      case 15:
        return key != "inferenceConfig" || Settings(value);
      case 16:
        return key != "generationConfig" || Settings(value);
      case 17:
        return key == "generation_config" ? Settings(value)
                                          : key != "max_output_tokens" || MaxTokens("max_output_tokens", value);
      case 21:
        return key != "max_completion_tokens" || MaxTokens("max_completion_tokens", value);
      default:
        return true;
    }
  }

  bool OtherThanModel(std::string_view key) {
    out_.has_tools |= key == "tools";
    out_.has_input_or_system |= key == "input";
    return !http::EqualsIgnoreCase(key, "model") || CountModel();
  }

  // If there are several, the provider may obey any of them. It also checks the type.
  bool MaxTokens(std::string_view name, Value& value) {
    uint64_t tokens = 0;
    const bool known = value.get_uint64().get(tokens) == kOk && tokens > 0 && tokens < UINT32_MAX;
    const bool others_known = !out_.has_max_tokens || out_.max_tokens > 0;
    out_.max_tokens = known && others_known ? std::max(out_.max_tokens, static_cast<uint32_t>(tokens)) : 0;
    out_.has_max_tokens = true;
    out_.max_tokens_name = name;
    return true;
  }

  bool Choices(Value& value) {
    constexpr uint64_t kChoicesMax = 65536;
    uint64_t count = 0;
    const bool known = value.get_uint64().get(count) == kOk && count <= kChoicesMax && out_.choices > 0;
    out_.choices = known ? std::max(out_.choices, static_cast<uint32_t>(count)) : 0;
    return true;
  }

  // A list of prompts has an output for each.
  bool Prompt(Value& value) {
    Type type{};
    if (value.type().get(type) == kOk && type == Type::array) {
      out_.choices = 0;
    }
    return true;
  }

  // Of Gemini and Converse.
  bool Settings(Value& value) {
    json::Object object;
    if (value.get_object().get(object) != kOk) {
      return true;
    }
    bool empty = true;
    for (auto item : object) {
      std::string_view key;
      Value member;
      empty = false;
      if (item.unescaped_key().get(key) != kOk || item.value().get(member) != kOk) {
        return Fail(ScanError::kInvalidJson, "");
      }
      if (key == "maxOutputTokens" || key == "max_output_tokens") {
        MaxTokens("maxOutputTokens", member);
      } else if (key == "maxTokens") {
        MaxTokens("maxTokens", member);
      } else if (key == "candidateCount" || key == "candidate_count") {
        Choices(member);
      }
    }
    out_.empty_settings = out_.empty_settings || empty;
    return true;
  }

  // A `user` of another type is ignored here. The provider may refuse it.
  bool Ignore(simdjson::error_code error) {
    if (error != kOk) {
      out_.user = {};
    }
    return true;
  }

  // Go's parser ignores the case of names, and takes the last one.
  bool CountModel() { return !std::exchange(saw_model_, true) || Fail(ScanError::kDuplicateKey, "model"); }

  bool Model(Value& value) {
    Type type{};
    if (value.type().get(type) != kOk) {
      return Fail(ScanError::kInvalidJson, "model");
    }
    if (type != Type::string && type != Type::null) {
      return Fail(ScanError::kWrongType, "model");
    }
    out_.model_at = RangeOf(value);
    if (type == Type::null) {  // some clients name the model in the path, and write null here
      out_.has_model = true;
      return IsNull(value) || Fail(ScanError::kInvalidJson, "model");
    }
    if (value.get_string().get(out_.model) != kOk) {
      return Fail(ScanError::kInvalidJson, "model");
    }
    out_.has_model = true;
    return true;
  }

  bool Stream(Value& value) {
    if (saw_stream_) {
      return Fail(ScanError::kDuplicateKey, "stream");
    }
    saw_stream_ = true;
    return Flag(value, "stream", out_.stream);
  }

  // type() looks only at the first byte, so the whole word must be checked.
  static bool IsNull(Value& value) {
    bool is_null = false;
    return value.is_null().get(is_null) == kOk && is_null;
  }

  // Reads a boolean; null counts as false.
  bool Flag(Value& value, std::string_view name, bool& out) {
    Type type{};
    if (value.type().get(type) != kOk) {
      return Fail(ScanError::kInvalidJson, name);
    }
    if (type == Type::null) {
      out = false;
      return IsNull(value) || Fail(ScanError::kInvalidJson, name);
    }
    if (type != Type::boolean) {
      return Fail(ScanError::kWrongType, name);
    }
    return value.get_bool().get(out) == kOk ? true : Fail(ScanError::kInvalidJson, name);
  }

  bool Options(Value& value) {
    if (saw_options_) {
      return Fail(ScanError::kDuplicateKey, "stream_options");
    }
    saw_options_ = true;
    Type type{};
    if (value.type().get(type) != kOk) {
      return Fail(ScanError::kInvalidJson, "stream_options");
    }
    const ByteRange range = RangeOf(value);
    if (type == Type::null) {
      out_.usage_edit = UsageEdit::kReplaceOptions;
      out_.usage_at = range;
      return IsNull(value) || Fail(ScanError::kInvalidJson, "stream_options");
    }
    json::Object object;
    if (type != Type::object || value.get_object().get(object) != kOk) {
      return Fail(ScanError::kWrongType, "stream_options");
    }
    out_.usage_edit = UsageEdit::kInsertInEmptyOptions;
    out_.usage_at = {range.begin + 1, range.begin + 1};
    bool saw_flag = false;
    for (auto item : object) {
      std::string_view key;
      Value member;
      if (item.unescaped_key().get(key) != kOk || item.value().get(member) != kOk) {
        return Fail(ScanError::kInvalidJson, "stream_options");
      }
      if (key != "include_usage") {
        if (!saw_flag) {
          out_.usage_edit = UsageEdit::kInsertInOptions;
        }
        continue;
      }
      if (saw_flag) {
        return Fail(ScanError::kDuplicateKey, "stream_options.include_usage");
      }
      saw_flag = true;
      out_.usage_at = RangeOf(member);
      bool asked = false;
      if (!Flag(member, "stream_options.include_usage", asked)) {
        return false;
      }
      out_.usage_edit = asked ? UsageEdit::kNone : UsageEdit::kReplaceFlag;
    }
    return true;
  }

  std::string_view text_;
  const bool finds_prompt_;
  RequestScan& out_;
  bool saw_model_ = false;
  bool saw_stream_ = false;
  bool saw_options_ = false;
};

}  // namespace

namespace {

// Inlined, most of simdjson's assertions are decided at compile time.
[[gnu::flatten]] void ScanText(JsonParser& parser, std::string_view text, bool finds_prompt, RequestScan& out) {
  out = RequestScan{};
  json::Document document;
  if (!json::Parse(parser, text, document)) {
    out.error = ScanError::kInvalidJson;
    return;
  }
  Scanner(text, finds_prompt, out).Walk(document);
}

// False: read the whole body, because something that is read was cut.
bool ScanOutline(JsonParser& parser, std::string_view text, RequestScan& out) {
  JsonOutline& outline = parser.impl().outline;
  if (!outline.Build(text)) {
    return false;
  }
  ScanText(parser, outline.text(), /*finds_prompt=*/true, out);
  const bool cut_user = outline.cut_a_string() && out.user.data() != nullptr && out.user.empty();
  if (cut_user || out.empty_settings || outline.IsCut(out.model_at.begin + 1) || outline.IsCut(out.usage_at.begin)) {
    return false;
  }
  for (ByteRange* range : {&out.model_at, &out.usage_at, &out.prompt.tools, &out.prompt.system, &out.prompt.messages}) {
    *range = {outline.InBody(range->begin), outline.InBody(range->end)};
  }
  out.abridged = outline.Abridge(text);
  out.middles = outline.middles();
  if (const std::string_view bulk = outline.bulk(); !bulk.empty()) {
    const auto begin = static_cast<uint32_t>(bulk.data() - text.data());
    out.bulk = {begin, begin + static_cast<uint32_t>(bulk.size())};
  }
  return true;
}

}  // namespace

void ScanRequest(JsonParser& parser, std::string_view text, RequestScan& out) {
  constexpr size_t kLongBytes = 8192;  // below, the outline costs more than it saves
  if (text.size() < kLongBytes || !ScanOutline(parser, text, out)) {
    ScanWhole(parser, text, out);
  }
}

std::string TakeAbridged(JsonParser& parser, std::string_view abridged) {
  return parser.impl().outline.TakeAbridged(abridged);
}

void ScanWhole(JsonParser& parser, std::string_view text, RequestScan& out) {
  ScanText(parser, text, /*finds_prompt=*/text.size() >= kCachedBytesMin, out);
}

std::string_view UsageEditText(UsageEdit edit, bool empty_object) {
  switch (edit) {
    case UsageEdit::kNone:
      return "";
    case UsageEdit::kInsertMember:
      return empty_object ? R"("stream_options":{"include_usage":true})"
                          : R"("stream_options":{"include_usage":true},)";
    case UsageEdit::kInsertInOptions:
      return R"("include_usage":true,)";
    case UsageEdit::kInsertInEmptyOptions:
      return R"("include_usage":true)";
    case UsageEdit::kReplaceOptions:
      return R"({"include_usage":true})";
    case UsageEdit::kReplaceFlag:
      return "true";
  }
  return "";
}

}  // namespace aurora::llm
