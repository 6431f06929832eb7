#include "dataplane/proxy/admission/gateway_names.h"

#include <algorithm>
#include <string>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/charge.h"

namespace aurora::admission {
namespace {

bool IsGatewayName(const model::Catalog& catalog, const model::Provider& provider, const std::string& name) {
  const std::string qualified = provider.name + "/" + name;
  if (catalog.model_by_qualified_name.contains(qualified)) {
    return false;
  }
  const auto alias = catalog.aliases.find(name);
  if (alias == catalog.aliases.end()) {
    const bool has_prefix = provider.dialect == model::Dialect::kMessages && name.starts_with(provider.name + "/");
    return has_prefix || catalog.model_by_qualified_name.contains(name);
  }

  // An alias often has the name of a real model, to give that one a fallback.
  const bool is_own_target = std::ranges::count(alias->second.targets, qualified, &model::AliasTarget::model) > 0;
  return !is_own_target && model::FactsOf(catalog, provider.name, name) == nullptr;
}

}  // namespace

Rejected RejectGatewayNames(const model::Catalog& catalog, const model::Provider& provider, const JsonBody& body,
                            memory::Arena& arena) {
  const OtherModels others = FindOtherModels(body);
  for (const std::string& name : others.names) {
    if (IsGatewayName(catalog, provider, name)) {
      const std::string_view message =
          arena.Join({"Only this gateway knows the model '", name, "', and a batch runs at the provider '",
                      provider.name, "'. Use the provider's own name of the model, without an alias or a prefix."});
      return ClientError(400, "invalid_value", message, "model");
    }
  }
  return std::nullopt;
}

}  // namespace aurora::admission
