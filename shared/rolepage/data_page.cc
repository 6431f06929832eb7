#include "shared/rolepage/data_page.h"

#include <algorithm>
#include <cstring>

#include "shared/base/check.h"
#include "shared/base/status.h"
#include "shared/rolepage/futex.h"
#include "shared/rolepage/seq_lock.h"

namespace aurora::rolepage {
namespace {

std::string LoadText(const std::array<Word, kTextBytes / 8>& from) {
  std::array<char, kTextBytes> bytes{};
  for (size_t i = 0; i < from.size(); ++i) {
    const uint64_t word = from[i].load(std::memory_order_acquire);
    std::memcpy(bytes.data() + i * 8, &word, 8);
  }
  return std::string(bytes.data(), ::strnlen(bytes.data(), bytes.size()));
}

bool DeadlineAdmits(uint64_t until_ns, uint64_t now_ns) {
  return until_ns > now_ns && until_ns - now_ns > kGateMarginNs && until_ns - now_ns < kGateHorizonNs;
}

}  // namespace

std::string_view HeaderProblem(const Header& header, const BootId& boot_id) {
  const uint64_t magic = header.magic.load(std::memory_order_acquire);
  if (magic == 0) {
    return "no control plane has written the page yet";
  }
  if (magic != kMagic) {
    return "not a role page (wrong magic)";
  }
  if (header.layout_version.load(std::memory_order_relaxed) != kLayoutVersion) {
    return "written by a program with another page layout";
  }
  if (header.boot_id[0].load(std::memory_order_relaxed) != boot_id[0] ||
      header.boot_id[1].load(std::memory_order_relaxed) != boot_id[1]) {
    return "left over from another boot";
  }
  return {};
}

bool IsUnstored(const Page& page) {
  const uint64_t nonce = page.control.unstored.load(std::memory_order_acquire);
  return nonce != 0 && nonce == page.data.start_nonce.load(std::memory_order_acquire);
}

absl::StatusOr<std::unique_ptr<DataPage>> DataPage::Open(std::string_view path, size_t loops,
                                                         uint64_t fresh_nonce,
                                                         std::optional<BootId> boot_id) {
  AURORA_CHECK(loops > 0 && loops <= kMaxLoops && fresh_nonce != 0);
  if (!boot_id.has_value()) {
    AURORA_ASSIGN_OR_RETURN(boot_id, ReadBootId());
  }
  AURORA_ASSIGN_OR_RETURN(MappedPage mapped, MappedPage::Open(path, kDataLockByte));
  std::unique_ptr<DataPage> page(new DataPage(std::move(mapped), *boot_id));
  DataHalf& data = page->mapped_.page().data;
  const bool keep = page->ControlPlaneAlive() && page->problem().empty() &&
                    data.start_nonce.load(std::memory_order_acquire) != 0;
  if (!keep) {
    data.start_nonce.store(fresh_nonce, std::memory_order_release);
  }
  data.tick_ns.store(0, std::memory_order_relaxed);
  data.draining.store(0, std::memory_order_relaxed);
  data.ready.store(0, std::memory_order_relaxed);
  data.in_flight.store(0, std::memory_order_relaxed);
  page->SetUsageUnwritten(false);
  page->SetUsageLost(0);
  page->SetExport(false, 0);
  page->SetExportLost(0);
  page->SetApplied(Applied{});
  if (!page->problem().empty()) {
    for (Word& slot : data.close_seq) {
      // the header did not match, so these numbers may be garbage
      slot.store(0, std::memory_order_relaxed);
    }
  }
  data.loops.store(loops, std::memory_order_release);
  return page;
}

bool DataPage::ControlPlaneAlive() const {
  return mapped_.Held(kControlLockByte);
}

bool DataPage::HoldsLease(uint64_t now_ns) const {
  return DeadlineAdmits(active_until(), now_ns);
}

bool DataPage::StandsIn(uint64_t now_ns) const {
  const uint64_t until = mapped_.page().control.stand_in_until_ns.load(std::memory_order_acquire);
  return DeadlineAdmits(until, now_ns) && problem().empty();
}

bool DataPage::GateOpen(uint64_t now_ns) const {
  return HoldsLease(now_ns) || StandsIn(now_ns);
}

GateReading DataPage::ReadGate(uint64_t now_ns) const {
  for (uint64_t before = term();;) {
    const bool open = GateOpen(now_ns);
    const uint64_t after = term();  // cannot move before the read of the word, which uses acquire order
    if (!open || before == after) {
      return {open, after};
    }
    before = after;  // a new term began meanwhile; the word was cleared in between
  }
}

uint64_t DataPage::active_until() const {
  const uint64_t until = mapped_.page().control.active_until_ns.load(std::memory_order_acquire);
  return problem().empty() ? until : 0;
}

bool DataPage::CordonInEffect(uint64_t now_ns) const {
  const ControlHalf& control = mapped_.page().control;
  return problem().empty() && control.cordoned.load() == start_nonce() && now_ns < control.cordon_until_ns.load();
}

bool DataPage::OthersServe(uint64_t now_ns) const {
  return problem().empty() && now_ns < mapped_.page().control.others_serve_until_ns.load();
}

Diversion DataPage::diversion(uint64_t now_ns) const {
  const ControlHalf& control = mapped_.page().control;
  const bool holds = problem().empty() && now_ns < control.diversion_until_ns.load();
  return holds ? static_cast<Diversion>(control.diversion.load()) : Diversion::kNone;
}

bool DataPage::leaf() const {
  const Page& page = mapped_.page();
  const uint64_t nonce = problem().empty() ? page.control.leaf.load(std::memory_order_acquire) : 0;
  return nonce != 0 && nonce == page.data.start_nonce.load();
}

bool DataPage::outlasts_hubs() const {
  return problem().empty() && mapped_.page().control.outlasts_hubs.load(std::memory_order_acquire) == start_nonce();
}

bool DataPage::claimed() const {
  return problem().empty() && mapped_.page().control.claimed.load(std::memory_order_acquire) == start_nonce();
}

bool DataPage::left_unstored() const {
  return problem().empty() && mapped_.page().control.unstored.load(std::memory_order_acquire) != 0;
}

bool DataPage::holds_revocations() const {
  if (!problem().empty()) {
    return false;
  }
  // The word of an earlier start counts until the control plane has caught up for this one.
  const uint64_t nonce = mapped_.page().control.holds_revocations.load();
  return nonce != 0 && (nonce == start_nonce() || !synced());
}

uint64_t DataPage::sync_ok_until() const {
  return problem().empty() ? mapped_.page().control.sync_ok_until_ns.load(std::memory_order_acquire)
                           : 0;
}

bool DataPage::synced() const {
  return problem().empty() &&
         mapped_.page().control.synced.load(std::memory_order_acquire) == start_nonce();
}

std::optional<Leader> DataPage::leader() const {
  if (!problem().empty()) {
    return std::nullopt;
  }
  const ControlHalf& control = mapped_.page().control;
  Leader leader;
  const bool whole = SeqRead(control.leader_version, [&] {
    leader.term = control.term.load(std::memory_order_acquire);
    leader.node_id = LoadText(control.leader_id);
    leader.address = LoadText(control.leader_address);
  });
  return whole ? std::optional(leader) : std::nullopt;
}

std::optional<Leader> DataPage::nearest() const {
  if (!problem().empty()) {
    return std::nullopt;
  }
  const ControlHalf& control = mapped_.page().control;
  Leader node;
  const bool whole = SeqRead(control.near_version, [&] {
    node.node_id = LoadText(control.near_id);
    node.address = LoadText(control.near_address);
  });
  return whole ? std::optional(node) : std::nullopt;
}

uint64_t DataPage::nearest_version() const {
  return problem().empty() ? mapped_.page().control.near_version.load(std::memory_order_acquire) : 0;
}

uint64_t DataPage::term() const {
  return problem().empty() ? mapped_.page().control.term.load(std::memory_order_acquire) : 0;
}

uint64_t DataPage::leader_version() const {
  return problem().empty() ? mapped_.page().control.leader_version.load(std::memory_order_acquire) : 0;
}

uint32_t DataPage::commits() const {
  return static_cast<uint32_t>(mapped_.page().control.commits.load(std::memory_order_acquire));
}

void DataPage::WaitForCommit(uint32_t seen, Duration timeout) const {
  FutexWait(mapped_.page().control.commits, seen, timeout);
}

void DataPage::WakeWaiters() const { FutexWake(mapped_.page().control.commits); }

uint64_t DataPage::start_nonce() const {
  return mapped_.page().data.start_nonce.load(std::memory_order_relaxed);
}

void DataPage::CopyCloseSeq(size_t i) {
  AURORA_DCHECK(i < kMaxLoops);
  Page& page = mapped_.page();
  if (!problem().empty()) {
    return;  // the number was not written by a control plane
  }
  // Acquire order: a loop that sees the number reads the zeroed deadline afterwards.
  page.data.close_seq[i].store(page.control.close_seq.load(std::memory_order_acquire),
                               std::memory_order_release);
}

void DataPage::SetTick(uint64_t now_ns) {
  mapped_.page().data.tick_ns.store(now_ns, std::memory_order_release);
}

void DataPage::SetTrafficReason(std::string_view reason, uint64_t now_ns) {
  DataHalf& data = mapped_.page().data;
  const size_t words = std::min((reason.size() + 7) / 8 + 1, data.reason.size());  // The last one ends the text.
  const auto word_at = [reason](size_t i) {
    uint64_t word = 0;
    reason.copy(reinterpret_cast<char*>(&word), 8, std::min(i * 8, reason.size()));
    return word;
  };

  // An odd version was left by a data plane that died while writing.
  bool changed = data.reason_version.load(std::memory_order_relaxed) % 2 != 0;
  for (size_t i = 0; i < words && !changed; ++i) {
    changed = data.reason[i].load(std::memory_order_relaxed) != word_at(i);
  }
  if (changed) {
    SeqWrite(data.reason_version, [&] {
      for (size_t i = 0; i < words; ++i) {
        data.reason[i].store(word_at(i), std::memory_order_release);
      }
    });
  }
  data.reason_tick_ns.store(now_ns, std::memory_order_release);
}

void DataPage::SetApplied(const Applied& applied) {
  DataHalf& data = mapped_.page().data;
  SeqWrite(data.applied_version, [&] {
    data.applied_epoch.store(applied.epoch, std::memory_order_release);
    data.applied_seq.store(applied.seq, std::memory_order_release);
  });
}

void DataPage::SetDraining(bool draining) {
  mapped_.page().data.draining.store(draining ? 1 : 0, std::memory_order_release);
}

void DataPage::SetReady(bool ready) {
  mapped_.page().data.ready.store(ready ? 1 : 0, std::memory_order_release);
}

void DataPage::SetUsageUnwritten(bool unwritten) {
  mapped_.page().data.usage_unwritten.store(unwritten ? 1 : 0, std::memory_order_release);
}

void DataPage::SetUsageLost(uint64_t now_ns) {
  mapped_.page().data.usage_lost_ns.store(now_ns, std::memory_order_release);
}

void DataPage::SetExport(bool on, int64_t oldest_us) {
  mapped_.page().data.export_oldest_us.store(static_cast<uint64_t>(oldest_us), std::memory_order_release);
  mapped_.page().data.exports.store(on ? 1 : 0, std::memory_order_release);
}

void DataPage::SetExportLost(uint64_t now_ns) {
  mapped_.page().data.export_lost_ns.store(now_ns, std::memory_order_release);
}

void DataPage::SetInFlight(uint64_t n) {
  mapped_.page().data.in_flight.store(n, std::memory_order_release);
}

}  // namespace aurora::rolepage
