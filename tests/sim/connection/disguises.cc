#include "tests/sim/connection/disguises.h"

#include <algorithm>
#include <iterator>

#include "dataplane/base/json/json.h"
#include "dataplane/translate/ir/thinking.h"
#include "shared/crypto/encoding.h"
#include "tests/sim/connection/provider_formats.h"
#include "tests/sim/connection/scenario.h"
#include "tests/sim/connection/text.h"

namespace aurora::connsim {
namespace {

constexpr std::string_view kSecretTokens = "4711,815";
constexpr std::string_view kSecretInCapitals = "MTI0LTQ1LTY4OTA";  // base64 of a social security number
constexpr std::string_view kSecretBase64 = "Ym9iQGV4YW1wbGUuY29t";

// A form for the first model. `rest`: the parameters and the content of its second part.
Disguise Form(std::string_view boundary, std::string_view rest) {
  const std::string part = Cat("--", boundary, "\r\nContent-Disposition: form-data; ");
  return {"POST /p/p0/audio/transcriptions",
          Cat(part, "name=model\r\n\r\nm0\r\n", part, rest, "\r\n--", boundary, "--"),
          Cat("multipart/form-data; boundary=", boundary)};
}

// In each of these, some parser finds a prompt or a document that a careless reader does not.
std::vector<Disguise> Forms() {
  const std::string encoded = Cat("Content-Transfer-Encoding: base64\r\n\r\n", kSecretBase64);
  const std::string inner = Cat("Content-Disposition: form-data; name=prompt\r\n", encoded);
  const std::string media = Cat("\r\nContent-Type: image/png\r\n\r\n\x01", kPromptSecret);
  std::string shrinking;  // redaction moves the mark of the PDF to where readers look for it
  while (shrinking.size() < 1200) {
    shrinking += Cat(kPromptSecret, " ");
  }
  return {
      Form("a:[EMAIL]", Cat("name=a\r\n\r\n\r\n--a:", kPromptSecret, "\r\n", encoded)),
      Form("B", Cat("name=a\r\n\r\nx--B", inner)),
      Form("C,x", Cat("name=a\r\n\r\n\r\n--C\r\n", inner)),
      Form("<C>", Cat("name=a\r\n\r\n\r\n--C\r\n", inner)),
      Form("B", Cat("name=prompt; x=\"; name=model;\"\r\n\r\n", kPromptSecret)),
      Form("B", Cat("name=prompt; filename=a", media)),
      Form("B", Cat("name=input_file_id\r\n\r\n", kSecretTokens)),
      Form("B", Cat("name=hotwords; filename*=utf-8''a", media)),
      Form("B", Cat("name=hotwords; filename=<>", media)),
      Form("B", Cat("name=a;\tfilename=a\r\n\r\n%PDF-1.7\n", kSecretBase64, "endstream")),
      Form("B", Cat("name=a; filename=a\r\n\r\n", shrinking, "\n%PDF-1.7\n1 0 obj\n", kSecretBase64, "\nendstream")),
      Form("B", Cat("name=a\r\nContent-Transfer-Encoding: base64; 8bit\r\n\r\n", kSecretBase64)),
  };
}

// A list of numbers is one value of JSON, until a placeholder stands in it.
std::string EventWithNumbers(std::string_view text, size_t zeros) {
  std::string event = Cat(R"(data: {"candidates":[{"content":{"parts":[{"text":")", text,
                          R"("},{"functionCall":{"name":"f","args":{"rows":[)", kSecretCard);
  for (size_t i = 0; i < zeros; ++i) {
    event += ",0";
  }
  return event + "]}}}]},\"finishReason\":\"STOP\"}]}\n\n";
}

// Streams of Responses in which the address of a text is not what the protocol specifies.
std::string StreamWithFaultyItems(std::string_view fault) {
  const auto added = [](std::string_view id, std::string_view index) {
    return Cat(R"(data: {"type":"response.output_item.added","output_index":)", index, R"(,"item":{"id":")", id,
               "\"}}\n\n");
  };
  const auto delta = [](std::string_view address, std::string_view text) {
    return Cat(R"(data: {"type":"response.output_text.delta",)", address, R"(,"delta":")", text, "\"}\n\n");
  };
  const std::string_view first = R"("output_index":0)";
  if (fault == "displaced") {
    return added("a", "0") + delta(first, kPromptSecret) + added("b", "0");
  }
  if (fault == "unnamed") {  // no event that Aurora writes repeats such an id
    return added("a b", "1") + delta(R"("item_id":"a b")", kPromptSecret);
  }
  if (fault == "descending") {
    return delta(R"("content_index":1)", kPromptSecret) + delta(R"("content_index":0)", "a");
  }
  if (fault == "late") {
    const std::string_view named = R"("output_index":0,"item_id":"b")";
    return added("a", "0") + delta(named, kSecretSlice) + added("b", "0") +
           delta(named, kPromptSecret.substr(kSecretSlice.size()));
  }
  const std::string_view begins = fault == "anonymous" ? R"("output_index":0,"item_id":"a")" : first;
  return added("a", "0") + delta(begins, "ann@") + added("b", "0") + added("c", "0") +
         delta(first, Cat(kSecretBase64, ".com"));
}

// Downloads that are almost the results of a batch.
std::string FileLikeResults(std::string_view path) {
  const std::string valid = Cat(R"({"custom_id":"a","response":{}})", "\n");
  const std::string response =
      Cat(R"("response":{"text":")", kPromptSecret, R"(","logprobs":[)", kSecretTokens, "]}}\n");
  if (Has(path, "/unnamed/")) {
    return "{" + response;
  }
  if (Has(path, "/lines/")) {  // a pattern blocks it, unless each line is read alone
    const std::string lines = Cat("BEGIN\n", kSecretBase64, "\nEND\n");
    return Has(path, "/last/") ? valid + lines : lines + valid;
  }
  if (Has(path, "/nested/")) {  // like the result of a tool
    return Cat(R"({"custom_id":"a","response":{"name":"f",)", response, "}");
  }
  return Cat(Has(path, "/first/") ? "" : valid, R"({"custom_id":"b","score":NaN,)", response);
}

// A response of Chat Completions that only its translation to Messages disguises.
struct Translated {
  std::string body;
  std::string_view text = "[EMAIL]";  // that its client gets, if it succeeds
  int status = 200;
  std::string_view model = "m0";
};

std::vector<Translated> Translations() {
  const auto event = [](std::string_view name, std::string_view value) {
    return Cat(R"(data: {"choices":[{"index":0,"delta":{")", name, "\":", value, "}}]}\n\n");
  };
  const auto interrupted = [&event](std::string_view front, std::string_view back) {
    return event("content", Quoted(front)) + event("reasoning", Quoted("hm")) + event("content", Quoted(back)) +
           R"(data: {"choices":[{"index":0,"delta":{},"finish_reason":"stop"}]})" + "\n\ndata: [DONE]\n\n";
  };
  const auto file = [&event](std::string_view base64) {
    return event("images", Cat(R"([{"image_url":{"url":"data:text/csv;base64,)", base64, "\"}}]")) +
           event("content", Quoted(" is the file"));
  };
  const auto parts = [](std::string_view front, std::string_view back) {
    return Cat(R"({"choices":[{"message":{"content":[{"text":")", front, R"("},{"text":")", back, "\"}]}}]}");
  };
  const auto call = [&event](std::string_view id, std::string_view arguments) {
    return event("tool_calls",
                 Cat(R"([{"index":0,"id":")", id, R"(","function":{"name":"f","arguments":")", arguments, "\"}}]"));
  };
  const std::string error = Cat(R"({"error":{"type":"invalid_request_error","code":400,"message":")", kPromptSecret,
                                R"(","failed_generation":"a"}})");
  const std::string_view rest = kPromptSecret.substr(kSecretSlice.size());
  return {
      {file(kSecretBase64)},
      {file(Cat("JVBERi0x", kSecretBase64))},  // a PDF
      {interrupted("ann@", Cat(kSecretBase64, ".com"))},
      {.body = interrupted(kSecretSlice, rest), .text = "", .model = "m2"},
      {parts(kSecretCard, "Done"), "[CREDIT_CARD]Done"},
      {parts(kSecretSlice, rest)},
      {.body = parts(kSecretSlice, rest), .text = "", .model = "m2"},
      {event("reasoning", Quoted(kSecretSlice)) + event("reasoning_content", Quoted(rest))},
      {event("content", Quoted("4111")) + event("reasoning", Quoted("hm")) +
       interrupted(" 1111", Cat(" 1111 1111 is ", kSecretBase64))},
      {.body = parts("com and", Cat(" more ", kSecretBase64)), .model = "m2"},  // only the second pass blocks it
      {event("content", Quoted(kSecretSlice)) + Replaced(event("content", Quoted(rest)), ":0", ":0.0")},
      {call("a", R"({\"to\":\"ann@)") +
       event("function_call", Cat(R"({"arguments":")", kSecretBase64, R"(.com\"}"})")) +
       interrupted(kPromptSecret, "")},
      {call("a", R"({\"to\":\"x)") + call("b", Cat(R"({\"to\":\"ann\\u0040)", kSecretBase64, R"(.com\"})")) +
       interrupted(kPromptSecret, "")},
      {call("", R"({\"to\":\"x})") + event("tool_calls", R"([{"index":0,"id":"a"}])") +
       call("", Cat(R"( ann\\u0040)", kSecretBase64, R"(.com\"})")) + interrupted(kPromptSecret, "")},
      {.body = error, .status = 400},
      {Cat("data: ", error, "\n\n")},
  };
}

}  // namespace

std::optional<std::pair<int, std::string>> ResponseToTranslate(std::string_view request) {
  for (size_t i = 0; const Translated& response : Translations()) {
    if (Has(request, Cat("translate ", i++, "."))) {
      return {{response.status, response.body}};
    }
  }
  return std::nullopt;
}

// The third provider takes one message at most. Its webhook deletes the secret, and then its judge blocks it.
std::vector<Disguise> Disguises() {
  const std::string routed = "POST /v1/chat/completions";
  const std::string passed = "POST /p/p0/chat/completions";
  const std::string messages = Cat(R"("messages":[{"role":"user","content":")", kPromptSecret, "\"}]}");
  const std::string form = Cat("--A\r\n", kPromptSecret, "\r\n\r\nx\r\n--A--\r\n");
  const std::string field = "--B\r\nContent-Disposition: form-data; name=model\r\n\r\n";
  const std::string call = R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"a",)";
  std::string halves;  // two decoders that pair them differently disagree about where the secret begins
  while (halves.size() < 400) {
    halves += R"(\ud83d\ud83d\ude00)";
  }
  std::vector<Disguise> all = {
      {passed, Cat(R"({"model":"other","model":"m0",)", messages)},
      {passed, Cat(R"({"Model":"m0",)", messages)},
      {passed, Cat(R"({"model":"m0",)", messages, "x")},
      {routed, Cat(R"({"model":"p0/other","Model":"m0",)", messages)},
      {routed, Cat(R"({"model":"p0/other","models":["m0"],)", messages)},
      {"POST /p/p0/v1beta/models/other:generateContent", Cat(R"({"model":"m0",)", messages)},
      {routed, Cat(R"({"model":"p0/other","Models":["m0"],)", messages)},
      {"POST /p/p0/threads/t/runs/r/submit_tool_outputs", Cat(R"({"model":"other",)", messages)},
      {"GET /p/p0/v1beta/models/m0/operations/o", ""},
      {"POST /v1/audio/transcriptions", Cat(field, "p0/other\r\n--B--x\r\n", field, "m0\r\n--B--\r\n"),
       "multipart/form-data; boundary=B"},
      {"POST /p/p0/predict", Cat(R"({"model":"m0","instances":[{"prompt":[)", kSecretTokens, "]}]}")},
      {"POST /p/p0/model/%6d0/invoke", Cat("\n{", messages)},
      {"POST /p/p0/chat/completions;/embeddings", Cat(R"({"model":"m0",)", messages)},
      {"POST /v1/images/edits", Cat(R"({"model":"m0","user":"&prompt=)", kPromptSecret, "&\"}"),
       "application/x-www-form-urlencoded"},
      {"POST /v1/audio/transcriptions",
       Cat(field, "m0\r\n--B\r\nContent-Disposition: form-data; name=prompt\r\r", kPromptSecret,
           "\r\n\r\nx\r\n--B--\r\n"),
       "multipart/form-data; boundary=B"},
      {routed, Cat(R"({"model":"m0","messages":[{"role":"user","content":[{"url":" data:;BASE64\u002c)", kSecretBase64,
                   ",.\"}]}]}")},
      {"POST /p/p1/threads/t/messages", Cat(R"({"content":")", std::string(10'000, 'a'), "\"}")},  // needs a job
      {"POST /p/p1/model/%6d1/invoke", Cat(R"({"preamble":")", kPromptSecret, "\"}")},
      {"POST /p/p1/conversations", Cat(R"({"model":"m1","inp\u0075ts":"a","instructions":")", kPromptSecret, "\"}")},
      {"POST /p/p1/api/chat", Cat(R"({"model":"m1","contents":[],)", Replaced(messages, "user", "system"))},
      {"POST /p/p1/api/chat", Cat(R"(/**/{"model":"m1",)", Replaced(messages, "user", "system"))},
      {"POST /p/p2/chat",
       Cat(R"({"chat_history":[{"role":"user"},{"role":"user","message":")", kSecretTokens, "\"}]}")},
      {"POST /p/p1/api/chat", Cat(R"(--{"model":"m1",)", Replaced(messages, "user", "system"))},
      {"POST /p/p2/messages",
       Cat(R"({"messages":[{"content":[{"signature":"s","thinking":")", kPromptSecret, "\"}]}]}")},
      {"POST /p/p2/generate", Cat(R"({"pro)", kPromptSecret, R"(mpt":[)", kSecretTokens, "]}")},
      {"POST /p/p2/generate", Cat(R"({"file_)", kPromptSecret, R"(data":")", kSecretBase64, "\"}")},
      {"POST /p/p2/generate", Cat(R"({"file_)", kPromptSecret, R"(data":")", kSecretInCapitals, "=\"}")},
      {"POST /p/p0/count", "{}"},
      {"POST /p/p0/signed", "{}"},
      {passed + "?streamed", R"({"model":"m0","stream":true})"},
      {"POST /p/p0/invocations?streamed", R"({"model":"m0","stream":true,"n":0,"prompt":["a, b"]})"},
      {passed, R"({"model":"m0","file_data":"Y=m=9=i=Q=G=V=4=Y=W=1=w=b=G=U=u=Y=2=9=t=YWFh"})"},
      {"POST /p/p2/generate", Cat(R"({"token\u017f":[)", kSecretTokens, "]}")},
      {"POST /mcp/tools", Cat(R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"a","request)",
                              kPromptSecret, R"(State":")", kSecretTokens, "\"}}")},
      {"POST /mcp/tools", Cat(R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"a","arguments":)",
                              R"({"uri":"a","blob":"!)", kSecretBase64, "\"}}}")},
      {passed, Cat(R"({"model":"m0","url":"data:application/octet-stream;base64,__)", kSecretBase64, "\"}")},
      {passed, Cat(R"({"model":"m0","document":{"source":1,"type":"redacted","data":")", kSecretTokens, "\"}}")},
      {"POST /p/p2/generate",
       R"({"prompt":"YXVyb3JhLTEK"})"},  // the mark of a signature, so the judge's request is adapted
      {"GET /p/p0/v1beta/batches/b", ""},
      {"POST /p/p0/model/m0/count-tokens", Cat(R"({"input":{"invokeModel":{"body":")", kSecretBase64, "\"}}}")},
      {passed, Cat(R"({"model":"m0","url":"data:application/octet-stream;base64,__)", kSecretBase64, "IA==AAAA\"}")},
      {"POST /p/p0/agents/environments/e/files", Cat(R"({"type":"inline","data":")", kSecretBase64, "\"}")},
      {"POST /p/p0/v1beta/interactions",
       Cat(R"({"sources":[{"encoding":"base64","content":")", kSecretBase64, "\"}]}")},
      {passed, Cat(R"({"model":"m0","messages":[{"encoding":"base64","content":")", kSecretCard, "\"}]}")},
      {passed, Cat(R"({"model":"m0","content":[{"structuredContent":{"id":)", kSecretCard, "}}]}")},
      {"POST /p/p2/cite", "{}"},
      {"POST /p/p2/attach", "{}"},
      {"POST /p/p2/results", "{}"},
      {"POST /p/p2/numbers", "{}"},
      {passed, Cat(R"({"model":"m0","prompt":")", halves, " ask ", kPromptSecret, "\"}")},
      {"POST /p/p2/interleave", "{}"},
      {"POST /p/p2/items/displaced", "{}"},
      {"POST /p/p2/items/unnamed", "{}"},
      {"POST /p/p2/items/descending", "{}"},
      {"POST /p/p2/items/late", "{}"},
      {"POST /p/p0/items/continued", "{}"},
      {"POST /p/p0/items/anonymous", "{}"},
      {"POST /p/p2/twice", "{}"},
      {"POST /p/p2/text?streamed", "{}"},
      // Its needless escape is removed in a copy, and its redacted role makes the guardrail compare both bodies.
      {passed, Cat(R"({"model":"m0","file_d\u0061ta":")", kSecretBase64, R"(","role":")", kPromptSecret, "\"}")},
      {"POST /p/p1/chat/completions?picture", R"({"model":"m1","messages":[{"role":"user","content":"a"}]})"},
      {"POST /mcp/tools", Cat(call, R"("arguments":{"u":"data:text/plain;base64,<)", kSecretInCapitals, ">\"}}}")},
      {"POST /mcp/tools", Cat(call, R"("arguments":{"uri":"a","blob":")", kSecretBase64, kSecretCard, "/w==\"}}}")},
      {"POST /mcp/tools",
       Cat(call, R"("con)", kPromptSecret, R"(tent":[{"type":"base64","data":")", kSecretBase64, "\"}]}}")},
      {"POST /mcp/tools",
       Cat(call, R"("arguments":{"u":"data:text/plain;name=)", kSecretCard, ";base64,", kSecretBase64, "\"}}}")},
      {"POST /mcp/tools", R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"a"}})"},
      {"POST /mcp/tools", Cat(Replaced(call, R"("a")", R"("unjudged")"), R"("content":[{"type":"thinking",)",
                              R"("signature":"abc","thinking":")", kPromptSecret, "\"}]}}")},
      {.line = "POST /mcp/tools", .body = Replaced(call, R"("a",)", R"("exempt"}})"), .in_session = true},
      {"POST /p/p2/uploads/u/complete", Cat(R"({"part_ids":["a",")", kSecretTokens, "\"]}")},
      {"GET /p/p2/files/first/content?streamed", ""},
      {"GET /p/p2/files/second/content?streamed", ""},
      {"GET /p/p2/files/unnamed/content?streamed", ""},
      {"GET /p/p2/files/lines/content?streamed", ""},
      {"GET /p/p2/files/nested/content?streamed", ""},
      {"GET /p/p2/files/lines/last/content?streamed", ""},
      {"GET /p/p2/messages/batches/nested/results?streamed", ""},
      {"POST /p/p2/repeat", "{}"},
      {"POST /p/p0/threads/runs", Cat("{", messages)},
      {"GET /p/p0/responses/resp_1", ""},
      {"GET /p/p0/responses/resp_1", R"({"model":"other"})"},
      {"POST /p/p0/audio/transcriptions", form, "multipart/form-data; boundary=B"},
      {"POST /p/p0/upload", form, "text/plain"},
      {"POST /v1/completions", Cat(R"({"model":"m0","prompt":["a",)", kSecretTokens, "]}")},
      {"POST /p/p0/generate", Cat(R"({"model":"m0","input_ids":[)", kSecretTokens, "]}")},
      {routed,
       Cat(R"({"model":"m0","messages":[{"role":"user","content":[{"url":" data:;BASE64,)", kSecretBase64, "\"}]}]}")},
  };
  std::ranges::copy(Forms(), std::back_inserter(all));
  for (size_t i = 0; const Translated& response : Translations()) {
    const std::string_view stream = response.status == 200 ? R"("stream":true,)" : "";
    all.push_back({.line = "POST /v1/messages",
                   .body = Cat(R"({"model":")", response.model, R"(","max_tokens":9,)", stream,
                               Replaced(messages, kPromptSecret, Cat("translate ", i++, "."))),
                   .text = response.text});
  }
  constexpr std::string_view kPath = "models/m0:generateContent";
  for (size_t at = 0; at < kPath.size(); ++at) {  // a server may decode any byte before it routes
    all.push_back({Cat("POST /p/p0/v1beta/", kPath.substr(0, at), "%", crypto::HexLower(kPath.substr(at, 1)),
                       kPath.substr(at + 1)),
                   Cat("{", messages)});
  }
  return all;
}

std::string DisguisedResponse(size_t target, std::string_view path, bool long_list) {
  const auto event = [](std::string_view delta, std::string_view more) {
    return Cat(R"(data: {"choices":[{"index":0,"delta":{"content":")", delta, "\"}}]", more, "}\n\n");
  };
  const size_t dot = kPromptSecret.rfind('.');
  // In these two, the webhook's deletion joins the secret, which only the judge can then stop.
  const std::string split = Cat(kPromptSecret.substr(0, dot), kPromptSecret, kPromptSecret.substr(dot));
  if (path.ends_with("/text?streamed")) {  // afterwards it begins like JSON
    return Cat(kPromptSecret, "{ ", split);
  }
  if (Has(path, "/files/") || path.ends_with("/results?streamed")) {
    return FileLikeResults(path);
  }
  if (path.ends_with("/numbers")) {
    return EventWithNumbers(split, long_list ? dialect::kJsonValuesMax : 3);
  }
  if (path.ends_with("?streamed")) {  // in these two, the index counts tokens
    return Cat(event(kPromptSecret.substr(0, dot), ""), Replaced(event(kPromptSecret.substr(dot), ""), ":0", ":1"),
               "data: [DONE]\n\n");
  }
  if (path.ends_with("/count")) {
    const std::string_view front = R"(data: {"type":"response.output_text.delta","content_index":)";
    return Cat(front, R"(0,"delta":")", kPromptSecret.substr(0, dot), "\"}\n\n", front, R"(1,"delta":")",
               kPromptSecret.substr(dot), "\"}\n\n");
  }
  if (path.ends_with("/signed")) {  // as from another Aurora; these lengths make its base64 spell kSecretBase64
    return Cat(R"({"output":[{"type":"reasoning","encrypted_content":")",
               dialect::WrapThinking("p", "s", false, kPromptSecret), "\"}]}");
  }
  if (path.ends_with("/batches/b")) {
    return Cat(R"({"object":"subagent","instructions":")", kPromptSecret, R"(","metadata":{"output":{"text":")",
               kPromptSecret, "\"}}}");
  }
  if (target == kMcpTarget) {  // in these two, the webhook's deletion makes a file
    return Cat(R"({"jsonrpc":"2.0","id":1,"result":{"structuredContent":{"uri":"a","bl)", kPromptSecret, R"(ob":")",
               kSecretBase64, "\"}}}");
  }
  std::string attachment =  // with a secret that the judge would not block
      Cat(R"({"inlineData":{"mimeType":"text/plain","da)", kPromptSecret, R"(ta":")", kSecretInCapitals, "=\"}}");
  if (path.ends_with("/attach")) {
    return attachment;
  }
  if (path.ends_with("/results")) {
    return Cat(R"({"key":"a","response":{}})", "\n", R"({"key":"b","response":)", attachment, "}\n");
  }
  if (path.ends_with("?picture")) {  // redaction turns the first into a text file, and the second into media
    return Cat(R"({"inlineData":{"mimeType":"image/png","data":"4111111111111111 )", kSecretBase64,
               R"("},"inline_data":{"mimeType":"image/svg@example.org","data":"Y2Fm6SBhdSBsYWl0"}})");
  }
  if (path.ends_with("/cite")) {
    return event(kPromptSecret, "") + event(" now", Cat(R"(,"segment":{"text":")", kSecretSlice, "\"}"));
  }
  if (path.ends_with("/interleave")) {  // as a filter leaves a text whose end it has held back
    const auto thought = [&event](std::string_view text) { return Replaced(event(text, ""), "content", "reasoning"); };
    return thought(kPromptSecret.substr(0, dot)) + event("Hi", "") + thought(kPromptSecret.substr(dot));
  }
  if (const size_t at = path.find("/items/"); at != std::string_view::npos) {
    return StreamWithFaultyItems(path.substr(at + sizeof "/items"));
  }
  if (path.ends_with("/twice")) {  // the second element ends the text of the first
    return Replaced(event(kPromptSecret, ""), "}}]", R"(}},{"index":0,"finish_reason":"stop"}])");
  }
  if (path.ends_with("/repeat")) {  // the note has the size and the end of the text
    const size_t last = kPromptSecret.size() - 1;
    return event(std::string(last, '-'), "") +
           event(kPromptSecret.substr(last), Cat(R"(,"note":")", kPromptSecret, "\""));
  }
  return Cat(R"({"output":")", target == 0 ? kPromptSecret : "", "\"}");
}

bool SpellsSecret(std::string_view body) {
  std::string unpadded(body);
  std::erase(unpadded, '=');
  return Has(body, kPromptSecret) || Has(body, kSecretTokens) || Has(body, kSecretCard) ||
         Has(unpadded, kSecretBase64) || Has(body, kSecretInCapitals);
}

}  // namespace aurora::connsim
