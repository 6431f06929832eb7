#include "dataplane/base/json/json_edits.h"

#include <algorithm>

namespace aurora::dialect {

const std::vector<JsonEdits::Edit>& JsonEdits::Sorted() {
  std::stable_sort(edits_.begin(), edits_.end(), [](const Edit& a, const Edit& b) {
    return a.old.data() != b.old.data() ? a.old.data() < b.old.data() : a.old.empty() && !b.old.empty();
  });
  size_t kept = 0;
  for (Edit& edit : edits_) {
    if (kept == 0 || edit.old.data() >= edits_[kept - 1].old.data() + edits_[kept - 1].old.size()) {
      std::swap(edits_[kept++], edit);
    }
  }
  edits_.resize(kept);
  return edits_;
}

void JsonEdits::Apply(std::string_view body, std::string& out) {
  size_t size_max = out.size() + body.size();
  for (const Edit& edit : Sorted()) {
    size_max += edit.text.size();
  }
  out.reserve(size_max);
  const char* at = body.data();
  for (const Edit& edit : edits_) {
    out.append(at, edit.old.data());
    out += edit.text;
    at = edit.old.data() + edit.old.size();
  }
  out.append(at, body.data() + body.size());
}

}  // namespace aurora::dialect
