#include "controlplane/admin/handlers/access/team_edits.h"

#include <memory>
#include <ranges>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/loosening.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/rbac/rights.h"
#include "google/protobuf/util/message_differencer.h"
#include "shared/base/status.h"
#include "shared/fields/values.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::team {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::util::MessageDifferencer;
using AnySpec = std::unique_ptr<Message>;

// Stored specs have been validated, and so have those that a handler writes.
AnySpec SpecOfKind(std::string_view kind, const std::string& bytes) {
  AnySpec spec(kind == schema::kAuthKey ? new v1::AuthKeySpec : kinds::Find(kinds::All(), kind)->prototype()->New());
  spec->ParseFromString(bytes);
  return spec;
}

std::string StoredSpecOf(const store::Entry& row) {
  if (row.kind != schema::kAuthKey) {
    return row.resolved.value_or("");
  }
  v1::AuthKeyResolved key;
  key.ParseFromString(row.resolved.value_or(""));
  return key.spec().SerializeAsString();
}

// A limit restricts as a whole.
std::vector<const FieldDescriptor*> RestrictingFields(std::string_view kind, const Message& spec) {
  const bool is_limit = kind != schema::kAuthKey && kind != schema::kTeam;
  std::vector<const FieldDescriptor*> restricting;
  for (const fields::FieldRule& rule : fields::RuleOf(spec).fields) {
    if (rule.is_stored_setting() && (is_limit || kinds::IsRestriction(*fields::DescriptorOf(spec, rule)))) {
      restricting.push_back(fields::DescriptorOf(spec, rule));
    }
  }
  return restricting;
}

std::string RestrictionsOf(std::string_view kind, const Message& spec) {
  const AnySpec restrictions(spec.New());
  for (const FieldDescriptor* const field : RestrictingFields(kind, spec)) {
    fields::CopyField(spec, field->name(), restrictions.get());
  }
  return restrictions->SerializeAsString();
}

v1::TeamEdits EditsIn(const std::string& spec) {
  v1::TeamEdits edits;
  edits.ParseFromString(spec);
  edits.DiscardUnknownFields();  // They are the spec's own fields.
  return edits;
}

// Returns the row as it would be without the edits of `team` and of the teams within it.
AnySpec WithoutEditsOf(std::string_view team, const store::Entry& row) {
  const std::string stored = StoredSpecOf(row);
  AnySpec spec = SpecOfKind(row.kind, stored);
  const v1::TeamEdits edits = EditsIn(stored);
  for (const v1::TeamEdits::Edit& edit : edits.edits() | std::views::reverse) {
    if (!access::Covers(team, edit.team())) {
      break;
    }
    const AnySpec before = SpecOfKind(row.kind, edit.before());
    const AnySpec after = SpecOfKind(row.kind, edit.after());
    for (const FieldDescriptor* const field : RestrictingFields(row.kind, *spec)) {
      if (MessageDifferencer().CompareWithFields(*spec, *after, {field}, {field})) {
        fields::CopyField(*before, field->name(), spec.get());
      }
    }
  }
  return spec;
}

std::string DisablesText(const replication::Facts& facts) {
  std::string text;
  for (const auto& [origin, counter] : facts.disables.counters) {
    absl::StrAppend(&text, origin.node_uid, " ", origin.epoch, " ", counter, "\n");
  }
  return text;
}

bool IsDisabledByOthers(std::string_view team, const store::Entry& row) {
  if (!row.row.facts.Disabled()) {
    return false;
  }
  const v1::TeamEdits edits = EditsIn(StoredSpecOf(row));
  return std::ranges::none_of(edits.edits(), [&](const v1::TeamEdits::Edit& edit) {
    return access::Covers(team, edit.team()) && edit.disables() == DisablesText(row.row.facts);
  });
}

absl::Status NotTheirs(std::string_view field) {
  return PermissionDenied(std::string(field) + (field.empty() ? "" : ": ") +
                          "a team can tighten a restriction that another administrator has set, not loosen or delete "
                          "it; ask an administrator with the permission \"write\"");
}

absl::Status CheckWithin(std::string_view kind, const Message& bound, const Message& written, bool deleted) {
  if (kind != schema::kAuthKey) {
    const bool loosens = kinds::Loosens(kind, bound.SerializeAsString(), written.SerializeAsString());
    return loosens ? NotTheirs(deleted && kind != schema::kTeam ? "" : kinds::LoosenedField(bound, written))
                   : absl::OkStatus();
  }

  const std::string field = kinds::LoosenedField(bound, written);
  if (field.empty() || deleted) {
    return absl::OkStatus();
  }
  // The administration of a provider's account reaches beyond the team, and so do tools and a higher priority.
  return kinds::IsRestriction(*bound.GetDescriptor()->FindFieldByName(field))
             ? NotTheirs(field)
             : PermissionDenied(field +
                                ": the role team cannot grant a key more than it has, or a new key more than the "
                                "default; ask an administrator");
}

// Only the edits of the teams around this one still matter, so a row has at most one for each level of its path.
v1::TeamEdits WithEdit(const v1::TeamEdits& earlier, const v1::TeamEdits::Edit& edit) {
  v1::TeamEdits edits;
  for (const v1::TeamEdits::Edit& outer : earlier.edits()) {
    if (outer.team() != edit.team() && access::Covers(outer.team(), edit.team())) {
      *edits.add_edits() = outer;
    }
  }
  if (edit.before() != edit.after() || !edit.disables().empty()) {
    *edits.add_edits() = edit;
  }
  return edits;
}

}  // namespace

absl::Status CheckAndRecordEdit(std::string_view team, const store::EditContext& ctx, replication::Write& write) {
  const store::Entry& row = ctx.current;
  const std::string stored = StoredSpecOf(row);
  const AnySpec written = SpecOfKind(row.kind, write.spec.value_or(stored));
  const bool is_own_team = row.kind == schema::kTeam && row.id == team;
  const AnySpec bound = is_own_team ? SpecOfKind(row.kind, stored) : WithoutEditsOf(team, row);
  AURORA_RETURN_IF_ERROR(CheckWithin(row.kind, *bound, *written, write.deleted));
  if (write.deleted || is_own_team) {
    return absl::OkStatus();
  }

  replication::Facts facts = row.row.facts;
  facts.Join(write.facts);
  const bool disabled_by_others = IsDisabledByOthers(team, row);
  if (disabled_by_others && !facts.Disabled()) {
    return NotTheirs("enabled");
  }

  v1::TeamEdits::Edit edit;
  edit.set_team(std::string(team));
  edit.set_before(RestrictionsOf(row.kind, *bound));
  edit.set_after(RestrictionsOf(row.kind, *written));
  if (facts.Disabled() && !disabled_by_others) {
    edit.set_disables(DisablesText(facts));
  }

  // A write that changes no restriction keeps the record, so what a team within this one has set stays theirs.
  const bool restricts_as_before = edit.after() == RestrictionsOf(row.kind, *SpecOfKind(row.kind, stored));
  const bool disables = !write.facts.disables.empty() && !disabled_by_others;
  if (restricts_as_before && !disables && !write.spec.has_value()) {
    return absl::OkStatus();
  }
  const v1::TeamEdits edits = restricts_as_before && !disables ? EditsIn(stored) : WithEdit(EditsIn(stored), edit);
  DropEdits(*written);
  write.spec = written->SerializeAsString() + edits.SerializeAsString();
  return absl::OkStatus();
}

bool IsLimitOfOthers(std::string_view team, const store::Entry& limit) {
  // A value without fields is a disabled limit.
  return kinds::Loosens(limit.kind, WithoutEditsOf(team, limit)->SerializeAsString(), "");
}

void DropEdits(Message& spec) {
  spec.GetReflection()->MutableUnknownFields(&spec)->DeleteByNumber(v1::TeamEdits::kEditsFieldNumber);
}

}  // namespace aurora::admin::team
