#include "shared/erasure/selection.h"

#include <string>

#include "aurora/v1/erasure.pb.h"
#include "shared/erasure/rows.h"
#include "shared/schema/usage_batch.h"
#include "tests/support/test.h"

namespace aurora::erasure {
namespace {

Selection OfAnn() {
  v1::Erasure ann;
  ann.set_id("1");
  ann.set_person("änn");
  ann.add_namesakes("/apps/änn");
  ann.add_own_key_ids("her-key");
  ann.set_until_us(100);
  Selection selection;
  selection.Add(ann);
  return selection;
}

TEST_CASE("a person's erasure covers all their paths until its time, and no namesake") {
  const Selection selection = OfAnn();
  for (const char* path : {"/änn", "/sales/änn", "/eng/web/änn", "/sales/ÄNN"}) {
    CHECK(selection.ErasesRequest(path, 100));
    CHECK(!selection.ErasesRequest(path, 101));
  }
  for (const char* path :
       {"", "/", "/apps/änn", "/änn/bob", "/sales/änna", "/sales/jo-änn", "/sales/änn@example.com"}) {
    CHECK(!selection.ErasesRequest(path, 100));
  }
}

TEST_CASE("a text belongs to the person of its path, and without a path to the owner of its key") {
  const Selection selection = OfAnn();
  CHECK(selection.ErasesText({"r", 100, "shared-key", "/sales/änn"}));
  CHECK(!selection.ErasesText({"r", 100, "her-key", "/sales/bob"}));
  CHECK(selection.ErasesText({"r", 100, "her-key", ""}));
  CHECK(!selection.ErasesText({"r", 101, "her-key", ""}));
  CHECK(!selection.ErasesText({"r", 100, "shared-key", ""}));
  CHECK(!selection.ErasesText({"", 100, "", ""}));
}

TEST_CASE("the erasure of a text spares the row, and other requests with the same id") {
  v1::Erasure text;
  text.set_id("1");
  text.set_request_id("r");
  text.set_started_at_us(50);
  text.set_auth_key_id("key");
  Selection selection;
  selection.Add(text);

  CHECK(selection.ErasesText({"r", 50, "key", "/a"}));
  CHECK(!selection.ErasesText({"r", 51, "key", "/a"}));
  CHECK(!selection.ErasesText({"r", 50, "other", "/a"}));
  CHECK(selection.MayEraseTexts(50, 50));
  CHECK(!selection.MayEraseTexts(51, 99));

  schema::UsageRow row;
  row.request_id = "r";
  row.started_at_us = 50;
  CHECK(!selection.ErasesRow(row));
}

TEST_CASE("an erased row keeps its amounts and the id of its record, and no text that describes the request") {
  schema::UsageRow row;
  for (const schema::UsageField& field : schema::kUsageFields) {
    if (field.is_text()) {
      row.*field.text = "private";
    } else {
      row.*field.number = 7;
    }
  }
  row.user_path = "/sales/änn";
  row.attempts = 0;
  row.input_tokens = 0;
  REQUIRE(schema::IsUnreadJob(row));

  std::string request_id;
  const schema::UsageRow erased = Erased(row, request_id);
  std::string kept;
  for (const schema::UsageField& field : schema::kUsageFields) {
    if (!field.is_text()) {
      CHECK(erased.*field.number == (field.name.ends_with("_hash") ? 0 : row.*field.number));
    } else if (erased.*field.text == row.*field.text) {
      kept.append(field.name).append(" ");
    }
  }
  CHECK(kept ==
        "auth_key_id user_path endpoint provider model outcome node_id alias earlier_attempts credential_id tags "
        "response_model operation ");
  CHECK(schema::IsUnreadJob(erased));
  CHECK(RecordId(erased) == RecordId(row));
  CHECK(OfAnn().ErasesRow(row));
  CHECK(!OfAnn().ErasesRow(erased));
}

}  // namespace
}  // namespace aurora::erasure
