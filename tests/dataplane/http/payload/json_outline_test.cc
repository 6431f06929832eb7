// A long body is scanned through its outline. These tests compare that with a scan of the whole body.
#include "dataplane/http/payload/json_outline.h"

#include <random>
#include <string>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/http/payload/json_skip.h"
#include "tests/support/test.h"

namespace aurora::llm {
namespace {

struct Both {
  explicit Both(std::string text) : body(std::move(text)) {
    const size_t size = body.size();
    body.append(kJsonPadding, '"');  // must not be read as a part of the body
    ScanRequest(by_outline, std::string_view(body).substr(0, size), quick);
    ScanWhole(by_parser, std::string_view(body).substr(0, size), whole);
  }
  bool Agree() const {
    const auto same = [](ByteRange a, ByteRange b) { return a.begin == b.begin && a.end == b.end; };
    if (quick.error != ScanError::kNone || whole.error != ScanError::kNone) {
      return quick.error == whole.error && quick.param == whole.param;
    }
    return quick.has_model == whole.has_model && quick.stream == whole.stream &&
           quick.has_max_tokens == whole.has_max_tokens && quick.empty_object == whole.empty_object &&
           quick.max_tokens == whole.max_tokens && quick.choices == whole.choices && quick.model == whole.model &&
           quick.user == whole.user && same(quick.model_at, whole.model_at) && quick.usage_edit == whole.usage_edit &&
           same(quick.usage_at, whole.usage_at);
  }

  JsonParser by_outline;
  JsonParser by_parser;
  std::string body;
  RequestScan quick;
  RequestScan whole;
};

size_t Skip(std::string text, size_t from = 0) {
  const size_t size = text.size();
  text.append(kJsonPadding, ']');
  return SkipJson(std::string_view(text).substr(0, size), from);
}

}  // namespace

TEST_CASE("a value ends where its own quote or bracket closes, at every place of a block") {
  const std::string long_text = R"([")" + std::string(70, 'x') + R"(\\"])";
  for (size_t shift = 0; shift < 130; ++shift) {
    const std::string before(shift, ' ');
    for (const std::string& value : {std::string(R"("a\"b\\")"), std::string(R"("")"), long_text,
                                     std::string(R"(["]",[{"}":"\\\\\"]"}]])"), std::string(R"({"a":{"b":[1,2]}})")}) {
      INFO(shift << " " << value);
      CHECK(Skip(before + value + R"(,"x":["y"]})", shift) == shift + value.size());
      for (size_t cut = 1; cut < value.size(); ++cut) {
        CHECK(Skip(before + value.substr(0, cut), shift) == kNoEnd);
      }
    }
  }
}

TEST_CASE("a long value with a control character or with bytes that are not UTF-8 has no end") {
  for (const size_t at : {1U, 62U, 63U, 64U, 100U, 199U}) {
    std::string text = "[\"" + std::string(200, 'x') + "\",\n\t1]";
    CHECK(Skip(text) == text.size());
    for (const char bad : {'\n', '\0', '\x1f', '\xff', '\x80'}) {
      std::string damaged = text;
      damaged[at + 1] = bad;
      CHECK(Skip(damaged) == kNoEnd);
    }
    text.replace(at + 1, 2, "\xc3\xa9");
    CHECK(Skip(text) == text.size());
  }
}

TEST_CASE("a long body gives the same positions as a scan of all of it") {
  const std::string prose = [] {
    std::string text;
    while (text.size() < 20'000) {
      text += R"(He said: \"{[\" and left.\n\\ Then caf\u00e9 )";
    }
    return text;
  }();
  const std::string messages = R"("messages":[{"role":"user","content":")" + prose + R"("}])";
  for (const std::string& body :
       {R"({"model":"m",)" + messages + "}", "{" + messages + R"(,"stream" : true , "model" : "gpt" })",
        "{" + messages + R"(,"stream_options":{"include_usage":false},"user":"u","model":"m","max_tokens":5})",
        "{" + messages + R"(,"stream_options":{"x":")" + prose + R"("},"model":"m"})",
        R"({"model":")" + prose + R"("})", R"({"input":")" + prose + R"(","user":")" + prose + R"("})",
        R"({"input":")" + prose + R"(","user":""})", "{" + messages + R"(,"model":"a","model":"b"})",
        "{" + messages + R"(,"model":["a"]})", "{" + messages + R"(,"model":"a"} x)",
        "{" + messages + R"(,"model":"a")", "{" + messages + "]", "[" + messages + "]",
        "{" + messages + "," + messages + R"(,"mod\u0065l":"z"})"}) {
    INFO(body.substr(0, 60) << " ... " << body.substr(body.size() - 60));
    CHECK(Both(body).Agree());
  }
}

TEST_CASE("the outline of a long body is short") {
  std::string body = R"({"model":"m","messages":[")" + std::string(1'000'000, 'x') + R"("],"stream":true})";
  const size_t size = body.size();
  body.append(kJsonPadding, ' ');
  JsonOutline outline;
  REQUIRE(outline.Build(std::string_view(body).substr(0, size)));
  CHECK(outline.text() == R"({"model":"m","messages":[],"stream":true})");
  CHECK(outline.InBody(24) == 24);
  CHECK(outline.InBody(static_cast<uint32_t>(outline.text().size())) == size);
}

TEST_CASE("an abridged body has all names, and both ends of every string") {
  const std::string front(scan::Skipped::kMarginBytes, 'f');
  const std::string back(scan::Skipped::kMarginBytes, 'b');
  std::string body = R"({"model":"m","messages":[)";
  for (size_t i = 0; i < 64; ++i) {
    body += R"({"role":"user","content":")" + front + std::string(2000 + i, 'x') + back + R"("},)";
  }
  body += "{}]}";
  const Both both(body);
  std::string abridged(both.quick.abridged);
  if (!abridged.empty()) {  // without vector instructions the body itself is searched
    CHECK(abridged.size() < body.size() / 4);
    std::erase(abridged, 'x');
    std::erase(body, 'x');
    CHECK(abridged == body);
  }
}

TEST_CASE("damaged long bodies are refused or read alike") {
  std::minstd_rand random(7);
  constexpr std::string_view kBytes = "\"\\{}[]:, \n\x01u0e-\xc3\xa9";
  std::string body = R"({"model":"m","tools":[{"name":"f","schema":{"a":[1,2,{"b":"]\\"}]}}],"messages":[)";
  while (body.size() < 9'000) {
    body += R"({"role":"user","content":"one \"two\" \\ [three] é"},)";
  }
  body += R"({}],"stream":true,"stream_options":{"include_usage":true},"user":"u"})";
  for (int i = 0; i < 3'000; ++i) {
    std::string damaged = body;
    for (size_t n = random() % 3 + 1; n > 0; --n) {
      damaged[random() % 2 == 0 ? random() % damaged.size() : random() % 100] = kBytes[random() % kBytes.size()];
    }
    const Both both(damaged);
    INFO(i << " " << damaged.substr(0, 120));
    CHECK(both.Agree());
  }
}

}  // namespace aurora::llm
