// RetirementDates: when each service stops serving its models. Source: docs/reference/retirements.md.
// Thread: one at a time. Units: Unix seconds.
// Always: a provider's own list wins over the catalog, and a date never passes from one service to another.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/handlers/policy/references.h"
#include "controlplane/admin/usage/usage_queries.h"

namespace aurora::admin {

struct Retirement {
  std::string id;  // provider/model
  int64_t at_s = 0;
  std::string successor;
  bool from_provider = false;
};

class RetirementDates {
 public:
  // `value`: the stored Catalog of this service; absent = there is none.
  void SetCatalog(const std::string& service, std::optional<std::string_view> value);
  void SetListed(std::span<const traffic::ListedRetirement> listed);

  // Those of the models that "provider/model" or "model" can mean, if they come before `until_s`. A successor that
  // retires by then is replaced by its own.
  std::vector<Retirement> Of(const KnownPolicy& policy, const std::string& name, int64_t until_s);

 private:
  struct Date {
    int64_t at_s = 0;  // 0: the catalog has the model, and no date
    std::string successor;
    bool from_provider = false;
  };
  using Dates = std::map<std::string, Date, std::less<>>;  // by model

  const Dates& OfService(const std::string& service);
  Date AtProvider(const std::string& name, const KnownProvider& provider, const std::string& model);
  std::optional<Retirement> OfModel(const KnownPolicy& policy, const std::string& provider, const std::string& model,
                                    int64_t until_s);

  std::map<std::string, std::string, std::less<>> stored_;
  std::map<std::string, Dates, std::less<>> services_;  // those that were needed so far
  std::map<std::string, Dates, std::less<>> listed_;    // by provider
};

}  // namespace aurora::admin
