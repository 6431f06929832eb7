// Writes an event as one line of JSON (RFC 8259) or logfmt. Bytes that are not UTF-8 are replaced, so that every line
// can be parsed.
#include <array>
#include <cmath>
#include <cstdio>
#include <ctime>

#include "shared/base/json_string.h"
#include "shared/base/utf8.h"
#include "shared/log/log.h"

namespace aurora::log {
namespace {

constexpr std::string_view kReplacement = "\xef\xbf\xbd";

std::string_view Name(Level level) {
  switch (level) {
    case Level::kDebug:
      return "debug";
    case Level::kInfo:
      return "info";
    case Level::kWarn:
      return "warn";
    case Level::kError:
      return "error";
  }
  return "";
}

// DEL is escaped as well, because logs are read in terminals.
void AppendQuoted(std::string& out, std::string_view text) {
  constexpr char kDelete = 0x7f;
  out += '"';
  while (!text.empty()) {
    size_t valid = 0;
    while (valid < text.size() && text[valid] != kDelete) {
      const size_t length = Utf8SequenceLength(text.substr(valid));
      if (length == 0) {
        break;
      }
      valid += length;
    }
    EscapeJson(text.substr(0, valid), JsonNewline::kShort, [&out](std::string_view part) { out += part; });
    if (valid == text.size()) {
      break;
    }
    out += text[valid] == kDelete ? "\\u007f" : kReplacement;
    text.remove_prefix(valid + 1);
  }
  out += '"';
}

bool NamesSecret(std::string_view key) {
  for (const std::string_view secret :
       {"api_key", "authorization", "token", "password", "secret", "master_key", "encryption_key",
        "encryption_key_previous",
        "credential", "cookie", "gossip_key", "x_api_key", "admin_token"}) {
    if (key == secret) {
      return true;
    }
  }
  return false;
}

void AppendValue(std::string& out, const Field& field) {
  switch (field.kind()) {
    case Field::Kind::kText:
      AppendQuoted(out, NamesSecret(field.key()) && !field.text().empty() ? "****" : field.text());
      return;
    case Field::Kind::kInt:
      out += std::to_string(field.int_value());
      return;
    case Field::Kind::kUint:
      out += std::to_string(static_cast<uint64_t>(field.int_value()));
      return;
    case Field::Kind::kBool:
      out += field.int_value() != 0 ? "true" : "false";
      return;
    case Field::Kind::kDouble: {
      if (!std::isfinite(field.double_value())) {
        out += "null";
        return;
      }
      std::array<char, 40> text{};
      std::snprintf(text.data(), text.size(), "%.9g", field.double_value());
      out += text.data();
      return;
    }
  }
}

std::string Time(int64_t unix_micros) {
  const std::time_t seconds = unix_micros / 1'000'000;
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  std::array<char, 48> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%06dZ", utc.tm_year + 1900,
                utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec,
                static_cast<int>(unix_micros % 1'000'000));
  return text.data();
}

// Appends key and value, unless the line would become too long. The limit leaves room for the closing brace.
void Append(std::string& out, Format format, const Field& field) {
  const size_t before = out.size();
  if (format == Format::kJson) {
    out += out.size() == 1 ? "" : ",";
    AppendQuoted(out, field.key());
    out += ':';
  } else {
    out += out.empty() ? "" : " ";
    out += field.key();
    out += '=';
  }
  AppendValue(out, field);
  if (out.size() + 32 > kMaxLineBytes) {
    out.resize(before);
  }
}

}  // namespace

std::string FormatLine(const Options& options, Level level, int64_t unix_micros,
                       std::string_view message, Fields fields) {
  const Format format = options.format;
  std::string out = format == Format::kJson ? "{" : "";
  Append(out, format, {"time", Time(unix_micros)});
  Append(out, format, {"level", Name(level)});
  if (!options.component.empty()) {
    Append(out, format, {"component", options.component});
  }
  if (!options.node_id.empty()) {
    Append(out, format, {"node_id", options.node_id});
  }
  Append(out, format, {"msg", message.substr(0, kMaxLineBytes / 8)});
  for (const Field& field : fields) {
    if (field.kind() == Field::Kind::kText && field.text().size() > kMaxLineBytes / 8) {
      Append(out, format, {field.key(), field.text().substr(0, kMaxLineBytes / 8)});
    } else {
      Append(out, format, field);
    }
  }
  out += format == Format::kJson ? "}" : "";
  return out;
}

}  // namespace aurora::log
