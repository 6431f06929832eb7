#include "shared/yaml/tree.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <sstream>
#include <utility>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "absl/strings/match.h"
#include "shared/base/status.h"
#include "shared/yaml/spaces.h"

namespace aurora::yaml {
namespace {

constexpr int kMaxDepth = 32;
constexpr size_t kNodesOfAnyText = 200'000;
constexpr size_t kBytesPerFurtherNode = 8;
constexpr size_t kMaxExpandedBytes = size_t{64} << 20;

std::string Printable(std::string_view text) {
  std::string out(text.substr(0, 80));
  std::ranges::replace_if(
      out, [](char c) { return c < ' ' || c > '~'; }, '?');
  return out;
}

absl::Status ErrorAt(int line, const std::string& what) {
  return InvalidArgument("line " + std::to_string(line) + ": " + what);
}

// Two documents without a line between them are one with two kinds.
absl::Status DuplicateKey(const YAML::Node& key, int depth) {
  const bool next = depth == 0 && absl::EqualsIgnoreCase(key.Scalar(), "kind");
  return ErrorAt(key.Mark().line + 1, "\"" + Printable(key.Scalar()) + "\" is given twice" +
                                          (next ? "; documents need a line --- between them" : ""));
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
  explicit TreeBuilder(size_t text_bytes) : max_nodes_(kNodesOfAnyText + text_bytes / kBytesPerFurtherNode) {}

  absl::StatusOr<Node> Build(const YAML::Node& from, int depth) {
    if (depth > kMaxDepth || ++nodes_ > max_nodes_ || bytes_ > kMaxExpandedBytes) {
      return InvalidArgument("nested too deep or too large");
    }

    Node node;
    node.line = from.Mark().line + 1;
    if (from.Tag().size() > 1 && from.Tag().starts_with('!')) {
      return ErrorAt(node.line,
                     "YAML tags are not read; quote a text that begins with !, and use env:NAME for a secret");
    }
    if (from.IsScalar()) {
      node.type = from.Tag() == "!" ? Node::Type::kQuoted : Node::Type::kPlain;
      node.text = from.Scalar();
      bytes_ += node.text.size();
    } else if (from.IsMap()) {
      node.type = Node::Type::kMap;
      AURORA_RETURN_IF_ERROR(AddMembers(from, depth, node));
    } else if (from.IsSequence()) {
      node.type = Node::Type::kList;
      for (const YAML::Node& element : from) {
        AURORA_ASSIGN_OR_RETURN(Node child, Build(element, depth + 1));
        node.children.push_back(std::move(child));
      }
    }
    return node;
  }

 private:
  absl::Status AddMembers(const YAML::Node& from, int depth, Node& map) {
    std::set<std::string> names;
    std::optional<Node> merged;
    for (const auto& entry : from) {
      const YAML::Node& key = entry.first;
      if (!key.IsScalar()) {
        return ErrorAt(key.Mark().line + 1, "a list or an object stands where a field's name was expected");
      }
      // As a name, the secret of {api_key:SECRET} would appear in messages.
      if (entry.second.IsNull() && key.Tag() != "!" && key.Scalar().find(':') != std::string::npos) {
        return ErrorAt(key.Mark().line + 1, "want a space after the colon");
      }
      const bool merges = key.Scalar() == "<<" && key.Tag() != "!";  // In quotes it is a name.
      if (merges ? merged.has_value() : !names.insert(key.Scalar()).second) {
        return DuplicateKey(key, depth);
      }

      bytes_ += key.Scalar().size();
      AURORA_ASSIGN_OR_RETURN(Node member, Build(entry.second, depth + 1));
      member.name = key.Scalar();
      member.line = key.Mark().line + 1;
      if (merges) {
        merged = std::move(member);
      } else {
        map.children.push_back(std::move(member));
      }
    }
    return merged.has_value() ? Merge(*merged, names, map) : absl::OkStatus();
  }

  const size_t max_nodes_;
  size_t nodes_ = 0;
  size_t bytes_ = 0;
};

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

int LastLineOf(std::string_view text) {
  return 1 + static_cast<int>(std::ranges::count(text, '\n'));
}

// yaml-cpp reports errors only by exception. This is the only place that catches one.
absl::StatusOr<std::vector<YAML::Node>> LoadYaml(std::string_view text) {
  try {
    // yaml-cpp accepts a quote that is never closed if the text ends with a line break.
    std::istringstream stream{std::string(text) + "\n#"};
    YAML::Parser parser(stream);
    Progress progress;
    while (parser.HandleNextDocument(progress)) {
      if (progress.stands_still()) {
        return InvalidArgument("line " + std::to_string(progress.line()) + ": not YAML: a value was expected");
      }
    }
    return YAML::LoadAll(std::string(text));
  } catch (const YAML::Exception& error) {
    if (error.msg == YAML::ErrorMsg::EOF_IN_SCALAR) {
      return ErrorAt(LastLineOf(text.substr(0, text.find_last_of("\"'"))),
                     "not YAML: a quote on this line or above it is not closed");
    }
    return ErrorAt(std::min(error.mark.line + 1, LastLineOf(text)), "not YAML: " + Printable(error.msg));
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

absl::StatusOr<std::vector<Node>> Parse(std::string_view saved) {
  const std::string text = WithPlainSpaces(saved);
  if (TooDeep(text)) {
    return InvalidArgument("nested too deep");
  }
  AURORA_ASSIGN_OR_RETURN(const std::string spaced, WithoutTabs(text));
  AURORA_ASSIGN_OR_RETURN(const std::vector<YAML::Node> loaded, LoadYaml(spaced));

  TreeBuilder builder(text.size());
  std::vector<Node> documents;
  for (const YAML::Node& from : loaded) {
    AURORA_ASSIGN_OR_RETURN(Node document, builder.Build(from, 0));
    if (document.type != Node::Type::kNull) {
      documents.push_back(std::move(document));
    }
  }
  return documents;
}

}  // namespace aurora::yaml
