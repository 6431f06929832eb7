#include "dataplane/proxy/admission/model_history.h"

#include "tests/support/test.h"

namespace aurora::admission {
namespace {

TEST_CASE("the output of a model grows with the time at its recent speed, up to its large responses") {
  ModelHistory::Output output;
  output.Learn(1000, Duration::Seconds(10), /*hid_text=*/true);
  CHECK(output.TokensIn(Duration::Seconds(5)) == 500);
  CHECK(output.TokensIn(Duration::Seconds(500)) == 1000);

  for (int i = 0; i < 300; ++i) {
    output.Learn(100, Duration::Seconds(1), /*hid_text=*/false);
  }
  CHECK(output.TokensIn(Duration::Seconds(500)) == 100);
  CHECK((output.Mean() >= 90 && output.Mean() <= 110));
}

TEST_CASE("the mean output is blended with the default until there are eight responses") {
  ModelHistory::Output output;
  CHECK(output.Mean() == 500);
  output.Learn(20'000, Duration::Seconds(10), /*hid_text=*/false);
  CHECK(output.Mean() == 3620);

  for (int i = 1; i < 8; ++i) {
    output.Learn(20'000, Duration::Seconds(10), /*hid_text=*/false);
  }
  CHECK((output.Mean() >= 19'000 && output.Mean() <= 21'000));
}

TEST_CASE("a model without a response so far has a bounded default speed") {
  const ModelHistory::Output output;
  CHECK(output.TokensIn(Duration::Millis(999)) == 0);
  CHECK(output.TokensIn(Duration::Seconds(10)) == 500);
  CHECK(output.TokensIn(Duration::Seconds(600)) == 4096);
}

TEST_CASE("each deployment keeps the model of its latest response") {
  ModelHistory history;
  ModelHistory::Served served;
  history.NoteDeployment("azure", "prod", served = "gpt-4o");
  history.NoteDeployment("azure", "prod", served = "gpt-5");
  CHECK(history.ModelOfDeployment("azure", "prod") == "gpt-5");
  CHECK(history.ModelOfDeployment("azure-eu", "prod").empty());
}

}  // namespace
}  // namespace aurora::admission
