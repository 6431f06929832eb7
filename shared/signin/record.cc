#include "shared/signin/record.h"

namespace aurora::signin {

void RecordWriter::Write(uint64_t number) {
  for (; number >= 0x80; number >>= 7) {
    bytes_ += static_cast<char>(number | 0x80);
  }
  bytes_ += static_cast<char>(number);
}

void RecordWriter::Write(const std::string& text) {
  Write(uint64_t{text.size()});
  bytes_ += text;
}

void RecordWriter::Write(const std::vector<std::string>& texts) {
  Write(uint64_t{texts.size()});
  for (const std::string& text : texts) {
    Write(text);
  }
}

void RecordReader::Read(uint64_t& number) {
  number = 0;
  for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    number |= uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) {
      break;
    }
  }
}

void RecordReader::Read(int64_t& number) {
  uint64_t bits = 0;
  Read(bits);
  number = static_cast<int64_t>(bits);
}

void RecordReader::Read(std::string& text) {
  uint64_t size = 0;
  Read(size);
  text = rest_.substr(0, size);
  rest_.remove_prefix(text.size());
}

void RecordReader::Read(std::vector<std::string>& texts) {
  uint64_t count = 0;
  Read(count);
  for (texts.clear(); texts.size() < count && !rest_.empty();) {
    Read(texts.emplace_back());
  }
}

}  // namespace aurora::signin
