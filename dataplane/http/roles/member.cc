#include "dataplane/http/roles/member.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <utility>

#include "dataplane/http/roles/table.h"
#include "shared/base/check.h"
#include "shared/base/short_text.h"
#include "shared/http/message.h"

namespace aurora::roles {
namespace {

[[gnu::always_inline]] inline bool Matches(std::string_view pattern, std::string_view text) {
  const size_t fixed = pattern.size() - 1;
  if (pattern.front() == '*') {
    return text.size() >= fixed && EqualShort({text.end() - fixed, fixed}, {pattern.begin() + 1, fixed});
  }
  return pattern.back() == '*' ? text.starts_with(pattern.substr(0, fixed)) : EqualShort(text, pattern);
}

[[gnu::always_inline]] inline bool MatchesAny(const Patterns& patterns, std::string_view text) {
  for (size_t i = 0; i < patterns.size() && !patterns[i].empty(); ++i) {
    if (Matches(patterns[i], text)) {
      return true;
    }
  }
  return patterns[0].empty();
}

bool Holds(const Condition& condition, const Parent& of, dialect::Json value) {
  return (condition.value & KindBit(value.kind())) != 0 &&
         (condition.role.empty() || EqualShort(condition.role, of.role)) &&
         (condition.when == nullptr || condition.when(of, value)) && MatchesAny(condition.in, of.name.text()) &&
         MatchesAny(condition.type, of.type);
}

bool AlwaysHolds(const Condition& condition) {
  return condition.value == kAnyKind && condition.role.empty() && condition.when == nullptr &&
         condition.in[0].empty() && condition.type[0].empty();
}

template <class Visit>
void ForEachName(const Visit& visit) {
  ForEachSpelling([&visit](std::string_view name, const Row& row) {
    if (row.roles != 0) {
      visit(name, row);
    }
  });
}

// The first and the last bytes of a name. Together with its size they identify a name of up to kBytesMax bytes.
struct Ends {
  static constexpr size_t kBytesMax = 16;

  // Requires: the name is not empty.
  [[gnu::always_inline]] explicit Ends(std::string_view name) {
    name.size() >= 8   ? Read<uint64_t>(name)
    : name.size() >= 4 ? Read<uint32_t>(name)
    : name.size() >= 2 ? Read<uint16_t>(name)
                       : Read<uint8_t>(name);
  }
  bool operator==(const Ends&) const = default;

  template <class Word>
  [[gnu::always_inline]] void Read(std::string_view name) {
    Word word = 0;
    std::memcpy(&word, name.data(), sizeof word);
    first = word;
    std::memcpy(&word, name.data() + name.size() - sizeof word, sizeof word);
    last = word;
  }

  uint64_t first = 0;
  uint64_t last = 0;
};

// A hash table of all names. Its content is fixed, so no input can make a lookup slow.
class Index {
 public:
  Index() {
    ForEachName([this](std::string_view name, const Row& row) {
      if (name.front() != '*') {
        AddRow(row, EntryFor(name).exact);
      }
    });
    ForEachName([this](std::string_view name, const Row& row) {
      if (name.front() == '*') {
        AddSuffix(name.substr(1), row);
      }
    });
    for (Entry& entry : entries_) {
      entry.other_case_with_suffix = FindBySuffix(entry.name);
      for (Meaning* const meaning : {&entry.other_case, &entry.other_case_with_suffix}) {
        meaning->always |= entry.exact.always & kInAnyCase;
        meaning->possible |= meaning->always;
      }
    }
  }

  const Meaning& Find(std::string_view name) const {
    if (name.empty()) {
      return kNoMeaning;
    }
    const Ends ends(name);
    const Entry* const first = slots_[SlotOf(ends)];
    const bool found = first != nullptr && first->ends == ends && first->name.size() == name.size();
    return found && name.size() <= Ends::kBytesMax ? first->exact : Search(name);
  }

 private:
  static constexpr int kSlotBits = 11;
  static constexpr size_t kSlots = size_t{1} << kSlotBits;

  struct Entry {
    std::string_view name;
    Ends ends{name};
    Meaning exact = {.listed = true};
    Meaning other_case = {};
    Meaning other_case_with_suffix = {};  // The suffix of a pattern has kept its case.
  };

  // It is the same in any case.
  static size_t SlotOf(Ends ends) {
    constexpr uint64_t kCaseBits = 0x2020202020202020;
    return ((ends.first | kCaseBits) * 2 + (ends.last | kCaseBits)) * 0x9e3779b97f4a7c15 >> (64 - kSlotBits);
  }

  static void AddRow(const Row& row, Meaning& meaning) {
    meaning.possible |= row.roles;
    if (AlwaysHolds(row.condition)) {
      meaning.always |= row.roles;
    } else {
      meaning.conditional.push_back(&row);
    }
  }

  Entry& EntryFor(std::string_view name) {
    AURORA_CHECK(entries_.size() < kSlots / 2);
    size_t at = SlotOf(Ends(name));
    while (slots_[at] != nullptr && slots_[at]->name != name) {
      at = (at + 1) % kSlots;
    }
    if (slots_[at] == nullptr) {
      slots_[at] = &entries_.emplace_back(Entry{name});
    }
    return *slots_[at];
  }

  void AddSuffix(std::string_view suffix, const Row& row) {
    AddRow(row, suffixes_.emplace_back(suffix, Meaning()).second);
    for (Entry& entry : entries_) {
      if (entry.name.ends_with(suffix)) {
        AddRow(row, entry.exact);
      }
    }
  }

  [[gnu::noinline]] const Meaning& Search(std::string_view name) const {
    for (size_t at = SlotOf(Ends(name)); slots_[at] != nullptr; at = (at + 1) % kSlots) {
      const Entry& entry = *slots_[at];
      if (EqualShort(entry.name, name)) {
        return entry.exact;
      }
      if ((entry.exact.always & kInAnyCase) != 0 && http::EqualsIgnoreCase(entry.name, name)) {
        return &FindBySuffix(name) == &kNoMeaning ? entry.other_case : entry.other_case_with_suffix;
      }
    }
    return FindBySuffix(name);
  }

  const Meaning& FindBySuffix(std::string_view name) const {
    for (const auto& [suffix, meaning] : suffixes_) {
      if (name.back() == suffix.back() && name.ends_with(suffix)) {
        return meaning;
      }
    }
    return kNoMeaning;
  }

  std::deque<Entry> entries_;
  std::array<Entry*, kSlots> slots_ = {};
  std::vector<std::pair<std::string_view, Meaning>> suffixes_;
};

[[gnu::cold, gnu::noinline]] const Index* NewIndex() {
  return new Index;
}

}  // namespace

const Meaning& MeaningOf(std::string_view name) {
  static const Index* const kIndex = NewIndex();
  return kIndex->Find(name);
}

bool Name::MeetsCondition(Roles roles, const Parent& of, dialect::Json value) const {
  for (const Row* const row : meaning_->conditional) {  // NOLINT(readability-use-anyofallof): it is a hot loop
    if ((row->roles & roles) != 0 && Holds(row->condition, of, value)) {
      return true;
    }
  }
  return false;
}

Parent::Parent(dialect::Json object, const Name& own_name) : name(own_name) {
  bool has_type = false;
  bool has_role = false;
  for (const dialect::Json member : object) {
    const std::string_view key = member.name();
    if (EqualShort(key, "type")) {
      ambiguous |= std::exchange(has_type, true) && type != member.text();
      type = member.text();
      is_file = EqualShort(type, "inline") || EqualShort(type, "document");
    } else if (EqualShort(key, "role")) {
      ambiguous |= std::exchange(has_role, true) && role != member.text();
      role = member.text();
    } else if (EqualShort(key, "index")) {
      index = member;
    } else if (!member) {
      continue;
    } else if (EqualShort(key, "media_type") || EqualShort(key, "mimeType") || EqualShort(key, "mime_type")) {
      ambiguous |= media_type && media_type.text() != member.text();
      media_type = member;
    } else if (EqualShort(key, "name")) {
      named = true;
    } else if (EqualShort(key, "custom_id")) {
      has_custom_id = true;
    } else if (EqualShort(key, "signature")) {
      has_signature |= !member.text().empty();
    } else if (EqualShort(key, "encoding")) {
      in_base64 |= http::EqualsIgnoreCase(member.text(), "base64");
    }
  }
}

bool IsTokens(dialect::Json value) {
  while (value.is_array() && value.begin() != value.end()) {
    value = *value.begin();
  }
  return value.is_array() && !value.empty();  // A list of numbers has no elements of its own.
}

std::vector<std::string_view> NamesWith(Roles roles) {
  std::vector<std::string_view> names;
  ForEachName([&](std::string_view name, const Row& row) {
    if ((row.roles & roles) != 0 && name.front() != '*' && std::ranges::find(names, name) == names.end()) {
      names.push_back(name);
    }
  });
  return names;
}

}  // namespace aurora::roles
