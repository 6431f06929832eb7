// Personal data by kind: tables of texts, with the finds in double angle brackets
// (tests/dataplane/guardrails/pii/tables).
#include "dataplane/guardrails/pii/pii.h"

#include <algorithm>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include "dataplane/guardrails/engine/redactor.h"
#include "tests/dataplane/guardrails/cpu_time.h"
#include "tests/support/test.h"

namespace aurora::pii {
namespace {

// The text with each find as "<<find>>".
std::string Marked(std::string_view text, uint8_t entities) {
  std::string out;
  size_t at = 0;
  for (Pii pii = FindPii(text, 0, entities, true); pii.match == Match::kYes; pii = FindPii(text, at, entities, true)) {
    out.append(text, at, pii.begin - at);
    out += "<<" + std::string(text.substr(pii.begin, pii.end - pii.begin)) + ">>";
    at = pii.end;
  }
  return out + std::string(text.substr(at));
}

std::string Without(std::string text, std::string_view part) {
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at)) {
    text.erase(at, part.size());
  }
  return text;
}

// The redacted text, if it arrives in two parts and the first one has `cut` bytes; 0: if it arrives byte by byte.
std::string Redacted(const guard::Guardrail& guardrail, std::string_view text, size_t cut, bool json = false) {
  const guard::Redactor redactor(guardrail);
  guard::Flow flow;
  flow.json = json;
  std::string out;
  if (cut == 0) {
    for (const char c : text) {
      redactor.Push(flow, {&c, 1}, false, out);
    }
  } else {
    redactor.Push(flow, text.substr(0, cut), false, out);
    redactor.Push(flow, text.substr(std::min(cut, text.size())), false, out);
  }
  redactor.Push(flow, "", true, out);
  return out;
}

std::vector<std::string> Table(std::string_view name) {
  std::ifstream file(AURORA_PII_DIR "/" + std::string(name) + ".txt");
  std::vector<std::string> lines;
  for (std::string line; std::getline(file, line);) {
    if (!line.empty() && line[0] != '#') {
      lines.push_back(line);
    }
  }
  return lines;
}

}  // namespace

TEST_CASE("no punctuation around personal data hides it") {
  for (const std::string value : {"ann@example.org", "123-45-6789", "4111 1111 1111 1111", "4111111111111111",
                                  "+1 415 555 2671", "203.0.113.77", "2001:db8::7:1", "DE89370400440532013000"}) {
    for (const char c : std::string_view(R"(!"#$%&'()*+,-./;=?[\]^_`{|}~)")) {
      for (const std::string& mark : {std::string(1, c), std::string(2, c)}) {
        const std::string text = std::string("is ").append(mark).append(value).append(mark).append(" now");
        CAPTURE(text);
        CHECK(std::ranges::any_of(
            kEntities, [&](Entity entity) { return Marked(text, entity).find(value + ">>") != std::string::npos; }));
      }
    }
  }
  CHECK(Marked("123-45-6789_w2.pdf 4111111111111111_000", kAllEntities) ==
        "<<123-45-6789>>_w2.pdf 4111111111111111_000");
}

TEST_CASE("personal data is found in logs and in pasted text, wherever they are cut") {
  guard::Guardrail guardrail;
  guardrail.entities = kAllEntities;
  for (const std::string line : {"<<203.0.113.7>>:https",
                                 "root@<<203.0.113.7>>:backup/",
                                 "<<203.0.113.7>>...connected",
                                 "[IPv6:<<2001:db8:1::17>>]",
                                 "source:<<2001:db8:1::17>>:ssh",
                                 "10:<<05>> <<4111 1111 1111 1111>>",
                                 "<<+49 30 1234567>> <<4111 1111 1111 1111>>",
                                 "<<02134>> <<415-555-2671>>",
                                 "<<4111\u00A01111\u00A01111\u00A01111>>",
                                 "<<DE89\u00A03704\u00A00044\u00A00532\u00A00130\u00A000>>",
                                 "<<+1\u202F415\u2011555\u20112671>>",
                                 "<<(415)\u202F555\u20112671>>",
                                 "<<123\u201145\u20116789>>",
                                 "\x1B[32m<<203.0.113.7>>\x1B[0m<<123-45-6789>>",
                                 "'a\\n<<123-45-6789>>'",
                                 "item4111111111111111",
                                 "<<089 21800-0>>x12",
                                 "<<030 12 3456 78>>",
                                 "<<(415) 555\u20132671>>",
                                 "<<123\u201345\u20136789>>",
                                 "01 02 03 04 0x05",
                                 "<<4111111111111111>> 12/27",
                                 "01/2019 \u2013 03/2022",
                                 "<<+7\u202F(912)\u202F345\u201167\u201189>>",
                                 "<<415-555-2671>>x12",
                                 "<<203.0.113.7>>-<<203.0.113.9>>",
                                 "\x1B[K<<203.0.113.7>>"}) {
    const std::string text = Without(Without(line, "<<"), ">>");
    CHECK(Marked(text, kAllEntities) == line);
    for (size_t cut = 0; cut < text.size(); ++cut) {
      CHECK(Redacted(guardrail, text, cut) == Redacted(guardrail, text, text.size()));
    }
  }
}

TEST_CASE("no digit of a value is left, whatever stands beside it") {
  const std::vector<std::string> forms = {"4### #### #### ####", "4###############",   "37## ###### #####",
                                          "4###-####-####-####", "415-555-####",       "(415) 555-####",
                                          "+1 415 555 ####",     "+49 30 #######",     "06 ## ## ## ##",
                                          "030 #######",         "1##-##-####",        "1## ## ####",
                                          "203.0.11#.1#",        "##.ann@example.org", "DE## #### #### #### #### ##"};
  const std::vector<std::string> others = {"##/##", "1#:0#", "#####", "2026-0#-1#", "##.##", "#", "0###"};
  std::mt19937 random(3);  // NOLINT: the same texts each time
  const auto draw = [&random](std::string form) {
    std::ranges::for_each(form, [&random](char& c) { c = c == '#' ? static_cast<char>('0' + random() % 10) : c; });
    return form;
  };
  guard::Guardrail guardrail;
  guardrail.entities = kAllEntities;
  for (int round = 0; round < 10'000; ++round) {
    std::string text;
    std::string secret;  // the values, each in its place
    for (int part = 0; part < 3; ++part) {
      const bool is_value = random() % 3 > 0;
      const std::string& form = is_value ? forms[random() % forms.size()] : others[random() % others.size()];
      std::string value = draw(form);
      while (is_value && Marked(value, kAllEntities) != "<<" + value + ">>") {
        value = draw(form);
      }
      text += value + (random() % 4 == 0 ? "\u00A0" : " ");
      secret += is_value ? value : "";
      secret.resize(text.size(), ' ');
    }
    for (Pii pii; (pii = FindPii(text, pii.end, kAllEntities, true)).match == Match::kYes;) {
      secret.replace(pii.begin, pii.end - pii.begin, pii.end - pii.begin, ' ');
    }
    INFO(Marked(text, kAllEntities));
    REQUIRE(std::ranges::none_of(secret, IsAlnum));
    REQUIRE(Redacted(guardrail, text, random() % text.size()) == Redacted(guardrail, text, text.size()));
  }
}

TEST_CASE("each kind of personal data is found by the rules of its format, and nothing else is") {
  for (const Entity entity : kEntities) {
    size_t with = 0;
    size_t without = 0;
    for (const std::string& line : Table(NameOf(entity))) {
      const std::string text = Without(Without(line, "<<"), ">>");
      INFO(NameOf(entity));
      CHECK(Marked(text, entity) == line);
      ++(text == line ? without : with);
    }
    INFO(NameOf(entity));
    CHECK(with >= 200);
    CHECK(without >= 200);
  }
}

TEST_CASE("looking only near numbers and @ finds exactly what trying every word finds") {
  constexpr std::string_view kBytes = "0123456789 -.:/()+@_afAZmn\\\n\xc3";
  std::vector<std::string> lines = {std::string(60, 'a'), std::string(300, ' '), "+(", "a:b:c:d:e:f:a:", "::"};
  for (const Entity entity : kEntities) {
    for (const std::string& line : Table(NameOf(entity))) {
      lines.push_back(Without(Without(line, "<<"), ">>"));
    }
  }
  std::mt19937 random(7);  // NOLINT: the same texts each time
  size_t finds = 0;
  for (int round = 0; round < 6000; ++round) {
    std::string text;
    for (size_t left = 1 + random() % 24; left > 0; --left) {
      text += lines[random() % (random() % 8 == 0 ? 5 : lines.size())] + (random() % 2 == 0 ? " " : "");
      text[random() % text.size()] = kBytes[random() % kBytes.size()];
      if (const size_t space = text.rfind(' ', random() % text.size()); space != std::string::npos) {
        text.replace(space, 1, "\u202F");
      }
    }
    const auto entities = static_cast<uint8_t>(random() % 2 == 0 ? random() % 64 : 1U << (random() % 6));
    const bool last = random() % 2 == 0;
    for (size_t at = random() % 3; at < text.size(); ++finds) {
      const Pii plain = FindPiiPlainly(text, at, entities, last);
      const Pii quick = FindPii(text, at, entities, last);
      if (quick.match != plain.match || quick.begin != plain.begin || quick.end != plain.end ||
          quick.entity != plain.entity) {
        FAIL(text << " from " << at << " with " << int{entities});
      }
      at = plain.match == Match::kYes ? plain.end : text.size();
    }
  }
  CHECK(finds > 12'000);
}

TEST_CASE("a find does not depend on where the text was cut") {
  guard::Guardrail guardrail;
  guardrail.type = guard::Type::kPiiRedact;
  guardrail.replacement = "#";
  for (const Entity entity : kEntities) {
    for (const uint8_t entities : {static_cast<uint8_t>(entity), kAllEntities}) {
      guardrail.entities = entities;
      for (const std::string& line : Table(NameOf(entity))) {
        const std::string text = Without(Without(line, "<<"), ">>");
        const std::string whole = Redacted(guardrail, text, text.size());
        for (size_t cut = 0; cut < text.size(); ++cut) {
          if (const std::string parts = Redacted(guardrail, text, cut); parts != whole) {
            INFO(text << " cut at " << cut);
            REQUIRE(parts == whole);
          }
        }
      }
    }
  }
}

TEST_CASE("a number in the arguments of a tool becomes a string, so that they stay JSON") {
  guard::Guardrail guardrail;
  CHECK(Redacted(guardrail, R"({"card":4111111111111111,"note":"4111111111111111, a@b.org"})", 0, true) ==
        R"({"card":"[CREDIT_CARD]","note":"[CREDIT_CARD], [EMAIL]"})");
  guardrail.replacement = "\"x\"";
  CHECK(Redacted(guardrail, R"(["a\"b",4111111111111111])", 5, true) == R"(["a\"b","\"x\""])");
}

TEST_CASE("text without personal data is kept back for one word at most") {
  const guard::Guardrail guardrail;
  const guard::Redactor redactor(guardrail);
  guard::Flow flow;
  std::string out;
  redactor.Push(flow, "The quick brown fo", false, out);
  CHECK(out == "The quick brown ");
  redactor.Push(flow, "x jumps. ", false, out);
  CHECK(out == "The quick brown fox jumps. ");
}

// Quadratic work would be 30 times slower.
TEST_CASE("one long text takes about as long as thirty that are a thirtieth of it, whatever it repeats") {
  constexpr size_t kTimes = 30;
  const guard::Guardrail guardrail;
  for (const std::string_view unit :
       {"ACGT",  "a1",      "a.",       "a@",       "a@b.", "a-",     "_",  "é",         "1",
        "1 ",    "1.",      "1-",       "(1) ",     "+1",   "0",      "f:", "::",        "4111 ",
        "DE89 ", "123-45-", "a@b.org ", "a@b.org:", "\"",   "\"\\\\", "[",  "[\"\\ud83d"}) {
    for (const std::string_view end : {"", "@"}) {
      std::string small;
      std::string large;
      while (small.size() < 1000) {
        small += unit;
      }
      for (size_t i = 0; i < kTimes; ++i) {
        large += small;
      }
      small += end;
      large += end;
      const auto redact = [&guardrail](const std::string& text, size_t times) {
        for (size_t i = 0; i < times; ++i) {
          guard::Flow flow;
          std::string out;
          guard::Redactor(guardrail).Push(flow, text, true, out);
        }
      };
      INFO(unit << " and " << end);
      CHECK(guard::CpuTimeOf([&] { redact(large, 1); }) < 8 * guard::CpuTimeOf([&] { redact(small, kTimes); }) + 100);
    }
  }
}

TEST_CASE("the originals are taken out of a text, the longest first, in a time that hardly depends on their number") {
  guard::Originals few;
  for (const std::string_view value : {"a@b.co", "a@b.co.uk", "a@b.com", "ba@b.co"}) {
    few.Replace(kEmail, value);
  }
  CHECK(few.TakenOutOf("a@b.co.uk a@b.co.us ba@b.co a@b.c") == "[EMAIL_2] [EMAIL_1].us [EMAIL_4] a@b.c");
  guard::Originals many;
  for (int i = 0; i < 20'000; ++i) {
    many.Replace(kEmail, "a" + std::to_string(i) + "@b.co");
  }
  const std::string text(10'000, 'a');
  CHECK(guard::CpuTimeOf([&] { many.TakenOutOf(text); }) < 100 * guard::CpuTimeOf([&] { few.TakenOutOf(text); }));
}

TEST_CASE("what only looks like personal data in source code stays, wherever the text is cut") {
  const guard::Guardrail guardrail;
  for (const std::string_view code : {"127.0.0.1",
                                      "http://127.0.0.53:8080/x",
                                      "listen 0.0.0.0:80",
                                      "255.255.255.0",
                                      "255.255.255.255",
                                      "10.0.0.0/8",
                                      "192.168.0.0/16",
                                      "169.254.169.254",
                                      "224.0.0.251",
                                      "[::1]:80",
                                      "0:0:0:0:0:0:0:1",
                                      "::ffff:127.0.0.1",
                                      "a[::2] + a[1::2]",
                                      "f32::E",
                                      "git@example.com:org/app.git",
                                      "ssh://git@example.com/org/app.git",
                                      "org-12@example.com:org/app.git",
                                      "scp a deploy@example.com:/srv",
                                      "me@example.com:~/a",
                                      "logo@2x.png",
                                      "img/icon@1.5x.WEBP",
                                      "getty@tty1.service",
                                      "y = x@self.weight",
                                      "q@k.transpose(1, 2)",
                                      "aa:bb:cc:dd:ee:ff:00:11:22:33:44:55:66:77:88:99",
                                      "lodash@4.17.21-rc.final",
                                      "vue@3.4.1.min.js"}) {
    for (size_t cut = 0; cut <= code.size(); ++cut) {
      CHECK(Redacted(guardrail, code, cut) == code);
    }
  }
  for (const std::string line : {"<<128.0.0.1>>",
                                 "<<10.0.0.1>>",
                                 "<<192.168.1.20>>",
                                 "<<2a02::1>>",
                                 "<<ann@163.com>>",
                                 "<<digit@example.com>>",
                                 "<<ann@example.com>>:secret",
                                 "<<ann@example.com>>: a/b",
                                 "<<ann@example.com>>:pass/word",
                                 "<<ann@example.com>>:pass.git",
                                 "<<ann@example.com>>.pdf",
                                 "<<ann@example.zip>>",
                                 "<<ann@self.com>>",
                                 "WHERE email = '<<kim@example.org>>'",
                                 "{'a': '<<o'neil@example.org>>'}",
                                 "**<<kim@example.org>>**",
                                 "-<<kim@example.org>>",
                                 "#<<kim@example.org>>",
                                 "see...<<kim@example.org>>",
                                 "~~<<kim@example.org>>~~",
                                 "<<ann@example.info>>(work)",
                                 "client_ip:<<203.0.113.7>>",
                                 "ip:<<2001:db8::7>>"}) {
    const std::string text = Without(Without(line, "<<"), ">>");
    CHECK(Marked(text, kAllEntities) == line);
    CHECK(Redacted(guardrail, text, 0) == Redacted(guardrail, text, text.size()));
  }
}

}  // namespace aurora::pii
