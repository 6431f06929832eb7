#include "tools/demo-provider/entry.h"

#include <cstdio>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>
#include <signal.h>

#include "shared/http/url.h"
#include "shared/uv/loop.h"
#include "shared/uv/timer.h"
#include "tools/demo-provider/server.h"

namespace aurora::demo {

int Main(int argc, char** argv) {
  std::string listen = "127.0.0.1:9400";
  CLI::App app("A local provider for three APIs: OpenAI, Anthropic, Gemini.");
  app.add_option("--listen", listen, "IP:PORT to listen on (port 0: any, printed)")->capture_default_str();
  CLI11_PARSE(app, argc, argv);

  const absl::StatusOr<http::HostPort> at = http::ParseHostPort(listen);
  if (!at.ok()) {
    std::fprintf(stderr, "demo-provider: --listen %s is not IP:PORT\n", listen.c_str());
    return 2;
  }
  uv::Loop loop;
  {
    auto server = Server::Open(loop, at->host, at->port);
    if (!server.ok()) {
      std::fprintf(stderr, "demo-provider: cannot listen on %s: %s\n", listen.c_str(),
                   std::string(server.status().message()).c_str());
      return 2;
    }
    uv::Signal term(loop, SIGTERM, [&loop] { loop.Stop(); });
    uv::Signal interrupt(loop, SIGINT, [&loop] { loop.Stop(); });
    std::printf("demo-provider: listening on %s:%d\n", at->host.c_str(), (*server)->port());
    std::fflush(stdout);
    loop.Run();
  }
  return 0;
}

}  // namespace aurora::demo
