#include "tools/aurora-ctl/commands/erasure.h"

#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/plans/review.h"

namespace aurora::ctl {
namespace {

struct ErasureFlags {
  std::string subject;
  bool dry_run = false;
  bool yes = false;
  WriteFlags write;
};

std::string ErasedCount(int64_t count, const char* noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string ErasedThings(const v1::ErasureReport& report) {
  if (report.person().empty()) {
    const char* const none = report.texts() == 0 ? ", although none was found" : "";
    return absl::StrCat("the logged text of request ", report.request_id(), " (", report.log_id(), ")", none);
  }
  return absl::StrCat(ErasedCount(report.requests(), "request"), " of ", report.person(),
                      " with their client addresses, and ", ErasedCount(report.texts(), "logged prompt"));
}

void PrintErased(std::ostream& out, const v1::ErasureReport& report) {
  const char* verb = report.complete() ? "Erased " : "Erasing ";
  if (report.dry_run()) {
    verb = "This erases ";
  }
  out << verb << Cell(ErasedThings(report)) << (report.has_bucket() ? ", on all nodes and in the bucket" : "") << ".\n";

  if (report.has_first_request_at()) {
    const std::string first = protojson::FormatTime(report.first_request_at().seconds(), 0);
    const std::string last = protojson::FormatTime(report.last_request_at().seconds(), 0);
    out << "  Sent: " << first << (first == last ? "" : " to " + last) << "\n";
  }
  if (!report.user_paths().empty()) {
    out << "  Under: " << Cell(absl::StrJoin(report.user_paths(), ", ")) << "\n";
  }
  if (!report.namesakes().empty()) {
    out << "  Left alone, as teams or applications: " << Cell(absl::StrJoin(report.namesakes(), ", "))
        << ". If such a path is the person's, give it in place of the name.\n";
  }
}

void PrintRemains(std::ostream& out, const v1::ErasureReport& report) {
  out << "What remains:\n";
  for (const v1::ErasureReport::Remainder& remainder : report.remains()) {
    out << "  " << Cell(remainder.what()) << ": " << Cell(remainder.holds()) << "\n";
    out << "    until " << Cell(remainder.until()) << "\n";
  }
}

void PrintErasureWarnings(const Session& session, const v1::ErasureReport& report) {
  for (const std::string& warning : report.warnings()) {
    session.err << "warning: " << Cell(warning) << "\n";
  }
}

template <class Response, class Request>
int RunErasure(Session& session, const ErasureFlags& flags, Request request) {
  Apply(flags.write, request.mutable_options());
  Response response;
  const bool asks = !flags.yes && !flags.dry_run;
  if (asks) {
    request.set_dry_run(true);
    if (const grpc::Status status = session.client->Call(request, &response); !status.ok()) {
      return session.Fail(status);
    }
    PrintErased(session.err, response.report());
    PrintErasureWarnings(session, response.report());
    if (!Confirms(session, "This cannot be undone. Erase?")) {
      return session.Fail(kError, "nothing was erased; a script confirms with --yes");
    }
    response.Clear();
  }

  request.set_dry_run(flags.dry_run);
  if (const grpc::Status status = session.client->Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  const v1::ErasureReport& report = response.report();
  if (PrintsTables(session)) {
    PrintErased(session.out, report);
    PrintRemains(session.out, report);
  } else {
    PrintEntity(session.out, session.format, protojson::ToJson(report));
  }

  if (!asks) {
    PrintErasureWarnings(session, report);
  }
  for (const std::string& pending : report.pending()) {
    session.err << "not finished: " << Cell(pending) << "\n";
  }
  return report.complete() || report.dry_run() ? kOk : kPartial;
}

int PeopleErase(Session& session, const ErasureFlags& flags) {
  v1::ErasePersonRequest request;
  request.set_name(flags.subject);
  return RunErasure<v1::ErasePersonResponse>(session, flags, request);
}

int RequestsEraseText(Session& session, const ErasureFlags& flags) {
  v1::EraseRequestTextRequest request;
  request.set_id(flags.subject);
  return RunErasure<v1::EraseRequestTextResponse>(session, flags, request);
}

}  // namespace

void AddErasure(CLI::App& people, CLI::App& requests, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<ErasureFlags>();
  const auto add = [&](CLI::App& group, const char* name, const char* help, int (*run)(Session&, const ErasureFlags&)) {
    CLI::App* const command = group.add_subcommand(name, help);
    command->callback([&action, flags, run] { action = [flags, run](Session& s) { return run(s, *flags); }; });
    command->add_flag("--dry-run", flags->dry_run, "Show what would be erased and what would remain");
    command->add_flag("-y,--yes", flags->yes, "Do not ask");
    command->add_option("--wait-timeout-ms", flags->write.timeout_ms, "Time to wait for the nodes (default 30000)")
        ->check(CLI::Range(int64_t{1}, int64_t{60000}));
    return command;
  };
  add(people, "erase", "Delete a person's requests, prompts and client addresses everywhere", PeopleErase)
      ->add_option("name", flags->subject, "The person, such as ann@example.com, or their user path")
      ->required();
  add(requests, "erase-text", "Delete the logged prompt and response of a request everywhere", RequestsEraseText)
      ->add_option("id", flags->subject, "A request id or a log id")
      ->required();
}

}  // namespace aurora::ctl
