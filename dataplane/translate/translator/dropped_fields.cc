#include "dataplane/translate/translator/dropped_fields.h"

#include <algorithm>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/scan/scan.h"
#include "shared/provider/field_paths.h"

namespace aurora::dialect {
namespace {

class FieldDropper {
 public:
  struct Path {
    std::string_view rest;  // below the value that is being copied
    std::string listed;     // its name in x-aurora-dropped
  };

  FieldDropper(std::string& out, Losses& losses) : writer_(out), losses_(losses) {}

  // A path applies to each element of a list.
  void Copy(Json value, const std::vector<Path>& paths) {
    if (paths.empty() || value.values() == 1) {
      writer_.Raw(value.raw());
    } else if (value.is_array()) {
      writer_.Array();
      for (const Json element : value) {
        Copy(element, paths);
      }
      writer_.EndArray();
    } else {
      writer_.Object();
      for (const Json member : value) {
        CopyMember(member, paths);
      }
      writer_.EndObject();
    }
  }

  bool dropped_any() const { return dropped_any_; }

 private:
  void CopyMember(Json member, const std::vector<Path>& paths) {
    std::vector<Path> inner;
    for (const Path& path : paths) {
      std::string_view rest = path.rest;
      if (provider::TakeFieldName(rest) != member.name()) {
        continue;
      }
      std::string listed = path.listed + std::string(member.name());
      if (rest.empty()) {
        losses_.Drop(listed);
        dropped_any_ = true;
        return;
      }
      inner.push_back({rest, listed + "."});
    }

    writer_.Name(member.name());
    Copy(member, inner);
  }

  JsonWriter writer_;
  Losses& losses_;
  bool dropped_any_ = false;
};

}  // namespace

bool MayHaveFields(std::string_view body, std::span<const std::string> paths) {
  return std::ranges::any_of(paths, [body](std::string_view path) {
    std::string_view last = path.substr(path.rfind('.') + 1);
    return scan::Contains(body, '"' + std::string(provider::TakeFieldName(last)) + '"');
  });
}

std::optional<std::string> WithoutFields(std::string_view body, std::span<const std::string> paths, Losses& losses) {
  JsonTree tree;
  if (!MayHaveFields(body, paths) || !tree.Parse(body) || !tree.root().is_object()) {
    return std::nullopt;
  }

  std::vector<FieldDropper::Path> from_root;
  for (const std::string& path : paths) {
    from_root.push_back({path, ""});
  }
  std::string out;
  out.reserve(body.size());
  FieldDropper dropper(out, losses);
  dropper.Copy(tree.root(), from_root);
  return dropper.dropped_any() ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace aurora::dialect
