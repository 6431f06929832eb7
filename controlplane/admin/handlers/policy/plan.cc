#include "controlplane/admin/handlers/policy/plan.h"

#include <array>

#include "controlplane/policy/kinds/field.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// The kinds with calls of their own.
struct OwnKind {
  std::string_view name;
  absl::StatusOr<Plan> (*plan)(const DocumentIn& in);
  absl::StatusOr<std::string> (*show)(const store::Entry& entry);
};

constexpr std::array kOwnKinds = {
    OwnKind{schema::kProvider, PlanProvider, ShowProvider}, OwnKind{schema::kModel, PlanModel, ShowModel},
    OwnKind{schema::kAlias, PlanAlias, ShowAlias}, OwnKind{schema::kModelOverride, PlanOverride, ShowOverride},
    OwnKind{schema::kAuthKey, PlanKey, ShowKey}};
static_assert(schema::HasRowPerKind(kOwnKinds, &OwnKind::name,
                                    [](const schema::KindInfo& info) { return info.calls == schema::KindCalls::kOwn; }),
              "every kind with KindCalls::kOwn needs a row");

const OwnKind* FindOwn(std::string_view name) {
  for (const OwnKind& kind : kOwnKinds) {
    if (kind.name == name) {
      return &kind;
    }
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<Plan> PlanOf(const DocumentIn& in, std::string_view kind) {
  if (const OwnKind* own = FindOwn(kind); own != nullptr) {
    return own->plan(in);
  }
  const auto shared = SharedKind(in.deps.entity_kinds, kind);
  if (shared.ok()) {
    return PlanEntity(in, **shared);
  }
  std::string known;
  for (const OwnKind& own : kOwnKinds) {
    known += std::string(own.name) + ", ";
  }
  const std::string_view message = Std(shared.status().message());
  return kinds::Bad("kind", kinds::Quote(kind) + " is unknown; allowed are " + known +
                                std::string(message.substr(message.rfind(" are ") + 5)));
}

absl::StatusOr<std::optional<store::Entry>> FindRow(store::Reader& reader, std::string_view kind, std::string_view id) {
  absl::StatusOr<store::Entry> found = kind == schema::kWorkflow ? FindVersion(reader, id) : GetLive(reader, kind, id);
  if (absl::IsNotFound(found.status())) {
    return std::nullopt;
  }
  AURORA_RETURN_IF_ERROR(found.status());
  return *std::move(found);
}

absl::StatusOr<std::string> ShowRow(std::span<const kinds::Kind> kinds, std::string_view kind, store::Reader& reader,
                                    const store::Entry& entry) {
  if (const OwnKind* own = FindOwn(kind); own != nullptr) {
    return own->show(entry);
  }
  AURORA_ASSIGN_OR_RETURN(const kinds::Kind* const shared, SharedKind(kinds, kind));
  return ShowEntity(reader, *shared, entry);
}

}  // namespace aurora::admin
