// Estimates the length of a recording from its size, for a transcript whose response reports no usage.
// Source: the RIFF header of WAV, the frame header of MPEG audio. Thread: pure. Bounds: one pass over the form.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::llm {

// Returns the seconds of the largest part of a multipart form, and at least 1.
uint32_t EstimateAudioSeconds(std::string_view form);

}  // namespace aurora::llm
