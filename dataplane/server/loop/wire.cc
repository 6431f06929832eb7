#include "dataplane/server/loop/wire.h"

#include <algorithm>
#include <array>
#include <utility>

#include "shared/base/check.h"

namespace aurora::loop {

using exchange::UpstreamFailure;

namespace {
constexpr size_t kTlsSliceBytes = 256 * 1024;  // of one read or write
constexpr size_t kPlainSliceBytes = size_t{512} * 1024;

iovec Slice(std::string_view bytes) {
  return {const_cast<char*>(bytes.data()), bytes.size()};  // iovec has no const form
}
}  // namespace

void Wire::Accept(std::unique_ptr<uv::TcpStream> stream, std::unique_ptr<tls::Session> session) {
  stream_ = std::move(stream);
  session_ = std::move(session);
  connected_ = true;
  handshaking_ = session_ != nullptr;
  Recount();
  stream_->SetObserver(this);
  stream_->NoDelay(true);
  stream_->StartRead();
}

int Wire::Connect(const sockaddr_storage& address) {
  connected_ = false;
  blocked_ = false;
  stream_ = std::make_unique<uv::TcpStream>(scratch_.loop);
  stream_->SetObserver(this);
  const int error = stream_->Connect(address);
  if (error != 0) {
    stream_.reset();
  }
  return error;
}

void Wire::StartTls(std::unique_ptr<tls::Session> session) {
  session_ = std::move(session);
  handshaking_ = true;
  session_->Advance();
  Recount();
  if (!FlushCiphertext()) {
    Fail(UpstreamFailure::kReset, "connection lost");
  }
}

bool Wire::Write(std::string_view bytes) {
  exchange::Pieces pieces;
  pieces.Add(bytes);
  return Write(pieces);
}

bool Wire::Write(const exchange::Pieces& pieces, const memory::SharedBytes* lent) {
  if (stream_ == nullptr) {
    return false;
  }
  return lent == nullptr && backlog_ == nullptr ? WriteNow(pieces) : WriteInSlices(pieces, lent);
}

[[gnu::noinline]] bool Wire::WriteInSlices(const exchange::Pieces& pieces, const memory::SharedBytes* lent) {
  const bool begins = backlog_ == nullptr;
  if (begins) {
    backlog_ = std::make_unique<WriteBacklog>();
  }
  for (size_t i = 0; i < pieces.count(); ++i) {
    backlog_->Add(pieces[i], lent);
  }
  Recount();
  blocked_ = blocked_ || (!begins && queued_bytes() > scratch_.high_watermark_bytes);
  return !begins || WriteSlice();
}

bool Wire::WriteSlice() {
  const exchange::Pieces slice = backlog_->Front(session_ == nullptr ? kPlainSliceBytes : kTlsSliceBytes);
  if (!WriteNow(slice)) {
    return false;
  }

  backlog_->Drop(slice.bytes());
  if (backlog_->bytes() == 0) {
    backlog_.reset();
  } else if (queued_writes_ == 0) {
    Enqueue({});  // An empty write ends in the next iteration.
  }
  Recount();
  return true;
}

bool Wire::WriteNow(const exchange::Pieces& pieces) {
  if (session_ != nullptr) {
    return WriteTls(pieces);
  }
  std::array<iovec, 24> slices;
  AURORA_DCHECK(pieces.count() <= slices.size());
  for (size_t i = 0; i < pieces.count(); ++i) {
    slices[i] = Slice(pieces[i]);
  }
  return WritePlain({slices.data(), pieces.count()}, pieces.bytes());
}

// Pieces are joined only to fill a record. Whole records are encrypted from where they lie.
bool Wire::WriteTls(const exchange::Pieces& pieces) {
  std::string& record = scratch_.plain;
  record.clear();
  for (size_t i = 0; i < pieces.count(); ++i) {
    std::string_view rest = pieces[i];
    if (const size_t room = tls::kRecordBytesMax - record.size(); rest.size() > room) {
      record.append(rest.substr(0, room));
      rest.remove_prefix(room);
      const size_t whole = rest.size() - rest.size() % tls::kRecordBytesMax;
      if (!Encrypt(record) || !Encrypt(rest.substr(0, whole))) {
        return false;
      }
      record.clear();
      rest.remove_prefix(whole);
    }
    record.append(rest);
  }
  return Encrypt(record) && FlushCiphertext();
}

// A long write is sent in slices: the first bytes leave before the last are encrypted. Otherwise too much time could
// pass between the check of the gate and the write.
bool Wire::Encrypt(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view slice = bytes.substr(0, kTlsSliceBytes);
    bytes.remove_prefix(slice.size());
    if (!session_->Encrypt(slice, scratch_.cipher) ||
        (scratch_.cipher.size() >= kTlsSliceBytes && !FlushCiphertext())) {
      scratch_.cipher.clear();
      return false;
    }
  }
  return true;
}

bool Wire::WritePlain(std::span<const iovec> slices, size_t bytes) {
  const ssize_t written = stream_->TryWrite(slices);
  if (written < 0) {
    return false;
  }
  size_t skip = static_cast<size_t>(written);
  if (skip == bytes) {
    return true;
  }
  std::string rest;
  rest.reserve(bytes - skip);
  for (const iovec& slice : slices) {
    if (skip >= slice.iov_len) {
      skip -= slice.iov_len;
      continue;
    }
    rest.append(static_cast<const char*>(slice.iov_base) + skip, slice.iov_len - skip);
    skip = 0;
  }
  Enqueue(std::move(rest));
  return true;
}

void Wire::Enqueue(std::string bytes) {
  queue_memory_ += bytes.size();
  ++queued_writes_;
  stream_->Write(
      std::move(bytes), [](void* self, int error) { static_cast<Wire*>(self)->OnWritten(error); }, this);
  Recount();
  blocked_ = blocked_ || queued_bytes() > scratch_.high_watermark_bytes || charge_.tight();
}

void Wire::OnWritten(int error) {
  queue_memory_ = stream_->write_queue_bytes();
  --queued_writes_;
  Recount();
  if (error == 0 && backlog_ != nullptr && queued_writes_ == 0 && !WriteSlice()) {
    FailAfterRead();
    return;
  }
  if (error == 0 && blocked_ && queued_bytes() <= (charge_.tight() ? 0 : scratch_.low_watermark_bytes)) {
    blocked_ = false;
    observer_.OnWireDrained();
  }
}

void Wire::Recount() {
  constexpr size_t kBytesPerWrite = 256;  // libuv's request, which is larger than most events
  const size_t unsent = queue_memory_ + (backlog_ == nullptr ? 0 : backlog_->held_bytes());
  charge_.Set((session_ == nullptr ? 0 : session_->memory_bytes()) + unsent + queued_writes_ * kBytesPerWrite);
}

bool Wire::FlushCiphertext() {
  session_->DrainCiphertext(scratch_.cipher);
  const iovec slice = Slice(scratch_.cipher);
  const bool written = slice.iov_len == 0 || WritePlain({&slice, 1}, slice.iov_len);
  scratch_.cipher.clear();
  return written;
}

void Wire::FailAfterRead() {
  if (stream_ != nullptr) {
    stream_->FailAfterRead(UV_ECONNRESET);
  } else {
    observer_.OnWireFailed(UpstreamFailure::kReset, uv_strerror(UV_ECONNRESET));
  }
}

void Wire::Pause() {
  if (stream_ != nullptr) {
    stream_->StopRead();
  }
}

void Wire::Resume() {
  if (stream_ != nullptr) {
    stream_->StartRead();
  }
}

void Wire::Shutdown() {
  if (stream_ == nullptr) {
    return;
  }
  if (session_ != nullptr && !handshaking_) {
    session_->Close();
    (void)FlushCiphertext();  // if this fails, the peer has already gone
  }
  stream_->Shutdown();
}

void Wire::Abort() {
  if (stream_ != nullptr) {
    stream_->Abort();
    Close();
  }
}

void Wire::Close() {
  stream_.reset();
  session_.reset();
  backlog_.reset();
  queue_memory_ = queued_writes_ = 0;
  Recount();
  blocked_ = false;
}

std::string Wire::PeerIp() const {
  return stream_ == nullptr ? std::string() : uv::IpText(stream_->peer());
}

void Wire::Fail(UpstreamFailure failure, std::string_view detail) {
  const std::string text(detail);  // copied, because it may belong to the session that is destroyed now
  Close();
  observer_.OnWireFailed(failure, text);
}

void Wire::OnConnected(int error) {
  if (error != 0) {
    Fail(UpstreamFailure::kConnect, uv_strerror(error));
    return;
  }
  connected_ = true;
  stream_->NoDelay(true);
  stream_->StartRead();
  observer_.OnWireOpen();
}

void Wire::OnData(std::span<char> bytes) {
  if (session_ == nullptr) {
    observer_.OnWireData(bytes);
  } else {
    OnCiphertext(bytes);
  }
}

// All that is read is also delivered, so a read is about as long as the observer wants.
std::span<char> Wire::CiphertextRoom() {
  constexpr size_t kFramingBytes = 1024;  // of the records in a slice
  scratch_.received.resize(kTlsSliceBytes + kFramingBytes + uv::kReadPadding);
  const size_t wanted = observer_.WireRoom().size();
  return {scratch_.received.data(), wanted == 0 ? uv::kReadBytesMax : std::min(wanted, kTlsSliceBytes) + kFramingBytes};
}

// True: it is complete.
bool Wire::ContinueHandshake() {
  if (session_->awaits_hello() && scratch_.budget != nullptr && scratch_.budget->exhausted()) {
    Fail(UpstreamFailure::kTls, "no memory for a TLS handshake");
    return false;
  }
  const tls::Session::State state = session_->Advance();
  Recount();
  if (!FlushCiphertext()) {
    Fail(UpstreamFailure::kReset, "connection lost");
  } else if (state == tls::Session::State::kFailed) {
    Fail(UpstreamFailure::kTls, Std(session_->status().message()));
  } else if (state != tls::Session::State::kHandshaking) {
    handshaking_ = false;
    observer_.OnWireOpen();
    return true;
  }
  return false;
}

void Wire::OnCiphertext(std::span<char> bytes) {
  const std::span<char> shared(scratch_.loop.read_buffer(), uv::kReadBytesMax);
  if (bytes.data() == shared.data()) [[unlikely]] {  // FailAfterRead reads to where the plaintext will go
    session_->FeedCiphertext({bytes.data(), bytes.size()});
  } else {
    session_->LendCiphertext({bytes.data(), bytes.size()});
  }
  if (handshaking_ && !ContinueHandshake()) {
    return;
  }
  while (session_ != nullptr && session_->readable()) {
    std::span<char> room = observer_.WireRoom();
    room = room.empty() ? shared : room;
    if (const size_t count = session_->ReadPlaintext(room); count > 0) {
      observer_.OnWireData(room.first(count));
    }
  }
  if (session_ == nullptr) {
    return;
  }
  Recount();
  if (!FlushCiphertext()) {  // for example key updates and alerts
    Fail(UpstreamFailure::kReset, "connection lost");
  } else if (session_->state() == tls::Session::State::kFailed) {
    Fail(UpstreamFailure::kTls, Std(session_->status().message()));
  } else if (session_->state() == tls::Session::State::kPeerClosed) {
    observer_.OnWireEof();
  }
}

void Wire::OnEof() {
  if (handshaking_) {
    Fail(UpstreamFailure::kTls, "the peer closed during the TLS handshake");
  } else if (session_ != nullptr && session_->state() != tls::Session::State::kPeerClosed) {
    Fail(UpstreamFailure::kReset, "closed without close_notify");  // the data may have been truncated by an attacker
  } else if (session_ == nullptr) {
    observer_.OnWireEof();
  }
}

void Wire::OnStreamError(int error) {
  Fail(handshaking_ ? UpstreamFailure::kTls : UpstreamFailure::kReset, uv_strerror(error));
}

void Wire::OnDrained() {
  if (blocked_ && backlog_ == nullptr) {
    blocked_ = false;
    observer_.OnWireDrained();
  }
  if (stream_ != nullptr && queued_bytes() == 0) {
    observer_.OnWireFlushed();
  }
}

}  // namespace aurora::loop
