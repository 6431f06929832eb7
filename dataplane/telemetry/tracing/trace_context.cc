#include "dataplane/telemetry/tracing/trace_context.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "absl/strings/ascii.h"

namespace aurora::telemetry {
namespace {

constexpr size_t kTraceparentSize = 55;  // of version 00
constexpr size_t kMembersMax = 32;

// Reads lower-case hexadecimal digits. The specification allows no others.
std::optional<uint64_t> Hex(std::string_view digits) {
  uint64_t value = 0;
  const char* const end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, value, 16).ptr != end || std::ranges::any_of(digits, absl::ascii_isupper)) {
    return std::nullopt;
  }
  return value;
}

void AppendHex(uint64_t value, size_t digits, http::Buffer& out) {
  std::array<char, 16> text{};
  for (size_t i = digits; i-- > 0; value >>= 4) {
    text[i] = "0123456789abcdef"[value & 15];
  }
  out.Append({text.data(), digits});
}

bool IsKey(std::string_view key) {
  constexpr size_t kKeyMax = 256;
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  return !key.empty() && key.size() <= kKeyMax && plain(key.front()) && std::count(key.begin(), key.end(), '@') <= 1 &&
         std::all_of(key.begin(), key.end(), [&plain](char c) {
           return plain(c) || std::string_view("_-*/@").find(c) != std::string_view::npos;
         });
}

bool IsValue(std::string_view value) {
  constexpr size_t kValueMax = 256;
  return !value.empty() && value.size() <= kValueMax &&
         std::all_of(value.begin(), value.end(), [](char c) { return c >= ' ' && c <= '~' && c != '='; });
}

}  // namespace

std::optional<SpanContext> ParseTraceparent(std::string_view value) {
  if (value.size() < kTraceparentSize || value[2] != '-' || value[35] != '-' || value[52] != '-') {
    return std::nullopt;
  }
  const std::optional<uint64_t> version = Hex(value.substr(0, 2));
  const std::optional<uint64_t> high = Hex(value.substr(3, 16));
  const std::optional<uint64_t> low = Hex(value.substr(19, 16));
  const std::optional<uint64_t> span = Hex(value.substr(36, 16));
  const std::optional<uint64_t> flags = Hex(value.substr(53, 2));
  if (!version || !high || !low || !span || !flags || *version == 0xff || (*high | *low) == 0 || *span == 0) {
    return std::nullopt;
  }
  // Later versions may add fields.
  if (value.size() > kTraceparentSize && (*version == 0 || value[kTraceparentSize] != '-')) {
    return std::nullopt;
  }
  return SpanContext{*high, *low, *span, static_cast<uint8_t>(*flags & (kSampled | kRandomId))};
}

std::string CleanTracestate(std::string_view value) {
  std::string out;
  size_t members = 0;
  bool full = false;
  while (!value.empty()) {
    std::string_view member = value.substr(0, value.find(','));
    value.remove_prefix(std::min(member.size() + 1, value.size()));
    const size_t begin = member.find_first_not_of(" \t");
    if (begin == std::string_view::npos) {
      continue;
    }
    member = member.substr(begin, member.find_last_not_of(" \t") - begin + 1);
    const size_t equals = member.find('=');
    if (equals == std::string_view::npos || !IsKey(member.substr(0, equals)) || !IsValue(member.substr(equals + 1)) ||
        ++members > kMembersMax) {
      return "";
    }
    // The newest members come first, so the rest is what may be left out.
    full = full || out.size() + member.size() + 1 > kTracestateMax;
    if (!full) {
      out += out.empty() ? "" : ",";
      out += member;
    }
  }
  return out;
}

Incoming ReadContext(const http::Head& head) {
  Incoming incoming;
  std::string state;
  size_t parents = 0;
  for (const http::Header& header : head.all()) {
    if (header.id == http::HeaderId::kTraceparent) {
      ++parents;
      incoming.parent = ParseTraceparent(header.value);
    } else if (header.id == http::HeaderId::kTracestate) {
      state += state.empty() ? "" : ",";
      state += header.value;
    }
  }
  if (parents != 1) {
    incoming.parent.reset();
  }
  if (incoming.parent.has_value()) {
    incoming.tracestate = CleanTracestate(state);
  }
  return incoming;
}

void AppendContext(const SpanContext& context, std::string_view tracestate, http::Buffer& out) {
  out.Append("traceparent: 00-");
  AppendHex(context.trace_high, 16, out);
  AppendHex(context.trace_low, 16, out);
  out.Append("-");
  AppendHex(context.span, 16, out);
  out.Append("-");
  AppendHex(context.flags, 2, out);
  out.Append("\r\n");
  if (!tracestate.empty()) {
    out.Header("tracestate", tracestate);
  }
}

}  // namespace aurora::telemetry
