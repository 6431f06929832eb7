// Streams: every reader with every writer.
#include <array>

#include "dataplane/http/payload/frame.h"
#include "dataplane/http/payload/sse.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

using Data = std::vector<std::string>;

constexpr std::array kAll = {C, R, A, G, B, H};

std::string FrameWith(std::string_view type, std::string_view payload) {
  std::string out;
  const size_t begin = llm::BeginFrame(type, false, out);
  out += payload;
  llm::EndFrame(begin, out);
  return out;
}

// The same answer in each protocol: thinking, text and two calls.
Data SampleStream(Protocol protocol) {
  switch (protocol) {
    case Protocol::kVertex:
      return {};
    case C:
      return {R"({"choices":[{"index":0,"delta":{"role":"assistant","content":""},"finish_reason":null}]})",
              R"({"choices":[{"index":0,"delta":{"reasoning_content":"Hm"},"finish_reason":null}]})",
              R"({"choices":[{"index":0,"delta":{"content":"H\u00e4 \ud83d"},"finish_reason":null}]})",
              R"({"choices":[{"index":0,"delta":{"content":"\ude00!"},"finish_reason":null}]})",
              R"({"choices":[{"index":0,"delta":{"tool_calls":[{"index":0,"id":"c1","type":"function",)"
              R"("function":{"name":"f","arguments":""}}]}}]})",
              R"({"choices":[{"index":0,"delta":{"tool_calls":[{"index":1,"id":"c2","type":"function",)"
              R"("function":{"name":"g","arguments":""}}]}}]})",
              R"({"choices":[{"index":0,"delta":{"tool_calls":[{"index":0,"function":{"arguments":"{\"a\""}}]}}]})",
              R"({"choices":[{"index":0,"delta":{"tool_calls":[{"index":0,"function":{"arguments":":1}"}}]}}]})",
              R"({"choices":[{"index":0,"delta":{},"finish_reason":"tool_calls"}]})",
              R"({"choices":[],"usage":{"prompt_tokens":9,"completion_tokens":5}})",
              "[DONE]"};
    case R:
      return {R"({"type":"response.created","response":{"status":"in_progress"}})",
              R"({"type":"response.output_item.added","output_index":0,"item":{"type":"reasoning","summary":[]}})",
              R"({"type":"response.reasoning_summary_text.delta","output_index":0,"delta":"Hm"})",
              R"({"type":"response.output_item.done","output_index":0,"item":{"type":"reasoning",)"
              R"("summary":[{"type":"summary_text","text":"Hm"}],"encrypted_content":"gAA"}})",
              R"({"type":"response.output_item.added","output_index":1,"item":{"type":"message","content":[]}})",
              R"({"type":"response.output_text.delta","output_index":1,"delta":"H\u00e4 \ud83d\ude00!"})",
              R"({"type":"response.output_item.done","output_index":1,"item":{"type":"message"}})",
              R"({"type":"response.output_item.added","output_index":2,"item":{"type":"function_call",)"
              R"("call_id":"c1","name":"f","arguments":""}})",
              R"({"type":"response.function_call_arguments.delta","output_index":2,"delta":"{\"a\":1}"})",
              R"({"type":"response.output_item.done","output_index":2,"item":{"type":"function_call"}})",
              R"({"type":"response.output_item.done","output_index":3,"item":{"type":"function_call",)"
              R"("call_id":"c2","name":"g","arguments":"{}"}})",
              R"({"type":"response.completed","response":{"status":"completed","usage":{"input_tokens":9,)"
              R"("output_tokens":5}}})"};
    case A:
      return {R"({"type":"message_start","message":{"usage":{"input_tokens":9,"output_tokens":1}}})",
              R"({"type":"content_block_start","index":0,"content_block":{"type":"thinking","thinking":""}})",
              R"({"type":"ping"})",
              R"({"type":"content_block_delta","index":0,"delta":{"type":"thinking_delta","thinking":"Hm"}})",
              R"({"type":"content_block_delta","index":0,"delta":{"type":"signature_delta","signature":"Eq"}})",
              R"({"type":"content_block_delta","index":0,"delta":{"type":"signature_delta","signature":"Qx"}})",
              R"({"type":"content_block_stop","index":0})",
              R"({"type":"content_block_start","index":1,"content_block":{"type":"text","text":""}})",
              R"({"type":"content_block_delta","index":1,"delta":{"type":"text_delta","text":"H\u00e4 \ud83d"}})",
              R"({"type":"content_block_delta","index":1,"delta":{"type":"text_delta","text":"\ude00!"}})",
              R"({"type":"content_block_stop","index":1})",
              R"({"type":"content_block_start","index":2,"content_block":{"type":"tool_use","id":"c1","name":"f",)"
              R"("input":{}}})",
              R"({"type":"content_block_delta","index":2,"delta":{"type":"input_json_delta",)"
              R"("partial_json":"{\"a\":1}"}})",
              R"({"type":"content_block_stop","index":2})",
              R"({"type":"content_block_start","index":3,"content_block":{"type":"tool_use","id":"c2","name":"g",)"
              R"("input":{}}})",
              R"({"type":"content_block_stop","index":3})",
              R"({"type":"message_delta","delta":{"stop_reason":"tool_use"},"usage":{"output_tokens":5}})",
              R"({"type":"message_stop"})"};
    case G:
      return {R"({"candidates":[{"content":{"role":"model","parts":[{"text":"Hm","thought":true}]}}]})",
              R"({"candidates":[{"content":{"role":"model","parts":[{"text":"H\u00e4 \ud83d\ude00!",)"
              R"("thoughtSignature":"Eq"}]}}]})",
              R"({"candidates":[{"content":{"role":"model","parts":[{"functionCall":{"id":"c1","name":"f",)"
              R"("args":{"a":1}}},{"functionCall":{"id":"c2","name":"g"}}]}}]})",
              R"({"candidates":[{"content":{"role":"model","parts":[{"text":""}]},"finishReason":"STOP"}],)"
              R"("usageMetadata":{"promptTokenCount":9,"candidatesTokenCount":5,"totalTokenCount":14}})"};
    case H:
      return {R"({"type":"message-start","id":"1","delta":{"message":{"role":"assistant"}}})",
              R"({"type":"content-start","index":0,"delta":{"message":{"content":{"type":"thinking","thinking":""}}}})",
              R"({"type":"content-delta","index":0,"delta":{"message":{"content":{"thinking":"Hm"}}}})",
              R"({"type":"content-end","index":0})",
              R"({"type":"content-start","index":1,"delta":{"message":{"content":{"type":"text","text":""}}}})",
              R"({"type":"content-delta","index":1,"delta":{"message":{"content":{"text":"H\u00e4 \ud83d"}}}})",
              R"({"type":"content-delta","index":1,"delta":{"message":{"content":{"text":"\ude00!"}}}})",
              R"({"type":"content-end","index":1})",
              R"({"type":"tool-call-start","index":0,"delta":{"message":{"tool_calls":{"id":"c1","type":"function",)"
              R"("function":{"name":"f","arguments":""}}}}})",
              R"({"type":"tool-call-delta","index":0,"delta":{"message":{"tool_calls":{"function":)"
              R"({"arguments":"{\"a\":1}"}}}}})",
              R"({"type":"tool-call-end","index":0})",
              R"({"type":"tool-call-start","index":1,"delta":{"message":{"tool_calls":{"id":"c2","type":"function",)"
              R"("function":{"name":"g","arguments":""}}}}})",
              R"({"type":"tool-call-end","index":1})",
              R"({"type":"message-end","delta":{"finish_reason":"TOOL_CALL","usage":{"tokens":{"input_tokens":9,)"
              R"("output_tokens":5}}}})"};
    case B:
      return {FrameWith("messageStart", R"({"role":"assistant"})"),
              FrameWith("contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"reasoningContent":{"text":"Hm"}}})"),
              FrameWith("contentBlockDelta",
                        R"({"contentBlockIndex":0,"delta":{"reasoningContent":{"signature":"EqQx"}}})"),
              FrameWith("contentBlockStop", R"({"contentBlockIndex":0})"),
              FrameWith("contentBlockDelta", R"({"contentBlockIndex":1,"delta":{"text":"H\u00e4 \ud83d"}})"),
              FrameWith("contentBlockDelta", R"({"contentBlockIndex":1,"delta":{"text":"\ude00!"}})"),
              FrameWith("contentBlockStop", R"({"contentBlockIndex":1})"),
              FrameWith("contentBlockStart",
                        R"({"contentBlockIndex":2,"start":{"toolUse":{"toolUseId":"c1","name":"f"}}})"),
              FrameWith("contentBlockDelta", R"({"contentBlockIndex":2,"delta":{"toolUse":{"input":"{\"a\":1}"}}})"),
              FrameWith("contentBlockStop", R"({"contentBlockIndex":2})"),
              FrameWith("contentBlockStart",
                        R"({"contentBlockIndex":3,"start":{"toolUse":{"toolUseId":"c2","name":"g"}}})"),
              FrameWith("contentBlockStop", R"({"contentBlockIndex":3})"),
              FrameWith("messageStop", R"({"stopReason":"tool_use"})"),
              FrameWith("metadata", R"({"usage":{"inputTokens":9,"outputTokens":5,"totalTokens":14}})")};
  }
  return {};
}

bool IsFrame(std::string_view document) {
  return document.starts_with('\0');
}

// What a client of `protocol` understands of an answer.
std::string Understood(Protocol protocol, const Data& data) {
  Answer answer;
  OpenBlocks open;
  const std::vector<ToolName> tools;
  std::vector<std::string> blocks;
  for (const std::string& document : data) {
    if (document == "[DONE]") {
      continue;
    }
    std::vector<Event> events;
    memory::Arena arena;
    JsonTree tree;
    const llm::Frame frame = IsFrame(document) ? llm::ReadFrame(document) : llm::Frame();
    REQUIRE(tree.Parse(IsFrame(document) ? frame.payload : std::string_view(document)));
    AnswerSink sink(answer, open, tools, events, arena, "x");
    const ResponseFormat& format = InfoOf(protocol).response;
    frame.valid ? format.read_frame(frame, tree.root(), sink) : format.read(tree.root(), sink);
    for (const Event& event : events) {
      if (event.kind == Event::Kind::kOpen) {
        REQUIRE(event.index == blocks.size());
        blocks.push_back(std::to_string(static_cast<int>(event.block)) + " " + std::string(event.id) + " " +
                         std::string(event.name) + " ");
      } else if (event.kind == Event::Kind::kDelta) {
        AppendUnescaped(blocks[event.index], event.text);
      }
    }
  }
  std::string all;
  for (const std::string& block : blocks) {
    all += block + "\n";
  }
  return all + std::to_string(static_cast<int>(answer.stop)) + " " + std::to_string(answer.usage.input) + " " +
         std::to_string(answer.usage.output) + " " + std::to_string(answer.failure.status);
}

// The data of the events in a stream, or its frames.
Data Events(std::string_view stream) {
  Data data;
  while (IsFrame(stream)) {
    data.emplace_back(stream.substr(0, llm::FrameBytes(stream)));
    stream.remove_prefix(data.back().size());
  }
  llm::SseSplitter splitter;
  std::string event;
  while (!stream.empty()) {
    const llm::SseSplitter::Step step = splitter.Next(stream);
    event += stream.substr(0, step.bytes);
    stream.remove_prefix(step.bytes);
    if (step.complete) {
      std::string scratch(event.size() + 64, '\0');
      data.emplace_back(llm::ParseSseEvent(event, scratch.data()).data);
      event.clear();
    }
  }
  CHECK(event.empty());
  return data;
}

TEST_CASE("every client understands the same answer from every provider", "[dialect]") {
  const std::string answer = Understood(A, SampleStream(A));
  for (const Protocol provider : kAll) {
    CHECK(Understood(provider, SampleStream(provider)) == answer);
    for (const Protocol client : kAll) {
      if (client == provider) {
        continue;
      }
      INFO(static_cast<int>(provider) << " to " << static_cast<int>(client));
      Exchange exchange(client, provider, "m", "p");
      exchange.sent.plan.stream_usage = true;
      const std::string stream = exchange.Stream(SampleStream(provider));
      CHECK(Understood(client, Events(stream)) == answer);
      CHECK(exchange.state == AnswerTranslator::State::kComplete);
    }
  }
}

TEST_CASE("a whole answer says the same as its stream, and can be sent as one", "[dialect]") {
  const std::string answer = Understood(A, SampleStream(A));
  for (const Protocol provider : kAll) {
    // A whole answer of each provider, made from its stream by a translation there and back.
    const Protocol other = provider == A ? C : A;
    Exchange maker(provider, other, "m", "p");
    Exchange back(other, provider, "m", "p");
    back.sent.plan.stream_usage = true;
    const Data there = Events(back.Stream(SampleStream(provider)));
    // The events of the other protocol, joined into one whole answer of the provider's.
    Answer state;
    OpenBlocks open;
    const std::vector<ToolName> tools;
    std::vector<Event> events;
    memory::Arena arena;
    std::vector<std::unique_ptr<JsonTree>> trees;
    for (const std::string& document : there) {
      trees.push_back(std::make_unique<JsonTree>());
      if (trees.back()->Parse(document)) {
        AnswerSink sink(state, open, tools, events, arena, "x");
        InfoOf(other == A ? A : C).response.read(trees.back()->root(), sink);
      }
    }
    std::stable_sort(events.begin(), events.end(), [](const Event& a, const Event& b) { return a.index < b.index; });
    AnswerHead head;
    head.model = "m";
    std::string whole;
    WriterSlot(InfoOf(provider).response.create_writer)->WriteWhole(head, state, events, whole);
    CHECK(Understood(provider, {whole}) == answer);
    for (const Protocol client : kAll) {
      if (client == provider) {
        continue;
      }
      INFO(static_cast<int>(provider) << " to " << static_cast<int>(client));
      Exchange exchange(client, provider, "m", "p");
      CHECK(Understood(client, {exchange.Whole(whole)}) == answer);
      exchange.sent.plan.stream = exchange.sent.plan.stream_usage = true;
      CHECK(Understood(client, Events(exchange.Whole(whole))) == answer);
    }
  }
}

TEST_CASE("a stream that breaks off never ends normally", "[dialect]") {
  for (const Protocol provider : kAll) {
    const Data whole = SampleStream(provider);
    // Chat, Converse and Gemini may end after the event that names the reason to stop.
    const size_t last = whole.size() - (provider == C ? 3 : provider == B ? 2 : 1);
    for (size_t cut = 0; cut <= last; ++cut) {
      for (const Protocol client : kAll) {
        if (client == provider) {
          continue;
        }
        INFO(static_cast<int>(provider) << " to " << static_cast<int>(client) << " after " << cut);
        Exchange exchange(client, provider, "m", "p");
        const std::string stream = exchange.Stream(Data(whole.begin(), whole.begin() + static_cast<long>(cut)));
        CHECK(exchange.failure.status == 502);
        if (stream.empty()) {
          CHECK(exchange.state == AnswerTranslator::State::kFailed);
          continue;
        }
        CHECK(exchange.state == AnswerTranslator::State::kComplete);
        CHECK(stream.find("[DONE]") == std::string::npos);
        CHECK(stream.find("message_stop") == std::string::npos);
        CHECK(stream.find("response.completed") == std::string::npos);
        CHECK(stream.find("finishReason") == std::string::npos);
        CHECK(stream.find("messageStop") == std::string::npos);
        CHECK(stream.find(client == B ? ":exception-type" : "error") != std::string::npos);
      }
    }
  }
}

TEST_CASE("a Chat client gets role, id and name of a call once", "[dialect]") {
  Exchange exchange(C, A, "claude-sonnet-4-5", "anthropic");
  exchange.sent.plan.stream_usage = true;
  const std::string front = R"(data: {"id":"chatcmpl-ID","object":"chat.completion.chunk","created":7,"model":"asked",)"
                            R"("choices":[{"index":0,"delta":)";
  const std::string end = R"(,"finish_reason":null}]})"
                          "\n\n";
  CHECK(exchange.Stream(
            {R"({"type":"message_start","message":{"usage":{"input_tokens":9,"output_tokens":1}}})",
             R"({"type":"content_block_start","index":0,"content_block":{"type":"tool_use","id":"t","name":"f"}})",
             R"({"type":"content_block_delta","index":0,"delta":{"type":"input_json_delta","partial_json":"{}"}})",
             R"({"type":"content_block_stop","index":0})",
             R"({"type":"message_delta","delta":{"stop_reason":"tool_use"},"usage":{"output_tokens":5}})",
             R"({"type":"message_stop"})"}) ==
        front + R"({"role":"assistant","content":""})" + end + front +
            R"({"tool_calls":[{"index":0,"id":"t","type":"function","function":{"name":"f","arguments":""}}]})" + end +
            front + R"({"tool_calls":[{"index":0,"function":{"arguments":"{}"}}]})" + end + front +
            R"({},"finish_reason":"tool_calls"}]})"
            "\n\n"
            R"(data: {"id":"chatcmpl-ID","object":"chat.completion.chunk","created":7,"model":"asked","choices":[],)"
            R"("usage":{"prompt_tokens":9,"completion_tokens":5,"total_tokens":14,"prompt_tokens_details":)"
            R"({"cached_tokens":0},"completion_tokens_details":{"reasoning_tokens":0}}})"
            "\n\ndata: [DONE]\n\n");
}

TEST_CASE("a Messages client gets every event with its name, and indexes from 0", "[dialect]") {
  Exchange exchange(A, C, "gpt-5.6", "openai");
  CHECK(exchange.Stream({R"({"choices":[],"prompt_filter_results":[]})",
                         R"({"choices":[{"index":0,"delta":{"role":"assistant","content":"Hi"}}]})",
                         R"({"choices":[{"index":0,"delta":{},"finish_reason":"stop"}],"usage":{"prompt_tokens":9,)"
                         R"("completion_tokens":5}})"}) ==
        "event: message_start\n"
        R"(data: {"type":"message_start","message":{"id":"msg_ID","type":"message","role":"assistant",)"
        R"("model":"asked","content":[],"stop_reason":null,"stop_sequence":null,"usage":{"input_tokens":0,)"
        R"("cache_creation_input_tokens":0,"cache_read_input_tokens":0,"output_tokens":0}}})"
        "\n\nevent: content_block_start\n"
        R"(data: {"type":"content_block_start","index":0,"content_block":{"type":"text","text":""}})"
        "\n\nevent: content_block_delta\n"
        R"(data: {"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"Hi"}})"
        "\n\nevent: content_block_stop\n"
        R"(data: {"type":"content_block_stop","index":0})"
        "\n\nevent: message_delta\n"
        R"(data: {"type":"message_delta","delta":{"stop_reason":"end_turn","stop_sequence":null},"usage":)"
        R"({"input_tokens":9,"cache_creation_input_tokens":0,"cache_read_input_tokens":0,"output_tokens":5}})"
        "\n\nevent: message_stop\n"
        R"(data: {"type":"message_stop"})"
        "\n\n");
}

TEST_CASE("a Responses client finds the whole output in the last event, with the ids of the items", "[dialect]") {
  for (const Protocol provider : {C, A, G, B, H}) {
    INFO(static_cast<int>(provider));
    Exchange exchange(R, provider, "m", "p");
    const Data events = Events(exchange.Stream(SampleStream(provider)));
    std::vector<std::string> items;
    JsonTree tree;
    int64_t sequence = 0;
    for (const std::string& event : events) {
      REQUIRE(tree.Parse(event));
      CHECK(tree.root()["sequence_number"].Int() == sequence++);
      if (tree.root()["type"].text() == "response.output_item.added") {
        items.emplace_back(tree.root()["item"]["id"].text());
      }
    }
    CHECK(tree.root()["type"].text() == "response.completed");
    size_t at = 0;
    for (const Json item : tree.root()["response"]["output"]) {
      CHECK(item["id"].text() == items[at++]);
    }
    CHECK(at == 4);
  }
}

TEST_CASE("an error inside a stream reaches the client as an error", "[dialect]") {
  const std::string error = R"({"type":"error","error":{"type":"overloaded_error","message":"Busy"}})";
  const std::string start = R"({"type":"message_start","message":{"usage":{"input_tokens":9}}})";
  Exchange chat(C, A, "claude-sonnet-4-5", "anthropic");
  CHECK(chat.Stream({start, error})
            .ends_with(
                R"(data: {"error":{"message":"Busy","type":"server_error","param":null,"code":"server_is_overloaded"}})"
                "\n\n"));
  Exchange responses(R, A, "claude-sonnet-4-5", "anthropic");
  const Data events = Events(responses.Stream({start, error}));
  CHECK(events.back().find(R"("type":"response.failed")") != std::string::npos);
  CHECK(events.back().find(R"("error":{"code":"server_is_overloaded","message":"Busy"})") != std::string::npos);
}

}  // namespace
TEST_CASE("events with a known shape are translated like events that are parsed") {
  const std::vector<std::pair<Protocol, std::vector<std::string>>> providers = {
      {C,
       {R"({"choices":[{"delta":{"content":"TEXT"}}],"obfuscation":"a"})",
        R"({"choices":[{"delta":{"content":"TEXT"}}],"obfuscation":"b7"})",
        R"({"choices":[{"delta":{"reasoning_content":"TEXT"}}]})",
        R"({"choices":[{"delta":{"tool_calls":[{"index":0,"id":"a","function":{"name":"f","arguments":"TEXT"}}]}}]})",
        R"({"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":"TEXT"}}]}}]})",
        R"({"choices":[{"delta":{"content":"TEXT","tool_calls":[{"index":1,"function":{"arguments":"x"}}]}}]})",
        R"({"choices":[{"delta":{"tool_calls":[{"index":1,"function":{"name":"g","arguments":"TEXT"}}]}}]})",
        R"({"choices":[{"delta":{"content":"TEXT"},"finish_reason":"stop"}]})"}},
      {A,
       {R"({"type":"content_block_start","index":0,"content_block":{"type":"text","text":"TEXT"}})",
        R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"TEXT"}})",
        R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"TEXT"}  })",
        R"({"type":"content_block_stop","index":0,"text":"TEXT"})"}},
      {G,
       {R"({"candidates":[{"content":{"parts":[{"text":"TEXT"}]}}],"usageMetadata":{"promptTokenCount":3}})",
        R"({"candidates":[{"content":{"parts":[{"text":"TEXT","thought":true}]}}]})",
        R"({"candidates":[{"content":{"parts":[{"text":"TEXT"}]},"finishReason":"STOP"}]})"}}};
  const std::vector<std::string> texts = {"", "a", " word", "\\n\\\"", "\\ud83d", "\\ude00", "\xc3", "\xa9", "é"};
  std::mt19937 random(7);  // NOLINT: the same events each time
  for (int round = 0; round < 1500; ++round) {
    const auto& [provider, forms] = providers[random() % providers.size()];
    std::vector<std::string> same;
    std::vector<std::string> differing;  // a changing number of spaces in front keeps them from having one shape
    for (size_t i = 0, form = 0; i < 24; ++i) {
      form = random() % 4 == 0 ? random() % forms.size() : form;
      std::string data = forms[form];
      same.push_back(data.replace(data.find("TEXT"), 4, texts[random() % texts.size()]));
      differing.push_back(std::string(i, ' ') + data);
    }
    Exchange exchange(provider == A ? C : round % 2 == 0 ? A : R, provider, "m", "p");
    REQUIRE(exchange.Stream(same) == exchange.Stream(differing));
  }
}

}  // namespace aurora::dialect
