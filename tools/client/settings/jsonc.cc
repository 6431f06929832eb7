// JSON that may have comments and trailing commas. Of two members with one name, the last counts.
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "shared/json/parse.h"
#include "tools/client/settings/formats.h"

namespace aurora::client {
namespace {

constexpr int kJsoncDepthMax = 200;

struct JsoncValue {
  size_t begin = 0;
  size_t end = 0;
  std::vector<JsoncValue> members;
  // As a member of an object:
  std::string name;
  size_t lead = 0;  // behind the brace or comma before it
  size_t name_at = 0;
  size_t comma = 0;  // the one behind it; 0: there is none
};

size_t SkipJsoncBlank(const Document& in, size_t at) {
  while (true) {
    at = in.Skip(at, kWhiteSpace);
    if (in.Has(at, "//")) {
      at = in.LineEnd(at);
    } else if (in.Has(at, "/*") && in.text.find("*/", at + 2) != std::string::npos) {
      at = in.text.find("*/", at + 2) + 2;
    } else {
      return at;
    }
  }
}

// Moves `at` behind the colon.
absl::Status ParseMemberName(const Document& in, size_t& at, JsoncValue& member) {
  const size_t end = in.Has(at, "\"") ? in.StringEnd(at, "\"") : at;
  const nlohmann::json name = ParseJson(in.View(at, end));
  if (!name.is_string()) {
    return in.Error(at, "expected a name");
  }
  member.name = name.get<std::string>();
  member.name_at = std::exchange(at, SkipJsoncBlank(in, end) + 1);
  return in.Has(at - 1, ":") ? absl::OkStatus() : in.Error(at - 1, "expected :");
}

// Strings are not decoded: JavaScript writes lone surrogates, which a JSON library rejects.
absl::Status ParseScalar(const Document& in, JsoncValue& value) {
  const bool string = in.Has(value.begin, "\"");
  value.end = string ? in.StringEnd(value.begin, "\"") : in.Skip(value.begin, "0123456789+-.Etruefalsn");
  const bool valid = string ? value.end > value.begin : nlohmann::json::accept(in.View(value.begin, value.end));
  return valid ? absl::OkStatus() : in.Error(value.begin, "expected a value");
}

absl::Status ParseJsonc(const Document& in, size_t at, int depth, JsoncValue& value) {
  value.begin = SkipJsoncBlank(in, at);
  const bool object = in.Has(value.begin, "{");
  if (!object && !in.Has(value.begin, "[")) {
    return ParseScalar(in, value);
  }
  if (depth == kJsoncDepthMax) {
    return in.Error(at, "nested too deeply");
  }
  const std::string closer = object ? "}" : "]";
  size_t lead = value.begin + 1;
  for (at = SkipJsoncBlank(in, lead); !in.Has(at, closer); at = SkipJsoncBlank(in, lead)) {
    JsoncValue& member = value.members.emplace_back();
    AURORA_RETURN_IF_ERROR(object ? ParseMemberName(in, at, member) : absl::OkStatus());
    AURORA_RETURN_IF_ERROR(ParseJsonc(in, at, depth + 1, member));
    member.lead = std::exchange(lead, SkipJsoncBlank(in, member.end));
    if (in.Has(lead, ",")) {
      member.comma = lead++;
    } else if (!in.Has(lead, closer)) {
      return in.Error(lead, "expected , or " + closer);
    }
  }
  value.end = at + 1;
  return absl::OkStatus();
}

// A line break, and the indentation of a member at this level.
std::string JsoncLine(const Document& in, const JsoncValue& root, size_t level) {
  const size_t first = root.members.empty() ? 0 : root.members.front().name_at;
  const size_t line = in.text.rfind('\n', first) + 1;
  const std::string_view indent = line < first && in.Skip(line, " \t") == first ? in.View(line, first) : "  ";
  std::string text = in.newline;
  for (size_t i = 0; i < level; ++i) {
    text += indent;
  }
  return text;
}

// As the first member, so that no other line changes.
void InsertMember(const Document& in, const JsoncValue& root, const JsoncValue& parent, SettingPath path, size_t depth,
                  std::string value) {
  std::string member;
  for (size_t level = path.size(); level > depth; --level) {
    member = JsoncLine(in, root, level).append("\"").append(path[level - 1]).append("\": ").append(value);
    value = "{" + member + JsoncLine(in, root, level - 1) + "}";
  }
  if (parent.end - parent.begin == 2) {
    in.Splice(parent.begin, parent.end, value);
  } else {
    in.text.insert(parent.begin + 1, member + (parent.members.empty() ? "" : ","));
  }
}

// True if that leaves `parent` without members and comments.
bool RemoveMember(const Document& in, const JsoncValue& parent, const JsoncValue& member) {
  const size_t size = in.text.size();
  if (member.comma != 0) {
    in.text.erase(member.comma, 1);
  }
  in.Splice(in.Skip(member.lead, kWhiteSpace) == member.name_at ? member.lead : member.name_at, member.end, "");
  if (member.comma == 0 && parent.members.size() > 1) {
    in.text.erase(member.lead - 1, 1);
  }
  const size_t end = parent.end - (size - in.text.size());
  if (in.Skip(parent.begin + 1, kWhiteSpace) != end - 1) {
    return false;
  }
  in.Splice(parent.begin, end, "{}");
  return true;
}

}  // namespace

absl::StatusOr<Literal> ExchangeInJsonc(const Document& in, SettingPath path, const Literal& value) {
  if (SkipJsoncBlank(in, in.start) == in.text.size()) {
    if (!value) {
      return Literal();
    }
    in.text.insert(in.start, "{}" + in.newline);
  }
  JsoncValue root;
  AURORA_RETURN_IF_ERROR(ParseJsonc(in, in.start, 0, root));
  if (const size_t end = SkipJsoncBlank(in, root.end); end < in.text.size()) {
    return in.Error(end, "expected the end of the file");
  }
  const JsoncValue* parent = &root;
  const JsoncValue* found = &root;
  for (size_t depth = 0; depth < path.size(); ++depth) {
    parent = found;
    if (!in.Has(parent->begin, "{")) {
      return in.Error(parent->begin, "expected an object");
    }
    const auto last = std::find_if(parent->members.rbegin(), parent->members.rend(),
                                   [&](const JsoncValue& member) { return member.name == path[depth]; });
    if (last == parent->members.rend()) {
      if (value) {
        InsertMember(in, root, *parent, path, depth, *value);
      }
      return Literal();
    }
    found = &*last;
  }
  Literal before(in.View(found->begin, found->end));
  if (value) {
    in.Splice(found->begin, found->end, *value);
  } else if (RemoveMember(in, *parent, *found) && path.size() > 1) {
    AURORA_RETURN_IF_ERROR(ExchangeInJsonc(in, path.first(path.size() - 1), std::nullopt).status());
  }
  return before;
}

}  // namespace aurora::client
