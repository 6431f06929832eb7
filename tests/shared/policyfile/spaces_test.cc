// Files with the line ends and spaces of other programs give the same values.
#include "shared/yaml/spaces.h"

#include "absl/strings/str_replace.h"
#include "shared/policyfile/documents.h"
#include "tests/support/test.h"

namespace aurora::policyfile {
namespace {

// ~ stands for a space that indents or separates, and ^ for one that is part of a value.
constexpr const char* kSpaced = R"(kind:~Alias~
name:~a^b~#~it's:~a comment
spec:
~~list:
~~-~one:~1
~~~~two:~[a^b,~'c''^d'~,~{e:~"f:^\"^g"}]
~~-~it's^plain:^text
~~text:~&anchor~|
~~~~first:^line^
~~~~^second
~~last:~-1~
)";

TEST_CASE("any line end and any space between tokens give the same values, and the spaces of values stay") {
  const std::string space = GENERATE(" ", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x83", "\xe3\x80\x80");
  const std::string end = GENERATE("\n", "\r\n", "\r");
  const std::string wanted = absl::StrReplaceAll(kSpaced, {{"plain:^", "plain: "}, {"~", " "}, {"^", space}});
  const std::string saved = absl::StrReplaceAll(kSpaced, {{"~", space}, {"^", space}, {"\n", end}});
  const auto values = ParseValues(saved);
  REQUIRE(values.ok());
  CHECK(*values == *ParseValues(wanted));
  CHECK(values->front()["name"] == "a" + space + "b");
  CHECK(values->front()["spec"]["text"] == "first:" + space + "line" + space + "\n" + space + "second\n");
  CHECK(values->front()["spec"]["list"][0]["two"][2]["e"] == "f:" + space + "\"" + space + "g");
  CHECK(Lines(saved).Of(0, "spec.last") == 11);
}

TEST_CASE("no-break spaces are accepted between the tokens of JSON, and kept in French text") {
  CHECK(ParseValues("{\r\xc2\xa0\"a\"\xc2\xa0:\xc2\xa0\"b\xc2\xa0\"\r}")->front().dump() == "{\"a\":\"b\xc2\xa0\"}");
  const std::string french = "text: Note\xc2\xa0:\xc2\xa0oui\xc2\xa0#1\n";
  CHECK(yaml::WithPlainSpaces(french) == french);
}

TEST_CASE("a code fence or a // comment is named as the cause") {
  CHECK(ParseValues("```yaml\na: 1\n```\n").status().ToString().find("Markdown") != std::string::npos);
  CHECK(ParseValues("// keys\n{\"a\": 1}").status().ToString().find("// comment") != std::string::npos);
}

}  // namespace
}  // namespace aurora::policyfile
