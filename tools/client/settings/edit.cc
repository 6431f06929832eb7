#include "tools/client/settings/edit.h"

#include <utility>
#include <vector>

#include "tools/client/settings/formats.h"

namespace aurora::client {
namespace {

// Of two lines with one name, the last counts.
Literal ExchangeInDotenv(const Document& in, std::string_view name, const Literal& value) {
  size_t line = 0;
  size_t begin = 0;  // of the value
  for (size_t each = in.start; each < in.text.size(); each = in.NextLine(each)) {
    size_t at = in.Skip(each, " \t");
    at = in.Has(at, "export ") || in.Has(at, "export\t") ? in.Skip(at + 6, " \t") : at;
    if (const size_t equals = in.Skip(at + name.size(), " \t"); in.Has(at, name) && in.Has(equals, "=")) {
      line = each;
      begin = equals + 1;
    }
  }
  if (begin == 0) {
    in.text.insert(in.start, value ? std::string(name) + "=" + *value + in.newline : "");
    return std::nullopt;
  }
  const size_t end = std::min(in.text.find_first_of("\r\n", begin), in.text.size());
  Literal before(in.View(begin, end));
  value ? in.Splice(begin, end, *value) : in.Splice(line, in.NextLine(line), "");
  return before;
}

}  // namespace

size_t Document::StringEnd(size_t at, std::string_view quote) const {
  for (size_t i = at + quote.size(); i < text.size() && (quote.size() > 1 || text[i] != '\n'); ++i) {
    if (Has(i, quote)) {
      return i + quote.size();
    }
    i += text[i] == '\\' && quote[0] == '"' ? 1U : 0U;
  }
  return at;
}

absl::Status Document::Error(size_t at, std::string_view what) const {
  return InvalidArgument("line " + std::to_string(std::ranges::count(View(0, at), '\n') + 1) + ": " +
                         std::string(what));
}

absl::StatusOr<Literal> ExchangeSetting(std::string_view file, std::string& text, std::string_view path,
                                        const Literal& value) {
  std::vector<std::string_view> names;
  for (size_t at = 0; at <= path.size(); at += names.back().size() + 1) {
    names.push_back(path.substr(at, path.find('.', at) - at));
  }
  if (const bool toml = file.ends_with(".toml"); toml || file.ends_with(".json") || file.ends_with(".jsonc")) {
    auto before = toml ? ExchangeInToml({text}, names, value) : ExchangeInJsonc({text}, names, value);
    return before.ok() ? std::move(before) : WithContext(file, before.status());
  }
  if (file.ends_with(".env")) {
    return ExchangeInDotenv({text}, path, value);
  }
  std::string before = std::exchange(text, value.value_or(""));
  return before.empty() ? Literal() : std::move(before);
}

}  // namespace aurora::client
