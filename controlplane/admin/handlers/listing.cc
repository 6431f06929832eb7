#include "controlplane/admin/handlers/listing.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/sums/words.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/lower_case.h"
#include "shared/json/parse.h"

namespace aurora::admin {
namespace {

namespace pb = google::protobuf;
using Field = pb::FieldDescriptor;

constexpr size_t kSearchBytesMax = 256;
constexpr char kTokenSeparator = '~';
constexpr size_t kLongPageBytesMax = size_t{3} << 20;  // A response may have 4 MiB.

struct SortKey {
  bool present = false;
  long double number = 0;  // holds an int64 exactly
  std::string text;
};

SortKey TextKey(std::string_view text) {
  return {!text.empty(), 0, Utf8ToLower(text)};
}

bool IsTime(const Field& field) {
  return field.message_type() == pb::Timestamp::descriptor();
}

// A row gets its budget before the search only if the list is sorted by it. The sentences of verdicts and actions
// would match common words.
bool IsSearched(const Field& field) {
  return !IsTime(field) && field.name() != "budget" && field.name() != "verdict" && field.name() != "actions";
}

void AppendTexts(const pb::Message& item, std::string& out) {
  const pb::Reflection& r = *item.GetReflection();
  std::vector<const Field*> fields;
  r.ListFields(item, &fields);
  std::string scratch;
  for (const Field* field : fields) {
    const bool many = field->is_repeated();
    for (int i = 0; i < (many ? r.FieldSize(item, field) : 1); ++i) {
      if (field->type() == Field::TYPE_STRING) {
        out +=
            many ? r.GetRepeatedStringReference(item, field, i, &scratch) : r.GetStringReference(item, field, &scratch);
      } else if (field->type() == Field::TYPE_ENUM && !many) {
        out += r.GetEnum(item, field)->name();
      } else if (field->type() == Field::TYPE_MESSAGE && IsSearched(*field)) {
        AppendTexts(many ? r.GetRepeatedMessage(item, field, i) : r.GetMessage(item, field), out);
      }
      out += '\n';
    }
  }
}

void AppendTexts(const nlohmann::json& item, std::string& out) {
  if (item.is_string()) {
    out.append(item.get_ref<const std::string&>()).append("\n");
  } else if (item.is_structured()) {
    for (const nlohmann::json& member : item) {
      AppendTexts(member, out);
    }
  }
}

// A list sorts by its length.
SortKey KeyOf(const pb::Message& item, std::span<const Field* const> path) {
  const pb::Reflection& r = *item.GetReflection();
  const Field* const field = path.front();
  if (field->is_repeated()) {
    return {true, static_cast<long double>(r.FieldSize(item, field)), ""};
  }
  if (field->has_presence() && !r.HasField(item, field)) {
    return {};
  }
  switch (field->cpp_type()) {
    case Field::CPPTYPE_MESSAGE: {
      if (path.size() > 1) {
        return KeyOf(r.GetMessage(item, field), path.subspan(1));
      }
      const auto& time = static_cast<const pb::Timestamp&>(r.GetMessage(item, field));
      return {true, static_cast<long double>(time.seconds()) * 1e9L + time.nanos(), ""};
    }
    case Field::CPPTYPE_STRING:
      return TextKey(r.GetString(item, field));
    case Field::CPPTYPE_ENUM:
      return TextKey(r.GetEnum(item, field)->name());
    case Field::CPPTYPE_BOOL:
      return {true, r.GetBool(item, field) ? 1.0L : 0.0L, ""};
    case Field::CPPTYPE_INT32:
      return {true, static_cast<long double>(r.GetInt32(item, field)), ""};
    case Field::CPPTYPE_INT64:
      return {true, static_cast<long double>(r.GetInt64(item, field)), ""};
    case Field::CPPTYPE_UINT32:
      return {true, static_cast<long double>(r.GetUInt32(item, field)), ""};
    case Field::CPPTYPE_UINT64:
      return {true, static_cast<long double>(r.GetUInt64(item, field)), ""};
    case Field::CPPTYPE_FLOAT:
      return {true, r.GetFloat(item, field), ""};
    case Field::CPPTYPE_DOUBLE:
      return {true, r.GetDouble(item, field), ""};
  }
  return {};
}

SortKey KeyOf(const nlohmann::json& value) {
  if (value.is_string()) {
    return TextKey(value.get<std::string>());
  }
  if (value.is_boolean()) {
    return {true, value.get<bool>() ? 1.0L : 0.0L, ""};
  }
  return {!value.is_null(), value.is_number() ? value.get<long double>() : static_cast<long double>(value.size()), ""};
}

absl::Status UnknownSort(std::string_view name, const std::vector<std::string>& allowed) {
  return InvalidArgument("sort: " + kinds::Quote(name) + " is unknown; allowed are " + absl::StrJoin(allowed, ", ") +
                         ", each with - before it for descending order");
}

// A field such as "name" or "budget.used".
absl::StatusOr<std::vector<const Field*>> PathOfField(const pb::Descriptor* type, std::string_view name) {
  std::vector<const Field*> path;
  std::string prefix;
  for (const absl::string_view part : absl::StrSplit(Absl(name), '.')) {
    const Field* const field = type == nullptr ? nullptr : type->FindFieldByName(std::string(part));
    if (field == nullptr) {
      break;
    }
    path.push_back(field);
    prefix += field->name();
    if (field->is_repeated() || field->message_type() == nullptr || IsTime(*field)) {
      if (prefix == name) {
        return path;
      }
      prefix.resize(prefix.size() - field->name().size());
      break;
    }
    prefix += '.';
    type = field->message_type();
  }
  std::vector<std::string> allowed;
  allowed.reserve(static_cast<size_t>(type->field_count()));
  for (int i = 0; i < type->field_count(); ++i) {
    allowed.push_back(prefix + type->field(i)->name());
  }
  return UnknownSort(name, allowed);
}

struct Match {
  int index = 0;
  SortKey key;
};

absl::StatusOr<std::vector<Match>> MatchJson(const pb::Message& response, const Field* items, const std::string& search,
                                             const std::string& sort) {
  const sums::Words words(search);
  const sums::Words literal_words = words.BeyondLinesOf("");
  std::vector<Match> matches;
  std::set<std::string> members;
  for (int i = 0; i < response.GetReflection()->FieldSize(response, items); ++i) {
    const std::string json = response.GetReflection()->GetRepeatedString(response, items, i);
    const bool seeks_member = !sort.empty() && !members.contains(sort);
    // Without escapes, the JSON has every text of the item literally.
    if (!seeks_member && json.find('\\') == std::string::npos && !literal_words.AreIn(json)) {
      continue;
    }

    const auto item = ParseJson(json);
    std::string texts;
    AppendTexts(item, texts);
    if (seeks_member) {
      for (const auto& member : item.items()) {
        members.insert(member.key());
      }
    }
    if (words.AreIn(texts)) {
      matches.push_back({i, item.contains(sort) ? KeyOf(item[sort]) : SortKey()});
    }
  }
  if (!members.empty() && !members.contains(sort)) {
    return UnknownSort(sort, {members.begin(), members.end()});
  }
  return matches;
}

// Where a page begins. In a list that is sorted by a text, that is after the last text of the page before, so items
// that were added or removed in the meantime do not shift it.
struct PageToken {
  size_t offset = 0;     // applies if no item has that text
  size_t text_hash = 0;  // a text may be too long for a token
  size_t ties = 0;       // the items with that text on earlier pages

  static std::optional<PageToken> Parse(std::string_view token) {
    PageToken start;
    if (token.empty()) {
      return start;
    }
    const std::vector<absl::string_view> parts = absl::StrSplit(Absl(token), kTokenSeparator);
    const bool valid = (parts.size() == 2 || parts.size() == 4) && parts[0].empty() &&
                       absl::SimpleAtoi(parts[1], &start.offset) &&
                       (parts.size() == 2 ||
                        (absl::SimpleAtoi(parts[2], &start.text_hash) && absl::SimpleAtoi(parts[3], &start.ties)));
    return valid ? std::optional(start) : std::nullopt;
  }

  // `listed`: all items up to the end of a page, in order.
  static std::string TokenAfter(std::span<const Match> listed) {
    std::string token = kTokenSeparator + std::to_string(listed.size());
    if (const std::string& text = listed.back().key.text; !text.empty()) {
      const auto ties = std::ranges::count_if(listed, [&text](const Match& match) { return match.key.text == text; });
      token += kTokenSeparator + std::to_string(std::hash<std::string>()(text));
      token += kTokenSeparator + std::to_string(ties);
    }
    return token;
  }

  size_t OffsetIn(std::span<const Match> matches, bool descending) const {
    const auto last = std::ranges::find_if(matches, [this](const Match& match) {
      return ties > 0 && std::hash<std::string>()(match.key.text) == text_hash;
    });
    if (last == matches.end()) {
      return std::min(offset, matches.size());
    }
    size_t before = 0;
    size_t equal = 0;
    for (const Match& match : matches) {
      const int order = match.key.text.compare(last->key.text);
      equal += order == 0 ? 1 : 0;
      before += match.key.present && order != 0 && (order < 0) != descending ? 1 : 0;
    }
    return before + std::min(ties, equal);
  }
};

const Field* ItemsOf(const pb::Descriptor& response) {
  int i = 0;
  while (!response.field(i)->is_repeated()) {
    ++i;
  }
  return response.field(i);
}

// Keeps the items with these indexes, in this order.
void KeepItems(std::span<const int> kept, const Field* items, pb::Message* response) {
  const pb::Reflection& r = *response->GetReflection();
  const AnyResponse all(response->New());
  r.SwapFields(response, all.get(), {items});
  for (const int index : kept) {
    if (items->message_type() == nullptr) {
      r.AddString(response, items, r.GetRepeatedString(*all, items, index));
    } else {
      r.AddMessage(response, items)->CopyFrom(r.GetRepeatedMessage(*all, items, index));
    }
  }
}

// The checked parameters of a query, except for the name of the field by which it sorts.
struct Wanted {
  size_t size = 0;
  PageToken start;
  std::string sort;
  bool descending = false;
};

absl::StatusOr<Wanted> WantedBy(const ListQuery& query) {
  AURORA_ASSIGN_OR_RETURN(const Page page, PageOf(query.page_size, query.page_token));
  const std::optional<PageToken> start = PageToken::Parse(page.after);
  if (!start.has_value()) {
    return InvalidArgument("page_token: is not a token of this list; use next_page_token of the page before");
  }
  AURORA_RETURN_IF_ERROR(CheckSearch(query.search));
  const bool descending = query.sort.starts_with('-');
  return Wanted{page.size, *start, query.sort.substr(descending && query.sort.size() > 1 ? 1 : 0), descending};
}

// As PageChooser::Finish.
std::vector<int> ChoosePage(const Wanted& wanted, std::vector<Match>& matches, pb::Message* response) {
  const size_t offset = wanted.start.OffsetIn(matches, wanted.descending);
  const size_t end = std::min(offset + wanted.size, matches.size());
  const auto before = [descending = wanted.descending](const Match& a, const Match& b) {
    if (a.key.present != b.key.present) {
      return a.key.present;
    }
    const int order = a.key.number < b.key.number   ? -1
                      : a.key.number > b.key.number ? 1
                                                    : a.key.text.compare(b.key.text);
    return order == 0 ? a.index < b.index : (order < 0) != descending;
  };
  std::partial_sort(matches.begin(), matches.begin() + static_cast<std::ptrdiff_t>(end), matches.end(), before);

  const pb::Descriptor& type = *response->GetDescriptor();
  const Field* const groups = type.FindFieldByName("total_groups");
  const pb::Reflection& r = *response->GetReflection();
  r.SetInt32(response, groups != nullptr ? groups : type.FindFieldByName("total"),
             static_cast<int32_t>(matches.size()));
  r.SetString(response, type.FindFieldByName("next_page_token"),
              end < matches.size() ? PageToken::TokenAfter(std::span(matches).first(end)) : "");

  std::vector<int> indexes;
  indexes.reserve(end - offset);
  for (size_t i = offset; i < end; ++i) {
    indexes.push_back(matches[i].index);
  }
  return indexes;
}

struct PageWalk {
  ListQuery query;
  std::function<void(const std::string&, Reply<AnyResponse>)> fetch;
  Reply<AnyResponse> reply;
  AnyResponse all;
};

void FetchFrom(const std::shared_ptr<PageWalk>& walk, const std::string& page_token) {
  walk->fetch(page_token, [walk](absl::StatusOr<AnyResponse> page) {
    if (!page.ok()) {
      walk->reply(page.status());
      return;
    }
    const pb::Message& got = **page;
    const std::string next =
        got.GetReflection()->GetString(got, got.GetDescriptor()->FindFieldByName("next_page_token"));
    if (walk->all == nullptr) {
      walk->all = *std::move(page);
    } else {
      walk->all->MergeFrom(got);
    }
    if (!next.empty()) {
      FetchFrom(walk, next);
    } else if (const absl::Status arranged = Arrange(walk->query, walk->all.get()); arranged.ok()) {
      walk->reply(std::move(walk->all));
    } else {
      walk->reply(arranged);
    }
  });
}

}  // namespace

absl::Status CheckSearch(std::string_view search) {
  return search.size() > kSearchBytesMax
             ? InvalidArgument("search: is longer than " + std::to_string(kSearchBytesMax) + " bytes")
             : absl::OkStatus();
}

struct PageChooser::State {
  Wanted wanted;
  std::vector<const Field*> sort_path;
  std::optional<sums::Words> words;
  std::vector<Match> matches;
  std::string texts;  // of the latest item
};

PageChooser::PageChooser(std::unique_ptr<State> state) : state_(std::move(state)) {}
PageChooser::PageChooser(PageChooser&&) noexcept = default;
PageChooser& PageChooser::operator=(PageChooser&&) noexcept = default;
PageChooser::~PageChooser() = default;

absl::StatusOr<PageChooser> PageChooser::For(const ListQuery& query, const pb::Descriptor& item) {
  auto state = std::make_unique<State>();
  AURORA_ASSIGN_OR_RETURN(state->wanted, WantedBy(query));
  if (!state->wanted.sort.empty()) {
    AURORA_ASSIGN_OR_RETURN(state->sort_path, PathOfField(&item, state->wanted.sort));
  }
  if (!query.search.empty()) {
    state->words.emplace(query.search);
  }
  return PageChooser(std::move(state));
}

bool PageChooser::Add(int index, const pb::Message& item) {
  State& s = *state_;
  if (s.words.has_value()) {
    s.texts.clear();
    AppendTexts(item, s.texts);
    if (!s.words->AreIn(s.texts)) {
      return false;
    }
  }
  s.matches.push_back({index, s.sort_path.empty() ? SortKey() : KeyOf(item, s.sort_path)});
  return true;
}

void PageChooser::AllowPageOf(size_t items) {
  state_->wanted.size = std::max(state_->wanted.size, items);
}

std::vector<int> PageChooser::Finish(pb::Message* response) {
  return ChoosePage(state_->wanted, state_->matches, response);
}

absl::Status Arrange(const ListQuery& query, pb::Message* response) {
  const Field* const items = ItemsOf(*response->GetDescriptor());
  if (items->message_type() == nullptr) {
    AURORA_ASSIGN_OR_RETURN(const Wanted wanted, WantedBy(query));
    AURORA_ASSIGN_OR_RETURN(std::vector<Match> matches, MatchJson(*response, items, query.search, wanted.sort));
    KeepItems(ChoosePage(wanted, matches, response), items, response);
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(PageChooser chooser, PageChooser::For(query, *items->message_type()));
  const pb::Reflection& r = *response->GetReflection();
  size_t item_bytes = 1;
  for (int i = 0; i < r.FieldSize(*response, items); ++i) {
    const pb::Message& item = r.GetRepeatedMessage(*response, items, i);
    if (chooser.Add(i, item) && query.page_size > kPageMax) {
      item_bytes = std::max(item_bytes, item.ByteSizeLong() + query.later_bytes);
    }
  }
  chooser.AllowPageOf(std::min(static_cast<size_t>(query.page_size), kLongPageBytesMax / item_bytes));
  KeepItems(chooser.Finish(response), items, response);
  return absl::OkStatus();
}

void ArrangePages(ListQuery query, std::function<void(const std::string& page_token, Reply<AnyResponse>)> fetch,
                  Reply<AnyResponse> reply) {
  FetchFrom(std::make_shared<PageWalk>(PageWalk{std::move(query), std::move(fetch), std::move(reply), nullptr}), "");
}

}  // namespace aurora::admin
