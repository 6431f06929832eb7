// aurora-ctl changes and undo.
#include <algorithm>
#include <memory>

#include <CLI/CLI.hpp>

#include "shared/base/status.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/plans/review.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

struct ChangeFlags {
  std::string id;
  std::string since;
  int limit = 20;
  bool partial = false;
  bool force = false;
  bool restore_secrets = false;
  bool enable_keys = false;
  WriteFlags write;
};

void PrintChangedEntities(const Session& session, const v1::Change& change) {
  const nlohmann::ordered_json body = protojson::ToJson(change);
  session.out << "\n";
  Print(session.out, session.format, body, body["entities"],
        {{"KIND", "kind"}, {"NAME", "name"}, {"ACTION", "action"}, {"FIELDS", "fields"}, {"PERMANENT", "permanent"}});
}

int ChangesList(Session& session, const ChangeFlags& flags) {
  v1::ListChangesRequest request;
  request.set_id(flags.id);
  const absl::StatusOr<TimeRange> range = ReadTimeRange(flags.since, /*until=*/"", session.err);
  if (!range.ok()) {
    return session.Fail(kUsage, Std(range.status().message()));
  }
  range->CopyTo(request);
  v1::ListChangesResponse all;
  do {
    request.set_page_size(std::min(flags.limit - all.changes_size(), 200));
    v1::ListChangesResponse page;
    if (const grpc::Status status = session.Call(request, &page); !status.ok()) {
      return session.Fail(status);
    }
    all.mutable_changes()->MergeFrom(page.changes());
    all.set_next_page_token(page.next_page_token());
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty() && all.changes_size() < flags.limit);
  const nlohmann::ordered_json body = protojson::ToJson(all);
  Print(session.out, session.format, body, body["changes"],
        {{"ID", "id"},
         {"AT", "at"},
         {"ACTOR", "actor"},
         {"STATE", "state"},
         {"UNDOES", "undoes"},
         {"NODE", "node_id", true},
         {"CHANGE", "summary"}});
  if (!flags.id.empty() && all.changes_size() == 1 && PrintsTables(session)) {
    PrintChangedEntities(session, all.changes(0));
  }
  return kOk;
}

int ChangesUndo(Session& session, const ChangeFlags& flags) {
  v1::UndoChangeRequest request;
  request.set_id(flags.id);
  request.set_partial(flags.partial);
  request.set_force(flags.force);
  request.set_enable_keys(flags.enable_keys);
  Apply(flags.write, request.mutable_options());

  if (const std::optional<int> code = ReviewWrite(session, request)) {
    return *code;
  }
  // Another change may have become the latest one while the question was open.
  if (!session.review.undoes.empty()) {
    request.set_id(session.review.undoes);
  }

  request.set_restore_secrets(flags.restore_secrets || session.review.restores_secrets);

  v1::UndoChangeResponse response;
  if (const grpc::Status status = session.client->Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  const v1::Change& undone = response.undone();
  if (!PrintsTables(session)) {
    PrintEntity(session.out, session.format, protojson::ToJson(response));
  } else if (response.has_change()) {
    session.out << Cell("Undid " + undone.id() + ", in which " + undone.actor() + " " + undone.summary())
                << ".\nRedo: aurora-ctl undo " << response.change().id() << "\n";
  } else {
    session.out << "Nothing is left to undo of " << Cell(undone.id()) << ".\n";
  }
  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << Cell(warning) << "\n";
  }
  return session.CheckEnforced(response.propagation(), flags.write);
}

}  // namespace

void AddChanges(CLI::App& app, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<ChangeFlags>();
  const auto add = [&](const std::string& name, const std::string& help, int (*run)(Session&, const ChangeFlags&)) {
    return app.add_subcommand(name, help)->callback([&action, flags, run] {
      action = [flags, run](Session& session) { return run(session, *flags); };
    });
  };
  CLI::App* const list = add("changes", "List the recent changes of policy, newest first", ChangesList);
  list->add_option("ID", flags->id, "Show this change with all its entities");
  list->add_option("--since", flags->since, "A time (14:03), a date, or a duration before now (24h)");
  list->add_option("--limit", flags->limit, "Number of changes")->check(CLI::Range(1, 10000))->capture_default_str();
  CLI::App* const undo = add("undo", "Restore what a change has replaced", ChangesUndo);
  undo->add_option("ID", flags->id, "The change; by default your latest one");
  undo->add_flag("--partial", flags->partial, "Skip the entities that cannot be restored");
  undo->add_flag("--force", flags->force, "Also restore the entities that were edited since");
  undo->add_flag("--restore-secrets", flags->restore_secrets, "Confirm that replaced secrets are used again");
  undo->add_flag("--enable-keys", flags->enable_keys, "Also enable the API keys that a larger change has disabled");
  AddWaitFlags(undo, flags->write);
  AddPlanFlags(undo);
  undo->add_flag("-y,--yes")->description("Do not ask before a harmful change");
}

}  // namespace aurora::ctl
