#include "dataplane/http/headers/client_program.h"

#include <string>

#include "tests/support/test.h"

namespace aurora::heads {
namespace {

TEST_CASE("the program of a client is its name and version, without the description of its machine") {
  CHECK(ClientProgram("claude-cli/2.1.3 (external, cli)") == "claude-cli/2.1.3");
  CHECK(ClientProgram("codex_cli_rs/0.77.0 (Mac OS 15.1.0; arm64) iTerm.app/3.5") == "codex_cli_rs/0.77.0");
  CHECK(ClientProgram("OpenAI/Python 2.8.0") == "OpenAI/Python 2.8.0");
  CHECK(ClientProgram("google-genai-sdk/1.50.0 gl-python/3.14.0") == "google-genai-sdk/1.50.0");
  CHECK(ClientProgram("node") == "node");
  CHECK(ClientProgram("").empty());
}

TEST_CASE("the program of a client is short and printable") {
  CHECK(ClientProgram(std::string(1000, 'a')) == std::string(48, 'a'));
  CHECK(ClientProgram("caf\xc3\xa9/1.0") == "caf");
  CHECK(ClientProgram("tab\there") == "tab");
  CHECK(ClientProgram("name ") == "name");
}

}  // namespace
}  // namespace aurora::heads
