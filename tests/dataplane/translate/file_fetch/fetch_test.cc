#include "dataplane/translate/file_fetch/fetch.h"

#include <utility>

#include "tests/support/test.h"

namespace aurora::files {
namespace {

using dialect::File;
using dialect::Files;

const std::string kPng = "\x89PNG\r\n\x1a\n and more";

// An answer with headers in lower case.
struct Answer {
  int status = 200;
  std::string type;
  std::string location = {};
  std::string packing = {};
};

File Named(std::string address, bool image = true) {
  return {.address = std::move(address), .image = image, .media_type = {}, .data = {}, .problem = {}};
}

struct Fetching {
  explicit Fetching(Files named, uint64_t bytes_max = 1 << 20)
      : files(std::move(named)), fetch(files, {.bytes_max = bytes_max, .public_only = true}) {}

  // "HOST:PORT REQUEST LINE" of the next request; "" = there is none.
  std::string Next() {
    call = {};
    if (!fetch.Next(call)) {
      return "";
    }
    CHECK(call.server->public_only);
    CHECK(call.server->slot == model::kFileSlot);
    CHECK(call.fresh);
    CHECK(call.request.find("\r\nHost: " + call.server->authority + "\r\n") != std::string::npos);
    return (call.server->tls ? "tls " : "") + call.server->host + ":" + std::to_string(call.server->port) + " " +
           std::string(call.request.substr(0, call.request.find(" HTTP/1.1\r\n")));
  }
  bool Reply(const Answer& answer, std::string_view body) {
    http::Head head;
    head.status = answer.status;
    head.headers[0] = {"content-type", answer.type, http::HeaderId::kContentType};
    head.headers[1] = {"location", answer.location, http::HeaderId::kLocation};
    head.headers[2] = {"content-encoding", answer.packing, http::HeaderId::kContentEncoding};
    head.header_count = 3;
    return fetch.OnReply(call.id, {.head = &head, .body = body, .problem = {}, .connected = true});
  }

  Files files;
  Fetch fetch;
  steps::Call call;
};

TEST_CASE("an address becomes a request to its server") {
  const std::pair<std::string, std::string> kRows[] = {
      {"https://a.test/b.png", "tls a.test:443 GET /b.png"},
      {"http://A.test:81?q=1#part", "a.test:81 GET /?q=1"},
      {"http://[2001:db8::1]/x/", "2001:db8::1:80 GET /x/"},
      {"http://a.test/my cat\xc3\xa4.png", "a.test:80 GET /my%20cat%C3%A4.png"},
      {R"(http://a.test/a\\b\"c)", R"(a.test:80 GET /a\b"c)"},  // the address is the content of a JSON string
  };
  for (const auto& [address, request] : kRows) {
    INFO(address);
    CHECK(Fetching({Named(address)}).Next() == request);
  }
  for (const std::string address : {"http://user@a.test/", "http:///x", "http://a.test:0/", "http://a b/", "http://"}) {
    INFO(address);
    Fetching fetching({Named(address)});
    CHECK(fetching.Next().empty());
    CHECK(fetching.files[0].problem.find("the URL is not http or https") != std::string::npos);
  }
}

TEST_CASE("a picture arrives as base64, with the type that its bytes show") {
  Fetching fetching({Named("http://a.test/x")});
  fetching.Next();
  CHECK(fetching.Reply({.type = "Image/JPEG; q=1"}, kPng));
  CHECK(fetching.files[0].data == "iVBORw0KGgogYW5kIG1vcmU=");
  CHECK(fetching.files[0].media_type == "image/png");
  CHECK(fetching.Next().empty());
}

TEST_CASE("a redirect is followed to wherever it leads, three times") {
  const std::pair<std::string, std::string> kRows[] = {
      {"https://b.test/y", "tls b.test:443 GET /y"},
      {"//b.test/y", "b.test:80 GET /y"},
      {"/y?z", "a.test:80 GET /y?z"},
      {"y.png", "a.test:80 GET /folder/y.png"},
      {"ftp://b.test/y", ""},
  };
  for (const auto& [location, request] : kRows) {
    INFO(location);
    Fetching fetching({Named("http://a.test/folder/x?q=/1")});
    fetching.Next();
    CHECK(fetching.Reply({.status = 302, .type = "", .location = location}, ""));
    CHECK(fetching.Next() == request);
  }
  Fetching fetching({Named("http://a.test/")});
  for (int i = 0; i < kRedirectsMax; ++i) {
    CHECK_FALSE(fetching.Next().empty());
    CHECK(fetching.Reply({.status = 307, .type = "", .location = "/"}, ""));
  }
  CHECK_FALSE(fetching.Next().empty());
  CHECK_FALSE(fetching.Reply({.status = 307, .type = "", .location = "/"}, ""));
  CHECK(fetching.files[0].problem == "The file at http://a.test/ cannot be used: too many redirects.");
}

TEST_CASE("a file that cannot be used says why, without the secrets of its address") {
  struct Row {
    bool image;
    Answer answer;
    std::string body;
    std::string cause;
  };
  const Row kRows[] = {
      {true, {.status = 404, .type = "text/html"}, "", "its server returned 404"},
      {true, {.type = "text/html"}, "<p>", "it is not a JPEG, PNG, GIF or WebP image, but of type text/html"},
      {true, {.type = "image/svg+xml"}, "<svg/>", "image, but of type image/svg+xml"},
      {false, {.type = "image/png"}, kPng, "it is not a document, but of type image/png"},
      {false, {.type = ""}, "a", "it is not a document, but without a type"},
      {true, {.type = "image/png"}, "", "it is empty"},
      {true, {.type = "image/png", .location = "", .packing = "gzip"}, kPng, "unexpected Content-Encoding"},
      {true, {.type = "image/png"}, kPng + std::string(100, 'x'), "exceed the body size limit"},
  };
  for (const Row& row : kRows) {
    INFO(row.cause);
    Fetching fetching({Named("http://a.test/x?signature=s", row.image)}, 99);
    fetching.Next();
    CHECK_FALSE(fetching.Reply(row.answer, row.body));
    CHECK(fetching.files[0].problem.starts_with("The file at http://a.test/x cannot be used: "));
    CHECK(fetching.files[0].problem.find(row.cause) != std::string::npos);
  }
  Fetching gone({Named("http://a.test/")});
  gone.Next();
  CHECK_FALSE(gone.fetch.OnReply(gone.call.id, {.head = nullptr, .body = {}, .problem = "connection refused"}));
  CHECK(gone.files[0].problem.find("its server cannot be reached: connection refused.") != std::string::npos);
  Fetching large({Named("http://a.test/")});
  large.Next();
  CHECK_FALSE(large.fetch.OnReply(large.call.id, {.head = nullptr, .body = {}, .problem = steps::Calls::kTooLong}));
  CHECK(large.files[0].problem.find("it is larger than 20 MiB.") != std::string::npos);
}

TEST_CASE("documents are told by their type or their address, and only what is missing is fetched") {
  Files files{Named("http://a.test/a", false), Named("http://a.test/b.pdf", false), Named("http://a.test/c.png")};
  files[2].data = "AAAA";
  Fetching fetching(files);
  CHECK(fetching.Next().ends_with("/a"));
  CHECK(fetching.Reply({.type = "text/csv; charset=utf-8"}, "a,b"));
  CHECK(fetching.Next().ends_with("/b.pdf"));
  CHECK(fetching.Reply({.type = "application/octet-stream"}, "x"));
  CHECK(fetching.Next().empty());
  CHECK(fetching.files[0].media_type == "text/csv");
  CHECK(fetching.files[1].media_type == "application/pdf");
}

TEST_CASE("what has not arrived in time says so, unless another file is to blame") {
  Files files{Named("http://a.test/a"), Named("http://a.test/b"), Named("http://a.test/c")};
  files[2].problem = "It was gone before.";
  Fetching late(files);
  late.Next();
  CHECK(late.Reply({.type = "image/png"}, kPng));
  late.fetch.GiveUp();
  CHECK(late.files[0].problem.empty());
  CHECK(late.files[1].problem.find("the download timed out") != std::string::npos);
  Fetching blamed(files);
  blamed.Next();
  CHECK_FALSE(blamed.Reply({.status = 404, .type = ""}, ""));
  blamed.fetch.GiveUp();
  CHECK(blamed.files[1].open());
}

}  // namespace
}  // namespace aurora::files
