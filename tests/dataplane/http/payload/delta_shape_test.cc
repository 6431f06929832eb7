// Which events have the shape of the one before them.
#include "dataplane/http/payload/delta_shape.h"

#include <string>

#include "tests/support/test.h"

namespace aurora::llm {
namespace {

// The text of the second event, after the first one was learned with its text "TEXT".
std::string TextAfter(const std::string& first, const std::string& second) {
  const std::string learned = "data: " + first + "\n\n";
  DeltaShape shape;
  shape.Learn(learned, std::string_view(learned).substr(learned.find("TEXT"), 4));
  return std::string(shape.TextOf("data: " + second + "\n\n"));
}

}  // namespace

TEST_CASE("an event has a shape if it differs only in a valid text and in its padding") {
  const std::string anthropic = R"({"index":0,"delta":{"text":"TEXT"}  })";
  CHECK(TextAfter(anthropic, R"({"index":0,"delta":{"text":"a\"\u00e9\\"}})") == R"(a\"\u00e9\\)");
  CHECK(TextAfter(anthropic, R"({"index":0,"delta":{"text":"a"}     })") == "a");
  for (const char* other : {R"({"index":1,"delta":{"text":"a"}})", R"({"index":0,"delta":{"text":"a","b":"c"}})",
                            R"({"index":0,"delta":{"text":"\x"}})", R"({"index":0,"delta":{"text":"a\"}})",
                            R"({"index":0,"delta":{"text":"a"},"b":{}})", R"({"index":0,"delta":{"text":"abc"})",
                            "{\"index\":0,\"delta\":{\"text\":\"a\nb\"}}", R"({"index":0,"delta":{"text":"a"}x})"}) {
    INFO(other);
    CHECK(TextAfter(anthropic, other).empty());
  }
  const std::string openai = R"({"delta":{"content":"TEXT"},"obfuscation":"a1"})";
  CHECK(TextAfter(openai, R"({"delta":{"content":"a"},"obfuscation":"Zz9x"})") == "a");
  CHECK(TextAfter(openai, R"({"delta":{"content":"a"},"obfuscation":""})") == "a");
  CHECK(TextAfter(openai, R"({"delta":{"content":"a"},"obfuscation":"","text":"b"})").empty());
  CHECK(TextAfter(R"({"content":"TEXT","note":"a"})", R"({"content":"b","note":"c"})").empty());
  CHECK(TextAfter(R"({"delta":"TEXT"})", R"({"delta":"a"})") == "a");
}

TEST_CASE("the events of the Responses API have a shape although they are numbered") {
  const std::string front = R"({"type":"d","sequence_number":9,"delta":"TEXT","obfuscation":"a"})";
  CHECK(TextAfter(front, R"({"type":"d","sequence_number":10,"delta":"a","obfuscation":"bc"})") == "a");
  for (const std::string number : {"", "01", "1.5", "-1", "4111111111111111", R"(1,"text":"b")"}) {
    INFO(number);
    CHECK(TextAfter(front, R"({"type":"d","sequence_number":)" + number + R"(,"delta":"a","obfuscation":""})").empty());
  }

  const std::string sorted = R"({"delta":"TEXT","obfuscation":"a","output_index":1,"sequence_number":9})";
  CHECK(TextAfter(sorted, R"({"delta":"a","obfuscation":"bc","output_index":1,"sequence_number":10})") == "a");
  CHECK(TextAfter(sorted, R"({"delta":"a","obfuscation":"bc","output_index":2,"sequence_number":10})").empty());

  CHECK(TextAfter(R"({"args":{"a":1,"sequence_number":1},"delta":"TEXT"})",
                  R"({"args":{"a":1,"sequence_number":2},"delta":"a"})")
            .empty());
  CHECK(TextAfter(R"({"delta":"TEXT","args":{"a":1,"sequence_number":1}})",
                  R"({"delta":"a","args":{"a":1,"sequence_number":2}})")
            .empty());
}

TEST_CASE("a shape is replaced by a longer or a shorter one, up to the limit") {
  DeltaShape shape;
  for (const size_t id_bytes : {size_t{10}, size_t{500}, size_t{3}, DeltaShape::kBytesMax, size_t{900}}) {
    const auto event_with = [id = std::string(id_bytes, 'i')](const std::string& text) {
      return R"(data: {"id":")" + id + R"(","text":")" + text + "\"}\n\n";
    };
    const std::string learned = event_with("TEXT");
    shape.Learn(learned, std::string_view(learned).substr(learned.find("TEXT"), 4));
    INFO(id_bytes);
    CHECK(shape.TextOf(event_with("a")) == (id_bytes < DeltaShape::kBytesMax ? "a" : ""));
  }
}

TEST_CASE("only the whole string of a member that holds output may differ") {
  CHECK(TextAfter(R"({"type":"TEXT"})", R"({"type":"a"})").empty());
  CHECK(TextAfter(R"({"text":"TEXT b"})", R"({"text":"a b"})").empty());
  CHECK(TextAfter(R"({"text":"b TEXT"})", R"({"text":"b a"})").empty());
  CHECK(TextAfter(R"({"text":["TEXT"]})", R"({"text":["a"]})").empty());
}

}  // namespace aurora::llm
