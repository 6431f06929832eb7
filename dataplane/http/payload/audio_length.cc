#include "dataplane/http/payload/audio_length.h"

#include <algorithm>
#include <array>

#include "dataplane/http/payload/form_parts.h"

namespace aurora::llm {
namespace {

constexpr uint64_t kBytesPerKilobit = 125;

uint64_t AudioByteAt(std::string_view file, size_t at) {
  return at < file.size() ? static_cast<uint8_t>(file[at]) : 0;
}

// Returns 0 unless the first frame is one of MP3.
uint64_t KilobitsOfMp3(std::string_view file) {
  constexpr size_t kTagHeaderBytes = 10;
  size_t at = 0;
  if (file.starts_with("ID3")) {
    for (size_t i = 6; i < kTagHeaderBytes; ++i) {
      at = at << 7U | (AudioByteAt(file, i) & 0x7fU);
    }
    at += kTagHeaderBytes;
  }
  if (AudioByteAt(file, at) != 0xff || (AudioByteAt(file, at + 1) & 0xe6U) != 0xe2) {
    return 0;
  }

  using Bitrates = std::array<uint16_t, 16>;
  constexpr Bitrates kMpeg1 = {0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 0};
  constexpr Bitrates kMpeg2 = {0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160, 0};
  const bool is_mpeg1 = (AudioByteAt(file, at + 1) & 0x18U) == 0x18;
  return (is_mpeg1 ? kMpeg1 : kMpeg2)[AudioByteAt(file, at + 2) >> 4U];
}

uint64_t AudioBytesPerSecond(std::string_view file) {
  constexpr size_t kFormatAt = 8;
  if (file.starts_with("RIFF") && file.substr(std::min(kFormatAt, file.size())).starts_with("WAVEfmt ")) {
    constexpr size_t kRateAt = 28;
    uint64_t rate = 0;
    for (size_t i = 0; i < 4; ++i) {
      rate |= AudioByteAt(file, kRateAt + i) << (8 * i);
    }
    return std::clamp<uint64_t>(rate, 8 * kBytesPerKilobit, 9216 * kBytesPerKilobit);  // The client has written it.
  }
  if (const uint64_t kilobits = KilobitsOfMp3(file); kilobits > 0) {
    return kilobits * kBytesPerKilobit;
  }
  const bool is_opus = file.starts_with("OggS") || file.starts_with("\x1a\x45\xdf\xa3");  // The second is WebM.
  return (is_opus ? 32 : 128) * kBytesPerKilobit;
}

}  // namespace

uint32_t EstimateAudioSeconds(std::string_view form) {
  std::string_view file;
  ForEachFormPart(form,
                  [&file](const FormPart& part) { file = part.content.size() > file.size() ? part.content : file; });
  return static_cast<uint32_t>(std::max<uint64_t>(file.size() / AudioBytesPerSecond(file), 1));
}

}  // namespace aurora::llm
