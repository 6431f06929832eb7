#include "shared/policyfile/yaml.h"

#include <nlohmann/json.hpp>

#include "shared/policyfile/documents.h"
#include "tests/support/test.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

TEST_CASE("YAML output reads back as the same value") {
  const Json body = Json::parse(
      R"({"kind":"K","name":"no: \"x\"","spec":{"a":[],"b":[{"c":1,"d":null},"y"],"true":{},
      "n":"- x","m":[[1,2],[3]],"t":"true","u":"No","v":"e5","w":"plain/word-1","x":"5e3","z":"a: b"}})");
  const auto back = ParseDocuments(ToYaml(body), "");
  INFO(ToYaml(body));
  REQUIRE(back.ok());
  CHECK(back->at(0).spec == body["spec"]);
  CHECK(body["name"] == back->at(0).name);
  const std::string file = FileOf(Json::array({body, body}));
  INFO(file);
  const auto documents = ParseDocuments(file, "");
  REQUIRE(documents.ok());
  CHECK(documents->at(1).spec == body["spec"]);
  CHECK(file.find("w: plain/word-1\n") != std::string::npos);
}

}  // namespace
}  // namespace aurora::policyfile
