// The table of roles, and the ties that it finds.
#include <string_view>

#include "dataplane/http/roles/table.h"
#include "dataplane/http/roles/ties.h"
#include "tests/support/test.h"

namespace aurora::roles {
namespace {

Tie TieOfText(std::string_view request) {
  dialect::JsonTree tree;
  REQUIRE(tree.Parse(request));
  return TieOf(tree.root());
}

}  // namespace

TEST_CASE("another case of a name keeps the roles that add checks, and none that hides a text") {
  CHECK(Name("Messages").Is(kConversation));
  CHECK(Name("INPUT_FILE_ID").Is(kBatchFile));
  CHECK_FALSE(Name("INPUT_FILE_ID").May(kKeyword));
  CHECK_FALSE(Name("Metadata").May(~Roles{0}));
}

TEST_CASE("the roles that scanners read have no conditions") {
  for (Roles role = kReference; role <= kFreeForm; role <<= 1) {
    REQUIRE_FALSE(NamesWith(role).empty());
    for (const std::string_view name : NamesWith(role)) {
      CHECK(Name(name).Is(role));
    }
  }
}

TEST_CASE("stored state ties a request to its provider in every protocol and spelling") {
  for (const char* request :
       {R"({"cachedContent":"c"})", R"({"cached_content":"c"})", R"({"previous_interaction_id":"i"})",
        R"({"store":false,"store":true})", R"({"contents":[{"parts":[{"file_data":{"file_uri":"f"}}]}]})",
        R"({"tools":[{"functionDeclarations":[],"googleSearch":{}}]})", R"({"tools":[{"type":"new","name":"n"}]})",
        R"({"tools":[],"toolConfig":{"tools":[{"systemTool":{}}]}})"}) {
    INFO(request);
    CHECK(TieOfText(request) == Tie::kState);
  }
  CHECK(TieOfText(R"({"tools":[{"type":"bash_20250124","name":"bash"},{"name":"f"}]})") == Tie::kVendorTool);
  CHECK(TieOfText(R"({"store":false,"conversation":null,"tools":[{"type":"function"},{"name":"f"}]})") == Tie::kNone);
}

}  // namespace aurora::roles
