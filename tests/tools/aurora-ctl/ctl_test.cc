// aurora-ctl with a server that records the requests.
#include <filesystem>
#include <fstream>
#include <sstream>

#include <sys/stat.h>
#include <unistd.h>

#include "shared/config/reference.h"
#include "tests/support/temp_dir.h"
#include "tests/tools/aurora-ctl/ctl_fixture.h"

namespace aurora::ctl {
namespace {

using testing::Admin;
using testing::Fixture;
using testing::Json;

TEST_CASE("a write may take its wait timeout in addition to the timeout of the call") {
  Fixture f;
  CHECK(f.Ctl({"keys", "create", "--name", "k", "--wait", "all", "--wait-timeout-ms", "60000"}) == 0);
  CHECK(f.admin.time_left > std::chrono::seconds(60));
}

TEST_CASE("keys create sends what the flags say and prints the entity with its propagation") {
  Fixture f;
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--models", "a, b", "--providers", "none", "--rpm",
               "60", "--expires", "2999-07-28T10:00:00Z", "-o", "json"}) == 0);
  CHECK(f.admin.token == "Bearer t0ken");
  const v1::AuthKey& sent = f.admin.created.auth_key();
  CHECK(sent.enabled());
  CHECK(sent.allowed_models().values_size() == 2);
  CHECK(sent.has_allowed_providers());
  CHECK(sent.allowed_providers().values_size() == 0);
  CHECK(sent.rate_limits().requests_per_minute() == 60);
  CHECK(sent.expires_at().seconds() == 32490151200);
  const Json body = Json::parse(f.out.str());
  CHECK(body["id"] == "new");
  CHECK(body["value"] == "sk_aur_x");
  CHECK(body["propagation"]["pending"].is_array());
}

TEST_CASE("sync status is the body of REST: enabled alone while clustering is off, peers while it is on") {
  Fixture f;
  CHECK(f.Ctl({"sync", "status", "-o", "json"}) == 0);
  CHECK(Json::parse(f.out.str()).dump() == R"({"enabled":false})");
  f.admin.clustered = true;
  CHECK(f.Ctl({"sync", "status", "-o", "json"}) == 0);
  CHECK(Json::parse(f.out.str())["peers"].size() == 1);
  CHECK(f.Ctl({"sync", "status"}) == 0);
  CHECK(f.out.str().find("peers") == std::string::npos);
}

TEST_CASE("what only a cluster has is a conflict, exit 6, while clustering is off") {
  Fixture f;
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"voters", "list"}, {"failover", "explain"}, {"voters", "unsafe-recover"}}) {
    CHECK(f.Ctl(command) == 6);
    CHECK(f.err.str().find("clustering is off") != std::string::npos);
  }
  f.admin.clustered = true;
  CHECK(f.Ctl({"voters", "list"}) == 0);
}

TEST_CASE("lists follow every page and are one body") {
  Fixture f;
  CHECK(f.Ctl({"keys", "list", "-o", "json"}) == 0);
  const Json body = Json::parse(f.out.str());
  CHECK(body.size() == 1);
  CHECK(body["auth_keys"].size() == 2);
  CHECK(f.Ctl({"-o", "table", "keys", "list"}) == 0);
  CHECK(f.out.str().starts_with("ID  NAME"));
}

TEST_CASE("keys update names only the fields it changes and keeps the other limits") {
  Fixture f;
  CHECK(f.Ctl({"keys", "update", "k1", "--rpm", "5", "--models", "any"}) == 0);
  CHECK(f.admin.updated.update_fields_size() == 2);
  CHECK(f.admin.updated.auth_key().rate_limits().tokens_per_day() == 7);
  CHECK(f.admin.updated.auth_key().rate_limits().requests_per_minute() == 5);
  CHECK_FALSE(f.admin.updated.auth_key().has_allowed_models());
  CHECK(f.Ctl({"keys", "update", "k1"}) == 2);
}

TEST_CASE("deactivate is partial while a member is unreachable, unless only this node was asked") {
  Fixture f;
  CHECK(f.Ctl({"keys", "deactivate", "fine"}) == 0);
  CHECK(f.Ctl({"keys", "deactivate", "lonely"}) == 8);
  CHECK(f.err.str().find("1 of 2 members") != std::string::npos);
  CHECK(f.Ctl({"keys", "deactivate", "lonely", "--wait", "local"}) == 0);
}

TEST_CASE("the second name of a command works, but is neither completed nor in the reference") {
  Fixture f;
  CHECK(f.Ctl({"keys", "revoke", "fine"}) == 0);
  CHECK(f.Ctl({"keys", "deactivate", "fine"}) == 0);

  REQUIRE(f.Ctl({"completion", "bash"}) == 0);
  CHECK(f.out.str().contains(" reencrypt"));
  CHECK_FALSE(f.out.str().contains("reseal"));

  REQUIRE(f.Ctl({"reference"}) == 0);
  CHECK(f.out.str().contains("### keys revoke ID\n"));
  for (const char* const hidden : {"keys deactivate", "providers reseal", "### usage log", "explain [REQUEST_ID]"}) {
    CHECK_FALSE(f.out.str().contains(hidden));
  }
}

TEST_CASE("deactivate is partial while a node that is gone may still serve") {
  Fixture f;
  CHECK(f.Ctl({"keys", "deactivate", "forsaken"}) == 8);
  CHECK_THAT(f.err.str(), Catch::Contains("without this change: n3") && Catch::Contains("aurora-ctl nodes remove"));
}

TEST_CASE("apply creates once and changes nothing the second time") {
  Fixture f;
  const std::string text = "kind: Alias\nname: fast\nspec:\n  targets: [{model: a/b}]\n";
  CHECK(f.Ctl({"apply", "-f", "-", "-o", "json"}, text) == 0);
  CHECK(Json::parse(f.out.str())["applied"][0]["result"] == "created");
  CHECK(f.Ctl({"aliases", "apply", "-f", "-"}, text) == 0);
  CHECK(f.out.str().find("unchanged") != std::string::npos);
  CHECK(f.Ctl({"apply", "-f", "-"}, text + "---\n" + text) == 0);
  CHECK(f.err.str() == "aurora-ctl: - line 6: Alias fast: is described more than once; keep one of them\n");
  CHECK(f.Ctl({"apply", "-f", "-"}, text + "  x: 1\n") == 2);
  CHECK(f.err.str().find("spec.x: no such field") != std::string::npos);
}

TEST_CASE("several files and the files of a folder are one input, in which each keeps its lines") {
  Fixture f;
  const aurora::testing::TempDir dir;
  const auto write = [&dir](const std::string& name, const std::string& text) {
    std::ofstream(dir.Path(name)) << text;
    return dir.Path(name);
  };
  const std::string folder = dir.Path("policy");
  REQUIRE(::mkdir(folder.c_str(), 0700) == 0);
  const std::string one = write("one.yaml", "kind: Alias\nname: one\nspec:\n  targets: [{model: a/b}]\n");
  write("policy/b.json", R"({"kind":"Alias","name":"b","spec":{"targets":[{"model":"a/b"}]}})");
  write("policy/a.yml", "kind: Alias\nname: a\nspec:\n  targets: [{model: a/b}]\n");
  write("policy/README", "no policy");
  CHECK(f.Ctl({"apply", "-f", one, "-f", folder, "-o", "json"}) == 0);
  const Json body = Json::parse(f.out.str());
  std::string names;
  for (const Json& row : body["applied"]) {
    names += row["name"].get<std::string>() + " ";
  }
  CHECK(names == "one a b ");
  const int puts = f.admin.puts;
  const std::string wrong = write("wrong.yaml", "kind: Alias\nname: x\nspec:\n  target: []\n");
  CHECK(f.Ctl({"apply", "-f", one, wrong}) == 2);
  CHECK(f.err.str().starts_with("aurora-ctl: " + wrong + " line 4: Alias x: spec.target: no such field"));
  CHECK(f.admin.puts == puts);
  REQUIRE(::mkdir(dir.Path("none").c_str(), 0700) == 0);
  CHECK(f.Ctl({"apply", "-f", dir.Path("none")}) == 1);
  CHECK(f.err.str().find("no file in it ends in .yaml, .yml or .json") != std::string::npos);
}

TEST_CASE("apply sends nothing when any document is wrong") {
  Fixture f;
  CHECK(f.Ctl({"apply", "-f", "-"},
              R"([{"kind":"Alias","name":"a","spec":{}},{"kind":"Guess","name":"b","spec":{}}])") ==
        2);
  CHECK(f.admin.puts == 0);
  CHECK(f.Ctl({"apply", "-f", "/nonexistent"}) == 1);
}

TEST_CASE("a kind that shares its calls is applied, listed and warned about") {
  Fixture f;
  CHECK(f.Ctl({"guardrails", "apply", "-f", "-", "-o", "json"}, "name: g\nspec:\n  type: pii_redact\n") == 0);
  const Json row = Json::parse(f.out.str())["applied"][0];
  CHECK(row["name"] == "g@now");
  CHECK(row["result"] == "created");
  CHECK(row["warnings"].size() == 1);
  CHECK(f.err.str() == "aurora-ctl: Guardrail g: it surprises\n");
  CHECK(f.admin.entity.entity() == R"({"type":"pii_redact"})");
  CHECK(f.Ctl({"pricing", "list", "-o", "json"}) == 0);
  CHECK(Json::parse(f.out.str())["model_pricing"][0]["name"] == "gPricing");
  CHECK(f.Ctl({"guardrails", "list"}) == 0);
  CHECK(f.out.str().find("gGuardrail  pii_redact") != std::string::npos);
}

TEST_CASE("set writes one entity by flags, and what no flag names stays") {
  Fixture f;
  CHECK(f.Ctl({"budgets", "set", "/team", "--period", "week", "--usd", "50"}) == 0);
  CHECK(f.admin.entity.name() == "path:/team@week");
  Json sent = Json::parse(f.admin.entity.entity());
  CHECK(sent["limit_usd"] == 50);
  CHECK(sent["alert_percent"] == 70);
  CHECK(f.Ctl({"budgets", "set", "/other", "--usd", "7.5"}) == 0);
  CHECK(f.admin.entity.name() == "path:/other@month");
  CHECK(f.Ctl({"budgets", "set", "/other", "--usd", "much"}) == 2);
  CHECK(f.err.str().find("--usd: \"much\" is not allowed, want a number") != std::string::npos);
  CHECK(f.Ctl({"catalog", "set", "g"}) == 2);  // its models need a file
}

TEST_CASE("a new key comes with what the node finds wrong with it") {
  Fixture f;
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--models", "gpt4"}) == 0);
  CHECK(f.err.str().find("aurora-ctl: allowed_models[0]: no provider here has a model \"gpt4\"\n") !=
        std::string::npos);
}

TEST_CASE("a key is made with its budget in one command") {
  Fixture f;
  for (const char* wrong : {"-5", "$5"}) {
    std::ostringstream caught;
    std::streambuf* const before = std::cerr.rdbuf(caught.rdbuf());
    CHECK(f.Ctl({"keys", "create", "--name", "n", "--budget", wrong}) == 2);
    std::cerr.rdbuf(before);
    CHECK(caught.str().starts_with("--budget: "));
    CHECK(caught.str().size() < 150);
  }
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--budget", "50", "--period", "day", "-o", "json"}) == 0);
  CHECK(Json::parse(f.out.str())["value"] == "sk_aur_x");
  CHECK(f.admin.entity.kind() == "Budget");
  CHECK(f.admin.entity.name() == "key:new@day");
  CHECK(Json::parse(f.admin.entity.entity())["limit_usd"] == 50);
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--period", "day"}) == 2);
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--budget", "0,5"}) == 0);
  CHECK(Json::parse(f.admin.entity.entity())["limit_usd"] == 0.5);
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--budget", "0"}) == 0);
  CHECK(Json::parse(f.admin.entity.entity())["limit_usd"] == 0);
  f.admin.created.Clear();
  std::ostringstream caught;
  std::streambuf* const before = std::cerr.rdbuf(caught.rdbuf());
  const int negative = f.Ctl({"keys", "create", "--name", "n", "--budget", "-1"});
  const int sign = f.Ctl({"keys", "create", "--name", "n", "--budget", "5$"});
  std::cerr.rdbuf(before);
  CHECK(negative + sign == 4);
  CHECK(caught.str().find("--budget: want 0 or more, not -1") != std::string::npos);
  CHECK(caught.str().find("--budget: \"5$\" is not allowed, want a number") != std::string::npos);
  CHECK(f.Ctl({"keys", "create", "--name", "n", "--expires", "2020-01-01"}) == 2);
  CHECK(f.err.str().find("--expires: \"2020-01-01\" is in the past") != std::string::npos);
  CHECK(!f.admin.created.has_auth_key());
}

TEST_CASE("workflows test says which workflow applies, and what becomes of the request") {
  Fixture f;
  const std::string body = R"({"model":"openai/gpt","messages":[{"role":"user","content":"I am a@b.org"}]})";
  CHECK(f.Ctl({"workflows", "test", "-f", "-", "--user-path", "/team/x", "-o", "json"}, body) == 0);
  Json out = Json::parse(f.out.str());
  CHECK(out["workflow"] == "openai/#/team");
  CHECK(out["guardrails"].dump() == R"(["gGuardrail"])");
  CHECK(out["result"] == "changed");
  CHECK(out["body"]["messages"][0]["content"] == "I am [EMAIL]");
  CHECK(f.Ctl({"workflows", "test", "-f", "-", "-o", "json"}, R"({"model":"openai/gpt","messages":[]})") == 0);
  out = Json::parse(f.out.str());
  CHECK(out["workflow"].is_null());
  CHECK(out["result"] == "passed");
  CHECK(f.Ctl({"workflows", "test", "-f", "-", "--user-path", "/team", "-o", "json"}, R"({"model":"chat"})") == 0);
  CHECK(Json::parse(f.out.str())["workflow"] == "openai/#/team");  // of the alias's first target
  CHECK(f.err.str().empty());
  CHECK(f.Ctl({"workflows", "test", "-f", "-", "--user-path", "/team", "-o", "json"}, R"({"model":"gpt"})") == 0);
  CHECK(f.err.str().find("warning: the name \"gpt\" does not say which provider serves it") != std::string::npos);
  CHECK(f.Ctl({"workflows", "test", "-f", "-", "--path", "/v2/x"}, body) == 2);
  CHECK(f.err.str().find("--path: \"/v2/x\" is not a path of the client API") != std::string::npos);
  CHECK(f.Ctl({"workflows", "test", "-f", "-"}, "[]") == 2);
  std::string utf16 = "\xff\xfe";
  for (const char c : body) {
    utf16 += {c, '\0'};
  }
  CHECK(f.Ctl({"workflows", "test", "-f", "-", "-o", "json"}, utf16) == 0);
}

TEST_CASE("the node checks every document before the first is written") {
  Fixture f;
  CHECK(f.Ctl({"apply", "-f", "-"}, R"([{"kind":"Budget","name":"path:/@day","spec":{"limit_usd":1}},)"
                                    R"({"kind":"Guardrail","name":"g","spec":{"type":"bad"}}])") == 2);
  CHECK(f.err.str().find("Guardrail g: spec.type: want one of this and that") != std::string::npos);
  CHECK(f.admin.puts == 0);
}

TEST_CASE("status is 7 when the node gives reasons") {
  Fixture f;
  CHECK(f.Ctl({"status", "-o", "yaml"}) == 0);
  CHECK(f.out.str().starts_with("node_id: \"n1\"\n"));
  f.admin.healthy = false;
  CHECK(f.Ctl({"status"}) == 7);
}

TEST_CASE("backup verbs send the name, print what came of it and tell a damaged file from one that is not there") {
  Fixture f;
  CHECK(f.Ctl({"backup", "create"}) == 0);
  CHECK(f.out.str().find("made-up") != std::string::npos);
  CHECK(f.out.str().find("problem") == std::string::npos);
  CHECK(f.Ctl({"backup", "create", "mine", "-o", "json"}) == 0);
  CHECK(nlohmann::json::parse(f.out.str())["name"] == "mine");
  CHECK(f.Ctl({"backup", "list"}) == 0);
  CHECK(f.out.str().find("PROBLEM") != std::string::npos);
  CHECK(f.Ctl({"backup", "verify", "bad"}) == 1);
  CHECK(f.Ctl({"backup", "verify", "gone"}) == 5);
  CHECK(f.Ctl({"backup", "verify"}) == 2);
  CHECK(f.Ctl({"backup", "delete", "mine", "-o", "json"}) == 0);
  CHECK(nlohmann::json::parse(f.out.str()) == nlohmann::json{{"name", "mine"}, {"deleted", true}});
  CHECK(f.Ctl({"backup", "delete", "gone"}) == 5);
  CHECK(f.Ctl({"backup", "delete"}) == 2);
  CHECK(f.Ctl({"backup", "restore", "theirs"}) == 6);
  CHECK(f.err.str().find("--new-cluster") != std::string::npos);
  CHECK(f.Ctl({"backup", "restore", "theirs", "--new-cluster", "-o", "json"}) == 0);
  CHECK(nlohmann::json::parse(f.out.str())["changed"] == 3);
}

TEST_CASE("each failure has its exit code") {
  Fixture f;
  CHECK(f.Ctl({"keys", "get", "gone"}) == 5);
  CHECK(f.Ctl({"aliases", "delete", "a"}) == 4);
  CHECK(f.Ctl({"config", "view"}) == 1);  // unimplemented there
  CHECK(f.Ctl({"--addr", "127.0.0.1:1", "keys", "list"}) == 3);
  CHECK(f.err.str().find("--addr") != std::string::npos);
  CHECK(f.Ctl({"--addr", "nonsense", "keys", "list"}) == 2);
  CHECK(f.Ctl({"keys", "rotate", "a", "--overlap", "soon"}) == 2);
  CHECK(f.Ctl({"keys", "list", "-o", "xml"}) == 2);
  CHECK(f.Ctl({"nonsense"}) == 2);
  CHECK(f.Ctl({}) == 2);
}

TEST_CASE("a spreadsheet of requests says who they were for and what they cost") {
  Fixture f;
  CHECK(f.Ctl({"requests", "list", "-o", "csv"}) == 0);
  CHECK(f.out.str().find(",user_path,cost_nano_usd,") != std::string::npos);
  CHECK(f.out.str().find(",/team,97500,") != std::string::npos);
}

TEST_CASE("a search of requests continues after an empty page and shows its progress") {
  for (const char* const verb : {"list", "tail"}) {
    Fixture f;
    CHECK(f.Ctl({"requests", verb, "--errors", "-o", "csv"}) == 0);
    CHECK(f.out.str().find(",/team,97500,") != std::string::npos);
    CHECK(f.err.str() == "searched back to 1970-01-01T00:01:00Z, 0 found so far\n");
  }
}

TEST_CASE("the unix socket is an address and needs no token") {
  Admin admin;
  const std::string path = "/tmp/aurora-ctl-test-" + std::to_string(::getpid()) + ".sock";
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix://" + path, grpc::InsecureServerCredentials());
  builder.RegisterService(&admin);
  const auto server = builder.BuildAndStart();
  REQUIRE(server != nullptr);
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream err;
  CHECK(Run({"--addr", "unix://" + path, "keys", "create", "--name", "n"}, {}, in, out, err) == 0);
  CHECK(admin.token.empty());
  server->Shutdown();
  ::unlink(path.c_str());
}

TEST_CASE("version and completion need no node") {
  Fixture f;
  f.server->Shutdown();
  CHECK(f.Ctl({"version"}) == 0);
  CHECK(f.out.str().starts_with("aurora-ctl "));
  for (const char* shell : {"bash", "zsh", "fish"}) {
    CHECK(f.Ctl({"completion", shell}) == 0);
    CHECK(f.out.str().find("rotate") != std::string::npos);
  }
}

TEST_CASE("completion covers every command and the new flags") {
  Fixture f;
  for (const char* shell : {"bash", "zsh", "fish"}) {
    REQUIRE(f.Ctl({"completion", shell}) == 0);
    for (const char* word : {"validate", "bundle", "context", "use", "remove"}) {
      INFO(shell << " " << word);
      CHECK(f.out.str().find(word) != std::string::npos);
    }
  }
}

TEST_CASE("config validate needs no node, tells every mistake once and warns beside") {
  const aurora::testing::TempDir dir;
  Fixture f;
  f.server->Shutdown();
  { std::ofstream(dir.Path("bad.toml")) << "[server]\nloops = -1\n[cluster]\nnode_id = \"a b\"\n"; }
  CHECK(f.Ctl({"config", "validate", "-f", dir.Path("bad.toml")}) == 1);
  const std::string said = f.err.str();
  CHECK(said.find("server.loops") != std::string::npos);
  CHECK(said.find("cluster.node_id") != std::string::npos);
  CHECK(said.find("server.loops") == said.rfind("server.loops"));
  { std::ofstream(dir.Path("open.toml")) << "[admin]\nrest_listen = \"0.0.0.0:7949\"\n"; }
  CHECK(f.Ctl({"config", "validate", "-f", dir.Path("open.toml")}) == 1);
  { std::ofstream(dir.Path("good.toml")) << "[server]\nloops = 2\n"; }
  CHECK(f.Ctl({"config", "validate", "-f", dir.Path("good.toml")}) == 0);
  CHECK(f.out.str() == "configuration is valid\n");
}

TEST_CASE("config reference needs no node and prints what docs/reference/configuration.md is made from") {
  Fixture f;
  f.server->Shutdown();
  CHECK(f.Ctl({"config", "reference"}) == 0);
  CHECK(f.out.str() == config::Reference());
}

// A command line with an environment of its own.
int CtlWith(const std::map<std::string, std::string>& environment, std::vector<std::string> arguments,
            std::string* said = nullptr) {
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream err;
  const int code = Run(arguments, environment, in, out, err);
  if (said != nullptr) {
    *said = out.str() + err.str();
  }
  return code;
}

TEST_CASE("a context keeps an address and where its token lies, and is used until another is") {
  const aurora::testing::TempDir dir;
  Fixture f;
  const std::string address = "127.0.0.1:" + std::to_string(f.port);
  { std::ofstream(dir.Path("token")) << "from-file\n"; }
  const std::map<std::string, std::string> home = {{"XDG_CONFIG_HOME", dir.path()}};
  std::string said;
  CHECK(CtlWith(home, {"context", "current"}) == 5);
  CHECK(CtlWith(home, {"context", "add", "here"}) == 2);
  CHECK(CtlWith(home, {"context", "add", "a/b", "--addr", address}) == 2);
  CHECK(CtlWith(home, {"context", "add", "here", "--addr", address, "--token-file", "token"}) == 2);
  const std::string nearby = std::filesystem::relative(dir.Path("token")).string();
  REQUIRE(CtlWith(home, {"context", "add", "here", "--addr", address, "--token-file", nearby}) == 0);
  CHECK(CtlWith(home, {"context", "list", "-o", "json"}, &said) == 0);
  CHECK(Json::parse(said)["contexts"][0]["token_file"] == std::filesystem::canonical(dir.Path("token")).string());
  REQUIRE(CtlWith(home, {"context", "add", "dead", "--addr", "127.0.0.1:1"}) == 0);
  CHECK(CtlWith(home, {"context", "current"}, &said) == 0);
  CHECK(said == "here\n");
  CHECK(CtlWith(home, {"keys", "create", "--name", "n"}) == 0);
  CHECK(f.admin.token == "Bearer from-file");
  // The token belongs to the context's address and is not sent to another one.
  auto elsewhere = home;
  elsewhere["AURORA_CTL_ADDR"] = address;
  CHECK(CtlWith(elsewhere, {"keys", "create", "--name", "n"}) == 0);
  CHECK(f.admin.token.empty());
  CHECK(CtlWith(home, {"--context", "dead", "keys", "list", "--timeout", "1s"}) == 3);
  CHECK(CtlWith(home, {"--context", "nobody", "keys", "list"}) == 2);
  CHECK(CtlWith(home, {"--context", "dead", "--addr", address, "keys", "list"}) == 2);
  CHECK(CtlWith(home, {"context", "list", "-o", "json"}, &said) == 0);
  CHECK(Json::parse(said)["contexts"].size() == 2);
  CHECK(said.find("from-file") == std::string::npos);

  struct stat found {};
  REQUIRE(::stat(dir.Path("aurora/ctl.toml").c_str(), &found) == 0);
  CHECK((found.st_mode & 07777) == 0600);
  CHECK(CtlWith(home, {"context", "use", "dead"}) == 0);
  CHECK(CtlWith(home, {"context", "remove", "dead"}) == 0);
  CHECK(CtlWith(home, {"context", "remove", "dead"}) == 5);
  CHECK(CtlWith(home, {"context", "current"}) == 5);
  REQUIRE(::chmod(dir.Path("aurora/ctl.toml").c_str(), 0644) == 0);
  CHECK(CtlWith(home, {"context", "list"}, &said) == 1);
  CHECK(said.find("chmod 600") != std::string::npos);
}

TEST_CASE("a debug bundle is a new private file that names what it could not get") {
  const aurora::testing::TempDir dir;
  Fixture f;
  const std::string path = dir.Path("bundle.json");
  CHECK(f.Ctl({"debug", "bundle", "-f", path}) == 8);  // most calls are unimplemented there
  std::ifstream in(path);
  const Json bundle = Json::parse(in, nullptr, false);
  REQUIRE(bundle.is_object());
  CHECK(bundle["node_status"]["node_id"] == "n1");
  CHECK(bundle["events"].contains("error"));
  CHECK(bundle.dump().find("t0ken") == std::string::npos);
  struct stat found {};
  REQUIRE(::stat(path.c_str(), &found) == 0);
  CHECK((found.st_mode & 07777) == 0600);
  CHECK(f.Ctl({"debug", "bundle", "-f", path}) == 1);  // an existing file is never overwritten
}

// Accepts a number of bytes, then no more, like a pipe whose reader has gone.
class Short : public std::stringbuf {
 public:
  explicit Short(std::streamsize room) : room_(room) {}

 protected:
  std::streamsize xsputn(const char* s, std::streamsize n) override {
    return n > room_ ? 0 : (room_ -= n, std::stringbuf::xsputn(s, n));
  }
  int_type overflow(int_type c) override { return room_-- > 0 ? std::stringbuf::overflow(c) : traits_type::eof(); }

 private:
  std::streamsize room_;
};

TEST_CASE("--watch shows it again at the interval until nobody reads") {
  Fixture f;
  std::istringstream in;
  std::ostringstream err;
  Short buffer(2000);
  std::ostream out(&buffer);
  const std::map<std::string, std::string> environment = {
      {"AURORA_CTL_ADDR", "127.0.0.1:" + std::to_string(f.port)}};
  CHECK(Run({"status", "--watch", "--interval", "1ms"}, environment, in, out, err) == 0);
  const std::string said = buffer.str();
  const size_t first = said.find("n1");
  REQUIRE(first != std::string::npos);
  CHECK(said.find("n1", first + 1) != std::string::npos);
  CHECK(f.Ctl({"status", "--watch", "--interval", "soon"}) == 2);
}

}  // namespace
}  // namespace aurora::ctl
