#include "controlplane/main/encryption_watch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controlplane/admin/handlers/access/call_codec.h"
#include "shared/schema/kinds.h"

namespace aurora::node {
namespace {

constexpr Duration kKeyCheckEvery = Duration::Seconds(1);
// Becoming ready is final, so one lost response must not decide it.
constexpr int kIncompleteChecksMax = 3;

using Unreadable = std::vector<admin::UnreadableEntity>;

bool HasMissingKey(std::string_view key_ids, const Unreadable& unreadable) {
  const auto is_listed = [key_ids](const std::string& id) {
    return !id.empty() && (key_ids.starts_with(id) || key_ids.ends_with(id));
  };
  return std::ranges::any_of(unreadable,
                             [&](const auto& entity) { return std::ranges::any_of(entity.key_ids, is_listed); });
}

auto AnswersOnLoop(uv::Mailbox& mailbox, std::function<void(const admin::PeerAnswers&)> done) {
  return [&mailbox, done = std::move(done)](admin::PeerAnswers answers) {
    (void)mailbox.Post([done, answers = std::move(answers)] { done(answers); });
  };
}

}  // namespace

EncryptionWatch::EncryptionWatch(const config::Config& config, uv::Mailbox& mailbox, store::Store& store,
                                 const rolepage::ControlPage& page)
    : keys_(config.storage.encryption_key, config.storage.encryption_key_previous),
      witness_(config.cluster.role == config::ClusterRole::kWitness),
      mailbox_(mailbox),
      store_(store),
      page_(page) {}

void EncryptionWatch::Tick() {
  if (!busy_ && !witness_ && scanned_ != store_.head()) {
    Scan([this] { busy_ = false; });
  }
}

bool EncryptionWatch::MayServe(cluster::Cluster& cluster) {
  if (std::exchange(passed_, false) || DataPlaneReady() || (unreadable_.empty() && scanned_ == store_.head())) {
    decrypting_peer_.clear();
    incomplete_checks_ = 0;
    return true;
  }
  if (!busy_ && uv::Loop::Now() >= next_check_) {
    Scan([this, &cluster] {
      if (unreadable_.empty()) {
        Conclude("", true);
        return;
      }
      cluster.CallNodes("", peers::kReadyKeyIds, {},
                        AnswersOnLoop(mailbox_, std::bind_front(&EncryptionWatch::OnKeyIds, this)));
    });
  }
  return false;
}

void EncryptionWatch::HandleCalls(peers::Dispatcher& calls) const {
  calls.Handle(peers::kReadyKeyIds, [this](peers::Empty, const admin::Reply<std::string>& reply) {
    const auto id = [](const crypto::Secret& key) { return key.empty() ? "" : crypto::SealKeyId(key.Reveal()); };
    reply(DataPlaneReady() ? id(keys_.current) + id(keys_.previous) : "");
  });
}

std::string EncryptionWatch::Problem() const {
  if (unreadable_.empty()) {
    return "";
  }
  const std::string more = unreadable_.size() > 1 ? " and " + std::to_string(unreadable_.size() - 1) + " more" : "";
  const std::string held =
      decrypting_peer_.empty() ? "" : "; this node stays unready while " + decrypting_peer_ + " can";
  return "AURORA_ENCRYPTION_KEY cannot decrypt the secrets of " + unreadable_.front().kind + " " +
         unreadable_.front().id + more + held +
         ". Restart with the key that encrypted them, or store them again if it is lost";
}

bool EncryptionWatch::DataPlaneReady() const {
  const std::optional<rolepage::DataState> data = page_.Data();
  return data.has_value() && data->ready && !data->draining;
}

// A store that cannot be read leaves the last result, and is reported elsewhere.
void EncryptionWatch::Scan(std::function<void()> done) {
  busy_ = true;
  const auto found = std::make_shared<Unreadable>();
  store_.Read(
      [this, found](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(*found, admin::FindUnreadable(reader, keys_));
        return absl::OkStatus();
      },
      [this, found, head = store_.head(), done = std::move(done)](const absl::Status& status) {
        (void)mailbox_.Post([this, found, head, done, status] {
          if (status.ok()) {
            unreadable_ = std::move(*found);
            scanned_ = head;
          }
          done();
        });
      });
}

void EncryptionWatch::OnKeyIds(const admin::PeerAnswers& answers) {
  bool all_responded = true;
  for (const auto& [node_id, key_ids] : answers) {
    if (key_ids.ok() && HasMissingKey(*key_ids, unreadable_)) {
      Conclude(node_id, true);
      return;
    }
    all_responded = all_responded && key_ids.ok();
  }
  Conclude("", all_responded);
}

void EncryptionWatch::Conclude(const std::string& decrypting_peer, bool all_responded) {
  busy_ = false;
  decrypting_peer_ = decrypting_peer;
  incomplete_checks_ = all_responded ? 0 : incomplete_checks_ + 1;
  passed_ = decrypting_peer.empty() && (all_responded || incomplete_checks_ >= kIncompleteChecksMax);
  next_check_ = passed_ ? Instant() : uv::Loop::Now() + kKeyCheckEvery;
}

}  // namespace aurora::node
