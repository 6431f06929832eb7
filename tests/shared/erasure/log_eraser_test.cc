#include "shared/erasure/log_eraser.h"

#include <filesystem>
#include <fstream>
#include <optional>
#include <random>
#include <sstream>
#include <string>

#include "aurora/v1/erasure.pb.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_batch.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::erasure {
namespace {

Selection ErasureOfPerson(const std::string& person, int64_t until_us) {
  v1::Erasure erasure;
  erasure.set_id(person + std::to_string(until_us));
  erasure.set_person(person);
  erasure.set_until_us(until_us);
  Selection selection;
  selection.Add(erasure);
  return selection;
}

// Each private text of a request has "secret-of-" and the name of its person.
class TestLog {
 public:
  TestLog() { Restart(); }

  // The journal stays, as after a kill.
  void Restart() {
    eraser_.reset();
    db_.reset();
    db_ = schema::OpenTrafficForWrite(path()).value();
    db_->SetCheckpointOnClose(false);
    REQUIRE(eraser_.emplace(*db_).Load().ok());
  }

  void Serve(const std::string& person, size_t text_bytes, bool has_path = true) {
    const std::string secret = "secret-of-" + person;
    const std::string path = "/team/" + person;
    const std::string request_id = "request-" + std::to_string(++last_id_);
    schema::UsageRow row;
    row.id = row.started_at_us = last_id_;
    row.request_id = request_id;
    row.auth_key_id = "shared";
    row.user_path = path;
    row.client_address = row.session = secret;
    row.cost_nano_usd = 3;
    schema::UsageBatchEncoder batch;
    batch.Add(row);
    sqlite::Statement add_row = db_->Prepare("INSERT INTO usage_batch VALUES (?1, ?1, ?1, 1, ?2)").value();
    REQUIRE(add_row.Bind(1, last_id_).BindBlob(2, batch.Finish()).Run().ok());

    std::string text;
    while (text.size() < text_bytes) {
      text += secret;
    }
    sqlite::Statement add_text =
        db_->Prepare("INSERT INTO request_text VALUES (NULL, ?1, length(?3), ?2, ?3, '', 'shared', ?4)").value();
    add_text.Bind(1, last_id_).BindText(2, request_id).BindText(3, text);
    REQUIRE((has_path ? add_text.BindText(4, path) : add_text.BindNull(4)).Run().ok());
  }

  void ServeMany(unsigned seed, int count) {
    std::mt19937 random(seed);
    for (int i = 0; i < count; ++i) {
      Serve(random() % 3 == 0 ? "bob" : "ann", 1 + random() % (i % 10 == 0 ? 6000 : 700), random() % 5 != 0);
    }
  }

  bool IsFinished(size_t erasures = 1) { return ReadFinishedIds(*db_).value().size() == erasures; }
  void Finish(size_t erasures = 1) {
    for (int steps = 0; !IsFinished(erasures); ++steps) {
      REQUIRE(steps < 1000);
      REQUIRE(eraser_->Step().ok());
    }
  }

  bool FilesHave(std::string_view text) const {
    std::stringstream bytes;
    for (const auto& file : std::filesystem::directory_iterator(dir_.path())) {
      bytes << std::ifstream(file.path(), std::ios::binary).rdbuf();
      bytes.clear();
    }
    return bytes.view().contains(text);
  }

  int64_t Number(const std::string& sql) { return db_->QueryInt64(sql).value(); }
  std::string path() const { return dir_.Path("traffic.db"); }
  int64_t last_id() const { return last_id_; }
  sqlite::Database& db() { return *db_; }
  LogEraser& eraser() { return *eraser_; }

 private:
  testing::TempDir dir_;
  std::optional<sqlite::Database> db_;
  std::optional<LogEraser> eraser_;
  int64_t last_id_ = 0;
};

constexpr const char* kTextsOfBob = "SELECT total(length(request)) FROM request_text WHERE request LIKE '%bob'";

TEST_CASE("no byte of an erased person's texts stays in the file or its journal, and all else does") {
  const unsigned seed = GENERATE(1U, 2U, 3U, 4U);
  TestLog log;
  log.ServeMany(seed, 1500);
  REQUIRE(
      log.db().Execute("DELETE FROM request_text WHERE id < 200; DELETE FROM usage_batch WHERE last_id < 100").ok());
  const int64_t texts_of_bob = log.Number(kTextsOfBob);

  REQUIRE(log.eraser().Add(ErasureOfPerson("ann", log.last_id())).ok());
  log.Finish();
  CHECK(!log.FilesHave("secret-of-ann"));
  CHECK(log.Number(kTextsOfBob) == texts_of_bob);
  CHECK(log.Number("SELECT sum(cost_nano_usd) FROM usage") == 3 * 1401);
  CHECK(log.Number("SELECT count(*) FROM usage WHERE (client_address = '') <> (user_path = '/team/ann')") == 0);
  CHECK(log.Number("SELECT count(*) FROM pragma_integrity_check WHERE integrity_check <> 'ok'") == 0);

  // A page that the connection has cached must not bring anything back.
  log.Serve("bob", 10);
  REQUIRE(log.db().Execute("UPDATE request_text SET at_us = at_us + 1").ok());
  CHECK(!log.FilesHave("secret-of-ann"));
}

TEST_CASE("an erasure that is killed after any step ends after the restart, and spares later requests") {
  const int steps = GENERATE(range(0, 7));
  TestLog log;
  log.ServeMany(5, 900);
  REQUIRE(log.eraser().Add(ErasureOfPerson("ann", log.last_id())).ok());
  for (int i = 0; i < steps; ++i) {
    REQUIRE(log.eraser().Step().ok());
    log.Serve("bob", 300);
  }
  log.Restart();
  log.Finish();
  CHECK(!log.FilesHave("secret-of-ann"));

  log.Serve("ann", 10);
  REQUIRE(log.eraser().Add(ErasureOfPerson("bob", log.last_id())).ok());
  log.Finish(2);
  CHECK(!log.FilesHave("secret-of-bob"));
  CHECK(log.Number("SELECT count(*) FROM usage WHERE client_address <> ''") == 1);
  CHECK(log.Number("SELECT count(*) FROM request_text WHERE request <> ''") == 1);
}

TEST_CASE("an erasure is not finished while a reader keeps old pages in the journal, and does not wait for it") {
  TestLog log;
  log.ServeMany(6, 50);
  sqlite::Database reader = schema::OpenTrafficForRead(log.path()).value();
  {
    const sqlite::Transaction snapshot = sqlite::Transaction::BeginRead(reader).value();
    REQUIRE(reader.QueryInt64("SELECT count(*) FROM request_text").value() == 50);
    REQUIRE(log.eraser().Add(ErasureOfPerson("ann", log.last_id())).ok());
    for (int i = 0; i < 50; ++i) {
      REQUIRE(log.eraser().Step().ok());
    }
    CHECK(!log.IsFinished());
  }
  log.Finish();
  CHECK(!log.FilesHave("secret-of-ann"));
}

TEST_CASE("a damaged batch does not hold up an erasure") {
  TestLog log;
  log.ServeMany(7, 20);
  REQUIRE(log.db().Execute("INSERT INTO usage_batch VALUES (21, 21, 21, 1, 'x')").ok());
  REQUIRE(log.eraser().Add(ErasureOfPerson("ann", 99)).ok());
  log.Finish();
  CHECK(!log.FilesHave("secret-of-ann"));
}

}  // namespace
}  // namespace aurora::erasure
