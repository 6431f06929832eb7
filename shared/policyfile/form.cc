#include "shared/policyfile/form.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <memory>
#include <set>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "absl/strings/str_cat.h"
#include "aurora/v1/admin.pb.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;
using google::protobuf::Message;

std::string Member(const Json& entity, std::string_view name) {
  const auto found = entity.find(std::string(name));
  return found != entity.end() && found->is_string() ? found->get<std::string>() : "";
}

// Fields that only the node sets.
constexpr std::array<std::string_view, 7> kOfTheNode = {"created_at", "updated_at",     "source", "redacted_value",
                                                        "value",      "deactivated_at", "active"};

bool BelongsIntoFiles(const std::string& kind, const Json& entity) {
  return Member(entity, "source") != "environment" && Member(entity, "deactivated_at").empty() &&
         (kind != schema::kWorkflow || entity.value("active", false));
}

std::unique_ptr<Message> NewMessage(const std::string& kind) {
  const auto* type = TypeOfKind(kind);
  return type == nullptr ? nullptr
                         : std::unique_ptr<Message>(
                               google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

void Compare(const std::string& path, const Json& before, const Json& after, std::vector<Change>& out);

void CompareMembers(const std::string& path, const Json& before, const Json& after, std::vector<Change>& out) {
  std::set<std::string> names;
  for (const Json* side : {&before, &after}) {
    for (const auto& [name, value] : side->items()) {
      if (names.insert(name).second) {
        Compare(path.empty() ? name : absl::StrCat(path, ".", name), before.value(name, Json()),
                after.value(name, Json()), out);
      }
    }
  }
}

void Compare(const std::string& path, const Json& before, const Json& after, std::vector<Change>& out) {
  if (before == after) {
    return;
  }
  if (before.is_object() && after.is_object()) {
    CompareMembers(path, before, after, out);
    return;
  }
  if (before.is_array() && after.is_array() && !before.empty() && !after.empty()) {
    for (size_t i = 0; i < std::max(before.size(), after.size()); ++i) {
      Compare(path + "[" + std::to_string(i) + "]", i < before.size() ? before[i] : Json(),
              i < after.size() ? after[i] : Json(), out);
    }
    return;
  }
  out.push_back({path, before, after});
}

Json WithoutNodeFields(Json entity) {
  for (const char* name : {"created_at", "updated_at", "id", "active"}) {
    entity.erase(name);
  }
  return entity;
}

std::vector<std::string_view> ExportOrder() {
  std::multimap<int, std::string_view> sorted;
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (schema::IsInFiles(info)) {
      sorted.emplace(info.export_order, info.names.kind);
    }
  }
  std::vector<std::string_view> kinds;
  kinds.reserve(sorted.size());
  for (const auto& [order, kind] : sorted) {
    kinds.push_back(kind);
  }
  return kinds;
}

}  // namespace

absl::StatusOr<std::vector<std::string_view>> KindsInFiles(const std::vector<std::string>& typed) {
  const std::vector<std::string_view> in_files = ExportOrder();
  std::set<std::string> wanted;
  for (const std::string& text : typed) {
    const std::string kind = KindOf(text);
    if (std::find(in_files.begin(), in_files.end(), kind) == in_files.end()) {
      std::string known;
      for (const std::string_view one : in_files) {
        known += (known.empty() ? "" : ", ") + std::string(one);
      }
      return InvalidArgument("kind: " + config::Quoted(text) + " is unknown, want one of " + known);
    }
    wanted.insert(kind);
  }
  std::vector<std::string_view> out;
  std::copy_if(in_files.begin(), in_files.end(), std::back_inserter(out),
               [&](std::string_view kind) { return wanted.empty() || wanted.contains(std::string(kind)); });
  return out;
}

absl::StatusOr<std::optional<Document>> DocumentOf(const std::string& kind, const Json& entity) {
  if (!BelongsIntoFiles(kind, entity)) {
    return std::nullopt;
  }
  const std::unique_ptr<Message> message = NewMessage(kind);
  if (message == nullptr) {
    return InvalidArgument("kind " + kind + " is unknown here; use the aurora-ctl of the node's version");
  }
  AURORA_RETURN_IF_ERROR(protojson::FromJson(entity, message.get()).status());
  Document document;
  document.kind = kind;
  document.spec = protojson::ToShortJson(*message);
  const schema::DocumentName naming = schema::InfoOfKind(kind).document_name;
  document.name = Member(entity, naming.first);
  document.spec.erase(std::string(naming.first));
  if (!naming.second.empty()) {
    document.name += std::string(naming.between) + Member(entity, naming.second);
    document.spec.erase(std::string(naming.second));
  }
  for (const std::string_view name : kOfTheNode) {
    document.spec.erase(std::string(name));
  }
  if (kind == schema::kAuthKey && Member(entity, "priority") == "normal") {  // the default
    document.spec.erase("priority");
  }
  if (kind == schema::kTeam) {  // its budgets are documents of their own
    document.spec.erase("budget_usd");
    document.spec.erase("person_budget_usd");
  }
  if (kind == schema::kWorkflow) {  // its scope says these
    for (const char* name : {"id", "provider", "model", "user_path"}) {
      document.spec.erase(name);
    }
  }
  if (const auto credentials = document.spec.find("credentials"); credentials != document.spec.end()) {
    for (Json& credential : *credentials) {
      credential.erase("redacted_value");
    }
  }
  return document;
}

const google::protobuf::Descriptor* TypeOfKind(std::string_view kind) {
  const bool shared = schema::HasSharedCalls(schema::InfoOfKind(kind));
  return v1::Provider::descriptor()->file()->pool()->FindMessageTypeByName("aurora.v1." + std::string(kind) +
                                                                           (shared ? "Spec" : ""));
}

Json ToJson(const Document& document) {
  Json out;
  out["kind"] = document.kind;
  out["name"] = document.name;
  out["spec"] = document.spec;
  return out;
}

std::vector<Change> ChangesOf(const Json& before, const Json& after) {
  std::vector<Change> out;
  Compare("", WithoutNodeFields(before), WithoutNodeFields(after), out);
  return out;
}

}  // namespace aurora::policyfile
