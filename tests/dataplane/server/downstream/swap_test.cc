#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include <time.h>

#include "aurora/v1/policy.pb.h"
#include "dataplane/snapshot/builder/builder.h"
#include "shared/crypto/sha256.h"
#include "shared/schema/kinds.h"
#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

// CPU time of the calling thread, so that other processes do not affect the result.
int64_t ThreadMicros() {
  timespec t{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return int64_t{t.tv_sec} * 1'000'000 + t.tv_nsec / 1000;
}

std::string KeyBytes(std::string_view secret, bool enabled) {
  v1::AuthKeyResolved key;
  key.set_enabled(enabled);
  const crypto::Digest hash = crypto::Sha256Of(secret);
  key.mutable_spec()->add_secrets()->set_sha256(hash.data(), hash.size());
  return key.SerializeAsString();
}

config::ProviderConfig Up(uint16_t port) {
  config::ProviderConfig up;
  up.name = "up";
  up.base_url = "http://127.0.0.1:" + std::to_string(port) + "/v1";
  up.models = {"m"};
  return up;
}

}  // namespace

TEST_CASE("swapping snapshots of 100 000 keys under running streams stops a loop for less than 10 ms") {
  constexpr int kKeys = 100'000;
  constexpr int kStreams = 100;
  constexpr int kChanges = 300;
  Provider provider([](Socket& socket, int) {
    socket.ReadRequest();
    socket.Send("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"
                "a\r\ndata: {}\n\n\r\n");
    socket.AtEnd();
  });
  Gateway gateway(provider.port());
  snapshot::Builder builder({Up(provider.port())}, {});
  builder.Reserve(kKeys);
  builder.Apply(schema::kAuthKey, "mine", KeyBytes(kKey, true));
  for (int i = 0; i < kKeys; ++i) {
    const std::string name = "k" + std::to_string(i);
    builder.Apply(schema::kAuthKey, name, KeyBytes(name, true));
  }
  // Like the real process, the test keeps the published snapshots, so that they are freed on this thread and not on a
  // loop.
  std::vector<std::shared_ptr<const model::Snapshot>> published;
  uint64_t seq = 1;
  const auto publish = [&] {
    ++seq;
    published.push_back(builder.Build(seq, std::to_string(seq)));
    gateway.worker().Publish(published.back());
  };
  publish();
  REQUIRE(Eventually([&] { return gateway.worker().applied_seq() == seq; }));
  std::vector<Socket> clients;
  for (int i = 0; i < kStreams; ++i) {
    clients.push_back(Socket::Connect(gateway.port()));
    REQUIRE(clients.back().Send(ChatRequest()));
    REQUIRE(clients.back().ReadSome().starts_with("HTTP/1.1 200"));
  }
  REQUIRE(gateway.metrics().InFlight() == kStreams);
  std::vector<int64_t> took;
  for (int i = 0; i < kChanges; ++i) {
    if (i % 10 == 9) {  // everything except the keys changes
      builder.SetDiscovered("up", {{"m" + std::to_string(i), 0}});
    }
    const std::string name = "k" + std::to_string(i * 7);
    builder.Apply(schema::kAuthKey, name, KeyBytes(name, false));
    int64_t begin = 0;
    int64_t end = 0;
    gateway.worker().Post([&] { begin = ThreadMicros(); });
    publish();
    gateway.OnLoop([&] {
      end = ThreadMicros();
      return true;
    });
    took.push_back(end - begin);
    std::erase_if(published, [&](const auto& s) { return s != published.back() && s.use_count() == 1; });
  }
  CHECK(published.size() <= 3);
  REQUIRE(gateway.metrics().InFlight() == kStreams);
  std::sort(took.begin(), took.end());
  std::printf("one change of 100 000 keys, %d streams: the loop works p50 %lld us, p99 %lld us, max %lld us\n",
              kStreams, static_cast<long long>(took[kChanges / 2]), static_cast<long long>(took[kChanges * 99 / 100]),
              static_cast<long long>(took.back()));
  CHECK(took.back() < 10'000);
  // All streams still run. Only the stream whose key is revoked is ended.
  builder.Apply(schema::kAuthKey, "mine", KeyBytes(kKey, false));
  publish();
  CHECK(Eventually([&] { return gateway.metrics().InFlight() == 0; }));
}

}  // namespace aurora::server::testing
