// Resolved: the whole table of effective values, in three allocations however many rows there are. Thread: one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::snapshot {

class Resolved {
 public:
  void Add(std::string_view kind, std::string_view id, std::string_view spec) {
    if (kinds_.empty() || kinds_.back() != kind) {
      kinds_.emplace_back(kind);
    }
    rows_.push_back({kinds_.size() - 1, bytes_.size(), id.size(), spec.size()});
    bytes_ += id;
    bytes_ += spec;
  }
  size_t size() const { return rows_.size(); }
  template <class F>
  void ForEach(F f) const {
    const std::string_view all = bytes_;
    for (const Row& row : rows_) {
      f(kinds_[row.kind], all.substr(row.begin, row.id_size), all.substr(row.begin + row.id_size, row.spec_size));
    }
  }

 private:
  struct Row {
    size_t kind;
    size_t begin;
    size_t id_size;
    size_t spec_size;
  };
  std::vector<std::string> kinds_;
  std::vector<Row> rows_;
  std::string bytes_;
};

}  // namespace aurora::snapshot
