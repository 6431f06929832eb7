#include "controlplane/admin/usage/feed.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kNewBlockMs = 15'000;  // an older block is probably one that the hub has
constexpr int64_t kClaimLastsMs = 10'000;
constexpr size_t kOffersMax = 2000;

}  // namespace

const v1::UsageFeedCursor& Feed::CursorOf(const v1::UsageBlocksRequest& request, const std::string& node_id) {
  const auto found = std::find_if(request.cursors().begin(), request.cursors().end(),
                                  [&](const v1::UsageFeedCursor& cursor) { return cursor.node_id() == node_id; });
  return found == request.cursors().end() ? v1::UsageFeedCursor::default_instance() : *found;
}

absl::StatusOr<v1::UsageBlocksRequest> Feed::Request(bool all, int64_t now_ms) {
  std::erase_if(claims_,
                [&](const auto& claim) { return all || std::abs(now_ms - claim.second.at_ms) > kClaimLastsMs; });
  v1::UsageBlocksRequest request;
  request.set_all(all);
  for (const auto& [node_id, peer] : peers_) {
    v1::UsageFeedCursor* const cursor = request.add_cursors();
    cursor->set_node_id(node_id);
    cursor->set_feed(peer.feed);
    cursor->set_after_seq(peer.after_seq);
    cursor->mutable_wanted()->Add(peer.wanted.begin(), peer.wanted.end());
    cursor->set_partial_seq(peer.partial_seq);
    cursor->set_partial_bytes(std::ssize(peer.partial));
    AURORA_ASSIGN_OR_RETURN(const sums::Intervals folded, blocks_.FoldedRows(node_id));
    cursor->set_folded_id(folded.all().empty() ? 0 : folded.all().back().last);
  }
  return request;
}

// Each start begins another feed, because a restored file gives numbers again that hubs have already passed.
absl::StatusOr<int64_t> Feed::FeedId(int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const int64_t stored, blocks_.Number("feed"));
  if (begun_) {
    return stored;
  }

  // A node with a full disk still sends the blocks that it has.
  const int64_t feed = now_ms == stored ? stored + 1 : now_ms;
  begun_ = blocks_.Set("feed", feed).ok();
  return begun_ ? feed : stored;
}

absl::StatusOr<v1::UsageBlocksResponse> Feed::Respond(const v1::UsageBlocksRequest& request, int64_t now_ms) {
  AURORA_RETURN_IF_ERROR(blocks_.Offer(request.all() ? INT64_MAX : now_ms - kOfferCopiesAfterMs));
  v1::UsageBlocksResponse response;
  response.set_node_id(node_id_);
  AURORA_ASSIGN_OR_RETURN(const int64_t feed, FeedId(now_ms));
  AURORA_ASSIGN_OR_RETURN(const int64_t last_seq, blocks_.Number("seq"));
  const v1::UsageFeedCursor& sent = CursorOf(request, node_id_);
  if (sent.feed() == feed && sent.after_seq() > last_seq) {  // the file was restored, or has lost its last writes
    AURORA_RETURN_IF_ERROR(blocks_.Set("feed", std::max(feed + 1, now_ms)));
    return Respond(request, now_ms);
  }
  response.set_feed(feed);
  const v1::UsageFeedCursor& cursor = sent.feed() == feed ? sent : v1::UsageFeedCursor::default_instance();
  const std::set<int64_t> wanted(cursor.wanted().begin(), cursor.wanted().end());
  AURORA_ASSIGN_OR_RETURN(
      std::vector<Block> blocks,
      FindBlocks(blocks_.db(), "seq > ?1 ORDER BY seq LIMIT " + std::to_string(kOffersMax), cursor.after_seq()));
  size_t bytes = 0;
  for (Block& block : blocks) {
    if (bytes >= response_bytes_) {
      break;
    }
    v1::UsageBlockOffer* const offer = response.add_offers();
    offer->set_seq(block.seq);
    if (wanted.contains(block.seq) || (block.source == node_id_ && now_ms - block.stored_ms < kNewBlockMs)) {
      AURORA_ASSIGN_OR_RETURN(const std::string cells, ReadCells(blocks_.db(), block, true));
      const bool resumes = cursor.partial_seq() == block.seq && cursor.partial_bytes() < std::ssize(cells);
      offer->set_size(std::ssize(cells));
      offer->set_offset(resumes ? std::max<int64_t>(cursor.partial_bytes(), 0) : 0);
      offer->set_data(cells.substr(static_cast<size_t>(offer->offset()), response_bytes_ - bytes));
    }
    *offer->mutable_header() = std::move(block.header);
    bytes += offer->ByteSizeLong();
  }
  response.set_more(response.offers_size() < std::ssize(blocks) || blocks.size() == kOffersMax);
  return response;
}

void Feed::Want(const std::string& node_id, const v1::UsageBlockOffer& offer, int64_t now_ms) {
  Claim& claim = claims_.try_emplace(offer.header().SerializeAsString(), Claim{node_id}).first->second;
  if (claim.node_id == node_id || !offer.data().empty()) {
    claim = {node_id, now_ms};
    peers_[node_id].wanted.insert(offer.seq());
  }
}

absl::Status Feed::Add(const v1::UsageBlockHeader& header, std::string_view cells, int64_t now_ms) {
  if (!header.folded() && !header.spans().empty() && header.spans(0).source() == node_id_) {
    const int64_t last_id = header.spans().rbegin()->last_id();
    AURORA_ASSIGN_OR_RETURN(const std::vector<Block> own, FindBlocks(blocks_.db(), "source = ?2 AND last_id > ?1",
                                                                     header.spans(0).after_id(), &node_id_));
    int64_t known = 0;
    for (const Block& block : own) {
      known += block.last_id <= last_id ? block.header.requests() : 0;
    }
    returned_ = returned_ || header.requests() > known;
  }
  return blocks_.Add(header, cells, false, now_ms);
}

absl::StatusOr<bool> Feed::Take(const std::string& node_id, const v1::UsageBlockOffer& offer, int64_t now_ms) {
  Peer& peer = peers_[node_id];
  AURORA_ASSIGN_OR_RETURN(const bool wants, blocks_.Wants(offer.header(), now_ms));
  if (!wants) {
    AURORA_RETURN_IF_ERROR(blocks_.MergeAcross(offer.header(), now_ms));
    return true;
  }
  if (!offer.data().empty()) {
    const bool continues = offer.seq() == peer.partial_seq && offer.offset() == std::ssize(peer.partial);
    if (!continues) {
      peer.partial.clear();
      peer.partial_seq = offer.seq();
    }
    peer.partial += continues || offer.offset() == 0 ? offer.data() : "";
    if (std::ssize(peer.partial) >= offer.size()) {
      const absl::Status added = Add(offer.header(), std::exchange(peer.partial, {}), now_ms);
      // A malformed block must not hold up those behind it.
      AURORA_RETURN_IF_ERROR(absl::IsDataLoss(added) ? absl::OkStatus() : added);
      return true;
    }
  }
  Want(node_id, offer, now_ms);
  return false;
}

absl::StatusOr<bool> Feed::Learn(const v1::UsageBlocksResponse& response, int64_t now_ms) {
  Peer& peer = peers_[response.node_id()];
  if (peer.feed != response.feed()) {
    peer = Peer();
    peer.feed = response.feed();
  }
  // What is still wanted is offered again. The rest has been replaced in the meantime.
  const int64_t offered_until =
      response.more() && !response.offers().empty() ? response.offers().rbegin()->seq() : INT64_MAX;
  peer.wanted.erase(peer.wanted.begin(), peer.wanted.upper_bound(offered_until));
  bool has_all = true;
  for (const v1::UsageBlockOffer& offer : response.offers()) {
    AURORA_ASSIGN_OR_RETURN(const bool done, Take(response.node_id(), offer, now_ms));
    has_all = has_all && done;
    peer.after_seq = has_all ? std::max(peer.after_seq, offer.seq()) : peer.after_seq;
  }
  if (!peer.wanted.contains(peer.partial_seq)) {
    peer.partial = {};
  }
  peer.caught_up_ms = has_all && !response.more() ? now_ms : peer.caught_up_ms;
  // If other nodes send what is missing, the next poll continues here.
  return peer.wanted.empty() && (!has_all || !response.more());
}

void Feed::KeepOnly(const NodeIds& members) {
  std::erase_if(peers_, [&](const auto& peer) { return !members.contains(peer.first); });
  blocks_.CacheOnly(members);
}

void Feed::Rewind() {
  for (auto& [node_id, peer] : peers_) {
    peer.after_seq = 0;
  }
}

int64_t Feed::CaughtUpMs(const std::string& node_id) const {
  const auto found = peers_.find(node_id);
  return found == peers_.end() ? 0 : found->second.caught_up_ms;
}

}  // namespace aurora::traffic
