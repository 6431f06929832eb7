#include "controlplane/admin/handlers/audit/pages.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/audit/change_text.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/sums/words.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// One call reads so many entries of a log, so that a search stays well within the time for a peer's response.
constexpr size_t kEntriesSearchedMax = 50'000;

int64_t MillisOf(const google::protobuf::Timestamp& t) {
  return t.seconds() * 1000 + t.nanos() / 1'000'000;
}

// The last entry of the page before, "ms.seq.node". The entries of all nodes have one order: by time, the newest first,
// then by node.
struct PageStart {
  int64_t at_ms = 0;
  int64_t seq = 0;
  std::string node_id;

  bool operator<(const PageStart& other) const {
    return std::tie(other.at_ms, node_id, other.seq) < std::tie(at_ms, other.node_id, seq);
  }
  std::string Token() const { return std::to_string(at_ms) + "." + std::to_string(seq) + "." + node_id; }
};

PageStart PlaceOf(const v1::AuditRecord& entry) {
  return {MillisOf(entry.at()), entry.seq(), entry.node_id()};
}

absl::StatusOr<PageStart> StartOf(const std::string& token) {
  PageStart start;
  const char* const end = token.data() + token.size();
  const auto ms = std::from_chars(token.data(), end, start.at_ms);
  if (ms.ec == std::errc() && ms.ptr != end && *ms.ptr == '.') {
    const auto seq = std::from_chars(ms.ptr + 1, end, start.seq);
    if (seq.ec == std::errc() && seq.ptr != end && *seq.ptr == '.') {
      start.node_id.assign(seq.ptr + 1, end);
      return start;
    }
  }
  return InvalidArgument("page_token: is not a token of this list");
}

bool HasWords(const v1::AuditRecord& entry, const sums::Words& words) {
  std::string text = protojson::FormatTime(entry.at().seconds(), 0);
  for (const std::string* part : {&entry.actor(), &entry.action(), &entry.kind(), &entry.id(), &entry.detail(),
                                  &entry.node_id(), &entry.address(), &entry.auth_key_name()}) {
    text.append(" ").append(*part);
  }
  return words.AreIn(text);
}

// Returns the id of the API key to which the entry's budget, limit or credit belongs, or "".
std::string_view KeyOfScope(const audit::Entry& entry) {
  constexpr std::string_view kKeyScope = "key:";
  if (!entry.id.starts_with(kKeyScope)) {
    return {};
  }
  const std::string_view rest = std::string_view(entry.id).substr(kKeyScope.size());
  if (entry.kind == schema::kRateLimit || entry.kind == schema::kSessionCap) {
    return rest;
  }
  const bool has_suffix =
      entry.kind == schema::kBudget || entry.kind == schema::kModelBudget || entry.kind == schema::kCredit;
  return has_suffix ? rest.substr(0, rest.rfind('@')) : std::string_view();
}

bool NamesSomeKey(const people::Directory& directory, const std::string& text) {
  const auto is_named = [&text](const auto& key) { return key.first == text || key.second.name == text; };
  return !text.empty() && std::ranges::any_of(directory.keys(), is_named);
}

// The database has returned the scopes of all keys, and has checked any other entry.
bool HasId(const audit::Entry& entry, const v1::AuditRecord& record, const audit::Filter& filter) {
  if (!filter.or_key_scopes || entry.kind == schema::kAuthKey || entry.id == filter.id) {
    return true;
  }
  return KeyOfScope(entry) == filter.id || record.auth_key_name() == filter.id;
}

v1::AuditRecord RecordOf(const audit::Entry& entry, const std::string& node_id, const people::Directory& directory) {
  v1::AuditRecord record;
  ToProto(entry, node_id, &record);
  if (const std::string_view name = directory.KeyName(KeyOfScope(entry)); !name.empty()) {
    record.set_auth_key_name(std::string(name));
  }
  return record;
}

absl::StatusOr<v1::ListAuditResponse> FindEntries(audit::Lister& log, const std::string& node_id,
                                                  const AuditPageQuery& query) {
  AURORA_ASSIGN_OR_RETURN(audit::Filter filter, FilterOf(query.request, node_id));
  filter.or_key_scopes = NamesSomeKey(*query.directory, filter.id);
  const std::string& search = query.request.search();
  const sums::Words words(search);
  const size_t batch = search.empty() && !filter.or_key_scopes ? query.size : kPageMax;

  v1::ListAuditResponse out;
  for (size_t read = 0;;) {
    if (filter.before_ms < filter.until_ms) {
      filter.until_ms = filter.before_ms + 1;  // this bound uses the index
    }
    AURORA_ASSIGN_OR_RETURN(const std::vector<audit::Entry> entries, log.List(filter, batch));
    for (const audit::Entry& entry : entries) {
      const v1::AuditRecord record = RecordOf(entry, node_id, *query.directory);
      if (HasId(entry, record, filter) && (search.empty() || HasWords(record, words))) {
        *out.add_entries() = record;
      }
      if (++read == kEntriesSearchedMax || std::cmp_equal(out.entries_size(), query.size)) {
        out.set_next_page_token(PlaceOf(record).Token());
        return out;
      }
    }
    if (entries.size() < batch) {
      return out;
    }
    filter.before_ms = entries.back().at_ms;
    filter.before_seq = entries.back().seq;
  }
}

}  // namespace

absl::StatusOr<audit::Filter> FilterOf(const v1::ListAuditRequest& r, const std::string& node_id) {
  audit::Filter filter;
  filter.actor = r.actor();
  filter.kind = r.kind();
  filter.id = r.id();
  filter.since_ms = r.has_since() ? MillisOf(r.since()) : 0;
  filter.until_ms = r.has_until() ? MillisOf(r.until()) : INT64_MAX;
  filter.seq_below = r.before_seq() > 0 ? r.before_seq() : INT64_MAX;
  if (!r.page_token().empty()) {
    AURORA_ASSIGN_OR_RETURN(const PageStart start, StartOf(r.page_token()));
    filter.before_ms = node_id > start.node_id ? start.at_ms + 1 : start.at_ms;
    filter.before_seq = node_id == start.node_id ? start.seq : 0;
  }
  return filter;
}

void ToProto(const audit::Entry& entry, const std::string& node_id, v1::AuditRecord* out) {
  out->set_seq(entry.seq);
  SetMillis(entry.at_ms, out->mutable_at());
  out->set_actor(entry.actor);
  out->set_action(entry.action);
  out->set_kind(entry.kind);
  out->set_id(entry.id);
  out->set_detail(entry.detail);
  out->set_node_id(node_id);
  out->set_address(entry.address);
}

// The merged page ends where the first of the logs has stopped reading, because that one may have more after it.
void MergePage(v1::ListAuditResponse part, size_t size, v1::ListAuditResponse* all) {
  auto* const entries = all->mutable_entries();
  for (v1::AuditRecord& entry : *part.mutable_entries()) {
    entries->Add(std::move(entry));
  }
  std::optional<PageStart> end;
  for (const std::string& token : {all->next_page_token(), part.next_page_token()}) {
    if (const absl::StatusOr<PageStart> stop = StartOf(token); stop.ok() && (!end.has_value() || *stop < *end)) {
      end = *stop;
    }
  }
  std::sort(entries->begin(), entries->end(),
            [](const v1::AuditRecord& a, const v1::AuditRecord& b) { return PlaceOf(a) < PlaceOf(b); });
  // A log that continues under a new uid is also in the copy of the old one.
  const auto same = [](const v1::AuditRecord& a, const v1::AuditRecord& b) {
    return a.seq() == b.seq() && a.node_id() == b.node_id() && MillisOf(a.at()) == MillisOf(b.at());
  };
  entries->erase(std::unique(entries->begin(), entries->end(), same), entries->end());
  while (end.has_value() && !entries->empty() && *end < PlaceOf(*entries->rbegin())) {
    entries->RemoveLast();
  }
  if (const int kept = static_cast<int>(size); entries->size() > kept) {
    entries->DeleteSubrange(kept, entries->size() - kept);
    end = PlaceOf(*entries->rbegin());
  }
  all->set_next_page_token(end.has_value() ? end->Token() : "");
}

absl::StatusOr<v1::ListAuditResponse> ListPage(sqlite::Database& db, audit::Lister& log, const std::string& node_id,
                                               const AuditPageQuery& query) {
  AURORA_ASSIGN_OR_RETURN(v1::ListAuditResponse page, FindEntries(log, node_id, query));
  if (!query.request.with_changes()) {
    return page;
  }

  for (v1::AuditRecord& record : *page.mutable_entries()) {
    // An entry without values is one that has just been swept, or one that is not linked yet.
    const absl::StatusOr<audit::Linked> found = audit::Get(db, record.seq());
    if (found.ok()) {
      record.set_change(ChangeText(found->entry));
    } else if (!absl::IsNotFound(found.status())) {
      return found.status();
    }
  }
  return page;
}

}  // namespace aurora::admin
