#include "tools/aurora/run.h"

#include <csignal>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/lock_file.h"
#include "shared/rolepage/mapped_page.h"
#include "tools/aurora-ctl/mistakes.h"
#include "tools/aurora/first_key.h"
#include "tools/aurora/settings.h"
#include "tools/aurora/supervisor.h"

namespace aurora::launcher {
namespace {

constexpr int kGoOn = -1;
constexpr Duration kLook = Duration::Millis(10);
constexpr Duration kReadyWithin = Duration::Seconds(30);
constexpr int64_t kOwnByte = 2;  // of the role page; the two processes lock the bytes before it

constexpr const char* kFooter =
    "OPENAI_API_KEY, ANTHROPIC_API_KEY and similar variables add those providers.\n"
    "Every other setting works too, as a variable or in the file of --config.\n"
    "`aurora reload` applies an edit of that file.\n"
    "Exit codes: 0 ended by Ctrl-C, SIGTERM or SIGHUP; 2 a setting or a port that is taken.";

constexpr const char* kNoProvider =
    "aurora: there is no provider yet, so there are no models. Start it with OPENAI_API_KEY or the like set, or with\n"
    "  --demo, or add one now: aurora ctl providers set openai --type openai --api-key-file FILE\n";

// CLI11 reports errors by exception. Its macro contains the only catch.
int ParseArguments(CLI::App& app, int argc, char** argv) {
  CLI11_PARSE(app, argc, argv);
  return kGoOn;
}

int Fail(const absl::Status& status) {
  std::fprintf(stderr, "aurora: %s\n", std::string(status.message()).c_str());
  return kUsageError;
}

// All but a terminal may lead to a log, which others can read. A container engine logs the output of its first process
// even on a terminal.
bool KeepsText(int fd) {
  return ::getpid() == 1 || ::isatty(fd) == 0;
}

// Starts the processes, looks until the gateway serves, and then says so. Another server on the same port could answer
// for the gateway, so it reads the role page instead of asking the port.
class Start {
 public:
  Start(uv::Loop& loop, Supervisor& supervisor, const Gateway& gateway, rolepage::MappedPage page)
      : supervisor_(supervisor), gateway_(gateway), page_(std::move(page)), look_(loop, [this] { Look(); }) {
    if (!gateway.demo_listen.empty()) {
      supervisor_.Start({"demo-provider", "--listen", gateway.demo_listen}, true);
    }
    supervisor_.Start({"controlplane"});
    look_.StartRepeating(kLook);
  }
  void Stop() { look_.Stop(); }

 private:
  bool Serves() const {
    const rolepage::DataHalf& data = page_.page().data;
    return page_.Held(rolepage::kDataLockByte) && page_.Held(rolepage::kControlLockByte) &&
           data.tick_ns.load(std::memory_order_acquire) > began_ns_ && data.ready.load(std::memory_order_acquire) != 0;
  }

  void Look() {
    // A data plane also starts first, but it would warn that there is no policy yet.
    // Until the bucket is read, it is needed for /readyz.
    if (!data_plane_started_ && (gateway_.awaits_bucket || ::access(gateway_.socket.c_str(), F_OK) == 0)) {
      data_plane_started_ = true;
      // The first request needs the price. In a cluster, another node may have stored one that has not arrived yet.
      if (!gateway_.demo_listen.empty() && !gateway_.clustered) {
        PriceDemoModel(gateway_);
      }
      supervisor_.Start({"dataplane"});
    }
    const absl::StatusOr<std::string> key =
        Serves() ? FirstKey(gateway_) : Unavailable("not ready; " + gateway_.ready_url + " gives the reason");
    const bool is_overdue = uv::Loop::Now() - began_ > kReadyWithin;
    // A leaf without a hub serves, although it cannot list keys.
    if (key.ok() || (is_overdue && Serves())) {
      look_.Stop();
      if (!gateway_.demo_listen.empty()) {
        PriceDemoModel(gateway_);
        AddDemoMcpServer(gateway_);
      }
      Say(key.value_or(""));
      if (!HasProvider(gateway_)) {
        std::fputs(kNoProvider, stderr);
      }
    } else if (!late_ && is_overdue) {
      late_ = true;
      std::fprintf(stderr, "aurora: still not serving (%s); AURORA_LOG_LEVEL=info shows more\n",
                   std::string(key.status().message()).c_str());
    }
  }

  void Say(const std::string& key) const {
    const std::string shown = key.empty()                ? "keys: aurora ctl keys list"
                              : KeepsText(STDOUT_FILENO) ? "key: in " + KeyPath(gateway_)
                                                         : "key: " + key;
    std::printf("aurora: serving on %s  %s\n", gateway_.url.c_str(), shown.c_str());
    std::printf("aurora: dashboard on %s\n", gateway_.dashboard.c_str());
    if (const std::string path = DeclaredKeysPath(gateway_); !path.empty()) {
      std::printf("aurora: keys of the settings file: in %s\n", path.c_str());
    }
    std::fflush(stdout);
  }

  Supervisor& supervisor_;
  const Gateway& gateway_;
  const rolepage::MappedPage page_;
  const uint64_t began_ns_ = rolepage::BoottimeNs();
  const Instant began_ = uv::Loop::Now();
  bool data_plane_started_ = false;
  bool late_ = false;
  uv::Timer look_;
};

void AddClusterFlags(CLI::App& app, ClusterFlags& flags) {
  CLI::Option* create = app.add_flag("--cluster", flags.create,
                                     "make this node the first of a cluster, or with an invitation let it rejoin");
  CLI::Option* join = app.add_flag("--join", flags.join, "join a cluster with the invitation in AURORA_INVITATION");
  join->excludes(create);
  app.add_option("--invitation-file", flags.invitation_file,
                 "file with the invitation, - for stdin (default AURORA_INVITATION_FILE)");
  app.add_flag("--force-new-cluster", flags.force_new, "serve although another cluster remembers this node")
      ->excludes(join, "--invitation-file");

  CLI::Option* renew = app.add_flag("--renew", flags.renew, "renew this hub's expired certificate, and exit");
  renew->excludes(create, join);
  app.add_flag("--replace-keys", flags.replace_keys, "begin to replace the cluster's CA and keys, and exit")
      ->excludes(create, join, renew);
  app.add_flag("--service", flags.service, "apply a cluster flag to the Debian package's systemd units, and start them")
      ->excludes("--demo", "--listen", "--state-dir", "--config");
}

int Supervise(const Gateway& gateway, rolepage::MappedPage page) {
  uv::Loop loop;
  int code = 0;
  {
    Supervisor supervisor(loop, gateway.environment);
    Start start(loop, supervisor, gateway, std::move(page));
    const auto stop = [&] {
      start.Stop();
      supervisor.Stop(0);
    };
    uv::Signal interrupt(loop, SIGINT, stop);
    uv::Signal term(loop, SIGTERM, stop);
    uv::Signal hangup(loop, SIGHUP, [&] {
      stop();
      std::signal(SIGPIPE, SIG_IGN);  // The reader of stderr may have gone with the terminal.
      std::fputs("aurora: SIGHUP stops the gateway; to apply an edited file, use `aurora reload`\n", stderr);
    });
    loop.Run();
    code = supervisor.exit_code();
  }
  return code;
}

}  // namespace

int Run(int argc, char** argv) {
  CLI::App app("Run a local gateway in the foreground. Ctrl-C stops it and keeps its state.", "aurora run");
  Wishes wishes;
  app.add_flag("--demo", wishes.demo, "add a model and an MCP server that need no account; both are called demo");
  app.add_option("--listen", wishes.listen, "HOST:PORT or a port for clients (default 127.0.0.1:8080)");
  app.add_option("--state-dir", wishes.state_dir, "databases and keys (default ~/.local/state/aurora)");
  app.add_option("--config", wishes.config, "YAML file with settings and policy (default AURORA_CONFIG, else none)");
  app.footer(kFooter);
  AddClusterFlags(app, wishes.cluster);
  app.failure_message(ctl::NotUnderstood);
  if (const int code = ParseArguments(app, argc, argv); code != kGoOn) {
    return code == 0 ? 0 : kUsageError;
  }
  if (!wishes.cluster.invitation_file.empty() && !wishes.cluster.join && !wishes.cluster.create) {
    return Fail(InvalidArgument("--invitation-file requires --join or --cluster"));
  }
  if (wishes.cluster.service) {
    const absl::Status status = SetUpService(wishes.cluster, config::ProcessEnvironment());
    return status.ok() ? 0 : Fail(status);
  }
  const absl::StatusOr<Gateway> gateway = Prepare(wishes, config::ProcessEnvironment());
  if (!gateway.ok()) {
    return Fail(gateway.status());
  }
  if (wishes.cluster.ExitsAfterSetup()) {
    return 0;
  }
  const absl::StatusOr<rolepage::LockFile> lock = rolepage::LockFile::Acquire(gateway->state_dir + "/run.lock");
  if (!lock.ok()) {
    return Fail(WithContext("this gateway is already running; --state-dir starts another one", lock.status()));
  }
  absl::StatusOr<rolepage::MappedPage> page = rolepage::MappedPage::Open(gateway->runtime_dir + "/role.page", kOwnByte);
  if (!page.ok()) {
    return Fail(page.status());
  }
  std::fputs(gateway->notes.c_str(), stderr);
  const bool in_container = ::getpid() == 1;
  if ((in_container || gateway->clustered) && wishes.listen.empty() && gateway->loopback_only) {
    std::fprintf(stderr, "aurora: clients outside this %s need --listen 0.0.0.0:8080\n",
                 in_container ? "container" : "machine");
  }
  return Supervise(*gateway, *std::move(page));
}

}  // namespace aurora::launcher
