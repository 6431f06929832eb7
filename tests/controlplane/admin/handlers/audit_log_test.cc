// What the audit log has when a call was answered.
#include <chrono>
#include <future>
#include <memory>

#include "controlplane/admin/handlers/audit/audited.h"
#include "tests/controlplane/admin/handlers/face_fixture.h"

namespace aurora::admin {
namespace {

using Removed = v1::RemoveNodeResponse;

// Keeps the store's thread busy until it is released.
class Busy {
 public:
  explicit Busy(store::Store& store) {
    store.Read(
        [released = released_.get_future().share()](store::Reader&) {
          released.wait();
          return absl::OkStatus();
        },
        [](const absl::Status&) {});
  }
  void Release() { released_.set_value(); }

 private:
  std::promise<void> released_;
};

// A call that removes a node and is answered at once, but for the log.
std::future<absl::StatusOr<Removed>> Remove(testing::Backend& backend, bool answer_first) {
  Deps deps;
  deps.store = &backend.store();
  auto answer = std::make_shared<std::promise<absl::StatusOr<Removed>>>();
  auto reply =
      Audited(deps, Caller{"ann"}, {"remove", "Node", "n3", "", answer_first},
              Reply<Removed>([answer](absl::StatusOr<Removed> given) { answer->set_value(std::move(given)); }));
  reply(Removed());
  return answer->get_future();
}

bool Given(const std::future<absl::StatusOr<Removed>>& answer) {
  return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

TEST_CASE("a call is answered once the audit log has it, unless it must work without the disk") {
  testing::Backend backend;
  Busy busy(backend.store());
  auto usual = Remove(backend, false);
  auto first = Remove(backend, true);
  CHECK(Given(first));
  CHECK_FALSE(Given(usual));
  busy.Release();
  CHECK(usual.get().ok());
}

TEST_CASE("the audit log is read after what was answered before is written") {
  testing::Backend backend;
  Busy busy(backend.store());
  REQUIRE(Remove(backend, true).get().ok());
  std::promise<absl::StatusOr<v1::ListAuditResponse>> listed;
  backend.handlers().Handle(Caller{"ann"}, v1::ListAuditRequest(),
                            [&](auto list) { listed.set_value(std::move(list)); });
  busy.Release();
  const auto list = listed.get_future().get();
  REQUIRE(list.ok());
  REQUIRE(list->entries_size() == 1);
  CHECK(list->entries(0).actor() == "ann");
  CHECK(list->entries(0).id() == "n3");
}

}  // namespace
}  // namespace aurora::admin
