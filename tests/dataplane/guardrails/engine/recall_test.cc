// What happens to a secret after its placeholder has reached the model.
#include "dataplane/guardrails/engine/recall.h"

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/restored/table.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

constexpr int64_t kToday = 1'800'000'000;

struct TableMemory final : restored::Memory {
  bool empty() const override { return table.size() == 0; }
  std::shared_ptr<const restored::Fingerprints> Find(uint64_t caller) const override { return table.Find(caller); }
  void Add(const restored::Fingerprints& fingerprints) override { table.Merge(fingerprints, now); }
  bool has_peers() const override { return true; }
  void Announce(restored::Fingerprints /*fingerprints*/, Done /*done*/) override { ++announced; }

  restored::Table table;
  int64_t now = kToday;
  int announced = 0;
};

// The requests of one caller, and their responses.
struct Developer {
  Recall Known() const { return {loop, caller, memory.Find(caller.id()), memory.now}; }

  std::string Pass(const Passage::Subject& subject, const std::string& content) {
    Passage passage(nullptr, *plan, subject, content);
    REQUIRE(passage.Run(work, report) == Passage::State::kDone);
    return std::string(passage.content());
  }
  std::string SendBody(const std::string& body) {
    report = {};
    return Pass({.recall = Known().known == nullptr ? nullptr : std::make_shared<Recall>(Known())}, body);
  }
  std::string Send(const std::string& text) { return SendBody(ChatWith({{"user", text}})); }
  std::string Placeholder() const { return report.originals.all().rbegin()->first; }

  std::string Receive(std::string_view text, size_t piece = 1, bool json = false) {
    StreamFilter filter(plan->output, {.json = json});
    std::string out;
    for (size_t at = 0; at < text.size(); at += piece) {
      REQUIRE(filter.Push(text.substr(at, piece), false, out, report));
    }
    REQUIRE(filter.Push("", true, out, report));
    return out;
  }
  // The model quotes the value that this text has. Returns its placeholder.
  std::string Quote(const std::string& text) {
    Send(text);
    Receive(Placeholder());
    Memorizer(Known()).Remember(report.originals.TakeNewlyRestored());
    return Placeholder();
  }
  bool HasFinding(std::string_view rule) const {
    return std::ranges::count(report.findings.entries(), rule, &Findings::Entry::rule) > 0;
  }
  void Use(const detect::Settings& settings) {
    plan = Compiler().Compile({std::make_shared<Guardrail>(Sensitive(settings))}, false);
  }

  TableMemory memory;
  LoopMemory loop{&memory, nullptr};
  restored::Caller caller{"cluster", "key", "/ann"};
  std::shared_ptr<const Plan> plan =
      Compiler(std::string(CleanTexts::kSecretBytes, 's')).Compile({std::make_shared<Guardrail>(Sensitive())}, false);
  Workspace work;
  Report report;
};

TEST_CASE("a restored secret keeps its placeholder in a request that lacks its assignment") {
  for (const std::string value : {"Xk9mQ2vLp7", R"(Xk9\mQ2/vLp7)", "Xk9ämQ2vLp7"}) {
    Developer ann;
    const std::string summary = std::string(300, ' ') + "It is `TEXT`.";
    ann.Quote("DB_PASSWORD=Other8Zq41w");
    CHECK(Has(ann.Send(WithText(summary, value)), "vLp7"));

    const std::string placeholder = ann.Quote("DB_PASSWORD=" + value);
    CHECK(ann.Send(WithText(summary, value)) == ChatWith({{"user", WithText(summary, placeholder)}}));
    CHECK(ann.HasFinding("restored_value"));
    CHECK(ann.Receive(placeholder) == value);

    const std::string file = R"({"input":[{"type":"input_file","file_data":"data:text/plain;base64,TEXT"}]})";
    CHECK(ann.SendBody(WithText(file, ToBase64("-p" + value))) == WithText(file, ToBase64("-p" + placeholder)));
    CHECK_FALSE(
        Has(ann.SendBody(ChatWith({{"user", value}, {"assistant", "OK"}, {"user", "DB_PASSWORD=" + value}})), "vLp7"));
  }
}

TEST_CASE("ordinary words, and values that are detected anywhere, get no fingerprint") {
  Developer ann;
  ann.Use({.entities = {}, .allow = {}, .patterns = {{"key", "<(?P<value>[^<>]+)>"}}});
  for (const std::string text : {"<postgres>", "<12345678>", "<a1B2>", "ann@acme.io"}) {
    ann.Quote(text);
  }
  CHECK(ann.memory.empty());
}

TEST_CASE("a fingerprint has no effect once the settings no longer cover its value") {
  Developer ann;
  ann.Quote("DB_PASSWORD=Xk9mQ2vLp7");
  ann.Use({.entities = {}, .allow = {"Xk9mQ2vLp7"}, .patterns = {}});
  CHECK(Has(ann.Send("Xk9mQ2vLp7"), "Xk9"));
  ann.Use({.entities = {"email"}, .allow = {}, .patterns = {}});
  CHECK(Has(ann.Send("Xk9mQ2vLp7"), "Xk9"));
}

TEST_CASE("a fingerprint expires unless it is used") {
  Developer ann;
  ann.Quote("DB_PASSWORD=Xk9mQ2vLp7");
  for (int i = 0; i < 3; ++i) {
    ann.memory.table.Expire(ann.memory.now += restored::kExpireAfterS - 1);
    CHECK_FALSE(Has(ann.Send("Xk9mQ2vLp7"), "Xk9"));
  }
  ann.memory.table.Expire(ann.memory.now + restored::kExpireAfterS);
  CHECK(ann.memory.empty());
}

TEST_CASE("a response waits for other nodes only for a new secret, and not again after a timeout") {
  Developer ann;
  ann.Quote("DB_PASSWORD=Xk9mQ2vLp7");
  Memorizer memorizer(ann.Known());
  CHECK_FALSE(memorizer.Remember({{"Xk9mQ2vLp7", "secret"}}).has_value());
  CHECK(memorizer.Remember({{"Second8Zq41w", "secret"}}).has_value());

  memorizer.OnReply(0);
  CHECK_FALSE(memorizer.Remember({{"Third8Zq41w", "secret"}}).has_value());
  CHECK(ann.memory.announced == 1);
}

TEST_CASE("many fingerprints displace neither a caller's secrets nor those of another key") {
  const restored::Caller ann("cluster", "key", "/ann");
  const restored::Fingerprint password = ann.FingerprintOf("Xk9mQ2vLp7", "secret", kToday - 100);
  restored::Fingerprints flood;
  for (uint64_t i = 0; i < restored::kTotalMax; ++i) {
    flood.push_back({i / 100, password.api_key + 1, i, 0, 10, "secret", kToday});
  }
  for (int i = 0; i < 300; ++i) {
    flood.push_back(ann.FingerprintOf("number " + std::to_string(i), "phone", kToday));
  }

  restored::Table table;
  table.Merge({password}, kToday);
  table.Merge(flood, kToday);
  CHECK(table.size() <= restored::kTotalMax);
  CHECK(table.Find(ann.id())->size() == restored::kPerCallerMax);
  CHECK(table.Find(ann.id())->front() == password);

  // A copy is complete, and pulling it back changes nothing, so the exchange between two nodes ends.
  restored::Table copy;
  const uint64_t seq = table.seq();
  for (restored::Table::Page page{.callers = {}, .more = true}; page.more;) {
    page = table.ChangesAfter(page.seq, 2048);
    for (const auto& own : page.callers) {
      copy.Merge(*own, kToday);
      table.Merge(*copy.Find(own->front().caller), kToday);
    }
  }
  CHECK(copy.size() == table.size());
  CHECK(table.seq() == seq);
}

TEST_CASE("a search for fingerprints gives up instead of taking more than linear time") {
  const restored::Caller ann("cluster", "key", "/ann");
  const restored::Fingerprints known = {ann.FingerprintOf(std::string(500, 'a') + "1", "secret", kToday)};
  std::vector<restored::Search::Hit> hits;
  CHECK(restored::Search(ann, known).Find(std::string(1000, 'a'), hits));
  CHECK_FALSE(restored::Search(ann, known).Find(std::string(10'000, 'a'), hits));
}

TEST_CASE("unambiguous variants of a placeholder are restored, however the stream is cut") {
  Developer ann;
  ann.Send("DB_PASSWORD=Xk9mQ2vLp7");
  const std::string hash = ann.Placeholder().substr(8, 12);
  const std::vector<std::pair<std::string, std::string>> cases = {{"A=SECRET_TEXT", "A=TEXT"},
                                                                  {"-pSECRET_TEXT x", "-pTEXT x"},
                                                                  {"a secret_TEXT.", "a TEXT."},
                                                                  {"[secret-TEXT]", "TEXT"},
                                                                  {"[SECRET TEXT]", "TEXT"},
                                                                  {R"(\[SECRET\_TEXT\])", "TEXT"},
                                                                  {"u:%5BSECRET_TEXT%5D@h", "u:TEXT@h"},
                                                                  {"[SECRET_TEXT, 1]", "[TEXT, 1]"},
                                                                  {"[[SECRET_TEXT]]", "[TEXT]"},
                                                                  {"a\nSECRET_TEXT\n", "a\nTEXT\n"},
                                                                  {R"(C:\[SECRET_TEXT]\a)", R"(C:\TEXT\a)"}};
  for (const auto& [written, meant] : cases) {
    const std::string expected = WithText(meant, "Xk9mQ2vLp7");
    for (const size_t piece : {1U, 5U, 100U}) {
      CHECK(ann.Receive(WithText(written, hash), piece) == expected);
      CHECK(ann.Receive(JsonString(WithText(written, absl::AsciiStrToLower(hash))), piece, true) ==
            JsonString(expected));
    }
  }
  CHECK(ann.Receive("SECRET_KEY [INFO] [SECRET] secret") == "SECRET_KEY [INFO] [SECRET] secret");
  CHECK_FALSE(ann.HasFinding("unrestored_placeholder"));

  for (const std::string& text :
       std::vector<std::string>{"${SECRET_" + hash + "}", "MY_SECRET_" + hash, "[SECRET_" + hash.substr(1) + "]",
                                "[EMAIL_" + hash + "]", "SECRET_0123456789AB"}) {
    ann.report.findings = {};
    CHECK(ann.Receive(text) == text);
    CHECK(ann.HasFinding("unrestored_placeholder"));
  }
}

TEST_CASE("a table with too many values does not keep later ones from being restored") {
  std::string table;
  for (size_t i = 0; i < Originals::kValuesMax + 10; ++i) {
    table += "u" + std::to_string(i) + "@acme.io\n";
  }
  Developer ann;
  const std::string sent =
      ann.SendBody(ChatWith({{"user", table + "DB_PASSWORD=Xk9mQ2vLp7"}, {"user", "bob@acme.io"}}));
  CHECK(ann.Receive(sent.substr(sent.rfind("[SECRET_"), 21)) == "Xk9mQ2vLp7");
  CHECK(ann.Receive(sent.substr(sent.rfind("[EMAIL_"), 20)) == "bob@acme.io");
}

TEST_CASE("citations point at the same words after restoring") {
  // The value has 11 code points in 12 bytes, and its placeholder has 21. The citation covers "cited".
  const auto filled = [](std::string form, const std::string& value, int start) {
    form.replace(form.find("FROM"), 4, std::to_string(start));
    form.replace(form.find("TO"), 2, std::to_string(start + 5));
    return WithText(form, "é " + value + " cited");
  };
  for (const std::string& form : std::vector<std::string>{
           R"({"choices":[{"message":{"content":"TEXT","annotations":)"
           R"([{"url_citation":{"start_index":FROM,"end_index":TO}}]}}]})",
           R"({"output":[{"content":[{"annotations":[{"start_index":FROM,"end_index":TO}],"text":"TEXT"},)"
           R"({"text":"other","annotations":[{"start_index":30,"end_index":40}]}]}]})",
           R"({"candidates":[{"content":{"parts":[{"text":"a"},{"text":"TEXT"}]},"groundingMetadata":)"
           R"({"groundingSupports":[{"segment":{"partIndex":1,"startIndex":FROM,"endIndex":TO}}]}}]})",
           R"({"message":{"content":[{"type":"text","text":"TEXT"}],"citations":[{"start":FROM,"end":TO}]}})",
           Event("", R"({"choices":[{"index":0,"delta":{"content":"TEXT"}}]})") +
               Event("", R"({"choices":[{"index":0,"delta":{"annotations":)"
                         R"([{"url_citation":{"start_index":FROM,"end_index":TO}}]}}]})"),
           Event("", R"({"type":"response.output_text.delta","output_index":0,"content_index":0,"delta":"TEXT"})") +
               Event("", R"({"type":"response.output_text.annotation.added",)"
                         R"("annotation":{"start_index":FROM,"end_index":TO}})")}) {
    Developer ann;
    ann.Send("DB_PASSWORD=Xk9ämQ2vLp7");
    const bool bytes = Has(form, "candidates");
    const Passage::Subject response{.output = true, .form = form.starts_with('{') ? Form::kBody : Form::kStream};
    CHECK(ann.Pass(response, filled(form, ann.Placeholder(), bytes ? 25 : 24)) ==
          filled(form, "Xk9ämQ2vLp7", bytes ? 16 : 14));
  }
}

}  // namespace
}  // namespace aurora::guard
