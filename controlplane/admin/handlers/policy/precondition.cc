#include "controlplane/admin/handlers/policy/precondition.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "shared/crypto/sha256.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {
namespace {

constexpr size_t kTagBytes = 12;

// Proxies that compress responses turn a tag into a weak one, so those match too. `tag`: "" = no entity.
bool ListsTag(const std::string& header, const std::string& tag) {
  for (const absl::string_view piece : absl::StrSplit(header, ',')) {
    const std::string_view listed = Std(absl::StripAsciiWhitespace(piece));
    if (!tag.empty() && (listed == "*" || listed.substr(listed.starts_with("W/") ? 2 : 0) == tag)) {
      return true;
    }
  }
  return false;
}

absl::Status CheckPrecondition(const Caller& caller, const std::string& entity, const std::string& tag) {
  if (!caller.if_match.empty() && !ListsTag(caller.if_match, tag)) {
    return absl::AbortedError("If-Match: " + entity +
                              (tag.empty() ? " does not exist" : " has changed since it was read; read it again"));
  }
  return ListsTag(caller.if_none_match, tag) ? absl::AbortedError("If-None-Match: " + entity + " already exists")
                                             : absl::OkStatus();
}

}  // namespace

std::string EntityTag(std::string_view json) {
  const crypto::Digest hash = crypto::Sha256Of(json);
  return "\"" + absl::BytesToHexString({reinterpret_cast<const char*>(hash.data()), kTagBytes}) + "\"";
}

std::string EntityTagOf(const google::protobuf::Message& response) {
  const google::protobuf::Descriptor* const type = response.GetDescriptor();
  if (type == v1::GetEntityResponse::descriptor()) {
    return EntityTag(static_cast<const v1::GetEntityResponse&>(response).entity());
  }
  const bool entity = type == v1::GetAuthKeyResponse::descriptor() || type == v1::GetProviderResponse::descriptor() ||
                      type == v1::GetModelResponse::descriptor() || type == v1::GetAliasResponse::descriptor() ||
                      type == v1::GetModelOverrideResponse::descriptor();
  return entity ? EntityTag(protojson::ToJsonText(response.GetReflection()->GetMessage(response, type->field(0)))) : "";
}

bool TakesPrecondition(const google::protobuf::Message& request) {
  const google::protobuf::Descriptor& type = *request.GetDescriptor();
  return type.FindFieldByName("options") != nullptr && type.name().find("AdminToken") == std::string::npos;
}

bool IsFailedPrecondition(const absl::Status& status) {
  const std::string_view message = Std(status.message());
  constexpr auto kConditions =
      std::to_array<std::string_view>({"If-Match: ", "If-None-Match: ", "edits[", "replaces: "});
  const auto begins = [message](std::string_view condition) { return message.starts_with(condition); };
  return absl::IsAborted(status) && std::ranges::any_of(kConditions, begins);
}

store::WriteRequest WithPrecondition(std::span<const kinds::Kind> kinds, const Caller& caller, std::string kind,
                                     std::string id, store::WriteRequest request) {
  if (caller.if_match.empty() && caller.if_none_match.empty()) {
    return request;
  }
  request.edit = [kinds, caller, kind = std::move(kind), id = std::move(id), edit = std::move(request.edit)](
                     const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(ctx));
    AURORA_ASSIGN_OR_RETURN(const std::optional<store::Entry> entry, FindRow(ctx.reader, kind, id));
    std::string tag;
    if (entry.has_value()) {
      AURORA_ASSIGN_OR_RETURN(const std::string json, ShowRow(kinds, kind, ctx.reader, *entry));
      tag = EntityTag(json);
    }
    AURORA_RETURN_IF_ERROR(CheckPrecondition(caller, kind + " " + id, tag));
    return write;
  };
  return request;
}

}  // namespace aurora::admin
