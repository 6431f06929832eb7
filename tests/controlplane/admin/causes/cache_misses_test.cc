#include "controlplane/admin/causes/cache_misses.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>

#include "tests/support/test.h"

namespace aurora::causes {
namespace {

// Its model costs $1 for a million input tokens, and has Claude's rates.
class Log {
 public:
  // Adds a turn that extends the last one by 1000 tokens, and reads it from the cache, unless `change` says otherwise.
  Log& Next(const std::function<void(v1::Turn&)>& change = [](v1::Turn&) {}) {
    last.set_started_at_us(last.started_at_us() + 20'000'000);
    last.set_read_tokens(turns_.turns().empty() ? 0 : last.input_tokens());
    last.set_input_tokens(last.input_tokens() + 1000);
    change(last);
    last.set_written_tokens(has_marks ? last.input_tokens() - last.read_tokens() : 0);
    last.set_written_1h_tokens(has_hour ? last.written_tokens() : 0);
    const Rates rates{.write = 1.25, .write_1h = 2};
    last.set_cost_nano_usd(
        static_cast<int64_t>(1000 * rates.WeighPrompt(last.input_tokens(), last.read_tokens(), last.written_tokens(),
                                                      last.written_1h_tokens())));
    *turns_.add_turns() = last;
    return *this;
  }
  Log& Miss(const std::function<void(v1::Turn&)>& change = [](v1::Turn&) {}) {
    return Next([&](v1::Turn& turn) {
      turn.set_read_tokens(0);
      change(turn);
    });
  }
  Log& Pause(int64_t seconds) {
    return Miss([=](v1::Turn& turn) { turn.set_started_at_us(turn.started_at_us() + seconds * 1'000'000); });
  }
  // Runs another conversation of the session, and then returns to this one.
  Log& Subagent(uint32_t opening, uint32_t tools) {
    v1::Turn main = last;
    Miss([&](v1::Turn& turn) {
      turn.set_opening_hash(main.opening_hash() == 0 ? 0 : opening);
      turn.set_tools_hash(main.opening_hash() == 0 ? 0 : tools);
      turn.set_model("claude-haiku");
      turn.set_input_tokens(9000 - opening);
    });
    Next().Next();
    main.set_started_at_us(last.started_at_us());
    last = main;
    return *this;
  }

  v1::ListCacheMissesResponse Report(int sample = 1) {
    std::ranges::reverse(*turns_.mutable_turns());
    const v1::ModelRates none;
    v1::ListCacheMissesResponse out;
    FindCacheMisses(turns_, RateTable(none), {.sample = sample, .team_of = [](std::string_view) { return "/web"; }},
                    out);
    return out;
  }
  std::string Causes() {
    std::string causes;
    const v1::ListCacheMissesResponse report = Report();
    for (const v1::CacheMissGroup& group : report.groups()) {
      causes +=
          (causes.empty() ? "" : ", ") + group.cause() + (group.caused_by().empty() ? "" : " by ") + group.caused_by();
    }
    return causes;
  }

  bool has_marks = true;
  bool has_hour = false;
  v1::Turn last = [] {
    v1::Turn turn;
    turn.set_session("session");
    turn.set_client_program("claude-cli/2.1.3");
    turn.set_requested_model("sonnet");
    turn.set_model("claude-sonnet");
    turn.set_latency_us(5'000'000);
    turn.set_input_tokens(99'000);
    turn.set_opening_hash(1);
    turn.set_system_hash(2);
    turn.set_tools_hash(3);
    return turn;
  }();

 private:
  v1::ConversationTurns turns_;
};

std::string CauseOf(const std::function<void(v1::Turn&)>& change) {
  return Log().Next().Next().Miss(change).Next().Causes();
}

TEST_CASE("each miss gets its cause") {
  CHECK(Log().Next().Next().Next().Causes().empty());
  CHECK(Log().Next().Pause(300).Causes() == "pause");
  CHECK(CauseOf([](v1::Turn&) {}) == "unknown");
  CHECK(CauseOf([](v1::Turn& t) { t.set_model("claude-opus"); }) == "model by routing");
  CHECK(CauseOf([](v1::Turn& t) { t.set_model("claude-opus"), t.set_requested_model("opus"); }) == "model");
  CHECK(CauseOf([](v1::Turn& t) { t.set_credential_id("west"); }) == "credential by routing");
  CHECK(CauseOf([](v1::Turn& t) { t.set_provider("other"); }) == "credential by routing");
  CHECK(CauseOf([](v1::Turn& t) { t.set_tools_hash(9), t.set_system_hash(9); }) == "tools");
  CHECK(CauseOf([](v1::Turn& t) { t.set_system_hash(9); }) == "system_prompt");
  CHECK(CauseOf([](v1::Turn& t) { t.set_read_tokens(20'000); }) == "history");
  CHECK(CauseOf([](v1::Turn& t) { t.set_input_tokens(80'000); }) == "history");
  CHECK(CauseOf([](v1::Turn& t) { t.set_opening_hash(9); }) == "history");
  CHECK(CauseOf([](v1::Turn& t) { t.set_opening_hash(9), t.set_input_tokens(80'000); }) == "compaction");
  CHECK(CauseOf([](v1::Turn& t) { t.set_guardrails("redacted"); }) == "history by guardrail");
  CHECK(CauseOf([](v1::Turn& t) { t.set_cache_diagnosis("messages_changed"); }) == "history");
}

TEST_CASE("a miss costs what its tokens have cost beyond a read, times the sample") {
  const v1::CacheMissGroup group = Log().Next().Miss([](v1::Turn& t) { t.set_system_hash(9); }).Report(4).groups(0);
  CHECK(group.team() == "/web");
  CHECK(group.client_program() == "claude-cli");
  CHECK(group.misses() == 4);
  CHECK(group.lost_tokens() == 4 * 100'000);
  CHECK(group.lost_nano_usd() == 4 * 115'000'000);
  CHECK(group.saving_nano_usd() == group.lost_nano_usd());
}

TEST_CASE("a longer lifetime saves the pauses below an hour, less its dearer writes") {
  // The first prompt and two additions are written at 2 instead of 1.25.
  CHECK(Log().Next().Pause(600).Pause(600).Report().groups(0).saving_nano_usd() ==
        1150 * (100'000 + 101'000) - 750 * 102'000);
  CHECK(Log().Next().Pause(600).Pause(4000).Report().groups(0).remedy().starts_with("none"));
  CHECK(Log().Next().Pause(4000).Report().groups(0).remedy().starts_with("compact"));

  Log hour;
  hour.has_hour = true;
  CHECK(hour.Next().Pause(600).Causes() == "unknown");
}

TEST_CASE("marks save the reads, less the writes") {
  Log log;
  log.has_marks = false;
  const v1::CacheMissGroup group = log.Next().Miss().Miss().Report().groups(0);
  CHECK(group.cause() == "no_cache_marks");
  CHECK(group.lost_nano_usd() == 900 * (100'000 + 101'000));
  CHECK(group.saving_nano_usd() == group.lost_nano_usd() - 250 * 102'000);
}

TEST_CASE("a history behind the last mark has no marks") {
  Log log;
  log.has_marks = false;
  const auto read_system = [](v1::Turn& turn) { turn.set_read_tokens(20'000); };
  CHECK(log.Next(read_system).Next(read_system).Next(read_system).Causes() == "no_cache_marks");
}

TEST_CASE("a conversation's first tool is a change of tools") {
  Log log;
  log.last.set_tools_hash(0);
  CHECK(log.Next().Next().Miss([](v1::Turn& turn) { turn.set_tools_hash(3); }).Next().Next().Causes() == "tools");
}

TEST_CASE("the openings of a session are one conversation only if it keeps growing") {
  Log jobs;
  Log with_timestamp;
  for (const uint32_t tokens : {9000U, 12'000U, 8000U, 11'000U, 10'000U, 13'000U}) {
    jobs.Miss([=](v1::Turn& turn) { turn.set_opening_hash(tokens), turn.set_input_tokens(tokens); });
    with_timestamp.Miss([=](v1::Turn& turn) { turn.set_opening_hash(tokens); });
  }
  CHECK(jobs.Causes().empty());
  CHECK(with_timestamp.Causes() == "history");
}

TEST_CASE("subagents are no miss, with hashes or without") {
  Log log;
  log.last.set_opening_hash(GENERATE(0U, 1U));
  CHECK(log.Next().Subagent(10, 7).Subagent(11, 7).Next().Subagent(12, 0).Next().Causes().empty());
  CHECK(log.Subagent(13, 7).Pause(600).Causes() == "pause");
}

TEST_CASE("a subagent with the tools of the main agent is no compaction") {
  CHECK(Log().Next().Subagent(10, 3).Next().Causes().empty());
}

TEST_CASE("requests that overlap, or that only begin alike, continue no conversation") {
  CHECK(CauseOf([](v1::Turn& t) { t.set_started_at_us(t.started_at_us() - 39'000'000); }).empty());

  Log alike;
  alike.last.clear_session();
  for (const int64_t tokens : {9000, 12'000, 8000, 11'000, 10'000, 13'000}) {
    alike.Miss([=](v1::Turn& turn) { turn.set_input_tokens(tokens); });
  }
  CHECK(alike.Causes().empty());

  Log job;
  job.last.clear_session();
  for (int run = 0; run < 4; ++run) {
    job.Miss([](v1::Turn& turn) { turn.set_input_tokens(20'000); }).Next().Miss([=](v1::Turn& turn) {
      turn.set_system_hash(turn.system_hash() + 1);
    });
  }
  CHECK(job.Causes() == "system_prompt");
  CHECK(job.Report().groups(0).misses() == 4);

  Log growing;
  growing.last.clear_session();
  CHECK(growing.Next().Next().Pause(600).Causes() == "pause");
}

}  // namespace
}  // namespace aurora::causes
