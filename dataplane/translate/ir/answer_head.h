// What stands in every event of an answer, or is needed to write it: ids, the model's name, the time.
// Thread: a value. Lifetime: as long as the answer.
#pragma once

#include <cstdint>
#include <string>

namespace aurora::dialect {

struct AnswerHead {
  std::string model;          // the name that the client asked for; the content of a JSON string
  std::string provider;       // the tag of its signatures; the content of a JSON string
  std::string id;             // letters and digits, without the prefix of a protocol
  int64_t created_s = 0;      // Unix time
  bool stream_usage = false;  // a Chat client wants usage in the stream
  std::string settings;       // for a Responses client: the members that repeat the request's settings
};

}  // namespace aurora::dialect
