#include "controlplane/admin/handlers/policy/dated_rows.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controlplane/policy/kinds/rules.h"
#include "shared/base/status.h"

namespace aurora::admin {

std::string_view NameOfDated(std::string_view id) {
  return id.substr(0, id.rfind('@'));
}

bool HasBegun(std::string_view id, int64_t now_s) {
  return id.substr(id.rfind('@') + 1) <= kinds::TimeText(now_s);
}

absl::StatusOr<std::vector<store::Entry>> ListDated(store::Reader& reader, std::string_view kind,
                                                    std::string_view name) {
  constexpr size_t kLargestPage = 1000;
  const std::string prefix = std::string(name) + "@";
  std::vector<store::Entry> dated;
  std::string after = prefix;

  // Most names have one or two rows, and a list of prices looks up each name.
  for (size_t size = 2;; size = std::min(4 * size, kLargestPage)) {
    AURORA_ASSIGN_OR_RETURN(std::vector<store::Entry> page, reader.List(kind, after, size));
    for (store::Entry& entry : page) {
      if (!entry.id.starts_with(prefix)) {
        return dated;
      }
      after = entry.id;
      if (NameOfDated(entry.id) == name) {  // Otherwise the '@' belongs to a longer name.
        dated.push_back(std::move(entry));
      }
    }
    if (page.size() < size) {
      return dated;
    }
  }
}

absl::StatusOr<std::optional<store::Entry>> FindInEffect(store::Reader& reader, std::string_view kind,
                                                         std::string_view name, int64_t now_s) {
  AURORA_ASSIGN_OR_RETURN(std::vector<store::Entry> dated, ListDated(reader, kind, name));
  std::optional<store::Entry> latest;
  for (store::Entry& entry : dated) {
    if (HasBegun(entry.id, now_s)) {
      latest = std::move(entry);
    }
  }
  return latest;
}

}  // namespace aurora::admin
