// Copies the time range and the filters of the command line into the request of a report. Thread: one.
#pragma once

#include <string>

#include "shared/base/status.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/times.h"
#include "tools/aurora-ctl/traffic/report.h"

namespace aurora::ctl {

template <class Request>
absl::Status FillFromFlags(Session& session, const TrafficFlags& flags, Request* request) {
  AURORA_ASSIGN_OR_RETURN(const TimeRange range, ReadTimeRange(flags.since, flags.until, session.err));
  range.CopyTo(*request);
  if (!flags.key.empty()) {
    AURORA_ASSIGN_OR_RETURN(const std::string id, UsedKeyId(session, flags.key));
    request->mutable_filter()->set_auth_key_id(id);
  }
  v1::UsageFilter* const filter = request->mutable_filter();
  filter->set_user_path(flags.user_path);
  filter->set_provider(flags.provider);
  filter->set_model(flags.model);
  filter->set_alias(flags.alias);
  filter->set_tag(flags.tag);
  filter->set_person(flags.person);
  filter->set_session(flags.session);
  filter->set_errors(flags.errors);
  request->set_period(PeriodOf(flags.period));
  if constexpr (requires { request->set_status(flags.status); }) {
    request->set_status(flags.status);
    request->set_search(flags.search);
  }
  if constexpr (requires { request->set_rule(flags.rule); }) {
    request->set_guardrail(flags.guardrail);
    request->set_rule(flags.rule);
    request->set_effect(flags.effect);
  }
  if constexpr (requires { request->set_node_id(flags.node); }) {
    request->set_node_id(flags.node);
  }
  return absl::OkStatus();
}

}  // namespace aurora::ctl
