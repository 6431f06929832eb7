// JsonParser: the reusable memory of a simdjson parser. This header does not include simdjson.
// Thread: one loop. Bounds: keeps the memory for documents up to 1 MiB; Trim() frees what a larger document needed.
#pragma once

#include <cstddef>
#include <memory>

namespace aurora::llm {

// How many bytes must be readable after every document.
inline constexpr size_t kJsonPadding = 64;

class JsonParser {
 public:
  JsonParser();
  ~JsonParser();
  JsonParser(const JsonParser&) = delete;
  JsonParser& operator=(const JsonParser&) = delete;

  struct Impl;  // defined in json_impl.h, for the .cc files of this module only
  Impl& impl() { return *impl_; }
  // Must be called after each document.
  void Trim();

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace aurora::llm
