// LoopState: everything that the connections of one loop share. Thread: the loop's. Always: `outbox` is empty between
// callbacks: a connection that fills it carries it out before it returns to the loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <absl/functional/function_ref.h>
#include <time.h>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/routing/health/health.h"
#include "dataplane/server/loop/metrics.h"
#include "dataplane/server/loop/spill_file.h"
#include "dataplane/server/loop/timer_heap.h"
#include "dataplane/server/loop/turns.h"
#include "dataplane/server/loop/wire.h"
#include "dataplane/server/loop/work_memory.h"
#include "dataplane/server/probes/ops.h"
#include "shared/config/openid/trusted_proxies.h"
#include "shared/http/decoder.h"
#include "shared/rolepage/boottime.h"
#include "shared/uv/iteration.h"
#include "shared/uv/side_thread.h"
#include "shared/uv/timer.h"

namespace aurora::upstream {
class OutboundProxy;
class UpstreamPool;
}  // namespace aurora::upstream

namespace aurora::loop {

class LoopDetours;
class LoopFailover;

struct ServerOptions {
  exchange::Options exchange;
  Duration head_timeout = Duration::Seconds(10);
  Duration idle_timeout = Duration::Seconds(75);
  Duration flush_timeout =
      Duration::Seconds(30);  // limit for a closing connection whose client does not read
  Duration linger_timeout = Duration::Seconds(2);
  size_t connections_max = 100000;  // per loop
  size_t high_watermark_bytes = 256 * 1024;
  size_t low_watermark_bytes = 64 * 1024;
  Duration upstream_idle_timeout = Duration::Seconds(50);
  size_t upstream_idle_max = 256;  // per provider
  std::string spill_directory;  // for large bodies beyond exchange.kept_bytes_max; "" = they stay in memory
  std::shared_ptr<memory::BodyBudget> bodies;  // of all loops; null: bodies in flight are not counted
  std::shared_ptr<WorkMemory> work_memory;     // of all loops; null: the memory of jobs is not bounded
  std::shared_ptr<const upstream::OutboundProxy> proxy;  // null: every provider is reached directly
  // The control plane's address for /admin; absent = /admin is an unknown path.
  std::optional<model::Provider> admin;
  std::string admin_relay_proof;  // config::RelayProof
  config::TrustedProxies trusted_proxies;
  bool record_client_addresses = true;
  std::string base_path;  // of exchange.public_url
};

// Takes the record of a finished exchange; false = the record was dropped. Called on the loop. May be empty.
using UsageSink = std::function<bool(const model::UsageRecord& record, const IpAddress& client)>;

// The requests of one address that had no valid API key.
struct RejectedRequests {
  uint64_t count = 0;
  std::string redacted_key;  // of the latest one; "" if it had none
};

struct LoopState {
  LoopState(uv::Loop& uv_loop, const ServerOptions& server_options, LoopMetrics& loop_metrics,
            probes::Ops& loop_ops, UsageSink usage_sink, uint64_t seed)
      : loop(uv_loop),
        options(server_options),
        metrics(loop_metrics),
        ops(loop_ops),
        usage(std::move(usage_sink)),
        wires{uv_loop,
              server_options.high_watermark_bytes,
              server_options.low_watermark_bytes,
              server_options.bodies.get()},
        spill(server_options.spill_directory),
        health(Rng(seed)),
        timer(uv_loop, [this] { RunTimers(); }),
        iteration(uv_loop, [this] { EndIteration(); }) {
    if (!server_options.spill_directory.empty()) {
      buffers.SpillAbove(server_options.exchange.kept_bytes_max, &spill);
    }
    context.options = server_options.exchange;
    context.rng = Rng(seed ^ 0x6c6f6f70);
    context.arena = &arena;
    context.buffers = &buffers;
    context.bodies = server_options.bodies.get();
    context.health = &health;
    context.tools = &tools;
    context.boottime_ns = rolepage::BoottimeNs;
    timer.Unref();
    Refresh();
  }

  // Call this at the start of every callback. It sets the time that the exchanges see, and ends a rest of the loop.
  void Refresh() {
    context.now = uv::Loop::Now();
    context.admission = ops.admission();
    timespec t{};
    clock_gettime(CLOCK_REALTIME, &t);
    context.unix_us = static_cast<int64_t>(t.tv_sec) * 1'000'000 + t.tv_nsec / 1000;
    if (on_next_refresh != nullptr) [[unlikely]] {
      std::exchange(on_next_refresh, nullptr)();
    }
  }

  void Arm(TimerEntry& entry, Instant at) {
    timers.Arm(entry, at);
    if (timers.Next() < timer_at) {
      timer_at = timers.Next();
      timer.StartAt(timer_at);
    }
  }

  uv::SideThread& SideThread() {
    if (side_thread == nullptr) {
      side_thread = std::make_unique<uv::SideThread>(loop, kSideThreads);
    }
    return *side_thread;
  }

  // Starts the requests that wait for their turn, for one slice of time.
  void EndIteration() {
    if (std::exchange(timer_deferred, false)) [[unlikely]] {
      iteration.KeepAwake(false);
      timer.StartAt(timer_at);
    }
    turns.EndIteration();
    if (turns.idle()) [[likely]] {
      return;
    }
    Refresh();
    Instant end = context.now + Turns::kSlice;
    TurnTaker* taker = nullptr;
    while (context.now < end && (taker = turns.Next(context.now)) != nullptr) {
      end = end - taker->OnTurn();
      Refresh();
    }
    turns.EndIteration();
    iteration.KeepAwake(taker != nullptr);  // for those that owe time, the worker's tick wakes the loop
  }

  // Call this at the end of a callback for a large request. Time in which the thread did not run is not the key's
  // fault, so it is charged at most what the thread has used since the previous call. `owner` is asked only
  // then, because it reads memory that an event does not need otherwise.
  void ChargeStall(absl::FunctionRef<memory::Owner()> owner) {
    constexpr Duration kBrief = Duration::Micros(200);  // as an event of a stream; the thread's clock is a system call
    const Instant now = uv::Loop::Now();
    if (now - context.now < kBrief) {
      return;
    }
    timespec t{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    const Duration used = Duration::Micros(static_cast<int64_t>(t.tv_sec) * 1'000'000 + t.tv_nsec / 1000);
    turns.Stalled(owner(), std::min(now - context.now, used - std::exchange(cpu_time, used)), now);
  }

  void RunTimers() {
    Refresh();
    timer_at = context.now - Duration::Micros(1);  // So Arm leaves the timer alone.
    while (TimerEntry* entry = timers.PopDue(context.now)) {
      entry->OnDeadline();
    }

    // libuv would run a timer that is due already before it looks at any socket.
    timer_at = timers.Next();
    if (timer_at <= uv::Loop::Now()) {
      timer_deferred = true;
      iteration.KeepAwake(true);
    } else {
      timer.StartAt(timer_at);
    }
  }

  std::unique_ptr<exchange::Exchange> TakeExchange() {
    if (exchanges.empty()) {
      return std::make_unique<exchange::Exchange>(context);
    }
    auto result = std::move(exchanges.back());
    exchanges.pop_back();
    return result;
  }
  void GiveExchange(std::unique_ptr<exchange::Exchange> used) {
    used->Reset();
    if (exchanges.size() < kSpareExchanges) {
      exchanges.push_back(std::move(used));
    }
  }

  void Record(const model::UsageRecord& record, const IpAddress& client) {
    if (usage && !usage(record, Recordable(client))) {
      metrics.usage_dropped.Add();
    }
  }

  // Returns what the logs may hold of a client's address.
  const IpAddress& Recordable(const IpAddress& client) const {
    return options.record_client_addresses ? client : kNoAddress;
  }

  // A request from `client` had no valid API key. The worker tells of it each second.
  void NoteRefused(const IpAddress& client, std::string redacted_key) {
    constexpr size_t kAddressesMax = 1000;
    std::string address = config::AddressText(Recordable(client));
    if (refused.size() < kAddressesMax || refused.contains(address)) {
      RejectedRequests& rejected = refused[std::move(address)];
      ++rejected.count;
      rejected.redacted_key = std::move(redacted_key);
    }
  }

  static constexpr size_t kSpareExchanges = 1024;
  static constexpr size_t kSideThreads = 2;  // the long jobs of a key use one

  uv::Loop& loop;
  const ServerOptions& options;
  LoopMetrics& metrics;
  probes::Ops& ops;
  const UsageSink usage;
  WireScratch wires;
  http::HeadScratch head;
  http::Limits limits;
  memory::Arena arena;
  SpillFile spill;  // before `buffers`, which use it
  memory::BufferPool buffers;
  exchange::Tools tools;
  health::Health health;
  exchange::Context context;
  exchange::Outbox outbox;
  std::vector<std::unique_ptr<exchange::Exchange>> exchanges;  // unused ones, to be reused
  TimerHeap timers;
  Instant timer_at = Instant::Never();
  bool timer_deferred = false;  // EndIteration starts it.
  uv::Timer timer;
  Turns turns;
  Duration cpu_time;  // of the thread, at the latest ChargeStall
  uv::EachIteration iteration;
  std::unique_ptr<uv::SideThread> side_thread;  // for the jobs of steps; null: there was none
  upstream::UpstreamPool* pool = nullptr;
  // Who may serve instead of this node; null unless there is a cluster. If a lease decides who serves, it is equal to
  // context.gate.
  LoopFailover* failover = nullptr;
  LoopDetours* detours = nullptr;  // set together with context.detours
  std::map<std::string, RejectedRequests> refused;  // of this second, by address
  bool draining = false;                            // answers say Connection: close
  std::function<void()> on_next_refresh;            // It is set while the loop rests.
};

}  // namespace aurora::loop
