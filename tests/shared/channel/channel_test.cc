#include <atomic>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "shared/channel/blocking_call.h"
#include "shared/channel/client.h"
#include "shared/channel/frames.h"
#include "shared/channel/server.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::channel {
namespace {

constexpr Duration kChannelPatience = Duration::Seconds(60);

// A server that holds every call until the test replies, and a client on the same loop.
struct ChannelRig {
  ChannelRig() {
    wake.StartRepeating(Duration::Millis(5));
    StartServer();
  }
  void StartServer() {
    server.emplace(loop);
    server->Serve(Service::kLedger, [this](const std::string& request, const Reply& reply) {
      requests.push_back(request);
      replies.push_back(reply);
    });
    REQUIRE(server->Listen(dir + kControlPlaneSocket).ok());
  }
  uint64_t Call(Client& from, const std::string& request) {
    return from.Call(request, [this](const Result& result) { results.push_back(result); });
  }
  void RunUntil(const std::function<bool()>& done) {
    const Instant deadline = uv::Loop::Now() + kChannelPatience;
    while (!done() && uv::Loop::Now() < deadline) {
      loop.RunOnce(true);
    }
    REQUIRE(done());
  }
  void Await(const auto& list, size_t size) {
    RunUntil([&] { return list.size() == size; });
  }

  testing::TempDir temp;
  const std::string dir = temp.Path(".");
  uv::Loop loop;
  uv::Timer wake{loop, [] {}};
  std::optional<Server> server;
  Client client{loop, {dir, Service::kLedger, kChannelPatience}};
  std::vector<std::string> requests;
  std::vector<Reply> replies;
  std::vector<Result> results;
};

TEST_CASE_METHOD(ChannelRig, "calls and results of any size arrive whole, with and without a loop") {
  std::string text(GENERATE(as<size_t>(), 0, 65536, 65537, 2'000'000), '\0');
  for (size_t i = 0; i < text.size(); i += 997) {
    text[i] = static_cast<char>(i);
  }
  server->Serve(Service::kLedger,
                [&](const std::string& request, const Reply& reply) { reply(request == "read" ? text : request); });
  Call(client, "read");
  Result waited;
  std::atomic<bool> ended = false;
  const std::jthread caller([&] {
    waited = CallAndWait(dir, Service::kLedger, kChannelPatience, text);
    ended = true;
  });
  RunUntil([&] { return ended && !results.empty(); });
  CHECK((results[0] == Result(text)));
  CHECK((waited == Result(text)));
}

TEST_CASE_METHOD(ChannelRig, "results find their calls in any order, and a cancelled call gets none") {
  Result first;
  client.Call("first", [&](const Result& result) { first = result; });
  client.Cancel(Call(client, "cancelled"));
  Call(client, "last");
  Await(replies, 3);
  replies[2](NotFound("no such row"));
  replies[1]("unwanted");
  replies[0]("one");
  RunUntil([&] { return first.ok(); });
  CHECK(*first == "one");
  CHECK((results == std::vector<Result>{Internal("no such row")}));
}

TEST_CASE_METHOD(ChannelRig, "a call that may have run fails differently from one that was not sent") {
  Call(client, "running");
  Await(replies, 1);
  server.reset();
  replies[0]("too late");
  Await(results, 1);
  Call(client, "unsent");
  CHECK(absl::IsAborted(results.at(0).status()));
  CHECK(absl::IsUnavailable(results.at(1).status()));
  StartServer();
  Call(client, "again");
  Await(requests, 2);
  CHECK(requests[1] == "again");
}

TEST_CASE_METHOD(ChannelRig, "a call times out, and a stalled server does not start it afterwards") {
  CHECK(absl::IsDeadlineExceeded(CallAndWait(dir, Service::kLedger, Duration::Millis(10), "late").status()));
  Call(client, "in time");
  Await(requests, 1);
  CHECK(requests[0] == "in time");
  Client hasty(loop, {dir, Service::kLedger, Duration::Millis(10)});
  Call(hasty, "unanswered");
  Await(results, 1);
  CHECK(absl::IsDeadlineExceeded(results[0].status()));
}

TEST_CASE_METHOD(ChannelRig, "an oversized call and an unknown service fail") {
  Call(client, std::string(kMessageBytesMax + 1, 'x'));
  Client other(loop, {dir, Service::kSignIn, kChannelPatience});
  Call(other, "");
  Await(results, 2);
  CHECK(absl::IsResourceExhausted(results[0].status()));
  CHECK(absl::IsInternal(results[1].status()));
}

TEST_CASE_METHOD(ChannelRig, "calls to a stalled server fail instead of piling up") {
  for (int i = 0; i < 100 && results.empty(); ++i) {
    Call(client, std::string(100'000, 'x'));
  }
  CHECK(absl::IsUnavailable(results.at(0).status()));
}

TEST_CASE("a message that was cut does not become part of the next one, and a malformed frame is an error") {
  FrameReader reader;
  std::optional<Message> read;
  const auto first_frame_only = [&](std::string_view packet) {
    read = reader.Read(packet).value();
    return false;
  };
  WriteFrames({.id = 1, .data = std::string(100'000, 'x')}, first_frame_only);
  CHECK_FALSE(read.has_value());
  WriteFrames({.id = 2, .data = "whole"}, first_frame_only);
  CHECK(read.value().data == "whole");
  CHECK_FALSE(reader.Read("\xff").ok());
}

}  // namespace
}  // namespace aurora::channel
