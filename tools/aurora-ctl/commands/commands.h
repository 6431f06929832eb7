// The commands. Each prints its answer on session.out and returns an exit code. Thread: one. Errors: one line on stderr
// that says what to do next.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "shared/base/time.h"
#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace CLI {
class App;
}  // namespace CLI

namespace aurora::ctl {

// --- keys ---
struct KeyFlags {
  FlagValues values;
  std::optional<double> budget_usd;    // of a new key
  std::string budget_period = "month";
};

int KeysList(Session& session);
// Without `sha256` it reads the secret from stdin.
int KeysFind(Session& session, const std::string& sha256);
int KeysGet(Session& session, const std::string& id);
int KeysCreate(Session& session, const KeyFlags& flags, const WriteFlags& write);
int KeysUpdate(Session& session, const std::string& id, const KeyFlags& flags,
               const WriteFlags& write);
int KeysRotate(Session& session, const std::string& id, const std::string& overlap,
               const WriteFlags& write);
int KeysDeactivate(Session& session, const std::string& id, const WriteFlags& write);
int KeysDelete(Session& session, const std::string& id, const WriteFlags& write);

// --- All other kinds; `kind` as in documents: Provider, Guardrail, … ---
int EntityList(Session& session, const std::string& kind);
int EntityGet(Session& session, const std::string& kind, const std::string& id);
// Runs `get`, and prints the tag of its entity instead of the entity.
int PrintEntityTag(Session& session, const std::function<int(Session&)>& get);
// Warns of the entities that use this one. A person at a terminal is then asked before the write.
void WarnOfDependents(Session& session, const std::string& kind, const std::string& id);
// The same for what an apply would prune. Entities that it replaces or prunes too are not named.
void WarnOfPrunedDependents(Session& session, v1::ApplyRequest request);
int EntityDelete(Session& session, const std::string& kind, const std::string& id,
                 const WriteFlags& write);
int WebhooksTest(Session& session, const std::string& name);
// Encrypts the credentials of each stored provider with the node's present key, if they use another one.
int ProvidersReseal(Session& session, const WriteFlags& write);
// The models that each provider of the node reported, and why a list cannot be read.
int ProvidersStatus(Session& session);
// `which`: "served", "stored", or "" for the served ones in a table and the stored ones in other formats.
int ModelsList(Session& session, const std::string& which);
// Asks a provider for its list of models with each of its keys.
int ProvidersTest(Session& session, const std::string& name);
// What becomes of a request by the guardrails and workflows that are stored now. Sends nothing to a provider.
struct TestedRequest {
  std::string file;
  std::string path = "/v1/chat/completions";
  std::string user_path;
  std::string provider;  // "" = the one that the model's name begins with
};
int WorkflowTest(Session& session, const TestedRequest& request);
// Each adds the commands of its kind to `group`.
void AddMcp(CLI::App& group, std::function<int(Session&)>& action);
void AddWorkflowTest(CLI::App& group, std::function<int(Session&)>& action);
// What would become of a request now, and by which rules; or what became of the one with this id.
struct ExplainedRequest {
  std::string request_id;
  std::string file;
  std::string key;  // id or name
  std::string person;
  std::string path = "/v1/chat/completions";
  std::vector<std::string> headers;  // "NAME" or "NAME: VALUE"
};
int Explain(Session& session, const ExplainedRequest& asked);
int WorkflowDeactivate(Session& session, const std::string& id, const WriteFlags& write);

// --- files (docs/reference/policy-files.md) ---
struct ApplyFlags {
  std::string owner;
  bool prune = false;
  bool dry_run = false;
  bool keep_disabled = false;
  bool exact = false;
  bool keep_self_service = false;
  bool adopt = true;  // not for a settings file whose owner is only implied
};
// `kind` "" = any.
int ApplyFiles(Session& session, const std::string& kind, const std::vector<std::string>& paths,
               const ApplyFlags& flags, const WriteFlags& write);
// kDiff if an apply would change something.
int DiffFiles(Session& session, const std::vector<std::string>& paths, const ApplyFlags& flags);
// Empty `kinds`: all.
int Export(Session& session, const std::vector<std::string>& kinds, bool without_self_service);
struct ImportFlags {
  std::vector<std::string> paths;
  std::string url = {};  // of a running proxy
  std::string key_file = {};
  std::string ca_file = {};
  bool apply = false;  // apply the documents instead of printing them
  bool all_notes = false;
};
int ImportLiteLlm(Session& session, const ImportFlags& import, const ApplyFlags& flags, const WriteFlags& write);

// --- the cluster ---
int NodesList(Session& session);
int NodesGet(Session& session, const std::string& node_id);
int NodesRemove(Session& session, const std::string& node_id);
int NodesContact(Session& session, const std::string& address);
// `node_id` "": the node that answers.
int NodesDrain(Session& session, const std::string& node_id, bool drain);
void AddCordons(CLI::App& nodes, std::function<int(Session&)>& action);
// Adds `failover region`.
void AddRegionSwitch(CLI::App& failover, std::function<int(Session&)>& action);
int FailoverStatus(Session& session);
int FailoverExplain(Session& session);
int FailoverHistory(Session& session);
int FailoverTo(Session& session, const std::string& node_id);  // "": the best one
// Adds `upgrade check`.
void AddUpgradeCheck(CLI::App& upgrade, std::function<int(Session&)>& action);
int VotersList(Session& session);
int VotersAdd(Session& session, const std::vector<std::string>& nodes);
int VotersRemove(Session& session, const std::vector<std::string>& nodes);
int VotersUnsafeRecover(Session& session, std::string cluster_id);  // "": the operator is asked for it
int SyncStatus(Session& session);
int SyncVerify(Session& session, bool repair);
int SyncPeers(Session& session);
int SyncConflicts(Session& session);
int KeyringList(Session& session);
// `path`: a file with the key in base64, "-" = stdin.
int KeyringInstall(Session& session, const std::string& path);
int KeyringUse(Session& session, const std::string& fingerprint);
int KeyringRemove(Session& session, const std::string& fingerprint);
// Adds `members-key list|revoke` to `cluster`. A parsed command puts its work into `action`.
void AddMembersKey(CLI::App& cluster, std::function<int(Session&)>& action);

// --- who may administer (docs/reference/admin-access.md) ---
// Signs in at the OpenID provider of the node and keeps the result for this address.
struct LoginFlags {
  std::string issuer;     // "" = the node says it
  std::string client_id;  // the same
  std::string scopes;     // the same
  std::string ca_file;    // PEM for the provider; "" = the system's CAs
  bool browser = true;    // false: only prints the address
  bool use_proxy = false;
  std::string gateway;  // its public URL, for a test of developer sign-in
};
int Login(Session& session, const LoginFlags& flags);
int Logout(Session& session);
// Shows the claims of a real login, and its key at `flags.gateway` or else its role at the node. Saves nothing.
int SignInTest(Session& session, const LoginFlags& flags);
// Adds `tokens create|list|get|rotate|revoke`, `whoami`, `login` and `logout`. A parsed command puts its work into
// `action`.
void AddAccess(CLI::App& app, std::function<int(Session&)>& action);

// --- backups of one node ---
int BackupCreate(Session& session, const std::string& name);  // "": the node chooses a name
int BackupList(Session& session);
int BackupVerify(Session& session, const std::string& name);
int BackupDelete(Session& session, const std::string& name);
struct RestoreFlags {
  bool new_cluster = false;
  bool exact = false;
  bool restore_secrets = false;
  WriteFlags write;
};
void AddRestoreFlags(CLI::App* command, RestoreFlags& flags);
int BackupRestore(Session& session, const std::string& name, const RestoreFlags& flags);
// Adds `download` and `import`. `local` is set if the chosen command needs no connection.
void AddBackupTransfer(CLI::App& backup, std::function<int(Session&)>& action, bool& local);
void AddKubernetes(CLI::App& group, std::function<int(Session&)>& action, bool& local);

// --- the rest ---
// Again and again, `interval` apart, until stdout takes no more.
struct Watch {
  bool on = false;
  Duration interval = Duration::Seconds(2);
};
template <class Once>
int Repeat(Session& session, const Watch& watch, Once once) {
  int code = once();
  while (watch.on && session.out.good()) {
    std::this_thread::sleep_for(std::chrono::microseconds(watch.interval.micros()));
    session.out << "\n";
    code = once();
  }
  return code;
}

int StatusCommand(Session& session, const Watch& watch);
int ConfigView(Session& session);
// Checks the settings on this machine as both processes would read them. `path` "": the default file.
int ConfigValidate(Session& session, const std::string& path);
// Prints docs/reference/configuration.md.
int ConfigReference(Session& session);
int ConfigSchema(Session& session);
int DebugExchanges(Session& session);
// Writes the node's information about itself to a new file.
int DebugBundle(Session& session, const std::string& path);

// The id of the key that has this name, or `text` itself: an id, or a name that the node then says it does not have.
// InvalidArgument lists the candidates of an ambiguous text (shared/schema/key_names.h).
absl::StatusOr<std::string> KeyId(Session& session, const std::string& text);
// The same for fields in which the node takes an id or a name: a text that it cannot mistake for another key.
absl::StatusOr<std::string> KeyReference(Session& session, const std::string& text);
// The same for questions about the past, where a revoked key counts like any other. Warns of a name that no key has.
absl::StatusOr<std::string> UsedKeyId(Session& session, const std::string& text);

// Which requests count.
struct TrafficFlags {
  std::string since;
  std::string until;
  std::string key;  // id or name
  std::string user_path;
  std::string provider;
  std::string model;
  std::string node;
  std::string period;
  std::string time_zone;
  std::string alias;
  std::string tag;
  std::string person;
  std::string session;
  std::string status;
  std::string search;
  std::string guardrail;
  std::string rule;
  std::string effect;
  std::string sort;
  std::string min_latency;
  std::string min_cost;
  bool errors = false;
  bool no_total = false;
};
int UsageSummary(Session& session, const TrafficFlags& flags, const std::string& group_by);
int UsageKeys(Session& session, const std::string& user_path, const std::string& state);
int UsageTeams(Session& session, const TrafficFlags& flags, bool recursive);
// Adds `usage summary|keys|teams|log` and `requests list`.
void AddReports(CLI::App& usage, CLI::App& requests, ListFlags& list, std::function<int(Session&)>& action);
int GuardrailFindings(Session& session, const TrafficFlags& flags, const std::string& group_by);
void AddFindings(CLI::App& guardrails, ListFlags& list, std::function<int(Session&)>& action);
// An entry of the request log with its cost in dollars, as tables and CSV show it.
nlohmann::ordered_json ShownRequest(Format format, nlohmann::ordered_json entry);
int RequestsList(Session& session, const TrafficFlags& flags, int limit);
int RequestsTail(Session& session, const TrafficFlags& flags, const Watch& watch);
// Computes the costs of that time anew, by the prices of now.
// Adds `limits` to `usage`.
void AddLimits(CLI::App& usage, std::function<int(Session&)>& action);
int UsageReprice(Session& session, const std::string& since, const std::string& until);
int EventsTail(Session& session, int64_t after, const std::string& severity, const Watch& follow);
// Adds `changes` and `undo`.
void AddChanges(CLI::App& app, std::function<int(Session&)>& action);
// Adds the commands of the audit log.
void AddAudit(CLI::App& audit, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
