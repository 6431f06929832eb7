// ParkedUpstream: the connection of a slow attempt while a hedge races it (exchange::Outbox::parking).
// Thread: the loop's. Lifetime: its own callback may end the race, so it is destroyed by Loop::Retire, after Take.
#pragma once

#include <functional>
#include <utility>

#include "dataplane/server/upstream/connection.h"

namespace aurora::server {

class ParkedUpstream final : private upstream::UpstreamUser {
 public:
  ParkedUpstream(upstream::UpstreamConnection& connection, exchange::Exchange& exchange, exchange::Outbox& out,
                 std::function<void()> drain)
      : connection_(&connection), exchange_(exchange), out_(out), drain_(std::move(drain)) {
    connection.HandTo(*this);
  }

  // Null: it has failed.
  upstream::UpstreamConnection* Take() { return std::exchange(connection_, nullptr); }

 private:
  void OnUpstreamReady() override {}
  void OnUpstreamFailed(exchange::UpstreamFailure /*failure*/, std::string_view /*detail*/) override {
    connection_ = nullptr;
    exchange_.ParkedEnd(out_);
    drain_();
  }
  void OnUpstreamHead(const http::Head& head) override {
    exchange_.ParkedHead(head, out_);
    drain_();
  }
  void OnUpstreamBody(std::string_view bytes) override {
    exchange_.ParkedBody(bytes, out_);
    drain_();
  }
  void OnUpstreamEnd(bool /*reusable*/) override { exchange_.ParkedEnd(out_); }
  void OnUpstreamBatch() override { drain_(); }
  void OnUpstreamDrained() override {}

  upstream::UpstreamConnection* connection_;
  exchange::Exchange& exchange_;
  exchange::Outbox& out_;
  const std::function<void()> drain_;
};

}  // namespace aurora::server
