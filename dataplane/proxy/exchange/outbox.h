// Outbox: what an Exchange wants done. The driver drains it after every step.
// Source: docs/adr/0001-sans-io-cores.md. Thread: one per loop, reused.
// Lifetime: every span points into the read buffer, a constant of the Snapshot or the loop's Arena, and is valid until
// the driver has drained this Outbox. The driver writes at once and copies only the bytes that the socket did not
// accept.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/base/memory/pieces.h"
#include "dataplane/base/types/types.h"
#include "dataplane/filter/step.h"

namespace aurora::exchange {

using memory::Pieces;

struct Outbox {
  const model::Provider* dial = nullptr;  // take a pooled connection or connect; answer with UpstreamReady/Failed.
                                          // Valid as long as the exchange holds its Snapshot.
  // A step's question to another server; the reply goes to Exchange::Replied. The question is dropped when the exchange
  // finishes.
  const steps::Question* ask = nullptr;
  // Several requests to other servers; Exchange::CallsDone follows the last reply. They replace those that still run.
  steps::Calls* calls = nullptr;
  Pieces upstream;
  Pieces client;
  // The flags stand side by side, so that clearing them takes few instructions. The driver first gives up connections,
  // then writes, then pauses and resumes, then acts on the other fields.
  bool release_upstream = false;  // the connection can be reused: return it to the pool
  bool close_upstream = false;
  bool fresh_connection = false;  // with `dial`: open a new connection, because the pooled one was stale
  bool drop_calls = false;        // the calls that still run are not needed any more
  bool expect_no_body = false;    // with `upstream`: the request is a HEAD, so its response has no body
  bool pause_client = false;
  bool resume_client = false;
  bool pause_upstream = false;
  bool resume_upstream = false;
  // The gate closed before anything of the request was sent. The driver passes head and body (Exchange::held_body) on
  // to the node that may serve them, and reuses the exchange without recording usage.
  bool hand_over = false;
  // a check before a write found the gate closed; comes with hand_over or with an error answer
  bool gate_closed = false;
  bool finished = false;    // the exchange is over: record() is final, and the driver may reuse the object
  bool close_client = false;  // after `client` has been written

  void Clear() {
    release_upstream = close_upstream = fresh_connection = expect_no_body = false;
    pause_client = resume_client = pause_upstream = resume_upstream = finished = close_client = false;
    hand_over = gate_closed = drop_calls = false;
    dial = nullptr;
    ask = nullptr;
    calls = nullptr;
    upstream.Clear();
    client.Clear();
  }
};

}  // namespace aurora::exchange
