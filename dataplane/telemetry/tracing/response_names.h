// ResponseNames: the id of an answer and the model that gave it, read from the answer's first bytes.
// Source: the protocols of OpenAI, Anthropic, Google and Cohere. Thread: pure. Bounds: 16 KiB are read.
// Always: nothing inside an array is taken, because all that a model writes stands in one.
#pragma once

#include <string>
#include <string_view>

namespace aurora::telemetry {

struct ResponseNames {
  std::string id;  // "" = the bytes have none
  std::string model;
};

// `first`: the beginning of a JSON answer or of a stream of events.
ResponseNames ReadResponseNames(std::string_view first);

}  // namespace aurora::telemetry
