// Record: a sequence of texts and numbers as bytes. It is the content of tokens and of the messages about them.
// Thread: pure. Format: a number is a varint; a text is its size and its bytes.
// Errors: none. Past the end a reader returns 0 and "", so a later version may append fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::signin {

// A type that has `static void Fields(auto& self, auto& field)` lists its members once, for both directions.
class RecordWriter {
 public:
  void operator()(const auto&... fields) { (Write(fields), ...); }
  const std::string& bytes() const { return bytes_; }

 private:
  void Write(uint64_t number);
  void Write(int64_t number) { Write(static_cast<uint64_t>(number)); }
  void Write(const std::string& text);
  void Write(const std::vector<std::string>& texts);
  template <class Struct>
  void Write(const Struct& value) {
    Struct::Fields(value, *this);
  }

  std::string bytes_;
};

class RecordReader {
 public:
  explicit RecordReader(std::string_view bytes) : rest_(bytes) {}
  void operator()(auto&... fields) { (Read(fields), ...); }

 private:
  void Read(uint64_t& number);
  void Read(int64_t& number);
  void Read(std::string& text);
  void Read(std::vector<std::string>& texts);
  template <class Struct>
  void Read(Struct& value) {
    Struct::Fields(value, *this);
  }

  std::string_view rest_;
};

std::string Encode(const auto&... values) {
  RecordWriter writer;
  writer(values...);
  return writer.bytes();
}

template <class Value>
Value Decode(std::string_view bytes) {
  Value value{};
  RecordReader{bytes}(value);
  return value;
}

}  // namespace aurora::signin
