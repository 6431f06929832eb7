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

uint64_t RiffNumberAt(std::string_view file, size_t at) {
  uint64_t number = 0;
  for (size_t i = 0; i < 4; ++i) {
    number |= AudioByteAt(file, at + i) << (8 * i);
  }
  return number;
}

// Returns 0 unless the file is a WAV file with a format chunk. Recorders put other chunks, such as JUNK, before it.
uint64_t BytesPerSecondOfWav(std::string_view file) {
  constexpr size_t kFirstChunkAt = 12;
  constexpr size_t kChunkHeaderBytes = 8;
  constexpr size_t kRateInFormat = 8;
  const bool is_riff = file.starts_with("RIFF") || file.starts_with("RF64") || file.starts_with("BW64");
  if (!is_riff || file.size() < kFirstChunkAt || file.substr(8, 4) != "WAVE") {
    return 0;
  }
  for (size_t at = kFirstChunkAt; at + kChunkHeaderBytes <= file.size();) {
    if (file.substr(at, 4) == "fmt ") {
      const uint64_t rate = RiffNumberAt(file, at + kChunkHeaderBytes + kRateInFormat);
      return std::clamp<uint64_t>(rate, 8 * kBytesPerKilobit, 9216 * kBytesPerKilobit);  // The client has written it.
    }
    const uint64_t size = RiffNumberAt(file, at + 4);
    at += kChunkHeaderBytes + size + size % 2;  // Chunks are padded to an even size.
  }
  return 0;
}

uint64_t AudioBytesPerSecond(std::string_view file) {
  if (const uint64_t rate = BytesPerSecondOfWav(file); rate > 0) {
    return rate;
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
