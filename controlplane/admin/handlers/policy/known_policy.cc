// KnownPolicy (references.h): follows the rows and settings that other rows can refer to.
#include <functional>

#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/policy/references.h"
#include "shared/provider/types.h"

namespace aurora::admin {
namespace {

bool OpensToSomebody(const v1::ModelOverrideSpec& spec) {
  return spec.enabled() && (!spec.has_user_paths() || !spec.user_paths().values().empty());
}

// Notes what `test` says of a row, or that the row is gone.
template <class Spec, class Test>
void KeepFlag(std::string_view id, std::optional<std::string_view> value, Test test,
              std::map<std::string, bool, std::less<>>& flags) {
  if (Spec spec; value.has_value() && spec.ParseFromString(std::string(*value))) {
    flags.insert_or_assign(std::string(id), test(spec));
  } else {
    flags.erase(std::string(id));
  }
}

void ApplyProvider(std::string_view id, std::optional<std::string_view> value, KnownPolicy& policy) {
  auto& providers = policy.providers;
  const auto found = providers.find(id);
  v1::ProviderSpec spec;
  const bool is_stored = value.has_value() && spec.ParseFromString(std::string(*value));
  if (found != providers.end() && found->second.from_settings) {
    found->second.enabled = !is_stored || spec.enabled();
    return;
  }
  if (!is_stored) {
    providers.erase(std::string(id));
    return;
  }
  KnownProvider& known = providers[std::string(id)];
  known.enabled = spec.enabled();
  const provider::TypeInfo* const type =
      provider::Known(spec.type()) ? &provider::InfoOf(static_cast<provider::Type>(spec.type())) : nullptr;
  known.type = type == nullptr ? "" : type->name;
  known.self_hosted = spec.has_self_hosted() ? spec.self_hosted() : type != nullptr && type->self_hosted;
  if (known.closed || !spec.models().empty()) {
    known.models = NameSet(spec.models().begin(), spec.models().end());
  }
  known.closed = !spec.models().empty();
  known.reports = type != nullptr && !type->models->path.empty();
}

}  // namespace

void KnownPolicy::AddSettings(std::span<const config::ProviderConfig> settings) {
  for (const config::ProviderConfig& p : settings) {
    KnownProvider& known = providers[p.name];
    known.from_settings = true;
    known.type = provider::InfoOf(p.type).name;
    known.self_hosted = p.self_hosted.value_or(provider::InfoOf(p.type).self_hosted);
    known.closed = !p.models.empty();
    known.reports = !provider::InfoOf(p.type).models->path.empty();
    known.models.insert(p.models.begin(), p.models.end());
  }
}

void KnownPolicy::Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> value) {
  const auto keep = [&](NameSet& names) {
    if (value.has_value()) {
      names.emplace(id);
    } else if (const auto found = names.find(id); found != names.end()) {
      names.erase(found);
    }
  };
  if (kind == schema::kAlias) {
    keep(aliases);
  } else if (kind == schema::kGuardrail) {
    keep(guardrails);
  } else if (kind == schema::kMcpServer) {
    keep(mcp_servers);
  } else if (kind == schema::kCapacity) {
    capacities.Apply(std::string(id), value);
  } else if (kind == schema::kModel) {
    KeepFlag<v1::ModelSpec>(id, value, std::mem_fn(&v1::ModelSpec::enabled), models);
    if (v1::ModelSpec spec; value.has_value() && spec.ParseFromString(std::string(*value))) {
      other_names[std::string(id)] = {spec.id(), spec.upstream_id(), spec.base_model()};
    } else {
      other_names.erase(std::string(id));
    }
  } else if (kind == schema::kModelOverride) {
    KeepFlag<v1::ModelOverrideSpec>(id, value, OpensToSomebody, overrides);
  } else if (kind == schema::kProvider) {
    ApplyProvider(id, value, *this);
  }
}

void KnownPolicy::SetReported(std::span<const std::pair<std::string, std::string>> provider_and_model) {
  for (auto& [name, provider] : providers) {
    if (!provider.closed) {
      provider.models.clear();
    }
  }
  for (const auto& [name, model] : provider_and_model) {
    if (const auto found = providers.find(name); found != providers.end() && !found->second.closed) {
      found->second.models.insert(model);
    }
  }
}

}  // namespace aurora::admin
