#include "dataplane/base/json/json.h"

#include <string>
#include <string_view>
#include <vector>

#include "tests/support/test.h"

namespace aurora::dialect {

TEST_CASE("a JSON tree accepts exactly the grammar of RFC 8259") {
  JsonTree tree;
  for (const std::string_view valid : {"0", "-0.5e+7", "1E2", " true ", "null", R"("\u00e9\/")", "[ ]", "{ }",
                                       "[ 1 , -2 ]", R"([1,"a",2])", R"({"":{"a" : [{},[1]] , "b":false}})"}) {
    INFO(valid);
    CHECK(tree.Parse(valid));
    for (size_t size = 0; valid.find_first_of("[{\"") == 0 && size < valid.size(); ++size) {
      const std::vector<char> cut(valid.begin(), valid.begin() + size);  // so that a sanitizer sees its end
      CHECK_FALSE(tree.Parse({cut.data(), cut.size()}));
    }
  }
  for (const std::string_view invalid :
       {"",          "01",  "-",           "+1",        "1.",        ".5",    "1e",         "1e+",
        "tru",       "nul", R"("\x")",     R"("\u12")", "\"\n\"",    "[1,]",  "[,1]",       "[1 2]",
        R"(["a",])", "[}",  R"({"a":1,})", R"({"a"})",  R"({"a":})", "{a:1}", R"({"a":1])", "{} {}"}) {
    INFO(invalid);
    CHECK_FALSE(tree.Parse(invalid));
    CHECK_FALSE(tree.root());
  }
}

TEST_CASE("only an array of numbers alone has no elements of its own") {
  JsonTree tree;
  REQUIRE(tree.Parse(R"({"a":[1, 2],"b":[1, 2, "c"]})"));
  CHECK(tree.root()["a"].raw() == "[1, 2]");
  CHECK(tree.root()["a"].values() == 1);
  CHECK(tree.root()["b"].values() == 4);
}

TEST_CASE("only the objects in the document's own lists can be skipped") {
  constexpr std::string_view kSkipped = R"({"x":1})";
  std::vector<std::string> asked;
  const auto skip = [&](std::string_view list, std::string_view rest) {
    asked.emplace_back(list);
    return rest.starts_with(kSkipped) ? kSkipped.size() : 0;
  };
  JsonTree tree;
  REQUIRE(tree.Parse(R"({"a":[{"x":1},{"y":[{"x":1}]},[{"x":1}]],"b":{"c":{"x":1}},"d":[{}]})", skip));
  CHECK(asked == std::vector<std::string>{"a", "a", "d"});
  const Json first = *tree.root()["a"].begin();
  CHECK((first.is_object() && first.raw() == kSkipped && !first["x"]));
  CHECK(tree.root()["b"]["c"]["x"].Int() == 1);
}

TEST_CASE("a value without children has a null first element, whatever follows it in the tree") {
  JsonTree tree;
  REQUIRE(tree.Parse(R"([{"error":"of an earlier document"}])"));
  REQUIRE(tree.Parse("[1]"));
  CHECK(!tree.root().empty());
  CHECK(!*tree.root().begin());
  REQUIRE(tree.Parse(R"({"numbers":[1],"empty":{},"text":"a","last":true})"));
  for (const Json member : tree.root()) {
    CHECK(!*member.begin());
  }
}

}  // namespace aurora::dialect
