#include "tools/aurora/ready.h"

#include <iostream>
#include <string_view>

#include "shared/httpclient/send_to.h"

namespace aurora::launcher {
namespace {

// The metrics port never has TLS, unlike the client port.
constexpr std::string_view kReadyUrl = "http://127.0.0.1:9091/readyz";

}  // namespace

int CheckReady(int argc, char** argv) {
  const std::string_view url = argc > 1 ? argv[1] : kReadyUrl;
  if (argc > 2 || !url.starts_with("http")) {
    const bool wants_help = url == "--help" || url == "-h";
    (wants_help ? std::cout : std::cerr) << "Usage: aurora ready [URL]\nExits with 0 if URL returns 200, and otherwise "
                                         << "with 1. The default is " << kReadyUrl << "\n";
    return wants_help ? 0 : 2;
  }

  const absl::StatusOr<httpclient::Answer> response =
      httpclient::SendTo({.url = url, .timeout = Duration::Seconds(3)}, {.use_proxy = false});
  if (!response.ok()) {
    std::cerr << "aurora: not ready: " << response.status().message() << "\n";
    return 1;
  }
  std::cout << response->body << (response->body.ends_with('\n') ? "" : "\n");
  return response->status == 200 ? 0 : 1;
}

}  // namespace aurora::launcher
