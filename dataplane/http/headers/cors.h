// Cors: lets the scripts of chosen web pages call the client API from a browser.
// Source: the CORS protocol of https://fetch.spec.whatwg.org. Thread: constant after construction. Pure.
// Lifetime: the lines that LinesFor returns live as long as this object.
// Always: an origin that is not allowed gets no Access-Control header.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/memory/arena.h"
#include "shared/http/message.h"

namespace aurora::heads {

class Cors {
 public:
  // Origins as browsers send them ("https://app.example.com"), or "*" for all.
  explicit Cors(const std::vector<std::string>& origins);

  // The header lines for the answer to this request: whether the page may read it, and which headers it sees.
  std::string_view LinesFor(const http::Head& request) const;
  // A browser asks with OPTIONS, and without the key, whether it may send the real request.
  static bool IsPreflight(const http::Head& request);
  // What else the answer to a preflight says: the methods and the headers that the page may send. `lines`: LinesFor.
  static std::string_view PreflightLines(const http::Head& request, std::string_view lines, memory::Arena& arena);

 private:
  struct Allowed {
    std::string origin;
    std::string lines;
  };
  std::vector<Allowed> allowed_;
};

}  // namespace aurora::heads
