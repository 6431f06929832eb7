#include "tools/aurora-ctl/csv.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace aurora::ctl {
namespace {

bool IsNegativeNumber(std::string_view text) {
  double value = 0;
  const char* const end = text.data() + text.size();
  return text.size() > 1 && text[1] >= '0' && text[1] <= '9' && std::from_chars(text.data(), end, value).ptr == end;
}

// Some spreadsheets skip leading spaces, and some accept the full-width signs.
bool IsFormula(std::string_view text) {
  constexpr auto kSigns =
      std::to_array<std::string_view>({"=", "+", "-", "@", "\t", "\r", "\n", "\uff1d", "\uff0b", "\uff0d", "\uff20"});
  const std::string_view start = text.substr(std::min(text.find_first_not_of(' '), text.size()));
  return std::ranges::any_of(kSigns, [start](std::string_view sign) { return start.starts_with(sign); }) &&
         !IsNegativeNumber(text);
}

}  // namespace

std::string CsvCell(std::string_view text) {
  std::string out(IsFormula(text) ? "'" : "");
  out += text;
  if (out.find_first_of(",\"\r\n") == std::string::npos) {
    return out;
  }
  std::string quoted = "\"";
  for (const char c : out) {
    quoted += c == '"' ? "\"\"" : std::string(1, c);
  }
  return quoted + "\"";
}

void AppendCsv(const std::vector<std::string>& cells, std::string& out) {
  for (size_t i = 0; i < cells.size(); ++i) {
    out += (i == 0 ? "" : ",") + CsvCell(cells[i]);
  }
  out += "\r\n";
}

}  // namespace aurora::ctl
