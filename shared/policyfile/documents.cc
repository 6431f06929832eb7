#include "shared/policyfile/documents.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/base/mask_secrets.h"
#include "shared/base/status.h"
#include "shared/config/file/doubts.h"
#include "shared/config/file/short_form.h"
#include "shared/config/value.h"
#include "shared/http/message.h"
#include "shared/json/parse.h"
#include "shared/protojson/protojson.h"
#include "shared/yaml/spaces.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

// "1.000" and "12.500": YAML takes them for 1 and 12.5, but people may mean 1000 and 12500. Nobody writes a zero at the
// end of a price such as 4.125.
bool LooksLikeThousands(std::string_view text) {
  const size_t point = text.find('.');
  return point >= 1 && point <= 3 && text.size() == point + 4 && text.front() != '0' && text.back() == '0' &&
         text.find_first_not_of("0123456789", point + 1) == std::string_view::npos &&
         text.find_first_not_of("0123456789") == point;
}

// Plain scalars follow the YAML 1.2 core schema; quoted ones are text.
Json Scalar(const yaml::Node& node) {
  const std::string& text = node.text;
  if (node.type == yaml::Node::Type::kQuoted) {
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

Json FromYaml(const yaml::Node& node) {
  const bool is_map = node.type == yaml::Node::Type::kMap;
  if (!is_map && node.type != yaml::Node::Type::kList) {
    return Scalar(node);
  }

  if (!is_map) {
    Json::array_t elements;
    elements.reserve(node.children.size());
    std::ranges::transform(node.children, std::back_inserter(elements), FromYaml);
    return elements;
  }

  // The names are distinct. Adding them by name would take quadratic time, and growing would copy all members.
  Json::object_t members;
  members.reserve(node.children.size());
  for (const yaml::Node& child : node.children) {
    members.emplace_back(child.name, FromYaml(child));
  }
  return members;
}

// A list counts as its elements.
absl::StatusOr<std::vector<yaml::Node>> ReadYaml(std::string_view text, const yaml::Limits& limits) {
  AURORA_ASSIGN_OR_RETURN(std::vector<yaml::Node> documents, yaml::Parse(text, limits));
  if (documents.size() == 1 && documents.front().type == yaml::Node::Type::kList) {
    return std::move(documents.front().children);
  }

  if (std::ranges::count(documents, yaml::Node::Type::kList, &yaml::Node::type) == 0) {
    return documents;
  }

  size_t count = 0;
  for (const yaml::Node& document : documents) {
    count += document.type == yaml::Node::Type::kList ? document.children.size() : 1;
  }
  std::vector<yaml::Node> out;
  out.reserve(count);
  for (yaml::Node& document : documents) {
    if (document.type == yaml::Node::Type::kList) {
      std::ranges::move(document.children, std::back_inserter(out));
    } else {
      out.push_back(std::move(document));
    }
  }
  return out;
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
    if (parsed->is_array()) {
      return std::move(parsed->get_ref<Json::array_t&>());
    }
    std::vector<Json> values;
    values.push_back(*std::move(parsed));
    return values;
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

// JSON cannot tell a blank from null, nor 007 from 7, so this looks at documents before they become JSON. The error has
// a line for each mistake.
absl::Status SettleSpellings(std::vector<yaml::Node>& documents) {
  constexpr size_t kLinesMax = 20;
  std::vector<std::string> lines;
  const auto reject = [&lines](const yaml::Node& field, const std::string& text) {
    if (lines.size() < kLinesMax) {
      lines.push_back(absl::StrCat("line ", field.line, ": ", text));
    }
  };

  for (yaml::Node& document : documents) {
    for (yaml::Node& member : document.children) {
      if (http::EqualsIgnoreCase(member.name, "name") && config::LosesDigitsAsNumber(member)) {
        reject(member, "name: is read as a number, and so loses its leading zeros or plus sign; put it in quotes");
      }
      if (!http::EqualsIgnoreCase(member.name, "spec")) {
        continue;
      }
      config::KeepSpellings(member);
      for (const yaml::Node& empty : config::TakeEmptyRestrictions(member, config::SpelledNull::kAllowed)) {
        reject(empty, config::EmptyRestrictionText(empty));
      }
    }
  }
  return lines.empty() ? absl::OkStatus() : InvalidArgument(absl::StrJoin(lines, "\n"));
}

absl::StatusOr<std::vector<Json>> ReadValues(std::string_view saved, const yaml::Limits& limits, bool are_documents) {
  const std::string text = yaml::WithPlainSpaces(saved);
  const std::string_view trimmed = config::Trim(text);
  if (trimmed.size() > kMaxDocumentBytes) {
    return InvalidArgument("larger than 64 MiB; split it into several files");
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
  AURORA_ASSIGN_OR_RETURN(std::vector<yaml::Node> nodes, ReadYaml(saved, limits));
  if (are_documents) {
    AURORA_RETURN_IF_ERROR(SettleSpellings(nodes));
  }
  std::vector<Json> out;
  out.reserve(nodes.size());
  std::ranges::transform(nodes, std::back_inserter(out), FromYaml);
  return out;
}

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
      out.spec = std::move(value);
    } else if (key == "kind" && value.is_string()) {
      out.kind = KindOf(value.get<std::string>());
    } else if (key == "name" && (value.is_string() || value.is_number_integer())) {
      out.name = value.is_string() ? value.get<std::string>() : value.dump();
    } else if (key == "kind" || key == "name" || key == "spec") {
      return InvalidArgument(key + ": want " + (key == "spec" ? "an object" : "text"));
    } else {
      return InvalidArgument(config::Quoted(value.is_null() ? MaskLoneName(key) : key) +
                             ": no such field, want kind, name and spec");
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

// Returns the member or element that `field` begins with, or null, and takes that part off.
const yaml::Node* Enter(std::string_view& field, const yaml::Node& node) {
  if (field.starts_with('[')) {
    const size_t end = std::min(field.find(']'), field.size());
    const auto index = static_cast<size_t>(config::ParseInt(field.substr(1, end - 1)).value_or(-1));
    field.remove_prefix(std::min(end + 1, field.size()));
    return node.type == yaml::Node::Type::kList && index < node.children.size() ? &node.children[index] : nullptr;
  }

  field.remove_prefix(field.starts_with('.') ? 1 : 0);
  const std::string_view name = field.substr(0, field.find_first_of(".["));
  field.remove_prefix(name.size());
  return node.Find(name);
}

int LineIn(const yaml::Node& node, std::string_view field) {
  const yaml::Node* const inner = field.empty() ? nullptr : Enter(field, node);
  return inner == nullptr ? node.line : LineIn(*inner, field);
}

std::string_view FieldOf(const Mistake& mistake) {
  const std::string_view field = mistake.text.substr(0, mistake.text.find(": "));
  return field.find(' ') == std::string_view::npos ? field : "";
}

std::string PlaceText(int line, const Document& document) {
  return (line > 0 ? "line " + std::to_string(line) + ": " : "") + MaskSecrets(document.kind) + " " +
         MaskSecrets(document.name) + ": ";
}

}  // namespace

absl::StatusOr<std::vector<Json>> ParseValues(std::string_view saved, const yaml::Limits& limits) {
  return ReadValues(saved, limits, /*are_documents=*/false);
}

std::string KindOf(const std::string& text) {
  const std::string_view kind = config::KindNamed(text);
  return kind.empty() ? text : std::string(kind);
}

struct Lines::Place {
  yaml::Node node;
  int before;  // lines above the text that the node was read from
};

Lines::Lines(std::string_view saved, const yaml::Limits& limits) {
  constexpr size_t kNodesOfDocumentMin = 4;  // A text with more values than it can have documents is invalid anyway.
  const std::string plain = yaml::WithPlainSpaces(saved);
  const std::string_view text = plain;
  const std::string_view trimmed = config::Trim(text);
  // JSON objects in a row are no YAML, so each is looked at alone.
  const bool in_a_row = trimmed.starts_with('{') && trimmed.find("\n---") == std::string_view::npos;
  int before = 0;
  const char* counted = text.data();
  for (const std::string_view piece : in_a_row ? Objects(trimmed) : std::vector{text}) {
    before += static_cast<int>(std::count(counted, piece.data(), '\n'));
    counted = piece.data();
    absl::StatusOr<std::vector<yaml::Node>> nodes = ReadYaml(piece, limits);
    if (!nodes.ok()) {
      return;
    }
    for (yaml::Node& node : *nodes) {
      if (places_.size() == limits.nodes / kNodesOfDocumentMin + text.size() / limits.bytes_per_further_node) {
        return;
      }
      places_.push_back({std::move(node), before});
    }
  }
}

Lines::~Lines() = default;

int Lines::Of(size_t document, std::string_view field) const {
  return document < places_.size() ? places_[document].before + LineIn(places_[document].node, field) : 0;
}

absl::StatusOr<std::vector<Document>> ParseDocuments(std::string_view text, std::string_view default_kind,
                                                     const yaml::Limits& limits) {
  AURORA_ASSIGN_OR_RETURN(std::vector<Json> values, ReadValues(text, limits, /*are_documents=*/true));
  std::vector<Document> out;
  for (Json& value : values) {
    absl::StatusOr<Document> document = FromObject(value, default_kind);
    if (!document.ok()) {
      // The text is read a second time, so what the first time has built is freed before.
      const size_t index = out.size();
      out.clear();
      values.clear();
      const int line = Lines(text, limits).Of(index, "");
      return WithContext("document " + std::to_string(index + 1) + (line > 1 ? " on line " + std::to_string(line) : ""),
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

std::string PlaceOf(std::string_view text, const std::vector<Document>& documents, const Mistake& mistake,
                    const yaml::Limits& limits) {
  return PlaceText(Lines(text, limits).Of(mistake.document, FieldOf(mistake)), documents[mistake.document]);
}

absl::StatusOr<std::vector<Document>> DocumentsOf(const yaml::Node& list) {
  if (list.type != yaml::Node::Type::kList) {
    return InvalidArgument("line " + std::to_string(list.line) +
                           ": policy: want a list of documents with kind, name "
                           "and spec; each begins with a dash in YAML, or with [[policy]] in TOML. Or want sections "
                           "such as `providers:` and `keys:`");
  }

  std::vector<yaml::Node> nodes = list.children;
  AURORA_RETURN_IF_ERROR(SettleSpellings(nodes));

  std::vector<Document> out;
  for (const yaml::Node& node : nodes) {
    Json value = FromYaml(node);
    absl::StatusOr<Document> document = FromObject(value, "");
    AURORA_RETURN_IF_ERROR(WithContext("line " + std::to_string(node.line), document.status()));
    out.push_back(*std::move(document));
  }
  return out;
}

std::string PlaceInList(const yaml::Node& list, const std::vector<Document>& documents, const Mistake& mistake) {
  return PlaceText(LineIn(list.children[mistake.document], FieldOf(mistake)), documents[mistake.document]);
}

}  // namespace aurora::policyfile
