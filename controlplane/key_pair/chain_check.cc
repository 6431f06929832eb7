#include "controlplane/key_pair/chain_check.h"

#include <array>
#include <chrono>
#include <ctime>
#include <memory>

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "absl/cleanup/cleanup.h"
#include "shared/tls/context.h"

namespace aurora::key_pair {
namespace {

using Context = std::unique_ptr<SSL_CTX, tls::SslCtxFree>;

std::string UtcText(const ASN1_TIME* time) {
  std::tm parts{};
  std::array<char, 32> text{};
  ASN1_TIME_to_tm(time, &parts);
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

std::optional<ChainFault> Verify(X509_STORE_CTX* check) {
  if (X509_verify_cert(check) == 1) {
    return std::nullopt;
  }

  const int error = X509_STORE_CTX_get_error(check);
  const X509* const certificate = X509_STORE_CTX_get_current_cert(check);
  const bool of_ca = X509_STORE_CTX_get_error_depth(check) > 0;
  if (error == X509_V_ERR_CERT_HAS_EXPIRED) {
    return ChainFault{ChainFault::Kind::kExpired, of_ca, UtcText(X509_get0_notAfter(certificate))};
  }
  if (error == X509_V_ERR_CERT_NOT_YET_VALID) {
    return ChainFault{ChainFault::Kind::kNotYetValid, of_ca, UtcText(X509_get0_notBefore(certificate))};
  }
  return ChainFault{ChainFault::Kind::kUntrusted, of_ca, X509_verify_cert_error_string(error)};
}

Context ContextThatTrusts(const std::string& ca_file) {
  Context context(SSL_CTX_new(TLS_client_method()));
  if (context == nullptr || SSL_CTX_load_verify_file(context.get(), ca_file.c_str()) != 1) {
    return nullptr;
  }
  return context;
}

// Returns a non-blocking socket, or -1. A failure to connect shows in the handshake.
int BeginConnect(const std::string& ip, uint16_t port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(ip.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
    return -1;
  }

  const int fd = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd >= 0) {
    // NOLINTNEXTLINE(bugprone-unused-return-value): The socket does not block, so a failure shows when it is used.
    (void)::connect(fd, found->ai_addr, found->ai_addrlen);
  }
  ::freeaddrinfo(found);
  return fd;
}

void RunHandshake(SSL* session, int fd) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  int error = SSL_ERROR_WANT_WRITE;
  while (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd wanted{fd, static_cast<int16_t>(error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT), 0};
    if (left.count() <= 0 || ::poll(&wanted, 1, static_cast<int>(left.count())) <= 0) {
      return;
    }
    error = SSL_get_error(session, SSL_connect(session));
  }
}

}  // namespace

std::optional<ChainFault> CheckChainFile(const std::string& certificate_file, const std::string& ca_file) {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  const Context context = ContextThatTrusts(ca_file);
  if (context == nullptr || SSL_CTX_use_certificate_chain_file(context.get(), certificate_file.c_str()) != 1) {
    return std::nullopt;
  }

  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(context.get(), static_cast<void*>(&issuers));
  const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  X509* const own = SSL_CTX_get0_certificate(context.get());
  if (check == nullptr || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.get()), own, issuers) != 1) {
    return std::nullopt;
  }
  return Verify(check.get());
}

std::optional<ChainFault> CheckServerChain(const std::string& ip, uint16_t port, const std::string& ca_file) {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  const Context context = ContextThatTrusts(ca_file);
  const int fd = context == nullptr ? -1 : BeginConnect(ip, port);
  if (fd < 0) {
    return std::nullopt;
  }
  const absl::Cleanup close_socket = [fd] { ::close(fd); };

  std::optional<ChainFault> fault;
  const auto note_fault = [](X509_STORE_CTX* check, void* result) {
    *static_cast<std::optional<ChainFault>*>(result) = Verify(check);
    return 1;
  };
  SSL_CTX_set_cert_verify_callback(context.get(), note_fault, &fault);
  constexpr std::array<unsigned char, 3> kHttp2 = {2, 'h', '2'};
  SSL_CTX_set_alpn_protos(context.get(), kHttp2.data(), kHttp2.size());

  const std::unique_ptr<SSL, tls::SslFree> session(SSL_new(context.get()));
  if (session != nullptr && SSL_set_fd(session.get(), fd) == 1) {
    RunHandshake(session.get(), fd);
  }
  return fault;
}

}  // namespace aurora::key_pair
