// A response is checked in every way that a client can read it.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/engine/text_pass.h"
#include "dataplane/proxy/exchange/gate.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

const std::string kDownload = exchange::Get("/v1/files/f1/content");
const std::string kChatRequest = Post("/v1/chat/completions", R"({"model":"gpt-4o"})");
const std::string kStreamRequest = Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})");

// The whole response that the client gets. A webhook replaces each address by `replacement`.
std::string ResponseTo(const Guardrail& guardrail, const std::string& request, const std::string& response,
                       std::string_view replacement = "[EMAIL]") {
  Rig rig({guardrail});
  std::string question;
  rig.h.on_drain = [&question](const exchange::Outbox& out) {
    if (out.ask != nullptr) {
      question = out.ask->request;
    }
  };
  rig.h.Send(request);
  rig.h.Ready();
  rig.h.Respond(response);
  while (!question.empty()) {
    constexpr std::string_view kAddress = "ann@example.org";
    std::string texts = std::exchange(question, {});
    texts.erase(0, texts.find(R"("texts":)"));
    for (size_t at = 0; (at = texts.find(kAddress)) != std::string::npos;) {
      texts.replace(at, kAddress.size(), replacement);
    }
    rig.h.exchange->Replied(200, R"({"action":"replace",)" + texts, rig.h.out);
    rig.h.Drain();
  }
  return rig.h.client;
}

std::vector<Guardrail> Redactors() {
  Guardrail hook = Rail("hook", Type::kWebhook, false, true);
  auto server = std::make_shared<model::Provider>();
  server->base_path = "/texts";
  hook.server = std::move(server);
  return {Rail("pii", Type::kPiiRedact), hook};
}

std::string AsStream(std::string_view events) {
  return std::string(exchange::kSseHead) + Chunk(events) + "0\r\n\r\n";
}

std::string WithLineEnds(std::string_view text, std::string_view end) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool blank = text[at] == '\n' && at > 0 && text[at - 1] == '\n';
    out += text[at] != '\n' ? text.substr(at, 1) : end.empty() ? (blank ? "" : "\n") : end;
  }
  return out;
}

TEST_CASE("a download that holds events is checked both as events and as a text") {
  for (const Guardrail& guardrail : Redactors()) {
    for (const std::string_view line_end : {"\n", "\r\n", "\r", ""}) {  // the last: no blank lines
      const std::string events = WithLineEnds(ChatEvents({"to ann@exa", "mple.org now"}), line_end);
      CAPTURE(guardrail.name, events);
      const std::string body = BodyOf(ResponseTo(guardrail, kDownload, Reply(200, "By ann@example.org\n\n" + events)));
      CHECK(body.starts_with("By [EMAIL]\n"));
      CHECK(body.rfind("[EMAIL]") > 10);
      CHECK((!Has(body, "ann@") && !Has(body, "mple.org")));
    }
  }
}

TEST_CASE("a download that holds events is not changed if nothing is found") {
  const std::string text = "An example:\n\n" + ChatEvents({"a wo", "rd"}) + "data: {\"and\": ...}\n";
  for (const Guardrail& guardrail : Redactors()) {
    CHECK(BodyOf(ResponseTo(guardrail, kDownload, Reply(200, text))) == text);
  }
}

TEST_CASE("a match inside one event of a download changes nothing else") {
  const std::string text = "Intro\n\n" + Event("", R"({"choices":[{"delta":{"content":"Hello"}}]})") +
                           "Prose\ndata: {\"a\":\ndata: \"TEXT\"}\n  data: {\"url\":\"data:text/csv,a\"}\nEnd";
  const std::string response =
      ResponseTo(Redactors().front(), kDownload, Reply(200, WithText(text, "ann@example.org")));
  CHECK(BodyOf(response) == WithText(text, "[EMAIL]"));
}

TEST_CASE("Google's list of chunks is checked as a stream, also if it is indented") {
  const std::string chunk = "{\n  \"candidates\": [{\n    \"content\": {\"parts\": [{\n  \"text\": \"TEXT\"\n}]}}]\n}";
  const std::string list = "[" + WithText(chunk, "to ann@exa") + "\n,\r\n" + WithText(chunk, "mple.org now ") + "\n]";
  for (const Guardrail& guardrail : Redactors()) {
    const std::string body = BodyOf(ResponseTo(guardrail, kChatRequest, Reply(200, list)));
    dialect::JsonTree json;
    REQUIRE(json.Parse(body));
    std::string text;
    AddText(json.root(), "text", text);
    CHECK(text == "to [EMAIL] now ");
  }
}

// The values of `text` and `content` that the client gets of these events, joined.
std::string TextAfter(const Guardrail& guardrail, const std::vector<std::string>& events) {
  const auto plan = Compiler().Compile({std::make_shared<const Guardrail>(guardrail)}, false);
  std::string stream;
  for (const std::string& data : events) {
    stream += Event("", data);
  }
  Workspace work;
  Report report;
  std::optional<std::string> out;
  if (!CheckWhole(*plan, true, Form::kStream, stream, work, out, report)) {
    return "blocked";
  }
  std::string text;
  const std::string sent = out.value_or(stream);
  for (size_t at = 0; (at = sent.find(R"(":")", at)) != std::string::npos;) {
    const std::string_view before = std::string_view(sent).substr(0, at);
    at += 3;
    text +=
        before.ends_with(R"("text)") || before.ends_with(R"("content)") ? sent.substr(at, sent.find('"', at) - at) : "";
  }
  return text;
}

TEST_CASE("a text stays one text if its events differ in form") {
  const std::vector<std::pair<std::string, std::string>> forms = {
      {R"({"choices":[{"index":0,"delta":{"content":[{"type":"text","text":"TEXT"}]}}]})",
       R"({"choices":[{"index":0,"delta":{"content":"TEXT"}}]})"},
      {R"({"choices":[{"delta":{"content":"TEXT"}}]})", R"({"choices":[{"index":0,"delta":{"content":"TEXT"}}]})"},
      {R"({"candidates":[{"content":{"parts":[{"text":"TEXT","thought":false}]},)"
       R"("finishReason":"FINISH_REASON_UNSPECIFIED"}]})",
       R"({"candidates":[{"index":0,"content":{"parts":[{"text":"TEXT"}]}}]})"},
      {R"({"type":"content_block_start","index":0,"content_block":{"type":"text","text":"TEXT"}})",
       R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"TEXT"}})"}};
  for (const auto& [first, second] : forms) {
    CAPTURE(first);
    const Guardrail pii = Rail("pii", Type::kPiiRedact);
    CHECK(TextAfter(pii, {WithText(first, "to ann@exa"), WithText(second, "mple.org now")}) == "to [EMAIL] now");
    CHECK(TextAfter(pii, {WithText(first, "Hello"), WithText(second, " world, bye")}) == "Hello world, bye");
    CHECK(TextAfter(NoSecrets(), {WithText(first, "secret pl"), WithText(second, "an 7")}) == "blocked");
  }
}

TEST_CASE("an absent output index is that of the first item") {
  CHECK(TextAfter(NoSecrets(), {R"({"type":"response.output_text.delta","output_index":0,"delta":"secret pl"})",
                                R"({"type":"response.output_text.delta","delta":"an 7"})"}) == "blocked");
}

TEST_CASE("a text of Responses stays one text if its id changes or its deltas are objects") {
  const auto blocked = [](const std::vector<std::string>& events) {
    return TextAfter(NoSecrets(), events) == "blocked";
  };
  CHECK(blocked({R"({"type":"response.output_text.delta","item_id":"a","delta":"secret pl"})",
                 R"({"type":"response.output_text.delta","item_id":"b","delta":"an 7"})"}));
  CHECK(blocked({R"({"type":"response.shell_call_output_content.delta","delta":{"stdout":"secret pl"}})",
                 R"({"type":"response.shell_call_output_content.delta","delta":{"stdout":"an 7"}})"}));
  const std::string text = R"({"type":"response.output_text.delta","delta":"secret"})";
  CHECK(!blocked({text, R"({"type":"conversation.item.done"})", text}));
  const std::string added = R"({"type":"response.output_item.added"})";
  CHECK(!blocked({added, text, R"({"type":"response.output_item.done"})", added, text}));
}

TEST_CASE("items of Responses that share an index are told apart by their ids") {
  const auto added = [](std::string_view id) {
    return WithText(R"({"type":"response.output_item.added","item":{"id":"TEXT"}})", id);
  };
  const std::string a = R"({"type":"response.output_text.delta","item_id":"a","delta":"TEXT"})";
  const std::string b = R"({"type":"response.output_text.delta","item_id":"b","delta":"TEXT"})";
  CHECK(TextAfter(NoSecrets(), {added("a"), WithText(a, "secret pl"), added("b"), WithText(b, "an 7")}) != "blocked");
  CHECK(TextAfter(NoSecrets(), {added("a"), WithText(a, "secret pl"), added("b"), WithText(b, "Hi"), added("a"),
                                WithText(a, "an 7")}) == "blocked");
}

TEST_CASE("items of Responses that share an id are told apart by their indexes") {
  std::vector<std::string> events;
  for (const std::string_view index : {"0", "1"}) {
    for (const std::string data :
         {R"({"type":"response.output_item.added","output_index":TEXT,"item":{"id":"a"}})",
          R"({"type":"response.output_text.delta","output_index":TEXT,"item_id":"a","delta":"Hi"})",
          R"({"type":"response.output_item.done","output_index":TEXT,"item":{"id":"a"}})"}) {
      events.push_back(WithText(data, index));
    }
  }
  CHECK(TextAfter(NoSecrets(), events) != "blocked");
}

TEST_CASE("the event for the rest of a text names the model, whatever its name") {
  const std::string event = Event("", R"({"model":"@cf/a b","choices":[{"delta":{"content":"Hi"}}]})");
  const std::string response = ResponseTo(Redactors().front(), kStreamRequest, AsStream(event + "data: [DONE]\n\n"));
  CHECK(Has(response, event));
}

TEST_CASE("the event for the rest of a text repeats no text of an earlier event") {
  const std::string event =
      Event("", R"({"type":"response.output_text.delta","item_id":"ann@example.org","delta":"Hi"})");
  const std::string done = Event("", R"({"type":"response.output_text.done"})");
  const std::string response = ResponseTo(Redactors().front(), kStreamRequest, AsStream(event + done));
  CHECK((Has(response, R"("delta":"Hi")") && !Has(response, "ann@")));
}

TEST_CASE("the event for the rest of a text repeats nothing that a guardrail has changed") {
  for (const std::string data :
       {R"({"choices":[{"type":"TEXT","delta":{"content":"Hi"}}]})", R"({"choices":[{"delta":{"TEXT":"Hi"}}]})",
        R"({"choices":[{"delta":{"thought":"TEXT","content":"Hi"}}]})",
        R"({"type":"response.output_text.delta","sequence_number":"TEXT","delta":"Hi"})"}) {
    CAPTURE(data);
    const std::string events = Event("", WithText(data, "123-45-6789")) + "data: [DONE]\n\n";
    CHECK(!Has(ResponseTo(Redactors().front(), kStreamRequest, AsStream(events)), "123-45-6789"));
  }
}

TEST_CASE("code in a stream of Google's ends the text before it") {
  const std::string chunk = R"({"candidates":[{"content":{"parts":[TEXT]}}]})";
  const std::string card = R"({"text":"card 4111111111111111"})";
  const std::string code = R"({"executableCode":{"text":"|"}})";
  const std::string next = R"({"text":"2 more"})";
  const std::vector<std::vector<std::string>> cuts = {
      {card, code, next}, {card + "," + code, next}, {card, code + "," + next}, {card + "," + code + "," + next}};
  for (std::vector<std::string> events : cuts) {
    for (std::string& parts : events) {
      parts = WithText(chunk, parts);
    }
    CAPTURE(events);
    CHECK(TextAfter(Rail("pii", Type::kPiiRedact), events) == "card [CREDIT_CARD]|2 more");
  }
}

TEST_CASE("the output of a command ends with its item") {
  CHECK(TextAfter(Rail("pii", Type::kPiiRedact),
                  {R"({"type":"response.shell_call_output_content.delta","delta":{"text":"one"}})",
                   R"({"type":"response.output_item.done","text":"|"})"}) == "one|");
}

// What the client gets of these events under pii_redact.
std::string StreamAfter(const std::vector<std::string>& events) {
  std::string stream;
  for (const std::string& data : events) {
    stream += Event("", data);
  }
  return ResponseTo(Redactors().front(), kStreamRequest, AsStream(stream + "data: [DONE]\n\n"));
}

TEST_CASE("no form of a stream lets a match pass, wherever it is cut") {
  const std::string secret = "secret plan 7";
  const std::string call = R"({"choices":[{"delta":{"tool_calls":[{"function":{"arguments":""}}]}}]})";
  for (const std::string form :
       {R"({"id":"m","object":"thread.message.delta","delta":{"content":[{"type":"text","text":{"value":"TEXT"}}]}})",
        R"({"id":"s","object":"thread.run.step.delta","delta":{"tool_calls":[{"function":{"arguments":"TEXT"}}]}})",
        R"({"candidates":[{"content":{"parts":[{"functionCall":{"partialArgs":[{"stringValue":"TEXT"}]}}]}}]})",
        R"({"choices":[{"delta":{"content":"TEXT"}}]})", R"({"token":{"text":"TEXT"}})",
        R"({"type":"completion","completion":"TEXT"})"}) {
    for (size_t cut = 1; cut + 1 < secret.size(); ++cut) {
      CAPTURE(form, cut);
      CHECK(TextAfter(NoSecrets(), {WithText(form, secret.substr(0, cut)), call, WithText(form, secret.substr(cut, 1)),
                                    WithText(form, secret.substr(cut + 1))}) == "blocked");
    }
  }
  CHECK(TextAfter(NoSecrets(), {R"({"token":{"text":"secret "}})", R"({"token":{"text":"door"}})"}) == "secret door");
}

TEST_CASE("a stream that begins in the middle of a response cannot be checked") {
  CHECK(TextAfter(NoSecrets(), {R"({"type":"response.output_text.delta","sequence_number":9,"delta":"an 7"})"}) ==
        "blocked");
}

TEST_CASE("what spells a text again does not pass beside its redaction") {
  const std::string streamed =
      StreamAfter({R"({"choices":[{"delta":{"content":"ann@exa"},"message":{"content":"ann@exa"},"token_ids":[777]}]})",
                   R"({"choices":[{"delta":{"content":"mple.org"}}]})"});
  CHECK((Has(streamed, "[EMAIL]") && !Has(streamed, "ann@") && !Has(streamed, "[777]")));
  const std::string body = R"({"text":"ann@example.org","words":[{"word":"ann","start":0}],"token_ids":[777]})";
  CHECK(BodyOf(ResponseTo(Redactors().front(), kChatRequest, Reply(200, body))) ==
        R"({"text":"[EMAIL]","words":[],"token_ids":[]})");
}

TEST_CASE("a member of any name that repeats a delta or the text so far is emptied") {
  const std::string sent = StreamAfter(
      {R"({"choices":[{"delta":{"content":"Ask ","token_id":777}}],"all":"Ask ","provider":"Any"})",
       R"({"choices":[{"delta":{"content":"ann@exa"}}],"token":{"id":777,"text":"ann@exa"},"all":"Ask ann@exa"})",
       R"({"choices":[{"delta":{"content":"mple.org"},"finish_reason":"stop"}],"token":{"text":"mple.org"},)"
       R"("all":"Ask ann@example.org"})"});
  CAPTURE(sent);
  CHECK((!Has(sent, "ann@") && !Has(sent, "mple.org") && !Has(sent, ":777")));
  CHECK((Has(sent, R"("provider":"Any")") && Has(sent, R"("all":"Ask [EMAIL]")")));
  const std::string body = R"({"generated_text":"ann@example.org","details":{"tokens":[{"text":"ann@exa"}]}})";
  CHECK(BodyOf(ResponseTo(Redactors().front(), kChatRequest, Reply(200, body))) ==
        R"({"generated_text":"[EMAIL]","details":{"tokens":[]}})");
}

TEST_CASE("a member that equals a delta by coincidence stays") {
  const std::string azure =
      StreamAfter({R"({"choices":[{"delta":{"content":"thread-"},"filter":{"severity":"safe"}}]})",
                   R"({"choices":[{"delta":{"content":"safe"},"filter":{"severity":"safe"}}]})"});
  CHECK((Has(azure, R"("severity":"safe")") && !Has(azure, R"("severity":"")")));
  CHECK(Has(
      StreamAfter({R"({"choices":[{"delta":{"content":"Hello. "}}]})",
                   R"({"choices":[{"delta":{"content":"Spain won."},"finish_reason":"stop"}],"cited":"Spain won."})"}),
      R"("cited":"Spain won.")"));
}

TEST_CASE("a match that begins in the event that opens an item is found") {
  const std::string typed = R"({"type":"response.output_text.delta","item_id":"i","delta":"TEXT"})";
  const std::string block = R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"TEXT"}})";
  const std::vector<std::pair<std::string, std::string>> streams = {
      {R"({"type":"response.content_part.added","item_id":"i","part":{"text":"secret pl"}})", typed},
      {R"({"type":"response.output_item.added","item":{"id":"i","content":[{"text":"secret pl"}]}})", typed},
      {R"({"type":"response.created","response":{"output":[{"content":[{"text":"secret pl"}]}]}})", typed},
      {R"({"type":"message_start","message":{"content":[{"type":"text","text":"secret pl"}]}})", block},
      {R"({"type":"content_block_start","index":0,"content_block":{"text":"secret pl","citations":[{"a":1}]}})", block},
      {R"({"id":"m","object":"thread.message","status":"in_progress","content":[{"text":{"value":"secret pl"}}]})",
       R"({"id":"m","object":"thread.message.delta","delta":{"content":[{"text":{"value":"TEXT"}}]}})"}};
  for (const auto& stream : streams) {
    const auto delta = [&stream](const char* text) {
      return std::string(stream.second).replace(stream.second.find("TEXT"), 4, text);
    };
    CAPTURE(stream.first);
    CHECK(TextAfter(NoSecrets(), {stream.first, delta("a"), delta("n"), delta(" 7")}) == "blocked");
    CHECK(TextAfter(NoSecrets(), {stream.first, delta("ace")}) != "blocked");
  }
}

TEST_CASE("the quotes of citations do not spell a redacted text") {
  const auto body = [](const std::string& text, const std::string& first, const std::string& second) {
    return R"({"citations":[{"text":")" + first + R"("},{"text":")" + second + R"("}],"text":")" + text + "\"}";
  };
  const auto checked = [](const std::string& json) {
    return BodyOf(ResponseTo(Redactors().front(), kChatRequest, Reply(200, json)));
  };
  CHECK(checked(body("ann@example.org", "ann@exa", "mple.org")) == body("[EMAIL]", "", ""));
  CHECK(checked(body("one two", "one", "two")) == body("one two", "one", "two"));
  Guardrail restores = Rail("pii", Type::kPiiRedact, true, false);
  restores.restore = true;
  const std::string asked = Post("/v1/chat/completions", R"({"model":"gpt-4o","messages":["a@b.org"]})");
  CHECK(BodyOf(ResponseTo(restores, asked, Reply(200, body("[EMAIL_1] two", "[EMAIL_1]", "two")))) ==
        body("a@b.org two", "a@b.org", "two"));
  for (const std::string end : {"", " is it. "}) {
    CHECK(!Has(StreamAfter({R"({"choices":[{"delta":{"content":"ann@example.org)" + end + "\"}}]}",
                            R"({"choices":[],"segment":{"text":"ann@exa"}})",
                            R"({"choices":[],"segment":{"text":"mple.org"}})"}),
               "mple.org"));
  }
}

TEST_CASE("other events between the pieces of an unknown protocol hide no match") {
  const std::string first = R"({"index":0,"text":"secret pl"})";
  const std::string second = R"({"index":0,"text":"an 7"})";
  CHECK(TextAfter(NoSecrets(), {first, R"({"index":1,"text":"other"})", second}) == "blocked");
  CHECK(TextAfter(NoSecrets(), {first, R"({"event":"ping"})", R"({"index":1,"text":"an 7"})"}) == "blocked");
  CHECK(TextAfter(NoSecrets(), {R"({"choices":[{"message":{"content":"secret pl"}}]})",
                                R"({"choices":[{"message":{"content":"an 7"},"finish_reason":"stop"}]})"}) ==
        "blocked");
}

TEST_CASE("citations, channels and generated images pass unchanged") {
  const std::string data =
      R"({"choices":[{"delta":{"channel":"final","annotations":[{"title":"Paris"},{"title":"Rome"}]}}]})";
  CHECK(Has(StreamAfter({data}), data));
  const std::string body = R"({"output":[{"type":"image_generation_call","result":"iVBO/4111111111111111/A"}]})";
  CHECK(BodyOf(ResponseTo(Redactors().front(), kChatRequest, Reply(200, body))) == body);
}

TEST_CASE("the last word of reasoning precedes the text, and that of the text precedes a call") {
  const std::string sent =
      StreamAfter({R"({"choices":[{"delta":{"reasoning":"I ponder"}}]})",
                   R"({"choices":[{"delta":{"reasoning":"","content":"Let me check"}}]})",
                   R"({"choices":[{"delta":{"tool_calls":[{"function":{"name":"look","arguments":""}}]}}]})"});
  CHECK(sent.find("ponder") < sent.find("Let me"));
  CHECK(sent.find("check") < sent.find("look"));
}

TEST_CASE("a node that has lost its lease hands over the request as the client sent it") {
  struct Closed final : exchange::Gate {
    exchange::GateLook Look() const override { return {}; }
  } gate;
  Rig rig({Rail("pii", Type::kPiiRedact)});
  rig.h.context.gate = &gate;
  const std::string body = R"({"model":"gpt-4o","messages":[{"role":"user","content":"ann@example.org"}]})";
  rig.h.Send(Post("/v1/chat/completions", body));
  rig.h.Ready();
  CHECK(rig.h.exchange->held_body() == body);
}

TEST_CASE("the commands of one shell call are separate texts") {
  const auto command = [](std::string_view kind, int index, std::string_view more) {
    return Event("", R"({"type":"response.shell_call_command.)" + std::string(kind) + R"(","command_index":)" +
                         std::to_string(index) + std::string(more) + "}");
  };
  const std::string events = command("delta", 0, R"(,"delta":"ls")") + command("delta", 1, R"(,"delta":"pw")") +
                             command("done", 0, "") + command("delta", 1, R"(,"delta":"d")") + command("done", 1, "");
  const std::string response = ResponseTo(Redactors().front(), kStreamRequest, AsStream(events));
  CHECK(Has(response, command("delta", 0, R"(,"delta":"ls")")));
  CHECK(Has(response, command("delta", 1, R"(,"delta":"pwd")")));
}

TEST_CASE("a member of another protocol does not make a part a whole text") {
  for (const std::string delta :
       {R"({"type":"response.output_text.delta","choices":[],"delta":"TEXT"})",
        R"({"type":"content_block_delta","delta":{"type":"text_delta","citation":{},"text":"TEXT"}})"}) {
    CHECK(TextAfter(NoSecrets(), {WithText(delta, "secret pl"), WithText(delta, "an 7")}) == "blocked");
  }
}

TEST_CASE("no event splits a text unnoticed") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  for (const std::string delta :
       {R"({"choices":[{"delta":{"content":"TEXT"}}]})", R"({"candidates":[{"content":{"parts":[{"text":"TEXT"}]}}]})",
        R"({"type":"response.output_text.delta","item_id":"a","delta":"TEXT"})",
        R"({"type":"content_block_delta","index":1,"delta":{"type":"text_delta","text":"TEXT"}})"}) {
    for (const std::string between :
         {R"({"type":"response.output_item.done","item":{"id":"b"}})", R"({"type":"content_block_stop","index":0})",
          R"({"type":"content-end","index":0})", R"({"type":"message_stop"})", R"({"type":"error"})", "[DONE]"}) {
      CAPTURE(delta, between);
      CHECK(TextAfter(NoSecrets(), {WithText(delta, "secret pl"), between, WithText(delta, "an 7")}) == "blocked");
    }
    const std::string usage = R"({"type":"message_delta","delta":{"stop_reason":null}})";
    CHECK(TextAfter(pii, {WithText(delta, "Hello "), usage, WithText(delta, "world")}) != "blocked");
  }
}

TEST_CASE("the rest of a text that began in Anthropic's start event comes as a delta") {
  const std::string start = R"({"type":"content_block_start","index":0,"content_block":{"type":"text","text":"Hi"}})";
  const std::string events =
      Event("content_block_start", start) + Event("", R"({"type":"content_block_stop","index":0})");
  CHECK(Has(ResponseTo(Redactors().front(), kStreamRequest, AsStream(events)),
            Event("content_block_delta",
                  R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"Hi"}})")));
}

TEST_CASE("a text that continues after its finish reason cannot be checked, but an empty part may follow") {
  const auto chunk = [](std::string_view text) {
    return WithText(R"({"choices":[{"delta":{"content":"TEXT"},"finish_reason":"stop"}]})", text);
  };
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  CHECK(TextAfter(pii, {chunk("to ann@exa"), chunk("mple.org")}) == "blocked");
  CHECK(TextAfter(pii, {R"({"choices":[{"delta":{"content":"to ann@exa"}}]})",
                        R"({"choices":[{"delta":{},"finish_reason":"stop"}]})", chunk("mple.org")}) == "blocked");
  CHECK(TextAfter(pii, {chunk("to ann@example.org"), chunk("")}) == "to [EMAIL]");
  CHECK(TextAfter(pii, {chunk(""), chunk("Hello")}) == "Hello");
  const std::string open = R"({"choices":[{"delta":{"content":"TEXT"}}]})";
  for (const std::string end : {"[DONE]", R"({"error":{"code":1}})"}) {
    CHECK(TextAfter(pii, {WithText(open, "to ann@exa"), end, WithText(open, ""), WithText(open, "mple.org")}) ==
          "blocked");
  }
}

TEST_CASE("a text ends with its last part in the event that has the finish reason") {
  const std::string data =
      R"({"candidates":[{"content":{"parts":[{"text":"to ann@exa"},{"text":"mple.org"}]},"finishReason":"STOP"}]})";
  CHECK(TextAfter(Rail("pii", Type::kPiiRedact), {data}) == "to [EMAIL]");
}

TEST_CASE("whole tool calls without an index are separate texts") {
  const std::string call =
      R"({"choices":[{"delta":{"tool_calls":[{"id":"c","function":{"arguments":"{\"to\":\"TEXT\"}"}}]}}]})";
  const std::string events = Event("", WithText(call, "ann@example.org")) + Event("", WithText(call, "nobody"));
  for (const Guardrail& guardrail : Redactors()) {
    const std::string response = ResponseTo(guardrail, kStreamRequest, AsStream(events + ChatEvents({"Hi"})));
    CHECK((Has(response, WithText(call, "[EMAIL]")) && Has(response, WithText(call, "nobody"))));
  }
}

TEST_CASE("a fragment of arguments that is JSON by itself still continues its text") {
  const auto chunk = [](std::string_view text, std::string_view id) {
    return WithText(R"({"id":")" + std::string(id) +
                        R"(","choices":[{"delta":{"tool_calls":[{"id":"c","function":{"arguments":"TEXT"}}]}}]})",
                    text);
  };
  const std::string events = Event("", chunk("[interface", "a")) + Event("", chunk("{}", "b"));
  const std::string response = ResponseTo(Redactors().front(), kStreamRequest, AsStream(events + ChatEvents({"Hi"})));
  CHECK(Has(response, "interface{}"));
}

TEST_CASE("no string of an event passes because it stands where the protocol has none") {
  for (const std::string data :
       {R"({"choices":["TEXT"]})", R"({"choices":[{"finish_reason":"TEXT"}]})", R"({"candidates":["TEXT"]})",
        R"({"candidates":[{"content":"TEXT"}]})", R"({"candidates":[{"content":{"parts":"TEXT"}}]})",
        R"({"candidates":[{"finishReason":"TEXT"}]})", R"({"choices":[],"choices":[{"text":"TEXT"}]})",
        R"({"response":"","thinking":"TEXT"})", R"({"choices":[{"TEXT":1}]})",
        R"({"candidates":[{"content":{"metadata":"TEXT"}}]})"}) {
    CAPTURE(data);
    CHECK(TextAfter(NoSecrets(), {WithText(data, "secret plan 7")}) == "blocked");
  }
}

TEST_CASE("a length limit applies to the whole texts of an event") {
  Guardrail limit = Rail("short", Type::kLengthLimit);
  limit.characters_max = 100;
  const std::string call =
      R"({"candidates":[{"content":{"parts":[{"functionCall":{"name":"f","args":{"a":"TEXT"}}}]}}]})";
  CHECK(TextAfter(limit, {WithText(call, std::string(90, 'a'))}).empty());
  CHECK(TextAfter(limit, {WithText(call, std::string(101, 'a'))}) == "blocked");
  CHECK(TextAfter(limit, {WithText(R"({"choices":[],"error":{"message":"TEXT"}})", std::string(101, 'a'))}).empty());
  CHECK(TextAfter(limit, {WithText(R"({"output":"TEXT","error":{}})", std::string(101, 'a'))}) == "blocked");
}

TEST_CASE("an event whose own members would be repeated at great length cannot be checked") {
  const std::string data = R"({"id":"TEXT","choices":[{"delta":{"content":"Hi"}}]})";
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  CHECK(TextAfter(pii, {WithText(data, std::string(1000, 'a'))}) == "Hi");
  CHECK(TextAfter(pii, {WithText(data, std::string(9000, 'a'))}) == "blocked");
}

TEST_CASE("judges do not get the ids of events") {
  Workspace work;
  bool all = false;
  const Plan plan;
  Report report;
  std::vector<std::string> texts;
  TextPass pass(plan, true, Form::kStream, work, report);
  CHECK(pass.Collect("id: 6f1c-77\n" + ChatEvents({"Hi"}), 100, texts, all));
  CHECK(texts == std::vector<std::string>{"Hi"});
}

TEST_CASE("a pattern that spans two events of a download blocks it") {
  const std::string text = "Log\n\n" + ChatEvents({"secret pl", "an 7"});
  CHECK(Has(ResponseTo(NoSecrets(), kDownload, Reply(200, text)), "guardrail_violation"));
}

TEST_CASE("a text that is replaced by nothing is not sent") {
  const std::string response = ResponseTo(Redactors().back(), kDownload, Reply(200, "ann@example.org"), "");
  CHECK(response.starts_with("HTTP/1.1 200"));
  CHECK(BodyOf(response).empty());
}

TEST_CASE("a comment, an id or a name in a stream is removed if a guardrail would change it, and otherwise passes") {
  for (const Guardrail& guardrail : Redactors()) {
    for (const std::string field : {": ", "id: ", "retry:", "event: "}) {
      CAPTURE(guardrail.name, field);
      const std::string events = field + "ann@example.org\n" + field + "harmless\n" + ChatEvents({"Hello "});
      const std::string response = ResponseTo(guardrail, kStreamRequest, AsStream(events));
      CHECK(!Has(response, "ann@"));
      CHECK((Has(response, field + "harmless\n") && Has(response, "Hello") && Has(response, "[DONE]")));
    }
  }
  const std::string response =
      ResponseTo(NoSecrets(), kStreamRequest, AsStream(": secret plan 7\n\n" + ChatEvents({"Hello "})));
  CHECK((!Has(response, "plan 7") && Has(response, "[DONE]")));
}

TEST_CASE("the members beside the text of an event are checked in every protocol") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  for (const std::string_view members :
       {R"("choices":[{"index":0,"delta":{"content":"a "}}])",
        R"("candidates":[{"content":{"parts":[{"text":"a "}]}}])",
        R"("type":"content_block_start","index":0,"content_block":{"type":"text","text":""})",
        R"("type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"a "})",
        R"("type":"content_block_stop","index":0)", R"("type":"message_delta","delta":{"stop_reason":"end_turn"})",
        R"("type":"message_stop")", R"("type":"response.output_text.delta","output_index":0,"delta":"a ")",
        R"("type":"response.completed","response":{"output":[]})",
        R"("type":"content-delta","index":0,"delta":{"message":{"content":{"text":"a "}}})"}) {
    CAPTURE(members);
    const std::string event = Event("", "{" + std::string(members) + R"(,"snapshot":"ann@example.org"})");
    CHECK(Has(ResponseTo(pii, kStreamRequest, AsStream(event)), R"("snapshot":"[EMAIL]")"));
  }
}

TEST_CASE("an error is checked unless it has only the members of an error") {
  for (const Guardrail& guardrail : Redactors()) {
    for (const std::string body :
         {R"({"error":{"message":"No.","metadata":{"raw":"TEXT"}}})", R"({"generated_text":"TEXT"})",
          R"([{"response":"TEXT"}])", R"({"error":"No.","metadata":{"raw":"TEXT"}})",
          R"({"error":"No.","partial":"TEXT)"}) {
      CAPTURE(guardrail.name, body);
      const std::string response = ResponseTo(guardrail, kChatRequest, Reply(422, WithText(body, "ann@example.org")));
      CHECK(response.starts_with("HTTP/1.1 422"));
      CHECK(BodyOf(response) == WithText(body, "[EMAIL]"));
    }
    for (const std::string body :
         {R"({"error":{"message":"Ask ann@example.org","type":"a","param":null,"code":1}})",
          R"({"error":{"message":"Ask ann@example.org","metadata":{"provider_name":null},"n":1},"user_id":"u"})",
          "<html><style>p{}</style>Ask ann@example.org</html>"}) {
      CHECK(BodyOf(ResponseTo(guardrail, kChatRequest, Reply(422, body))) == body);
    }
  }
}

TEST_CASE("an error whose text is blocked keeps its status") {
  for (const int status : {404, 422}) {
    const std::string response = ResponseTo(NoSecrets(), kChatRequest, Reply(status, R"({"output":"secret plan 7"})"));
    CAPTURE(response);
    CHECK(response.starts_with("HTTP/1.1 " + std::to_string(status)));
    CHECK((Has(response, "guardrail_violation") && !Has(response, "plan 7")));
  }
}

}  // namespace
}  // namespace aurora::guard
