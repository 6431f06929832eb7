#include "shared/rolepage/control_page.h"

#include <algorithm>
#include <cstring>

#include "shared/base/status.h"
#include "shared/rolepage/data_page.h"
#include "shared/rolepage/futex.h"
#include "shared/rolepage/seq_lock.h"

namespace aurora::rolepage {
namespace {

void StoreText(std::array<Word, kTextBytes / 8>& to, std::string_view text) {
  std::array<char, kTextBytes> bytes{};
  std::memcpy(bytes.data(), text.data(), std::min(text.size(), kTextBytes));
  for (size_t i = 0; i < to.size(); ++i) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data() + i * 8, 8);
    to[i].store(word, std::memory_order_release);
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<ControlPage>> ControlPage::Open(std::string_view path,
                                                               std::optional<BootId> boot_id) {
  if (!boot_id.has_value()) {
    AURORA_ASSIGN_OR_RETURN(boot_id, ReadBootId());
  }
  AURORA_ASSIGN_OR_RETURN(MappedPage mapped, MappedPage::Open(path, kControlLockByte));
  std::unique_ptr<ControlPage> page(new ControlPage(std::move(mapped)));
  page->Adopt(*boot_id);
  return page;
}

// Closes the gate before anything else, so that no request is admitted by what an earlier control plane wrote.
void ControlPage::Adopt(const BootId& boot_id) {
  Page& page = mapped_.page();
  ControlHalf& control = page.control;
  control.active_until_ns.store(0, std::memory_order_seq_cst);
  SetStandInUntil(0);

  const bool alone = !mapped_.Held(kDataLockByte);
  rewritten_ = std::string(HeaderProblem(page.header, boot_id));
  if (!rewritten_.empty()) {
    page.header.magic.store(0, std::memory_order_release);
    control.close_seq.store(
        0, std::memory_order_relaxed);  // the page was not written by us, so its number must not become our count
    SetLeader(Leader{});
    SetNearest(Leader{});
    if (alone) {
      for (Word& slot : page.data.close_seq) {
        slot.store(0, std::memory_order_relaxed);
      }
      page.data.start_nonce.store(0, std::memory_order_relaxed);
    }
  }
  if (alone || !rewritten_.empty()) {
    control.synced.store(0, std::memory_order_release);
    control.sync_ok_until_ns.store(0, std::memory_order_release);
    SetCordon(CordonScope::kNone);
    SetCordonUntil(0);
    SetOthersServeUntil(0);
    SetDiversion(Diversion::kNone, 0);
  }
  uint64_t largest = control.close_seq.load(std::memory_order_relaxed);
  for (const Word& slot : page.data.close_seq) {
    largest = std::max(largest, slot.load(std::memory_order_acquire));
  }
  control.close_seq.store(largest + 1, std::memory_order_release);
  if (!rewritten_.empty()) {
    page.header.layout_version.store(kLayoutVersion, std::memory_order_relaxed);
    page.header.boot_id[0].store(boot_id[0], std::memory_order_relaxed);
    page.header.boot_id[1].store(boot_id[1], std::memory_order_relaxed);
    page.header.magic.store(kMagic, std::memory_order_release);
  }
}

void ControlPage::SetActiveUntil(uint64_t ns) {
  mapped_.page().control.active_until_ns.store(ns, std::memory_order_seq_cst);
}

void ControlPage::SetStandInUntil(uint64_t ns) {
  mapped_.page().control.stand_in_until_ns.store(ns, std::memory_order_seq_cst);
}

uint64_t ControlPage::active_until() const {
  return mapped_.page().control.active_until_ns.load(std::memory_order_acquire);
}

uint64_t ControlPage::Close() {
  ControlHalf& control = mapped_.page().control;
  control.active_until_ns.store(0, std::memory_order_seq_cst);
  // Release order: a loop that reads the new number also sees the zeroed deadline.
  return control.close_seq.fetch_add(1, std::memory_order_acq_rel) + 1;
}

bool ControlPage::CloseAcknowledged(uint64_t close_seq) const {
  if (!DataPlaneAlive()) {
    return false;  // no data plane runs; the caller treats that as a separate proof
  }
  const DataHalf& data = mapped_.page().data;
  const uint64_t loops = data.loops.load(std::memory_order_acquire);
  if (loops == 0 || loops > kMaxLoops) {
    return false;
  }
  const uint64_t newest = mapped_.page().control.close_seq.load(std::memory_order_acquire);
  for (size_t i = 0; i < loops; ++i) {
    const uint64_t slot = data.close_seq[i].load(std::memory_order_acquire);
    if (slot < close_seq || slot > newest) {  // a number that was never given out proves nothing
      return false;
    }
  }
  return true;
}

void ControlPage::SetSyncOkUntil(uint64_t ns) {
  mapped_.page().control.sync_ok_until_ns.store(ns, std::memory_order_release);
}

void ControlPage::SetSynced(uint64_t start_nonce) {
  mapped_.page().control.synced.store(start_nonce, std::memory_order_release);
}

uint64_t ControlPage::synced() const {
  return mapped_.page().control.synced.load(std::memory_order_acquire);
}

void ControlPage::SetUnstored(bool unstored) {
  Page& page = mapped_.page();
  page.control.unstored.store(unstored ? page.data.start_nonce.load() : 0, std::memory_order_release);
}

void ControlPage::SetLeaf(bool leaf, bool outlasts_hubs) {
  Page& page = mapped_.page();
  const uint64_t nonce = page.data.start_nonce.load();
  page.control.outlasts_hubs.store(outlasts_hubs ? nonce : 0, std::memory_order_release);
  page.control.leaf.store(leaf ? nonce : 0, std::memory_order_release);
}

bool ControlPage::unstored() const {
  return IsUnstored(mapped_.page());
}

void ControlPage::SetHoldsRevocations(bool holds) {
  Page& page = mapped_.page();
  page.control.holds_revocations.store(holds ? page.data.start_nonce.load() : 0);
}

bool ControlPage::holds_revocations() const {
  const Page& page = mapped_.page();
  const uint64_t nonce = page.control.holds_revocations.load();
  return nonce != 0 && nonce == page.data.start_nonce.load();
}

void ControlPage::SetLeader(const Leader& leader) {
  ControlHalf& control = mapped_.page().control;
  SeqWrite(control.leader_version, [&] {
    control.term.store(leader.term, std::memory_order_release);
    StoreText(control.leader_id, leader.node_id);
    StoreText(control.leader_address, leader.address);
  });
}

void ControlPage::SetNearest(const Leader& node) {
  ControlHalf& control = mapped_.page().control;
  SeqWrite(control.near_version, [&] {
    StoreText(control.near_id, node.node_id);
    StoreText(control.near_address, node.address);
  });
}

void ControlPage::SetCordon(CordonScope scope) {
  Page& page = mapped_.page();
  const uint64_t nonce = page.data.start_nonce.load();
  page.control.cordoned_any_region.store(scope == CordonScope::kAnyRegion ? nonce : 0, std::memory_order_release);
  page.control.cordoned.store(scope == CordonScope::kNone ? 0 : nonce, std::memory_order_release);
}

CordonScope ControlPage::cordon() const {
  const Page& page = mapped_.page();
  const uint64_t nonce = page.data.start_nonce.load();
  if (nonce == 0 || page.control.cordoned.load() != nonce) {
    return CordonScope::kNone;
  }
  return page.control.cordoned_any_region.load() == nonce ? CordonScope::kAnyRegion : CordonScope::kRegion;
}

void ControlPage::SetCordonUntil(uint64_t ns) {
  mapped_.page().control.cordon_until_ns.store(ns, std::memory_order_release);
}

void ControlPage::SetOthersServeUntil(uint64_t ns) {
  mapped_.page().control.others_serve_until_ns.store(ns, std::memory_order_release);
}

void ControlPage::SetDiversion(Diversion diversion, uint64_t until_ns) {
  mapped_.page().control.diversion.store(static_cast<uint64_t>(diversion));
  mapped_.page().control.diversion_until_ns.store(until_ns);
}

Diversion ControlPage::diversion(uint64_t now_ns) const {
  const ControlHalf& control = mapped_.page().control;
  return now_ns < control.diversion_until_ns.load() ? static_cast<Diversion>(control.diversion.load())
                                                    : Diversion::kNone;
}

void ControlPage::AnnounceCommit() {
  Word& commits = mapped_.page().control.commits;
  commits.fetch_add(1, std::memory_order_release);
  FutexWake(commits);
}

bool ControlPage::DataPlaneAlive() const {
  return mapped_.Held(kDataLockByte);
}

std::optional<DataState> ControlPage::Data() const {
  if (!DataPlaneAlive()) {
    return std::nullopt;
  }
  const DataHalf& data = mapped_.page().data;
  DataState state;
  state.start_nonce = data.start_nonce.load(std::memory_order_acquire);
  state.tick_ns = data.tick_ns.load(std::memory_order_acquire);
  state.draining = data.draining.load(std::memory_order_acquire) != 0;
  state.ready = data.ready.load(std::memory_order_acquire) != 0;
  state.in_flight = data.in_flight.load(std::memory_order_acquire);
  state.usage_unwritten = data.usage_unwritten.load(std::memory_order_acquire) != 0;
  state.usage_lost_ns = data.usage_lost_ns.load(std::memory_order_acquire);
  state.exports = data.exports.load(std::memory_order_acquire) != 0;
  state.export_oldest_us = static_cast<int64_t>(data.export_oldest_us.load(std::memory_order_acquire));
  state.export_lost_ns = data.export_lost_ns.load(std::memory_order_acquire);
  Applied applied;
  const bool whole = SeqRead(data.applied_version, [&] {
    applied.epoch = data.applied_epoch.load(std::memory_order_acquire);
    applied.seq = data.applied_seq.load(std::memory_order_acquire);
  });
  state.applied = whole ? applied : Applied{};
  return state;
}

}  // namespace aurora::rolepage
