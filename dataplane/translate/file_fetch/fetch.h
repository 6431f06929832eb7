// Fetch: gets the files that a request names by address, for a provider that takes only their bytes.
// Source: RFC 9110 15.4 for redirects, RFC 3986 5.2 for what they name.
// Thread: pure; one loop. The driver sends the requests, and refuses addresses that clients may not choose: those of
// metadata services, and private ones unless server.fetch_files allows them. That holds for every redirect too.
// Bounds: kFileBytesMax each, Rules::bytes_max together, kRedirectsMax redirects, and kTimeMax for all, which the
// exchange keeps.
// Errors: File::problem names the address and the cause. The first one ends the rest.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/step.h"
#include "dataplane/translate/ir/files.h"
#include "shared/base/time.h"

namespace aurora::files {

inline constexpr size_t kFileBytesMax = size_t{20} << 20;
inline constexpr int kRedirectsMax = 3;
inline constexpr Duration kTimeMax = Duration::Seconds(20);

struct Rules {
  uint64_t bytes_max = 0;  // of all files of the request, in base64
  bool public_only = true;
};

class Fetch final : public steps::Calls {
 public:
  // Gets every open file of the list, which must outlive the object and stay as long as it is.
  Fetch(dialect::Files& files, const Rules& rules);

  bool Next(steps::Call& call) override;
  bool OnReply(size_t id, const Reply& reply) override;

  // No reply will follow. Unless the problem of one file has ended the rest, those that have not arrived are too late.
  // Always: at least one file is no longer open, so a request that is translated again cannot wait forever.
  void GiveUp();

 private:
  // How far one file is.
  struct Task {
    size_t file = 0;
    std::string address;  // of the latest redirect
    int redirects = 0;
    model::Provider server;
    std::string request;
  };

  bool PrepareCall(Task& task);
  void Redirect(size_t id, std::string_view location);
  void Keep(dialect::File& file, std::string_view type, std::string_view body);

  dialect::Files& files_;
  const Rules rules_;
  std::vector<Task> tasks_;
  std::vector<size_t> waiting_;  // tasks whose next request has not been sent
  uint64_t bytes_ = 0;           // in base64, of the files so far
};

}  // namespace aurora::files
