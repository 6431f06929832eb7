// Patterns on texts that arrive in parts: what is blocked, what is kept back, and what never depends on the cuts.
#include "dataplane/guardrails/engine/patterns.h"

#include <random>
#include <string>
#include <vector>

#include <re2/re2.h>

#include "dataplane/guardrails/regex/rewrite.h"
#include "tests/dataplane/guardrails/cpu_time.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

Guardrail Blocking(std::string name, std::vector<std::string> patterns, bool ignore_case = false) {
  Guardrail out;
  out.name = std::move(name);
  out.patterns = std::move(patterns);
  out.ignore_case = ignore_case;
  return out;
}

struct Passed {
  std::string text;     // what went on
  std::string blocked;  // the guardrail that blocked; "" = none
};

Passed Run(const Patterns& patterns, const std::vector<std::string>& parts) {
  Flow flow;
  Passed out;
  for (size_t i = 0; i < parts.size() && out.blocked.empty(); ++i) {
    const Finding finding = patterns.Push(flow, parts[i], i + 1 == parts.size(), out.text);
    out.blocked = finding.result == Result::kBlocked ? finding.by->name : "";
  }
  return out;
}

struct Case {
  std::string pattern;
  std::string text;
  size_t match;  // where the match begins; npos: there is none
};

constexpr size_t kNone = std::string::npos;

const std::vector<Case>& Cases() {
  static const std::vector<Case> cases = {
      {"secret", "my secret is out", 3},
      {"secret", "my secre t", kNone},
      {"a+b", "xaaab", 1},
      {"colou?r", "the color red", 4},
      {R"(\d{3}-\d{4})", "call 555-1234 now", 5},
      {R"(\d{3}-\d{4})", "call 555-123 now", kNone},
      {R"(\bcat\b)", "concat cats cat", 12},
      {R"(\bcat\b)", "concat cats", kNone},
      {R"(cat\b)", "cats and concat.", 9 + 3},
      {R"(end$)", "the end is near", kNone},
      {R"(end$)", "near the end", 9},
      {R"((?m)^key:)", "a key: no\nkey: yes", 10},
      {R"((?m)key:\s*^\w+)", "a key:\nyes", 2},
      {R"((?ms)^BEGIN.*^END)", "x\nBEGIN é\na\nEND", 2},
      {R"((?ms)^BEGIN.*^END)", "x\nBEGIN a END", kNone},
      {R"(^hello)", "oh hello", kNone},
      {R"(^hello)", "hello you", 0},
      {R"(\Ahello\z)", "hello", 0},
      {R"(\Ahello\z)", "hello!", kNone},
      {R"([[:upper:]]{2}\d+x)", "abAB12x", 2},
      {R"([^\]a-c]z)", "az]z bz dz", 8},
      {R"([]]x)", "a]x", 1},
      {R"(\Qa.b(\E+c)", "a.b((c", 0},
      {R"(\Qa.b)", "axb a.b", 4},
      {R"((?i)KEY=(?P<v>\w+);)", "the key=12ab;", 4},
      {R"((?:foo|bar)baz|qux)", "foobar barba quux barbaz", 18},
      {R"(\x41\x{42}\103)", "xABCx", 1},
      {R"(\p{Greek}+!)", "abc αβγ!", 4},
      {R"(\pL\PL)", "12a3", 2},
      {R"(ü{2})", "für üü", 5},
      {R"(a{,2})", "aa a{,2}", 3},
      {R"(x{2,3}y)", "xy xxy", 3},
      {R"(.\.com)", "a .com b.com", 1},
      {R"((?s)BEGIN.*END)", "x BEGIN a\nb END y", 2},
      {R"(a\Bb)", "a b ab", 4},
      {R"(a*?b)", "xxaab", 2},
  };
  return cases;
}

}  // namespace

TEST_CASE("rewriting a pattern keeps what it matches") {
  for (const Case& c : Cases()) {
    INFO(c.pattern << " as " << regex::Grouped(c.pattern, false));
    const RE2 rewritten(regex::Grouped(c.pattern, false));
    REQUIRE(rewritten.ok());
    CHECK(RE2::PartialMatch(c.text, rewritten) == (c.match != kNone));
    CHECK(RE2::PartialMatch(c.text, RE2(c.pattern)) == (c.match != kNone));
  }
}

TEST_CASE("a match is blocked wherever the text is cut, and nothing from its beginning on goes out") {
  for (const Case& c : Cases()) {
    const Guardrail guardrail = Blocking("g", {c.pattern});
    const auto patterns = Patterns::Compile({&guardrail}, true);
    REQUIRE(patterns != nullptr);
    std::vector<std::vector<std::string>> cuts;
    std::vector<std::string> characters;
    size_t begin = 0;
    for (size_t at = 1; at <= c.text.size(); ++at) {
      if (at == c.text.size() || (static_cast<unsigned char>(c.text[at]) & 0xC0) != 0x80) {  // JSON splits no character
        cuts.push_back({c.text.substr(0, at), c.text.substr(at)});
        characters.push_back(c.text.substr(begin, at - begin));
        begin = at;
      }
    }
    cuts.push_back(characters);
    cuts.push_back({c.text});
    for (const std::vector<std::string>& parts : cuts) {
      INFO(c.pattern << " in " << c.text << ", first part " << parts[0]);
      const Passed passed = Run(*patterns, parts);
      CHECK(passed.blocked == (c.match == kNone ? "" : "g"));
      if (c.match == kNone) {
        CHECK(passed.text == c.text);
      } else {
        CHECK(passed.text.size() <= c.match);
        CHECK(c.text.starts_with(passed.text));
      }
    }
  }
}

TEST_CASE("only the end that may become a match is kept back") {
  const Guardrail guardrail = Blocking("g", {"secret plan"});
  const auto patterns = Patterns::Compile({&guardrail}, true);
  Flow flow;
  const auto push = [&](std::string_view part) {
    std::string out;
    CHECK(patterns->Push(flow, part, false, out).result == Result::kPassed);
    return out;
  };
  CHECK(push("this is a s") == "this is a ");
  CHECK(push("ecret") == "");
  CHECK(push(" plac") == "secret plac");
  CHECK(push("e, nothing more") == "e, nothing more");
}

TEST_CASE(
    "the guardrail that matches is named; of several, the first in order, and in a stream the first that is sure") {
  const Guardrail one = Blocking("one", {"alpha", "beta"});
  const Guardrail two = Blocking("two", {"GAMMA", "be"}, true);
  const auto patterns = Patterns::Compile({&one, &two}, true);
  CHECK(Run(*patterns, {"x gamma y"}).blocked == "two");
  CHECK(Run(*patterns, {"x gam", "ma y", ""}).blocked == "two");
  CHECK(Run(*patterns, {"x Beta"}).blocked == "two");
  CHECK(Run(*patterns, {"x beta"}).blocked == "one");
  CHECK(Run(*patterns, {"x b", "eta"}).blocked == "one");
  CHECK(Run(*patterns, {"x bet", "a"}).blocked == "two");
  CHECK(Run(*patterns, {"nothing"}).blocked.empty());
}

TEST_CASE("a text that stays open for too long cannot be checked") {
  const Guardrail guardrail = Blocking("g", {"(?s)BEGIN.*END"});
  const auto patterns = Patterns::Compile({&guardrail}, true);
  Flow flow;
  std::string out;
  CHECK(patterns->Push(flow, "a BEGIN", false, out).result == Result::kPassed);
  CHECK(out == "a ");
  Finding finding;
  size_t pushed = 0;
  while (finding.result == Result::kPassed && pushed < 2 * kHeldMax) {
    finding = patterns->Push(flow, std::string(1000, 'x'), false, out);
    pushed += 1000;
  }
  CHECK(finding.result == Result::kFailed);
  CHECK(finding.by == &guardrail);
  CHECK(pushed > kHeldMax - 2000);
  CHECK(out.size() == pushed + 7);  // a guardrail that allows errors lets it go on
}

TEST_CASE("a part of any size is searched, because only what is kept back is bounded") {
  const Guardrail guardrail = Blocking("g", {"top secret"});
  const auto patterns = Patterns::Compile({&guardrail}, true);
  const std::string filler(kHeldMax + 1, 'x');
  CHECK(Run(*patterns, {"top secret" + filler, "."}).blocked == "g");
  CHECK(Run(*patterns, {filler + "top se", "cret"}).blocked == "g");
  Flow flow;
  std::string out;
  CHECK(patterns->Push(flow, filler, false, out).result == Result::kPassed);
}

TEST_CASE("a repeat after flags or after an empty quote applies to what precedes them") {
  for (const std::string pattern : {"secrets(?i)?", "secrets\\Q\\E?"}) {
    const Guardrail guardrail = Blocking("g", {pattern});
    const auto patterns = Patterns::Compile({&guardrail}, true);
    CHECK(Run(*patterns, {std::string(500, '.') + "secret."}).blocked == "g");
    CHECK(Run(*patterns, {"a sec", "ret", "."}).blocked == "g");
  }
}

TEST_CASE("ten times the patterns take about ten times as long on a stream, and each of them is found") {
  std::mt19937 random(1);
  const auto word = [&random](size_t size) {
    constexpr std::string_view kLetters = "eeettaaooiinnsshrdlucmfwypvbgk";
    std::string out;
    while (out.size() < size) {
      out += kLetters[random() % kLetters.size()];
    }
    return out;
  };
  std::vector<std::string> parts;
  while (parts.size() < 3000) {
    parts.push_back(" " + word(2 + random() % 7));
  }
  const auto time_with = [&](size_t count) {
    std::vector<std::string> phrases;
    Guardrail guardrail = Blocking("g", {}, true);
    while (phrases.size() < count) {
      phrases.push_back(word(8) + " " + word(7));
      guardrail.patterns.push_back("\\b" + phrases.back() + "\\b");
    }
    const auto patterns = Patterns::Compile({&guardrail}, true);
    REQUIRE(patterns != nullptr);
    for (const std::string& phrase : {phrases.front(), phrases[count / 2], phrases.back()}) {
      const Passed passed = Run(*patterns, {"1 " + phrase.substr(0, 11), phrase.substr(11), ".", ""});
      CHECK(passed.blocked == "g");
      CHECK(passed.text == "1 ");
    }
    return CpuTimeOf([&] { CHECK(Run(*patterns, parts).blocked.empty()); });
  };
  CHECK(time_with(1000) < 60 * time_with(100));
}

}  // namespace aurora::guard
