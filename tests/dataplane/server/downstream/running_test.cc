// What a worker says about its running exchanges.
#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

std::string ReportOf(Worker& worker) {
  std::mutex mutex;
  std::optional<std::string> json;
  worker.AddTo(std::make_shared<RunningReport>([&](std::string text) {
    const std::lock_guard lock(mutex);
    json = std::move(text);
  }));
  REQUIRE(Eventually([&] {
    const std::lock_guard lock(mutex);
    return json.has_value();
  }));
  return *json;
}

}  // namespace

TEST_CASE("a running request is described without its content, and only while it runs", "[server]") {
  std::atomic<bool> asked{false};
  std::atomic<bool> answer{false};
  Provider provider([&](Socket& socket, int) {
    socket.ReadRequest();
    asked = true;
    while (!answer) {
      std::this_thread::yield();
    }
    socket.Send(Response("{}"));
    socket.ReadSome();
  });
  Gateway gateway(provider.port());
  CHECK(ReportOf(gateway.worker()) == "{\"total\":0,\"exchanges\":[]}\n");
  Socket client = Socket::Connect(gateway.port());
  REQUIRE(client.Send(ChatRequest("X-Request-Id: r-17\r\n")));
  REQUIRE(Eventually([&] { return asked.load(); }));
  const std::string report = ReportOf(gateway.worker());
  answer = true;
  INFO(report);
  CHECK(report.starts_with(R"({"total":1,"exchanges":[{"request_id":"r-17","key_id":")"));
  CHECK(report.find(R"("endpoint":"/v1/chat/completions","model":"m","provider":"up","phase":"await_head")") !=
        std::string::npos);
  CHECK(report.find(R"("framing":"not_begun","attempts":1,"age_ms":)") != std::string::npos);
  CHECK(report.find("content") == std::string::npos);
  CHECK(client.ReadResponse().status == 200);
  CHECK(Eventually([&] { return ReportOf(gateway.worker()).starts_with(R"({"total":0,)"); }));
}

TEST_CASE("a report lists at most a thousand exchanges and counts all", "[server]") {
  std::string json;
  {
    RunningReport report([&](std::string text) { json = std::move(text); });
    report.Add(900, std::vector<std::string>(900, "1"));
    report.Add(2000, std::vector<std::string>(RunningReport::kEntriesMax, "1"));
  }
  CHECK(json.starts_with(R"({"total":2900,"exchanges":[1,1)"));
  CHECK(std::count(json.begin(), json.end(), '1') == 1000);
}

}  // namespace aurora::server::testing
