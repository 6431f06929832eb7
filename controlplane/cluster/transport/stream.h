// BasicStream: the BasicLink that both gRPC reactors share. It holds the queue, sends Hello first and Bye last.
// Internal to this module.
// Thread: the methods of BasicLink on the control loop, On... on gRPC's threads. One lock lies between them and is not
// held during callbacks.
// Bounds: those of BasicLink, and kPerSecond received frames. Errors: a frame out of bounds ends the stream with
// BAD_FRAME.
// Always: at most one read and one write are in flight. No operation starts after Wire::End.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/transport/link.h"
#include "shared/uv/mailbox.h"

namespace aurora::streams {

// Bytes of a peer that may wait unread in gRPC.
inline constexpr int kStreamWindow = 1 << 20;
// A silent connection is pinged after this time, and closed if the ping is not answered.
inline constexpr int kPingEveryMs = 10'000;
inline constexpr int kPingWaitsMs = 5'000;

// The gRPC call under a stream. Its methods are called under the stream's lock and never call back.
template <class F>
class BasicWire {
 public:
  virtual ~BasicWire() = default;
  virtual void Read() = 0;
  virtual void Write(typename F::Frame frame) = 0;
  // A client is told of the end only after it has read everything before it. A server must not read after its end.
  virtual bool Drains() const = 0;
  // Called once. Afterwards only Read may follow, when a read completes and Drains() is true. Operations in flight
  // finish by themselves.
  virtual void End(bool writing) = 0;
  virtual void Cancel() = 0;
};

template <class F>
class BasicStream final : public BasicLink<F>, public std::enable_shared_from_this<BasicStream<F>> {
 public:
  using Frame = typename F::Frame;
  using Wire = BasicWire<F>;

  // `slot` counts the stream as open and is kept for its life. The mailbox must outlive the call.
  BasicStream(uv::Mailbox& mailbox, std::string address, std::shared_ptr<void> slot);

  void SetListener(BasicListener<F>* listener) override { listener_ = listener; }
  [[nodiscard]] Sent Send(Frame&& frame) override;
  size_t Room() const override;
  Duration Stuck() const override;
  Traffic traffic() const override;
  void Hold(bool hold) override;
  void Close(ByeReason reason, std::string message) override;
  void Abort() override;
  std::string address() const override { return address_; }

  // The call is connected, and reading begins. Frames sent before wait in the queue.
  void Start(Wire* wire);
  // A read completed. The stream itself calls Wire::Read for the next frame.
  void OnRead(bool ok, Frame frame);
  void OnWritten(bool ok);
  void OnCancelled();
  // The call has ended, and `wire` is gone.
  void OnDone(ByeReason reason, std::string message);

 private:
  struct Queued {
    Frame frame;
    size_t bytes = 0;  // as counted in queue_bytes_ or received_bytes_
  };
  using Clock = std::chrono::steady_clock;

  void Take(Frame frame);
  bool Flooded();
  void WriteNext();
  void ReadNext();
  void ReadOn();
  void BeginClose(ByeReason reason, std::string message);
  void EndCall(bool read_ended);
  void NoteRoom();
  void Wake();
  bool DeliverFrame();
  void Deliver();

  uv::Mailbox& mailbox_;
  const std::string address_;
  const std::shared_ptr<void> slot_;
  BasicListener<F>* listener_ = nullptr;  // used on the loop's thread

  mutable std::mutex mu_;  // guards all members below
  Wire* wire_ = nullptr;
  std::deque<Queued> queue_;
  size_t queue_bytes_ = 0;
  size_t written_bytes_ = 0;  // size of the frame being written
  Clock::time_point write_start_;
  Traffic traffic_;
  bool reading_ = false;
  bool writing_ = false;
  bool held_ = false;
  bool crowded_ = false;   // the queue had no room for a largest frame since the last OnWritable
  bool writable_ = false;  // OnWritable is due
  bool closing_ = false;   // our Bye is being sent
  bool ended_ = false;     // Wire::End was called or is not needed any more
  bool done_ = false;
  bool first_ = true;
  bool woken_ = false;  // a Deliver task waits in the mailbox
  std::deque<Queued> received_;
  size_t received_bytes_ = 0;
  Closure closure_;
  Clock::time_point window_start_;
  int window_frames_ = 0;
};

using Wire = BasicWire<ControlFrames>;
using Stream = BasicStream<ControlFrames>;
extern template class BasicStream<ControlFrames>;
extern template class BasicStream<ReplicateFrames>;

// Converts Bye.Reason. A number of a later version becomes kNone.
ByeReason FromProto(v1::Bye::Reason reason);
v1::Bye::Reason ToProto(ByeReason reason);

}  // namespace aurora::streams
