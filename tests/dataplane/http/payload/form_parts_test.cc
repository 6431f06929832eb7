#include "dataplane/http/payload/form_parts.h"

#include <string>

#include "tests/support/test.h"

namespace aurora::llm {
namespace {

// "name", "name file" or "?" for an ambiguous part.
std::string ReadingOfPart(const std::string& parameters, const std::string& content = "x") {
  std::string reading;
  const FormEnd end =
      ForEachFormPart("--b\r\nContent-Disposition: form-data" + parameters + "\r\n\r\n" + content + "\r\n--b--\r\n",
                      [&](const FormPart& part) {
                        CHECK(part.content == content);
                        reading += part.ambiguous ? "?" : std::string(part.name) + (part.file ? " file" : "");
                      });
  CHECK(end == FormEnd::kClean);
  return reading;
}

TEST_CASE("the parts of a form are read as clients write them") {
  CHECK(ReadingOfPart("; name=\"a\"", "") == "a");
  CHECK(ReadingOfPart("; name=\"a\"", "ls -b\r\n\r\n") == "a");
  CHECK(ReadingOfPart("; name=a; filename=\"\"") == "a");
  CHECK(ReadingOfPart("; name=a; filename*=utf-8''x") == "a");
  CHECK(ReadingOfPart("; name=file; filename*=utf-8''x") == "file file");
  for (const char* parameters :
       {"; name=a; filename=\"a.webm;codecs=opus\"", "; name=a; filename=x.wav; filename*=utf-8''x.wav",
        R"(; filename="x"; size=1; name="a")", R"(; name="a"; filename="a \"b\"; c\\")",
        ";\tNAME=a;\tfilename=\"get?name=x\";", "; name=a; filename=\"=?utf-8?B?w6Q=?=\"; filename*=utf-8''%C3%A4"}) {
    INFO(parameters);
    CHECK(ReadingOfPart(parameters) == "a file");
  }
}

TEST_CASE("a part that parsers read differently is ambiguous") {
  for (const char* parameters :
       {"; name=a; name=b", "; name=a; filename=<>", "; name*=utf-8''a", "; name = a", "; name=a filename=b",
        R"(; x="; name=b;"; name=a)", R"(; filename="x\"; name="b")", R"(; name="\a")", "; name=\"a",
        "; name=a; filename=b; filename=\"\"", "; name=a;\r\n filename=b", "; name=a\r\nContent-Type: multipart/mixed",
        "; name=a\r\nContent-Type: text/plain\r\nContent-Type: image/png",
        "; name=a\r\nContent-Transfer-Encoding: base64; 8bit"}) {
    INFO(parameters);
    CHECK(ReadingOfPart(parameters) == "?");
  }
  CHECK(ReadingOfPart("; name=a", "x--by") == "?");
}

TEST_CASE("a form ends at its last delimiter") {
  const auto end_of = [](const std::string& body) { return ForEachFormPart(body, [](const FormPart&) {}); };
  const std::string form = "--b\r\nA: b\r\n\r\nx\r\n--b--";
  CHECK(end_of(form) == FormEnd::kClean);
  CHECK(end_of(form + "\r\ntext") == FormEnd::kEpilogue);
  CHECK(end_of(form + "\r\n" + form) == FormEnd::kMalformed);
  for (size_t size = 0; size < form.size(); ++size) {
    CHECK(end_of(form.substr(0, size)) == FormEnd::kMalformed);
  }
}

}  // namespace
}  // namespace aurora::llm
