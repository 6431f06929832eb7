#include "tools/aurora-ctl/reconcile/command.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "shared/base/status.h"
#include "shared/base/time.h"
#include "shared/config/config.h"
#include "shared/config/hostport.h"
#include "shared/config/value.h"
#include "shared/crypto/secret.h"
#include "shared/http/url.h"
#include "tools/aurora-ctl/reconcile/account.h"
#include "tools/aurora-ctl/reconcile/findings.h"
#include "tools/aurora-ctl/reconcile/records.h"
#include "tools/aurora-ctl/reconcile/statement.h"
#include "tools/aurora-ctl/reconcile/vendors.h"
#include "tools/aurora-ctl/traffic/report.h"

namespace aurora::ctl::reconcile {
namespace {

struct ReconcileFlags {
  std::string vendor;
  std::string month = "last-month";
  std::string delay = "48h";
  std::string key_file;
  std::string url;
  std::string ca_file;
  std::vector<std::string> providers;
  std::vector<std::string> matches;
  std::vector<std::string> ignored_keys;
  double tolerance_percent = 0.5;
  bool by_day = false;
  bool check = false;
};

// What the flags and the environment mean.
struct ReconcileJob {
  const Vendor* vendor = nullptr;
  DayRange month;
  DayRange days;  // those of the month that the vendor should have finished
  KeysByCredential matches;
  std::unique_ptr<VendorApi> api;
};

absl::StatusOr<DayRange> DaysOfMonth(const std::string& flag, int64_t now_s) {
  const absl::CivilDay epoch(1970, 1, 1);
  const absl::CivilMonth present(epoch + now_s / kSecondsPerDay);
  const std::string period = PeriodOf(flag);
  absl::CivilMonth month = period == "last_month" ? present - 1 : present;
  const bool is_named = period == "last_month" || period == "this_month";
  if (!is_named && (!absl::ParseCivilTime(period, &month) || month < epoch)) {
    return InvalidArgument("--month: " + config::Quoted(flag) +
                           " is not a month, want this-month, last-month or one such as 2026-11");
  }
  if (month > present) {
    return InvalidArgument("--month: " + config::Quoted(flag) + " has not begun");
  }
  return DayRange{absl::CivilDay(month) - epoch, absl::CivilDay(month + 1) - epoch};
}

absl::StatusOr<KeysByCredential> ReadMatchFlags(const std::vector<std::string>& flags) {
  KeysByCredential matches;
  for (const std::string& flag : flags) {
    const size_t slash = flag.find('/');
    const size_t equals = flag.rfind('=');
    const bool has_all_parts = slash > 0 && slash < equals && equals < flag.size() - 1;
    if (!has_all_parts) {
      return InvalidArgument("--match: want PROVIDER/CREDENTIAL=KEY_ID, such as openai/main=key_abc123");
    }
    matches[flag.substr(0, equals)].insert(flag.substr(equals + 1));
  }
  return matches;
}

// No message has the name of the file, because a user may have typed the key in its place.
absl::StatusOr<crypto::Secret> AdminKeyOf(const Session& session, const Vendor& vendor, const std::string& file) {
  std::string text;
  if (!file.empty()) {
    absl::StatusOr<std::string> read = session.ReadText(file);
    if (!read.ok()) {
      return InvalidArgument("--admin-key-file: the file cannot be read; give the path of a file, not the key");
    }
    text = *std::move(read);
  }
  for (const char* const variable : {vendor.key_variable, vendor.fallback_key_variable}) {
    const auto found = session.environment.find(variable);
    if (file.empty() && text.empty() && found != session.environment.end()) {
      text = found->second;
    }
  }

  crypto::Secret key(config::Trim(text));
  crypto::Wipe(text);
  if (key.empty()) {
    return InvalidArgument(absl::StrCat("the vendor's admin key is missing; set ", vendor.key_variable,
                                        ", or name a file with --admin-key-file"));
  }
  if (std::ranges::any_of(key.Reveal(), [](unsigned char c) { return c <= ' ' || c > '~'; })) {
    return InvalidArgument("the vendor's admin key has a space, a line break or another character that no key has");
  }
  return key;
}

// The SDKs' variables for the base URL are not read, because they often name the gateway, which must not get the key.
absl::StatusOr<http::Url> AdminUrlOf(const Vendor& vendor, const std::string& flag) {
  absl::StatusOr<http::Url> url = http::ParseBaseUrl(flag.empty() ? absl::StrCat("https://", vendor.host) : flag);
  if (!url.ok()) {
    return InvalidArgument(absl::StrCat("--url: want a URL such as https://", vendor.host));
  }
  if (!url->tls && !config::IsLoopbackHost(url->host)) {
    return InvalidArgument("--url: the admin key is sent without TLS only to this machine; use https");
  }
  if (url->path.ends_with("/v1")) {
    url->path.resize(url->path.rfind('/'));
  }
  return url;
}

absl::StatusOr<ReconcileJob> JobOfFlags(const Session& session, const ReconcileFlags& flags) {
  ReconcileJob job;
  job.vendor = &*std::ranges::find_if(kVendors, [&flags](const Vendor& vendor) { return flags.vendor == vendor.name; });
  AURORA_ASSIGN_OR_RETURN(job.matches, ReadMatchFlags(flags.matches));

  const int64_t now_s = std::time(nullptr);
  const std::optional<Duration> delay = config::ParseDuration(flags.delay);
  if (!delay.has_value()) {
    return InvalidArgument("--delay: " + config::Quoted(flags.delay) + " is not a duration, want one such as 48h");
  }
  AURORA_ASSIGN_OR_RETURN(job.month, DaysOfMonth(flags.month, now_s));
  job.days = {job.month.first, std::min(job.month.end, (now_s - delay->millis() / 1000) / kSecondsPerDay)};

  AURORA_ASSIGN_OR_RETURN(http::Url url, AdminUrlOf(*job.vendor, flags.url));
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret key, AdminKeyOf(session, *job.vendor, flags.key_file));
  std::string headers = absl::StrCat(job.vendor->headers_before_key, Absl(key.Reveal()), "\r\n");
  job.api = std::make_unique<VendorApi>(std::move(url), crypto::Secret(headers),
                                        httpclient::Egress{flags.ca_file, config::ProxyOf(session.environment)});
  crypto::Wipe(headers);
  return job;
}

ExitCode ExitCodeOfVendorError(const absl::Status& status) {
  if (absl::IsUnauthenticated(status) || absl::IsPermissionDenied(status)) {
    return kForbidden;
  }
  return absl::IsUnavailable(status) ? kUnreachable : kError;
}

// A misspelled name would silently change the result.
absl::Status CheckNamedEntities(const ReconcileFlags& flags, const ReconcileJob& job, const Records& records,
                                const Bill& bill) {
  const auto has_usage = [&records](const std::string& provider) {
    return std::ranges::contains(records.usage, provider, &UsageLine::provider);
  };
  for (const auto& [credential, keys] : job.matches) {
    const std::string provider = credential.substr(0, credential.find('/'));
    const auto candidate = std::ranges::find(records.candidates, provider, &Candidate::name);
    const bool exists = candidate != records.candidates.end() &&
                        candidate->credentials.contains(credential.substr(provider.size() + 1));
    if (!exists && !std::ranges::contains(records.usage, credential, CredentialOf)) {
      return NotFound("--match: Aurora has no credential " + config::Quoted(credential) + "; see `providers list`");
    }
    for (const std::string& id : keys) {
      const bool is_known = std::ranges::contains(bill.keys, id, &VendorKey::id) ||
                            std::ranges::contains(bill.lines, id, &BillLine::key_id);
      if (!is_known) {
        return NotFound("--match: the vendor has no key with the id given for " + config::Quoted(credential));
      }
    }
  }
  for (const Candidate& candidate : records.candidates) {
    if (!flags.providers.empty() && candidate.credentials.empty() && !has_usage(candidate.name)) {
      return NotFound("--provider: " + config::Quoted(candidate.name) + " has no credential and no usage");
    }
  }
  return absl::OkStatus();
}

Comparison ComparisonOf(const ReconcileFlags& flags, const ReconcileJob& job, const Records& records,
                        const Bill& bill) {
  Comparison comparison{.bill = bill.lines,
                        .usage = records.usage,
                        .account = MatchAccount(records.candidates, bill, job.matches),
                        .prices = records.prices,
                        .lacks_nodes = !records.missing_nodes.empty(),
                        .tolerance = flags.tolerance_percent / 100};
  std::erase_if(comparison.bill, [&](const BillLine& line) {
    return !job.days.Contains(line.day) || std::ranges::contains(flags.ignored_keys, line.key_id);
  });
  std::erase_if(comparison.usage,
                [&](const UsageLine& line) { return !job.days.Contains(line.day) || !comparison.account.Pays(line); });
  if (!bill.lists_keys) {
    comparison.account.notes.emplace_back("the admin key may not list the account's keys, so no hint is available");
  }
  return comparison;
}

// Fills in the statement, and shortens the job's days to those that the vendor has counted. Returns an exit code.
int CompareMonth(Session& session, const ReconcileFlags& flags, ReconcileJob& job, Statement& statement) {
  Records records;
  if (const grpc::Status status = ReadRecords(session, *job.vendor, flags.providers, job.days, records); !status.ok()) {
    return session.Fail(status);
  }
  const absl::StatusOr<Bill> bill = job.vendor->read_bill(*job.api, job.days);
  if (!bill.ok()) {
    return session.Fail(ExitCodeOfVendorError(bill.status()), Std(bill.status().message()));
  }
  if (const absl::Status status = CheckNamedEntities(flags, job, records, *bill); !status.ok()) {
    return session.Fail(kNotFound, Std(status.message()));
  }
  job.days.end = std::min(job.days.end, bill->refreshed_at_s.value_or(INT64_MAX) / kSecondsPerDay);

  const Comparison comparison = ComparisonOf(flags, job, records, *bill);
  if (comparison.account.providers.empty()) {
    return session.Fail(kNotFound,
                        "no provider is known to use a key of this account; check the admin key's organization, "
                        "or name one with --provider or --match");
  }
  statement.providers.assign(comparison.account.providers.begin(), comparison.account.providers.end());
  statement.keys = bill->keys;
  statement.missing_nodes = records.missing_nodes;
  statement.result = Reconcile(comparison);
  return kOk;
}

int RunReconcile(Session& session, const ReconcileFlags& flags) {
  absl::StatusOr<ReconcileJob> job = JobOfFlags(session, flags);
  if (!job.ok()) {
    return session.Fail(kUsage, Std(job.status().message()));
  }
  Statement statement{.vendor = flags.vendor, .by_day = flags.by_day};
  if (const int code = job->days.empty() ? kOk : CompareMonth(session, flags, *job, statement); code != kOk) {
    return code;
  }

  statement.days = job->days;
  if (job->days.end < job->month.end) {
    statement.result.notes.push_back(absl::StrCat("the days from ", DateOfDay(std::max(job->days.first, job->days.end)),
                                                  " are left out, because the vendor has not finished them"));
  }
  PrintStatement(session, statement);

  if (flags.check && !statement.missing_nodes.empty()) {
    return session.Fail(kPartial,
                        "Aurora's usage is incomplete, so the check cannot pass; see `aurora-ctl nodes list`");
  }
  return flags.check && !statement.result.findings.empty() ? kDiff : kOk;
}

}  // namespace

void AddReconcile(CLI::App& usage, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<ReconcileFlags>();
  CLI::App* const command =
      usage.add_subcommand("reconcile", "Compare a month with the vendor's bill, and explain the difference");
  command->callback([&action, flags] { action = [flags](Session& session) { return RunReconcile(session, *flags); }; });

  std::vector<std::string> vendors;
  vendors.reserve(kVendors.size());
  for (const Vendor& vendor : kVendors) {
    vendors.emplace_back(vendor.name);
  }
  command->add_option("VENDOR", flags->vendor, "Its admin key is in OPENAI_ADMIN_KEY or ANTHROPIC_ADMIN_KEY")
      ->required()
      ->transform(CLI::IsMember(vendors, CLI::ignore_case));
  command->add_option("--month", flags->month, "this-month, last-month or one such as 2026-11, in UTC")
      ->capture_default_str();
  command->add_flag("--check", flags->check, "Exit with 9 if there is a finding, and with 8 if a node is missing");
  command->add_flag("--by-day", flags->by_day, "Print a row for each day of a finding");
  command->add_option("--tolerance", flags->tolerance_percent, "Percent of a model's bill that is no finding")
      ->check(CLI::Range(0.0, 100.0))
      ->capture_default_str();
  command->add_option("--delay", flags->delay, "How long after its end the vendor has finished a day")
      ->capture_default_str();

  const auto add_list = [command](const char* name, std::vector<std::string>& values, const char* help) {
    command->add_option(name, values, help)->delimiter(',')->allow_extra_args(false);
  };
  add_list("--provider", flags->providers, "Providers of this account; default: found by their keys");
  add_list("--match", flags->matches, "PROVIDER/CREDENTIAL=KEY_ID, where the key's hint is not enough");
  add_list("--ignore-key", flags->ignored_keys, "Ids of the vendor's keys to leave out; none: spend without a key");

  command->add_option("--admin-key-file", flags->key_file, "File with the vendor's admin key; - for stdin");
  command->add_option("--url", flags->url, "Base URL of the vendor's admin API; default: the vendor's own");
  command->add_option("--ca-file", flags->ca_file, "PEM file with the CAs of that URL");
}

}  // namespace aurora::ctl::reconcile
