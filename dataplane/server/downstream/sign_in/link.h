// SignInLink: one loop's connection to the OAuth server in the control plane. It connects when it is first needed.
// Thread: the loop's. Bounds: kWaitingMax requests. Errors: a retryable response.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "shared/signin/messages.h"
#include "shared/uv/packets.h"

namespace aurora::server {

class SignInLink final : private uv::PacketObserver {
 public:
  using Done = std::function<void(signin::Response)>;

  // `path`: of the socket; "": sign-in is off.
  SignInLink(uv::Loop& loop, std::string path) : loop_(loop), path_(std::move(path)) {}

  bool enabled() const { return !path_.empty(); }
  // `done` runs at most once, perhaps inside this call, and not after Cancel with the returned number.
  uint64_t Send(const signin::Request& request, Done done);
  void Cancel(uint64_t number) { waiting_.erase(number); }

 private:
  static constexpr size_t kWaitingMax = 1024;

  void OnPacket(std::string_view packet) override;
  void OnPacketsClosed() override;

  uv::Loop& loop_;
  const std::string path_;
  std::unique_ptr<uv::PacketSocket> socket_;
  std::map<uint64_t, Done> waiting_;
  uint64_t number_ = 0;
};

}  // namespace aurora::server
