// Files that a request names by address, for providers that take only bytes. A translation lists those that it needs
// (dataplane/translate/translator/files.h), the gateway fetches them (dataplane/translate/file_fetch/fetch.h), and the
// next one writes their bytes. Thread: plain values. Bounds: kFilesMax files in a request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace aurora::dialect {

inline constexpr size_t kFilesMax = 20;

struct File {
  std::string address;     // as in the neutral message: the content of a JSON string
  bool image = false;      // else a document
  std::string media_type;  // of `data`
  std::string data;        // base64; "" = not fetched yet
  std::string problem;     // why the file cannot be used: a sentence for the client; "" = none

  bool open() const { return data.empty() && problem.empty(); }
};
using Files = std::vector<File>;

inline size_t BytesOf(const Files& files) {
  size_t bytes = 0;
  for (const File& file : files) {
    bytes += file.data.size();
  }
  return bytes;
}

}  // namespace aurora::dialect
