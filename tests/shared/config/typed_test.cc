// Settings as people type them, and files as editors save them.
#include <fstream>
#include <string>

#include "tests/shared/config/support.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::config {
namespace {

// With a byte order mark, as PowerShell writes it.
std::string AsUtf16(std::string_view ascii) {
  std::string bytes = "\xff\xfe";
  for (const char c : ascii) {
    bytes += {c, '\0'};
  }
  return bytes;
}

TEST_CASE("a word means the same in any case, in a variable and in the file") {
  for (const auto& loaded : {LoadWith("", {{"AURORA_LOG_LEVEL", "DEBUG"}, {"CLUSTER_ENABLED", "True"}}),
                             LoadWith("log.level = \"Debug\"\ncluster.enabled = \"YES\"\n")}) {
    REQUIRE(loaded.ok());
    CHECK(loaded->log.level == LogLevel::kDebug);
    CHECK(Effective(*loaded, "log.level")->value == "debug");
    CHECK(loaded->cluster.enabled);
  }
  for (const char* no : {"FALSE", "no", "Off", "0"}) {
    CHECK_FALSE(LoadWith("cluster.enabled = true\n", {{"CLUSTER_ENABLED", no}}).value().cluster.enabled);
  }
  CHECK(LoadWith("[providers.a]\ntype = \"OpenAI\"\n").value().providers.at(0).type == ProviderType::kOpenAi);
}

TEST_CASE("spaces and line ends around a value do not count, and a number may stand in quotes") {
  const auto loaded = LoadWith("server.loops = \"2\"\n", {{"AURORA_LOG_FORMAT", "text\r"},
                                                          {"AURORA_SERVER_DRAIN_GRACE", " 2s"},
                                                          {"AURORA_SERVER_LISTEN", "127.0.0.1:81\r"},
                                                          {"AURORA_MASTER_KEY", " master-key\n"},
                                                          {"OPENAI_API_KEY", "sk-1\r\n"}});
  REQUIRE(loaded.ok());
  CHECK(loaded->server.loops == 2);
  CHECK(Effective(*loaded, "log.format")->value == "text");
  CHECK(loaded->server.drain_grace == Duration::Seconds(2));
  CHECK(loaded->server.listen.port == 81);
  CHECK(loaded->admin.master_key.Reveal() == "master-key");
  CHECK(loaded->providers.at(0).api_key.Reveal() == "sk-1");
}

TEST_CASE("a secret of spaces alone is refused, and does not count as unset") {
  CHECK(MistakesOf("", {{"AURORA_MASTER_KEY", " \n"}}).size() == 1);
  CHECK(MistakesOf("", {{"AURORA_ENCRYPTION_KEY", " "}}).size() == 1);
}

TEST_CASE("the file of settings and the file of a secret are the same however they were saved") {
  const aurora::testing::TempDir dir;
  const std::string path = dir.path() + "/master.key";
  const std::string toml = "[admin]\r\n\tmaster_key_file = \"" + path + "\"\r\n";
  const std::string secret = "master-key \r\n";
  const std::string mark = "\xef\xbb\xbf";
  for (const auto& [saved_toml, saved_secret] :
       {std::pair(toml, secret), {mark + toml, mark + secret}, {AsUtf16(toml), AsUtf16(secret)}}) {
    std::ofstream(path, std::ios::binary) << saved_secret;
    CHECK(LoadWith(saved_toml).value().admin.master_key.Reveal() == "master-key");
  }
}

TEST_CASE("a file of settings in Windows-1252 is refused with its line") {
  CHECK(MistakesOf("[cluster]\nzone = \"Z\xfcrich\"\n") ==
        std::vector<std::string>{"t.toml: line 2: a character is not UTF-8; save the file as UTF-8"});
}

}  // namespace
}  // namespace aurora::config
