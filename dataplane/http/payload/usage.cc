#include "dataplane/http/payload/usage.h"

#include <algorithm>
#include <cstring>
#include <type_traits>

#include "dataplane/http/payload/text_find.h"
#include "dataplane/http/payload/usage_report.h"
#include "dataplane/http/payload/usage_scan.h"

namespace aurora::llm {
namespace {

constexpr std::string_view kUsage = "\"usage\"";
constexpr std::string_view kUsageMetadata = "\"usageMetadata\"";
constexpr size_t kFirstPartMax = 16 * 1024;

// Whether the name of a usage object begins at `at`. At least kUsage.size() bytes must follow.
bool IsUsageKeyAt(const char* at, const char* end) {
  return std::memcmp(at, kUsage.data(), kUsage.size() - 1) == 0 &&
         (at[kUsage.size() - 1] == '"' ||
          std::string_view(at, static_cast<size_t>(end - at)).starts_with(kUsageMetadata));
}

// The last name of a usage object that begins before `end`, or npos. Searches backwards, because most answers report
// usage near their end.
size_t FindLastUsageKey(std::string_view s, size_t end) {
  if (s.size() < kUsage.size()) {
    return std::string_view::npos;
  }
  end = std::min(end, s.size() - kUsage.size() + 1);
#if defined(__SSE2__)
  // Looks for `"u` at sixteen positions at a time, or at 32 as long as there is none. Reading one byte more is safe,
  // because a match has kUsage.size() bytes.
  const __m128i quote = _mm_set1_epi8('"');
  const __m128i u = _mm_set1_epi8('u');
  const auto matches = [&](const char* at) {
    return _mm_and_si128(_mm_cmpeq_epi8(_mm_loadu_si128(reinterpret_cast<const __m128i*>(at)), quote),
                         _mm_cmpeq_epi8(_mm_loadu_si128(reinterpret_cast<const __m128i*>(at + 1)), u));
  };
  while (end >= 16) {
    const char* at = s.data() + end - 16;
    while (end >= 64 && _mm_movemask_epi8(_mm_or_si128(matches(at), matches(at - 16))) == 0) {
      end -= 32;
      at -= 32;
    }
    auto mask = static_cast<uint32_t>(_mm_movemask_epi8(matches(at)));
    while (mask != 0) {
      const auto bit = static_cast<size_t>(31 - std::countl_zero(mask));
      if (IsUsageKeyAt(at + bit, s.data() + s.size())) {
        return end - 16 + bit;
      }
      mask &= ~(1u << bit);
    }
    end -= 16;
  }
#endif
  while (end > 0) {
    --end;
    if (s[end] == '"' && IsUsageKeyAt(s.data() + end, s.data() + s.size())) {
      return end;
    }
  }
  return std::string_view::npos;
}

// The last usage object of `text`, with everything behind it. Empty: there is none.
std::string_view FromLastUsage(std::string_view text) {
  const char* const end = text.data() + text.size();
  size_t pos = text.size();
  while ((pos = FindLastUsageKey(text, pos)) != std::string_view::npos) {
    const bool short_name = text[pos + kUsage.size() - 1] == '"';
    const char* at = SkipJsonSpace(text.data() + pos + (short_name ? kUsage.size() : kUsageMetadata.size()), end);
    if (at == end || *at != ':') {
      continue;
    }
    at = SkipJsonSpace(at + 1, end);
    if (at != end && *at == '{') [[likely]] {
      return {at, static_cast<size_t>(end - at)};
    }
  }
  return {};
}

// Whether `rest` closes exactly one object, and nothing follows. The usage object before it then belongs to the
// document itself.
bool ClosesDocument(std::string_view rest) {
  const char* at = rest.data();
  const char* const end = at + rest.size();
  if (!rest.empty() && rest.back() == '}' && !HasBrackets(at, end - 1)) [[likely]] {
    return true;
  }
  int depth = 1;
  while (depth > 0) {
    at = FindStructure(at, end);
    if (at == end) {
      return false;
    }
    const char c = *at++;
    if (c == '"') {
      while ((at = FindQuoteOrEscape(at, end)) != end && *at == '\\') {
        at += end - at > 1 ? 2 : 1;
      }
      if (at == end) {
        return false;
      }
      ++at;
    } else {
      depth += c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
    }
  }
  return SkipJsonSpace(at, end) == end;
}

}  // namespace

// Where the meter is in an answer that arrives in parts.
struct UsageMeter::Place {
  UsageScan scan;
  model::TokenCounts before;  // the counts before this document, because only its last report counts
  bool apart_before = false;
  bool too_long = false;      // the usage object is longer than kUsageBytesMax
};

bool IsUsageOnlyChunk(std::string_view data) {
  constexpr std::string_view kChoices = "\"choices\"";
  const void* hit = ::memmem(data.data(), data.size(), kChoices.data(), kChoices.size());
  if (hit == nullptr) {
    return false;
  }
  const char* const end = data.data() + data.size();
  const char* at = static_cast<const char*>(hit) + kChoices.size();
  for (const char wanted : {':', '[', ']'}) {
    at = SkipJsonSpace(at, end);
    if (at == end || *at != wanted) {
      return false;
    }
    ++at;
  }
  UsageReport report;
  return ReadUsageReport(FromLastUsage(data), report) > 0;
}

void UsageMeter::TakeObject(std::string_view object, Place& place, model::TokenCounts& tokens) {
  if (place.scan.first_of_document()) {
    place.before = tokens;
    place.apart_before = apart_;
  }
  UsageReport report;
  if (ReadUsageReport(object, report) == 0 || !report.any) {
    return;  // for example Groq's counters of its hardware
  }
  tokens = place.before;
  apart_ = place.apart_before;
  TakeUsageReport(report, apart_, tokens);
  reported_ = true;
}

void UsageMeter::ScanWhole(std::string_view document, model::TokenCounts& tokens) {
  Place place;
  while (!document.empty()) {
    const UsageScan::Step step = place.scan.Next(document);
    document.remove_prefix(step.bytes);
    if (step.complete && step.object.size() <= kUsageBytesMax) {
      TakeObject(step.object, place, tokens);
    }
  }
}

// Most answers end with their usage object, so it is looked for from the back. Only if it is not a member of the
// document itself, the whole document is scanned.
void UsageMeter::ReadWhole(std::string_view document, model::TokenCounts& tokens) {
  const std::string_view last = FromLastUsage(document);
  if (last.empty()) {
    return;
  }
  UsageReport report;
  const size_t size = ReadUsageReport(last, report);
  if (watches_tier_ && !ReadServiceTierBehind(last.substr(size), tokens.tier)) {
    tier_.Read(document, tokens.tier);
  }
  if (size == 0 || size > kUsageBytesMax || !report.any || !ClosesDocument(last.substr(size))) {
    ScanWhole(document, tokens);
    return;
  }
  TakeUsageReport(report, apart_, tokens);
  reported_ = true;
}

// Most answers come in one part, so the first part is only kept. End then reads it like a whole document.
void UsageMeter::ReadPart(std::string_view bytes, memory::BodyBuffer& keep, memory::BufferPool& pool,
                          model::TokenCounts& tokens) {
  if (keep.empty() && bytes.size() <= kFirstPartMax) {
    keep.Append(pool, bytes);
    first_ = !bytes.empty();
    return;
  }
  if (first_) {
    first_ = false;
    memory::BodyBuffer first;
    first.Append(pool, keep.view());
    keep.Clear();
    ScanPart(first.view(), keep, pool, tokens);
  }
  ScanPart(bytes, keep, pool, tokens);
}

void UsageMeter::End(memory::BodyBuffer& keep, model::TokenCounts& tokens) {
  if (first_) {
    first_ = false;
    const std::string_view text = keep.view();
    const char* const end = text.data() + text.size();
    if (const char* const at = SkipJsonSpace(text.data(), end); at != end && *at == '{') {
      ReadWhole(text, tokens);
    } else {  // events, or an array of answers
      if (watches_tier_) {
        tier_.Read(text, tokens.tier);
      }
      ScanWhole(text, tokens);
    }
  }
  keep.Release();
}

void UsageMeter::ScanPart(std::string_view bytes, memory::BodyBuffer& keep, memory::BufferPool& pool,
                          model::TokenCounts& tokens) {
  static_assert(std::is_trivially_copyable_v<Place>);
  if (watches_tier_) {
    tier_.Read(bytes, tokens.tier);
  }
  Place place;
  std::string_view object;  // what `keep` holds of the usage object
  if (!keep.empty()) {
    std::memcpy(&place, keep.view().data(), sizeof place);
    object = keep.view().substr(sizeof place);
  }
  const auto save = [&](std::string_view more) {
    keep.Clear();
    keep.Append(pool, {reinterpret_cast<const char*>(&place), sizeof place});
    keep.Append(pool, object);  // these bytes are already at their place, so they are not copied
    keep.Append(pool, more);
  };
  while (!bytes.empty()) {
    const UsageScan::Step step = place.scan.Next(bytes);
    bytes.remove_prefix(step.bytes);
    place.too_long = place.too_long || object.size() + step.object.size() > kUsageBytesMax;
    if (place.too_long) {
      object = {};
    }
    if (!step.complete) {
      save(place.too_long ? std::string_view() : step.object);
      return;
    }
    if (!place.too_long) {
      if (object.empty()) {
        object = step.object;
      } else {
        save(step.object);
        object = keep.view().substr(sizeof place);
      }
      TakeObject(object, place, tokens);
    }
    object = {};
    place.too_long = false;
  }
  save({});
}

}  // namespace aurora::llm
