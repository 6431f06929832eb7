// Source: the parsed input and a record of which values are accounted for. Internal to this folder. Thread: pure.
// Readers reach values only through a Node. A value is accounted for when it is read with the expected type, or skipped
// with a note. ReportUnread() names all others, so a key that no reader knows cannot go unreported.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "shared/litellm/import.h"
#include "shared/litellm/manifest.h"

namespace aurora::litellm {

using Json = nlohmann::ordered_json;

class Source;

// The error of an import that has used up its budget.
absl::Status TooLargeForNode();

// A position in the input, at which there may be no value. It must not outlive its Source.
class Node {
 public:
  Node() = default;

  bool present() const { return value_ != nullptr && !value_->is_null(); }
  bool is_object() const { return present() && value_->is_object(); }
  bool is_list() const { return present() && value_->is_array(); }
  const std::string& name() const { return name_; }  // of the member; "" for an element

  Node operator[](std::string_view member) const;
  std::vector<Node> Members() const;
  // A value that is no list counts as a list of one.
  std::vector<Node> Elements() const;

  // A value of another type stays unread. Numbers and booleans may be written as text, and text as an integer.
  std::optional<std::string> Text() const;
  std::optional<double> Number() const;
  std::optional<bool> Bool() const;
  // The whole subtree, for a caller that copies it into a document.
  Json Copy() const;

  // Accounts for a scalar that has no effect on requests.
  void Ignore() const;
  // The same, if it is false or 0.
  void IgnoreIfOff() const;
  // Adds a note.
  void Say(Severity severity, std::string text) const;
  // Adds a note that accounts for the whole subtree. Does nothing if the value is absent or empty.
  void Skip(Severity severity, std::string text) const;

 private:
  friend class Source;

  Node Child(const Json* value, std::string field, std::string name) const;
  void Settle() const;

  Source* source_ = nullptr;
  const Json* value_ = nullptr;
  size_t file_ = 0;
  std::string field_;
  std::string name_;
};

class Source {
 public:
  Source() = default;
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  // A list of teams, as /team/list returns it, becomes the member "teams". Of a manifest, the result is the
  // configuration in it.
  absl::StatusOr<Node> Parse(const File& file);
  Node Add(Json value);
  Node AddFromProxy(Json value, const std::string& url);
  // These two concern the manifests that have been parsed. `name` is as in `include`.
  std::optional<File> FileInManifest(const std::string& name) const;
  const Environment& environment() const { return environment_; }
  bool has_proxy() const { return !files_.empty() && files_.back().is_from_proxy; }
  // Whether the value comes from a running proxy, which hides secrets.
  bool IsFromProxy(const Node& node) const { return files_[node.file_].is_from_proxy; }
  const std::string& PathOf(const Node& node) const { return files_[node.file_].file.path; }
  // Whether some value is exactly this text.
  bool Contains(const std::string& text) const { return texts_.contains(text); }

  // Counts memory that the import keeps. Models, teams and keys refer to each other, so a small input can describe a
  // huge policy. Returns false once a node's budget is used up: the readers then stop, and the import fails.
  bool Spend(size_t bytes);
  // The same for a value that becomes part of a document.
  bool Spend(const Json& value);
  bool exhausted() const { return spent_ > budget_; }

  // Returns all notes, with one for each value that is not accounted for.
  std::vector<Note> ReportUnread();

 private:
  friend class Node;

  // NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
  struct Parsed {
    File file;  // without its text, which is in `origin`
    Json value;
    bool is_team_list = false;
    bool is_from_proxy = false;
    std::vector<Note> notes = {};
    Origin origin = {};
  };

  // Empty: the file is no manifest.
  absl::StatusOr<std::optional<Node>> ParseManifest(const File& file, const std::vector<Json>& values);
  Node RootOf(size_t file);
  void CollectTexts(const Json& value, size_t field_bytes);
  void Walk(const Node& node);

  std::deque<Parsed> files_;  // a deque keeps the addresses of values
  std::unordered_set<const Json*> settled_;
  std::unordered_set<const Json*> entered_;  // containers whose children are reported one by one
  std::unordered_set<std::string> texts_;
  std::map<std::string, File> manifest_files_;
  Environment environment_;
  size_t budget_ = SIZE_MAX;
  size_t spent_ = 0;
};

}  // namespace aurora::litellm
