#include "controlplane/admin/usage/worker.h"

#include <atomic>
#include <future>
#include <thread>

#include "tests/support/test.h"

namespace aurora::traffic {
namespace {

TEST_CASE("a worker with two threads runs two tasks at once") {
  Worker worker(4, 2);
  std::promise<void> met;
  std::promise<void> done;
  Worker::Task waits = [&](bool) {
    met.get_future().wait();
    done.set_value();
  };
  Worker::Task frees = [&](bool) { met.set_value(); };
  REQUIRE(worker.Post(waits));
  REQUIRE(worker.Post(frees));
  done.get_future().wait();
}

TEST_CASE("a worker that stops answers for every task that it took, and takes no more") {
  std::atomic<int> ran{0};
  std::atomic<int> handed_back{0};
  std::promise<void> begun;
  std::promise<void> go_on;
  Worker worker(2);
  Worker::Task first = [&](bool) {
    begun.set_value();
    go_on.get_future().wait();
  };
  REQUIRE(worker.Post(first));
  begun.get_future().wait();
  for (int i = 0; i < 2; ++i) {
    Worker::Task waiting = [&](bool run) { ++(run ? ran : handed_back); };
    REQUIRE(worker.Post(waiting));
  }
  Worker::Task third = [](bool) {};
  CHECK_FALSE(worker.Post(third));  // two wait already
  std::thread stops([&] { worker.Stop(); });
  go_on.set_value();
  stops.join();
  CHECK(ran + handed_back == 2);
  CHECK_FALSE(worker.Post(third));
}

}  // namespace
}  // namespace aurora::traffic
