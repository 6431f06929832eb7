// Context: what the exchanges of one loop share: the current Snapshot, the time, memory, and the health of providers.
// Thread: one loop. The driver updates the times and `snapshot` only between callbacks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "dataplane/proxy/admission/environment.h"
#include "dataplane/routing/pool/servers.h"
#include "shared/base/rng.h"
#include "shared/base/time.h"

namespace aurora::cache {
class Answers;  // the response cache of all loops (dataplane/cache/answers.h)
}

namespace aurora::capacity {
class Scheduler;  // dataplane/routing/capacity/pacer.h
}

namespace aurora::detours {
class Detours;  // dataplane/routing/detours/detours.h
}

namespace aurora::heads {
class Cors;  // which web pages may call (dataplane/http/headers/cors.h)
}

namespace aurora::memory {
class BodyBudget;
class BufferPool;
}

namespace aurora::model {
class KeyUsageSource;  // dataplane/base/types/key_usage.h
struct UnknownNames;   // dataplane/base/types/unknown_names.h
}

namespace aurora::objects {
class Ledger;  // dataplane/objects/registry/ledger.h
}

namespace aurora::policy {
struct OwnCredentials;
}

namespace aurora::telemetry {
struct Recorder;  // dataplane/telemetry/tracing/trace.h
}

namespace aurora::exchange {

class CorrectionMemory;  // dataplane/proxy/exchange/attempts/correction_memory.h
class Gate;        // the lease of this node (dataplane/proxy/exchange/gate.h)
struct Tools;      // per-loop parsers and digests, built once (dataplane/proxy/exchange/tools.h)

using Admission = admission::Readiness;

struct Options {
  uint64_t body_bytes_max = 32u << 20;
  // Bodies are kept for another attempt while the loop holds no more than this.
  uint64_t kept_bytes_max = 256u << 20;
  Duration body_timeout = Duration::Seconds(60);
  Duration keepalive_comment = Duration::Seconds(15);  // time between SSE comments while no token has arrived
  uint8_t announced_idle_s = 0;                        // answer::Asker::idle_s
  bool offloads = false;  // large bodies are decompressed, scanned and translated as jobs (Outbox::ask)
  bool revoke_running_streams = true;
  bool fetches_files = true;      // for providers that take no addresses (dataplane/translate/file_fetch/fetch.h)
  bool public_files_only = true;  // from public addresses
  std::string node_id = "local";
  std::shared_ptr<const heads::Cors> cors;  // null: no web page may call
  std::shared_ptr<const model::UnknownNames> unknown_names;  // null: the defaults
  // A provider does not know a model that the policy names. May be empty.
  std::function<void(const model::Provider& provider, std::string_view model)> on_unknown_model;
  std::shared_ptr<const policy::OwnCredentials> own_credentials;  // those in the settings; null: there are none
  std::shared_ptr<CorrectionMemory> corrections;  // of all loops; null: none are remembered
  bool agent_endpoints = false;  // Claude Code's optional gateway endpoints and budget headers are served
  bool in_kubernetes = false;
  bool serves_tls = false;
  std::string public_url;  // "": the headers of a request say where its client reaches this gateway
  bool route_headers = false;  // responses name their target, attempts and cost
};

struct Context : admission::Environment {
  Options options;
  uint64_t (*boottime_ns)() = [] { return uint64_t{0}; };  // only a provider with `stamp` needs this clock
  uint64_t term = 0;  // the role page's leader term
  const Gate* gate = nullptr;   // null: serving needs no lease (every mode except active_passive)
  detours::Detours* detours = nullptr;  // null: no other node could serve this node's requests
  uint64_t admitted_ns = 0;     // CLOCK_BOOTTIME of the latest Look() that let a request through to a provider
  Rng rng{1};
  memory::BufferPool* buffers = nullptr;  // its buffers have the padding that simdjson needs
  memory::BodyBudget* bodies = nullptr;   // of all loops; null: bodies in flight are not counted
  Tools* tools = nullptr;
  cache::Answers* cache = nullptr;  // null: no answer is kept for later requests
  objects::Ledger* ledger = nullptr;  // null: the owners of new stored objects are not recorded
  model::KeyUsageSource* key_usage = nullptr;     // null: there is no control plane to ask
  const telemetry::Recorder* recorder = nullptr;  // null: requests are not traced
  capacity::Scheduler* capacity = nullptr;        // of all loops; null: no request is paced or waits
  std::function<void(std::function<void()> task)> post;  // runs a task on this loop; any thread may call it
  std::shared_ptr<const pool::Pools> pools;
  uint32_t hedge_credit = 0;  // requests that could have been hedged, and have not paid for a hedge yet
};

}  // namespace aurora::exchange
