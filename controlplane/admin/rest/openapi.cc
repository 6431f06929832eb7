#include "controlplane/admin/rest/openapi.h"

#include <algorithm>
#include <set>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/json/parse.h"
#include "shared/policyfile/schema.h"
#include "shared/protojson/schema.h"

namespace aurora::admin::rest {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::MethodDescriptor;
using protojson::Use;
using Json = nlohmann::ordered_json;

// What the messages do not say.
constexpr std::string_view kDocumentFrame = R"({
  "openapi": "3.1.0",
  "info": {"title": "Aurora admin API", "version": "1", "license": {"name": "Apache 2.0", "identifier": "Apache-2.0"},
           "description": "A request that fits its schema can still get 400, whose `param` names the invalid field."},
  "security": [{"adminToken": []}],
  "paths": {},
  "components": {
    "securitySchemes": {"adminToken": {"type": "http", "scheme": "bearer"}},
    "responses": {"Error": {"description": "An error",
                            "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Error"}}}}}
  }
})";
constexpr std::string_view kErrorSchema = R"({
  "type": "object", "required": ["error"],
  "properties": {"error": {
    "type": "object", "required": ["type", "message", "param", "code"],
    "properties": {"type": {"type": "string"}, "message": {"type": "string"},
                   "param": {"type": ["string", "null"]}, "code": {"type": "string"}}}}
})";
// Query parameters whose values differ from the type of their field.
constexpr std::string_view kParameterSchemas = R"({
  "wait": {"type": "string", "enum": ["local", "all"]},
  "models": {"type": "string", "description": "`true` adds the models"},
  "cluster": {"type": "string", "description": "`true` covers every node"},
  "by_node": {"type": "string", "description": "`true` adds the traffic of each node"},
  "timeout_ms": {"type": "integer", "minimum": 0, "maximum": 60000},
  "revert_on_errors": {"type": "string", "description": "A duration such as `10m`"},
  "no_history": {"type": "boolean"},
  "page_size": {"type": "integer", "minimum": 0, "maximum": 1000},
  "last": {"type": "integer", "minimum": 0, "maximum": 1000}
})";
// Fields that hold JSON as text, which REST shows as JSON.
constexpr std::string_view kEmbeddedJson = R"({
  "AppliedDocument": {"properties": {
    "before": {"type": ["object", "null"]}, "after": {"type": ["object", "null"]},
    "changes": {"type": "array", "items": {
      "type": "object", "required": ["field", "before", "after"],
      "properties": {"field": {"type": "string"}, "before": {}, "after": {}}}}}},
  "GetAuditResponse": {"properties": {
    "before": {"type": ["object", "string", "null"]}, "after": {"type": ["object", "string", "null"]}}},
  "EntityEditInput": {"required": ["kind"], "properties": {
    "before": {"type": ["object", "null"]}, "after": {"type": ["object", "null"]}}},
  "ApplyDocumentInput": {"required": ["kind", "spec"], "properties": {
    "spec": {"type": "object", "description": "See policy.schema.json"}}}
})";

Json ParseConstant(std::string_view text) {
  return ParseOrderedJson(text);
}

Json JsonContent(Json schema) {
  return {{"application/json", {{"schema", std::move(schema)}}}};
}

std::string VerbOf(http::Method method) {
  constexpr std::string_view kVerbs[] = {"get", "head", "post", "put", "delete", "patch"};
  return std::string(kVerbs[static_cast<size_t>(method)]);
}

// "" if the pattern has none.
std::string VariableOf(std::string_view pattern) {
  const size_t mark = pattern.find_first_of(":*");
  if (mark == std::string_view::npos) {
    return "";
  }
  return std::string(pattern.substr(mark + 1, pattern.find('/', mark) - mark - 1));
}

std::string PathTemplateOf(const Route& route) {
  std::string path = "/admin/api/v1/" + std::string(route.pattern);
  if (const std::string variable = VariableOf(route.pattern); !variable.empty()) {
    path.replace(path.find_first_of(":*"), variable.size() + 1, "{" + variable + "}");
  }
  return path;
}

// "usage/user-paths" gives "UsageUserPaths".
std::string CamelCase(std::string_view text) {
  std::string out;
  bool upper = true;
  for (const char c : text) {
    const bool letter = absl::ascii_isalnum(static_cast<unsigned char>(c));
    if (letter) {
      out += upper ? absl::ascii_toupper(static_cast<unsigned char>(c)) : c;
    }
    upper = !letter;
  }
  return out;
}

const FieldDescriptor* FindParameterField(const Descriptor& request, const std::string& name) {
  const FieldDescriptor* field = request.FindFieldByName(name);
  for (int i = 0; field == nullptr && i < request.field_count(); ++i) {
    const Descriptor* const inner = request.field(i)->message_type();
    field = inner == nullptr ? nullptr : inner->FindFieldByName(name);
  }
  return field;
}

// Describes one route.
class Operation {
 public:
  Operation(const Route& route, protojson::Schemas& schemas)
      : route_(route),
        schemas_(schemas),
        method_(v1::AuthKey::descriptor()->file()->service(0)->FindMethodByName(std::string(route.shape.method))) {}

  // Another route may have the same.
  std::string Name() const {
    std::string name(route_.shape.method);
    if (route_.kind == nullptr) {
      return route_.shape.patch.empty() ? name : ParseConstant(route_.shape.patch).value("operationId", name);
    }
    if (name == "ListEntities") {
      // A report such as ListTeams keeps its name, and with it the schema of its response.
      const std::string plural = CamelCase(route_.kind->list);
      return (method_->service()->FindMethodByName("List" + plural) == nullptr ? "List" : "ListStored") + plural;
    }
    const bool create = name == "PutEntity" && route_.method == http::Method::kPost;
    return (create ? "Create" : name.substr(0, name.find("Entity"))) + std::string(route_.kind->name);
  }

  Json Describe(const std::string& name) {
    const std::string_view tag = std::string_view(route_.pattern).substr(0, route_.pattern.find('/'));
    Json operation = {{"operationId", name}, {"tags", Json::array({tag})}};
    if (const access::CallRule* const rule = access::FindCall(route_.shape.method); rule != nullptr) {
      operation["description"] = "Roles: " + RolesOf(*rule) + ".";
    }
    operation["parameters"] = Parameters();
    if (Json body = RequestBody(name); !body.is_null()) {
      operation["requestBody"] = std::move(body);
    }
    operation["responses"] = Responses();
    if (!route_.shape.patch.empty()) {
      operation.merge_patch(ParseConstant(route_.shape.patch));
    }
    return operation;
  }

 private:
  static std::string RolesOf(const access::CallRule& rule) {
    std::string roles;
    for (const absl::string_view role : absl::StrSplit(access::RoleNames(), ", ")) {
      if (access::Check(Std(role), rule.method, false).ok()) {
        roles.append(roles.empty() ? "" : ", ").append(Std(role));
      }
    }
    return roles;
  }

  const Descriptor& Entity() const {
    return route_.kind != nullptr ? *route_.kind->prototype()->GetDescriptor()
                                  : *method_->output_type()->field(0)->message_type();
  }

  Json QuerySchema(const std::string& name) const {
    if (const Json known = ParseConstant(kParameterSchemas); known.contains(name)) {
      return known[name];
    }
    const FieldDescriptor* const field =
        method_ == nullptr ? nullptr : FindParameterField(*method_->input_type(), name);
    const auto type = field == nullptr ? FieldDescriptor::CPPTYPE_STRING : field->cpp_type();
    if (type == FieldDescriptor::CPPTYPE_INT32 || type == FieldDescriptor::CPPTYPE_INT64) {
      return {{"type", "integer"}, {"minimum", 0}};
    }
    if (type == FieldDescriptor::CPPTYPE_DOUBLE) {
      return {{"type", "number"}, {"minimum", 0}};
    }
    return {{"type", type == FieldDescriptor::CPPTYPE_BOOL ? "boolean" : "string"}};
  }

  Json Parameters() const {
    const Json text = {{"type", "string"}};
    Json parameters = Json::array();
    if (const std::string variable = VariableOf(route_.pattern); !variable.empty()) {
      parameters.push_back({{"name", variable}, {"in", "path"}, {"required", true}, {"schema", text}});
      parameters.back()["schema"]["minLength"] = 1;
      if (route_.pattern.find('*') != std::string_view::npos) {
        parameters.back()["description"] = "May contain /, encoded or not.";
        parameters.back()["example"] = "openai/gpt-4o";
      }
    }
    for (const absl::string_view piece : absl::StrSplit(Absl(route_.query), ' ', absl::SkipEmpty())) {
      const std::string name(piece);
      parameters.push_back({{"name", name}, {"in", "query"}, {"schema", QuerySchema(name)}});
      if (route_.method == http::Method::kGet && parameters.back()["schema"]["type"] == "boolean") {
        parameters.back()["allowEmptyValue"] = true;  // it means false
      }
    }
    if (!EntityKindOf(route_).empty()) {
      for (const char* const condition : {"If-Match", "If-None-Match"}) {
        parameters.push_back({{"name", condition}, {"in", "header"}, {"schema", text}});
      }
    }
    return parameters;
  }

  bool TakesEntity() const {
    const Descriptor& request = *method_->input_type();
    const Descriptor& response = *method_->output_type();
    if (route_.kind != nullptr) {
      return route_.shape.method == "PutEntity";
    }
    return request.field_count() > 0 && response.field_count() > 0 && !request.field(0)->is_repeated() &&
           request.field(0)->message_type() != nullptr && route_.shape.gives != Shape::Gives::kResponse &&
           request.field(0)->message_type() == response.field(0)->message_type();
  }

  // Null: it takes none.
  Json RequestBody(const std::string& name) {
    if (route_.method == http::Method::kGet || route_.method == http::Method::kDelete) {
      return nullptr;
    }
    Json content = Json::object();
    bool required = route_.takes_files;
    if (route_.shape.method == "PlanChange") {
      content = JsonContent({{"type", "object"}, {"description", "The body of the write at `path`."}});
    } else if (method_ != nullptr && TakesEntity()) {
      content = JsonContent(schemas_.Ref(Entity(), Use::kInput));
      required = true;
    } else if (method_ != nullptr && route_.kind == nullptr) {
      Json request = schemas_.Object(*method_->input_type(), Use::kInput);
      request["properties"].erase("options");
      request["properties"].erase(VariableOf(route_.pattern));
      if (!request["properties"].empty()) {
        content = JsonContent(schemas_.Define(name + "Input", std::move(request)));
      }
    }
    if (route_.takes_files) {
      content["application/yaml"] = Json::object();
    }
    return content.empty() ? Json() : Json{{"required", required}, {"content", std::move(content)}};
  }

  Json Written() {
    Json schema = schemas_.Object(Entity(), Use::kOutput);
    schema["properties"]["propagation"] = schemas_.Ref(*v1::Propagation::descriptor(), Use::kOutput);
    schema["required"].push_back("propagation");
    return WithWarnings("Written" + Entity().name(), std::move(schema));
  }

  Json WithWarnings(const std::string& name, Json schema) {
    schema["properties"]["warnings"] = {{"type", "array"}, {"items", {{"type", "string"}}}};
    return schemas_.Define(name, std::move(schema));
  }

  Json EntityList() {
    Json schema = schemas_.Object(*method_->output_type(), Use::kOutput);
    const std::string member(route_.kind->list);
    schema["properties"].erase("entities");
    schema["properties"][member] = {{"type", "array"}, {"items", schemas_.Ref(Entity(), Use::kOutput)}};
    Json& required = schema["required"];
    std::replace(required.begin(), required.end(), Json("entities"), Json(member));
    if (route_.kind->writes != kinds::Writes::kOnce) {
      schema["properties"].erase("in_force");
      required.erase(std::remove(required.begin(), required.end(), Json("in_force")), required.end());
    }
    return schemas_.Define(Name() + "Response", std::move(schema));
  }

  Json Result() {
    if (!route_.shape.response.empty()) {
      const std::string name = "aurora.v1." + std::string(route_.shape.response);
      return schemas_.Ref(*google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(name),
                          Use::kOutput);
    }
    if (method_ == nullptr) {
      return {{"type", "object"}};
    }
    const Descriptor& response = *method_->output_type();
    switch (route_.shape.gives) {
      case Shape::Gives::kEntity:
        return schemas_.Ref(Entity(), Use::kOutput);
      case Shape::Gives::kWritten:
        return Written();
      case Shape::Gives::kResponseOrOff: {
        Json schema = schemas_.Object(response, Use::kOutput);
        schema["required"] = Json::array({"enabled"});
        return schemas_.Define(response.name(), std::move(schema));
      }
      case Shape::Gives::kResponse:
        break;
    }
    if (route_.shape.method == "ListLimits" ||
        (route_.method == http::Method::kDelete && !EntityKindOf(route_).empty())) {
      return WithWarnings(response.name(), schemas_.Object(response, Use::kOutput));
    }
    return route_.kind != nullptr ? EntityList() : schemas_.Ref(response, Use::kOutput);
  }

  Json Responses() {
    Json success = {{"description", "OK"}, {"content", JsonContent(Result())}};
    Json responses = Json::object();
    const bool creates = route_.shape.gives != Shape::Gives::kResponse && route_.shape.method.starts_with("Create");
    if (!creates) {
      responses["200"] = success;
    }
    if (creates || (method_ != nullptr && method_->output_type()->FindFieldByName("created") != nullptr)) {
      success["description"] = "Created";
      responses["201"] = std::move(success);
    }
    for (const char* const status :
         {"400", "401", "403", "404", "405", "409", "412", "413", "415", "422", "429", "500", "501", "503", "504"}) {
      responses[status] = {{"$ref", "#/components/responses/Error"}};
    }
    return responses;
  }

  const Route& route_;
  protojson::Schemas& schemas_;
  const MethodDescriptor* const method_;  // null: the route has none
};

}  // namespace

std::string DescribeApi(std::span<const std::span<const Route>> tables) {
  Json document = ParseConstant(kDocumentFrame);
  protojson::Schemas schemas("#/components/schemas/");
  schemas.Define("Error", ParseConstant(kErrorSchema));
  std::set<std::string> names = {""};
  for (const std::span<const Route> table : tables) {
    for (const Route& route : table) {
      Operation operation(route, schemas);
      const std::string name = names.insert(operation.Name()).second
                                   ? operation.Name()
                                   : CamelCase(VerbOf(route.method) + " " + std::string(route.pattern));
      document["paths"][PathTemplateOf(route)][VerbOf(route.method)] = operation.Describe(name);
    }
  }
  Json& definitions = document["components"]["schemas"] = schemas.definitions();
  definitions.merge_patch(ParseConstant(kEmbeddedJson));
  return document.dump(1) + "\n";
}

std::string DescribePolicyFiles() {
  return policyfile::FileSchema().dump(1) + "\n";
}

std::string DescribeSettingsFile() {
  return policyfile::SettingsFileSchema().dump(1) + "\n";
}

}  // namespace aurora::admin::rest
