// A request that is edited in place equals one that is rewritten and scanned again.
#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/engine/body_check.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/proxy/exchange/request/body_edits.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

// Up to `count` edits in [from, to).
std::vector<steps::Edit> RandomEdits(size_t from, size_t to, size_t count, std::string_view texts,
                                     std::mt19937& random) {
  std::vector<steps::Edit> edits;
  for (size_t at = from; edits.size() < count;) {
    const size_t begin = at + random() % ((to - from) / count);
    at = begin + random() % ((to - from) / count);
    if (at > to) {
      break;
    }
    edits.push_back({{static_cast<uint32_t>(begin), static_cast<uint32_t>(at)}, texts.substr(random() % texts.size())});
  }
  return edits;
}

std::string Rewritten(std::string text, const std::vector<steps::Edit>& edits) {
  for (auto edit = edits.rbegin(); edit != edits.rend(); ++edit) {
    text.replace(edit->at.begin, edit->at.end - edit->at.begin, edit->text);
  }
  return text;
}

std::string TextWithFinds(std::mt19937& random) {
  const std::vector<std::string> pieces = {
      " a@b.org ",          " a.very.long.name@mail.example.org ", " 4111 1111 1111 1111 ", "\\n", "\\u00e9", "é",
      std::string(900, '-')};
  std::string text = "\"x";
  for (size_t left = random() % 12; left > 0; --left) {
    text += pieces[random() % pieces.size()];
  }
  return text + '"';
}

}  // namespace

TEST_CASE("edits in place give the text that replacing each part gives") {
  std::mt19937 random(7);  // NOLINT: the same texts each time
  for (int round = 0; round < 5000; ++round) {
    std::string text(80, ' ');
    for (char& c : text) {
      c = static_cast<char>('a' + random() % 26);
    }
    const std::vector<steps::Edit> edits = RandomEdits(0, text.size() - 1, 1 + random() % 8, "0123456789ABCD", random);
    const std::string expected = Rewritten(text, edits);
    std::vector<char> bytes(std::max(text.size(), expected.size()));  // a sanitizer sees a write beyond it
    text.copy(bytes.data(), text.size());
    exchange::EditInPlace(edits, bytes.data(), text.size());
    REQUIRE(std::string(bytes.data(), exchange::PositionAfter(edits, 80)) == expected);
  }
}

TEST_CASE("an edited string decodes to the text that the guardrail has produced") {
  const std::vector<std::string> pieces = {"a", "é", "\\n", "\\\\", "\\u0041", "\\u00e9", "\\ud83d", "\\uDE00", "u"};
  std::mt19937 random(7);  // NOLINT: the same texts each time
  const auto some = [&] {
    std::string content;
    for (size_t left = random() % 8; left > 0; --left) {
      content += pieces[random() % pieces.size()];
    }
    return content;
  };
  const auto decoded = [](std::string_view content) {
    std::string text;
    dialect::AppendUnescaped(text, content);
    return text;
  };
  for (int round = 0; round < 3000; ++round) {
    const std::string front = some();
    const std::string back = some();
    const std::string content = std::string(front).append("secret").append(back);
    const std::string now = decoded(front) + "[X]" + decoded(back);
    Edits edits;
    edits.Replace(Text{.content = content, .escaped = true}, decoded(content), now);
    std::string edited;
    edits.Apply(content, edited);
    CAPTURE(content, edited);
    REQUIRE(decoded(edited) == now);
  }
}

TEST_CASE("after edits the abridged body still has both ends of a string") {
  constexpr size_t kMargin = 63;
  std::mt19937 random(7);  // NOLINT: the same texts each time
  llm::JsonParser parser;
  for (int round = 0; round < 300; ++round) {
    std::string body = R"({"messages":[")";
    const size_t begin = body.size();
    while (body.size() < begin + 600) {
      body += static_cast<char>('a' + random() % 26);
    }
    const std::vector<steps::Edit> edits = RandomEdits(begin, body.size(), 1 + random() % 3, "[EMAIL]", random);
    body += R"(",")" + std::string(9000, '-') + R"("]})";
    llm::RequestScan scan;
    const std::string padded = body + std::string(llm::kJsonPadding, ' ');
    llm::ScanRequest(parser, std::string_view(padded).substr(0, body.size()), scan);
    const std::string edited = Rewritten(body, edits);
    std::string abridged(scan.abridged);
    exchange::AddToAbridged(edits, edited, abridged);
    REQUIRE(abridged.empty() == scan.abridged.empty());
    const size_t end = edited.find('"', begin);
    for (const size_t at : {begin - 1, end + 1 - std::min(end + 1, kMargin)}) {
      REQUIRE((abridged.empty() || Has(abridged, edited.substr(at, kMargin))));
    }
  }
}

TEST_CASE("a provider gets a redacted request as if its client had sent the redacted text") {
  const std::vector<std::string> members = {
      R"("messages":[{"role":"user","content":TEXT},{"role":"user","content":TEXT}])",
      R"("tools":[{"type":"function","function":{"name":"f","description":TEXT}}])",
      R"("stream":true,"stream_options":{"include_usage":false})",
      R"("max_tokens":9)",
      R"("model":MODEL)",
      R"("other":EXTRA)"};
  std::mt19937 random(7);  // NOLINT: the same texts each time
  size_t edited = 0;
  constexpr size_t kRounds = 300;
  for (size_t round = 0; round < kRounds; ++round) {
    std::vector<std::string> order = members;
    std::ranges::shuffle(order, random);
    std::string body;
    for (const std::string& member : order) {
      body += (body.empty() ? "{" : ",") + member;
    }
    body += '}';
    body.replace(body.find("MODEL"), 5, round % 3 == 0 ? R"("claude")" : R"("openai/gpt-4o")");
    body.replace(body.find("EXTRA"), 5, round % 5 == 0 ? "TEXT" : "null");
    for (size_t at = 0; (at = body.find("TEXT")) != std::string::npos;) {
      body.replace(at, 4, TextWithFinds(random));
    }
    Guardrail pii = Rail("pii", Type::kPiiRedact, true, false);
    pii.replacement = round % 4 == 0 ? std::string(2000, '#') : "";  // the request outgrows its buffer
    const std::shared_ptr<const Plan> plan = Compiler().Compile({std::make_shared<Guardrail>(pii)}, false);
    Workspace work;
    Report report;
    Edits edits;
    std::optional<std::string> redacted;
    REQUIRE(CheckRequest(*plan, body, work, edits, redacted, report));
    edited += edits.empty() ? 0U : 1U;
    redacted.reset();
    REQUIRE(CheckWhole(*plan, false, Form::kBody, body, work, redacted, report));
    Rig unguarded({});
    const std::string expected = unguarded.Sent("/v1/chat/completions", redacted.value_or(body));
    INFO(body << unguarded.h.client);
    REQUIRE_FALSE(expected.empty());
    REQUIRE(Rig({pii}).Sent("/v1/chat/completions", body) == expected);
  }
  CHECK(edited > kRounds / 2);
  CHECK(edited < kRounds);
}

TEST_CASE("a change outside of the conversation is no edit, because the request must be scanned again") {
  const std::shared_ptr<const Plan> plan =
      Compiler().Compile({std::make_shared<Guardrail>(Rail("pii", Type::kPiiRedact))}, false);
  for (const std::string_view body :
       {R"({"mod\u0065l":"m","messages":["a@b.org"]})", R"({"instructions":"a@b.org","input":["a@b.org"]})",
        R"({"input":"a@b.org"})", R"({"messages":[],"messages":["a@b.org"]})", R"(["a@b.org"])"}) {
    Workspace work;
    Report report;
    Edits edits;
    std::optional<std::string> out;
    INFO(body);
    REQUIRE(CheckRequest(*plan, body, work, edits, out, report));
    CHECK(edits.empty());
    REQUIRE(out.has_value());
    CHECK((Has(*out, "[EMAIL]") && !Has(*out, "a@b.org")));
  }
}

}  // namespace aurora::guard
