// What the nodes of a cluster say to each other, their stores and their operators, pinned: golden/ holds histories and
// all that the Replicators put out. After a change that is meant, one command writes it anew:
//
//   AURORA_REWRITE=1 build/dev/tests/replication_test "[golden]"
//
// Steps; nodes are numbers, a row's value is a number, with `!` one of facts; times are "5s" or "250ms":
//   nodes N [batch=ROWS]        first; all know each other, nobody is linked     link A B    cut A B
//   write N ROW VALUE           run TIME         start N [restored]              members N [NODE...] [- REMOVED...]
//   hold N    release N         its commits wait; are answered                   fail N TEXT    well N
//   mute N    heard N           its frames are lost; arrive                      stall N PEER   writable N PEER
//   manual N  apply N  down N   its data plane follows when told; follows; is gone
//   parked N [ROW...|more]      founded N        back N  (a backup is merged)    older N (its disk is empty; start it)
//   lose N ROW                  behind the feed's back                           compare N PEER
//   report N ROW                who enforces what the row is now
//   say N                       what it holds, and whether it admits requests
#include "tests/support/golden.h"

#include <map>
#include <sstream>

#include "tests/controlplane/policy/replication/rig.h"
#include "tests/support/test.h"

namespace aurora::replication::testing {
namespace {

using aurora::testing::TakeWord;

constexpr const char* kReasonNames[] = {"unspecified", "bad_frame", "foreign_cluster", "wrong_node",
                                        "idle",        "shutdown",  "superseded",      "leaving"};
constexpr const char* kLaneNames[] = {"revoke", "bulk"};
constexpr const char* kLevelNames[] = {"", "kinds", "buckets", "rows"};
constexpr const char* kAdmissionNames[] = {"waiting", "caught up", "stale"};

std::string NodeOf(std::string_view uid) {
  return std::to_string(uid.back() - 'a');
}
std::string LaneOf(Lane lane) {
  return kLaneNames[static_cast<size_t>(lane)];
}

template <class List, class Text>
std::string Joined(const List& list, Text text) {
  std::string out;
  for (const auto& item : list) {
    out += (out.empty() ? "" : " ") + std::string(text(item));
  }
  return out.empty() ? "none" : out;
}

std::string IdsOf(const std::vector<RowRef>& rows) {
  return Joined(rows, [](const RowRef& row) { return row.id; });
}
std::string RowsOf(const std::vector<WireRow>& rows) {
  return Joined(rows, [](const WireRow& row) { return row.id + "=" + row.row; });
}
std::string MembersOf(const std::vector<Member>& members) {
  return Joined(members, [](const Member& member) { return NodeOf(member.uid); });
}

struct FrameText {
  std::string operator()(const Hello&) const { return "Hello"; }
  std::string operator()(const Cursor& c) const {
    return "Cursor epoch " + std::to_string(c.epoch) + ": revoke " + std::to_string(c.seq[Lane::kRevoke]) + ", bulk " +
           std::to_string(c.seq[Lane::kBulk]) +
           (c.rolled_back_epoch == 0 ? "" : ", went back in epoch " + std::to_string(c.rolled_back_epoch));
  }
  std::string operator()(const Rows& r) const {
    return "Rows " +
           (r.lane.has_value() ? LaneOf(*r.lane) + " " + std::to_string(r.from_seq) + ".." + std::to_string(r.to_seq)
                               : std::string("outside the feed")) +
           ": " + RowsOf(r.rows);
  }
  std::string operator()(const Ack& a) const {
    const auto lane = [&](Lane l) {
      return LaneOf(l) + " " + std::to_string(a.lanes[l].durable) + "/" + std::to_string(a.lanes[l].enforced);
    };
    return "Ack " + lane(Lane::kRevoke) + ", " + lane(Lane::kBulk) + ", head " + std::to_string(a.head) +
           (a.serving ? "" : ", not serving") + (a.caught_up ? ", caught up" : "") + ", members " +
           MembersOf(a.members) + (a.parked.empty() ? "" : ", parked " + IdsOf(a.parked)) +
           (a.parked_overflow ? ", parked more" : "") + (a.resend ? ", send again" : "");
  }
  std::string operator()(const Digest& d) const {
    return std::string("Digest of ") + kLevelNames[static_cast<size_t>(d.level)] + ", round " +
           std::to_string(d.round) + ": " +
           Joined(d.entries, [](const DigestEntry& e) { return e.key + "*" + std::to_string(e.count); });
  }
  std::string operator()(const RowRequest& r) const { return "RowRequest " + IdsOf(r.rows); }
  std::string operator()(const Bye& b) const { return "Bye " + b.message; }
};

class History {
 public:
  void Play(const std::string& line) {
    INFO(line);
    trace_ += line + "\n";
    std::string_view args = line;
    const std::string verb = TakeWord(args);
    if (verb == "nodes") {
      const int count = std::stoi(TakeWord(args));
      Config config;
      config.batch_rows = args.empty() ? config.batch_rows : std::stoul(std::string(args.substr(args.find('=') + 1)));
      rig_ = std::make_unique<Rig>(count, config);
      rig_->on_outbox = [this](int i, const Outbox& out) { Saw(i, out); };
      return;
    }
    REQUIRE(rig_ != nullptr);
    const int node = verb == "run" ? 0 : std::stoi(TakeWord(args));
    REQUIRE((Links(verb, node, args) || Stores(verb, node, args) || Tells(verb, node, args)));
  }
  std::string Finish() { return std::move(trace_); }

 private:
  bool Links(const std::string& verb, int node, std::string_view args) {
    const auto call = [&](auto method, const std::string& uid) {
      rig_->Do(node, [&](Outbox& out) { (rig_->core(node).*method)(rig_->now(), uid, out); });
    };
    if (verb == "link") {
      rig_->Link(node, std::stoi(TakeWord(args)));
    } else if (verb == "cut") {
      rig_->Cut(node, std::stoi(TakeWord(args)));
    } else if (verb == "run") {
      const int64_t n = std::stoll(std::string(args));
      rig_->Run(args.ends_with("ms") ? Duration::Millis(n) : Duration::Seconds(n));
    } else if (verb == "mute" || verb == "heard") {
      rig_->node(node).mute = verb == "mute";
    } else if (verb == "stall") {
      call(&Replicator::Undelivered, Uid(std::stoi(TakeWord(args))));
    } else if (verb == "writable") {
      call(&Replicator::Writable, Uid(std::stoi(TakeWord(args))));
    } else if (verb == "compare") {
      call(&Replicator::Compare, Uid(std::stoi(TakeWord(args))));
    } else {
      return false;
    }
    return true;
  }

  bool Stores(const std::string& verb, int i, std::string_view args) {
    Rig::Node& node = rig_->node(i);
    if (verb == "write") {
      const std::string id = TakeWord(args);
      rig_->Write(i, id, std::string(args));
    } else if (verb == "start") {
      rig_->Start(i, args == "restored");
    } else if (verb == "hold") {
      node.hold_commits = true;
    } else if (verb == "release") {
      node.hold_commits = false;
      rig_->Release(i);
    } else if (verb == "fail") {
      node.fail_commits = absl::ResourceExhaustedError(std::string(args));
    } else if (verb == "well") {
      node.fail_commits = absl::OkStatus();
    } else if (verb == "older") {
      node.rows.clear();
      node.head = 0;
      node.history = {{node.epoch, 0}};
      node.cursors.clear();
    } else if (verb == "lose") {
      REQUIRE(node.rows.erase(std::string(args)) == 1);
    } else if (verb == "manual") {
      node.auto_apply = false;
    } else if (verb == "apply") {
      rig_->Apply(i);
    } else if (verb == "down") {
      node.auto_apply = false;
      rig_->Do(i, [&](Outbox& out) { node.core->OnApplied(rig_->now(), {}, out); });
    } else {
      return false;
    }
    return true;
  }

  bool Tells(const std::string& verb, int i, std::string_view args) {
    Replicator& core = rig_->core(i);
    if (verb == "members") {
      std::vector<Member> members;
      std::vector<std::string> removed;
      bool gone = false;
      while (!args.empty()) {
        const std::string word = TakeWord(args);
        if (word == "-") {
          gone = true;
        } else if (gone) {
          removed.push_back(Uid(std::stoi(word)));
        } else {
          members.push_back({Uid(std::stoi(word)), "n" + word});
        }
      }
      rig_->Do(i, [&](Outbox& out) { core.SetMembers(rig_->now(), members, removed, out); });
    } else if (verb == "parked") {
      Parked parked;
      parked.overflow = args == "more";
      while (!parked.overflow && !args.empty()) {
        parked.rows.push_back({"Alias", TakeWord(args)});
      }
      rig_->Do(i, [&](Outbox& out) { core.OnParked(rig_->now(), parked, out); });
    } else if (verb == "founded") {
      rig_->Do(i, [&](Outbox& out) { core.Founded(rig_->now(), out); });
    } else if (verb == "back") {
      rig_->Do(i, [&](Outbox& out) { core.Restored(rig_->now(), out); });
    } else if (verb == "report") {
      Report(i, TakeWord(args));
    } else if (verb == "say") {
      Say("rows " + Joined(rig_->node(i).rows, [](const auto& row) { return row.first + "=" + row.second.second; }));
      Say(std::string("admission ") + kAdmissionNames[static_cast<size_t>(core.admission())] +
          (core.may_admit() ? ", may admit" : ", may not admit"));
    } else {
      return false;
    }
    return true;
  }

  void Report(int i, const std::string& id) {
    const WaitReport report = rig_->Report(i, id, waiters_[{i, id}]);
    Say("enforced " + MembersOf(report.enforced));
    const auto also = [&](const char* what, const std::vector<Member>& members) {
      if (!members.empty()) {
        Say(what + MembersOf(members));
      }
    };
    also("pending ", report.pending);
    also("not serving ", report.not_serving);
    also("unreachable ", report.unreachable);
  }

  void Say(const std::string& what) { trace_ += "  " + what + "\n"; }

  // In the order in which a driver carries it out, each line with the time since the last one that had another.
  void Saw(int i, const Outbox& out) {
    const std::string who = std::to_string(i);
    const auto say = [&](const std::string& what) {
      if (rig_->now() != said_at_) {
        Say("+" + std::to_string((rig_->now() - said_at_).micros() / 1000) + "ms");
        said_at_ = rig_->now();
      }
      Say(who + " " + what);
    };
    for (const Event& event : out.events) {
      say("tells " + event.type + ": " + event.text);
    }
    for (const OpenFeed& open : out.feed_opens) {
      say("opens the feed of " + NodeOf(open.uid) + ": " + Joined(open.history, [](const FeedEpoch& e) {
            return std::to_string(e.epoch) + "@" + std::to_string(e.last_seq);
          }));
    }
    for (const Commit& commit : out.commits) {
      say("commits from " + NodeOf(commit.uid) + ": " + RowsOf(commit.rows));
    }
    for (const Send& send : out.sends) {
      say("> " + NodeOf(send.uid) + " " + std::visit(FrameText(), send.frame));
    }
    for (const ReadFeed& read : out.feed_reads) {
      say("reads " + LaneOf(read.lane) + " after " + std::to_string(read.after_seq) + " for " + NodeOf(read.uid));
    }
    for (const ReadDigest& read : out.digest_reads) {
      say(std::string("reads the digest of ") + kLevelNames[static_cast<size_t>(read.level)] + " for " +
          NodeOf(read.uid));
    }
    for (const ReadRows& read : out.row_reads) {
      say("reads rows for " + NodeOf(read.uid) + ": " + IdsOf(read.rows));
    }
    for (const Close& close : out.closes) {
      say("closes " + NodeOf(close.uid) + ", " + kReasonNames[static_cast<size_t>(close.reason)] + ": " +
          close.message);
    }
    if (!out.members_learned.empty()) {
      say("learns of " + MembersOf(out.members_learned));
    }
    if (out.settled) {
      say("is settled");
    }
    if (out.caught_up_changed) {
      say("has news of its admission");
    }
    if (out.enforced_changed) {
      say("has news of who enforces what");
    }
  }

  std::unique_ptr<Rig> rig_;
  std::string trace_;
  Instant said_at_ = Instant::FromMicros(1'000'000);  // the Rig's first moment
  std::map<std::pair<int, std::string>, Waiter> waiters_;
};

}  // namespace

TEST_CASE("every scripted history of a cluster puts out what its golden file says, line by line", "[golden]") {
  aurora::testing::CheckGolden(AURORA_GOLDEN_DIR, "history", [](const std::vector<std::string>& script) {
    History history;
    for (const std::string& line : script) {
      history.Play(line);
    }
    return history.Finish();
  });
}

}  // namespace aurora::replication::testing
