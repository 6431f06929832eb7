#include "shared/yaml/tree.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/match.h"
#include "shared/base/mask_secrets.h"
#include "shared/base/status.h"
#include "shared/yaml/events.h"
#include "shared/yaml/spaces.h"

namespace aurora::yaml {
namespace {

std::string Printable(std::string_view text) {
  std::string out = MaskSecrets(text).substr(0, 80);
  std::ranges::replace_if(out, [](char c) { return c < ' ' || c > '~'; }, '?');
  return out;
}

// Two documents without a line between them are one with two kinds.
absl::Status DuplicateKey(std::string_view name, int line, int depth) {
  const bool next = depth == 0 && absl::EqualsIgnoreCase(Absl(name), "kind");
  return ErrorAt(
      line, "\"" + Printable(name) + "\" is given twice" + (next ? "; documents need a line --- between them" : ""));
}

// Documents travel as JSON, in which a control character takes up to six bytes.
size_t BytesInJson(std::string_view text) {
  size_t bytes = text.size();
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n') {
      bytes += 1;
    } else if (static_cast<unsigned char>(c) < ' ') {
      bytes += 5;
    }
  }
  return bytes;
}

// `<<: *anchor` or `<<: [*first, *second]` adds the members that the map does not have yet.
absl::Status Merge(Node& merged, std::set<std::string>& names, Node& map) {
  const bool several = merged.type == Node::Type::kList;
  for (Node& source : several ? std::span<Node>(merged.children) : std::span<Node>(&merged, 1)) {
    if (source.type != Node::Type::kMap) {
      return ErrorAt(merged.line, "<<: want *ANCHOR of an object, or a list of them");
    }
    for (Node& member : source.children) {
      if (names.insert(member.name).second) {
        map.children.push_back(std::move(member));
      }
    }
  }
  return absl::OkStatus();
}

// Counts what it builds, because with aliases a small text can describe a huge tree.
class TreeBuilder {
 public:
  TreeBuilder(const Events& events, const Limits& limits) : events_(events), limits_(limits) {}

  absl::StatusOr<Node> Build(size_t index, int depth) {
    const Event& from = events_.Meaning(index);
    Node node;
    node.type = from.type;
    node.line = from.line;
    node.is_blank = from.is_blank;
    if (node.IsScalar()) {
      node.text = events_.TextOf(from);
      bytes_ += BytesInJson(node.text);
    }

    // Children count before their room is reserved.
    const size_t children = from.type == Node::Type::kList ? from.size : from.size / 2;
    nodes_ += (depth == 0 ? 1 : 0) + (node.IsScalar() ? 0 : children);
    if (depth > kMaxDepth || nodes_ > limits_.nodes || bytes_ > limits_.text_bytes) {
      return TooLarge(limits_);
    }
    if (from.tagged) {
      return ErrorAt(node.line,
                     "YAML tags are not read; quote a text that begins with !, and use env:NAME for a secret");
    }

    if (from.type == Node::Type::kMap) {
      node.children.reserve(children);
      AURORA_RETURN_IF_ERROR(AddMembers(from, depth, node));
    } else if (from.type == Node::Type::kList) {
      node.children.reserve(children);
      for (size_t at = from.meaning + 1; at < from.next; at = events_.list[at].next) {
        AURORA_ASSIGN_OR_RETURN(Node child, Build(at, depth + 1));
        node.children.push_back(std::move(child));
      }
    }
    return node;
  }

 private:
  absl::Status AddMembers(const Event& from, int depth, Node& map) {
    std::set<std::string> names;
    std::optional<Node> merged;
    for (size_t at = from.meaning + 1; at < from.next;) {
      const Event& key = events_.Meaning(at);
      const size_t value = events_.list[at].next;
      at = events_.list[value].next;

      const bool plain = key.type == Node::Type::kPlain;
      if (!plain && key.type != Node::Type::kQuoted) {
        return ErrorAt(key.line, "a list or an object stands where a field's name was expected");
      }
      const std::string_view name = events_.TextOf(key);
      // As a name, the secret of {api_key:SECRET} would appear in messages.
      if (events_.Meaning(value).type == Node::Type::kNull && plain && name.find(':') != std::string_view::npos) {
        return ErrorAt(key.line, "want a space after the colon");
      }
      const bool merges = name == "<<" && plain;  // In quotes it is a name.
      if (merges ? merged.has_value() : !names.emplace(name).second) {
        return DuplicateKey(name, key.line, depth);
      }

      bytes_ += BytesInJson(name);
      AURORA_ASSIGN_OR_RETURN(Node member, Build(value, depth + 1));
      member.name = name;
      member.line = key.line;
      if (merges) {
        merged = std::move(member);
      } else {
        map.children.push_back(std::move(member));
      }
    }
    return merged.has_value() ? Merge(*merged, names, map) : absl::OkStatus();
  }

  const Events& events_;
  const Limits& limits_;
  size_t nodes_ = 0;
  size_t bytes_ = 0;
};

// YAML forbids tabs before a line's text, but editors write them. Each becomes two spaces. Other lines of the same file
// may not begin with spaces, because nobody knows how many make a tab there.
absl::StatusOr<std::string> WithoutTabs(std::string_view text) {
  std::string out;
  int spaced = 0;
  int tabbed = 0;
  for (int line = 1; !text.empty(); ++line) {
    const std::string_view whole = text.substr(0, text.find('\n'));
    const size_t tabs = std::min(whole.find_first_not_of('\t'), whole.size());
    const bool blank = whole.find_first_not_of(" \t") == std::string_view::npos;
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

}  // namespace

const Node* Node::Find(std::string_view member) const {
  const auto found = std::ranges::find_if(
      children, [member](const Node& child) { return absl::EqualsIgnoreCase(child.name, Absl(member)); });
  return type == Type::kMap && found != children.end() ? &*found : nullptr;
}

absl::StatusOr<std::vector<Node>> Parse(std::string_view saved, Limits limits) {
  const std::string text = WithPlainSpaces(saved);
  if (TooDeep(text)) {
    return InvalidArgument("nested too deep");
  }
  AURORA_ASSIGN_OR_RETURN(const std::string spaced, WithoutTabs(text));
  limits.nodes += text.size() / limits.bytes_per_further_node;
  AURORA_ASSIGN_OR_RETURN(const Events events, ReadEvents(spaced, limits));

  TreeBuilder builder(events, limits);
  size_t count = 0;
  for (size_t at = 0; at < events.list.size(); at = events.list[at].next) {
    ++count;
  }
  std::vector<Node> documents;
  documents.reserve(std::min(count, limits.nodes));
  for (size_t at = 0; at < events.list.size(); at = events.list[at].next) {
    AURORA_ASSIGN_OR_RETURN(Node document, builder.Build(at, 0));
    if (document.type != Node::Type::kNull) {
      documents.push_back(std::move(document));
    }
  }
  return documents;
}

}  // namespace aurora::yaml
