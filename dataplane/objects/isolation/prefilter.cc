#include "dataplane/objects/isolation/prefilter.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <string>

#include "dataplane/base/scan/escapes.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/http/roles/table.h"
#include "dataplane/objects/isolation/id_spelling.h"
#include "dataplane/objects/isolation/string_scanner.h"
#include "dataplane/objects/registry/object_json.h"

namespace aurora::objects {
namespace {

// The value of such a member counts whatever it looks like.
constexpr roles::Roles kIdPlaces = roles::kReference | roles::kContainer | roles::kFileUri;

// Finds the strings of JSON from the bit masks of 64 bytes.
class QuoteReader {
 public:
  QuoteReader(std::string_view json, std::span<const llm::ByteRange> middles) : json_(json), middles_(middles) {
    Load();
  }

  // Returns the position of the next quote, escaped or not, or scan::kNone.
  size_t Next() {
    while (quotes_ == 0) {
      marked_ |= marks_;
      block_ += kBlockBytes;
      for (; !middles_.empty() && middles_.front().begin <= block_; middles_ = middles_.subspan(1)) {
        block_ = std::max<size_t>(block_, middles_.front().end);
        marked_ = 1;
        PrefetchAfterNextMiddle();
      }
      if (block_ >= json_.size()) {
        return scan::kNone;
      }
      Load();
    }

    const size_t at = block_ + static_cast<size_t>(std::countr_zero(quotes_));
    const uint64_t passed = quotes_ ^ (quotes_ - 1);
    marked_ |= marks_ & passed;
    marks_ &= ~passed;
    quotes_ &= quotes_ - 1;
    return at;
  }

  // Returns whether Next may have passed a backslash, a '?' or a '#' since the previous call.
  bool TakeMarked() { return std::exchange(marked_, 0) != 0; }

 private:
  static constexpr size_t kBlockBytes = 64;

  // The processor cannot foresee these jumps, and a long body is not in its caches.
  void PrefetchAfterNextMiddle() const {
    constexpr size_t kUsualGapBytes = 10 * kBlockBytes;
    const std::string_view gap = middles_.size() > 1 ? json_.substr(middles_[1].end, kUsualGapBytes) : "";
    for (size_t at = 0; at < gap.size(); at += kBlockBytes) {
      __builtin_prefetch(&gap[at]);
    }
  }

  void Load() {
    quotes_ = marks_ = 0;
    const char* const block = json_.data() + block_;
#if defined(__SSE2__)
    if (json_.size() - block_ >= kBlockBytes) [[likely]] {
#pragma GCC unroll 4
      for (size_t i = 0; i < kBlockBytes; i += sizeof(__m128i)) {
        const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(block + i));
        const auto is = [bytes](char c) { return _mm_cmpeq_epi8(bytes, _mm_set1_epi8(c)); };
        quotes_ |= static_cast<uint64_t>(_mm_movemask_epi8(is('"'))) << i;
        marks_ |= static_cast<uint64_t>(_mm_movemask_epi8(is('\\') | is('?') | is('#'))) << i;
      }
      return;
    }
#endif
    for (size_t i = 0; i < std::min(kBlockBytes, json_.size() - block_); ++i) {
      quotes_ |= static_cast<uint64_t>(block[i] == '"') << i;
      marks_ |= static_cast<uint64_t>(block[i] == '\\' || block[i] == '?' || block[i] == '#') << i;
    }
  }

  const std::string_view json_;
  std::span<const llm::ByteRange> middles_;
  size_t block_ = 0;
  uint64_t quotes_ = 0;
  uint64_t marks_ = 0;
  uint64_t marked_ = 0;
};

// Rules out most names by their size and their first letter, in any case.
class NotableNames {
 public:
  NotableNames() {
    for (const std::string_view name : roles::NamesWith(kIdPlaces | roles::kIdHolder)) {
      letters_[name.size() % letters_.size()] |= BitOf(name);
    }
  }

  bool MayHave(std::string_view name) const {
    return !name.empty() && (letters_[name.size() % letters_.size()] & BitOf(name)) != 0;
  }

 private:
  static uint32_t BitOf(std::string_view name) { return 1U << (static_cast<uint8_t>(name.front()) % 32); }

  std::array<uint32_t, 32> letters_{};
};

// Its methods get the strings of a body in order, and return true if References might take note of one.
class StringJudge {
 public:
  StringJudge(const Registry& registry, const NotableNames& names, bool denies_unowned)
      : registry_(registry), names_(names), denies_unowned_(denies_unowned) {}

  // `rest` follows its colon.
  bool OnName(std::string_view name, std::string_view rest) {
    if (holds_id_ && name == "id") {
      return true;
    }
    is_type_ = EqualShort(name, "type");
    is_id_ = EqualShort(name, "id");
    holds_id_ = expects_id_ = false;
    if (names_.MayHave(name)) [[unlikely]] {
      const roles::Name meaning(name);
      holds_id_ = meaning.Is(roles::kIdHolder);
      expects_id_ = meaning.Is(kIdPlaces);
    }

    // The id of an item is a reference if the item has no type.
    return denies_unowned_ && BeginsArray(rest) && roles::Name(name).Is(roles::kItemList);
  }

  // `path` is a value without its query and its escapes.
  bool OnValue(std::string_view path) const {
    if (expects_id_ || (is_type_ && (RunsCode(path) || path == "item_reference"))) {
      return true;
    }
    const bool may_be_short = is_id_ && registry_.has_short_ids();
    if ((may_be_short || registry_.MayEndInId(path)) && EndsInId(path)) {
      return true;
    }
    return HasSealMark(path) || (MayBeGooglePath(path) && (path.starts_with(kGoogleFiles) || IsGoogleUri(path)));
  }

  // Decoding source code would take most of the time. Its usual escapes are no part of an id or of a seal, and an
  // escaped slash matters only in Google's paths.
  [[gnu::noinline]] bool OnMarkedValue(std::string_view content) const {
    if (content.size() > kEscapedBytesMax) {
      return is_id_;
    }
    const std::string_view path = WithoutQuery(content);
    if (!MayBeGooglePath(path) && !scan::MayHideAscii({path.begin() - 1, path.end()})) {
      return OnValue(path);
    }
    std::string room;
    return OnValue(WithoutQuery(Unescaped(content, room)));
  }

 private:
  static bool BeginsArray(std::string_view json) {
    return std::string_view(llm::SkipJsonSpace(json.begin(), json.end()), json.end()).starts_with('[');
  }

  static bool MayBeGooglePath(std::string_view path) {
    return path.size() >= kGoogleFiles.size() &&
           (path.starts_with("files") || ((path[0] | 0x20) == 'h' && (path[1] | 0x20) == 't'));
  }

  static bool HasSealMark(std::string_view path) {
    constexpr size_t kFrontBytes = 16;  // The mark follows a short prefix, and the ciphertext is longer than this.
    return path.size() > kFrontBytes && path.substr(0, kFrontBytes).find(kSealMark.back()) != scan::kNone &&
           LooksSealed(path);
  }

  [[gnu::noinline]] bool EndsInId(std::string_view path) const {
    const std::string_view id = path.substr(path.rfind('/') + 1);
    return !registry_.Find(id).empty() || !registry_.Find(BatchOfFile(id)).empty();
  }

  const Registry& registry_;
  const NotableNames& names_;
  const bool denies_unowned_;
  // These describe the latest name.
  bool is_type_ = false;
  bool is_id_ = false;
  bool holds_id_ = false;
  bool expects_id_ = false;
};

bool IsEscapedAt(std::string_view json, size_t at) {
  return (at - json.find_last_not_of('\\', at - 1)) % 2 == 0;
}

}  // namespace

[[gnu::flatten]] bool MayNameObjects(const Registry& registry, std::string_view json,
                                     std::span<const llm::ByteRange> middles, bool denies_unowned) {
  static const NotableNames kNames;
  if (registry.has_unusual_ids()) {
    return true;
  }

  QuoteReader quotes(json, middles);
  StringJudge judge(registry, kNames, denies_unowned);
  std::string room;
  for (size_t open = quotes.Next(); open != scan::kNone; open = quotes.Next()) {
    const bool malformed = quotes.TakeMarked();
    size_t close = quotes.Next();
    const bool marked = quotes.TakeMarked();
    while (marked && close != scan::kNone && IsEscapedAt(json, close)) {
      close = quotes.Next();
      quotes.TakeMarked();
    }
    if (malformed || close == scan::kNone) {
      return true;
    }

    const std::string_view content(json.data() + open + 1, close - open - 1);
    const std::string_view rest(llm::SkipJsonSpace(content.end() + 1, json.end()), json.end());
    if (rest.starts_with(':')) {
      if (judge.OnName(marked ? Unescaped(content, room) : content, rest.substr(1))) {
        return true;
      }
    } else if (marked ? judge.OnMarkedValue(content) : judge.OnValue(content)) {
      return true;
    }
  }
  return quotes.TakeMarked();
}

}  // namespace aurora::objects
