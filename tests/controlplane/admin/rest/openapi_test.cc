// The OpenAPI description. tests/e2e/policy/soak_openapi.py compares it with a running node.
#include <set>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"
#include "shared/schema/kinds.h"
#include "tests/controlplane/admin/rest/fixture.h"

namespace aurora::admin {
namespace {

nlohmann::json Described(const std::string& name) {
  const testing::Rest rest;
  const testing::HttpAnswer response = testing::Http(rest.port(), "GET", "/admin/api/v1/" + name, "");
  REQUIRE(response.status == 200);
  return nlohmann::json::parse(response.body);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the document
void CheckReferences(const nlohmann::json& document, const nlohmann::json& value) {
  if (value.is_object() && value.contains("$ref")) {
    CAPTURE(value);
    CHECK(document.contains(nlohmann::json::json_pointer(value["$ref"].get<std::string>().substr(1))));
  }
  if (value.is_structured()) {
    for (const nlohmann::json& inner : value) {
      CheckReferences(document, inner);
    }
  }
}

TEST_CASE("every route has a Shape: its method of AdminService, or a valid description of its own") {
  const rest::EntityRoutes entities(kinds::All());
  for (const std::span<const rest::Route> table : rest::Tables(entities)) {
    for (const rest::Route& route : table) {
      CAPTURE(route.pattern);
      const rest::Shape& shape = route.shape;
      CHECK((shape.patch.empty() || nlohmann::json::accept(shape.patch)));
      CHECK((shape.method.empty() ? !shape.patch.empty() : access::FindCall(shape.method) != nullptr));
    }
  }
}

TEST_CASE("the description needs no token, names each operation once, and defines what it refers to") {
  const nlohmann::json document = Described("openapi.json");
  std::set<std::string> names;
  for (const nlohmann::json& path : document["paths"]) {
    for (const nlohmann::json& operation : path) {
      CHECK(names.insert(operation["operationId"].get<std::string>()).second);
    }
  }
  for (const char* name : {"CreateAuthKey", "PutProvider", "ListBudgets", "PutWebhook", "TestWebhook", "Apply"}) {
    CHECK(names.contains(name));
  }
  CheckReferences(document, document);
  for (const auto& [name, schema] : document["components"]["schemas"].items()) {
    CAPTURE(name);
    CHECK(schema.value("type", "") == "object");
  }
}

TEST_CASE("a workflow is addressed by its id, because its name is only a label") {
  const nlohmann::json paths = Described("openapi.json")["paths"];
  CHECK(paths.contains("/admin/api/v1/workflows/{id}"));
  CHECK(paths.contains("/admin/api/v1/workflows/{id}/deactivate"));
  CHECK(paths.contains("/admin/api/v1/guardrails/{name}"));
}

TEST_CASE("the report of teams and the list of stored teams have their own schemas") {
  nlohmann::json schemas = Described("openapi.json")["components"]["schemas"];
  CHECK(schemas["ListTeamsResponse"]["properties"]["teams"]["items"]["$ref"] == "#/components/schemas/Team");
  CHECK(schemas["ListStoredTeamsResponse"]["properties"]["teams"]["items"]["$ref"] == "#/components/schemas/TeamSpec");
}

TEST_CASE("no route comes after a more general one that would take its paths") {
  const rest::EntityRoutes entities(kinds::All());
  std::set<std::string_view> earlier;
  for (const std::span<const rest::Route> table : rest::Tables(entities)) {
    for (const rest::Route& route : table) {
      if (earlier.contains(route.pattern)) {
        continue;
      }
      for (const std::string_view pattern : earlier) {
        CAPTURE(pattern, route.pattern);
        std::string_view captured;
        CHECK_FALSE(rest::Matches(pattern, route.pattern, &captured));
      }
      earlier.insert(route.pattern);
    }
  }
}

TEST_CASE("the schema of policy files has every kind that files hold") {
  const nlohmann::json document = Described("policy.schema.json");
  const std::set<std::string> described = document["$defs"]["Document"]["properties"]["kind"]["enum"];
  for (const schema::KindInfo& info : schema::kKindTable) {
    CHECK(described.contains(std::string(info.names.kind)) == schema::IsInFiles(info));
  }
  CheckReferences(document, document);
}

}  // namespace
}  // namespace aurora::admin
