// aurora-ctl audit: who changed what, on all nodes, and whether the logs are whole.
#include <charconv>
#include <map>
#include <memory>

#include <CLI/CLI.hpp>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/json/parse.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

const std::vector<Column> kAuditColumns = {{"SEQ", "seq"},         {"AT", "at"},         {"ACTOR", "actor"},
                                           {"ACTION", "action"},   {"KIND", "kind"},     {"ID", "id"},
                                           {"ADDRESS", "address"}, {"DETAIL", "detail"}, {"NODE", "node_id"}};
const std::vector<Column> kAuditedNodeColumns = {
    {"NODE", "node_id"}, {"ENTRIES", "entries"},         {"FROM", "first_seq"},      {"TO", "last_seq"},
    {"WRONG", "wrong"},  {"REMEMBERED-BY", "witnesses"}, {"HASH", "last_hash", true}};

struct AuditFlags {
  std::string search;
  std::string actor;
  std::string kind;
  std::string id;
  std::string since;
  std::string until;
  std::string node;
  std::string entry;
  int limit = 100;
  bool follow = false;
  std::string interval = "2s";
};

absl::Status FillAudit(Session& session, const AuditFlags& flags, v1::ListAuditRequest* request) {
  AURORA_ASSIGN_OR_RETURN(const TimeRange range, ReadTimeRange(flags.since, flags.until, session.err));
  range.CopyTo(*request);
  request->set_search(flags.search);
  request->set_actor(flags.actor);
  request->set_kind(flags.kind);
  request->set_id(flags.id);
  request->set_node_id(flags.node);
  return absl::OkStatus();
}

template <class Nodes>
void WarnOfSilent(Session& session, const Nodes& nodes) {
  for (const v1::NodePart& part : nodes) {
    if (!part.trouble().empty()) {
      session.err << "warning: without node " << part.node_id() << ": " << part.trouble() << "\n";
    } else if (part.has_as_of()) {
      session.err << "warning: node " << part.node_id() << " as of " << protojson::FormatTime(part.as_of().seconds(), 0)
                  << ": " << part.silent() << "\n";
    }
  }
}

// The newest `limit` entries. A page of a search may be empty although later ones are not.
grpc::Status ReadEntries(Session& session, v1::ListAuditRequest request, int limit, v1::ListAuditResponse* all) {
  v1::ListAuditResponse page;
  do {
    request.set_page_size(std::min(1000, limit - all->entries_size()));
    page.Clear();
    if (grpc::Status status = session.Call(request, &page); !status.ok()) {
      return status;
    }
    all->mutable_entries()->MergeFrom(page.entries());
    request.set_page_token(page.next_page_token());
  } while (!page.next_page_token().empty() && all->entries_size() < limit);
  *all->mutable_nodes() = page.nodes();
  return grpc::Status::OK;
}

int AuditList(Session& session, const AuditFlags& flags) {
  v1::ListAuditRequest request;
  if (const absl::Status bad = FillAudit(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  v1::ListAuditResponse found;
  if (const grpc::Status status = ReadEntries(session, request, flags.limit, &found); !status.ok()) {
    return session.Fail(status);
  }
  auto rows = Json::array();
  for (const v1::AuditRecord& entry : found.entries()) {
    rows.push_back(protojson::ToJson(entry));
  }
  Print(session.out, session.format, Json{{"entries", rows}}, rows, kAuditColumns);
  WarnOfSilent(session, found.nodes());
  return kOk;
}

// The oldest first.
int AuditTail(Session& session, const AuditFlags& flags) {
  const auto interval = config::ParseDuration(flags.interval);
  v1::ListAuditRequest request;
  const absl::Status bad = FillAudit(session, flags, &request);
  if (!bad.ok() || !interval.has_value() || interval->millis() < 1) {
    return session.Fail(kUsage, bad.ok() ? "--interval: want a duration such as 2s" : Std(bad.message()));
  }
  request.set_page_size(flags.limit);
  std::map<std::string, int64_t> last;  // the number of the last printed entry of each node
  bool first = true;
  while (true) {
    v1::ListAuditResponse page;
    const grpc::Status status =
        first ? ReadEntries(session, request, flags.limit, &page) : session.Call(request, &page);
    if (!status.ok()) {
      return session.Fail(status);
    }
    v1::ListAuditResponse news;
    for (auto entry = page.entries().rbegin(); entry != page.entries().rend(); ++entry) {
      if (int64_t& newest = last[entry->node_id()]; entry->seq() > newest) {
        newest = entry->seq();
        *news.add_entries() = *entry;
      }
    }
    if (first || !news.entries().empty()) {
      const Json body = protojson::ToJson(news);
      Print(session.out, session.format, body, body["entries"], kAuditColumns, first);
      session.out.flush();
    }
    first = false;
    if (!flags.follow || !session.out.good()) {
      return kOk;
    }
    std::this_thread::sleep_for(std::chrono::microseconds(interval->micros()));
  }
}

// An entity, or the text itself if it was cut.
Json ValueOf(const std::string& text) {
  Json value = ParseOrderedJson(text);
  return text.empty() ? Json() : value.is_discarded() ? Json(text) : value;
}

// Adds a row for each member that differs, by its path.
void AddDifferences(const std::string& path, const Json& before, const Json& after, Json& rows) {
  if (before == after) {
    return;
  }
  if (!(before.is_object() || before.is_null()) || !(after.is_object() || after.is_null()) ||
      (before.is_null() && after.is_null())) {
    rows.push_back({{"field", path}, {"before", before}, {"after", after}});
    return;
  }
  Json names = before.is_object() ? before : Json::object();
  if (after.is_object()) {
    names.update(after);
  }
  for (const auto& [name, unused] : names.items()) {
    const Json was = before.is_object() && before.contains(name) ? before[name] : Json();
    const Json is = after.is_object() && after.contains(name) ? after[name] : Json();
    AddDifferences(path.empty() ? name : absl::StrCat(path, ".", name), was, is, rows);
  }
}

// "n1/17", or "17" for the node that is asked.
absl::StatusOr<v1::GetAuditRequest> EntryOf(const std::string& text) {
  const size_t slash = text.rfind('/');
  const std::string number = slash == std::string::npos ? text : text.substr(slash + 1);
  int64_t seq = 0;
  const auto read = std::from_chars(number.data(), number.data() + number.size(), seq);
  if (read.ec != std::errc() || read.ptr != number.data() + number.size() || seq < 1) {
    return InvalidArgument("ENTRY: " + config::Quoted(text) + " is not an entry, want NODE/SEQ such as n1/17");
  }
  v1::GetAuditRequest request;
  request.set_node_id(slash == std::string::npos ? "" : text.substr(0, slash));
  request.set_seq(seq);
  return request;
}

int AuditGet(Session& session, const std::string& entry) {
  const auto request = EntryOf(entry);
  if (!request.ok()) {
    return session.Fail(kUsage, Std(request.status().message()));
  }
  v1::GetAuditResponse response;
  if (const grpc::Status status = session.Call(*request, &response); !status.ok()) {
    return session.Fail(status);
  }
  Json body = protojson::ToJson(response);
  body["before"] = ValueOf(response.before());
  body["after"] = ValueOf(response.after());
  Json rows = Json::array();
  AddDifferences("", body["before"], body["after"], rows);
  if (session.format != Format::kTable && session.format != Format::kWide) {
    body["differences"] = rows;
    Print(session.out, session.format, body, rows, {{"FIELD", "field"}, {"BEFORE", "before"}, {"AFTER", "after"}});
    return kOk;
  }
  Json head = body["entry"];
  head["hash"] = body["hash"];
  PrintEntity(session.out, session.format, head);
  if (!rows.empty()) {
    session.out << "\n";
    Print(session.out, session.format, body, rows, {{"FIELD", "field"}, {"BEFORE", "before"}, {"AFTER", "after"}});
  }
  return kOk;
}

int AuditVerify(Session& session, const std::string& node) {
  v1::VerifyAuditRequest request;
  request.set_node_id(node);
  v1::VerifyAuditResponse response;
  session.client->AllowAtLeast(120'000);  // It reads every log, also those of all former nodes.
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["logs"], kAuditedNodeColumns);
  session.out.flush();
  for (const v1::VerifiedAudit& log : response.logs()) {
    for (const v1::AuditFinding& finding : log.findings()) {
      session.err << log.node_id() << ": entry " << finding.seq() << " " << finding.what() << "\n";
    }
  }
  WarnOfSilent(session, response.nodes());
  if (!response.good()) {
    return session.Fail(kError, "an audit log was changed");
  }
  return response.complete() ? kOk
                             : session.Fail(kPartial,
                                            "the logs that were read are intact, but not every node "
                                            "responded");
}

void AddAuditFilter(CLI::App* command, AuditFlags& flags) {
  command->add_option("--search", flags.search, "Only entries with all these words");
  command->add_option("--who", flags.actor, "Part of the actor's name");
  command->add_option("--kind", flags.kind, "Kind, such as AuthKey, Provider, Node or SignIn");
  command->add_option("--id", flags.id, "Id or name of the changed entity");
  command->add_option("--since", flags.since, "A time (14:03), a date, or a duration before now (24h)");
  command->add_option("--until", flags.until, "A time, a date, or a duration before now");
  command->add_option("--node", flags.node, "Only changes made through this node");
}

}  // namespace

void AddAudit(CLI::App& audit, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<AuditFlags>();
  const auto leaf = [&](const std::string& name, const std::string& help, std::function<int(Session&)> work) {
    CLI::App* verb = audit.add_subcommand(name, help);
    verb->callback([&action, work = std::move(work)] { action = work; });
    return verb;
  };
  CLI::App* list = leaf("list", "List changes, newest first", [flags](Session& s) { return AuditList(s, *flags); });
  AddAuditFilter(list, *flags);
  list->add_option("--limit", flags->limit)->check(CLI::Range(1, 100000));
  CLI::App* tail =
      leaf("tail", "Show the latest changes, newest last", [flags](Session& s) { return AuditTail(s, *flags); });
  AddAuditFilter(tail, *flags);
  tail->add_option("--limit", flags->limit)->check(CLI::Range(1, 1000));
  tail->add_flag("--follow,-F", flags->follow, "Keep printing new entries");
  tail->add_option("--interval", flags->interval, "Refresh interval")->capture_default_str();
  leaf("get", "Show one change with its old and new values", [flags](Session& s) { return AuditGet(s, flags->entry); })
      ->add_option("ENTRY", flags->entry, "NODE/SEQ, such as n1/17")
      ->required();
  leaf("verify", "Detect modified or removed entries; exit code 1 if there are any", [flags](Session& s) {
    return AuditVerify(s, flags->node);
  })->add_option("--node", flags->node, "Only this node's log");
}

}  // namespace aurora::ctl
