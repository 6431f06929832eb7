#include "controlplane/bucket/archive/silence.h"

#include <algorithm>
#include <string_view>

namespace aurora::bucket {
namespace {

constexpr const char* kSignsFolder = "cut-off/";

}  // namespace

std::string SignName(const std::string& node_uid) {
  return kSignsFolder + node_uid;
}

void SilenceWatch::SetAbsent(const std::vector<std::string>& node_uids) {
  std::map<std::string, Silence> before = std::exchange(nodes_, {});
  for (const std::string& uid : node_uids) {
    nodes_.try_emplace(uid, std::move(before[uid]));
  }
}

std::vector<std::string> SilenceWatch::Observe(const std::vector<s3::Listed>& signs, Instant now) {
  // A longer gap means that this node or the store has stalled.
  const Duration elapsed = observed_ <= now ? std::min(now - observed_, kSignsReadEvery * 2) : Duration();
  observed_ = now;

  std::map<std::string_view, std::string_view> etags;
  for (const s3::Listed& sign : signs) {
    etags[sign.name] = sign.etag;
  }

  std::vector<std::string> silent;
  for (auto& [uid, silence] : nodes_) {
    const auto sign = etags.find(SignName(uid));
    const std::string_view etag = sign == etags.end() ? "" : sign->second;
    const bool is_unchanged = silence.is_observed && silence.etag == etag;
    silence = {
        .is_observed = true, .etag = std::string(etag), .length = is_unchanged ? silence.length + elapsed : Duration()};
    if (silence.length >= kSilenceRemovesAfter) {
      silent.push_back(uid);
    }
  }
  return silent;
}

void Presence::Announce(bool is_cut_off) {
  if (!is_cut_off) {
    next_sign_ = Instant::Never();
    has_sign_ = has_sign_ && !vault_.store().Delete(SignName(node_uid_)).ok();
    return;
  }

  // A change of the holder is over before the first sign is due.
  const Instant now = node_.Now();
  next_sign_ = std::min(next_sign_, now + kSignEvery);
  if (now < next_sign_) {
    return;
  }

  // Each encryption gives other bytes, and so another ETag.
  v1::BucketHub sign;
  sign.set_node_uid(node_uid_);
  has_sign_ = true;
  if (vault_.Write(SignName(node_uid_), sign).ok()) {
    next_sign_ = now + kSignEvery;
  }
}

void Presence::RemoveSilent(const std::vector<std::string>& absent, bool may_judge) {
  watch_.SetAbsent(absent);
  if (!may_judge || watch_.empty()) {
    watch_.Pause();
    return;
  }
  if (node_.Now() < next_reading_) {
    return;
  }

  const absl::StatusOr<std::vector<s3::Listed>> signs = vault_.store().List(kSignsFolder);
  next_reading_ = node_.Now() + kSignsReadEvery;
  if (!signs.ok()) {
    watch_.Pause();
    return;
  }

  for (const std::string& uid : watch_.Observe(*signs, node_.Now())) {
    node_.RemoveSilent(uid);
    if (std::ranges::contains(*signs, SignName(uid), &s3::Listed::name)) {
      vault_.store().Delete(SignName(uid)).IgnoreError();  // A sign that does not change means nothing.
    }
  }
}

}  // namespace aurora::bucket
