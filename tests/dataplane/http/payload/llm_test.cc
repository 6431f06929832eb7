#include <string>
#include <vector>

#include "dataplane/http/payload/errors.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/http/payload/sse.h"
#include "tests/support/test.h"

namespace aurora::llm {
namespace {

// Text followed by the padding that simdjson may read. The padding contains bytes that would confuse a parser that used
// them.
class Padded {
 public:
  explicit Padded(std::string_view s) : text_(s), size_(s.size()) { text_.append(kJsonPadding, '}'); }
  std::string_view view() const { return std::string_view(text_).substr(0, size_); }

 private:
  std::string text_;
  size_t size_;
};

std::string At(std::string_view text, ByteRange range) {
  return std::string(text.substr(range.begin, range.end - range.begin));
}

std::string Edited(std::string_view text, const RequestScan& scan) {
  std::string out(text);
  if (scan.usage_edit == UsageEdit::kNone) {
    return out;
  }
  out.replace(scan.usage_at.begin, scan.usage_at.end - scan.usage_at.begin,
              UsageEditText(scan.usage_edit, scan.empty_object));
  return out;
}

}  // namespace

TEST_CASE("a scan finds model, stream and user wherever they stand, and only at the top level") {
  JsonParser parser;
  const Padded body(
      R"({"messages":[{"model":"inner","stream":true,"content":"\"model\":\"x\""}], "max_tokens" : 5,"user":"u1",)"
      R"( "stream" : true , "model" :  "gpt-4o" })");
  RequestScan scan;
  ScanRequest(parser, body.view(), scan);
  REQUIRE(scan.error == ScanError::kNone);
  CHECK(scan.model == "gpt-4o");
  CHECK(At(body.view(), scan.model_at) == "\"gpt-4o\"");
  CHECK(scan.stream);
  CHECK(scan.has_max_tokens);
  CHECK(scan.user == "u1");
}

TEST_CASE("a key written with escapes is the same key") {
  JsonParser parser;
  const Padded body(R"({"mod\u0065l":"a","model":"b"})");
  RequestScan scan;
  ScanRequest(parser, body.view(), scan);
  CHECK(scan.error == ScanError::kDuplicateKey);
  CHECK(scan.param == "model");

  const Padded one(R"({"mod\u0065l":"caf\u00e9"})");
  ScanRequest(parser, one.view(), scan);
  REQUIRE(scan.error == ScanError::kNone);
  CHECK(scan.model == "caf\xc3\xa9");
  CHECK(At(one.view(), scan.model_at) == R"("caf\u00e9")");
}

TEST_CASE("bodies that two parsers could read differently are refused") {
  JsonParser parser;
  const struct {
    std::string_view body;
    ScanError error;
  } kCases[] = {
      {R"({"stream":true,"stream":false})", ScanError::kDuplicateKey},
      {R"({"model":"a","x":1,"model":"a"})", ScanError::kDuplicateKey},
      {R"({"stream_options":{},"stream_options":{}})", ScanError::kDuplicateKey},
      {R"({"stream_options":{"include_usage":true,"include_usage":false}})", ScanError::kDuplicateKey},
      {R"({"model":1})", ScanError::kWrongType},
      {R"({"stream":"yes"})", ScanError::kWrongType},
      {R"({"stream_options":[]})", ScanError::kWrongType},
      {R"([1,2])", ScanError::kNotAnObject},
      {R"("model")", ScanError::kNotAnObject},
      {R"({"model":"a")", ScanError::kInvalidJson},
      {R"({"model":"a"} {"model":"b"})", ScanError::kInvalidJson},
      {R"({"model" "a"})", ScanError::kInvalidJson},
      {"{\"model\":\"\xff\"}", ScanError::kInvalidJson},
      {R"({"stream":nxll,"model":"a"})", ScanError::kInvalidJson},
      {R"({"stream":trxe,"model":"a"})", ScanError::kInvalidJson},
      {R"({"stream_options":{"include_usage":nCll}})", ScanError::kInvalidJson},
      {R"({"stream_options":nxll,"model":"a"})", ScanError::kInvalidJson},
      {R"({"model":nfoE})", ScanError::kInvalidJson},
      {"", ScanError::kInvalidJson},
      {"   ", ScanError::kInvalidJson},
      {"{", ScanError::kInvalidJson},
  };
  for (const auto& c : kCases) {
    INFO(c.body);
    const Padded body(c.body);
    RequestScan scan;
    ScanRequest(parser, body.view(), scan);
    CHECK(scan.error == c.error);
  }
}

TEST_CASE("deep nesting costs no stack and leaves the top level readable") {
  JsonParser parser;
  std::string deep = R"({"a":)" + std::string(100000, '[') + std::string(100000, ']') + R"(,"model":"m"})";
  const Padded body(deep);
  RequestScan scan;
  ScanRequest(parser, body.view(), scan);
  CHECK((scan.error == ScanError::kInvalidJson || scan.model == "m"));
  parser.Trim();
}

TEST_CASE("the usage edit turns every form of stream_options into one that asks for usage") {
  JsonParser parser;
  const struct {
    std::string_view body;
    std::string_view edited;
  } kCases[] = {
      {R"({"model":"m"})", R"({"stream_options":{"include_usage":true},"model":"m"})"},
      {R"({})", R"({"stream_options":{"include_usage":true}})"},
      {R"({"stream_options":{}})", R"({"stream_options":{"include_usage":true}})"},
      {R"({"stream_options":{"x":1}})", R"({"stream_options":{"include_usage":true,"x":1}})"},
      {R"({"stream_options":{"include_usage":false,"x":1}})", R"({"stream_options":{"include_usage":true,"x":1}})"},
      {R"({"stream_options":{"x":1,"include_usage": null }})", R"({"stream_options":{"x":1,"include_usage": true }})"},
      {R"({"stream_options": null ,"a":1})", R"({"stream_options": {"include_usage":true} ,"a":1})"},
      {R"({"stream_options":{"include_usage":true}})", R"({"stream_options":{"include_usage":true}})"},
  };
  for (const auto& c : kCases) {
    INFO(c.body);
    const Padded body(c.body);
    RequestScan scan;
    ScanRequest(parser, body.view(), scan);
    REQUIRE(scan.error == ScanError::kNone);
    CHECK(Edited(body.view(), scan) == c.edited);
    const Padded again(Edited(body.view(), scan));
    RequestScan second;
    ScanRequest(parser, again.view(), second);
    CHECK(second.usage_edit == UsageEdit::kNone);
  }
}

TEST_CASE("an event stream splits into the same events at every byte boundary and line end") {
  for (const std::string eol : {"\n", "\r\n", "\r"}) {
    const std::string stream = ": hello" + eol + eol + "event: message_start" + eol + "data: {\"a\":1}" + eol + eol +
                               eol + "data: one" + eol + "data:two" + eol + "id: 7" + eol + eol + "data: [DONE]" +
                               eol + eol + "data: tail";
    const std::vector<std::string> expected = {"||0", "message_start|{\"a\":1}|1", "|one\ntwo|1", "|[DONE]|1",
                                               "|tail|1"};
    for (size_t cut = 0; cut <= stream.size(); ++cut) {
      SseSplitter splitter;
      std::vector<std::string> events;
      std::string carry;
      const auto parse = [&events](const std::string& raw) {
        std::string scratch(raw.size(), '\0');
        const SseEvent e = ParseSseEvent(raw, scratch.data());
        if (e.has_data || raw.find_first_not_of("\r\n") != std::string::npos) {
          events.push_back(std::string(e.event) + "|" + std::string(e.data) + "|" + (e.has_data ? "1" : "0"));
        }
      };
      for (std::string_view part : {std::string_view(stream).substr(0, cut), std::string_view(stream).substr(cut)}) {
        while (!part.empty()) {
          const SseSplitter::Step step = splitter.Next(part);
          REQUIRE(step.bytes > 0);
          carry += part.substr(0, step.bytes);
          part.remove_prefix(step.bytes);
          if (step.complete) {
            parse(carry);
            carry.clear();
          }
        }
      }
      parse(carry);
      INFO("cut " << cut);
      CHECK(events == expected);
    }
  }
}

TEST_CASE("an event reports a line that is neither a field nor a comment") {
  const auto foreign = [](std::string_view raw) {
    std::string scratch(raw.size(), '\0');
    return ParseSseEvent(raw, scratch.data()).has_foreign_line;
  };
  for (const std::string_view raw :
       {"", "data\n\n", ": hi\r\nevent: a\r\nid: 1\r\nretry: 5\r\ndata: a\r\ndata:b\r\n\r\n",
        "\xEF\xBB\xBF" "data: a\n \t\n\n"}) {
    CHECK_FALSE(foreign(raw));
  }
  for (const std::string_view raw :
       {"text", "data: a\ntext\n\n", "data: a\rtext\r\r", "text\ndata: a\n\n", " data: a\n\n", R"({"text":"a"})"}) {
    CHECK(foreign(raw));
  }
}

TEST_CASE("the LF that a read cut off from its event is told apart from the next event") {
  SseSplitter splitter;
  const std::string_view first = "data: a\r\n\r";
  SseSplitter::Step step = splitter.Next(first);
  CHECK((step.bytes == first.size() && step.complete && !step.belated));
  const std::string_view second = "\ndata: b\n\n";
  step = splitter.Next(second);
  CHECK((step.bytes == 1 && step.complete && step.belated));
  step = splitter.Next(second.substr(1));
  CHECK((step.bytes == second.size() - 1 && step.complete && !step.belated));
  // A line end that is cut within an event is a part of it.
  CHECK(splitter.Next("data: c\r").complete == false);
  step = splitter.Next("\n\r\n");
  CHECK((step.bytes == 3 && step.complete && !step.belated));
}

TEST_CASE("a zero byte begins a frame only in a stream of frames") {
  const std::string_view text("data: a\n\n\n\0\0\0\1data: b\n\n", 23);
  for (size_t cut = 0; cut <= text.size(); ++cut) {
    INFO("cut " << cut);
    SseSplitter splitter;
    std::vector<size_t> ends;
    for (std::string_view part : {text.substr(0, cut), text.substr(cut)}) {
      while (!part.empty()) {
        const SseSplitter::Step step = splitter.Next(part);
        part.remove_prefix(step.bytes);
        if (step.complete) {
          ends.push_back(static_cast<size_t>(part.data() - text.data()));
        }
      }
    }
    CHECK(ends == std::vector<size_t>{9, 23});
  }
}

}  // namespace aurora::llm
