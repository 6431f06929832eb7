// Numbers of cards, bank accounts, phones and persons.
#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "dataplane/base/scan/scan.h"
#include "dataplane/guardrails/pii/pii.h"

namespace aurora::pii {
namespace {

// A character between the groups of a number. Web pages and models also write spaces and hyphens that do not break.
struct Separator {
  char plain = '\0';  // in ASCII
  size_t size = 1;    // 0: the text ends too early to tell
};

// `dashes`: an en dash is a hyphen. It also joins dates and pages, so only strict formats can allow it.
Separator SeparatorAt(const Sight& s, size_t at, bool dashes = true) {
  constexpr std::pair<std::string_view, char> kWide[] = {{"\u00A0", ' '}, {"\u2007", ' '}, {"\u2009", ' '},
                                                         {"\u202F", ' '}, {"\u2010", '-'}, {"\u2011", '-'},
                                                         {"\u2012", '-'}, {"\u2013", '-'}};
  if ((s.At(at) & 0x80) == 0) {
    return {s.At(at), s.Cut(at) ? 0U : 1U};
  }
  const std::string_view rest = s.text.substr(at);
  for (const auto& [wide, plain] : kWide) {
    if (rest.starts_with(wide)) {
      return dashes || wide != "\u2013" ? Separator{plain, wide.size()} : Separator{};
    }
    if (!s.last && wide.starts_with(rest)) {
      return {.size = 0};
    }
  }
  return {};
}

// Digits that stand in groups, as people write long numbers.
struct Groups {
  static constexpr size_t kDigitsMax = 19;

  std::array<char, kDigitsMax + 1> digits{};
  std::array<size_t, kDigitsMax + 1> ends{};   // where each group ends in the text
  std::array<uint8_t, kDigitsMax + 1> sums{};  // how many digits there are up to there
  size_t count = 0;
  size_t size = 0;    // digits
  bool more = false;  // the last group goes on beyond kDigitsMax
  bool open = false;  // the text ends before it is clear whether the number does

  size_t SizeOf(size_t group) const { return sums[group] - (group > 0 ? sums[group - 1] : 0u); }
};

// Reads groups from `at` on, with one of `between` between two of them, or ") " and the like.
Groups ReadGroups(const Sight& s, size_t at, std::string_view between, size_t between_max, bool dashes) {
  Groups out;
  while (true) {
    while (IsDigit(s.At(at)) && out.size < Groups::kDigitsMax) {
      out.digits[out.size++] = s.At(at++);
    }
    out.more = IsDigit(s.At(at));
    out.ends[out.count] = at;
    out.sums[out.count++] = static_cast<uint8_t>(out.size);
    if (out.more) {
      return out;
    }
    const size_t gap = at;
    Separator next = SeparatorAt(s, at, dashes);
    for (size_t count = 0; count < between_max && between.find(next.plain) != std::string_view::npos; ++count) {
      at += next.size;
      next = SeparatorAt(s, at, dashes);
    }
    // FindPii does not stop at a digit so far from the next one, so it must stop at that.
    const bool lone = out.size == 1 && at - gap >= scan::kDigitReach;
    if (next.size == 0 || (lone && s.Cut(at + 1))) {
      out.open = true;
      return out;
    }
    if (at == gap || (lone && !IsDigit(s.At(at + 1))) || !IsDigit(s.At(at)) || out.size == Groups::kDigitsMax) {
      return out;
    }
  }
}

// Whether a number that ends at `end` is only a part of something longer: "12a", "12.5", "12_000".
Match GoesOn(const Sight& s, size_t end) {
  if (s.Cut(end)) {
    return Match::kOpen;
  }
  const char next = s.At(end);
  if (next == 'x' && s.At(end - 2) != ' ') {  // the extension of a phone, but not "0x05"
    return s.Cut(end + 1) ? Match::kOpen : IsDigit(s.At(end + 1)) ? Match::kNo : Match::kYes;
  }
  if (IsAlnum(next)) {
    return Match::kYes;
  }
  if (next == '.' || next == '_') {
    return s.Cut(end + 1) ? Match::kOpen : IsDigit(s.At(end + 1)) ? Match::kYes : Match::kNo;
  }
  return Match::kNo;
}

// Whether the number before `begin` goes on there: "0.5". A comma separates numbers more often than decimals.
bool InNumber(const Sight& s) {
  return s.begin > 1 && s.text[s.begin - 1] == '.' && IsDigit(s.text[s.begin - 2]);
}

// Whether a hyphen ties the number to a word or number before it: "A-12".
bool AfterHyphen(const Sight& s) {
  return s.begin > 1 && s.text[s.begin - 1] == '-' && IsAlnum(s.text[s.begin - 2]);
}

// The longest run of groups from the front that `fits`, and that does not go on behind its end. `fits` gets the index
// of the last group of a run.
template <class Fits>
Span LongestRun(const Sight& s, const Groups& groups, Fits fits) {
  for (size_t i = groups.count - (groups.more ? 1 : 0); i-- > 0;) {
    if (!fits(i)) {
      continue;
    }
    const Match on = GoesOn(s, groups.ends[i]);
    if (on != Match::kYes) {
      return {on == Match::kOpen ? Match::kOpen : Match::kYes, groups.ends[i]};
    }
  }
  return {};
}

bool Luhn(const char* digits, size_t size) {
  int sum = 0;
  for (size_t i = 0; i < size; ++i) {
    int digit = digits[size - 1 - i] - '0';
    digit = i % 2 == 0 ? digit : digit * 2;
    sum += digit > 9 ? digit - 9 : digit;
  }
  return sum % 10 == 0;
}

struct Issuer {
  int first, last;  // of the first four digits
  uint32_t sizes;   // bit n: n digits
};
constexpr uint32_t Size(int size) {
  return 1u << size;
}
constexpr uint32_t Sizes(int first, int last) {
  return (2u << last) - (1u << first);
}

constexpr Issuer kIssuers[] = {
    {2200, 2204, Sizes(16, 19)},                   // Mir
    {2221, 2720, Size(16)},                        // Mastercard
    {3000, 3059, Sizes(14, 19)},                   // Diners Club
    {3095, 3095, Sizes(14, 19)},                   // Diners Club
    {3400, 3499, Size(15)},                        // American Express
    {3528, 3589, Sizes(16, 19)},                   // JCB
    {3600, 3699, Sizes(14, 19)},                   // Diners Club
    {3700, 3799, Size(15)},                        // American Express
    {3800, 3999, Sizes(14, 19)},                   // Diners Club
    {4000, 4999, Size(13) | Size(16) | Size(19)},  // Visa
    {5000, 5099, Sizes(12, 19)},                   // Maestro
    {5100, 5599, Size(16)},                        // Mastercard
    {5600, 5899, Sizes(12, 19)},                   // Maestro
    {6011, 6011, Sizes(16, 19)},                   // Discover
    {6200, 6299, Sizes(16, 19)},                   // UnionPay
    {6304, 6304, Sizes(12, 19)},                   // Maestro
    {6440, 6599, Sizes(16, 19)},                   // Discover
    {6759, 6763, Sizes(12, 19)},                   // Maestro
    {8100, 8171, Sizes(16, 19)},                   // UnionPay
    {9792, 9792, Size(16)},                        // Troy
};

bool IsCard(const char* digits, size_t size) {
  if (size < 12) {
    return false;
  }
  const int head = (digits[0] - '0') * 1000 + (digits[1] - '0') * 100 + (digits[2] - '0') * 10 + digits[3] - '0';
  return std::any_of(std::begin(kIssuers), std::end(kIssuers),
                     [&](const Issuer& issuer) {
                       return head >= issuer.first && head <= issuer.last && ((issuer.sizes >> size) & 1) != 0;
                     }) &&
         Luhn(digits, size);
}

// The size of an IBAN by its country, from the IBAN registry.
constexpr std::string_view kIbanSizes =
    "AD24AE23AL28AT20AZ28BA20BE16BG22BH22BI27BR29BY28CH21CR22CY28CZ24DE22DJ27DK18DO28EE20EG29ES24FI18FK18FO18FR27"
    "GB22GE22GI23GL18GR27GT28HN28HR21HU28IE22IL23IQ23IS26IT27JO30KW30KZ20LB28LC32LI21LT20LU20LV21LY25MC27MD24ME22"
    "MK19MN20MR27MT31MU30NI28NL18NO15OM23PK24PL28PS29PT25QA29RO24RS22RU33SA24SC31SD18SE24SI19SK24SM27SO23ST25SV28"
    "TL23TN24TR26UA29VA22VG24XK20YE30";

char Upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

size_t IbanSize(char a, char b) {
  for (size_t i = 0; i < kIbanSizes.size(); i += 4) {
    if (kIbanSizes[i] == Upper(a) && kIbanSizes[i + 1] == Upper(b)) {
      return static_cast<size_t>((kIbanSizes[i + 2] - '0') * 10 + kIbanSizes[i + 3] - '0');
    }
  }
  return 0;
}

// The remainder by 97 after the first four characters were moved to the end and letters became numbers.
bool Mod97(const char* iban, size_t size) {
  int rest = 0;
  for (size_t i = 0; i < size; ++i) {
    const char c = iban[(i + 4) % size];
    rest = IsDigit(c) ? (rest * 10 + c - '0') % 97 : (rest * 100 + c - 'A' + 10) % 97;
  }
  return rest == 1;
}

// A number of the North American plan, without the country: NXX-NXX-XXXX with N from 2 to 9, and no service code.
bool IsNorthAmerican(const char* d) {
  return d[0] >= '2' && d[3] >= '2' && !(d[1] == '1' && d[2] == '1') && !(d[4] == '1' && d[5] == '1');
}

// The forms of a phone number. Each function gets the digits that it is about, or all groups and the index of the last
// one that belongs to the number.

// "49 30 1234567", behind a "+" or "00".
bool IsInternational(const char* d, size_t size) {
  constexpr size_t kMin = 8;
  constexpr size_t kMax = 15;
  return d[0] == '1' ? size == 11 && IsNorthAmerican(d + 1) : d[0] != '0' && size >= kMin && size <= kMax;
}

// "030 1234567", but not the date and time "01.02.2026 10:30".
bool IsNationalWithZero(const Groups& g, size_t last) {
  constexpr size_t kMin = 9;
  constexpr size_t kMax = 12;
  const bool date = g.count >= 3 && g.SizeOf(0) == 2 && g.SizeOf(1) == 2 && g.SizeOf(2) == 4;
  return last > 0 && !date && g.SizeOf(0) > 1 && g.sums[last] >= kMin && g.sums[last] <= kMax;
}

// "212-555-0123" or "1-212-555-0123".
bool IsNorthAmericanInGroups(const Groups& g, size_t last) {
  const size_t area = g.digits[0] == '1' && g.SizeOf(0) == 1 ? 1 : 0;  // the group of the area code
  return last == area + 2 && g.sums[last] == area + 10 && g.SizeOf(area) == 3 && g.SizeOf(area + 1) == 3 &&
         IsNorthAmerican(g.digits.data() + area);
}

// "(11) 91234-5678" and "(21) 3123-4567", without the parenthesis in front.
bool IsBrazilian(const Groups& g, size_t last) {
  const char subscriber = g.digits[2];
  return last == 2 && g.SizeOf(0) == 2 && g.SizeOf(2) == 4 &&
         (g.SizeOf(1) == 5 ? subscriber == '9' : g.SizeOf(1) == 4 && subscriber >= '3' && subscriber <= '5');
}

// "8 (912) 345-67-89".
bool IsRussian(const Groups& g, size_t last) {
  const char area = g.digits[1];
  return last == 4 && g.SizeOf(0) == 1 && g.SizeOf(1) == 3 && g.SizeOf(2) == 3 && g.SizeOf(3) == 2 &&
         g.SizeOf(4) == 2 && g.digits[0] == '8' && (area == '3' || area == '4' || area == '8' || area == '9');
}

// `first`: the character that the number begins with in the text.
bool IsPhone(const Groups& g, size_t last, char first) {
  const char* d = g.digits.data();
  if (first == '+') {
    return IsInternational(d, g.sums[last]);
  }
  if (d[0] == '0' && d[1] == '0') {
    return last > 0 && IsInternational(d + 2, g.sums[last] - 2u);
  }
  if (d[0] == '0') {
    return IsNationalWithZero(g, last);
  }
  return IsNorthAmericanInGroups(g, last) || (first == '(' && IsBrazilian(g, last)) || IsRussian(g, last);
}

}  // namespace

Span MatchCard(const Sight& s) {
  if (!IsDigit(s.text[s.begin]) || InNumber(s)) {
    return {};
  }
  const Groups groups = ReadGroups(s, s.begin, " -", 1, true);
  const bool grouped = groups.SizeOf(0) == 4;
  if (groups.open && (grouped || groups.count == 1)) {
    return {Match::kOpen};
  }
  // "4111 1111 1111 1111 123" may end in the card's check value, which is not part of its number.
  return LongestRun(s, groups, [&](size_t last) {
    return (grouped || last == 0) && IsCard(groups.digits.data(), groups.sums[last]);
  });
}

Span MatchIban(const Sight& s) {
  constexpr size_t kHead = 4;  // country and check digits
  for (size_t i = 0; i < kHead; ++i) {
    if (s.Cut(s.begin + i)) {
      return {Match::kOpen};
    }
    const char c = s.At(s.begin + i);
    if (i < 2 ? !IsLetter(c) : !IsDigit(c)) {
      return {};
    }
  }
  const size_t size = IbanSize(s.text[s.begin], s.text[s.begin + 1]);
  std::array<char, 40> iban{};
  size_t count = 0;
  size_t at = s.begin;
  while (count < size) {
    const auto [c, bytes] = SeparatorAt(s, at);
    if (bytes == 0) {
      return {Match::kOpen};
    }
    if (IsAlnum(c)) {
      iban[count++] = Upper(c);
    } else if ((c != ' ' && c != '-') || !IsAlnum(s.text[at - 1])) {
      return {};
    }
    at += bytes;
  }
  if (size == 0 || !Mod97(iban.data(), size)) {
    return {};
  }
  return s.Cut(at) ? Span{Match::kOpen} : IsAlnum(s.At(at)) ? Span{} : Span{Match::kYes, at};
}

Span MatchSsn(const Sight& s) {
  constexpr std::string_view kForm = "ddd-dd-dddd";
  if (!IsDigit(s.text[s.begin]) || InNumber(s) || AfterHyphen(s)) {
    return {};
  }
  std::array<char, kForm.size()> plain{};
  size_t end = s.begin;
  for (size_t i = 0; i < kForm.size(); ++i) {
    const auto [c, bytes] = SeparatorAt(s, end);
    if (bytes == 0) {
      return {Match::kOpen};
    }
    plain[i] = c;
    end += bytes;
    if (kForm[i] == 'd' ? !IsDigit(c) : c != plain[3] || (c != '-' && c != ' ')) {
      return {};
    }
  }
  const std::string_view number(plain.data(), plain.size());
  if (number.starts_with("000") || number.starts_with("666") || number[0] == '9' || number.substr(4, 2) == "00" ||
      number.ends_with("0000")) {
    return {};
  }
  Match on = GoesOn(s, end);
  if (on == Match::kNo && s.At(end) == '-') {
    on = s.Cut(end + 1) ? Match::kOpen : IsAlnum(s.At(end + 1)) ? Match::kYes : Match::kNo;
  }
  return on == Match::kYes ? Span{} : Span{on == Match::kOpen ? Match::kOpen : Match::kYes, end};
}

// "+49 30 1234567", "0049 30 1234567", "(212) 555-0123", "212-555-0123", "030 1234567". Digits without a sign that
// shows a phone, such as 2125550123, are as often something else, and stay.
Span MatchPhone(const Sight& s) {
  const char first = s.text[s.begin];
  if (!(IsDigit(first) || first == '+' || first == '(') || InNumber(s) || AfterHyphen(s) ||
      (first != '+' && s.begin > 0 && s.text[s.begin - 1] == '+')) {
    return {};
  }
  size_t at = s.begin;
  at += s.At(at) == '+' ? 1u : 0u;
  at += s.At(at) == '(' ? 1u : 0u;
  if (s.Cut(at)) {
    return {Match::kOpen};
  }
  if (!IsDigit(s.At(at))) {
    return {};
  }
  const Groups groups = ReadGroups(s, at, " -./()", 3, !IsDigit(first));
  if (groups.open) {
    return {Match::kOpen};
  }
  if (first == '(' && s.At(groups.ends[0]) != ')') {
    return {};  // the parenthesis belongs to the sentence
  }
  return LongestRun(s, groups, [&](size_t last) { return IsPhone(groups, last, first); });
}

}  // namespace aurora::pii
