#include "dataplane/http/payload/echoes.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"

namespace aurora::llm {
namespace {

using WordSet = uint64_t;  // one bit for each word of the sentence
constexpr size_t kEchoWordsMax = 64;
constexpr std::string_view kLeftOut = "...";

// A long prompt holds most of these, so a sentence without the prompt's words would say nothing.
constexpr std::string_view kUsualWords =
    " a about access account after again against all allowed already an and another answer any api are argument"
    " array as assistant at audio authentication authorized available bad balance be because been before being"
    " between billing block blocked blocks body boolean both broke busy but by bytes cache call calls can cannot"
    " capacity characters chat check choice closed complete completion completions connect connection contact"
    " contain content context control could count credentials credit credits current currently data day default"
    " denied deployment deprecated details did disabled do does due during each effort empty enabled ended endpoint"
    " error event exceed exceeded exceeds exhausted exist expected expired extra failed field file filter filtered"
    " first followed for forbidden format found from function gateway given got greater had has have header high"
    " however id if image in incorrect input inputs instead insufficient integer internal invalid is it its json key"
    " large last later least length less limit limits list long low many max maximum may message messages min"
    " minimum minute missing model models more most must name no non not null number object of off on one only or"
    " organization out output overloaded parameter parameters parse per permission permitted plan please policy"
    " processing project prompt properties property provided provider quota range rate reached read reasoning"
    " received reduce refused region rejected request requested requests required requires reset resource response"
    " result resulted retry role s safety schema seconds sent server service set should size sorry stream string"
    " supplied support supported system temperature temporarily text than that the thinking this time timed timeout"
    " to token tokens too tool tools top try type unable unauthorized unavailable unexpected unknown unrecognized"
    " unsupported upstream url usage use used user valid validation value values version was when which while window"
    " with without you your ";

bool InWord(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c));
}

// The size of the escape at the front. A text that is quoted in JSON twice has several backslashes for one.
size_t EscapeSize(std::string_view text) {
  const size_t slashes = std::min(text.find_first_not_of('\\'), text.size());
  const char letter = slashes < text.size() ? text[slashes] : ' ';
  const size_t rest = letter == 'u' ? 5 : letter == 'x' ? 3 : InWord(letter) ? 1 : 0;
  return std::min(slashes + rest, text.size());
}

struct EchoWord {
  std::string_view gap;   // what stands before it
  std::string_view text;  // "": the end
};

EchoWord TakeWord(std::string_view& rest) {
  size_t begin = 0;
  while (begin < rest.size() && !InWord(rest[begin])) {
    begin += rest[begin] == '\\' ? EscapeSize(rest.substr(begin)) : 1;
  }
  size_t end = begin;
  while (end < rest.size() && InWord(rest[end])) {
    ++end;
  }
  const EchoWord word{rest.substr(0, begin), rest.substr(begin, end - begin)};
  rest.remove_prefix(end);
  return word;
}

std::string InLowerCase(std::string_view text) {
  return absl::AsciiStrToLower({text.data(), text.size()});
}

using Places = absl::flat_hash_map<std::string, WordSet>;

struct Echoes {
  WordSet words = 0;
  WordSet runs = 0;  // of three words or more
};

// Which words of the sentence `text` has. This is the shift-and search, with words for letters.
Echoes EchoesOf(std::string_view text, const Places& places) {
  Echoes found;
  WordSet one = 0;
  WordSet two = 0;
  while (!text.empty()) {
    const auto at = places.find(InLowerCase(TakeWord(text).text));
    const WordSet here = at == places.end() ? 0 : at->second;
    const WordSet three = (two << 1) & here;
    two = (one << 1) & here;
    one = here;
    found.words |= here;
    found.runs |= three | three >> 1 | three >> 2;
  }
  return found;
}

size_t DigitsIn(std::string_view word) {
  return static_cast<size_t>(std::count_if(word.begin(), word.end(), [](char c) { return c >= '0' && c <= '9'; }));
}

bool IsUsual(const EchoWord& word, const EchoWord& next) {
  const bool counts = DigitsIn(word.text) == word.text.size() && (next.text == "tokens" || next.text == "maximum");
  return counts || kUsualWords.find(" " + InLowerCase(word.text) + " ") != std::string_view::npos;
}

// A key, or a part of a word as in "sk-ab***yz" and "my passw...".
bool IsSuspect(const EchoWord& word, const EchoWord& next) {
  return word.text.size() > (DigitsIn(word.text) > 0 ? 8U : 30U) || word.gap.ends_with('*') ||
         word.gap.ends_with("..") || next.gap.starts_with('*') || next.gap.starts_with("..");
}

WordSet HiddenOf(const std::vector<EchoWord>& words, const Sent& sent) {
  Places places;
  WordSet usual = 0;
  WordSet suspect = 0;
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    const WordSet bit = WordSet{1} << i;
    places[InLowerCase(words[i].text)] |= bit;
    usual |= IsUsual(words[i], words[i + 1]) ? bit : 0;
    suspect |= IsSuspect(words[i], words[i + 1]) ? bit : 0;
  }
  const bool searched = !places.empty() && !sent.request.empty() && sent.request.size() <= kEchoSearchMax;
  const Echoes request = searched ? EchoesOf(sent.request, places) : Echoes{.words = ~WordSet{0}};
  const WordSet of_request = (request.runs | (request.words & ~usual)) & ~EchoesOf(sent.model, places).words;
  return of_request | suspect | (EchoesOf(sent.credential, places).words & ~usual);
}

void LeaveOut(std::string& out) {
  out += out.ends_with(kLeftOut) ? "" : kLeftOut;
}

void AppendGap(std::string_view gap, std::string& out) {
  while (!gap.empty()) {
    const std::string_view part = gap.substr(0, gap[0] == '\\' ? EscapeSize(gap) : 1);
    gap.remove_prefix(part.size());
    const auto first = static_cast<unsigned char>(part[0]);
    if (first > '~' || part.find_first_of("ux") != std::string_view::npos) {
      LeaveOut(out);
    } else if (first <= ' ' || InWord(part.back())) {
      out += out.empty() || out.back() == ' ' ? "" : " ";
    } else if (first != '\\') {
      out += part;
    }
  }
}

}  // namespace

std::string WithoutEchoes(std::string_view sentence, const Sent& sent) {
  std::vector<EchoWord> words;  // the last one is the end, or the first word beyond the limit
  do {
    words.push_back(TakeWord(sentence));
  } while (!words.back().text.empty() && words.size() <= kEchoWordsMax);
  const WordSet hidden = HiddenOf(words, sent);
  std::string out;
  bool hid = false;
  for (size_t i = 0; i < words.size(); ++i) {
    const bool hides = i + 1 < words.size() ? (hidden >> i & 1) != 0 : !words[i].text.empty();
    if (!hides || !hid) {
      AppendGap(words[i].gap, out);
    }
    if (hides) {
      LeaveOut(out);
    } else {
      out += words[i].text;
    }
    hid = hides;
  }
  absl::StripTrailingAsciiWhitespace(&out);
  return out;
}

}  // namespace aurora::llm
