// Links, the exchange of proofs on a new stream: challenges in both directions, then the dialler's proofs, then that of
// the accepting node. So a stranger that dials gets nothing that depends on a secret.
// Source: docs/internals/joining.md.
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/transport/links.h"
#include "shared/crypto/agreement.h"
#include "shared/crypto/random.h"

namespace aurora::streams {
namespace {

crypto::Secret RandomKey() {
  std::string bytes = crypto::RandomBytes(crypto::kAgreementBytes);
  return crypto::Secret::Take(bytes);
}

}  // namespace

Links::Meeting::Meeting(joining::Side side, JoinSecrets ours) : exchange(side, RandomKey()), secrets(std::move(ours)) {}

void Links::BeginMeeting(Entry& entry, joining::Side side) {
  meetings_.erase(entry.id);
  meetings_.try_emplace(entry.id, side, callbacks_.secrets ? callbacks_.secrets() : JoinSecrets());
}

// A dialler with a challenge is asked to prove itself. Its Hello is judged with the answer. The other side's Hello
// already contains its proof.
bool Links::MayJudge(Entry& entry) {
  const v1::Hello& hello = *entry.hello;
  if (entry.outbound) {
    Meeting& meeting = meetings_.at(entry.id);
    meeting.shared = meeting.exchange.Find(meeting.secrets.keys, {hello.proof()}, joining::Side::kAccepter,
                                           hello.node_uid(), options_.mesh.uid);
    return true;
  }
  if (hello.challenge().empty()) {
    return true;
  }
  BeginMeeting(entry, joining::Side::kAccepter);
  Meeting& meeting = meetings_.at(entry.id);
  if (!meeting.exchange.Meet(hello.challenge())) {
    CloseEntry(entry, ByeReason::kBadFrame, "Hello.challenge is not a public key");
    return false;
  }
  meeting.waits = true;
  v1::ControlFrame frame;
  frame.mutable_challenge()->set_challenge(meeting.exchange.challenge());
  SendFrame(entry, std::move(frame));
  return false;
}

void Links::OnChallenge(Entry& entry, const v1::Challenge& challenge) {
  const auto at = meetings_.find(entry.id);
  if (!entry.outbound || at == meetings_.end() || !at->second.exchange.Meet(challenge.challenge())) {
    CloseEntry(entry, ByeReason::kBadFrame, "a Challenge that is unexpected or not a public key");
    return;
  }
  const Meeting& meeting = at->second;
  v1::ControlFrame frame;
  v1::Proof& proof = *frame.mutable_proof();
  for (const joining::JoinKey& key : meeting.secrets.keys) {
    if (!key.shy) {
      proof.add_macs(meeting.exchange.Proof(key, joining::Side::kDialler, options_.mesh.uid, entry.target));
    }
  }
  SendFrame(entry, std::move(frame));
}

void Links::OnProof(Entry& entry, const v1::Proof& proof) {
  const auto at = meetings_.find(entry.id);
  if (at == meetings_.end() || !std::exchange(at->second.waits, false)) {
    CloseEntry(entry, ByeReason::kBadFrame, "an unexpected Proof");
    return;
  }
  Meeting& meeting = at->second;
  meeting.shared = meeting.exchange.Find(meeting.secrets.keys, {proof.macs().begin(), proof.macs().end()},
                                         joining::Side::kDialler, entry.hello->node_uid(), options_.mesh.node_id);
  Decide(entry);
}

std::string Links::ProofFor(const Entry& entry) const {
  const auto at = meetings_.find(entry.id);
  if (at == meetings_.end() || at->second.shared == nullptr) {
    return "";
  }
  return at->second.exchange.Proof(*at->second.shared, joining::Side::kAccepter, options_.mesh.uid,
                                   entry.hello->node_uid());
}

joining::Introduction Links::IntroductionOf(const Entry& entry) const {
  joining::Introduction out;
  const auto at = meetings_.find(entry.id);
  if (at == meetings_.end()) {
    return out;
  }
  const Meeting& meeting = at->second;
  if (meeting.shared != nullptr) {
    out.proven = true;
    out.guessable = meeting.shared->guessable;
  }
  out.session = meeting.exchange.session();
  return out;
}

}  // namespace aurora::streams
