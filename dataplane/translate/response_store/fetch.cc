#include "dataplane/translate/response_store/fetch.h"

#include <utility>

#include "shared/base/node_tag.h"

namespace aurora::responses {
namespace {

// Longer than any id of this gateway. A client's text of another form is not sent to other nodes.
constexpr size_t kIdBytesMax = 64;

bool IsWellFormed(std::string_view id) {
  constexpr std::string_view kAllowed = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_";
  return id.size() <= kIdBytesMax && id.find_first_not_of(kAllowed) == std::string_view::npos;
}

}  // namespace

void Fetch::Want(std::string_view id, bool conversation) {
  const uint32_t node_tag = NodeTagOf(id);
  if (node_tag != 0 && IsWellFormed(id) && wanted_.size() < kTurnsMax && seen_.emplace(id).second) {
    wanted_.push_back({std::string(id), node_tag, conversation});
  }
}

void Fetch::Advance(std::string_view previous) {
  Wanted& wanted = wanted_.back();
  if (wanted.conversation && !previous.empty() && ++turns_ < kTurnsMax) {
    wanted.id = previous;
  } else {
    wanted_.pop_back();
  }
}

std::optional<steps::Question> Fetch::Next(Instant now) {
  while (!wanted_.empty()) {
    const std::optional<std::string> previous = store_.Previous(owner_, wanted_.back().id, now);
    if (!previous.has_value()) {
      break;
    }
    pages_.clear();  // another request may have fetched it meanwhile
    Advance(*previous);
  }
  if (wanted_.empty()) {
    return std::nullopt;
  }
  reply_ = std::make_shared<Reply>();
  steps::Question question;
  question.start = [&peers = peers_, wanted = wanted_.back(), owner = std::string(owner_), offset = pages_.size(),
                    reply = reply_](const std::function<void(int)>& done) {
    peers.ReadPage(wanted.node_tag, owner, wanted.id, offset,
                   [reply, done](Peers::Result result, std::string_view page) {
                     *reply = {result, std::string(page)};
                     done(200);
                   });
  };
  return question;
}

void Fetch::OnReply(Instant now) {
  if (reply_->result != Peers::Result::kFound) {
    unavailable_ = reply_->result == Peers::Result::kUnavailable;
    wanted_.clear();
    return;
  }
  pages_ += reply_->page;
  if (reply_->page.size() == kPageBytes) {
    return;
  }
  const std::string pages = std::exchange(pages_, {});
  if (const std::optional<Turn> turn = ParseTurn(owner_, wanted_.back().id, pages); turn.has_value()) {
    store_.Keep(*turn, now);
    Advance(turn->previous);
  } else {
    wanted_.clear();
  }
}

}  // namespace aurora::responses
