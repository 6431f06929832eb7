#include "tools/aurora/settings.h"

#include <fstream>
#include <sstream>

#include <sys/stat.h>

#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::launcher {
namespace {

std::string Read(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

TEST_CASE("without any setting all is on loopback and below the user's state directory") {
  const testing::TempDir home;
  const auto gateway = Prepare({}, {{"HOME", home.path()}});
  REQUIRE(gateway.ok());
  CHECK(gateway->url == "http://127.0.0.1:8080/v1");
  CHECK(gateway->state_dir == home.path() + "/.local/state/aurora");
  CHECK(gateway->socket == gateway->state_dir + "/run/admin/control.sock");
  const config::Environment& set = gateway->environment;
  for (const auto& [name, value] : set) {
    if (name.ends_with("_LISTEN")) {
      CHECK(value.starts_with("127.0.0.1:"));
    }
  }
  CHECK(set.at("AURORA_ADMIN_ON_PROXY_PORT") == "false");
  CHECK(!set.contains("OPENAI_DEMO_API_KEY"));
}

TEST_CASE("generated keys are files for their owner alone, and no value of the environment") {
  const testing::TempDir home;
  const auto first = Prepare({}, {{"HOME", home.path()}});
  REQUIRE(first.ok());
  const std::string path = first->environment.at("AURORA_MASTER_KEY_FILE");
  const std::string key = Read(path);
  CHECK(key.size() == 64);
  struct stat info{};
  REQUIRE(::stat(path.c_str(), &info) == 0);
  CHECK((info.st_mode & 0777) == 0600);
  for (const auto& [name, value] : first->environment) {
    CHECK(value.find(key) == std::string::npos);
  }
  REQUIRE(Prepare({}, {{"HOME", home.path()}}).ok());
  CHECK(Read(path) == key);
}

TEST_CASE("what the user sets by flag, variable or file stays") {
  const testing::TempDir home;
  const std::string file = home.path() + "/aurora.toml";
  std::ofstream(file) << "[log]\nlevel = \"debug\"\n[server]\nlisten = \"127.0.0.7:1\"\n";
  Wishes wishes;
  wishes.config = file;
  wishes.state_dir = home.path() + "/state";
  const auto gateway =
      Prepare(wishes, {{"AURORA_ADMIN_REST_LISTEN", "127.0.0.8:2"}, {"AURORA_MASTER_KEY", "own-key-0123456789abcdef"}});
  REQUIRE(gateway.ok());
  CHECK(gateway->url == "http://127.0.0.7:1/v1");
  const config::Environment& set = gateway->environment;
  CHECK(!set.contains("AURORA_LOG_LEVEL"));
  CHECK(!set.contains("AURORA_MASTER_KEY_FILE"));
  CHECK(set.at("AURORA_ADMIN_REST_LISTEN") == "127.0.0.8:2");
  CHECK(set.at("AURORA_ADMIN_GRPC_LISTEN") == "127.0.0.7:7948");
}

TEST_CASE("a port alone is one of this machine, and other machines reach the client port alone") {
  const testing::TempDir home;
  Wishes wishes;
  for (const auto& [listen, url] :
       {std::pair("8081", "http://127.0.0.1:8081/v1"), std::pair(":8081", "http://127.0.0.1:8081/v1"),
        std::pair("localhost:8081", "http://127.0.0.1:8081/v1"),
        std::pair("0.0.0.0:8081", "http://127.0.0.1:8081/v1")}) {
    wishes.listen = listen;
    const auto gateway = Prepare(wishes, {{"HOME", home.path()}});
    REQUIRE(gateway.ok());
    CHECK(gateway->url == url);
    CHECK(gateway->environment.at("AURORA_METRICS_DATAPLANE_LISTEN") == "127.0.0.1:9091");
  }
}

TEST_CASE("the demo provider is reached past a proxy of the environment") {
  const testing::TempDir home;
  Wishes wishes;
  wishes.demo = true;
  const auto gateway = Prepare(wishes, {{"HOME", home.path()}, {"NO_PROXY", "example.com"}});
  REQUIRE(gateway.ok());
  CHECK(gateway->demo_listen == "127.0.0.1:9400");
  CHECK(gateway->environment.at("NO_PROXY") == "example.com,127.0.0.1");
}

}  // namespace
}  // namespace aurora::launcher
