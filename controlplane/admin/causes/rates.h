// What the kinds of tokens of each model cost in relation to each other. The amounts themselves come from the recorded
// costs, so a report agrees with them whatever the prices were. Source: docs/internals/spend.md. Thread: pure.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "aurora/v1/spend.pb.h"

namespace aurora::causes {

// Multiples of the price of an input token. The defaults are those of most models.
struct Rates {
  double output = 5;
  double read = 0.1;
  double write = 1;
  double write_1h = 1;

  // Such a cache is only written where a request marks it, and then always.
  bool charges_for_writes() const { return write > 1; }
  // Returns the cost of a prompt in input tokens. `input` includes the others, and `written` includes `written_1h`.
  double WeighPrompt(int64_t input, int64_t read_tokens, int64_t written, int64_t written_1h = 0) const;
};

class RateTable {
 public:
  // `listed` must outlive the table.
  explicit RateTable(const v1::ModelRates& listed);

  Rates Of(std::string_view provider, std::string_view model) const;

 private:
  std::map<std::pair<std::string_view, std::string_view>, Rates> rates_;
};

}  // namespace aurora::causes
