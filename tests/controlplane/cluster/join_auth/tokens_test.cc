#include "controlplane/cluster/join_auth/tokens.h"

#include "tests/support/test.h"

namespace aurora::joining {
namespace {

constexpr int64_t kNow = 1'800'000'000'000;

Token Made(const std::string& id, uint32_t uses = 1, int64_t valid_ms = 1000) {
  Token token;
  token.id = id;
  token.key = crypto::Secret(std::string(32, id[0]));
  token.created_ms = kNow;
  token.expires_ms = uses == 0 ? 0 : kNow + valid_ms;
  token.uses_max = uses;
  return token;
}

TEST_CASE("a token lets one node in, that one again, and nobody after its end") {
  TokenBook book({});
  REQUIRE(book.Add(Made("a"), kNow).ok());
  CHECK(book.Admits("a", "u1", kNow));
  CHECK(book.Use("a", {"u1", "n1", kNow}));
  CHECK_FALSE(book.Use("a", {"u1", "n1", kNow + 5}));
  CHECK(TokenBook::StateOf(*book.Find("a"), kNow) == TokenState::kUsed);
  CHECK(book.Admits("a", "u1", kNow + 5000));
  CHECK_FALSE(book.Admits("a", "u2", kNow));
  REQUIRE(book.Add(Made("b", 2), kNow).ok());
  CHECK(book.Admits("b", "u2", kNow + 999));
  CHECK_FALSE(book.Admits("b", "u2", kNow + 1000));
  CHECK_FALSE(book.Admits("c", "u2", kNow));
  REQUIRE(book.Revoke("a").ok());
  CHECK_FALSE(book.Admits("a", "u1", kNow));
  CHECK(absl::IsNotFound(book.Revoke("c")));
}

TEST_CASE("books that exchange their tokens become equal in any order") {
  TokenBook a({Made("t", 2)});
  TokenBook b({Made("t", 2)});
  a.Use("t", {"u1", "n1", kNow + 1});
  b.Use("t", {"u2", "n2", kNow});
  b.Use("t", {"u1", "n1", kNow + 3});
  REQUIRE(b.Revoke("t").ok());
  const Token from_a = *a.Find("t");
  CHECK(a.Merge(*b.Find("t"), kNow));
  CHECK(b.Merge(from_a, kNow));
  CHECK(a.Find("t")->uses == b.Find("t")->uses);
  CHECK(a.Find("t")->uses == std::vector<TokenUse>{{"u2", "n2", kNow}, {"u1", "n1", kNow + 1}});
  CHECK(a.Find("t")->revoked);
  CHECK_FALSE(a.Merge(*b.Find("t"), kNow));  // nothing new, so nothing is passed on
}

TEST_CASE("of the members' keys the oldest stay, and a revoked one never comes back") {
  TokenBook book({});
  CHECK_FALSE(book.HasMembersKey());
  for (const std::string id : {"f", "e", "d", "c", "b", "a"}) {
    Token token = Made(id, 0);
    token.created_ms = kNow - id[0];
    book.Merge(token, kNow);
  }
  CHECK(book.HasMembersKey());
  CHECK(book.Keys().size() == kMemberKeysMax);
  CHECK(book.Find("a") == nullptr);
  REQUIRE(book.Revoke("f").ok());
  CHECK(book.Keys().size() == kMemberKeysMax - 1);
  Token again = Made("f", 0);
  CHECK_FALSE(book.Merge(again, kNow + 2 * kEndedKeptMs));
  CHECK(book.Find("f")->revoked);
}

TEST_CASE("the number of tokens is bounded, and ended ones go after a month") {
  TokenBook book({});
  for (size_t i = 0; i < kTokensMax; ++i) {
    REQUIRE(book.Add(Made("t" + std::to_string(i)), kNow).ok());
  }
  CHECK(absl::IsResourceExhausted(book.Add(Made("more"), kNow)));
  CHECK(book.Add(Made("later"), kNow + kEndedKeptMs + 2000).ok());
  CHECK(book.tokens().size() == 1);
  CHECK_FALSE(book.Merge(Made("old"), kNow + kEndedKeptMs + 2000));
}

}  // namespace
}  // namespace aurora::joining
