#include "controlplane/admin/causes/rates.h"

#include <algorithm>

namespace aurora::causes {

double Rates::WeighPrompt(int64_t input, int64_t read_tokens, int64_t written, int64_t written_1h) const {
  const auto times = [](double tokens, double rate) { return std::max(tokens, 0.0) * rate; };
  const auto reads = static_cast<double>(read_tokens);
  const auto writes = static_cast<double>(written);
  const auto long_writes = static_cast<double>(written_1h);
  return times(static_cast<double>(input) - reads - writes, 1) + times(reads, read) +
         times(writes - long_writes, write) + times(long_writes, write_1h);
}

RateTable::RateTable(const v1::ModelRates& listed) {
  for (const v1::ModelRates::Model& model : listed.models()) {
    if (const double input = model.input(); model.is_priced() && input > 0) {
      rates_[{model.provider(), model.model()}] = {model.output() / input, model.cache_read() / input,
                                                   model.cache_write() / input, model.cache_write_1h() / input};
    }
  }
}

Rates RateTable::Of(std::string_view provider, std::string_view model) const {
  if (const auto found = rates_.find({provider, model}); found != rates_.end()) {
    return found->second;
  }
  return model.contains("claude") ? Rates{.write = 1.25, .write_1h = 2} : Rates();
}

}  // namespace aurora::causes
