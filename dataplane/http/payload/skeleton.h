// Skeleton: an event or a JSON document that arrives in parts and is too long to keep, without what no EventFacts stand
// in: the ends of long strings, long lists of the top level, and the values below the third level. So ReadFacts needs
// no second, incremental form. Thread: pure. Bounds: kBytesMax; what would exceed that is lost. Always: the result does
// not depend on how the bytes are divided.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/http/payload/event_facts.h"

namespace aurora::llm {

class Skeleton {
 public:
  static constexpr size_t kBytesMax = size_t{16} * 1024;

  void Add(std::string_view bytes);
  // The same, but it stops after the end of an object and returns true. `bytes` is left with the rest.
  bool AddDocument(std::string_view& bytes);

  std::string_view text() const { return text_; }
  // An object has ended, and no other has begun.
  bool closed() const { return closed_; }
  // The facts of the event. They stay valid until the next call of any method.
  EventFacts ReadEvent();

 private:
  void AddToString(std::string_view& bytes);
  void SkipScalars(std::string_view& bytes);
  void AddToJson(char c);
  void Keep(std::string_view bytes);

  std::string text_;
  std::string joined_;
  size_t list_begin_ = 0;  // in text_, of the latest list of the top level
  size_t string_bytes_ = 0;
  int depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
  bool in_comment_ = false;
  bool line_begun_ = false;
  bool closed_ = false;
};

}  // namespace aurora::llm
