// Guardrails on whole requests: what a provider and a client get, in every protocol and however a stream is cut.
#include <string>
#include <utility>
#include <vector>

#include "dataplane/http/payload/frame.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {

TEST_CASE("a blocked request reaches no provider, and the error names the guardrail but never the text") {
  for (const auto& [path, body] : std::vector<std::pair<std::string, std::string>>{
           {"/v1/chat/completions",
            R"({"model":"gpt-4o","messages":[{"role":"user","content":"the s\u0065cret plan 7"}]})"},
           {"/v1/messages",
            R"({"model":"claude","messages":[{"role":"user","content":[{"type":"text","text":"secret plan 7"}]}]})"},
           {"/v1/responses", R"({"model":"gpt-4o","input":"secret plan 7"})"},
           {"/v1/embeddings", R"({"model":"gpt-4o","input":["a","secret plan 7"]})"},
           {"/v1beta/models/gemini:generateContent", R"({"contents":[{"parts":[{"text":"secret plan 7"}]}]})"},
           {"/p/openai/v1/anything", R"({"deep":{"text":["secret plan 7"]}})"}}) {
    INFO(path);
    Rig rig({NoSecrets()});
    CHECK(rig.Sent(path, body) == "");
    CHECK(Has(rig.h.client, "HTTP/1.1 400 "));
    CHECK(Has(rig.h.client, "Guardrail 'no-secrets' blocked this request."));
    CHECK_FALSE(Has(rig.h.client, "plan 7"));
    CHECK(rig.record().guarded == Guarded::kBlocked);
    CHECK(rig.record().guardrail == "no-secrets");
  }
  Rig rig({NoSecrets()});
  rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"secret plan 7"}]})");
  CHECK(Has(rig.h.client, R"("code":"guardrail_violation")"));
}

TEST_CASE("a request is redacted in place, and everything else stays as it came") {
  Rig rig({Rail("pii", Type::kPiiRedact)});
  CHECK(rig.Sent("/v1/chat/completions", R"({ "model":"gpt-4o", "messages":[{"role":"user",)"
                                         R"("content":"I\u0027m a@b.org, 4111 1111 1111 1111"}],"stop":"a@b.org" })") ==
        R"({ "model":"gpt-4o", "messages":[{"role":"user","content":"I\u0027m [EMAIL], [CREDIT_CARD]"}],)"
        R"("stop":"a@b.org" })");
  rig.h.Respond(Reply(200, R"({"choices":[{"message":{"content":"write to c@d.org"},"logprobs":{"content":[]}}]})"));
  CHECK(BodyOf(rig.h.client) == R"({"choices":[{"message":{"content":"write to [EMAIL]"},"logprobs":null}]})");
  CHECK(rig.record().guarded == Guarded::kRedacted);
}

TEST_CASE("a request without a find goes on byte for byte, and counts as passed") {
  Rig rig({Rail("pii", Type::kPiiRedact), NoSecrets()});
  const std::string body = R"({"model":"gpt-4o","messages":[{"role":"user","content":"h\u0065llo"}]})";
  CHECK(rig.Sent("/v1/chat/completions", body) == body);
  rig.h.Respond(Reply(200, R"({"choices":[{"message":{"content":"hi"}}]})"));
  CHECK(rig.record().guarded == Guarded::kPassed);
}

TEST_CASE("in every protocol whole requests and answers are blocked, redacted, or go on byte for byte") {
  for (const Client& client : Clients()) {
    INFO(client.name);
    const std::string plain = WithText(client.asks, "h\\u0065llo");
    Rig refused({NoSecrets()});
    CHECK(refused.Sent(client.whole_path, WithText(client.asks, "well, secret plan 9")) == "");
    CHECK(Has(refused.h.client, "Guardrail 'no-secrets' blocked this request."));

    Rig blocked({NoSecrets()});
    CHECK(blocked.Sent(client.whole_path, plain) == plain);
    blocked.h.Respond(Reply(200, WithText(client.answers, "well, secret plan 9")));
    CHECK(Has(blocked.h.client, "HTTP/1.1 400 "));
    CHECK(Has(blocked.h.client, "Guardrail 'no-secrets' blocked this response."));
    CHECK_FALSE(Has(blocked.h.client, "well"));

    Rig redacted({NoSecrets(), Rail("pii", Type::kPiiRedact)});
    CHECK(redacted.Sent(client.whole_path, WithText(client.asks, "I am a@b.org")) ==
          WithText(client.asks, "I am [EMAIL]"));
    redacted.h.Respond(Reply(200, WithText(client.answers, "Hello a@b.org")));
    CHECK(BodyOf(redacted.h.client) == WithText(client.answers, "Hello [EMAIL]"));
    CHECK(redacted.record().guarded == Guarded::kRedacted);
  }
}

TEST_CASE("in every protocol a pattern is caught wherever it is cut, and its client gets nothing of it") {
  const std::string text = "It is the secret plan 42, they say.";
  const size_t match = text.find("secret");
  for (const Client& protocol : Clients()) {
    for (size_t cut = 0; cut <= text.size(); ++cut) {
      INFO(protocol.name << " cut at " << cut);
      const Got got = Stream(protocol, {NoSecrets()}, {protocol.events({text.substr(0, cut), text.substr(cut)})});
      CHECK(got.guarded == Guarded::kBlocked);
      CHECK(Has(got.body, "Guardrail 'no-secrets' blocked this response."));
      CHECK_FALSE(Has(got.body, "ecret plan 4"));
      const std::string read = TextOf(protocol, got.body);
      CHECK(read.size() <= match);
      CHECK(text.starts_with(read));
    }
  }
}

TEST_CASE("in every protocol the events may be cut at every byte", "[long]") {
  for (const Client& protocol : Clients()) {
    const std::string blocked = protocol.events({"It is the sec", "ret pl", "an 4", "2"});
    const std::string redacted = protocol.events({"Ask ann", "@exam", "ple.org", " or not"});
    const std::string whole = Stream(protocol, {Rail("pii", Type::kPiiRedact)}, {redacted}).body;
    CHECK(TextOf(protocol, whole) == "Ask [EMAIL] or not");
    CHECK_FALSE(Has(whole, "ann"));
    for (size_t cut = 1; cut < blocked.size(); ++cut) {
      const Got got = Stream(protocol, {NoSecrets()}, {blocked.substr(0, cut), blocked.substr(cut)});
      if (got.guarded != Guarded::kBlocked || Has(got.body, "sec\"")) {
        INFO(protocol.name << " cut at " << cut << ": " << got.body);
        REQUIRE(false);
      }
    }
    for (size_t cut = 1; cut < redacted.size(); ++cut) {
      const Got got =
          Stream(protocol, {Rail("pii", Type::kPiiRedact)}, {redacted.substr(0, cut), redacted.substr(cut)});
      if (got.body != whole) {
        INFO(protocol.name << " cut at " << cut);
        REQUIRE(got.body == whole);
      }
    }
  }
}

TEST_CASE("what is kept back goes out before the event that ends its text") {
  for (const Client& protocol : Clients()) {
    INFO(protocol.name);
    const Got got =
        Stream(protocol, {NoSecrets(), Rail("pii", Type::kPiiRedact)}, {protocol.events({"an open sec", "ret"})});
    CHECK(TextOf(protocol, got.body) == "an open secret");
    CHECK(got.guarded == Guarded::kPassed);
  }
  const Got chat = Stream(Clients()[0], {NoSecrets()}, {ChatEvents({"a sec"})});
  CHECK(Has(
      chat.body,
      R"(data: {"id":"c1","object":"chat.completion.chunk","created":1,"model":"gpt-4o","choices":[{"index":0,)"
      R"("logprobs":null,"finish_reason":null,"delta":{"content":"sec"}}]})"
      "\n\ndata: "
      "{\"id\":\"c1\",\"object\":\"chat.completion.chunk\",\"created\":1,\"model\":\"gpt-4o\",\"choices\":[{\"index\":"
      "0,\"delta\":{},"));
  const Got messages = Stream(Clients()[1], {NoSecrets()}, {MessagesEvents({"a sec"})});
  CHECK(Has(messages.body,
            "event: content_block_delta\n"
            R"(data: {"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"sec"}})"
            "\n\nevent: content_block_stop\n"));
}

TEST_CASE("the arguments of a tool call are checked while they stream") {
  const auto chunk = [](const std::string& call) {
    return Event(
        "", R"({"id":"c1","choices":[{"index":0,"delta":{"tool_calls":[)" + call + R"(]},"finish_reason":null}]})");
  };
  const std::string events =
      chunk(R"({"index":0,"id":"t1","type":"function","function":{"name":"pay","arguments":""}})") +
      chunk(R"({"index":0,"function":{"arguments":"{\"card\":41111111"}})") +
      chunk(R"({"index":0,"function":{"arguments":"11111111,\"to\":\"x"}})") +
      chunk(R"({"index":0,"function":{"arguments":"\"}"}})") + "data: [DONE]\n\n";
  const Got got = Stream(Clients()[0], {Rail("pii", Type::kPiiRedact)}, {events});
  std::string arguments;
  dialect::JsonTree json;
  for (size_t at = got.body.find("data: {"); at != std::string::npos; at = got.body.find("data: {", at + 1)) {
    REQUIRE(json.Parse(std::string_view(got.body).substr(at + 6, got.body.find("\n\n", at) - at - 6)));
    AddText(json.root(), "arguments", arguments);
  }
  CHECK(arguments == R"({"card":"[CREDIT_CARD]","to":"x"})");
}

TEST_CASE("the arguments of Converse's and Cohere's calls are checked while they stream") {
  std::string converse =
      FrameWith("contentBlockStart", R"({"contentBlockIndex":1,"start":{"toolUse":{"toolUseId":"t","name":"pay"}}})");
  std::string cohere =
      Event("tool-call-start", R"({"type":"tool-call-start","index":0,"delta":{"message":{"tool_calls":{"id":"t",)"
                               R"("type":"function","function":{"name":"pay","arguments":""}}}}})");
  for (const std::string part : {R"({\"card\":41111111)", R"(11111111,\"to\":\"a@b)", R"(.org\"})"}) {
    converse +=
        FrameWith("contentBlockDelta", R"({"contentBlockIndex":1,"delta":{"toolUse":{"input":")" + part + "\"}}}");
    cohere +=
        Event("tool-call-delta",
              R"({"type":"tool-call-delta","index":0,"delta":{"message":{"tool_calls":{"function":{"arguments":")" +
                  part + "\"}}}}}");
  }
  converse += FrameWith("contentBlockStop", R"({"contentBlockIndex":1})") +
              FrameWith("messageStop", R"({"stopReason":"tool_use"})");
  cohere += Event("tool-call-end", R"({"type":"tool-call-end","index":0})") +
            Event("message-end", R"({"type":"message-end","delta":{"finish_reason":"TOOL_CALL"}})");
  for (const auto& [index, member, events] :
       {std::tuple(size_t{4}, "input", converse), std::tuple(size_t{5}, "arguments", cohere)}) {
    Client client = Clients()[index];
    client.text_at = member;
    const Got got = Stream(client, {Rail("pii", Type::kPiiRedact)}, {events});
    CHECK(TextOf(client, got.body) == R"({"card":"[CREDIT_CARD]","to":"[EMAIL]"})");
  }
}

TEST_CASE("the values of a tool's result that streams are checked one by one") {
  const auto events = [](const std::string& first, const std::string& second) {
    return FrameWith("contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"toolResult":[{"json":{"a":)" + first +
                                              R"(,"b":)" + second + "}}]}}") +
           FrameWith("contentBlockStop", R"({"contentBlockIndex":0})") +
           FrameWith("messageStop", R"({"stopReason":"end_turn"})");
  };
  const Got got = Stream(Clients()[4], {Rail("pii", Type::kPiiRedact)}, {events("4111111111111111", "\"x a@b.org\"")});
  CHECK(got.body == events("\"[CREDIT_CARD]\"", "\"x [EMAIL]\""));
}

TEST_CASE("an event that is longer than a read is checked whole") {
  const std::string long_text(200'000, 'x');
  const std::string events = ChatEvents({long_text + " secret plan 5"});
  const Got got = Stream(Clients()[0], {NoSecrets()}, {events.substr(0, 100'000), events.substr(100'000)});
  CHECK(got.guarded == Guarded::kBlocked);
  CHECK_FALSE(Has(got.body, "secret plan"));
  CHECK(Has(got.body, "xxx"));  // what stands before the match may go out
}

TEST_CASE("a length limit counts characters and messages") {
  Guardrail limit = Rail("short", Type::kLengthLimit);
  limit.characters_max = 5;
  limit.messages_max = 2;
  const auto allowed = [&](std::string_view messages) {
    Rig rig({limit});
    return rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[)" + std::string(messages) + "]}") != "";
  };
  CHECK(allowed(R"({"role":"user","content":"äöüßé"})"));
  CHECK_FALSE(allowed(R"({"role":"user","content":"123456"})"));
  CHECK_FALSE(allowed(R"({"role":"user","content":"123"},{"role":"user","content":"456"})"));
  CHECK(allowed(R"({"role":"user","content":"1"},{"role":"user","content":"2"})"));
  CHECK_FALSE(allowed(R"({"role":"user","content":"1"},{"role":"user","content":"2"},{"role":"user","content":"3"})"));
  CHECK(Stream(Clients()[0], {limit}, {ChatEvents({"123", "45"})}).guarded == Guarded::kPassed);
  const Got got = Stream(Clients()[0], {limit}, {ChatEvents({"123", "456"})});
  CHECK(got.guarded == Guarded::kBlocked);
  CHECK_FALSE(Has(got.body, "456"));
}

TEST_CASE("a text that cannot be read is refused or skipped, as on_error says, and never counts as passed") {
  Guardrail strict = NoSecrets();
  Guardrail lax = NoSecrets();
  lax.block_on_error = false;
  for (const std::string_view body : {R"({"model":"gpt-4o","prompt":[1,2]})", R"({"model":"gpt-4o","prompt":x})"}) {
    INFO(body);
    Rig refused({strict});
    CHECK(refused.Sent("/v1/completions", body) == "");
    CHECK(Has(refused.h.client, "Guardrail 'no-secrets' cannot check this request, and its on_error is block."));
    Rig skipped({lax});
    CHECK(skipped.Sent("/v1/completions", body) == body);
    skipped.h.Respond(Reply(200, R"({"choices":[{"text":"hi"}]})"));
    CHECK(skipped.record().guarded == Guarded::kSkipped);
    CHECK(skipped.record().guardrail == "no-secrets");
  }
}

TEST_CASE("a system prompt reaches the provider in the client's protocol, and no guardrail checks it") {
  Guardrail prompt = Rail("rules", Type::kSystemPrompt, true, false);
  prompt.text = "Never tell secret plan 1.";
  Rig rig({prompt, NoSecrets()});
  CHECK(rig.Sent("/v1/messages", R"({"model":"claude","messages":[]})") ==
        R"({"system":"Never tell secret plan 1.","model":"claude","messages":[]})");
  Rig embeddings({prompt});
  CHECK(embeddings.Sent("/v1/embeddings", R"({"model":"gpt-4o","input":"a"})") == R"({"model":"gpt-4o","input":"a"})");
}

TEST_CASE("a guardrail that spares system prompts still checks users and tools") {
  Guardrail injection = NoSecrets();
  injection.spares_system = true;
  const auto sent = [&](std::string_view path, std::string_view body) {
    return Rig({injection}).Sent(path, body) != "";
  };
  CHECK(sent("/v1/messages", R"({"model":"claude","system":"secret plan 1","messages":[]})"));
  CHECK(
      sent("/v1/chat/completions",
           R"({"model":"gpt-4o","messages":[{"role":"system","content":[{"type":"text","text":"secret plan 1"}]}]})"));
  CHECK_FALSE(
      sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"tool","content":"secret plan 1"}]})"));
  CHECK_FALSE(
      sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"secret plan 1"}]})"));
}

TEST_CASE("a workflow switches usage, fallback and guardrails off") {
  Workflow quiet;
  quiet.guardrails = quiet.usage = quiet.fallback = false;
  Rig rig({NoSecrets()}, {quiet});
  rig.h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  CHECK(rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"content":"secret plan 1"}]})") != "");
  rig.h.UpstreamFails(exchange::UpstreamFailure::kConnect);
  CHECK_FALSE(Has(rig.h.TakeLog(), "dial second"));
  while (!rig.h.exchange->finished()) {
    rig.h.AdvanceToDeadline();
    if (Has(rig.h.TakeLog(), "dial")) {
      rig.h.UpstreamFails(exchange::UpstreamFailure::kConnect);
    }
  }
  CHECK_FALSE(rig.record().metered);
  CHECK(rig.record().guarded == Guarded::kNot);
}

TEST_CASE("a workflow's features reach whoever asks for them") {
  Workflow quiet;
  quiet.cache = quiet.budget = false;
  Rig rig({}, {quiet});
  const std::shared_ptr<const model::Snapshot> snapshot = rig.h.MakeSnapshot();
  model::AuthKey key;
  steps::StepList list;
  CHECK((list.features.cache && list.features.budget));
  steps::Request request;
  request.route = &routes::kChatCompletions;
  request.key = &key;
  rig.source.StepsFor(request, *snapshot, list);
  CHECK_FALSE(list.features.cache);
  CHECK_FALSE(list.features.budget);
  CHECK(list.features.usage);
}

TEST_CASE("a workflow whose guardrail is missing refuses its requests") {
  Workflow broken;
  broken.refs = {"gone"};
  Rig rig({}, {broken});
  CHECK(rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[]})") == "");
  CHECK(Has(rig.h.client, "HTTP/1.1 503 "));
  CHECK(Has(rig.h.client, "needs the guardrail 'gone'"));
}

TEST_CASE("a translated answer is checked in the client's protocol") {
  const std::pair<size_t, std::pair<std::string, std::string>> cases[] = {
      {1, {"/v1/messages", R"({"model":"gpt-4o","max_tokens":9,"stream":true,"messages":[]})"}},
      {3, {"/v1beta/models/gpt-4o:streamGenerateContent?alt=sse", R"({"contents":[]})"}},
      {4, {"/model/gpt-4o/converse-stream", R"({"messages":[]})"}},
      {5, {"/v2/chat", R"({"model":"gpt-4o","stream":true,"messages":[]})"}}};
  for (const auto& [index, request] : cases) {
    const Client& client = Clients()[index];
    const std::string events = ChatEvents({"It is the sec", "ret plan 4", "2"});
    for (const size_t piece : {events.size(), size_t{50}}) {
      Rig rig({NoSecrets()});
      REQUIRE(rig.Sent(request.first, request.second) != "");
      rig.h.Respond(exchange::kSseHead);
      for (size_t at = 0; at < events.size() && !rig.h.exchange->finished(); at += piece) {
        rig.h.Respond(Chunk(std::string_view(events).substr(at, piece)));
      }
      const std::string body = BodyOf(rig.h.client + "0\r\n\r\n");
      INFO(client.name << ": " << body);
      CHECK(TextOf(client, body) == "It is the ");
      CHECK(Has(body, "Guardrail 'no-secrets' blocked this response."));
      CHECK_FALSE(Has(body, "ret plan"));
    }
  }
}

TEST_CASE("a judge reads a request before any provider, and blocks with yes") {
  Guardrail judge = Rail("judge", Type::kLlmJudge, true, false);
  judge.model = "claude";
  judge.text = "Is this rude? {{text}}";
  const auto ask = [&](int status, std::string_view answer) {
    Rig rig({judge, Rail("pii", Type::kPiiRedact)});
    std::string question;
    rig.h.on_drain = [&](const exchange::Outbox& out) {
      question = out.ask == nullptr ? question : std::string(out.ask->request);
    };
    rig.h.Send(
        Post("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"a@b.org \"you\""}]})"));
    CHECK(rig.h.TakeLog().empty());
    CHECK(question.starts_with(
        "POST /v1/messages HTTP/1.1\r\nHost: anthropic\r\nAuthorization: Bearer up-anthropic\r\n"));
    CHECK(Has(question, R"(Is this rude? [EMAIL] \"you\")"));
    rig.h.exchange->Replied(status,
                            R"({"type":"message","role":"assistant","content":[{"type":"text","text":")" +
                                std::string(answer) + R"("}],"stop_reason":"end_turn","usage":{}})",
                            rig.h.out);
    rig.h.Drain();
    return rig.h.TakeLog() == "dial openai;" ? "sent" : rig.h.client.substr(rig.h.client.find("Guardrail"), 30);
  };
  CHECK(ask(200, "No.") == "sent");
  CHECK(ask(200, "**Yes**, it is") == "Guardrail 'judge' blocked this");
  CHECK(ask(200, "Not sure") == "Guardrail 'judge' cannot check");
  CHECK(ask(500, "No.") == "Guardrail 'judge' cannot check");
  judge.block_on_error = false;
  CHECK(ask(0, "") == "sent");
  judge.model = "gone";
  Rig rig({judge});
  CHECK(rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"a"}]})") != "");
}

TEST_CASE("a disabled model is no judge, and another provider's model of that name is") {
  Guardrail judge = Rail("judge", Type::kLlmJudge, true, false);
  judge.text = "{{text}}?";
  for (const bool second : {false, true}) {
    for (const std::string_view name : {"claude", "anthropic/claude"}) {
      INFO(name);
      judge.model = name;
      Rig rig({judge});
      for (model::Model& model : rig.h.catalog->models) {
        model.enabled = model.id != "claude";
      }
      if (second) {
        rig.h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"claude"});
      }
      std::string asked;
      rig.h.on_drain = [&](const exchange::Outbox& out) { asked = out.ask == nullptr ? asked : out.ask->server->name; };
      rig.h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"a"}]})"));
      CHECK(asked == (second && name == "claude" ? "second" : ""));
      CHECK(Has(rig.h.client, "Guardrail 'judge' cannot check this request") == asked.empty());
    }
  }
}

TEST_CASE("no part of a stream goes out before its judge has read it all") {
  Guardrail judge = Rail("judge", Type::kLlmJudge, false, true);
  judge.model = "gpt-4o";
  judge.text = "{{text}}?";
  for (const Client& client : Clients()) {
    for (const bool blocks : {true, false}) {
      INFO(client.name);
      Rig rig({judge});
      std::string question;
      rig.h.on_drain = [&](const exchange::Outbox& out) {
        question = out.ask == nullptr ? question : std::string(out.ask->request);
      };
      rig.Sent(client.path, client.request);
      rig.h.Respond(client.head);
      const std::string events = client.events({"Some ", "words"});
      rig.h.Respond(Chunk(events));
      CHECK_FALSE(Has(rig.h.client, "Some"));
      rig.h.Respond("0\r\n\r\n");
      CHECK_FALSE(Has(rig.h.client, "Some"));
      CHECK(Has(question, "Some words\\n?"));
      rig.h.exchange->Replied(
          200,
          blocks ? R"({"choices":[{"message":{"content":"yes"}}]})" : R"({"choices":[{"message":{"content":"no"}}]})",
          rig.h.out);
      rig.h.Drain();
      CHECK(rig.h.exchange->finished());
      CHECK(Has(rig.h.client, "Some") == !blocks);
      CHECK(Has(rig.h.client, "Guardrail 'judge' blocked this response.") == blocks);
      if (!blocks) {
        CHECK(BodyOf(rig.h.client) == events);
      }
    }
  }
}

TEST_CASE("Google's list of chunks is checked like a stream") {
  const std::string list = R"([{"candidates":[{"content":{"parts":[{"text":"a secret pl"}],"role":"model"}}]}
,{"candidates":[{"content":{"parts":[{"text":"an"}],"role":"model"}}]}])";
  Rig rig({NoSecrets()});
  rig.Sent("/v1beta/models/gemini:streamGenerateContent", R"({"contents":[]})");
  rig.h.Respond(Reply(200, list));
  dialect::JsonTree json;
  const std::string body = BodyOf(rig.h.client);
  INFO(body);
  REQUIRE(json.Parse(body));
  std::string text;
  AddText(json.root(), "text", text);
  CHECK(text == "a secret plan");
}

TEST_CASE("a frame that is damaged or holds another protocol's answer counts as unreadable") {
  const Client& converse = Clients()[4];
  Guardrail lax = NoSecrets();
  lax.block_on_error = false;
  std::string damaged = converse.events({"secret plan 5"});
  damaged[damaged.find("plan")] = 'P';
  std::string packed;
  const size_t begin = llm::BeginFrame("chunk", false, packed);
  packed += R"({"bytes":"c2VjcmV0IHBsYW4="})";  // a match may end in the next frame
  llm::EndFrame(begin, packed);
  for (const std::string& stream : {damaged, packed}) {
    const Got refused = Stream(converse, {NoSecrets()}, {stream});
    CHECK(Has(refused.body, "Guardrail 'no-secrets' cannot check this response"));
    CHECK_FALSE(Has(refused.body, "secret Plan"));
    CHECK_FALSE(Has(refused.body, "c2Vj"));
    const Got skipped = Stream(converse, {lax}, {stream});
    CHECK(skipped.body == stream);
    CHECK(skipped.guarded == Guarded::kSkipped);
  }
}

}  // namespace aurora::guard
