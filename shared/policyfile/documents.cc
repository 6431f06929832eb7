#include "shared/policyfile/documents.h"

#include <algorithm>
#include <array>
#include <sstream>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/http/message.h"
#include "shared/json/parse.h"
#include "shared/policyfile/spaces.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kMaxDepth = 32;
constexpr size_t kMaxNodes = 200000;

// "1.000" and "12.500": YAML takes them for 1 and 12.5, but people may mean 1000 and 12500. Nobody writes a zero at the
// end of a price such as 4.125.
bool LooksLikeThousands(std::string_view text) {
  const size_t point = text.find('.');
  return point >= 1 && point <= 3 && text.size() == point + 4 && text.front() != '0' && text.back() == '0' &&
         text.find_first_not_of("0123456789", point + 1) == std::string_view::npos &&
         text.find_first_not_of("0123456789") == point;
}

// Plain scalars follow the YAML 1.2 core schema; quoted ones are text.
Json Scalar(const YAML::Node& node) {
  const std::string& text = node.Scalar();
  if (node.Tag() == "!") {
    return text;
  }
  if (text.empty() || text == "~" || text == "null") {
    return nullptr;
  }
  if (text == "true" || text == "false") {
    return text == "true";
  }
  if (LooksLikeThousands(text)) {
    return text;  // a number's field asks back what it means
  }
  if (const auto integer = config::ParseInt(text); integer.has_value()) {
    return *integer;
  }
  if (text.find_first_not_of("0123456789.eE+-") == std::string::npos) {
    const Json number = ParseOrderedJson(text);
    return number.is_number() ? number : Json(text);
  }
  return text;
}

// Two documents without a line between them are one with two kinds.
absl::Status WrongKey(const YAML::Node& key, int depth) {
  const std::string line = "line " + std::to_string(key.Mark().line + 1) + ": ";
  if (!key.IsScalar()) {
    return InvalidArgument(line + "a list or an object stands where a field's name was expected");
  }
  const bool next = depth == 0 && http::EqualsIgnoreCase(key.Scalar(), "kind");
  return InvalidArgument(line + config::Quoted(key.Scalar()) + " is given twice" +
                         (next ? "; documents need a line --- between them" : ""));
}

// `<<: *anchor` or `<<: [*first, *second]` adds the fields that `out` does not have yet. False: it names no objects.
bool Merge(Json merged, Json& out) {
  for (Json& object : merged.is_array() ? std::move(merged) : Json::array({std::move(merged)})) {
    if (!object.is_object()) {
      return false;
    }
    for (auto& [name, value] : object.items()) {
      out.emplace(name, std::move(value));
    }
  }
  return true;
}

absl::StatusOr<Json> FromYaml(const YAML::Node& node, int depth, size_t* nodes);

absl::StatusOr<Json> FromMap(const YAML::Node& node, int depth, size_t* nodes) {
  Json out = Json::object();
  Json merged = Json::array();
  int merge_line = 0;
  for (const auto& entry : node) {
    const YAML::Node& key = entry.first;
    const bool merges = key.IsScalar() && key.Scalar() == "<<" && key.Tag() != "!";  // in quotes it is a name
    if (!key.IsScalar() || (merges ? merge_line > 0 : out.contains(key.Scalar()))) {
      return WrongKey(key, depth);
    }
    AURORA_ASSIGN_OR_RETURN(Json value, FromYaml(entry.second, depth + 1, nodes));
    (merges ? merged : out[key.Scalar()]) = std::move(value);
    merge_line = merges ? key.Mark().line + 1 : merge_line;
  }
  if (!Merge(std::move(merged), out)) {
    return InvalidArgument("line " + std::to_string(merge_line) + ": <<: want *ANCHOR of an object, or a list of them");
  }
  return out;
}

// Counts nodes, because with aliases a small text can describe a huge tree.
absl::StatusOr<Json> FromYaml(const YAML::Node& node, int depth, size_t* nodes) {
  if (depth > kMaxDepth || ++*nodes > kMaxNodes) {
    return InvalidArgument("nested too deep or too large");
  }
  switch (node.Type()) {
    case YAML::NodeType::Undefined:
    case YAML::NodeType::Null:
      return Json(nullptr);
    case YAML::NodeType::Scalar:
      return Scalar(node);
    case YAML::NodeType::Sequence: {
      Json out = Json::array();
      for (const YAML::Node& element : node) {
        AURORA_ASSIGN_OR_RETURN(Json value, FromYaml(element, depth + 1, nodes));
        out.push_back(std::move(value));
      }
      return out;
    }
    case YAML::NodeType::Map:
      return FromMap(node, depth, nodes);
  }
  return InvalidArgument("not YAML");
}

// Notices a text at which yaml-cpp stands still, such as a comma where a document begins: it would read empty documents
// there without end.
class Progress final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override {
    stands_still_ = mark.pos == at_.pos && began_;
    at_ = mark;
    began_ = true;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& /*mark*/, YAML::anchor_t /*anchor*/) override {}
  void OnAlias(const YAML::Mark& /*mark*/, YAML::anchor_t /*anchor*/) override {}
  void OnScalar(const YAML::Mark& /*mark*/, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                const std::string& /*value*/) override {}
  void OnSequenceStart(const YAML::Mark& /*mark*/, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                       YAML::EmitterStyle::value /*style*/) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark& /*mark*/, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                  YAML::EmitterStyle::value /*style*/) override {}
  void OnMapEnd() override {}

  bool stands_still() const { return stands_still_; }
  int line() const { return at_.line + 1; }

 private:
  YAML::Mark at_;
  bool began_ = false;
  bool stands_still_ = false;
};

// yaml-cpp reports errors only by exception. This is the only place that catches one.
absl::StatusOr<std::vector<YAML::Node>> LoadYaml(std::string_view text) {
  try {
    std::istringstream stream{std::string(text)};
    YAML::Parser parser(stream);
    Progress progress;
    while (parser.HandleNextDocument(progress)) {
      if (progress.stands_still()) {
        return InvalidArgument("line " + std::to_string(progress.line()) + ": not YAML: a value was expected");
      }
    }
    return YAML::LoadAll(std::string(text));
  } catch (const YAML::Exception& error) {
    return InvalidArgument("line " + std::to_string(error.mark.line + 1) + ": not YAML: " + error.msg);
  }
}

// YAML forbids tabs before a line's text, but editors write them. Each becomes two spaces. Other lines of the same file
// may not begin with spaces, because nobody knows how many make a tab there.
absl::StatusOr<std::string> WithoutTabs(std::string_view text) {
  std::string out;
  int spaced = 0;
  int tabbed = 0;
  for (int line = 1; !text.empty(); ++line) {
    const std::string_view whole = text.substr(0, text.find('\n'));
    const size_t tabs = std::min(whole.find_first_not_of('\t'), whole.size());
    const bool blank = config::Trim(whole).empty();
    spaced = spaced == 0 && !blank && whole.starts_with(' ') ? line : spaced;
    tabbed = tabbed == 0 && !blank && tabs > 0 ? line : tabbed;
    out.append(2 * tabs, ' ').append(whole.substr(tabs));
    text.remove_prefix(whole.size());
    if (!text.empty()) {
      out += '\n';
      text.remove_prefix(1);
    }
  }
  if (spaced > 0 && tabbed > 0) {
    return InvalidArgument("line " + std::to_string(tabbed) + " begins with a tab, and line " + std::to_string(spaced) +
                           " with spaces; use one of them");
  }
  return out;
}

// yaml-cpp's parser recurses as deeply as the text is nested, so the depth is checked first.
bool TooDeep(std::string_view text) {
  int depth = 0;
  int dashes = 0;
  for (const char c : text) {
    depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
    dashes = c == '-' || c == '?' ? dashes + 1 : c == ' ' ? dashes : 0;
    if (depth > 1000 || dashes > 1000) {
      return true;
    }
  }
  return false;
}

// Splits a text with several JSON objects in a row, as `jq -c` prints them. Any other text is returned as one piece.
std::vector<std::string_view> Objects(std::string_view text) {
  std::vector<std::string_view> out;
  int depth = 0;
  bool quoted = false;
  size_t begin = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quoted) {
      i += c == '\\' ? 1 : 0;
      quoted = c != '"';
      continue;
    }
    quoted = c == '"';
    depth += c == '{' ? 1 : c == '}' ? -1 : 0;
    if (c == '}' && depth == 0) {
      out.push_back(config::Trim(text.substr(begin, i + 1 - begin)));
      begin = i + 1;
    }
  }
  if (const std::string_view rest = config::Trim(text.substr(begin)); !rest.empty()) {
    out.push_back(rest);
  }
  return out;
}

// The values of objects that stand one behind the other.
absl::StatusOr<std::vector<Json>> ReadInARow(const std::vector<std::string_view>& objects,
                                             const protojson::Limits& limits) {
  std::vector<Json> out;
  for (size_t i = 0; i < objects.size(); ++i) {
    absl::StatusOr<Json> object = protojson::Parse(objects[i], limits);
    if (!object.ok()) {
      return WithContext("document " + std::to_string(i + 1), object.status());
    }
    out.push_back(*std::move(object));
  }
  return out;
}

// JSON is parsed as JSON and not as YAML, because its errors are clearer and numbers keep their type. Nothing: the text
// begins like JSON, and is YAML in flow style.
absl::StatusOr<std::optional<std::vector<Json>>> ReadJson(std::string_view text) {
  protojson::Limits limits;
  limits.max_bytes = kMaxDocumentBytes;
  absl::StatusOr<Json> parsed = protojson::Parse(text, limits);
  if (parsed.ok()) {
    return parsed->is_array() ? std::vector<Json>(parsed->begin(), parsed->end())
                              : std::vector<Json>{*std::move(parsed)};
  }
  if (text.find("\n---") != std::string_view::npos) {
    return std::nullopt;
  }
  const std::vector<std::string_view> objects = text.starts_with('{') ? Objects(text) : std::vector{text};
  if (objects.size() < 2) {
    return parsed.status();
  }
  return ReadInARow(objects, limits);
}

}  // namespace

absl::StatusOr<std::vector<Json>> ParseValues(std::string_view saved) {
  const std::string text = WithPlainSpaces(saved);
  const std::string_view trimmed = config::Trim(text);
  if (trimmed.size() > kMaxDocumentBytes) {
    return InvalidArgument("larger than 4 MiB");
  }
  if (trimmed.starts_with("```")) {
    return InvalidArgument("is a Markdown code block; remove the lines with ```");
  }
  if (trimmed.starts_with("//")) {
    return InvalidArgument("begins with a // comment, which JSON and YAML do not have; remove it, or use # in YAML");
  }
  if (trimmed.starts_with('{') || trimmed.starts_with('[')) {
    AURORA_ASSIGN_OR_RETURN(std::optional<std::vector<Json>> values, ReadJson(trimmed));
    if (values.has_value()) {
      return *std::move(values);
    }
  }
  if (TooDeep(text)) {
    return InvalidArgument("nested too deep");
  }
  AURORA_ASSIGN_OR_RETURN(const std::string spaced, WithoutTabs(text));
  AURORA_ASSIGN_OR_RETURN(const std::vector<YAML::Node> nodes, LoadYaml(spaced));
  std::vector<Json> out;
  size_t count = 0;
  for (const YAML::Node& node : nodes) {
    AURORA_ASSIGN_OR_RETURN(Json value, FromYaml(node, 0, &count));
    if (value.is_array()) {
      out.insert(out.end(), value.begin(), value.end());
    } else if (!value.is_null()) {
      out.push_back(std::move(value));
    }
  }
  return out;
}

namespace {

// The name that is meant, whatever its case; else the text itself.
template <size_t N>
std::string Known(const std::string& text, const std::array<std::string_view, N>& names) {
  const auto found = std::find_if(names.begin(), names.end(),
                                  [&text](std::string_view name) { return http::EqualsIgnoreCase(text, name); });
  return found == names.end() ? text : std::string(*found);
}

constexpr std::array<std::string_view, 3> kMembers = {"kind", "name", "spec"};

std::string Missing(const Document& document) {
  return document.kind.empty() ? "kind" : document.name.empty() ? "name" : document.spec.is_null() ? "spec" : "";
}

absl::StatusOr<Document> FromObject(Json& json, std::string_view default_kind) {
  if (!json.is_object()) {
    return InvalidArgument("want {\"kind\":…,\"name\":…,\"spec\":{…}}");
  }
  Document out;
  out.kind = std::string(default_kind);
  for (const auto& [typed, value] : json.items()) {
    const std::string key = Known(typed, kMembers);
    if (key == "spec" && value.is_object()) {
      out.spec = value;
    } else if (key == "kind" && value.is_string()) {
      out.kind = KindOf(value.get<std::string>());
    } else if (key == "name" && (value.is_string() || value.is_number_integer())) {
      out.name = value.is_string() ? value.get<std::string>() : value.dump();
    } else if (key == "kind" || key == "name" || key == "spec") {
      return InvalidArgument(key + ": want " + (key == "spec" ? "an object" : "text"));
    } else {
      return InvalidArgument(config::Quoted(key) + ": no such field, want kind, name and spec");
    }
  }
  if (!default_kind.empty() && out.kind != default_kind) {
    return InvalidArgument("kind: " + config::Quoted(out.kind) + " does not belong here, want " +
                           std::string(default_kind) + ", or use aurora-ctl apply");
  }
  if (const std::string missing = Missing(out); !missing.empty()) {
    return InvalidArgument(missing + " is missing, want kind, name and spec");
  }
  return out;
}

// Moves to the member or element that `field` begins with, and takes it off. False: there is none.
bool Enter(std::string_view& field, YAML::Node& node, int& line) {
  if (field.starts_with('[')) {
    const size_t end = std::min(field.find(']'), field.size());
    const auto index = config::ParseInt(field.substr(1, end - 1));
    field.remove_prefix(std::min(end + 1, field.size()));
    if (!node.IsSequence() || !index.has_value() || *index < 0 || static_cast<size_t>(*index) >= node.size()) {
      return false;
    }
    node.reset(node[static_cast<size_t>(*index)]);
    line = node.Mark().line;
    return true;
  }
  field.remove_prefix(field.starts_with('.') ? 1 : 0);
  const std::string name(field.substr(0, field.find_first_of(".[")));
  field.remove_prefix(name.size());
  if (!node.IsMap()) {
    return false;
  }
  for (const auto& entry : node) {
    if (entry.first.IsScalar() && http::EqualsIgnoreCase(entry.first.Scalar(), name)) {
      line = entry.first.Mark().line;
      const YAML::Node inner = entry.second;
      node.reset(inner);
      return true;
    }
  }
  return false;
}

int LineIn(YAML::Node node, std::string_view field) {
  int line = node.Mark().line;
  while (!field.empty() && Enter(field, node, line)) {
  }
  return line + 1;
}

}  // namespace

std::string KindOf(const std::string& text) {
  std::string word = text;
  std::erase(word, '-');
  for (const schema::KindInfo& info : schema::kKindTable) {
    const std::string_view kind = info.names.kind;
    const std::string plural = std::string(kind) + (kind.ends_with('s') ? "es" : "s");
    if (http::EqualsIgnoreCase(word, kind) || http::EqualsIgnoreCase(word, plural) ||
        (schema::IsInFiles(info) && http::EqualsIgnoreCase(word, info.names.group))) {
      return std::string(kind);
    }
  }
  return text;
}

struct Lines::Place {
  YAML::Node node;
  int before;  // lines above the text that the node was read from
};

Lines::Lines(std::string_view saved) {
  const std::string plain = WithPlainSpaces(saved);
  const std::string_view text = plain;
  const std::string_view trimmed = config::Trim(text);
  // JSON objects in a row are no YAML, so each is looked at alone.
  const bool in_a_row = trimmed.starts_with('{') && trimmed.find("\n---") == std::string_view::npos;
  int before = 0;
  const char* counted = text.data();
  for (const std::string_view piece : in_a_row ? Objects(trimmed) : std::vector{text}) {
    before += static_cast<int>(std::count(counted, piece.data(), '\n'));
    counted = piece.data();
    const absl::StatusOr<std::string> spaced = WithoutTabs(piece);
    const auto nodes = spaced.ok() ? LoadYaml(*spaced) : absl::StatusOr<std::vector<YAML::Node>>(spaced.status());
    if (!nodes.ok()) {
      return;
    }
    for (const YAML::Node& node : *nodes) {
      if (!node.IsSequence()) {
        if (!node.IsNull()) {
          places_.push_back({node, before});
        }
        continue;
      }
      for (const YAML::Node& element : node) {
        places_.push_back({element, before});
      }
    }
  }
}

Lines::~Lines() = default;

int Lines::Of(size_t document, std::string_view field) const {
  return document < places_.size() ? places_[document].before + LineIn(places_[document].node, field) : 0;
}

absl::StatusOr<std::vector<Document>> ParseDocuments(std::string_view text, std::string_view default_kind) {
  AURORA_ASSIGN_OR_RETURN(std::vector<Json> values, ParseValues(text));
  std::vector<Document> out;
  for (Json& value : values) {
    absl::StatusOr<Document> document = FromObject(value, default_kind);
    if (!document.ok()) {
      const int line = Lines(text).Of(out.size(), "");
      return WithContext(
          "document " + std::to_string(out.size() + 1) + (line > 1 ? " on line " + std::to_string(line) : ""),
          document.status());
    }
    out.push_back(*std::move(document));
  }
  if (out.empty()) {
    return InvalidArgument("no document in it");
  }
  return out;
}

std::optional<Mistake> ReadMistake(std::string_view message, size_t count) {
  constexpr std::string_view kBegin = "documents[";
  const size_t end = message.find(']');
  if (!message.starts_with(kBegin) || end == std::string_view::npos) {
    return std::nullopt;
  }
  const auto index = config::ParseInt(message.substr(kBegin.size(), end - kBegin.size()));
  message.remove_prefix(end + 1);
  message.remove_prefix(message.starts_with(": ") ? 2 : message.starts_with('.') ? 1 : 0);
  if (!index.has_value() || *index < 0 || static_cast<size_t>(*index) >= count) {
    return std::nullopt;
  }
  return Mistake{static_cast<size_t>(*index), message};
}

std::string PlaceOf(std::string_view text, const std::vector<Document>& documents, const Mistake& mistake) {
  const std::string_view field = mistake.text.substr(0, mistake.text.find(": "));
  const bool is_field = field.find(' ') == std::string_view::npos;
  const int line = text.empty() ? 0 : Lines(text).Of(mistake.document, is_field ? field : "");
  const Document& document = documents[mistake.document];
  return (line > 0 ? "line " + std::to_string(line) + ": " : "") + document.kind + " " + document.name + ": ";
}

}  // namespace aurora::policyfile
