// TOML, read as far as is needed to find where each key, value and table header is. toml++ drops comments.
#include <vector>

#include "tools/client/settings/formats.h"

namespace aurora::client {
namespace {

constexpr size_t kKeyPartsMax = 32;

struct Statement {
  std::vector<std::string_view> path;  // the table's, then the key's; valid until the text changes
  size_t table = 0;                    // how many names are the table's
  size_t begin = 0;
  size_t value_begin = 0;
  size_t value_end = 0;
  size_t end = 0;  // behind its line

  bool is_header() const { return table == path.size(); }
};

bool PathBegins(SettingPath path, SettingPath prefix) {
  return path.size() >= prefix.size() && std::equal(prefix.begin(), prefix.end(), path.begin());
}

std::string Dotted(SettingPath path) {
  std::string text;
  for (const std::string_view name : path) {
    text.append(text.empty() ? "" : ".").append(name);
  }
  return text;
}

size_t SkipTomlBlank(const Document& in, size_t at) {
  for (at = in.Skip(at, kWhiteSpace); in.Has(at, "#");) {
    at = in.Skip(in.LineEnd(at), kWhiteSpace);
  }
  return at;
}

// Returns the position behind `closer`.
absl::StatusOr<size_t> ParseKey(const Document& in, size_t at, std::string_view closer, Statement& statement) {
  constexpr std::string_view kBare = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  for (size_t parts = 0;; ++parts, ++at) {
    at = in.Skip(at, " \t");
    const bool quoted = in.Has(at, "\"") || in.Has(at, "'");
    const size_t end = quoted ? in.StringEnd(at, in.View(at, at + 1)) : in.Skip(at, kBare);
    if (end == at || parts == kKeyPartsMax) {
      return in.Error(at, "expected a key");
    }
    statement.path.push_back(quoted ? in.View(at + 1, end - 1) : in.View(at, end));
    at = in.Skip(end, " \t");
    if (in.Has(at, closer)) {
      return at + closer.size();
    }
    if (!in.Has(at, ".")) {
      return in.Error(at, "expected " + std::string(closer));
    }
  }
}

size_t TomlStringEnd(const Document& in, size_t at) {
  const std::string_view quote = in.View(at, at + 1);
  const std::string triple(3, quote[0]);
  if (!in.Has(at, triple)) {
    return in.StringEnd(at, quote);
  }
  size_t end = in.StringEnd(at, triple);
  for (int own = 0; own < 2 && end > at && in.Has(end, quote); ++own) {  // the string may end in two quotes
    ++end;
  }
  return end;
}

absl::StatusOr<size_t> ValueEnd(const Document& in, size_t begin) {
  size_t end = begin;
  int depth = 0;
  for (size_t at = begin; at < in.text.size() && !in.Has(at, "#") && !in.Has(at, "\r") && !in.Has(at, "\n");) {
    const char c = in.text[at];
    depth += static_cast<int>(c == '[' || c == '{') - static_cast<int>(c == ']' || c == '}');
    end = c == '"' || c == '\'' ? TomlStringEnd(in, at) : at + 1;
    if (end == at) {
      return in.Error(at, "the string does not end");
    }
    at = depth != 0 ? SkipTomlBlank(in, end) : in.Skip(end, " \t");
  }
  if (depth != 0 || end == begin) {
    return in.Error(begin, "expected a value");
  }
  return end;
}

// `statement` holds the one before, whose table continues.
absl::Status ParseStatement(const Document& in, size_t at, Statement& statement) {
  statement.begin = at;
  if (in.Has(at, "[")) {
    const std::string_view closer = in.Has(at, "[[") ? "]]" : "]";
    statement.path.clear();
    AURORA_ASSIGN_OR_RETURN(statement.value_end, ParseKey(in, at + closer.size(), closer, statement));
    statement.table = statement.path.size();
  } else {
    statement.path.resize(statement.table);
    AURORA_ASSIGN_OR_RETURN(at, ParseKey(in, at, "=", statement));
    statement.value_begin = in.Skip(at, " \t");
    AURORA_ASSIGN_OR_RETURN(statement.value_end, ValueEnd(in, statement.value_begin));
  }
  at = in.Skip(statement.value_end, " \t\r");
  statement.end = in.NextLine(at);
  return at == in.LineEnd(at) || in.Has(at, "#") ? absl::OkStatus() : in.Error(at, "expected the end of the line");
}

// The statements that concern one setting.
struct TomlPlace {
  std::optional<Statement> setting;
  std::optional<Statement> header;  // of its table
  std::optional<size_t> obstacle;   // a statement beside which it would be invalid
  size_t keys = 0;                  // in its table
};

absl::StatusOr<TomlPlace> FindPlace(const Document& in, SettingPath path) {
  const SettingPath table = path.first(path.size() - 1);
  TomlPlace place;
  Statement one;
  for (size_t at = SkipTomlBlank(in, in.start); at < in.text.size(); at = SkipTomlBlank(in, one.end)) {
    AURORA_RETURN_IF_ERROR(ParseStatement(in, at, one));
    const bool below = PathBegins(one.path, table);
    const bool encloses = !one.is_header() && PathBegins(path, one.path);
    if (encloses && one.path.size() == path.size()) {
      place.setting = one;
    } else if (encloses || (below && one.table < table.size()) || PathBegins(one.path, path)) {
      place.obstacle = place.obstacle.value_or(at);
    }
    if (below && one.table == table.size()) {
      one.is_header() ? (void)place.header.emplace(one) : (void)++place.keys;
    }
  }
  return place;
}

void InsertKey(const Document& in, const TomlPlace& place, SettingPath path, const std::string& value) {
  const std::string line = std::string(path.back()) + " = " + value + in.newline;
  if (path.size() == 1) {  // editors look for "#:schema" in the first line
    const bool directive = in.Has(in.start, "#:") && in.LineEnd(in.start) < in.text.size();
    in.text.insert(directive ? in.NextLine(in.start) : in.start, line);
  } else if (place.header) {
    in.text.insert(place.header->end, in.Has(place.header->end - 1, "\n") ? line : in.newline + line);
  } else {
    in.text += in.newline + "[" + Dotted(path.first(path.size() - 1)) + "]" + in.newline + line;
  }
}

// With the line break that InsertKey puts before it.
void RemoveHeader(const Document& in, const Statement& header) {
  const std::string gap = header.end == in.text.size() ? in.newline : in.newline + in.newline;
  in.Splice(header.begin - (in.View(0, header.begin).ends_with(gap) ? in.newline.size() : 0), header.end, "");
}

}  // namespace

absl::StatusOr<Literal> ExchangeInToml(const Document& in, SettingPath path, const Literal& value) {
  AURORA_ASSIGN_OR_RETURN(const TomlPlace place, FindPlace(in, path));
  if (!place.setting) {
    if (value && place.obstacle) {
      return in.Error(*place.obstacle, Dotted(path) + " cannot be added beside this; rewrite or remove it");
    }
    if (value) {
      InsertKey(in, place, path, *value);
    }
    return Literal();
  }
  const Statement& found = *place.setting;
  Literal before(in.View(found.value_begin, found.value_end));
  value ? in.Splice(found.value_begin, found.value_end, *value) : in.Splice(found.begin, found.end, "");
  if (!value && place.keys == 1 && place.header && place.header->table == found.table &&
      place.header->end <= found.begin) {
    RemoveHeader(in, *place.header);
  }
  return before;
}

}  // namespace aurora::client
