// Calls for models, aliases and model overrides. The API shows the stored spec of these kinds unchanged.
#include "controlplane/admin/handlers/catalog_impl.h"
#include "shared/fields/values.h"

namespace aurora::admin {
namespace {

// For kinds whose messages differ in `enabled` alone: a request without it means true, and a row without it false.
template <class SpecMessage, class ViewMessage, const std::string_view& kName>
struct EnabledByDefault {
  using Spec = SpecMessage;
  using View = ViewMessage;
  static constexpr std::string_view kKind = kName;
  static Spec ToSpec(const View& v) {
    Spec s;
    fields::CopySettings(kKind, v, &s);
    s.set_enabled(!v.has_enabled() || v.enabled());
    return s;
  }
  static void ToView(const Spec& s, View* v) { fields::CopySettings(kKind, s, v); }
};

struct ModelTraits : EnabledByDefault<v1::ModelSpec, v1::Model, schema::kModel> {
  static std::string Id(const View& v) { return v.provider() + "/" + v.id(); }
  static absl::Status TakeId(std::string_view name, View* v) {
    const size_t slash = name.find('/');
    if (slash == std::string_view::npos) {
      return kinds::Bad("name", kinds::Quote(name) + " is not a model name; want PROVIDER/MODEL");
    }
    AURORA_RETURN_IF_ERROR(kinds::TakeName("provider", name.substr(0, slash), v->mutable_provider()));
    return kinds::TakeName("id", name.substr(slash + 1), v->mutable_id());
  }
};

struct AliasTraits {
  using Spec = v1::AliasSpec;
  using View = v1::Alias;
  static constexpr std::string_view kKind = schema::kAlias;
  static std::string Id(const View& v) { return v.name(); }
  static absl::Status TakeId(std::string_view name, View* v) {
    return kinds::TakeName("name", name, v->mutable_name());
  }
  static Spec ToSpec(const View& v) {
    Spec s;
    fields::CopySettings(kKind, v, &s);
    s.set_strategy(v.strategy() == v1::ALIAS_STRATEGY_WEIGHTED ? v1::ALIAS_STRATEGY_UNSPECIFIED : v.strategy());
    return s;
  }
  static void ToView(const Spec& s, View* v) {
    fields::CopySettings(kKind, s, v);
    v->set_strategy(s.strategy() == v1::ALIAS_STRATEGY_UNSPECIFIED ? v1::ALIAS_STRATEGY_WEIGHTED : s.strategy());
  }
};

struct OverrideTraits : EnabledByDefault<v1::ModelOverrideSpec, v1::ModelOverride, schema::kModelOverride> {
  static std::string Id(const View& v) { return v.selector(); }
  static absl::Status TakeId(std::string_view name, View* v) {
    return kinds::TakeName("selector", name, v->mutable_selector());
  }
};

}  // namespace

absl::StatusOr<Plan> PlanModel(const DocumentIn& in) {
  return PlanKind<ModelTraits>(in);
}
absl::StatusOr<Plan> PlanAlias(const DocumentIn& in) {
  return PlanKind<AliasTraits>(in);
}
absl::StatusOr<Plan> PlanOverride(const DocumentIn& in) {
  return PlanKind<OverrideTraits>(in);
}
absl::StatusOr<std::string> ShowModel(const store::Entry& entry) {
  return ShowKind<ModelTraits>(entry);
}
absl::StatusOr<std::string> ShowAlias(const store::Entry& entry) {
  return ShowKind<AliasTraits>(entry);
}
absl::StatusOr<std::string> ShowOverride(const store::Entry& entry) {
  return ShowKind<OverrideTraits>(entry);
}

void PolicyCalls::Handle(const Caller&, const v1::ListModelsRequest& r, Reply<v1::ListModelsResponse> reply) {
  ListKind<ModelTraits>(deps_, r, std::move(reply),
                        [](v1::ListModelsResponse* o) { return o->add_models(); });
}
void PolicyCalls::Handle(const Caller&, const v1::GetModelRequest& r, Reply<v1::GetModelResponse> reply) {
  GetKind<ModelTraits>(deps_, r.id(), std::move(reply),
                       [](v1::GetModelResponse* o) { return o->mutable_model(); });
}
void PolicyCalls::Handle(const Caller& c, const v1::PutModelRequest& r, Reply<v1::PutModelResponse> reply) {
  PutKind<ModelTraits>(deps_, c, r.model(), r.options(), std::move(reply),
                       [](v1::PutModelResponse* o) { return o->mutable_model(); });
}
void PolicyCalls::Handle(const Caller& c, const v1::DeleteModelRequest& r, Reply<v1::DeleteModelResponse> reply) {
  DeleteRow(deps_, c, schema::kModel, r.id(), r.options(), std::move(reply));
}

void PolicyCalls::Handle(const Caller&, const v1::ListAliasesRequest& r, Reply<v1::ListAliasesResponse> reply) {
  ListKind<AliasTraits>(deps_, r, std::move(reply),
                        [](v1::ListAliasesResponse* o) { return o->add_aliases(); });
}
void PolicyCalls::Handle(const Caller&, const v1::GetAliasRequest& r, Reply<v1::GetAliasResponse> reply) {
  GetKind<AliasTraits>(deps_, r.name(), std::move(reply),
                       [](v1::GetAliasResponse* o) { return o->mutable_alias(); });
}
void PolicyCalls::Handle(const Caller& c, const v1::PutAliasRequest& r, Reply<v1::PutAliasResponse> reply) {
  PutKind<AliasTraits>(deps_, c, r.alias(), r.options(), std::move(reply),
                       [](v1::PutAliasResponse* o) { return o->mutable_alias(); });
}
void PolicyCalls::Handle(const Caller& c, const v1::DeleteAliasRequest& r, Reply<v1::DeleteAliasResponse> reply) {
  DeleteRow(deps_, c, schema::kAlias, r.name(), r.options(), std::move(reply));
}

void PolicyCalls::Handle(const Caller&, const v1::ListModelOverridesRequest& r,
                         Reply<v1::ListModelOverridesResponse> reply) {
  ListKind<OverrideTraits>(deps_, r, std::move(reply), [](v1::ListModelOverridesResponse* o) {
    return o->add_model_overrides();
  });
}
void PolicyCalls::Handle(const Caller&, const v1::GetModelOverrideRequest& r,
                         Reply<v1::GetModelOverrideResponse> reply) {
  GetKind<OverrideTraits>(
      deps_, r.selector(), std::move(reply),
      [](v1::GetModelOverrideResponse* o) { return o->mutable_model_override(); });
}
void PolicyCalls::Handle(const Caller& c, const v1::PutModelOverrideRequest& r,
                         Reply<v1::PutModelOverrideResponse> reply) {
  PutKind<OverrideTraits>(
      deps_, c, r.model_override(), r.options(), std::move(reply),
      [](v1::PutModelOverrideResponse* o) { return o->mutable_model_override(); });
}
void PolicyCalls::Handle(const Caller& c, const v1::DeleteModelOverrideRequest& r,
                         Reply<v1::DeleteModelOverrideResponse> reply) {
  DeleteRow(deps_, c, schema::kModelOverride, r.selector(), r.options(), std::move(reply));
}

}  // namespace aurora::admin
