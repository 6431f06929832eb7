// Turns that are read from the store of another node.
#include "dataplane/translate/response_store/fetch.h"

#include "shared/base/node_tag.h"
#include "tests/support/test.h"

namespace aurora::responses {
namespace {

class TwoNodes final : public Peers {
 public:
  static constexpr Instant kNow = Instant::FromMicros(1);

  static std::string IdOn(std::string_view node_id, int number) {
    std::string id = "resp_aurora_" + std::to_string(number) + std::string(kNodeTagChars, 'x');
    SetNodeTag(NodeTag(node_id), id);
    return id;
  }

  void ReadPage(uint32_t node_tag, std::string_view owner, std::string_view id, size_t offset, Done done) override {
    ++reads;
    const std::optional<std::string> page =
        node_tag == NodeTag("there") ? there.Page(owner, id, kNow, offset) : std::nullopt;
    if (responds) {
      done(page.has_value() ? Result::kFound : Result::kNotFound, page.value_or(""));
    }
  }

  // The conversation as this node has it after the fetch.
  std::string Fetched(std::string_view owner, const std::string& id) {
    Fetch fetch(here, *this, owner);
    fetch.Want(id, true);
    while (const std::optional<steps::Question> question = fetch.Next(kNow)) {
      question->start([](int /*status*/) {});
      fetch.OnReply(kNow);
    }
    std::string items;
    return fetch.unavailable() ? "unavailable" : here.Recall(owner, id, kNow, items) ? items : "none";
  }

  MemoryStore here{1 << 20};
  MemoryStore there{1 << 20};
  bool responds = true;
  int reads = 0;
};

}  // namespace

TEST_CASE("only the missing turns are fetched, all from the node of the latest one") {
  TwoNodes nodes;
  const std::vector<std::string> ids = {TwoNodes::IdOn("here", 1), TwoNodes::IdOn("gone", 2),
                                        TwoNodes::IdOn("there", 3)};
  nodes.here.Keep({"k", ids[0], "", "1", "2"}, TwoNodes::kNow);
  nodes.there.Keep({"k", ids[1], ids[0], "3", ""}, TwoNodes::kNow);
  nodes.there.Keep({"k", ids[2], ids[1], "4", "5"}, TwoNodes::kNow);
  CHECK(nodes.Fetched("k", ids[2]) == "1,2,3,4,5");
  CHECK(nodes.Fetched("k", ids[2]) == "1,2,3,4,5");
  CHECK(nodes.reads == 2);
}

TEST_CASE("a turn of any size is fetched whole") {
  for (const size_t size : {kPageBytes - 4, kPageBytes - 3, kPageBytes - 2, kPageBytes, 3 * kPageBytes}) {
    TwoNodes nodes;
    const std::string input(size, 'i');
    nodes.there.Keep({"k", TwoNodes::IdOn("there", 1), "", input, "o"}, TwoNodes::kNow);
    CHECK(nodes.Fetched("k", TwoNodes::IdOn("there", 1)) == input + ",o");
  }
}

TEST_CASE("another key fetches nothing, and a node that does not respond is told apart from a missing response") {
  TwoNodes nodes;
  const std::string id = TwoNodes::IdOn("there", 1);
  nodes.there.Keep({"k", id, "", "1", "2"}, TwoNodes::kNow);
  CHECK(nodes.Fetched("other", id) == "none");
  CHECK(nodes.here.bytes() == 0);
  nodes.responds = false;
  CHECK(nodes.Fetched("k", id) == "unavailable");
  CHECK(nodes.Fetched("k", "\r\n" + id) == "none");
  CHECK(nodes.Fetched("k", id + "x") == "none");
}

TEST_CASE("a fetch ends although the turns form a cycle or do not fit into the store") {
  TwoNodes nodes;
  const std::string id = TwoNodes::IdOn("there", 1);
  nodes.there.Keep({"k", id, id, "1", "2"}, TwoNodes::kNow);
  CHECK(nodes.Fetched("k", id) == "none");
  MemoryStore tiny(1);
  Fetch fetch(tiny, nodes, "k");
  fetch.Want(id, true);
  while (const std::optional<steps::Question> question = fetch.Next(TwoNodes::kNow)) {
    question->start([](int /*status*/) {});
    fetch.OnReply(TwoNodes::kNow);
  }
  CHECK(nodes.reads <= static_cast<int>(kTurnsMax) + 1);
}

}  // namespace aurora::responses
