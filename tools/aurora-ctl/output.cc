#include "tools/aurora-ctl/output.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <nlohmann/json.hpp>

#include "absl/strings/str_format.h"
#include "shared/policyfile/yaml.h"
#include "tools/aurora-ctl/csv.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

std::string Dump(const Json& value, int indent = -1) {
  return value.dump(indent, ' ', false, Json::error_handler_t::replace);
}

// Replaces control characters, because terminals act on them, and anyone who can write policy can choose names and
// messages.
std::string Printable(const std::string& text) {
  std::string out;
  for (const char c : text) {
    out += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
  }
  return out;
}

// 0.00002, where JSON has 2e-05: small costs are common, and people read them.
std::string Decimal(const Json& number) {
  std::string text = Dump(number);
  std::array<char, 64> digits{};
  const auto [end, error] =
      std::to_chars(digits.data(), digits.data() + digits.size(), number.get<double>(), std::chars_format::fixed);
  return text.find('e') != std::string::npos && error == std::errc() ? std::string(digits.data(), end) : text;
}

const Json* Find(const Json& row, std::string_view member) {
  const Json* at = &row;
  while (!member.empty()) {
    const size_t dot = member.find('.');
    const std::string head(member.substr(0, dot));
    const auto next = at->is_object() ? at->find(head) : at->end();
    if (next == at->end()) {
      return nullptr;
    }
    at = &*next;
    member = dot == std::string_view::npos ? std::string_view() : member.substr(dot + 1);
  }
  return at;
}

size_t Width(const std::string& text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
  }));
}

void PrintTable(std::ostream& out, const std::vector<std::vector<std::string>>& lines) {
  std::vector<size_t> widths;
  for (const auto& line : lines) {
    widths.resize(std::max(widths.size(), line.size()));
    for (size_t i = 0; i < line.size(); ++i) {
      widths[i] = std::max(widths[i], Width(line[i]));
    }
  }
  for (const auto& line : lines) {
    std::string text;
    for (size_t i = 0; i < line.size(); ++i) {
      text += line[i];
      if (i + 1 < line.size()) {
        text.append(widths[i] - Width(line[i]) + 2, ' ');
      }
    }
    out << text << "\n";
  }
}

void PrintLines(std::ostream& out, Format format, const std::vector<std::vector<std::string>>& lines) {
  if (format != Format::kCsv) {
    PrintTable(out, lines);
    return;
  }
  std::string text;
  for (const std::vector<std::string>& line : lines) {
    AppendCsv(line, text);
  }
  out << text;
}

}  // namespace

std::string Cell(const Json& value) {
  if (value.is_null()) {
    return "-";
  }
  if (value.is_string()) {
    return value.get_ref<const std::string&>().empty()
               ? "-"
               : Printable(value.get_ref<const std::string&>());
  }
  if (value.is_number_float()) {
    return Decimal(value);
  }
  if (!value.is_array()) {
    return Printable(Dump(value));
  }
  std::string out;
  for (const Json& element : value) {
    out += (out.empty() ? "" : ",") + Cell(element);
  }
  return out.empty() ? "none" : out;
}

namespace {

bool SaysNothing(const Json& value) {
  return value.is_null() || value == 0 || value == "" || value == false || (value.is_structured() && value.empty());
}

// A bare comma would not show where such an item of a list ends.
bool HasSeveralParts(const Json& item) {
  return item.is_object() || (item.is_string() && item.get_ref<const std::string&>().find(' ') != std::string::npos);
}

// In a spreadsheet what is absent is an empty cell.
std::string CellOf(Format format, const Json* value) {
  const bool absent = value == nullptr || value->is_null() || *value == "";
  if (format == Format::kCsv) {
    return absent ? "" : Cell(*value);
  }
  return value == nullptr ? "-" : Shown(*value);
}

constexpr int kNanoDecimals = 9;

std::string DollarsWith(double usd, int decimals) {
  std::string digits = absl::StrFormat("%.*f", decimals, std::abs(usd));
  const size_t point = digits.find('.');
  if (point == std::string::npos) {
    return digits;  // It is not finite.
  }

  digits.resize(std::max(digits.find_last_not_of('0'), point + 2) + 1);
  for (size_t end = point; end > 3; end -= 3) {
    digits.insert(end - 3, ",");
  }
  return (usd < 0 ? "-$" : "$") + digits;
}

// `member` holds dollars.
std::string AmountCell(Format format, std::string_view member, const Json* value) {
  if (format == Format::kCsv || value == nullptr || !value->is_number()) {
    return CellOf(format, value);
  }
  constexpr std::array kConfigured = {"limit_usd", "amount_usd", "max_usd", "_per_mtok"};
  const bool configured = std::ranges::any_of(kConfigured, [member](auto end) { return member.ends_with(end); });
  return configured ? ExactDollars(value->get<double>()) : Dollars(value->get<double>());
}

std::string CellOf(Format format, const Column& column, const Json& row) {
  const bool in_dollars = column.member.ends_with("_per_mtok") ||
                          (column.title.find("USD") != std::string_view::npos && !column.title.ends_with("NANO-USD"));
  const Json* const value = Find(row, column.member);
  return in_dollars ? AmountCell(format, column.member, value) : CellOf(format, value);
}

}  // namespace

std::string Dollars(double usd) {
  const double size = std::abs(usd);
  if (size > 0 && size < 1) {
    return DollarsWith(usd, std::clamp(1 - static_cast<int>(std::floor(std::log10(size))), 4, kNanoDecimals));
  }
  return DollarsWith(usd, 2);
}

std::string ExactDollars(double usd) {
  // A double has 15 reliable digits, and more would show the error of its binary fraction.
  return DollarsWith(usd, std::abs(usd) < 1e6 ? kNanoDecimals : 2);
}

std::string Shown(const Json& value) {
  std::string out;
  if (value.is_object()) {
    for (const auto& [name, inner] : value.items()) {
      if (!SaysNothing(inner)) {
        out += (out.empty() ? "" : ", ") + Printable(name) + " " + Shown(inner);
      }
    }
    return out.empty() ? "-" : out;
  }
  if (value.is_array() && std::any_of(value.begin(), value.end(), HasSeveralParts)) {
    for (const Json& element : value) {
      out += (out.empty() ? "" : "; ") + Shown(element);
    }
    return out;
  }
  return Cell(value);
}

void Print(std::ostream& out, Format format, const Json& body, const Json& rows,
           const std::vector<Column>& columns, bool head) {
  if (format == Format::kJson) {
    out << Dump(body, 2) << "\n";
    return;
  }
  if (format == Format::kYaml) {
    out << policyfile::ToYaml(body);
    return;
  }
  const bool all = format == Format::kWide || format == Format::kCsv;
  std::vector<std::vector<std::string>> lines(1);
  for (const Column& column : columns) {
    if (!column.wide || all) {
      lines[0].emplace_back(format == Format::kCsv ? column.member : column.title);
    }
  }
  for (const Json& row : rows) {
    auto& line = lines.emplace_back();
    for (const Column& column : columns) {
      if (!column.wide || all) {
        line.push_back(CellOf(format, column, row));
      }
    }
  }
  if (!head && format == Format::kCsv) {
    lines.erase(lines.begin());
  }
  PrintLines(out, format, lines);
}

void PrintDocuments(std::ostream& out, Format format, const Json& list) {
  if (format == Format::kJson) {
    out << Dump(list, 2) << "\n";
    return;
  }
  out << policyfile::FileOf(list);
}

void PrintEntity(std::ostream& out, Format format, const Json& body) {
  if (format == Format::kJson || format == Format::kYaml) {
    Print(out, format, body, Json::array(), {});
    return;
  }
  std::vector<std::vector<std::string>> lines;
  for (const auto& [key, value] : body.items()) {
    const bool in_dollars = key.ends_with("_usd") && !key.ends_with("nano_usd") && !key.ends_with("micro_usd");
    lines.push_back({key, in_dollars ? AmountCell(format, key, &value) : CellOf(format, &value)});
  }
  PrintLines(out, format, lines);
}

}  // namespace aurora::ctl
