#include <algorithm>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/openai/chat.h"
#include "dataplane/translate/openai/errors.h"
#include "dataplane/translate/openai/quirks.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kChunkEnd = ",\"finish_reason\":null}]}\n\n";

std::string_view FinishReasonOf(Stop stop) {
  switch (stop) {
    case Stop::kLimit:
    case Stop::kContext:
    case Stop::kPaused:
      return "length";
    case Stop::kToolCalls:
      return "tool_calls";
    case Stop::kFiltered:
      return "content_filter";
    case Stop::kNone:
    case Stop::kEnd:
    case Stop::kStopString:
      return "stop";
  }
  return "stop";
}

void WriteChatHead(const AnswerHead& head, std::string_view object, JsonWriter& writer) {
  writer.Text("id", "chatcmpl-" + head.id)
      .Text("object", object)
      .Number("created", head.created_s)
      .Text("model", head.model);
}

// Usage that the provider did not report is unknown, and not zero.
void WriteChatUsage(const Usage& usage, JsonWriter& writer) {
  if (!usage.known) {
    return;
  }
  writer.Object("usage")
      .Number("prompt_tokens", usage.input)
      .Number("completion_tokens", usage.output)
      .Number("total_tokens", usage.input + usage.output);
  writer.Object("prompt_tokens_details").Number("cached_tokens", usage.cache_read);
  if (usage.cache_write > 0) {
    writer.Number("cache_write_tokens", usage.cache_write);
  }
  writer.EndObject();
  writer.Object("completion_tokens_details").Number("reasoning_tokens", usage.reasoning).EndObject().EndObject();
}

void WriteAnnotations(const Answer& answer, JsonWriter& writer) {
  writer.Array("annotations");
  for (const Citation& citation : answer.citations) {
    writer.Object().Text("type", "url_citation").Object("url_citation");
    WriteCitation(citation, writer);
    writer.EndObject().EndObject();
  }
  writer.EndArray();
}

// The form of OpenRouter and LiteLLM.
void WriteImages(const AnswerHead& head, std::span<const Event> events, KeptThinking& thinking, JsonWriter& writer) {
  bool any = false;
  for (const Event& event : events) {
    if (event.block == BlockKind::kThinking) {
      thinking.See(head.provider, event);
    } else if (event.block == BlockKind::kImage && event.kind == Event::Kind::kDelta) {
      if (!std::exchange(any, true)) {
        writer.Array("images");
      }
      writer.Object().Text("type", "image_url").Object("image_url").Name("url");
      writer.out().append("\"data:").append(event.name).append(";base64,").append(event.text).append("\"");
      WriteSignatures(thinking, writer.EndObject());
      writer.EndObject();
    }
  }
  if (any) {
    writer.EndArray();
  }
}

// A member of the message that joins all blocks of one kind.
void WriteJoined(std::span<const Event> events, BlockKind kind, std::string_view name, bool always,
                 JsonWriter& writer) {
  const bool any = std::any_of(events.begin(), events.end(), [kind](const Event& event) {
    return event.block == kind && event.kind == Event::Kind::kDelta;
  });
  if (!any) {
    if (always) {
      writer.Raw(name, "null");
    }
    return;
  }
  writer.Name(name).out() += '"';
  for (const Event& event : events) {
    if (event.block == kind && event.kind == Event::Kind::kDelta) {
      writer.out() += event.text;
    }
  }
  writer.out() += '"';
}

void WriteCalls(const AnswerHead& head, std::span<const Event> events, JsonWriter& writer) {
  KeptThinking thinking;
  bool any = false;
  for (const Event& event : events) {
    if (event.block == BlockKind::kThinking) {
      thinking.See(head.provider, event);
    }
    if (event.block != BlockKind::kToolCall) {
      continue;
    }
    if (event.kind == Event::Kind::kOpen) {
      if (!any) {
        writer.Array("tool_calls");
      }
      any = true;
      const std::string_view type = event.free_text ? "custom" : "function";
      writer.Object().Text("id", event.id).Text("type", type);
      WriteSignatures(thinking, writer);
      writer.Object(type).Text("name", event.name).Name(event.free_text ? "input" : "arguments").out() += '"';
    } else if (event.kind == Event::Kind::kDelta) {
      writer.out() += event.text;
    } else {
      writer.out() += '"';
      writer.EndObject().EndObject();
    }
  }
  if (any) {
    writer.EndArray();
  }
}

}  // namespace

void ChatAnswerWriter::Start(const AnswerHead& head, const Answer&, std::string& out) {
  front_ = "data: ";
  JsonWriter writer(front_);
  writer.Object();
  WriteChatHead(head, "chat.completion.chunk", writer);
  writer.Array("choices").Object().Number("index", 0).Name("delta");
  out += front_;
  out += R"({"role":"assistant","content":""})";
  out += kChunkEnd;
}

void ChatAnswerWriter::Write(const AnswerHead& head, const Event& event, std::string& out) {
  if (event.block == BlockKind::kToolCall) {
    WriteCall(event, out);
    return;
  }
  const bool thinking = event.block == BlockKind::kThinking;
  if (thinking) {
    thinking_.See(head.provider, event);
  }
  if (event.kind != Event::Kind::kDelta) {
    return;
  }
  out += front_;
  if (event.block == BlockKind::kImage) {
    JsonWriter writer(out);
    WriteImages(head, {&event, 1}, thinking_, writer.Object());
    writer.EndObject();
    out += kChunkEnd;
    return;
  }
  out += thinking                             ? R"({"reasoning_content":")"
         : event.block == BlockKind::kRefusal ? R"({"refusal":")"
                                              : R"({"content":")";
  out += event.text;
  out += "\"}";
  out += kChunkEnd;
}

void ChatAnswerWriter::WriteCall(const Event& event, std::string& out) {
  if (event.kind == Event::Kind::kClose) {
    return;
  }
  if (event.kind == Event::Kind::kOpen) {
    calls_.push_back(event.index);
  }
  const auto call = std::find(calls_.rbegin(), calls_.rend(), event.index);
  out += front_;
  JsonWriter writer(out);
  writer.Object().Array("tool_calls").Object().Number("index", calls_.rend() - call - 1);
  const std::string_view type = event.free_text ? "custom" : "function";
  const std::string_view input = event.free_text ? "input" : "arguments";
  if (event.kind == Event::Kind::kOpen) {
    writer.Text("id", event.id).Text("type", type);
    WriteSignatures(thinking_, writer);
    writer.Object(type).Text("name", event.name).Text(input, "").EndObject();
  } else {
    writer.Object(type).Text(input, event.text).EndObject();
  }
  writer.EndObject().EndArray().EndObject();
  out += kChunkEnd;
}

void ChatAnswerWriter::Finish(const AnswerHead& head, const Answer& answer, std::string& out) {
  if (!answer.citations.empty()) {
    out += front_;
    JsonWriter writer(out);
    writer.Object();
    WriteAnnotations(answer, writer);
    writer.EndObject();
    out += kChunkEnd;
  }
  out += front_;
  out += R"({},"finish_reason":")";
  out += FinishReasonOf(answer.stop);
  out += "\"}]}\n\n";
  if (head.stream_usage && answer.usage.known) {
    out += "data: ";
    JsonWriter writer(out);
    writer.Object();
    WriteChatHead(head, "chat.completion.chunk", writer);
    writer.Raw("choices", "[]");
    WriteChatUsage(answer.usage, writer);
    writer.EndObject();
    out += "\n\n";
  }
  out += "data: [DONE]\n\n";
}

void ChatAnswerWriter::Fail(const AnswerHead&, const Answer& answer, std::string& out) {
  out += "data: ";
  WriteOpenAiError(answer.failure, out);
  out += "\n\n";
}

void ChatAnswerWriter::WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                                  std::string& out) {
  JsonWriter writer(out);
  writer.Object();
  WriteChatHead(head, "chat.completion", writer);
  writer.Array("choices").Object().Number("index", 0).Object("message").Text("role", "assistant");
  WriteJoined(events, BlockKind::kText, "content", true, writer);
  WriteJoined(events, BlockKind::kRefusal, "refusal", true, writer);
  WriteJoined(events, BlockKind::kThinking, "reasoning_content", false, writer);
  WriteCalls(head, events, writer);
  if (std::ranges::find(events, BlockKind::kImage, &Event::block) != events.end()) {
    KeptThinking thinking;
    WriteImages(head, events, thinking, writer);
  }
  if (!answer.citations.empty()) {
    WriteAnnotations(answer, writer);
  }
  writer.EndObject().Raw("logprobs", "null").Text("finish_reason", FinishReasonOf(answer.stop));
  writer.EndObject().EndArray();
  WriteChatUsage(answer.usage, writer);
  writer.EndObject();
}

}  // namespace aurora::dialect
