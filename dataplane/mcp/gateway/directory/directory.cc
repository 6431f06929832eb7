#include "dataplane/mcp/gateway/directory/directory.h"

#include <algorithm>
#include <utility>

namespace aurora::mcp {
namespace {

// So that no client can make this node list without a pause.
constexpr Duration kListAgeMin = Duration::Seconds(1);
constexpr Duration kRecentAge = Duration::Seconds(300);
constexpr Duration kRecentFailureAge = Duration::Seconds(10);

Duration AgeMax(const Directory::Entry& entry, Directory::Age age) {
  const bool failed = !entry.problem.empty();
  if (age == Directory::Age::kRecent && !entry.doubted) {
    return failed ? kRecentFailureAge : kRecentAge;
  }
  return failed || entry.doubted ? kListAgeMin : std::max(entry.listing->ttl, kListAgeMin);
}

bool HaveSameTools(const Listing* before, const Listing& after) {
  const auto same = [](const Tool& a, const Tool& b) { return a.name == b.name && a.sha256 == b.sha256; };
  return before != nullptr && std::ranges::equal(before->tools, after.tools, same);
}

std::string SessionName(const Server& server, std::string_view caller) {
  return std::string(server.identity).append(caller);
}

}  // namespace

Directory::Directory(Runner& runner, const Instant& now, OnHealth on_health)
    : runner_(runner),
      now_(now),
      on_health_(std::move(on_health)),
      tokens_(now, [this](std::shared_ptr<steps::Calls> calls, const std::function<void()>& done) {
        runner_.Run(std::move(calls), kDialogueTimeMax, [this, done] {
          done();
          DropOldPersonalLists();
          WakeWaiting();
        });
      }) {}

Directory::Entry& Directory::EntryOf(const Server& server) {
  Entry& entry = entries_[{server.name, server.holder}];
  if (entry.identity != server.identity) {
    entry = Entry();
    entry.identity = server.identity;
  }
  return entry;
}

void Directory::Refresh(const ServerPtr& server, Age age) {
  Entry& entry = EntryOf(*server);
  const bool tried = entry.listing != nullptr || !entry.problem.empty();
  if (entry.running || (tried && now_ - entry.listed_at < AgeMax(entry, age))) {
    return;
  }
  if (!server->problem.empty()) {
    entry.problem = server->problem;
    return;
  }
  const bool knows_generation = entry.problem.empty() && !std::exchange(entry.doubted, false);
  auto lister = std::make_shared<Lister>(server, knows_generation ? entry.listing.get() : nullptr);
  entry.running = true;
  entry.lister = lister;
  runner_.Run(lister, kDialogueTimeMax, [this, server, lister] { OnListed(*server, *lister); });
}

void Directory::OnListed(const Server& server, Lister& lister) {
  WakeWaiting();
  DropOldPersonalLists();
  const auto found = entries_.find({server.name, server.holder});
  if (found == entries_.end() || found->second.identity != server.identity) {
    return;
  }
  Entry& entry = found->second;
  const bool was_failing = !entry.problem.empty();
  entry.running = entry.doubted = false;
  entry.listed_at = now_;
  entry.problem = lister.problem();
  if (on_health_ && server.holder.empty() && (!entry.problem.empty() || was_failing || entry.listing == nullptr)) {
    on_health_(server.name, entry.problem);
  }
  if (std::shared_ptr<const Listing> listing = lister.TakeListing(); listing != nullptr) {
    const bool changed = !HaveSameTools(entry.listing.get(), *listing);
    entry.listing = std::move(listing);
    if (changed && server.holder.empty()) {  // otherwise every sign-in would wake every listener
      ++changes_;
      WakeInOrder(listening_);
    }
  }
}

void Directory::DropOldPersonalLists() {
  for (Duration age = Duration::Seconds(1024); age >= Duration::Seconds(1); age = Duration::Millis(age.millis() / 2)) {
    std::erase_if(entries_, [&](const auto& each) {
      return !each.first.second.empty() && !each.second.running && now_ - each.second.listed_at > age;
    });
    if (entries_.size() <= kPersonalListsMax) {
      break;
    }
  }
}

// A call may outlive its server's URL or credential, and must not drop the list of the new one.
void Directory::Doubt(const Server& server) {
  if (const auto found = entries_.find({server.name, server.holder});
      found != entries_.end() && found->second.identity == server.identity) {
    found->second.doubted = true;
  }
}

void Directory::Prune(const Servers* servers) {
  std::erase_if(entries_,
                [servers](const auto& each) { return servers == nullptr || !servers->Find(each.first.first); });
}

Directory::SessionEntry Directory::OpenSession(const ServerPtr& server, std::string_view caller) {
  const std::string name = SessionName(*server, caller);
  const auto is_current = [this](const SessionEntry& entry) {
    return entry.problem.empty() || now_ - entry.ended_at < kListAgeMin;
  };
  if (const auto found = sessions_.find(name); found != sessions_.end() && is_current(found->second)) {
    return found->second;
  }
  if (sessions_.size() >= kSessionsMax / 2) {
    older_sessions_ = std::exchange(sessions_, {});
  }
  if (auto older = older_sessions_.extract(name);
      !older.empty() && !older.mapped().running && is_current(older.mapped())) {
    return sessions_[name] = std::move(older.mapped());
  }
  auto handshake = std::make_shared<Handshake>(server);
  handshake->Begin();
  runner_.Run(handshake, kDialogueTimeMax, [this, name, handshake] {
    sessions_[name] = {handshake->session(), handshake->error(), false, now_};
    WakeWaiting();
  });
  return sessions_[name] = {};
}

void Directory::ForgetSession(const Server& server, std::string_view caller, const Session& session) {
  const auto found = sessions_.find(SessionName(server, caller));
  if (found != sessions_.end() && !found->second.running && found->second.session.id == session.id) {
    sessions_.erase(found);
  }
}

void Directory::Notify(const ServerPtr& server, const ServerHeaders& headers, std::string_view body) {
  auto dialogue = std::make_shared<Dialogue>(server);
  dialogue->Send(headers, body);
  runner_.Run(std::move(dialogue), kDialogueTimeMax, nullptr);
}

void Directory::CancelCall(const std::string& name) {
  if (const auto found = calls_.find(name); found != calls_.end()) {
    found->second->Cancel();
  }
}

void Directory::Leave(Waiter& waiter, const std::string& call) {
  waiting_.erase(&waiter);
  listening_.erase(&waiter);
  if (const auto found = calls_.find(call); found != calls_.end() && found->second == &waiter) {
    calls_.erase(found);
  }
}

// Not by their addresses, which would make a simulated history depend on more than its seed.
void Directory::WakeInOrder(const Waiters& waiters) {
  std::map<uint64_t, Waiter*> ordered;
  for (const auto& [waiter, arrival] : waiters) {
    ordered.emplace(arrival, waiter);
  }
  for (const auto& [arrival, waiter] : ordered) {
    waiter->Wake();
  }
}

void Directory::WakeWaiting() {
  WakeInOrder(std::exchange(waiting_, {}));
}

}  // namespace aurora::mcp
