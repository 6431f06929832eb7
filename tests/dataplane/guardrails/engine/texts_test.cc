// Which strings of a body are texts, and how texts are replaced.
#include "dataplane/guardrails/content/texts.h"

#include <string>

#include "dataplane/guardrails/content/edits.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

std::string Found(std::string_view body, bool answer = false) {
  dialect::JsonTree json;
  REQUIRE(json.Parse(body));
  Texts texts;
  FindTexts(json.root(), answer, texts);
  std::string out;
  for (const Text& text : texts.list) {
    out += (out.empty() ? "" : "|") + std::string(text.content);
  }
  return texts.unreadable ? out + "?" : out;
}

std::string WithReplaced(std::string_view content, std::string_view was, std::string_view now) {
  const std::string body = "{\"x\":\"" + std::string(content) + "\"}";
  dialect::JsonTree json;
  REQUIRE(json.Parse(body));
  const dialect::Json value = json.root()["x"];
  Edits edits;
  edits.Replace(Text{.content = value.text(), .escaped = value.escaped()}, was, now);
  std::string out;
  edits.Apply(body, out);
  return out.substr(6, out.size() - 8);
}

}  // namespace

TEST_CASE("texts are what people and models wrote, in each protocol") {
  CHECK(Found(R"({"model":"m","messages":[{"role":"system","content":"A"},
      {"role":"user","name":"joe","content":[{"type":"text","text":"B"},{"type":"image_url","image_url":{"url":"U"}}]},
      {"role":"assistant","content":null,"tool_calls":[{"id":"1","type":"function","function":{"name":"f",
      "arguments":"{\"a\":1}"}}]},
      {"role":"tool","tool_call_id":"1","content":"C"}],"tools":[{"function":{"description":"D"}}],"user":"u"})") ==
        R"(A|B|{\"a\":1}|C)");
  CHECK(Found(R"({"system":[{"type":"text","text":"A"}],"messages":[{"role":"user","content":"B"},
      {"role":"assistant","content":[{"type":"thinking","thinking":"T","signature":"S"},
        {"type":"tool_use","id":"1","name":"f","input":{"id":"C","data":["D",
      {"url":"E"}],"card":4111111111111111,"n":12}}]},
      {"role":"user","content":[{"type":"tool_result","tool_use_id":"1","content":[{"type":"text","text":"F"}]},
        {"type":"document","source":{"type":"text","media_type":"text/plain","data":"G"}},
        {"type":"image","source":{"type":"base64","media_type":"image/png","data":"H"}}]}]})") ==
        "A|B|T|C|D|E|4111111111111111|F|G");
  CHECK(Found(R"({"systemInstruction":{"parts":[{"text":"A"}]},"contents":[{"role":"user","parts":[{"text":"B"},
      {"inlineData":{"mimeType":"image/png","data":"X"}},{"functionCall":{"name":"f","args":{"id":"C"}}},
      {"functionResponse":{"name":"f","response":{"name":"D"}}}]}],"generationConfig":{"responseMimeType":"x"}})") ==
        "A|B|C|D");
  CHECK(Found(R"({"instructions":"A","input":[{"role":"user","content":[{"type":"input_text","text":"B"}]},
      {"type":"function_call","call_id":"1","name":"f","arguments":"C"},
      {"type":"function_call_output","call_id":"1","output":"D"}],"metadata":{"k":"v"}})") == "A|B|C|D");
  CHECK(Found(R"({"instructions":"A","output":[{"type":"message","content":[{"type":"output_text","text":"B"}]}]})",
              true) == "B");
  CHECK(Found(R"({"model":"m","input":["A","B"],"encoding_format":"float"})") == "A|B");
  CHECK(Found(R"({"system":[{"text":"A"},{"cachePoint":{"type":"default"}}],"messages":[{"role":"user","content":[
      {"text":"B"},{"image":{"format":"png","source":{"bytes":"X"}}},
      {"document":{"format":"txt","name":"C","source":{"text":"D"}}},
      {"toolResult":{"toolUseId":"1","content":[{"json":{"id":"E"}},{"text":"F"}],"status":"success"}}]},
      {"role":"assistant","content":[{"reasoningContent":{"reasoningText":{"text":"G","signature":"X"}}},
      {"toolUse":{"toolUseId":"1","name":"f","input":{"name":"H"}}}]}],"promptVariables":{"id":{"text":"I"}},
      "inferenceConfig":{"stopSequences":["X"]},"toolConfig":{"tools":[]}})") == "A|B|C|D|E|F|G|H|I");
  CHECK(Found(R"({"model":"m","documents":["A",{"id":"B","data":{"title":"C"}}],"messages":[
      {"role":"assistant","tool_plan":"D","tool_calls":[{"id":"X","function":{"name":"X","arguments":"E"}}]},
      {"role":"tool","tool_call_id":"X","content":[{"type":"document","document":{"data":"F"}}]}],
      "citation_options":{"mode":"FAST"},"safety_mode":"STRICT","p":0.5})") == "A|B|C|D|E|F");
}

TEST_CASE("a member that is not known counts as text") {
  CHECK(Found(R"({"messages":[{"role":"user","new_field":{"deep":["A"]}}],"m\u0065ssages":"B","other":"C"})") ==
        "A|B|C");
}

TEST_CASE("a text in tokens or in a stored file cannot be read") {
  CHECK(Found(R"({"prompt":[12,34]})") == "?");
  CHECK(Found(R"({"input":[[12,34],[5]]})") == "?");
  CHECK(Found(R"({"input_file_id":"file-1","endpoint":"/v1/chat/completions"})") == "/v1/chat/completions?");
  CHECK(Found(R"({"input":[]})").empty());
}

TEST_CASE("the fields of a form are texts, its files are not") {
  const std::string form =
      "--b\r\nContent-Disposition: form-data; name=\"prompt\"\r\n\r\nA cat\r\n"
      "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"x.wav\"\r\n\r\nRIFF\r\n--b--\r\n";
  Texts texts;
  CHECK(FindFormTexts(form, texts));
  REQUIRE(texts.list.size() == 1);
  CHECK(texts.list[0].content == "A cat");
  for (const std::string_view field :
       {"Content-Disposition: form-data; name=\"prompt\"\r\nX-Note: filename=a",
        "content-disposition: form-data; x=\"; filename=a\"; name=\"prompt\"", "X: filename"}) {
    INFO(field);
    texts.Clear();
    CHECK(FindFormTexts("--b\r\n" + std::string(field) + "\r\n\r\nA cat\r\n--b--\r\n", texts));
    CHECK(texts.list.size() == 1);
  }
  texts.Clear();  // a part without a head
  CHECK(FindFormTexts("--b\r\n\r\nContent-Disposition: a; filename=b\r\n--b--\r\n", texts));
  CHECK(texts.list.size() == 1);
  CHECK_FALSE(FindFormTexts("no form", texts));
  CHECK_FALSE(FindFormTexts(form.substr(0, 80), texts));
}

TEST_CASE("a replaced text keeps the escapes of what stays") {
  CHECK(WithReplaced("mail a@b.org now", "mail a@b.org now", "mail # now") == "mail # now");
  CHECK(WithReplaced(R"(\u0061\/b a@b.org \u00e9\n)", "a/b a@b.org é\n", "a/b # é\n") == R"(\u0061\/b # \u00e9\n)");
  CHECK(WithReplaced(R"(\ud83d\ude00x\ud83d\ude01)", "😀x😁", "😀y😁") == R"(\ud83d\ude00y\ud83d\ude01)");
  CHECK(WithReplaced(R"(\ud83d\ude00)", "😀", "😁") == "😁");
  CHECK(WithReplaced(R"(a\nb)", "a\nb", "a\n\"b") == R"(a\n\"b)");
  CHECK(WithReplaced(R"(aa\taa)", "aa\taa", "aa") == "aa");
}

}  // namespace aurora::guard
