// Cluster: a few keepers whose frames arrive at once, for tests. Thread: one. Time: At() moves it for everybody.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "dataplane/limits/ledger/driver.h"

namespace aurora::quota {

struct TestNode {
  NodeId id = 0;
  std::unique_ptr<Words> words;
  std::unique_ptr<Keeper> keeper;
  std::unique_ptr<Admission> loop;
  std::vector<Index> places;
  bool up = false;

  Booking Ask(size_t limit, int64_t units) const {
    return {.limit = places[limit], .running = WindowOf(ids[limit]) == Window::kRunning, .units = units};
  }
  Verdict::Kind Admit(size_t limit, int64_t units = 1) const {
    Booking booking = Ask(limit, units);
    return loop->Admit({&booking, 1}).kind;
  }
  int64_t Free(size_t limit = 0) const { return (*words)[places[limit]].free.load(); }
  int64_t Left(size_t limit = 0) const { return (*words)[places[limit]].left.load(); }
  std::vector<LimitId> ids;
};

struct TestFrame {
  NodeId from = 0;
  NodeId to = 0;
  Head head{};
  std::vector<Entry> entries{};
};

inline void Enqueue(NodeId from, const Outbox& out, std::deque<TestFrame>& frames) {
  for (const Envelope& envelope : out.envelopes) {
    const auto entries = std::span(out.entries).subspan(envelope.first, envelope.count);
    frames.push_back({from, envelope.to, envelope.head, {entries.begin(), entries.end()}});
  }
}

class Cluster {
 public:
  explicit Cluster(size_t nodes, std::vector<Limit> limits, Rules rules = {})
      : limits_(std::move(limits)), rules_(rules), nodes_(nodes) {
    for (size_t i = 0; i < nodes; ++i) {
      Start(i);
    }
    Run(2000);
  }

  TestNode& operator[](size_t i) { return nodes_[i]; }
  Moment now() const { return {Instant::FromMicros(5'000'000 + ms_ * 1000), kUnix + ms_ / 1000}; }
  // 2026-01-05 00:00:00 UTC, a Monday.
  static constexpr int64_t kUnix = 1'767'571'200;

  // A new life, which knows `totals` from its disk.
  void Start(size_t i, const std::vector<Total>& totals = {}) {
    TestNode& node = nodes_[i];
    node.id = 100 + i;
    node.up = true;
    node.words = std::make_unique<Words>(1);
    const auto number = static_cast<uint64_t>(ms_) + 1;
    const Keeper::Settings settings{.node = node.id, .life = ++lives_, .first_number = number, .rules = rules_};
    node.keeper = std::make_unique<Keeper>(settings, *node.words, now());
    node.loop = std::make_unique<Admission>(*node.words, 0);
    node.keeper->Restore(now(), totals);
    node.places = node.keeper->SetLimits(now(), limits_).value().places;
    node.ids.clear();
    for (const Limit& limit : limits_) {
      node.ids.push_back(limit.id);
    }
    Outbox out;
    std::vector<NodeId> others;
    for (size_t j = 0; j < nodes_.size(); ++j) {
      if (j != i) {
        others.push_back(100 + j);
      }
    }
    node.keeper->SetMembers(now(), others, out).IgnoreError();
    Send(i, out);
    for (size_t j = 0; j < nodes_.size(); ++j) {
      if (j != i && nodes_[j].up && linked_) {
        Connect(i, j);
      }
    }
  }
  void Connect(size_t i, size_t j) {
    Outbox out;
    nodes_[i].keeper->Connected(now(), 100 + j, out);
    Send(i, out);
  }
  void Fail(size_t i, size_t j) {
    Outbox out;
    nodes_[i].keeper->Failed(now(), 100 + j, out);
    Send(i, out);
  }
  // Steps every keeper each 10 ms and delivers all frames.
  void Run(int64_t ms) {
    for (const int64_t end = ms_ + ms; ms_ < end;) {
      ms_ += 10;
      for (size_t i = 0; i < nodes_.size(); ++i) {
        if (nodes_[i].up && nodes_[i].keeper->NextDeadline() <= now().at) {
          Outbox out;
          nodes_[i].keeper->Step(now(), out);
          Send(i, out);
        }
      }
      Deliver();
    }
  }
  void Deliver() {
    while (!frames_.empty()) {
      const TestFrame frame = frames_.front();
      frames_.pop_front();
      if (const size_t to = frame.to - 100; nodes_[to].up) {
        Outbox out;
        nodes_[to].keeper->Receive(now(), frame.from, frame.head, frame.entries, out);
        Send(to, out);
      }
    }
  }
  // Frames are lost while there is no link; keepers are not told.
  void SetLinked(bool linked) { linked_ = linked; }
  size_t largest_frame() const { return largest_frame_; }

 private:
  void Send(size_t from, const Outbox& out) {
    for (const Envelope& envelope : out.envelopes) {
      largest_frame_ = std::max(largest_frame_, envelope.count);
    }
    if (linked_) {
      Enqueue(100 + from, out, frames_);
    }
  }

  std::vector<Limit> limits_;
  Rules rules_;
  std::vector<TestNode> nodes_;
  std::deque<TestFrame> frames_;
  int64_t ms_ = 0;
  Life lives_ = 0;
  bool linked_ = true;
  size_t largest_frame_ = 0;
};

constexpr LimitId Id(uint64_t n, Window window) {
  return MakeLimitId(n << 8, window);
}

}  // namespace aurora::quota
