// Session: what every command needs: the connection, the output format and the streams. Thread: one. Errors: Fail
// prints one line on stderr and returns the exit code.
#pragma once

#include <functional>
#include <istream>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"
#include "tools/aurora-ctl/client.h"
#include "tools/aurora-ctl/exit_codes.h"
#include "tools/aurora-ctl/output.h"

namespace aurora::ctl {

struct WriteFlags {
  std::string wait;  // "", local, all
  int64_t timeout_ms = 0;
  bool strict = false;
  std::string revert_on_errors = {};  // a valid duration, or ""
  bool no_history = false;
  bool disable_keys = false;  // of a team that is deleted

  // Some commands (rotate, deactivate) wait for all members by default.
  bool WantsAll(bool by_default = false) const { return strict || wait == "all" || (wait.empty() && by_default); }
};

struct ListFlags {
  std::string search;
  std::string sort;
  int limit = 0;  // 0: all
  std::string metadata = {};
};

// What happens before a command's first write (plans/review.h).
struct Review {
  bool plan_only = false;
  std::optional<double> max_affected = {};  // in percent
  bool yes = false;
  std::string question = {};                                     // is asked even if the plan shows no harm
  std::function<int(const grpc::Status&)> explain_failure = {};  // instead of Session::Fail
  bool done = false;
  std::string undoes = {};            // the change whose undo was planned
  bool restores_secrets = false;      // the person has confirmed a plan that says so
  std::optional<int> exit_code = {};  // the write was not sent

  bool requested() const { return plan_only || max_affected.has_value(); }
};

struct Session {
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  std::map<std::string, std::string> environment;
  Format format = Format::kTable;
  std::unique_ptr<Client> client;
  ListFlags list = {};
  Review review = {};

  int Fail(const grpc::Status& status) const;
  int Fail(ExitCode code, std::string_view message) const;

  // A write that its review stops returns an error, for which Fail prints nothing and returns the review's exit code.
  grpc::Status Call(const google::protobuf::Message& request, google::protobuf::Message* response);

  // Reads all pages of a list into one response, with the search, sort and limit of `list`.
  grpc::Status List(const google::protobuf::Message& request, google::protobuf::Message* response);

  // Prints an entity with its "propagation". Returns what CheckEnforced does.
  int PrintWrite(const google::protobuf::Message* entity, const v1::Propagation& propagation, const WriteFlags& write,
                 bool all_by_default = false) const;
  int PrintWrite(nlohmann::ordered_json body, const v1::Propagation& propagation, const WriteFlags& write,
                 bool all_by_default = false) const;
  // If the command waits for all, names on stderr the nodes that may serve without the write. Returns kPartial if a
  // node that may serve is among them.
  int CheckEnforced(const v1::Propagation& propagation, const WriteFlags& write, bool all_by_default = false) const;
  // "-" = stdin.
  absl::StatusOr<std::string> ReadInput(const std::string& path) const;
  // The same as UTF-8, whatever the editor wrote.
  absl::StatusOr<std::string> ReadText(const std::string& path) const;
};

inline bool PrintsTables(const Session& session) {
  return session.format == Format::kTable || session.format == Format::kWide;
}

void Apply(const WriteFlags& flags, v1::WriteOptions* options);

}  // namespace aurora::ctl
