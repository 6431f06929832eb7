#include "shared/policyfile/documents.h"

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "tests/support/test.h"

namespace aurora::policyfile {
namespace {

std::string Mistake(std::string_view text, std::string_view kind = "") {
  return std::string(Std(ParseDocuments(text, kind).status().message()));
}

TEST_CASE("one JSON object, an array of them and YAML say the same") {
  const std::string object = R"({"kind":"Alias","name":"fast","spec":{"targets":[{"model":"a/b","weight":2}]}})";
  const std::string yaml = "kind: Alias\nname: fast\nspec:\n  targets:\n    - model: a/b\n      weight: 2\n";
  const auto one = ParseDocuments(object, "");
  const auto many = ParseDocuments("[" + object + "," + object + "]", "");
  const auto block = ParseDocuments("---\n" + yaml + "---\n" + yaml + "...\n", "");
  REQUIRE(one.ok());
  REQUIRE(many.ok());
  REQUIRE(block.ok());
  CHECK(many->size() == 2);
  CHECK(block->size() == 2);
  CHECK(block->at(1).spec == one->at(0).spec);
  CHECK(block->at(1).name == "fast");
}

TEST_CASE("JSON objects may stand one behind the other, and the one that is none is named") {
  const std::string object = R"({"kind":"Alias","name":"}{\"\\","spec":{}})";
  for (const char* between : {"", "\n", " \n\t"}) {
    const auto all = ParseDocuments(absl::StrCat(object, between, object, between, object, "\n"), "");
    REQUIRE(all.ok());
    REQUIRE(all->size() == 3);
    CHECK(all->at(2).name == "}{\"\\");
  }
  CHECK(Mistake(object + "\n{\"kind\":}") == "document 2: not JSON at byte 9");
  CHECK(Mistake(object + " x") == "document 2: not JSON at byte 1");
  CHECK(Mistake(object + "}") == "document 2: not JSON at byte 1");
}

TEST_CASE("a merge key adds the fields of its anchors; own fields win, then those of the earlier anchor") {
  const auto values = ParseValues(
      "a: &a {x: 1, y: 1}\n"
      "b: &b {<<: *a, y: 2, z: 2}\n"
      "c: {x: 3, <<: [*b, *a]}\n"
      "d: {\"<<\": *a}\n");
  REQUIRE(values.ok());
  CHECK(values->at(0)["b"].dump() == R"({"y":2,"z":2,"x":1})");
  CHECK(values->at(0)["c"].dump() == R"({"x":3,"y":2,"z":2})");
  CHECK(values->at(0)["d"].dump() == R"({"<<":{"x":1,"y":1}})");
  for (const char* wrong : {"5", "", "[[]]", "anchor"}) {
    CHECK(Mistake(absl::StrCat("a: 1\n<<: ", wrong, "\n")) ==
          "line 2: <<: want *ANCHOR of an object, or a list of them");
  }
  CHECK(Mistake("<<: {a: 1}\n<<: {b: 1}\n") == "line 2: \"<<\" is given twice");
}

TEST_CASE("merge keys count towards the bounds on depth and size") {
  CHECK(Mistake("a: &a {<<: *a}\n") == "nested too deep or too large");
  std::string text = "a0: &a0 {x: 1}\n";
  for (int i = 1; i < 14; ++i) {
    absl::StrAppend(&text, "a", i, ": &a", i, " {<<: [*a", i - 1, ", *a", i - 1, ", *a", i - 1, "]}\n");
  }
  CHECK(Mistake(text) == "nested too deep or too large");
}

TEST_CASE("YAML scalars are typed and quoted ones are text") {
  const auto documents = ParseDocuments(
      "kind: K\nname: \"007\"\nspec: {a: 5, b: \"5\", c: true, d: null, e: 1.5, f: no, g: "
      "2026-07-28T10:00:00Z}\n",
      "");
  REQUIRE(documents.ok());
  CHECK(documents->at(0).name == "007");
  CHECK(documents->at(0).spec.dump() ==
        R"({"a":5,"b":"5","c":true,"d":null,"e":1.5,"f":"no","g":"2026-07-28T10:00:00Z"})");
}

TEST_CASE("a list of documents, other cases and tabs are read as they are meant") {
  const auto list =
      ParseDocuments("- KIND: alias\n  Name: a\n  spec: {}\n- kind: RATELIMIT\n  name: 7\n  spec: {}\n", "");
  REQUIRE(list.ok());
  REQUIRE(list->size() == 2);
  CHECK(list->at(0).kind == "Alias");
  CHECK(list->at(1).kind == "RateLimit");
  CHECK(list->at(1).name == "7");
  const auto tabs = ParseDocuments("kind: Alias\nname: a\nspec:\n\ttargets:\n\t- model: m\n\t  weight: 3\n", "");
  REQUIRE(tabs.ok());
  CHECK(tabs->at(0).spec.dump() == R"({"targets":[{"model":"m","weight":3}]})");
  CHECK(Mistake("kind: Alias\nspec:\n  a: 1\n\tb: 2\n") ==
        "line 4 begins with a tab, and line 3 with spaces; use one of them");
}

TEST_CASE("a kind may be called like its group of commands") {
  CHECK(KindOf("aliases") == "Alias");
  CHECK(KindOf("rate-limits") == "RateLimit");
  CHECK(KindOf("keys") == "AuthKey");
  CHECK(KindOf("Aliass") == "Aliass");
  CHECK(ParseDocuments("kind: providers\nname: a\nspec: {}\n", "")->at(0).kind == "Provider");
}

TEST_CASE("a number that may be thousands stays as it was typed") {
  const auto documents =
      ParseDocuments("kind: K\nname: n\nspec: {a: 1.000, b: 12.500, c: 4.125, d: 0.150, e: 1.50}\n", "");
  REQUIRE(documents.ok());
  CHECK(documents->at(0).spec.dump() == R"({"a":"1.000","b":"12.500","c":4.125,"d":0.15,"e":1.5})");
}

TEST_CASE("a group's documents may leave the kind out and have no other") {
  CHECK(ParseDocuments(R"({"name":"a","spec":{}})", "Model")->at(0).kind == "Model");
  CHECK(Mistake(R"({"kind":"Alias","name":"a","spec":{}})", "Model").find("want Model") != std::string::npos);
}

TEST_CASE("documents that are none are named by number") {
  CHECK(Mistake("") == "no document in it");
  CHECK(Mistake(R"([{"kind":"A","name":"a","spec":{}},{"kind":"A"}])") ==
        "document 2: name is missing, want kind, name and spec");
  CHECK(Mistake("kind: A\nname: a\nspec: {}\n---\nkind: A\nname: b\n") ==
        "document 2 on line 5: spec is missing, want kind, name and spec");
  CHECK(Mistake(R"({"kind":"A","name":"a","specs":{}})") ==
        "document 1: \"specs\": no such field, want kind, name and spec");
  CHECK(Mistake(R"({"kind":1,"name":"a","spec":{}})") == "document 1: kind: want text");
  CHECK(Mistake("just text").starts_with("document 1: want {"));
  CHECK(Mistake("a: [1").find("not YAML") != std::string::npos);
  CHECK(Mistake(R"({"kind":"A","kind":"B"})") == "\"kind\" is given twice");
  CHECK(Mistake("kind: A\nname: a\nspec: {}\nkind: B\nname: b\nspec: {}\n") ==
        "line 4: \"kind\" is given twice; documents need a line --- between them");
  CHECK(Mistake("kind: A\nname: a\nspec:\n  x: 1\n  x: 2\n") == "line 5: \"x\" is given twice");
  CHECK(Mistake("kind: A\nname: a\nspec:\n  [1]: 2\n").starts_with("line 4: a list"));
}

TEST_CASE("the line of a field is found in every form, and that of what encloses it if it is missing") {
  const std::string yaml =
      "# head\nkind: Alias\nname: a\nspec: {}\n---\nkind: Alias\nname: b\nspec:\n  targets:\n"
      "  - model: x/y\n    weight: -1\n";
  CHECK(Lines(yaml).Of(1, "spec.targets[0].weight") == 11);
  CHECK(Lines(yaml).Of(1, "spec.targets[0].order") == 10);
  CHECK(Lines(yaml).Of(1, "") == 6);
  CHECK(Lines("- kind: a\n  name: b\n- kind: c\n  Name: d\n").Of(1, "name") == 4);
  CHECK(Lines("kind: a\nspec:\n\tx:\n\t\ty: 1\n").Of(0, "spec.x.y") == 4);
  CHECK(Lines("[{\"kind\":\"a\"},\n {\"kind\":\"b\",\n  \"spec\":{\"x\":1}}]").Of(1, "spec.x") == 3);
  CHECK(Lines("{\"kind\":\"a\"}\n\n{\"kind\":\"b\"}\n").Of(1, "kind") == 3);
  CHECK(Lines(yaml).Of(7, "kind") == 0);
}

TEST_CASE("a mistake of the node is told with its place in the file") {
  const std::string yaml = "kind: Alias\nname: a\nspec: {}\n---\nkind: Alias\nname: b\nspec:\n  x: 1\n";
  const auto documents = ParseDocuments(yaml, "");
  REQUIRE(documents.ok());
  const auto place = [&](std::string_view text, std::string_view message) {
    const auto mistake = ReadMistake(message, documents->size());
    return mistake.has_value() ? PlaceOf(text, *documents, *mistake) + std::string(mistake->text) : "";
  };
  CHECK(place(yaml, "documents[1].spec.x: no such field") == "line 8: Alias b: spec.x: no such field");
  CHECK(place("", "documents[1].spec.x: no such field") == "Alias b: spec.x: no such field");
  CHECK(place(yaml, "documents[0]: is there twice") == "line 1: Alias a: is there twice");
  CHECK(place(yaml, "documents[2].name: want text").empty());
  CHECK(place(yaml, "the store is closed").empty());
}

TEST_CASE("a text that has no end for the parser is refused") {
  for (const char* text : {",a:\n  0 b", "kind: a\n---\n,", ", ", "} a", "] a"}) {
    INFO(text);
    CHECK(Mistake(text).find("not YAML") != std::string::npos);
  }
  CHECK(ParseValues("---\n---\n...\n---\n")->empty());
}

TEST_CASE("a text that is deep or grows by aliases is refused") {
  CHECK_FALSE(Mistake(std::string(100000, '[')).empty());
  CHECK_FALSE(Mistake("a: " + std::string(100000, '[')).empty());
  std::string bomb = "a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n";
  for (int i = 1; i < 8; ++i) {
    const std::string last = "*a" + std::to_string(i - 1);
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" + last;
    for (int k = 0; k < 9; ++k) {
      bomb += "," + last;
    }
    bomb += "]\n";
  }
  CHECK(Mistake(bomb) == "nested too deep or too large");
}

}  // namespace
}  // namespace aurora::policyfile
