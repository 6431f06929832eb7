#include "shared/signin/person.h"

#include <algorithm>

#include "shared/base/lower_case.h"
#include "shared/base/utf8.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::signin {
namespace {

constexpr size_t kHashBytes = kHashMarkSize / 2;

}  // namespace

// No name contains "~" once it is encoded, so none can be chosen to equal the short form of another.
std::string ShortenSegment(std::string segment, size_t bytes_max) {
  if (segment.size() <= bytes_max) {
    return segment;
  }
  const crypto::Digest hash = crypto::Sha256Of(segment);
  segment.resize(Utf8PrefixSize(std::string_view(segment).substr(0, bytes_max - kHashMarkSize)));
  segment += '~';
  segment += crypto::HexLower({reinterpret_cast<const char*>(hash.data()), kHashBytes});
  return segment;
}

std::string PersonSegment(std::string_view name) {
  constexpr std::string_view kBlank = " \t\r\n";
  constexpr std::string_view kReserved = "/%~*\x7f";
  name.remove_prefix(std::min(name.find_first_not_of(kBlank), name.size()));
  name = name.substr(0, name.find_last_not_of(kBlank) + 1);
  const bool dots = name == "." || name == "..";
  std::string segment;
  while (!name.empty()) {
    const auto byte = static_cast<unsigned char>(name[0]);
    const size_t length = Utf8SequenceLength(name);
    if (length == 0 || dots || byte < ' ' || kReserved.find(name[0]) != std::string_view::npos) {
      segment.append("%").append(crypto::HexLower(name.substr(0, 1)));
    } else {
      AppendLowerCase(name.substr(0, length), segment);
    }
    name.remove_prefix(std::max<size_t>(length, 1));
  }
  return ShortenSegment(std::move(segment), kPersonBytesMax);
}

std::string PersonPath(std::string_view key_path, std::string_view segment) {
  constexpr size_t kPathMax = 128;  // nodes of every release must give a person the same path
  std::string path = std::string(key_path == "/" ? "" : key_path) + "/";
  if (segment.empty() || path.size() + std::min(segment.size(), kHashMarkSize) > kPathMax) {
    return "";
  }
  path += ShortenSegment(std::string(segment), kPathMax - path.size());
  return path;
}

std::string SegmentOfPath(std::string_view path) {
  return Utf8ToLower(path.substr(path.rfind('/') + 1));
}

uint64_t StableHash(std::string_view text) {
  const crypto::Digest digest = crypto::Sha256Of(text);
  uint64_t hash = 0;
  for (size_t i = 0; i < sizeof hash; ++i) {
    hash = hash << 8 | digest[i];
  }
  return hash;
}

}  // namespace aurora::signin
