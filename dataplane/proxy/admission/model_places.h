// Where a request that a provider stores or runs later names its models: a batch file, the requests of Anthropic's
// batch, a video, a fine-tuning job or an agent. Source: the vendors' SDKs. Thread: pure.
// Bounds: linear in the text; kNamesMax. Errors: none; what cannot be read has no places.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/job_input.h"
#include "dataplane/proxy/admission/other_models.h"

namespace aurora::admission {

struct ModelPlaces {
  static constexpr size_t kNamesMax = 64;

  struct Place {
    uint32_t begin = 0;  // of the name, after any quote
    uint32_t size = 0;
    uint32_t name = 0;  // index in `names`
  };

  std::vector<std::string> names;  // Each occurs once.
  std::vector<Place> places;       // They are in the order of the text.
  bool in_json = true;             // false: the place is a field of a form
  bool is_batch_file = false;
  bool is_exhaustive = true;  // The batch file can run no other model.
  bool is_ocr_file = false;   // The form's purpose is one that only Mistral has.
  model::JobInput input;      // of the requests of a batch
};

// Finds the field `purpose` of a form that arrives in parts.
class FormPurpose {
 public:
  // The next whole lines.
  void Read(std::string_view lines);

  bool is_batch() const { return state_ == State::kBatch; }
  bool is_other() const { return state_ == State::kOther; }

 private:
  enum class State : uint8_t { kUnseen, kInHeaders, kAtValue, kBatch, kOther };
  State state_ = State::kUnseen;
};

// `lines` are whole lines of a batch file, or of the form around it.
ModelPlaces FindModelsInLines(std::string_view lines);
ModelPlaces FindModelsInForm(std::string_view form);
ModelPlaces FindModelsInJson(std::string_view json);

// Returns the text with the provider's names. `models` must have every name of `places`.
std::string WithNamesThere(std::string_view text, const ModelPlaces& places, std::span<const AccountModel> models);

}  // namespace aurora::admission
