// Documents: the input of `apply`, JSON or YAML with one or many {"kind","name","spec"}. Source: YAML 1.2 through
// shared/yaml (block and flow style, several documents, aliases expanded), JSON through shared/protojson. Thread:
// stateless. Bounds: kMaxDocumentBytes for the file, 32 levels, yaml::Limits. Errors: InvalidArgument names the
// document by its number.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"
#include "shared/yaml/tree.h"

namespace aurora::policyfile {

inline constexpr size_t kMaxDocumentBytes = 64 << 20;

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Document {
  std::string kind;
  std::string name;
  nlohmann::ordered_json spec;
};

// The values of a JSON or YAML text, of which each document is one. A list counts as its elements.
absl::StatusOr<std::vector<nlohmann::ordered_json>> ParseValues(std::string_view saved,
                                                                const yaml::Limits& limits = {});

// `default_kind`: for commands such as `models apply`. A document may leave out its kind, but may not name another one.
absl::StatusOr<std::vector<Document>> ParseDocuments(std::string_view text, std::string_view default_kind,
                                                     const yaml::Limits& limits = {});

// The kind that is meant, whatever its case, or by the name of its group of commands, such as "rate-limits"; else the
// text itself.
std::string KindOf(const std::string& text);

// Finds the lines of fields in a text, which is read once for all of them.
class Lines {
 public:
  explicit Lines(std::string_view saved, const yaml::Limits& limits = {});
  ~Lines();
  Lines(const Lines&) = delete;
  Lines& operator=(const Lines&) = delete;

  // The line of a field, such as "spec.targets[0].model", in the document with this index; of what encloses it if the
  // field is not there; 0 if nobody can tell.
  int Of(size_t document, std::string_view field) const;

 private:
  struct Place;  // where a document begins
  std::vector<Place> places_;
};

// A mistake as the node words it: "documents[6].spec.x: want a number".
struct Mistake {
  size_t document = 0;
  std::string_view text;  // "spec.x: want a number"
};
// Nothing: the message is about none of `count` documents.
std::optional<Mistake> ReadMistake(std::string_view message, size_t count);

// "line 12: Alias fast: ", or without the line if it is not known.
std::string PlaceOf(std::string_view text, const std::vector<Document>& documents, const Mistake& mistake,
                    const yaml::Limits& limits = {});

// ParseDocuments and PlaceOf for the `policy` of a settings file.
absl::StatusOr<std::vector<Document>> DocumentsOf(const yaml::Node& list);
std::string PlaceInList(const yaml::Node& list, const std::vector<Document>& documents, const Mistake& mistake);

}  // namespace aurora::policyfile
