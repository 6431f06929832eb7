#include "dataplane/limits/driver/session_link.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <sstream>
#include <utility>

#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::limits {
namespace {

// Together about 3.5 MB/s for each node.
constexpr size_t kSessionRowsPerFrame = 200;
constexpr Duration kBetweenSessionFrames = Duration::Millis(2);
constexpr Duration kAwaitSessionCounts = Duration::Seconds(1);

}  // namespace

SessionLink::SessionLink(uv::Loop& loop, uv::Mailbox& mailbox, std::string path, Send send)
    : mailbox_(mailbox),
      path_(std::move(path)),
      send_(std::move(send)),
      flush_(loop, [this] { Flush(); }),
      table_(crypto::RandomU64()) {
  std::ostringstream bytes;
  bytes << std::ifstream(path_, std::ios::binary).rdbuf();
  const SessionRows stored = DecodeSessions(bytes.str()).value_or(SessionRows());
  for (const agent_sessions::Row& row : stored.rows) {
    table_.Merge(row, false, std::time(nullptr));
  }
}

// While a hub is silent, requests still ask it but do not wait.
bool SessionLink::IsCurrent(agent_sessions::SessionId id, uint64_t& question, Instant now) {
  const std::lock_guard lock(mutex_);
  if (leaf_ && !hubs_.empty()) {
    if (question == 0) {
      question = asked_ + 1;
      table_.MarkUnsent(id, std::time(nullptr));
      FlushSoon();
    }
    if (answered_ < question) {
      waiting_since_ = std::min(waiting_since_, now);
      if (now - waiting_since_ < kAwaitSessionCounts) {
        return false;
      }
    }
  }
  question = 0;
  return true;
}

agent_sessions::Verdict SessionLink::Reserve(agent_sessions::SessionId id, agent_sessions::Amount cap,
                                             agent_sessions::Amount amount) {
  const std::lock_guard lock(mutex_);
  return table_.Reserve(id, cap, amount, std::time(nullptr));
}

void SessionLink::Release(agent_sessions::SessionId id, agent_sessions::Amount held, agent_sessions::Amount used) {
  const std::lock_guard lock(mutex_);
  table_.Release(id, held, used, std::time(nullptr));
  unsaved_ = true;
  FlushSoon();
}

void SessionLink::FlushSoon() {
  if (!flushing_ && !hubs_.empty() && table_.has_unsent()) {
    flushing_ = mailbox_.Post([this] { Flush(); });
  }
}

void SessionLink::Flush() {
  SessionRows frame;
  {
    const std::lock_guard lock(mutex_);
    flushing_ = !hubs_.empty() && table_.has_unsent();
    if (!flushing_) {
      return;
    }
    frame = {table_.TakeUnsent(kSessionRowsPerFrame), leaf_ ? ++asked_ : 0};
  }
  const std::string bytes = EncodeSessions(frame);
  for (const auto& [hub, link] : hubs_) {
    send_(hub, bytes);
  }
  flush_.Start(kBetweenSessionFrames);
}

void SessionLink::SetHubs(Links hubs, bool leaf) {
  const std::lock_guard lock(mutex_);
  if (!std::includes(hubs_.begin(), hubs_.end(), hubs.begin(), hubs.end())) {
    table_.MarkAllUnsent();
    waiting_since_ = Instant::Never();
  }
  hubs_ = std::move(hubs);
  leaf_ = leaf;
  FlushSoon();
}

void SessionLink::Receive(quota::NodeId from, const SessionRows& frame) {
  {
    const std::lock_guard lock(mutex_);
    for (const agent_sessions::Row& row : frame.rows) {
      table_.Merge(row, frame.question != 0, std::time(nullptr));
    }
    if (frame.answers > answered_ && frame.answers <= asked_) {
      answered_ = frame.answers;
      waiting_since_ = Instant::Never();
    }
    unsaved_ = true;
    FlushSoon();
  }
  if (frame.question != 0) {
    Respond(from, frame);
  }
}

void SessionLink::Respond(quota::NodeId leaf, const SessionRows& question) {
  SessionRows response;
  for (size_t i = 0; i < question.rows.size(); ++i) {
    if (response.rows.size() >= kSessionRowsPerFrame) {
      send_(leaf, EncodeSessions(std::exchange(response, {})));
    }
    if (i == 0 || question.rows[i].id != question.rows[i - 1].id) {
      const std::lock_guard lock(mutex_);
      table_.AppendRows(question.rows[i].id, response.rows);
    }
  }
  response.answers = question.question;
  send_(leaf, EncodeSessions(response));
}

void SessionLink::Save() {
  SessionRows all;
  {
    const std::lock_guard lock(mutex_);
    if (path_.empty() || !std::exchange(unsaved_, false)) {
      return;
    }
    all.rows = table_.AllRows();
  }
  const std::string draft = path_ + ".new";
  std::ofstream file(draft, std::ios::binary);
  file << EncodeSessions(all) << std::flush;
  if (!file.good() || std::rename(draft.c_str(), path_.c_str()) != 0) {
    log::Warn("cannot store the counts of agent sessions", {{"path", path_}});
  }
}

}  // namespace aurora::limits
