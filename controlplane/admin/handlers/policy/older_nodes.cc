#include "controlplane/admin/handlers/policy/older_nodes.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "aurora/v1/policy.pb.h"
#include "shared/base/status.h"
#include "shared/fields/stored_form.h"
#include "shared/fields/values.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

using fields::NewerField;
using fields::OnOlderNode;
using NewerFields = std::vector<NewerField>;

NewerFields NewerInSpec(std::string_view kind, std::string_view bytes) {
  const fields::MessageRule* const rule = fields::FindKind(kind);
  if (rule == nullptr) {
    return {};
  }
  const auto* const type = v1::AuthKeySpec::descriptor()->file()->FindMessageTypeByName(std::string(rule->name));
  const std::unique_ptr<fields::Message> spec(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  if (!spec->ParseFromString(fields::FromStoredForm(kind, bytes))) {
    return {};
  }
  const fields::FieldRule* const enabled = fields::FindField(*rule, "enabled");
  const bool may_be_off = rule->on_older_node == OnOlderNode::kWarn || kind == schema::kGuardrail;
  if (may_be_off && enabled != nullptr && fields::NumberOf(*spec, *enabled) == 0) {
    return {};  // all versions ignore a disabled entity
  }
  return fields::NewerFieldsOf(*spec, *rule);
}

NewerFields NewerInValue(std::string_view kind, std::string_view value) {
  if (kind != schema::kAuthKey) {
    return NewerInSpec(kind, value);
  }
  v1::AuthKeyResolved key;
  const bool works = key.ParseFromArray(value.data(), static_cast<int>(value.size())) && !key.has_deactivated_at();
  return works ? fields::NewerFieldsOf(key.spec(), fields::RuleOf(key.spec())) : NewerFields();
}

template <class Holder>
bool NamesModel(const Holder& holder, const std::string& name) {
  return std::ranges::contains(holder.targets(), name, &v1::AliasTarget::model) || holder.search_model() == name ||
         std::ranges::contains(holder.context_window_fallbacks(), name) ||
         std::ranges::contains(holder.content_policy_fallbacks(), name);
}

// Version 0.6.0 takes such an alias for a damaged row.
bool HasTargetOfOwnName(const std::string& spec) {
  v1::AliasSpec alias;
  const auto names_it = [&alias](const auto& holder) { return NamesModel(holder, alias.name()); };
  return alias.ParseFromString(spec) && !alias.name().ends_with('*') &&
         (names_it(alias) || std::ranges::any_of(alias.rules(), names_it));
}

std::string MembersBefore(const fields::MemberVersions& members, fields::Version version) {
  std::string names;
  for (const auto& [name, known] : members) {
    if (known < version) {
      names.append(names.empty() ? "" : ", ").append(name);
    }
  }
  return names;
}

}  // namespace

absl::Status CheckMembersEnforce(const fields::MemberVersions& members, const store::Entry& before,
                                 const std::string& spec) {
  constexpr fields::Version kVersionWithOwnName = 700;
  if (const std::string nodes = MembersBefore(members, kVersionWithOwnName);
      !nodes.empty() && before.kind == schema::kAlias && HasTargetOfOwnName(spec)) {
    return FailedPrecondition(
        "versions before 0.7.0 cannot serve an alias that has its own name as a target; first "
        "upgrade " +
        nodes);
  }

  NewerFields newer = NewerInSpec(before.kind, spec);
  // The newest field names every member that needs an upgrade.
  std::ranges::stable_sort(newer, std::greater(), &NewerField::since);
  for (const NewerField& field : newer) {
    const std::string nodes = MembersBefore(members, field.since);
    if (field.on_older_node == OnOlderNode::kReject && !nodes.empty()) {
      return FailedPrecondition(absl::StrCat("versions before ", fields::VersionText(field.since), " cannot enforce ",
                                             field.path.empty() ? "a " + before.kind : field.path, "; first upgrade ",
                                             nodes));
    }
  }
  return absl::OkStatus();
}

bool MayBeIgnored(std::string_view kind, std::string_view value) {
  return !NewerInValue(kind, value).empty();
}

std::vector<std::string> IgnoredFieldWarnings(const fields::MemberVersions& members, std::string_view kind,
                                              std::string_view value) {
  std::map<fields::Version, std::vector<std::string>> ignored;
  for (const NewerField& field : members.empty() ? NewerFields() : NewerInValue(kind, value)) {
    ignored[field.since].push_back(field.path.empty() ? "kind " + std::string(kind) : field.path);
  }
  std::vector<std::string> warnings;
  for (const auto& [since, paths] : ignored) {
    if (const std::string nodes = MembersBefore(members, since); !nodes.empty()) {
      warnings.push_back(absl::StrCat(absl::StrJoin(paths, ", "), ": ignored by versions before ",
                                      fields::VersionText(since), "; upgrade ", nodes));
    }
  }
  return warnings;
}

store::Edit RequireUpgradedNodes(const ClusterApi* cluster, store::Edit edit) {
  fields::MemberVersions members = cluster == nullptr ? fields::MemberVersions() : cluster->OlderMembers();
  if (members.empty()) {
    return edit;
  }
  return [members = std::move(members),
          edit = std::move(edit)](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(ctx));
    if (write.has_value() && write->spec.has_value() && !write->deleted) {
      AURORA_RETURN_IF_ERROR(CheckMembersEnforce(members, ctx.current, *write->spec));
    }
    return write;
  };
}

}  // namespace aurora::admin
