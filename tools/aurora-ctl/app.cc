#include "tools/aurora-ctl/app.h"

#include <functional>

#include <CLI/CLI.hpp>

#include "shared/base/status.h"
#include "shared/config/hostport.h"
#include "shared/config/toml_file.h"
#include "shared/config/value.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/access/review.h"
#include "tools/aurora-ctl/commands/catalog.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/commands/erasure.h"
#include "tools/aurora-ctl/commands/invitations.h"
#include "tools/aurora-ctl/commands/model_changes.h"
#include "tools/aurora-ctl/commands/objects.h"
#include "tools/aurora-ctl/commands/people.h"
#include "tools/aurora-ctl/completion.h"
#include "tools/aurora-ctl/connect.h"
#include "tools/aurora-ctl/contexts.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/help.h"
#include "tools/aurora-ctl/kinds.h"
#include "tools/aurora-ctl/mistakes.h"
#include "tools/aurora-ctl/plans/rehearse.h"
#include "tools/aurora-ctl/plans/review.h"
#include "tools/aurora-ctl/reconcile/command.h"
#include "tools/aurora-ctl/reference.h"
#include "tools/aurora-ctl/set.h"
#include "tools/aurora-ctl/traffic/secrets.h"

#ifndef AURORA_VERSION
#define AURORA_VERSION "unknown"
#endif
namespace aurora::ctl {
namespace {

using Action = std::function<int(Session&)>;

// CLI11 reports errors by exception. Its macro contains the only catch. -1 = continue.
int ParseArguments(CLI::App& app, int argc, const char* const* argv) {
  CLI11_PARSE(app, argc, argv);
  return -1;
}

// The values of the parsed flags. One of each is enough, because only one command runs.
struct Flags {
  KeyFlags key;
  WriteFlags write;
  ExplainedRequest explained;
  TrafficFlags traffic;
  std::string id;
  std::string file;
  std::string settings_file;  // apart, because CLI11 sets it from the environment for every command
  std::vector<std::string> files;
  std::string overlap;
  std::string since;
  std::string until;
  ListFlags list;
  std::string models;
  std::string shell;
  std::string bundle = "aurora-debug.json";
  int64_t after = 0;
  std::string severity;
  Watch watch;
  bool repair = false;
  std::string interval = "2s";
  RestoreFlags restore;
  bool self = false;
  std::vector<std::string> nodes;
  bool local = false;  // the command needs no node
  bool slow = false;   // the command reads or writes much
  ApplyFlags apply;
  std::vector<std::string> kinds;
  ImportFlags import;
  bool etag = false;
};

class Builder {
 public:
  Builder(CLI::App& app, Flags& flags, Action& action, const Globals& globals)
      : app_(app), f_(flags), action_(action), globals_(globals) {}

  void All() {
    CLI::App* status = Leaf(&app_, "status", "Show the node's version, data plane, revisions and health",
                            [this](Session& s) { return StatusCommand(s, f_.watch); });
    Watched(status, "--watch,-w", "Refresh continuously");
    Keys();
    AddAccess(app_, action_);
    AddAccessReview(app_, f_.list, action_);
    AddFoundSecrets(*Group("secrets", "List the secrets that guardrails have found in prompts"), f_.list, action_);
    CLI::App* providers = Entity(schema::kProvider);
    Leaf(providers, "status", "Show the health of providers, and the cause of each problem", ProvidersStatus);
    WithName(Leaf(providers, "test", "Test each of a provider's keys by listing its models",
                  [this](Session& s) { return ProvidersTest(s, f_.id); }));
    const Action reencrypt = [this](Session& s) { return ProvidersReseal(s, f_.write); };
    const char* const help = "Re-encrypt stored credentials with the current encryption key";
    AddWaitFlags(Leaf(providers, "reencrypt", help, reencrypt), f_.write);
    AddWaitFlags(Hide(Leaf(providers, "reseal", help, reencrypt)), f_.write);
    CLI::App* models = Entity(schema::kModel)->get_subcommand("list");
    models->description("List the served models with price and health; in JSON, YAML and CSV the stored ones");
    models->callback([this] { action_ = [this](Session& s) { return ModelsList(s, f_.models); }; });
    models->add_option("--show", f_.models)->transform(CLI::IsMember({"served", "stored"}, CLI::ignore_case));
    AddModelChanges(*models->get_parent(), *Entity(schema::kAlias), f_.list, action_);
    Entity(schema::kModelOverride);
    for (const schema::KindNames& names : schema::kShared) {
      CLI::App* group = Entity(names.kind);
      if (names.kind == schema::kWorkflow) {
        AddWorkflowTest(*group, action_);
        AddWriteFlags(WithId(Leaf(group, "deactivate", "Deactivate a workflow",
                                  [this](Session& s) { return WorkflowDeactivate(s, f_.id, f_.write); })),
                      f_.write);
      } else if (names.kind == schema::kMcpServer) {
        AddMcp(*group, action_);
      } else if (names.kind == schema::kGuardrail) {
        AddFindings(*group, f_.list, action_);
      } else if (names.kind == schema::kWebhook) {
        WithName(Leaf(group, "test", "Send a test event", [this](Session& s) { return WebhooksTest(s, f_.id); }));
      } else if (names.kind == schema::kCatalog) {
        Catalog(group);
      }
    }
    Files();
    Cluster();
    Backups();
    Rest();
    Local();
    AddUpgradeCheck(*Group("upgrade", "Prepare a cluster of the previous release for this one"), action_);
    AddKubernetes(*Group("kubernetes", "Run the hooks of the Helm chart, inside a pod"), action_, f_.local);
    for (const auto& [group, name] : {std::pair("keys", "list"), {"tokens", "list"}, {"nodes", "list"},
                                      {"backup", "list"}, {"sync", "conflicts"}, {"usage", "limits"}}) {
      AddListFlags(app_.get_subcommand(group)->get_subcommand(name), f_.list);
    }
    AddListFlags(app_.get_subcommand("cluster")->get_subcommand("members-key")->get_subcommand("list"), f_.list);
  }

 private:
  CLI::App* Group(const std::string& name, const std::string& help) {
    CLI::App* group = app_.add_subcommand(name, help);
    group->require_subcommand(1);
    return group;
  }

  CLI::App* Leaf(CLI::App* parent, const std::string& name, const std::string& help, Action action) {
    CLI::App* leaf = parent->add_subcommand(name, help);
    leaf->callback([this, action = std::move(action)] { action_ = action; });
    return leaf;
  }

  CLI::App* WithId(CLI::App* leaf) {
    leaf->add_option("ID", f_.id)->required();
    return leaf;
  }

  void Get(CLI::App* group, const std::string& help, const Action& get) {
    WithId(Leaf(group, "get", help, [this, get](Session& s) { return f_.etag ? PrintEntityTag(s, get) : get(s); }))
        ->add_flag("--etag", f_.etag, "Print only its tag, for --if-match");
  }

  void Input(CLI::App* leaf) {
    leaf->add_option("-f,--file", f_.files, "Files or folders with JSON or YAML documents; - for stdin")->required();
  }

  void File(CLI::App* leaf) {
    Input(leaf);
    AddWriteFlags(leaf, f_.write);
    AddApplyFlags(leaf, f_.apply, true);
  }

  void Files() {
    CLI::App* apply = Leaf(&app_, "apply", "Create or replace the entities in policy files, atomically",
                           [this](Session& s) { return ApplyFiles(s, "", f_.files, f_.apply, f_.write); });
    File(apply);
    AddExactFlags(apply, f_.apply);
    CLI::App* diff = Leaf(&app_, "diff", "Show what apply would change; exit code 9 if there are changes",
                          [this](Session& s) { return DiffFiles(s, f_.files, f_.apply); });
    Input(diff);
    AddApplyFlags(diff, f_.apply, false);
    AddExactFlags(diff, f_.apply);
    CLI::App* exporting = Leaf(&app_, "export", "Print the policy as documents for apply, without secrets",
                               [this](Session& s) { return Export(s, f_.kinds, f_.apply.keep_self_service); });
    exporting->add_option("KIND", f_.kinds, "Kinds to export, such as Alias");
    exporting->add_flag("--without-self-service", f_.apply.keep_self_service,
                        "Omit the keys and limits that teams manage");
    CLI::App* litellm = Leaf(Group("import", "Convert the configuration of another gateway"), "litellm",
                             "Convert the models, teams, keys and spend of a LiteLLM proxy",
                             [this](Session& s) { return ImportLiteLlm(s, f_.import, f_.apply, f_.write); });
    litellm->add_option("CONFIG", f_.import.paths, "Files: config.yaml, /team/list, /key/list; - for stdin");
    litellm->add_option("--from", f_.import.url, "URL of a running proxy, whose key is in LITELLM_MASTER_KEY");
    litellm->add_option("--from-key-file", f_.import.key_file, "File with that key instead; - for stdin")
        ->needs("--from");
    litellm->add_option("--from-ca-file", f_.import.ca_file, "PEM file with the CAs of that proxy")->needs("--from");
    litellm->add_flag("--apply", f_.import.apply, "Apply the documents instead of printing them");
    litellm->add_flag("--all-notes", f_.import.all_notes, "Do not fold repeated notes");
    AddWriteFlags(litellm, f_.write);
    AddApplyFlags(litellm, f_.apply, true);
  }

  void Keys() {
    CLI::App* keys = Group("keys", "Manage API keys");
    CLI::App* create = Leaf(keys, "create", "Create a key and print its secret once",
                            [this](Session& s) { return KeysCreate(s, f_.key, f_.write); });
    AddFieldFlags(*create, schema::kAuthKey, f_.key.values);
    create->get_option("--name")->required();
    AddBudgetFlags(create, f_.key);
    AddWriteFlags(create, f_.write);
    AddMetadataFlag(Leaf(keys, "list", "List keys", [](Session& s) { return KeysList(s); }), f_.list);
    Leaf(keys, "find", "Show the key whose secret is on stdin", [this](Session& s) {
      return KeysFind(s, f_.id);
    })->add_option("--sha256", f_.id, "The secret's hash instead, as 64 hex digits");
    Get(keys, "Show a key", [this](Session& s) { return KeysGet(s, f_.id); });
    CLI::App* update =
        WithId(Leaf(keys, "update", "Change the given fields of a key",
                    [this](Session& s) { return KeysUpdate(s, f_.id, f_.key, f_.write); }));
    AddFieldFlags(*update, schema::kAuthKey, f_.key.values);
    AddWriteFlags(update, f_.write);
    CLI::App* rotate =
        WithId(Leaf(keys, "rotate", "Replace the secret; the old one stops working after --overlap",
                    [this](Session& s) { return KeysRotate(s, f_.id, f_.overlap, f_.write); }));
    rotate->add_option("--overlap", f_.overlap, "Keep the old secret valid this long, such as 60s");
    AddWriteFlags(rotate, f_.write);
    const Action revoke = [this](Session& s) { return KeysDeactivate(s, f_.id, f_.write); };
    const char* const help = "Revoke a key permanently on all nodes";
    AddWriteFlags(WithId(Leaf(keys, "revoke", help, revoke)), f_.write);
    AddWriteFlags(WithId(Hide(Leaf(keys, "deactivate", help, revoke))), f_.write);
    AddWriteFlags(WithId(Leaf(keys, "delete", "Delete a key",
                              [this](Session& s) { return KeysDelete(s, f_.id, f_.write); })),
                  f_.write);
    AddTeamFlag(*create, f_.key.values);
    AddTeamFlag(*update, f_.key.values);
    AddPeople(*Group("people", "List people, and block, sign out or erase one"), f_.list, action_);
    AddObjects(*Group("objects", "List the owners of files and other stored objects, and assign them"), f_.list,
               action_);
  }

  CLI::App* Entity(std::string_view name) {
    const std::string kind(name);
    CLI::App* app = Group(std::string(schema::InfoOfKind(kind).names.group), std::string(CommandsOf(kind).about));
    CLI::App* list = Leaf(app, "list", "List all entries", [kind](Session& s) { return EntityList(s, kind); });
    AddListFlags(list, f_.list);
    if (kind == schema::kTeam) {
      AddMetadataFlag(list, f_.list);
    }
    Get(app, "Show one entry", [this, kind](Session& s) { return EntityGet(s, kind, f_.id); });
    AddSet(*app, kind, action_);
    File(Leaf(app, "apply", "Create or replace entries from files",
              [this, kind](Session& s) { return ApplyFiles(s, kind, f_.files, f_.apply, f_.write); }));
    CLI::App* remove = WithId(Leaf(app, "delete", "Delete an entry", [this, kind](Session& s) {
      WarnOfDependents(s, kind, f_.id);
      return EntityDelete(s, kind, f_.id, f_.write);
    }));
    if (kind == schema::kTeam) {
      remove->add_flag("--disable-keys", f_.write.disable_keys,
                       "Disable its working keys; without this they prevent it");
    }
    AddWriteFlags(remove, f_.write);
    return app;
  }

  void Catalog(CLI::App* group) {
    WithName(Leaf(group, "show", "Show a model's limits, capabilities and prices", [this](Session& s) {
      return CatalogShow(s, f_.id);
    }));
    AddWriteFlags(AddCatalogImport(*group, f_.write, f_.slow, action_), f_.write);
    AddCatalogConvert(*group, f_.local, action_);
  }

  void Failover() {
    CLI::App* failover = Group("failover", "Inspect and transfer leadership");
    Watched(Leaf(failover, "status", "Show the leader, lease and voters",
                 [this](Session& s) { return Repeat(s, f_.watch, [&s] { return FailoverStatus(s); }); }),
            "--watch,-w", "Refresh continuously");
    Leaf(failover, "to", "Switch over to a node; default: the best candidate",
         [this](Session& s) { return FailoverTo(s, f_.id); })
        ->add_option("ID", f_.id);
    AddRegionSwitch(*failover, action_);
    Leaf(failover, "history", "List the leadership changes seen by this node",
         [](Session& s) { return FailoverHistory(s); });
    Leaf(failover, "explain", "Explain why a failover would fail or wait, and how long it takes",
         [](Session& s) { return FailoverExplain(s); });
    CLI::App* voters = Group("voters", "Manage the nodes that elect the leader");
    Leaf(voters, "list", "List the voters", [](Session& s) { return VotersList(s); });
    Leaf(voters, "add", "Add two voters", [this](Session& s) { return VotersAdd(s, f_.nodes); })
        ->add_option("ID", f_.nodes)->required()->expected(2);
    Leaf(voters, "remove", "Remove two voters", [this](Session& s) { return VotersRemove(s, f_.nodes); })
        ->add_option("ID", f_.nodes)->required()->expected(2);
    Leaf(voters, "unsafe-recover", "Make this node the only voter after the majority is permanently lost",
         [this](Session& s) { return VotersUnsafeRecover(s, f_.id); })
        ->add_option("--cluster-id", f_.id, "Cluster id, as confirmation; prompted for if omitted");
  }

  void Cluster() {
    CLI::App* nodes = Group("nodes", "Manage cluster members");
    Watched(Leaf(nodes, "list", "List the members as seen by this node",
                 [this](Session& s) { return Repeat(s, f_.watch, [&s] { return NodesList(s); }); }),
            "--watch,-w", "Refresh continuously");
    WithId(Leaf(nodes, "get", "Show one entry", [this](Session& s) { return NodesGet(s, f_.id); }));
    WithId(Leaf(nodes, "remove", "Remove a node that failed or left",
                [this](Session& s) { return NodesRemove(s, f_.id); }));
    Leaf(nodes, "contact", "Find the cluster again at another node's current IP address",
         [this](Session& s) { return NodesContact(s, f_.id); })
        ->add_option("ADDRESS", f_.id)
        ->required();
    CLI::App* drain = Leaf(nodes, "drain", "Transfer leadership and keep the node from leading; see also cordon",
                           [this](Session& s) { return NodesDrain(s, f_.self ? "" : f_.id, true); });
    CLI::Option* which = drain->add_option("ID", f_.id);
    drain->add_flag("--self", f_.self, "Drain the node that you are connected to")->excludes(which);
    Leaf(nodes, "undrain", "Let a node lead again; default: the connected node",
         [this](Session& s) { return NodesDrain(s, f_.id, false); })
        ->add_option("ID", f_.id);
    AddCordons(*nodes, action_);
    Failover();
    CLI::App* sync = Group("sync", "Inspect policy replication");
    Leaf(sync, "status", "Show whether this node has caught up", [](Session& s) { return SyncStatus(s); });
    Leaf(sync, "peers", "Show the replication lag of each member", [](Session& s) { return SyncPeers(s); });
    Leaf(sync, "verify", "Check and compare the policy of all members",
         [this](Session& s) { return SyncVerify(s, f_.repair); })
        ->add_flag("--repair", f_.repair, "Repair inconsistencies without losing writes");
    Leaf(sync, "conflicts", "List rows with concurrent writes",
         [](Session& s) { return SyncConflicts(s); });
    CLI::App* keyring = Group("keyring", "Manage gossip encryption keys");
    Leaf(keyring, "list", "List key fingerprints and the nodes that lack "
                          "them", [](Session& s) { return KeyringList(s); });
    CLI::App* install = Leaf(keyring, "install", "Install a key on all members, for decryption",
                             [this](Session& s) { return KeyringInstall(s, f_.file); });
    install->add_option("-f,--file", f_.file, "File with base64 of 16, 24 or 32 bytes; - for stdin")->required();
    WithId(Leaf(keyring, "use", "Encrypt with the key that has this fingerprint",
                [this](Session& s) { return KeyringUse(s, f_.id); }));
    WithId(Leaf(keyring, "remove", "Remove the key that has this fingerprint",
                [this](Session& s) { return KeyringRemove(s, f_.id); }));
    CLI::App& cluster = *Group("cluster", "Control which nodes may join");
    AddInvitations(cluster, action_);
    AddMembersKey(cluster, action_);
  }

  void Backups() {
    CLI::App* backup = Group("backup", "Manage backups of policy, budgets, usage and the audit log");
    Slow(backup, "create", "Create an online backup", [this](Session& s) { return BackupCreate(s, f_.id); })
        ->add_option("NAME", f_.id, "Default: the time and the node id");
    Leaf(backup, "list", "List backups, in descending order of name", [](Session& s) { return BackupList(s); });
    WithName(Slow(backup, "verify", "Check a backup", [this](Session& s) { return BackupVerify(s, f_.id); }));
    WithName(Slow(backup, "delete", "Delete a backup", [this](Session& s) { return BackupDelete(s, f_.id); }));
    AddRestoreFlags(WithName(Slow(backup, "restore", "Merge a backup, and list the newer values that are kept",
                                  [this](Session& s) { return BackupRestore(s, f_.id, f_.restore); })),
                    f_.restore);
    AddBackupTransfer(*backup, action_, f_.local);
  }

  CLI::App* Slow(CLI::App* parent, const std::string& name, const std::string& help, Action action) {
    CLI::App* leaf = parent->add_subcommand(name, help);
    leaf->callback([this, action = std::move(action)] {
      action_ = action;
      f_.slow = true;
    });
    return leaf;
  }

  CLI::App* WithName(CLI::App* leaf) {
    leaf->add_option("NAME", f_.id)->required();
    return leaf;
  }

  void Explaining() {
    CLI::App* explain = Leaf(&app_, "explain", "Explain how a request would be handled",
                             [this](Session& s) { return Explain(s, f_.explained); });
    Hide(explain->add_option("REQUEST_ID", f_.explained.request_id));  // This is `requests get`.
    explain->add_option("-f,--file", f_.explained.file, "JSON body of a new request; - for stdin");
    explain->add_option("--as", f_.explained.key, "Id or name of the sending key");
    explain->add_option("--person", f_.explained.person, "Person for whom the key sends it");
    explain->add_option("-H,--header", f_.explained.headers, "Name of a header that the client sends; repeatable")
        ->allow_extra_args(false);
    explain->add_option("--path", f_.explained.path, "Request path")->capture_default_str();
  }

  void Rest() {
    Explaining();
    CLI::App* config = Group("config", "Inspect settings");
    Leaf(config, "view", "Show the node's effective settings and their sources",
         [](Session& s) { return ConfigView(s); });
    OnThisMachine(config, "validate", "Validate this machine's settings",
                  [this](Session& s) { return ConfigValidate(s, f_.settings_file); })
        ->add_option("-f,--file", f_.settings_file, "Settings file; default: the one that the processes use")
        ->envname("AURORA_CONFIG");
    OnThisMachine(config, "reference", "Print the configuration reference as Markdown", ConfigReference);
    OnThisMachine(config, "schema", "Print the JSON Schema of the settings file, for editors", ConfigSchema);
    CLI::App* debug = Group("debug", "Collect diagnostics");
    Leaf(debug, "exchanges", "List the requests in flight, without content", DebugExchanges);
    Leaf(debug, "bundle",
         "Write a support bundle without secrets",
         [this](Session& s) { return DebugBundle(s, f_.bundle); })
        ->add_option("-f,--file", f_.bundle, "Output file; must not exist")
        ->capture_default_str();
    CLI::App* usage = Group("usage", "Report usage, costs and limits");
    AddLimits(*usage, action_);
    reconcile::AddReconcile(*usage, action_);
    CLI::App* requests = Group("requests", "Inspect the request log");
    AddReports(*usage, *requests, f_.list, action_);
    AddErasure(*app_.get_subcommand("people"), *requests, action_);
    Leaf(requests, "get", "Show who sent a request and how it was handled",
         [this](Session& s) { return Explain(s, f_.explained); })
        ->add_option("REQUEST_ID", f_.explained.request_id)
        ->required();
    CLI::App* follow = Leaf(requests, "tail", "Show the last ten requests",
                            [this](Session& s) { return RequestsTail(s, f_.traffic, f_.watch); });
    AddTrafficFlags(follow, f_.traffic);
    Watched(follow, "--follow,-F", "Keep printing new entries");
    CLI::App* reprice = Leaf(usage, "reprice", "Recalculate past costs with the current prices",
                             [this](Session& s) { return UsageReprice(s, f_.since, f_.until); });
    reprice->add_option("--since,--from", f_.since, "A time, a date, or a duration before now (720h)")->required();
    reprice->add_option("--until,--to", f_.until, "A time, a date, or a duration before now");
    CLI::App* tail =
        Leaf(Group("events", "Inspect this node's events"), "tail", "Show the latest events",
             [this](Session& s) { return EventsTail(s, f_.after, f_.severity, f_.watch); });
    tail->add_option("--search", f_.list.search, "Only events with all these words");
    tail->add_option("--severity", f_.severity, "Lowest severity to show: info, warning or critical");
    tail->add_option("--after", f_.after, "Only events after this sequence number");
    Watched(tail, "--follow,-F", "Keep printing new entries");
    AddAudit(*Group("audit", "Inspect the audit log of all nodes"), action_);
    AddChanges(app_, action_);
    AddRehearse(app_, action_);
  }

  void Local() {
    CLI::App* context = Group("context", "Manage saved connections");
    OnThisMachine(context, "list", "List all entries", ContextList);
    OnThisMachine(context, "current", "Show the current context", ContextCurrent);
    // --addr, --token-file and --ca-cert are flags of the program itself.
    WithId(OnThisMachine(context, "add", "Save --addr, --token-file and --ca-cert under a name",
                         [this](Session& s) {
                           if (!globals_.token.empty()) {
                             return s.Fail(kUsage, "--token: is not stored in a context; write it to a file only you "
                                                   "can read and give --token-file");
                           }
                           return ContextAdd(s, f_.id,
                                             {globals_.addr, globals_.token_file, globals_.ca_cert});
                         }));
    WithId(OnThisMachine(context, "use", "Select a context", [this](Session& s) { return ContextUse(s, f_.id); }));
    WithId(OnThisMachine(context, "remove", "Delete a context",
                         [this](Session& s) { return ContextRemove(s, f_.id); }));
  }

  CLI::App* OnThisMachine(CLI::App* parent, const std::string& name, const std::string& help, Action action) {
    CLI::App* leaf = parent->add_subcommand(name, help);
    leaf->callback([this, action = std::move(action)] {
      action_ = action;
      f_.local = true;
    });
    return leaf;
  }

  void Watched(CLI::App* leaf, const std::string& flag, const std::string& help) {
    leaf->add_flag(flag, f_.watch.on, help);
    leaf->add_option("--interval", f_.interval, "Refresh interval")->capture_default_str();
  }

  CLI::App& app_;
  Flags& f_;
  Action& action_;
  const Globals& globals_;
};

}  // namespace

int Run(const std::vector<std::string>& arguments,
        const std::map<std::string, std::string>& environment, std::istream& in, std::ostream& out,
        std::ostream& err) {
  CLI::App app("aurora-ctl: manage Aurora nodes", "aurora-ctl");
  Globals globals;
  Flags flags;
  Action action;
  app.footer(kFooter);
  app.set_version_flag("--version", "aurora-ctl " AURORA_VERSION);
  app.require_subcommand(1);
  app.fallthrough();
  app.failure_message(NotUnderstood);
  app.add_option("--addr", globals.addr, "HOST:PORT or unix://PATH of a control plane");
  app.add_option("--token", globals.token,
                 "Admin token; prefer --token-file or AURORA_CTL_TOKEN");
  app.add_option("--token-file", globals.token_file, "File with the admin token");
  app.add_option("--ca-cert", globals.ca_cert, "CA certificate (PEM) of the control plane; enables TLS");
  app.add_option("--context", globals.context, "Saved context to use");
  app.add_option("--node", globals.node, "Forward the call to this member");
  app.add_option("--if-match", globals.if_match, "Write only if the entity still has this tag of `get --etag`");
  app.add_option("--timeout", globals.timeout, "Timeout per call (default 10s; backups 10m; audit verify at least 2m)");
  app.add_option("-o,--output", globals.output)
      ->transform(CLI::IsMember({"table", "wide", "json", "yaml", "csv"}, CLI::ignore_case))
      ->capture_default_str();
  Builder builder(app, flags, action, globals);  // the callbacks below refer to it
  builder.All();
  bool local = false;
  CLI::App* completion = app.add_subcommand("completion", "Print a shell completion script");
  completion->add_option("SHELL", flags.shell)
      ->required()
      ->transform(CLI::IsMember({"bash", "zsh", "fish"}, CLI::ignore_case));
  completion->callback([&] {
    local = true;
    out << Completion(flags.shell, TreeOf(app));
  });
  app.add_subcommand("version", "Print the version")->callback([&] {
    local = true;
    out << "aurora-ctl " << AURORA_VERSION << "\n";
  });
  app.add_subcommand("reference", "Print this command reference as Markdown")->callback([&] {
    local = true;
    out << Reference(app);
  });
  ArrangeHelp(app);
  std::vector<const char*> argv = {"aurora-ctl"};
  for (const std::string& argument : arguments) {
    argv.push_back(argument.c_str());
  }
  if (const int code = ParseArguments(app, static_cast<int>(argv.size()), argv.data()); code >= 0) {
    return code == 0 ? kOk : kUsage;
  }
  if (local) {
    return kOk;
  }
  Session session{in, out, err, environment, FormatOf(globals.output), nullptr, flags.list, ReviewOf(app)};
  const auto interval = config::ParseDuration(flags.interval);
  if (!interval.has_value() || interval->millis() < 1) {
    return session.Fail(kUsage, "--interval: want a duration such as 2s");
  }
  flags.watch.interval = *interval;
  if (flags.local) {
    return action(session);
  }
  globals.signs_in = app.got_subcommand("login") || app.got_subcommand("logout") || app.got_subcommand("sign-in");
  auto options = Connect(session, globals, flags.slow);
  if (!options.ok()) {
    return session.Fail(kUsage, Std(options.status().message()));
  }
  session.client = std::make_unique<Client>(*std::move(options));
  const int code = action(session);
  OfferUndo(session);
  return code;
}

}  // namespace aurora::ctl
