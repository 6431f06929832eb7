// The bytes of the role page: 4096 bytes that both processes map. Every word is atomic, and each half has one writing
// process. Source: docs/internals/failover.md#the-driver. Units: ns on CLOCK_BOOTTIME.
// Always: the layout for one kLayoutVersion never changes; the file is never truncated or renamed.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace aurora::rolepage {

inline constexpr size_t kPageBytes = 4096;
inline constexpr uint64_t kMagic = 0x61726f7261506731;  // "aroraPg1"
inline constexpr uint64_t kLayoutVersion = 1;
inline constexpr size_t kMaxLoops = 128;
inline constexpr size_t kTextBytes = 128;
inline constexpr size_t kReasonBytes = 768;

// Lock bytes. Each process holds an OFD lock on its byte for its whole life.
inline constexpr int64_t kControlLockByte = 0;
inline constexpr int64_t kDataLockByte = 1;
// Each process also locks the byte at this distance from its own. Without that, one of 0.6.0 avoids the channel.
inline constexpr int64_t kChannelLockOffset = 8;

using Word = std::atomic<uint64_t>;
static_assert(Word::is_always_lock_free && sizeof(Word) == 8);

struct Header {
  Word magic;  // written last
  Word layout_version;
  std::array<Word, 2> boot_id;  // the kernel's boot id, 16 bytes
};

struct ControlHalf {
  Word active_until_ns;  // 0 = closed; safety depends on this word only
  Word close_seq;
  Word sync_ok_until_ns;
  Word synced;          // equal to start_nonce of the data plane for which the control plane has caught up
  Word leader_version;  // sequence lock for the leader's fields; odd while they are written
  Word term;
  std::array<Word, kTextBytes / 8> leader_id;
  std::array<Word, kTextBytes / 8> leader_address;
  // Counts commits of policy. The data plane sleeps on its lower half (futex).
  Word commits;
  // The node to which requests go while this one has not caught up, in modes where every node serves. In
  // active_passive it is the stand-in.
  Word near_version;  // sequence lock for the next two fields
  std::array<Word, kTextBytes / 8> near_id;
  std::array<Word, kTextBytes / 8> near_address;
  // Equal to start_nonce while the node has received policy that it cannot store, and so must not serve.
  Word unstored;
  // Equal to start_nonce while the node is a leaf. Set before `synced`.
  Word leaf;
  // Equal to start_nonce while this leaf may serve after sync_ok_until_ns. Set before `leaf`.
  Word outlasts_hubs;
  // Equal to start_nonce while the node enforces revocations that are not on its disk.
  Word holds_revocations;
  // The next two equal start_nonce while they are set.
  Word cordoned;
  Word cordoned_any_region;
  Word cordon_until_ns;        // the cordon is in effect until then; renewed while another node takes the traffic
  Word others_serve_until_ns;  // renewed while another node serves, which allows a long drain
  // Opens the gate like active_until_ns, but is no lease.
  Word stand_in_until_ns;
  Word diversion;           // why load balancers should use another region: a Diversion
  Word diversion_until_ns;  // renewed while another region takes the traffic
  // Equal to start_nonce while another cluster claims a node that has just created one.
  Word claimed;
};

struct DataHalf {
  Word start_nonce;
  Word tick_ns;
  Word applied_version;  // sequence lock for the next two fields
  Word applied_epoch;
  Word applied_seq;
  Word draining;
  Word in_flight;
  Word ready;
  Word loops;
  std::array<Word, kMaxLoops> close_seq;  // one slot for each loop
  Word usage_unwritten;  // 1 while traffic.db cannot be written
  Word usage_lost_ns;    // when traffic.db was found deleted or replaced; 0: it was not
  Word exports;           // 1 if records are exported
  Word export_oldest_us;  // Unix time of the oldest record that waits; 0: none does
  Word export_lost_ns;    // when a record was last dropped unexported; 0: none was
  // The reason counts only while reason_tick_ns keeps up with tick_ns.
  Word reason_tick_ns;                        // written before tick_ns
  Word reason_version;                        // sequence lock for the next field
  std::array<Word, kReasonBytes / 8> reason;  // why /traffic returns 503; a zero byte ends the text
};

struct Page {
  Header header;
  std::array<std::byte, 512 - sizeof(Header)> pad0;
  ControlHalf control;
  std::array<std::byte, 1536 - sizeof(ControlHalf)> pad1;
  DataHalf data;
  std::array<std::byte, 2048 - sizeof(DataHalf)> pad2;
};
static_assert(sizeof(Page) == kPageBytes);
static_assert(offsetof(Page, control) == 512 && offsetof(Page, data) == 2048);

}  // namespace aurora::rolepage
