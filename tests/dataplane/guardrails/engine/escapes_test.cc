// JSON inside texts: it is checked with its escapes decoded, and stays JSON.
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/unescaper.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

std::string InString(std::string_view text) {
  std::string out;
  dialect::AppendEscaped(out, text);
  return out;
}

// What goes on of the text, with "BLOCKED" behind it if it is. The result must be the same whole and in parts, except
// that parts before a match may have gone on.
std::string Filtered(const Guardrail& guardrail, std::string_view text) {
  const auto plan = Compiler().Compile({std::make_shared<const Guardrail>(guardrail)}, false);
  const auto run = [&plan](const std::vector<std::string_view>& parts) {
    Filter filter(plan->output);
    Report report;
    std::string out;
    for (size_t i = 0; i < parts.size(); ++i) {
      if (!filter.Push(parts[i], i + 1 == parts.size(), out, report)) {
        return out + "BLOCKED";
      }
    }
    return out;
  };
  std::string whole = run({text});
  std::vector<std::vector<std::string_view>> cuts(1);
  for (size_t at = 0; at < text.size(); ++at) {
    cuts[0].push_back(text.substr(at, 1));
    cuts.push_back({text.substr(0, at), text.substr(at), ""});
  }
  for (const auto& parts : cuts) {
    INFO(text << " in " << parts.size() << " parts, first " << parts[0]);
    const std::string got = run(parts);
    CHECK((whole == "BLOCKED" ? got.ends_with(whole) && !Has(got, "drop") : got == whole));
  }
  return whole;
}

Guardrail NoDrops() {
  Guardrail out = Rail("no-drops", Type::kRegexBlock);
  out.patterns = {R"(\bdrop table\b)", R"(C:\\temp)", R"("password":)", "\U0001F600!"};
  return out;
}

}  // namespace

TEST_CASE("escapes are decoded between quotes, at every depth") {
  CHECK(Unescaper::Decoded(R"(a\n "b\n\u00e9\ud83d\ude00\/" c\n)") == "a\\n \"b\né😀/\" c\\n");
  CHECK(Unescaper::Decoded(R"({"a":"{\"b\":\"c\\nd\"}","e":"C:\\new"})") ==
        "{\"a\":\"{\"b\":\"c\nd\"}\",\"e\":\"C:\\new\"}");
  CHECK(Unescaper::Decoded(R"("\x \u12g \ud83d \ude00 \u12)") == "\"\\x \\u12g \uFFFD \uFFFD \\u12");
  CHECK(Unescaper::Decoded(R"(a 5" pipe: { "b": "c\nd"})") == "a 5\" pipe: { \"b\": \"c\nd\"}");
  CHECK(Unescaper::Decoded(R"(f("{", "c\nd"))") == "f(\"{\", \"c\nd\")");
  CHECK(Unescaper::Decoded("a 5\" disk\n\"b\\tc\"") == "a 5\" disk\n\"b\tc\"");
}

TEST_CASE("any text is decoded alike in parts, and its decoded bytes stand for exactly its raw bytes") {
  const std::vector<std::string> pieces = {"\"",      "\\",      "\\\\", "\\\"", "n", "u",  "005c", "0022",
                                           "\\ud83d", "\\ude00", "{",    "[",    "]", "\n", "1",    "x"};
  std::mt19937 random(7);
  for (int round = 0; round < 5000; ++round) {
    std::string text;
    while (text.size() < 40) {
      text += pieces[random() % pieces.size()];
    }
    Unescaper unescaper;
    std::string decoded;
    std::string raw;
    for (size_t at = 0; at < text.size(); ++at) {
      const size_t before = decoded.size();
      unescaper.Push(text.substr(at, 1), at + 1 == text.size(), decoded);
      raw += unescaper.Take(decoded.size() - before);
    }
    if (raw != text || decoded != Unescaper::Decoded(text)) {
      CHECK(raw == text);
      REQUIRE(decoded == Unescaper::Decoded(text));
    }
  }
}

TEST_CASE("skipping lines without a backslash changes neither a decoded byte nor its place") {
  const std::vector<std::string> pieces = {"\"", "\\", "\\n", "\\\"", "\\ud83d", "{",
                                           "[",  " ",  "\n",  "\n",   "1",       "a line\n"};
  const auto read = [](const std::string& text, size_t step) {
    Unescaper unescaper;
    std::string decoded;
    for (size_t at = 0; at < text.size(); at += step) {
      unescaper.Push(text.substr(at, step), at + step >= text.size(), decoded);
    }
    for (size_t left = decoded.size(); left > 0; --left) {
      decoded += std::to_string(unescaper.place().depth) + (unescaper.place().bare ? "b" : "");
      decoded += unescaper.Take(1);
    }
    return decoded;
  };
  std::mt19937 random(7);
  for (int round = 0; round < 3000; ++round) {
    std::string text;
    while (text.size() < 150) {
      text += pieces[random() % pieces.size()];
    }
    INFO(text);
    REQUIRE(read(text, 40 + random() % 120) == read(text, 1));
  }
}

TEST_CASE("personal data is found behind and in escapes, and JSON stays JSON") {
  Guardrail pii = Rail("pii", Type::kPiiRedact);
  for (const auto& [text, expected] : std::vector<std::pair<std::string, std::string>>{
           {R"({"body":"Card:\n4111111111111111"})", R"({"body":"Card:\n[CREDIT_CARD]"})"},
           {R"("Hi,\nkim@example.org")", R"("Hi,\n[EMAIL]")"},
           {R"({"to":"\u00a0j\u00f6rg\u0040example.org\t\u00e9"})", R"({"to":"\u00a0[EMAIL]\t\u00e9"})"},
           {R"({"tel":"030\/1234567"})", R"({"tel":"[PHONE]"})"},
           {R"({"dir":"C:\\nina@example.org"})", R"({"dir":"C:\\[EMAIL]"})"},
           {R"({"a":"{\"b\":\"Hi,\\nkim@example.org\",\"c\":4111111111111111}"})",
            R"({"a":"{\"b\":\"Hi,\\n[EMAIL]\",\"c\":\"[CREDIT_CARD]\"}"})"},
           {R"([4111111111111111, -4111111111111111])", R"(["[CREDIT_CARD]", -0])"},
           {"{\"a\":1}\n{\"a\":4111111111111111}", "{\"a\":1}\n{\"a\":\"[CREDIT_CARD]\"}"},
           {R"(It returned {"a":"Hi,\nkim@example.org"})", R"(It returned {"a":"Hi,\n[EMAIL]"})"},
           {R"([1] 4111111111111111 CORP\tom@example.org)", R"([1] [CREDIT_CARD] CORP\[EMAIL])"},
           {R"({"a":"\ud83d\ude00 \x \u00e9\)", R"({"a":"\ud83d\ude00 \x \u00e9\)"}}) {
    CHECK(Filtered(pii, text) == expected);
  }
  pii.replacement = "\"x\"";
  CHECK(Filtered(pii, R"({"a":"a@b.org"})") == R"({"a":"\"x\""})");
  CHECK(Filtered(pii, R"(say "a@b.org")") == R"(say ""x"")");
}

TEST_CASE("a pattern matches the decoded text, and still the text as it is written") {
  for (const std::string_view text : {R"({"sql":"begin;\ndrop table a"})", R"({"sql":"drop\u0020table"})",
                                      R"({"a":"{\"sql\":\"begin;\\ndrop table a\"}"})", R"(open "C:\temp")",
                                      R"({"dir":"C:\\temp"})", R"({"password":1})", R"(["\ud83d\ude00!"])"}) {
    CHECK(Filtered(NoDrops(), text) == "BLOCKED");
  }
  for (const std::string_view text : {R"({"sql":"a\\ndrop table\u0073 \"\n"})", R"(["back\u0064rop table", "\)"}) {
    CHECK(Filtered(NoDrops(), text) == text);
  }
}

TEST_CASE("in every protocol JSON in a text is decoded in requests, responses and streams") {
  const std::string json = R"({"body":"Hi,\nkim@example.org\n4111111111111111"})";
  const std::string redacted = R"({"body":"Hi,\n[EMAIL]\n[CREDIT_CARD]"})";
  const std::string sql = R"({"sql":"begin;\ndrop table a"})";
  for (const Client& client : Clients()) {
    INFO(client.name);
    Rig rig({Rail("pii", Type::kPiiRedact)});
    CHECK(rig.Sent(client.whole_path, WithText(client.asks, InString(json))) ==
          WithText(client.asks, InString(redacted)));
    rig.h.Respond(Reply(200, WithText(client.answers, InString(json))));
    CHECK(BodyOf(rig.h.client) == WithText(client.answers, InString(redacted)));
    CHECK(Rig({NoDrops()}).Sent(client.whole_path, WithText(client.asks, InString(sql))).empty());

    const auto cut_in_escape = [&client](const std::string& text) {
      const size_t cut = text.find('\\') + 1;
      return client.events({InString(text.substr(0, cut)), InString(text.substr(cut))});
    };
    CHECK(TextOf(client, Stream(client, {Rail("pii", Type::kPiiRedact)}, {cut_in_escape(json)}).body) == redacted);
    CHECK(Stream(client, {NoDrops()}, {cut_in_escape(sql)}).guarded == Guarded::kBlocked);
  }
}

TEST_CASE("tool arguments and tool results are redacted decoded, and restored as JSON") {
  Guardrail pii = Rail("pii", Type::kPiiRedact, true, false);
  pii.restore = true;
  const auto call = [](std::string_view arguments) {
    return R"({"role":"assistant","tool_calls":[{"function":{"name":"f","arguments":")" + InString(arguments) +
           "\"}}]}";
  };
  const auto request = [&call](std::string_view json) {
    return R"({"model":"gpt-4o","messages":[)" + call(json) + R"(,{"role":"tool","content":")" + InString(json) +
           "\"}]}";
  };
  const std::string filler(Unescaper::kSliceBytes - 16, ' ');  // the address lies in two slices
  Rig rig({pii});
  CHECK(rig.Sent("/v1/chat/completions", request(filler + R"({"to":"\nj\u00f6rg@example.org"})")) ==
        request(filler + R"({"to":"\n[EMAIL_1]"})"));
  rig.h.Respond(Reply(200, R"({"choices":[{"message":)" + call(R"({"to":"\n[EMAIL_1]"})") + "}]}"));
  CHECK(Has(rig.h.client, call(R"({"to":"\njörg@example.org"})")));
}

TEST_CASE("text with a control character is not taken for media") {
  using std::string_view_literals::operator""sv;
  for (const std::string_view bytes : {"name,mail\nkim,kim@example.org\n\0"sv, "k\0i\0m\0@\0x\0"sv, "PAR1\1\2"sv}) {
    CHECK(KindOfFile("application/octet-stream", bytes) == FileKind::kUnreadable);
  }
  CHECK(KindOfFile("application/octet-stream", "\0\0\0 ftypisom"sv) == FileKind::kMedia);
  CHECK(KindOfFile("application/octet-stream", "\x89PNG\r\n\x1a\n\0\0\0\rIHDR"sv) == FileKind::kMedia);
}

}  // namespace aurora::guard
