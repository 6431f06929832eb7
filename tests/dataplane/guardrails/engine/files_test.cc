// Texts outside of messages: files, batches, member names, and the members of events that no protocol defines.
#include "dataplane/guardrails/content/files.h"

#include <string>
#include <vector>

#include "dataplane/http/payload/multipart.h"
#include "dataplane/http/roles/table.h"
#include "dataplane/translate/ir/thinking.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kAnyPath = "/p/openai/v1/anything";

// The ways to send a file in base64, which takes the place of TEXT.
std::vector<std::string> InlineFiles() {
  return {R"({"content":[{"type":"file","file":{"file_data":"data:text\/plain;base64,TEXT"}}]})",
          R"({"input":[{"type":"input_file","file_data":"TEXT"}]})",
          R"({"content":[{"type":"image_url","image_url":{"url":"data:text/csv;base64,TEXT"}}]})",
          R"({"content":[{"type":"document","source":{"type":"base64","media_type":"text/plain","data":"TEXT"}}]})",
          R"({"parts":[{"inlineData":{"mimeType":"application/json","data":"TEXT"}}]})",
          R"({"parts":[{"inline_data":{"data":"TEXT","mime_type":"text/x-python"}}]})",
          R"({"content":[{"document":{"format":"txt","source":{"bytes":"TEXT"}}}]})",
          R"({"content":[{"type":"document","document":{"source":{"bytes":"TEXT"}}}]})"};
}

std::string Upload(std::string_view type, std::string_view content) {
  return "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a\"\r\nContent-Type: " + std::string(type) +
         "\r\n\r\n" + std::string(content) + "\r\n--b--\r\n";
}

// What the provider gets under pii_redact; "": nothing.
std::string SentRedacted(std::string_view body, bool block_on_error = true) {
  Guardrail pii = Rail("pii", Type::kPiiRedact);
  pii.block_on_error = block_on_error;
  return Rig({pii}).Sent(kAnyPath, body);
}

// What the client gets under pii_redact.
std::string ReceivedRedacted(std::string_view body) {
  Rig rig({Rail("pii", Type::kPiiRedact)});
  REQUIRE(rig.Sent(kAnyPath, "{}") == "{}");
  rig.h.Respond(Reply(200, body));
  return BodyOf(rig.h.client);
}

}  // namespace

TEST_CASE("base64 is read in every form that providers take") {
  CHECK(ToBase64("a") + ToBase64("ab") + ToBase64("\xFB\xFF\xFF") == "YQ==YWI=+///");
  std::string bytes;
  CHECK(AppendFromBase64(bytes, R"(YQ==YW\nI=-_\/\u002fYQ)"));
  CHECK(bytes ==
        "aab\xFB\xFF\xFF"
        "a");
  CHECK_FALSE(AppendFromBase64(bytes, "YQ,"));
}

TEST_CASE("a text file in base64 is blocked, redacted, or goes on byte for byte") {
  for (const std::string& body : InlineFiles()) {
    INFO(body);
    CHECK(SentRedacted(WithText(body, ToBase64("I am a@b.org"))) == WithText(body, ToBase64("I am [EMAIL]")));
    CHECK(SentRedacted(WithText(body, "aGVs\\nbG8")) == WithText(body, "aGVs\\nbG8"));
    CHECK(Rig({NoSecrets()}).Sent(kAnyPath, WithText(body, ToBase64("secret plan 7"))).empty());
  }
}

TEST_CASE("the inline files of agents are checked") {
  for (const std::string body :
       {R"({"type":"inline","data":"TEXT"})", R"({"input":[{"type":"document","data":"TEXT"}]})",
        R"({"sources":[{"encoding":"base64","content":"TEXT"}]})"}) {
    INFO(body);
    CHECK(SentRedacted(WithText(body, ToBase64("a@b.org"))) == WithText(body, ToBase64("[EMAIL]")));
    CHECK(SentRedacted(WithText(body, ToBase64("%PDF-1.7"))).empty());
  }
}

TEST_CASE("no member beside the value of a tool or a message hides it") {
  for (const std::string body :
       {R"({"parts":[{"toolCall":{"args":{"id":"TEXT"}}}]})",
        R"({"messages":[{"encoding":"base64","content":"TEXT"}]})",
        R"({"content":[{"structuredContent":{"id":"TEXT"}}]})", R"({"sources":[{"tool_output":{"id":"TEXT"}}]})"}) {
    CHECK(SentRedacted(WithText(body, "123-45-6789")) == WithText(body, "[US_SSN]"));
  }
}

TEST_CASE("a binary document follows on_error, and the texts beside it are checked all the same") {
  for (const std::string& file : InlineFiles()) {
    for (const std::string& content : {ToBase64("%PDF-1.7"), ToBase64("a@b.org\x01"), std::string("no base64!")}) {
      INFO(file << content);
      const std::string body = WithText(file, content).substr(1);
      CHECK(SentRedacted(R"({"x":"a@b.org",)" + body).empty());
      CHECK(SentRedacted(R"({"x":"a@b.org",)" + body, false) == R"({"x":"[EMAIL]",)" + body);
    }
  }
  CHECK(SentRedacted(Upload("application/octet-stream", "PK\x03\x04")).empty());
}

TEST_CASE("media is not read") {
  const std::string pixels = ToBase64("\x89PNG\r\n\x1A\n a@b.org");
  for (const std::string& body :
       {WithText(
            R"({"a":{"url":"data:image/png;base64,TEXT"},"b":{"type":"redacted_thinking","data":"4111111111111111"}})",
            pixels),
        WithText(R"({"input_audio":{"data":"4111111111111111"},"image":{"source":{"bytes":"TEXT"}}})", pixels),
        Upload("audio/pcm", "\xFF\xFE a@b.org"), Upload("application/octet-stream", "OggS\x01 a@b.org"),
        Upload("", "\xFF\xFB\x01 a@b.org")}) {
    CHECK(SentRedacted(body) == body);
  }
}

TEST_CASE("binary data that is no known media cannot be checked") {
  const std::string tar = "BMW.txt" + std::string(250, '\0') + "ustar a@b.org";
  for (const std::string& file :
       std::vector<std::string>{tar, "\x01 a@b.org", "BZh91AY&SY\x01\x80", "Привет, a@b.org\x1A",
                                "FORMS of the year, sent by a@b.org\x1A", "\n%PDF-1.4\nstream\n6140~>endstream"}) {
    CAPTURE(file);
    CHECK(SentRedacted(Upload("application/octet-stream", file)).empty());
  }
  const std::string source = Upload("text/x-python", "assert data.startswith('%PDF-')");
  CHECK(SentRedacted(source) == source);
}

TEST_CASE("a batch is read as people save it") {
  const auto batch = [](const std::string& front, const std::string& text) {
    const std::string line =
        front + R"({"custom_id":"1","body":{"input":[{"file_data":")" + ToBase64(text) + "\"}]}}\r\n";
    return "--b\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n" + Upload("", line + line);
  };
  for (const std::string front : {"\xEF\xBB\xBF", "\r\n", "  ", "# jobs\n", "{}\n"}) {
    CHECK(SentRedacted(batch(front, "a@b.org")) == batch(front, "[EMAIL]"));
  }
  CHECK(SentRedacted(batch("{}", "a@b.org")).empty());
  CHECK(SentRedacted(batch("{\"body\":null,\"body\":{}}\n", "hi")).empty());
  CHECK(SentRedacted(batch("{\"t\\u0079pe\":1}\n", "hi")).empty());
}

TEST_CASE("the headers of a part decide whether it is a file that all parsers read alike") {
  const auto passes = [](const std::string& rest) {
    const std::string form = "--b\r\nContent-Disposition: form-data; name=\"f\"; filename=" + rest + "\r\n\r\nOggS" +
                             std::string(1, '\0') + "\r\n--b--\r\n";
    return SentRedacted(form) == form;
  };
  CHECK(passes("a\r\nContent-Transfer-Encoding: BINARY"));
  CHECK(passes("a\r\nContent-Transfer-Encoding: 8bit"));
  CHECK_FALSE(passes("a\r\nContent-Transfer-Encoding: base64"));
  CHECK_FALSE(passes("a\r\nContent-Disposition: form-data; name=\"g\"; filename=b"));
  CHECK_FALSE(passes("\"\""));
}

TEST_CASE("no name or number in the values of a tool is taken for the protocol's") {
  for (const std::string body :
       {R"({"tool_results":[{"call":{"parameters":TEXT}}]})", R"({"tool_results":[{"outputs":[TEXT]}]})",
        R"({"tool_calls":[{"parameters":TEXT}]})", R"({"results":[{"attributes":TEXT}]})",
        R"({"input":[{"type":"function_result","result":TEXT}]})",
        R"({"messages":[{"role":"tool","content":[TEXT]}]})"}) {
    const std::string raw = WithText(body, R"({"id":"123-45-6789","n":4111111111111111})");
    const std::string redacted = WithText(body, R"({"id":"[US_SSN]","n":"[CREDIT_CARD]"})");
    CHECK(SentRedacted(raw) == redacted);
    CHECK(ReceivedRedacted(raw) == redacted);
  }
  CHECK(Has(ReceivedRedacted(R"({"content":[{"type":"resource_link","name":"123-45-6789"}]})"), "[US_SSN]"));
}

TEST_CASE("JSON that is no message of a protocol has no exemptions") {
  CHECK(ReceivedRedacted("4111111111111111\n") == "[CREDIT_CARD]\n");
  const std::string purpose = "--b\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n";
  CHECK(SentRedacted(purpose + Upload("", "{\"user\":\"a@b.org\"}\n4111111111111111\n")) ==
        purpose + Upload("", "{\"user\":\"[EMAIL]\"}\n[CREDIT_CARD]\n"));
}

TEST_CASE("a request inside another one is read as a request") {
  Guardrail limit = Rail("limit", Type::kLengthLimit);
  limit.messages_max = 2;
  for (const std::string body : {R"({"type":"response.create","response":{"input":[TEXT]}})",
                                 R"({"requests":[{"custom_id":"a","params":{"messages":[TEXT]}},{},{}]})"}) {
    CHECK(Rig({limit}).Sent(kAnyPath, WithText(body, "{},{}")) == WithText(body, "{},{}"));
    CHECK(Rig({limit}).Sent(kAnyPath, WithText(body, "{},{},{}")).empty());
  }
  const std::string event = R"({"response":{"stop":["a@b.org"],"instructions":"TEXT"}})";
  CHECK(SentRedacted(WithText(event, "a@b.org")) == WithText(event, "[EMAIL]"));
}

TEST_CASE("a restored value is taken out again wherever the model has put it") {
  Guardrail pii = Rail("pii", Type::kPiiRedact, true, false);
  pii.restore = true;
  const auto body = [](const std::string& address) {
    return R"({"model":"gpt-4o","messages":[{"content":"scp a )" + address + R"(:/srv"},{"content":")" + address +
           "\"}]}";
  };
  CHECK(Rig({pii}).Sent("/v1/chat/completions", body("ann@example.org")) == body("[EMAIL_1]"));
  const std::string call =
      R"({"a":"jörg@b.org 4111111111111111","arguments":"[\"j\\u00f6rg@b.org:/srv\",0.4111111111111111]"})";
  CHECK(Rig({pii}).Sent(kAnyPath, call) ==
        R"({"a":"[EMAIL_1] [CREDIT_CARD_1]","arguments":"[\"[EMAIL_1]:/srv\",0.0]"})");
}

TEST_CASE("an uploaded text file is checked, and each line of a batch as a request") {
  CHECK(SentRedacted(Upload("text/csv", "to\na@b.org\n")) == Upload("text/csv", "to\n[EMAIL]\n"));
  const auto batch = [](const std::string& text) {
    const std::string line = R"({"custom_id":"212-555-0123","body":{"stop":"a@b.org","messages":[{"content":"\n)" +
                             text + R"("},{"file_data":")" + ToBase64(text) + "\"}]}}\n";
    return "--b\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n" +
           Upload("application/octet-stream", line + line + "broken " + text);
  };
  CHECK(SentRedacted(batch("a@b.org")) == batch("[EMAIL]"));
}

TEST_CASE("joining the parts of an upload and starting a stored batch are unreadable, in JSON and in a form") {
  const auto field = [](const std::string& name, const std::string& value) {
    return "--b\r\nContent-Disposition: form-data; name=\"" + name + "\"\r\n\r\n" + value + "\r\n";
  };
  for (const std::string& body : {std::string(R"({"part_ids":["a","b"]})"), field("part_ids[]", "a") + "--b--\r\n",
                                  field("input_file_id", "a") + "--b--\r\n"}) {
    CHECK(SentRedacted(body).empty());
    CHECK(SentRedacted(body, false) == body);
  }
  CHECK(SentRedacted(R"({"part_ids":["a"]})") == R"({"part_ids":["a"]})");
  const std::string no_batch = field("purpose", "batchx") + Upload("text/plain", R"({"body":{"user":"TEXT"}})");
  CHECK(SentRedacted(WithText(no_batch, "a@b.org")) == WithText(no_batch, "[EMAIL]"));
}

TEST_CASE("the results of a batch and plain text are checked, and other lines of JSON cannot be") {
  const auto results = [](const std::string& text, const std::string& logprobs) {
    return R"({"custom_id":"1","response":{"body":{"choices":[{"message":{"content":"\n)" + text + R"("},"logprobs":)" +
           logprobs + "}]}}}\n" + R"({"custom_id":"2","result":{"message":{"content":[{"text":")" + text + "\"}]}}}\n";
  };
  CHECK(ReceivedRedacted(results("a@b.org", R"({"content":[]})")) == results("[EMAIL]", "null"));
  CHECK(ReceivedRedacted("Write to a@b.org\n") == "Write to [EMAIL]\n");
  for (const char* body : {"{\"t\":\"a@b\"}\n{\"t\":\".org\"}\n", "data: a@b\n\ndata: .org\n\n", "%PDF-1.7"}) {
    CHECK(Has(ReceivedRedacted(body), "cannot check this response"));
  }
}

TEST_CASE("stored chat completions, conversation items and batch results are checked when they are read") {
  for (const char* path :
       {"/v1/chat/completions/c1/messages", "/v1/conversations/c1/items", "/v1/messages/batches/b1/results"}) {
    CAPTURE(path);
    Rig rig({Rail("pii", Type::kPiiRedact)});
    rig.h.Send(exchange::Get(path));
    rig.h.Ready();
    rig.h.Respond(Reply(200, R"({"data":[{"content":"Write to a@b.org"}]})"));
    CHECK(BodyOf(rig.h.client) == R"({"data":[{"content":"Write to [EMAIL]"}]})");
  }
}

TEST_CASE("names and lists of numbers in a tool's values are redacted, and settings stay") {
  const auto body = [](const std::string& name, const std::string& card) {
    return R"({"logprobs":true,"content":[{"type":"tool_use","input":{"\n)" + name + R"(":[1, )" + card + "]}}]}";
  };
  CHECK(SentRedacted(body("a@b.org", "4111111111111111")) == body("[EMAIL]", "\"[CREDIT_CARD]\""));
}

TEST_CASE("the members of an event beside its text are checked") {
  const auto check = [](const Client& client, const std::string& event) {
    const auto events = [&](std::string_view text) { return Event("", WithText(event, text)) + client.events({"a "}); };
    CHECK(Stream(client, {Rail("pii", Type::kPiiRedact)}, {events("a@b.org")}).body == events("[EMAIL]"));
  };
  check(Clients()[0], R"({"choices":[],"search_results":[{"snippet":"TEXT"}]})");
  check(Clients()[0], R"({"choices":[{"index":0,"note":"TEXT"}]})");
  check(Clients()[3], R"({"candidates":[{"groundingMetadata":{"groundingSupports":[{"segment":{"text":"TEXT"}}]}}]})");
}

TEST_CASE("no name, type or place hides prose, except the settings that are never read") {
  std::vector<std::string> names = {"audio_url"};
  for (const std::string_view name : roles::NamesWith(~roles::Roles{0})) {
    names.emplace_back(name);
  }
  const auto is_read = [](const std::string& body) {
    dialect::JsonTree json;
    Texts texts;
    json.Parse(body);
    FindTexts(json.root(), false, texts);
    return texts.HasUnchecked() ||
           std::ranges::any_of(texts.list, [](const Text& text) { return Has(text.content, "secret"); });
  };
  for (const std::string& name : names) {
    for (const std::string place :
         {R"({TEXT})", R"({"reasoning":{TEXT}})", R"({"tools":[{TEXT}]})", R"({"a":[{"type":"redacted",TEXT}]})",
          R"({"input_audio":{"type":"input_audio",TEXT}})", R"({"image":{"format":"png","mimeType":"image/png",TEXT}})",
          R"({"a":{"custom_id":"1","body":{TEXT}}})"}) {
      for (const char* value : {R"("a secret")", R"("a\nsecret")", "\"a\u00A0secret\"", R"("x://a secret")",
                                R"({"id":["a secret"]})", R"("data:image/png,a secret")",
                                R"("data:image/a secret;base64,")", R"("data:image/png;base64,a secret")"}) {
        const std::string body = WithText(place, std::string("\"").append(name).append("\":").append(value));
        const bool exempt = (place == "{TEXT}" && roles::Name(name).Is(roles::kUnread | roles::kLabel)) ||
                            (Has(place, "reasoning") && roles::Name(name).Is(roles::kStopSequence));
        INFO(body);
        CHECK((exempt || is_read(body)));
      }
    }
  }
}

TEST_CASE("the values of a schema and of a tool's result have no keywords") {
  for (const char* body : {R"({"tools":[{"parameters":{"default":{"id":"TEXT"}}}]})",
                           R"({"input":[{"type":"function_call_output","output":{"id":"TEXT"}}]})",
                           R"({"messages":[{"role":"tool","content":{"id":"TEXT"}}]})"}) {
    CHECK(SentRedacted(WithText(body, "4111111111111111")) == WithText(body, "[CREDIT_CARD]"));
  }
}

TEST_CASE("the provider gets the names and types that were checked, without needless escapes") {
  const std::string escaped = R"({"a":[{"file_d\u0061ta":"d\u0061ta:;base64\u002cTEXT","id":"\\u0061"}]})";
  const std::string plain = R"({"a":[{"file_data":"data:;base64,TEXT","id":"\\u0061"}]})";
  CHECK(SentRedacted(WithText(escaped, "QQ==")) == WithText(plain, "QQ=="));
  CHECK(SentRedacted(WithText(escaped, ToBase64("a@b.org")), false) == WithText(plain, ToBase64("[EMAIL]")));
  CHECK(ReceivedRedacted(WithText(escaped, ToBase64("a@b.org"))) == WithText(plain, ToBase64("[EMAIL]")));
  CHECK(Stream(Clients()[0], {NoSecrets()}, {Event("", R"({"choic\u0065s":[]})")}).guarded == Guarded::kBlocked);
}

TEST_CASE("a file is what it holds, whatever its sender declares") {
  const std::string picture = R"({"url":"data:image/png;base64,TEXT"})";
  CHECK(SentRedacted(WithText(picture, ToBase64("a@b.org"))) == WithText(picture, ToBase64("[EMAIL]")));
  CHECK(SentRedacted(R"({"url":" data:text/plain;base64,QQ=="})").empty());
  CHECK(SentRedacted(Upload("audio/wav", "a@b.org")) == Upload("audio/wav", "[EMAIL]"));
  CHECK(SentRedacted(Upload("image/png", "%PDF-1.7\x01")).empty());
  const std::string no_batch = Upload("text/plain", R"({"custom_id":"1","user":"TEXT"})");
  CHECK(SentRedacted(WithText(no_batch, "a@b.org")) == WithText(no_batch, "[EMAIL]"));
}

TEST_CASE("a form in which another parser finds other fields is unreadable") {
  const std::string field = "Content-Disposition: form-data; name=\"prompt\"\r\n\r\na@b.org\r\n";
  for (const std::string& body :
       {Upload("text/plain", "a") + "--c\r\n" + field + "--c--", Upload("text/plain", "a\r\n--b \r\n" + field),
        Upload("image/png", "\x01\r\n--c\r\n" + field + "--c--"), Upload("text/plain\n\na@b.org", "a"),
        Upload("text/plain\r\nContent-Transfer-Encoding: quoted-printable", "a=40b.org")}) {
    INFO(body);
    CHECK(SentRedacted(body).empty());
  }
  const auto valid = [](const std::string& parameters) {
    return llm::ScanMultipart(Upload("", "a"), "Content-Type: multipart/form-data" + parameters + "\r\n").valid;
  };
  CHECK(valid("; charset=utf-8; boundary=b"));
  CHECK(valid(";boundary=\"b\""));
  CHECK_FALSE(valid("; boundary=c"));
  CHECK_FALSE(valid("; xboundary=c; boundary=b"));
  CHECK_FALSE(valid("; xboundary=c"));
  CHECK_FALSE(valid("; boundary=b; BOUNDARY*=utf-8''c"));
}

TEST_CASE("the header of an inner field is counted once, wherever it lies in a form") {
  const std::string part = "\r\n--a=b\r\nContent-Disposition: form-data; name=a\r\n\r\n";
  for (size_t padding = 3950; padding < 4150; ++padding) {
    const auto mislabelled = [&](const std::string& rest) {
      return llm::IsMislabelledForm(part.substr(2).append(padding, 'c').append(rest).append("\r\n--a=b--"),
                                    "Content-Type: multipart/form-data; boundary=\"a=b\"\r\n");
    };
    CAPTURE(padding);
    REQUIRE(mislabelled("CONTENT-disposition"));
    REQUIRE_FALSE(mislabelled(part));
  }
}

TEST_CASE("the reasoning inside a signature of this gateway is checked") {
  const auto body = [](std::string_view signature, std::string_view text) {
    return WithText(
        R"({"output":[{"type":"reasoning","encrypted_content":"TEXT"}]})",
        dialect::WrapThinking("p", "hidden", true, "") + dialect::WrapThinking("p", signature, false, text));
  };
  CHECK(Rig({NoSecrets()}).Sent(kAnyPath, body("", "secret plan \\u0037")).empty());
  CHECK(ReceivedRedacted(body("signed", "to\\na@b.org")) == body("", "to\\n[EMAIL]"));
  CHECK(ReceivedRedacted(body("signed", "harmless")) == body("signed", "harmless"));
}

TEST_CASE("a block of a tool's result cannot call itself a system prompt or a format") {
  dialect::JsonTree json;
  REQUIRE(json.Parse(R"({"content":[{"type":"text","role":"system","text":"A","format":{"text":"B"}}]})"));
  Texts texts;
  FindTexts(json.root(), true, texts);
  REQUIRE(texts.list.size() == 2);
  CHECK_FALSE(texts.list[0].traits.system);
}

}  // namespace aurora::guard
