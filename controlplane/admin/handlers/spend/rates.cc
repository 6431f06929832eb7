#include "controlplane/admin/handlers/spend/rates.h"

#include <string>

#include "controlplane/admin/usage/data_plane.h"

namespace aurora::admin {

v1::ModelRates AskForRates(const config::Config& config, const ProvidersAndModels& models, int64_t unix_s) {
  v1::ModelRates rates;
  for (const auto& [provider, model] : models) {
    v1::ModelRates::Model& asked = *rates.add_models();
    asked.set_provider(std::string(provider));
    asked.set_model(std::string(model));
    asked.set_unix_s(unix_s);
  }

  v1::DataPlaneCall call;
  call.set_list_rates(rates.SerializeAsString());
  const absl::StatusOr<std::string> response = traffic::CallDataPlane(config, call, Duration::Seconds(1));
  return response.ok() && rates.ParseFromString(*response) ? rates : v1::ModelRates();
}

}  // namespace aurora::admin
