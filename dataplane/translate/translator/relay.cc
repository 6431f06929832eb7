#include "dataplane/translate/translator/relay.h"

#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/ir/cache_marks.h"
#include "dataplane/translate/ir/names.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/ir/thinking.h"
#include "dataplane/translate/protocols/table.h"
#include "dataplane/translate/translator/files.h"
#include "dataplane/translate/translator/fit.h"
#include "dataplane/translate/translator/null_fields.h"
#include "dataplane/translate/translator/system_role.h"
#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {
namespace {

bool IsEnvelope(Json value) {
  return value.text().starts_with(kEnvelopeStart);
}

// A signature beside other content. A user's text may begin like one too.
bool IsForeignSignature(Json member) {
  if (member.name() == "citations" && member.is_array()) {
    return member.raw().find(kEnvelopeStart) != std::string_view::npos;
  }
  return member.name() == "extra_content" ? IsEnvelope(member["google"]["thought_signature"])
                                          : member.name().ends_with("ignature") && IsEnvelope(member);
}

// Whether an element of a list exists only for its thinking: a block of Messages, an item of Responses, a part of
// Gemini, a block of Converse.
bool IsForeignThinking(Json element) {
  if (!element.is_object()) {
    return false;
  }
  const std::string_view type = element["type"].text();
  if (type == "text" && element["text"].text().empty() && IsForeignSignature(element["citations"])) {
    return true;  // Anthropic rejects an empty text
  }
  if (type == "server_tool_use" || type == "web_search_tool_result" || type == "web_search_call") {
    return scan::Contains(element[element["id"] ? "id" : "tool_use_id"].text(), kEnvelopeStart);  // see SearchCallId
  }
  const bool thinking =
      type == "thinking" || type == "redacted_thinking" || type == "reasoning" || element["thought"].is_true();
  for (const Json member : element) {
    if (thinking && IsEnvelope(member)) {
      return true;
    }
  }
  return IsEnvelope(element["reasoningContent"]["reasoningText"]["signature"]);
}

// Thinking and files stand at most this deep. Searching deeper values would cost more with every level.
constexpr int kDepthMax = 8;

class Copier {
 public:
  Copier(const Files& files, memory::Arena& arena, JsonWriter& writer)
      : files_(files), arena_(arena), writer_(writer) {}

  void Copy(Json value, int depth) {
    const bool changes = value.raw().find(kEnvelopeStart) != std::string_view::npos ||
                         (!files_.empty() && value.raw().find(R"("url")") != std::string_view::npos);
    if (depth > kDepthMax || !changes || !(value.is_array() || value.is_object())) {
      writer_.Raw(value.raw());
    } else if (value.is_array()) {
      writer_.Array();
      for (const Json element : value) {
        if (IsForeignThinking(element)) {
          lost_thinking_ = true;
        } else {
          Copy(element, depth + 1);
        }
      }
      writer_.EndArray();
    } else {
      writer_.Object();
      for (const Json member : value) {
        CopyMember(member, depth + 1);
      }
      writer_.EndObject();
    }
  }

  void CopyMember(Json member, int depth) {
    if (IsForeignSignature(member)) {
      lost_thinking_ = true;
      return;
    }
    writer_.Name(member.name());
    const File* const file = member.name() == "source" ? FileOf(member, files_, arena_) : nullptr;
    file != nullptr ? WriteSource(*file) : Copy(member, depth);
  }

  bool lost_thinking() const { return lost_thinking_; }

 private:
  // Of documents, Anthropic takes only PDF as base64.
  void WriteSource(const File& file) {
    const std::string_view text = file.media_type.starts_with("text/") ? TextIn(file.data, arena_) : "";
    writer_.Object().Text("type", text.empty() ? "base64" : "text");
    writer_.Text("media_type", text.empty() ? std::string_view(file.media_type) : "text/plain");
    writer_.Text("data", text.empty() ? std::string_view(file.data) : text).EndObject();
  }

  const Files& files_;
  memory::Arena& arena_;
  JsonWriter& writer_;
  bool lost_thinking_ = false;
};

// Copies the messages of Chat Completions in the form that the model accepts. An alias may send a conversation to
// another vendor in any turn, and its client cannot know that.
class ChatAdapter {
 public:
  ChatAdapter(const Target& target, Copier& copier, memory::Arena& arena, Losses& losses, JsonWriter& writer)
      : target_(target), can_(target.capabilities), copier_(copier), arena_(arena), losses_(losses), writer_(writer) {}

  void Messages(Json messages) {
    writer_.Array("messages");
    std::string_view previous;
    for (const Json message : messages) {
      const std::string_view role = message["role"].text();
      if (std::exchange(previous, role) == "tool" && role == "user" &&
          can_.after_tool_results == Capabilities::AfterResults::kAssistant) {
        writer_.Raw(R"({"role":"assistant","content":"OK."})");
      }
      message.is_object() ? Message(message) : copier_.Copy(message, 2);
    }
    writer_.EndArray();
  }

 private:
  using History = Capabilities::ReasoningHistory;

  void Message(Json message) {
    const bool lacks_reasoning =
        can_.reasoning_history == History::kRequired && !message["tool_calls"].empty() && !message["reasoning_content"];
    writer_.Object();
    for (const Json member : message) {
      if (member.name() == "reasoning_content" && (can_.reasoning_history == History::kNone || lacks_reasoning)) {
        if (member) {
          losses_.Drop("messages", "reasoning_content");
        }
      } else if (member.name() == "tool_calls" && member.is_array() && !member.empty()) {
        Calls(member);
      } else {
        Member(member, "tool_call_id");
      }
    }
    if (lacks_reasoning) {
      writer_.Text("reasoning_content", " ");
    }
    writer_.EndObject();
  }

  void Calls(Json calls) {
    writer_.Array("tool_calls");
    for (const Json call : calls) {
      writer_.Object();
      for (const Json member : call.is_object() ? call : Json()) {
        Member(member, "id");
      }
      writer_.EndObject();
    }
    writer_.EndArray();
  }

  void Member(Json member, std::string_view id_name) {
    if (member.name() == id_name && member.is_string() && can_.tool_ids != Capabilities::ToolIds::kAny) {
      writer_.Text(id_name, SentId(Plain(member.text(), arena_), member.text().size(), target_, arena_));
    } else {
      copier_.CopyMember(member, 3);
    }
  }

  const Target& target_;
  const Capabilities& can_;
  Copier& copier_;
  memory::Arena& arena_;
  Losses& losses_;
  JsonWriter& writer_;
};

bool NeedsCacheMark(Protocol protocol, const Capabilities& capabilities, std::string_view body) {
  return capabilities.auto_cache && capabilities.cache_marks != Capabilities::CacheMarks::kNone &&
         (provider::FamilyOf(protocol) == Protocol::kChat || protocol == Protocol::kMessages) &&
         !scan::Contains(body, R"("cache_control")");
}

bool RewritesSystemRole(Protocol protocol, const Capabilities& capabilities) {
  return protocol == Protocol::kMessages && !capabilities.system_role && capabilities.AdaptsRelayed(/*by_alias=*/true);
}

// An effort that the client has set itself takes precedence.
bool NeedsThinkingSwitch(Protocol protocol, const Capabilities& capabilities, Json body) {
  return protocol == Protocol::kChat && capabilities.thinking_switch != Capabilities::ThinkingSwitch::kNone &&
         body["thinking"]["type"].text() == "disabled" && !body["reasoning_effort"] && !body["reasoning"];
}

// A provider that rejects the option reports usage without it, so nothing is lost.
bool TakesStreamOptions(provider::Type type) {
  return provider::InfoOf(type).takes_stream_options || type == provider::Type::kBedrock;
}

// Makes the changes that need no walk through the messages. `out` is the copy of `body`.
void AdaptCopy(Json body, Protocol protocol, const Capabilities& capabilities, Losses& losses, std::string& out) {
  if (RewritesSystemRole(protocol, capabilities)) {
    RewriteSystemRole(out, losses);
  }
  if (NeedsThinkingSwitch(protocol, capabilities, body)) {
    out = llm::MergeDefaults(out, ThinkingSwitchOf(capabilities));
  }
  if (!capabilities.null_fields) {
    OmitNulls(out);
  }
}

void AskForUsage(Json options, JsonWriter& writer) {
  writer.Object("stream_options");
  for (const Json option : options.is_object() ? options : Json()) {
    if (option.name() != "include_usage") {
      writer.Raw(option.name(), option.raw());
    }
  }
  writer.Bool("include_usage", true).EndObject();
}

}  // namespace

bool HoldsForeignThinking(std::string_view body) {
  return scan::Contains(body, kEnvelopeStart);
}

bool MayNeedAdapting(Protocol protocol, const Capabilities& capabilities, std::string_view body) {
  using History = Capabilities::ReasoningHistory;
  if (NeedsCacheMark(protocol, capabilities, body)) {
    return true;
  }
  if (!capabilities.null_fields && MayHaveNulls(protocol, body)) {
    return true;
  }
  if (RewritesSystemRole(protocol, capabilities)) {
    return MayHaveSystemRole(body);
  }
  const auto has = [body](std::string_view name) { return scan::Contains(body, name); };
  const bool has_switch = capabilities.thinking_switch != Capabilities::ThinkingSwitch::kNone;
  if (protocol == Protocol::kChat && has_switch && has(R"("thinking")") && has(R"("disabled")")) {
    return true;
  }
  const bool adapts_calls = capabilities.reasoning_history == History::kRequired ||
                            capabilities.tool_ids != Capabilities::ToolIds::kAny ||
                            capabilities.after_tool_results == Capabilities::AfterResults::kAssistant;
  return protocol == Protocol::kChat && capabilities.adapt_relayed == Capabilities::Relayed::kAdapted &&
         ((!capabilities.stop && has(R"("stop")")) || (adapts_calls && has(R"("tool_calls")")) ||
          (capabilities.reasoning_history == History::kNone && has(R"("reasoning_content")")));
}

void CopyRequest(Json body, const CopyRules& rules, memory::Arena& arena, Losses& losses, std::string& out) {
  const Capabilities& capabilities = rules.target.capabilities;
  const RequestFormat& format = InfoOf(rules.protocol).request;
  const bool adapts =
      rules.protocol == Protocol::kChat && capabilities.adapt_relayed == Capabilities::Relayed::kAdapted;
  const bool omits_options = rules.asks_usage || (adapts && !TakesStreamOptions(rules.target.type));
  JsonWriter writer(out);
  const Files none;
  Copier messages(rules.files, arena, writer);
  Copier others(none, arena, writer);
  writer.Object();
  const std::vector<ParameterChange> changes =
      FitParameters(rules.protocol, capabilities, body, rules.extra_body, losses);
  bool model_due = format.model_member == ModelMember::kReplaced;
  for (const Json member : body) {
    const std::string_view name = member.name();
    if (name == "model") {
      if (std::exchange(model_due, false)) {
        WriteModel(rules.target, writer);
      }
    } else if (adapts && name == "messages" && member.is_array()) {
      ChatAdapter(rules.target, messages, arena, losses, writer).Messages(member);
    } else if (adapts && name == "stop" && member && !capabilities.stop) {
      losses.Drop(name);
    } else if ((name != "stream_options" || !omits_options) && !WriteFitted(member, changes, writer)) {
      writer.Name(name);
      (name == "messages" ? messages : others).Copy(member, 1);
    }
  }
  if (rules.asks_usage) {
    AskForUsage(body["stream_options"], writer);
  }
  if (NeedsCacheMark(rules.protocol, capabilities, body.raw())) {
    writer.Raw("cache_control", kCacheMark);
  }
  writer.EndObject();
  if (const auto added = std::ranges::find_if(changes, &ParameterChange::adds); added != changes.end()) {
    AddFitted(*added, out);
  }
  AdaptCopy(body, rules.protocol, capabilities, losses, out);
  if (messages.lost_thinking() || others.lost_thinking()) {
    losses.Drop(format.fields.list, "thinking");
  }
}

}  // namespace aurora::dialect
