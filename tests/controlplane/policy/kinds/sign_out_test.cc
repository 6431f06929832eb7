// The kind SignOut, and the fields with which an MCP server is called as the person.
#include "controlplane/policy/kinds/sign_out.h"

#include "controlplane/policy/kinds/mcp_server.h"
#include "tests/support/test.h"

namespace aurora::kinds {
namespace {

v1::EndedSession SessionUntil(uint64_t id, int64_t until_s) {
  v1::EndedSession session;
  session.set_id(id);
  session.set_keep_until_unix_s(until_s);
  return session;
}

TEST_CASE("concurrent sign-outs merge to the latest time and the union of the sessions") {
  const v1::SignOutSpec later = EndSession(EndAllSessions({}, 9000), SessionUntil(7, 100), 0);
  const v1::SignOutSpec earlier = EndSession(EndAllSessions({}, 5000), SessionUntil(3, 100), 0);
  replication::Row row;
  row.siblings = {{{}, later.SerializeAsString(), {}, false}, {{}, earlier.SerializeAsString(), {}, false}};
  const std::string merged = EndSession(later, SessionUntil(3, 100), 0).SerializeAsString();
  CHECK(ResolveSignOut(row)->value_or("") == merged);
  std::swap(row.siblings[0], row.siblings[1]);
  CHECK(ResolveSignOut(row)->value_or("") == merged);
  CHECK(EndAllSessions(later, 1).signed_out_unix_ms() == 9001);
}

TEST_CASE("the list of ended sessions drops expired ones, and a full list ends all sessions") {
  v1::SignOutSpec full;
  for (uint64_t id = 1; id <= kEndedSessionsMax; ++id) {
    *full.add_ended() = SessionUntil(id, 100);
  }
  const v1::SignOutSpec pruned = EndSession(full, SessionUntil(999, 200), 101'000);
  CHECK((pruned.ended_size() == 1 && pruned.signed_out_unix_ms() == 0));
  const v1::SignOutSpec all = EndSession(full, SessionUntil(999, 200), 50'000);
  CHECK((all.ended_size() == 0 && all.signed_out_unix_ms() == 50'000));
}

TEST_CASE("an MCP server that is called as the person names the field that it lacks") {
  v1::McpServerSpec spec;
  spec.set_name("wiki");
  spec.set_url("https://wiki.example.com/mcp");
  const auto wrong_field = [&spec](const char* mode) {
    spec.set_as_person(mode);
    const std::string message(McpServerRules::Validate(spec).message());
    return message.substr(0, message.find(':'));
  };
  CHECK(wrong_field("relay").empty());
  CHECK(wrong_field("true") == "as_person");
  CHECK(wrong_field("exchange") == "token_url");
  spec.mutable_secret()->set_text("secret");
  spec.set_client_id("aurora");
  CHECK(wrong_field("relay") == "token_url");
  spec.set_token_url("https://id.example.com/token");
  CHECK(wrong_field("relay") == "authorization_url");
  CHECK(wrong_field("on_behalf_of") == "oauth_scope");
  CHECK(wrong_field("exchange").empty());
}

}  // namespace
}  // namespace aurora::kinds
