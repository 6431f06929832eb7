#include "controlplane/webhooks/queue/message.h"

#include "tests/support/test.h"

namespace aurora::webhooks {
namespace {

TEST_CASE("the signature is that of the example of Standard Webhooks") {
  CHECK(SignatureLines("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330,
                       R"({"test": 2432232314})") ==
        "webhook-id: msg_p5jXN8AQM9LWM0D4loKWxJek\r\nwebhook-timestamp: 1614265330\r\n"
        "webhook-signature: v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=\r\n");
  CHECK(SignatureLines("", "id", 1, "{}") == "webhook-id: id\r\nwebhook-timestamp: 1\r\n");
}

TEST_CASE("the text of an event stays text") {
  const Event event{"id", 86'400'000, "budget_alert", "warning", "<!channel> & \"*x*\"\n", "n1"};
  CHECK(StandardBody(event) == R"({"type":"budget_alert","timestamp":"1970-01-02T00:00:00Z","data":{)"
                               R"("severity":"warning","message":"<!channel> & \"*x*\"\n","node_id":"n1"}})");
  const std::string slack = SlackBody(event);
  CHECK_THAT(slack, Catch::StartsWith(R"({"text":"Aurora warning: &lt;!channel&gt; &amp; \"*x*\"\n","mrkdwn":false,)"));
  CHECK(slack.find_first_of("<>") == std::string::npos);
}

}  // namespace
}  // namespace aurora::webhooks
