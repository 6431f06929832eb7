#include "tools/aurora-ctl/output.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <nlohmann/json.hpp>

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

// In a spreadsheet what is absent is an empty cell.
std::string CellOf(Format format, const Json* value) {
  const bool absent = value == nullptr || value->is_null() || *value == "";
  if (format == Format::kCsv) {
    return absent ? "" : Cell(*value);
  }
  return value == nullptr ? "-" : Shown(*value);
}

}  // namespace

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
  if (value.is_array() && !value.empty() && value.front().is_object()) {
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
        line.push_back(CellOf(format, Find(row, column.member)));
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
    lines.push_back({key, CellOf(format, &value)});
  }
  PrintLines(out, format, lines);
}

}  // namespace aurora::ctl
