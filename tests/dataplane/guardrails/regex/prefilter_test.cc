// What the prefilter looks for: no text that a pattern matches may be without it.
#include "dataplane/guardrails/regex/prefilter.h"

#include <random>
#include <string>
#include <vector>

#include <re2/re2.h>

#include "dataplane/guardrails/regex/needed.h"
#include "dataplane/guardrails/regex/rewrite.h"
#include "tests/support/test.h"

namespace aurora::regex {
namespace {

// The first byte of each place, or # for a class.
std::string Shown(const std::vector<Clause>& clauses) {
  std::string out;
  for (const Clause& clause : clauses) {
    out += out.empty() ? "" : " & ";
    for (const scan::Run& run : clause) {
      out += &run == clause.data() ? "" : "|";
      for (const scan::ByteSet& bytes : run) {
        out += bytes.count() > 2 ? '#' : static_cast<char>(bytes._Find_first());
      }
    }
  }
  return out;
}

std::string RandomText(const std::vector<std::string>& pieces, std::mt19937& random) {
  std::string out;
  for (size_t left = random() % 40; left > 0; --left) {
    out += pieces[random() % pieces.size()];
  }
  return out;
}

}  // namespace

TEST_CASE("each match of a pattern contains a run of each of its clauses") {
  const std::vector<std::pair<std::string, std::string>> rows = {
      {"AKIA[0-9A-Z]{16}", "AKIA#### & ########"},
      {R"(\b\d{3}-\d{2}-\d{4}\b)", "#-##-###"},
      {"(?:foo|bar)+", "foo|bar"},
      {"(abc){0,3}xyz", "xyz"},
      {"(?i)maxim", "MAXIM"},
      {"max(?i)", "max"},
      {"ab?c|xyz", ""},  // "ac" is too short
      {"(abc)?", ""},
      {R"(\w+)", ""},
      {"(?i)mask", "MASK"},
      {"(foo|bar).*XYZW", "XYZW & foo|bar"},
      {"foo.*XYZW|bar", "XYZW|bar"},
  };
  for (const auto& [pattern, runs] : rows) {
    INFO(pattern);
    CHECK(Shown(Needed(pattern, false)) == runs);
  }
  CHECK(Shown(Needed("maxim", true)) == "MAXIM");
}

TEST_CASE("a prefilter lets no match pass") {
  const std::vector<std::string> patterns = {"(?i)secret project \\w+",
                                             "password\\s*[:=]",
                                             "AKIA[0-9A-Z]{3}",
                                             "-----BEGIN [A-Z ]*PRIVATE KEY-----",
                                             "(?i)internal only",
                                             "ghp_[A-Za-z0-9]{2,}?x",
                                             "xox[bp]-[0-9]+",
                                             "(?i:do not) distribute",
                                             R"(\b\d{3}-\d{2}-\d{4}\b)",
                                             "eyJ[A-Za-z0-9_-]{2,}",
                                             "ü+ber",
                                             "(?i)über",
                                             "a(?:b|cd)e*fgh",
                                             "(?:one|t(?:wo|hree))!",
                                             R"(\Qa.b(\E+c)",
                                             "x{2,3}yz$",
                                             "^k(?i)ELvin",
                                             "[^a]bcd",
                                             "(?i)[r-t]top",
                                             "a{3}?bc",
                                             "(?i)kelvin",
                                             "(?i)secret|stop",
                                             "(one|bcd).*(?:top|fgh)+.*123"};
  const std::vector<std::string> pieces = {
      "secret", "ſecret", "SECRET", " project ", "password", " ",           ":",           "=",        "AKIA",
      "0",      "12",     "123",    "-",         "-----",    "BEGIN ",      "PRIVATE KEY", "Internal", " only",
      "ghp_",   "x",      "xoxb-",  "do not",    "DO NOT",   " distribute", "eyJ",         "ü",        "Ü",
      "ber",    "a",      "b",      "cd",        "e",        "fgh",         "one",         "t",        "wo",
      "hree",   "!",      "a.b(",   "(",         "c",        "yz",          "\n",          "k",        "K",
      "K",      "elvin",  "bcd",    "top",       "s",        "ſtop",        "aaa"};
  std::mt19937 random(7);  // NOLINT: the same texts each time
  size_t matches = 0;
  size_t spared = 0;
  for (const std::string& pattern : patterns) {
    INFO(pattern);
    const RE2 regex(Grouped(pattern, false));
    REQUIRE(regex.ok());
    const auto prefilter = Prefilter::Build({{pattern}});
    for (int i = 0; prefilter != nullptr && i < 4000; ++i) {
      const std::string text = RandomText(pieces, random);
      const bool match = RE2::PartialMatch(text, regex);
      const bool found = prefilter->MayMatch(text);
      matches += match ? 1 : 0;
      spared += found ? 0 : 1;
      if (match && !found) {
        FAIL(text);
      }
    }
  }
  CHECK(matches > 500);
  CHECK(spared > 20'000);
}

TEST_CASE("words that stand far apart reach RE2 only if a match could span what lies between them") {
  const auto prefilter = Prefilter::Build({{R"(reveal\s+(\w+\s+)*prompt)"}});
  const std::string gap(300, ' ');
  CHECK(prefilter->MayMatch("reveal" + gap + "a" + gap + "prompt"));
  CHECK_FALSE(prefilter->MayMatch("reveal" + gap + "=" + gap + "prompt"));
}

TEST_CASE("a prefilter finds a match at every position of a long text, whatever stands between its words") {
  const std::vector<std::pair<std::string, std::string>> betweens = {
      {R"(\s+)", " \n\t"},    {".+", "=;"},          {"[^a]+", "=;"},
      {R"(\W+)", "=;"},       {R"(\x3d+)", "=="},    {R"(\Q(=\E+)", "(=="},
      {"(?i:q+)", "QQ"},      {"(?i:k+)", "\u212A"}, {"(?i:\u212A+)", "K"},
      {"[[:punct:]]+", "=;"}, {"[]:-=]+", "];"},     {R"(\b(=|;)+\b)", "=;"},
      {"é+", "éé"},           {"={02}", "={02}"},    {"={1,1000000000}", "={1,1000000000}"}};
  for (const auto& [syntax, text] : betweens) {
    const std::string pattern = "reveal" + syntax + "prompt";
    INFO(pattern);
    REQUIRE(RE2::FullMatch("reveal" + text + "prompt", pattern));
    const auto prefilter = Prefilter::Build({{pattern}});
    for (size_t at = 0; at < 600; ++at) {
      REQUIRE(prefilter->MayMatch(std::string(600, '#').insert(at, "reveal" + text + "prompt")));
    }
  }
}

}  // namespace aurora::regex
