#include "shared/protojson/protojson.h"

#include <nlohmann/json.hpp>

#include "aurora/v1/admin.pb.h"
#include "shared/base/status.h"
#include "shared/protojson/typed.h"
#include "shared/protojson/valid_text.h"
#include "shared/protojson/zeros.h"
#include "tests/support/test.h"

namespace aurora::protojson {
namespace {

std::string MistakeOf(std::string_view json, google::protobuf::Message* out) {
  return std::string(Std(FromJsonText(json, out).status().message()));
}

std::string KeyMistake(std::string_view json) {
  v1::AuthKey key;
  return MistakeOf(json, &key);
}

TEST_CASE("an empty key's body has every primitive, null for what is absent and no value") {
  CHECK(
      ToJsonText(v1::AuthKey()) ==
      R"({"id":"","name":"","description":"","user_path":"","allowed_providers":null,"allowed_models":null,)"
      R"("denied_models":[],"rate_limits":null,"expires_at":null,"deactivated_at":null,)"
      R"("redacted_value":"","created_at":null,"updated_at":null,"provider_admin":false,)"
      R"("person_header":"","person_from_body":false,"tools":[],"priority":"","tags":[],"owner":"","metadata":null})");
}

TEST_CASE("a full key's body is this one") {
  v1::AuthKey key;
  key.set_id("k1");
  key.set_name("team");
  key.mutable_allowed_providers();
  key.mutable_allowed_models()->add_values("gpt-4o");
  key.add_denied_models("o1");
  key.mutable_rate_limits()->set_tokens_per_day(9007199254740993);
  key.mutable_expires_at()->set_seconds(1785232800);
  key.mutable_created_at()->set_seconds(1785232800);
  key.mutable_created_at()->set_nanos(120000000);
  key.set_enabled(true);
  key.set_value("");
  CHECK(
      ToJsonText(key) ==
      R"({"id":"k1","name":"team","description":"","user_path":"","allowed_providers":[],)"
      R"("allowed_models":["gpt-4o"],"denied_models":["o1"],"rate_limits":{"requests_per_minute":null,)"
      R"("requests_per_day":null,"tokens_per_minute":null,"tokens_per_day":9007199254740993,)"
      R"("concurrent_requests":null},"expires_at":"2026-07-28T10:00:00Z","enabled":true,"deactivated_at":null,)"
      R"("redacted_value":"",)"
      R"("created_at":"2026-07-28T10:00:00.120Z","updated_at":null,"value":"","provider_admin":false,)"
      R"("person_header":"","person_from_body":false,"tools":[],"priority":"","tags":[],"owner":"","metadata":null})");
}

TEST_CASE("a provider's body names its type in lower case") {
  v1::Provider provider;
  provider.set_type(v1::PROVIDER_TYPE_OPENROUTER);
  provider.add_credentials()->set_weight(3);
  const auto json = ToJson(provider);
  CHECK(json["type"] == "openrouter");
  CHECK(json["credentials"].dump() == R"([{"id":"","weight":3,"redacted_value":""}])");
  CHECK(ToJson(v1::Provider())["type"] == "");
  v1::WriteOptions options;
  options.set_wait(v1::WAIT_FOR_ALL);
  CHECK(ToJson(options)["wait"] == "all");
}

TEST_CASE("bytes are base64 both ways") {
  v1::KeySecret secret;
  secret.set_sha256("\x01\x02");
  CHECK(ToJson(secret)["sha256"] == "AQI=");
  v1::KeySecret back;
  REQUIRE(FromJsonText(ToJsonText(secret), &back).ok());
  CHECK(back.sha256() == secret.sha256());
  CHECK(MistakeOf(R"({"sha256":"?"})", &back) == "sha256: want base64");
}

TEST_CASE("what was written reads back the same and lists its fields in order") {
  v1::AuthKey key;
  const auto present = FromJsonText(
      R"({"name":"n","allowed_models":[],"allowed_providers":["a","b"],"rate_limits":{"tokens_per_minute":5},)"
      R"("expires_at":"2026-07-28T12:00:00+02:00","denied_models":null})",
      &key);
  REQUIRE(present.ok());
  CHECK(*present == std::vector<std::string>{"name", "allowed_models", "allowed_providers",
                                             "rate_limits", "expires_at", "denied_models"});
  CHECK(key.has_allowed_models());
  CHECK(key.allowed_models().values_size() == 0);
  CHECK(key.allowed_providers().values(1) == "b");
  CHECK(key.expires_at().seconds() == 1785232800);
  v1::AuthKey back;
  REQUIRE(FromJsonText(ToJsonText(key), &back).ok());
  CHECK(back.SerializeAsString() == key.SerializeAsString());
}

TEST_CASE("a oneof is one member under its own name, chosen by the type beside it") {
  v1::GuardrailSpec spec;
  REQUIRE(FromJsonText(R"({"config":{"max_messages":3},"type":"length_limit"})", &spec).ok());
  CHECK(spec.length_limit().max_messages() == 3);
  const std::string written = ToJsonText(spec);
  CHECK(written.find(R"("config":{"max_characters":null,"max_messages":3},"created_at")") != std::string::npos);
  CHECK(written.find("length_limit\":") == std::string::npos);
  v1::GuardrailSpec again;
  REQUIRE(FromJsonText(written, &again).ok());
  CHECK(again.SerializeAsString() == spec.SerializeAsString());
  CHECK(ToJsonText(v1::GuardrailSpec()).find(R"("config":null)") != std::string::npos);
  CHECK(FromJsonText(R"({"config":{}})", &spec).status().message() ==
        "config: want a type beside it, one of sensitive_data, system_prompt, regex_block, pii_redact, "
        "length_limit, llm_judge, prompt_injection, webhook, presidio, openai_moderation, llama_guard, "
        "bedrock_guardrail");
  CHECK(FromJsonText(R"({"type":"length_limit","config":{"text":"x"}})", &spec).status().message().substr(0, 26) ==
        "config.text: no such field");
}

TEST_CASE("null leaves a field as if it were absent") {
  v1::AuthKey key;
  REQUIRE(
      FromJsonText(R"({"allowed_models":null,"name":null,"enabled":null,"rate_limits":null})", &key)
          .ok());
  CHECK_FALSE(key.has_allowed_models());
  CHECK_FALSE(key.has_rate_limits());
}

TEST_CASE("an unknown field is named by its path with the nearest one") {
  CHECK(KeyMistake(R"({"nam":"x"})") == "nam: no such field, did you mean name?");
  CHECK(KeyMistake(R"({"rate_limits":{"token_per_day":1}})") ==
        "rate_limits.token_per_day: no such field, did you mean tokens_per_day?");
  CHECK(KeyMistake(R"({"rate_limits":{"zzzzzzzzzzzz":1}})") ==
        "rate_limits.zzzzzzzzzzzz: no such field, want one of requests_per_minute, requests_per_day, "
        "tokens_per_minute, tokens_per_day, concurrent_requests");
  CHECK(KeyMistake(R"({"a\nb":1})").find('\n') == std::string::npos);
}

TEST_CASE("a wrong type is named with what is wanted") {
  CHECK(KeyMistake(R"({"name":true})") == "name: want a string");
  CHECK(KeyMistake(R"({"enabled":"maybe"})") == "enabled: \"maybe\" is not allowed, want true or false");
  CHECK(KeyMistake(R"({"allowed_models":"x"})") ==
        "allowed_models: want an array of strings, or null");
  CHECK(KeyMistake(R"({"allowed_models":[{}]})") ==
        "allowed_models: want an array of strings, or null");
  CHECK(KeyMistake(R"({"denied_models":"x"})") == "denied_models: want an array");
  CHECK(KeyMistake(R"({"denied_models":["a",[]]})") == "denied_models[1]: want a string");
  CHECK(KeyMistake(R"({"rate_limits":5})") ==
        "rate_limits: want an object with requests_per_minute, requests_per_day, tokens_per_minute, tokens_per_day, "
        "concurrent_requests, or null");
  CHECK(KeyMistake("[]") == "want a JSON object");
  v1::Provider provider;
  CHECK(MistakeOf(R"({"type":"OPEN AI"})", &provider)
            .starts_with("type: \"OPEN AI\" is not allowed, want one of openai, anthropic, "));
  v1::Alias alias;
  constexpr std::string_view kTarget =
      "an object with model, weight, order, only_in_regions, reasoning_effort, max_tokens, extra_body, timeout_ms, "
      "spill_after_ms, first_token_timeout_ms, idle_timeout_ms, hedge_after_ms, drop_fields";
  CHECK(MistakeOf(R"({"targets":"a/b"})", &alias) == "targets: want an array, each element " + std::string(kTarget));
  CHECK(MistakeOf(R"({"targets":["a/b"]})", &alias) == "targets[0]: want " + std::string(kTarget) + ", or null");
}

TEST_CASE("a value that may be a secret is not repeated") {
  v1::Provider provider;
  CHECK(MistakeOf(R"({"credentials":"sk-1"})", &provider).find("sk-1") == std::string::npos);
  CHECK(MistakeOf(R"({"credentials":["sk-1"]})", &provider).find("sk-1") == std::string::npos);
  CHECK(MistakeOf(R"({"credentials":[{"api_key":["sk-1"]}]})", &provider).find("sk-1") == std::string::npos);
}

TEST_CASE("a text that is no JSON is told with its line, if it has several") {
  CHECK(KeyMistake("{\"name\" 1}") == "not JSON at byte 9");
  CHECK(KeyMistake("{\n\"name\":\"a\",\n}") == "not JSON at byte 15, line 3");
}

TEST_CASE("a number out of range or not whole is refused with the range") {
  CHECK(KeyMistake(R"({"rate_limits":{"tokens_per_day":9223372036854775808}})") ==
        "rate_limits.tokens_per_day: 9223372036854775808 is not allowed, want an integer from -9223372036854775808 to "
        "9223372036854775807");
  CHECK_FALSE(KeyMistake(R"({"rate_limits":{"tokens_per_day":1.5}})").empty());
  CHECK_FALSE(KeyMistake(R"({"rate_limits":{"tokens_per_day":"5x"}})").empty());
  v1::AliasTarget target;
  CHECK(MistakeOf(R"({"weight":-1})", &target) == "weight: -1 is not allowed, want an integer from 0 to 4294967295");
  CHECK(MistakeOf(R"({"weight":4294967296})", &target) ==
        "weight: 4294967296 is not allowed, want an integer from 0 to 4294967295");
  CHECK(MistakeOf(R"({"weight":4294967295})", &target).empty());
}

TEST_CASE("a key given twice is refused at every level") {
  CHECK(KeyMistake(R"({"name":"a","name":"b"})") == "\"name\" is given twice");
  CHECK(KeyMistake(R"({"rate_limits":{"tokens_per_day":1,"tokens_per_day":2}})") ==
        "\"tokens_per_day\" is given twice");
}

TEST_CASE("text that is too long, too deep or not JSON is refused") {
  CHECK(KeyMistake(std::string(2 << 20, ' ')) == "longer than 1048576 bytes");
  CHECK(KeyMistake(std::string(100000, '[')) == "nested deeper than 32 levels");
  std::string wide = "{";
  for (int i = 0; i < 2000; ++i) {
    wide += "\"" + std::to_string(i) + "\":0,";
  }
  CHECK(KeyMistake(wide) == "an object with more than 1024 members");
  CHECK(KeyMistake("{\"name\":").starts_with("not JSON at byte"));
  CHECK(KeyMistake("").starts_with("not JSON"));
  CHECK(KeyMistake("{} {}").starts_with("not JSON"));
  CHECK(KeyMistake("{\"name\":\"\xff\"}").starts_with("not JSON"));
}

TEST_CASE("times are read in every offset and refused when they do not exist") {
  CHECK(ParseTime("1970-01-01T00:00:00Z")->seconds == 0);
  CHECK(ParseTime("2024-02-29T23:59:59.5z")->nanos == 500000000);
  CHECK(ParseTime("2026-07-28T10:00:00-07:30")->seconds == 1785232800 + 27000);
  for (const char* bad :
       {"", "2026-07-28", "2023-02-29T00:00:00Z", "2026-13-01T00:00:00Z", "2026-07-28T24:00:00Z",
        "2026-07-28T10:00:00", "2026-07-28T10:00:00.Z", "2026-07-28T10:00:00Z ",
        "2026-07-28T10:00:00+0200", "0000-01-01T00:00:00Z", "2026-07-28T10:00:60Z"}) {
    INFO(bad);
    CHECK_FALSE(ParseTime(bad).ok());
  }
  for (const int64_t at : {-62135596800LL, -1LL, 0LL, 951827696LL, 253402300799LL}) {
    CHECK(ParseTime(FormatTime(at, 0))->seconds == at);
  }
  CHECK(FormatTime(0, 1000) == "1970-01-01T00:00:00.000001Z");
}

TEST_CASE("a message with bytes that are no UTF-8 is made one that its receiver takes") {
  v1::ListUsageResponse log;
  log.add_entries()->set_model("caf\xe9 模\xe6\xa8");
  log.add_entries()->set_error("\xed\xa0\x80");
  MakeTextValid(log);
  REQUIRE(log.ParseFromString(log.SerializeAsString()));
  CHECK(log.entries(0).model() == "caf? 模??");
  CHECK(log.entries(1).error() == "???");
  v1::Provider provider;
  provider.add_only_in_regions("s\xfc-d");
  MakeTextValid(provider);
  CHECK(provider.only_in_regions(0) == "s?-d");
}

}  // namespace
TEST_CASE("numbers mean what people write, and what can mean two is asked back") {
  const auto number = [](std::string_view text) {
    const absl::StatusOr<double> read = ReadNumber(text);
    return read.ok() ? *read : -1;
  };
  CHECK(number("0,15") == 0.15);
  CHECK(number(" 12.5 ") == 12.5);
  CHECK(number("1,234.5") == 1234.5);
  CHECK(number("1.234,5") == 1234.5);
  CHECK(number("1.234.567") == 1234567);
  CHECK(number("1_000") == 1000);
  CHECK(number("1 000 000") == 1e6);
  CHECK(number("0.125") == 0.125);
  CHECK(number("-3") == -3);
  for (const std::string_view text : {"", "x", "1.2.3", "12,34,56", "1e5x", ".", "1.", "--1", "1.000,000,0"}) {
    CHECK(!ReadNumber(text).ok());
  }
  CHECK(ReadNumber("1.000").status().message() == "\"1.000\" can mean 1 or 1000; write 1 or 1000");
  CHECK(ReadNumber("3.375").status().message() == "\"3.375\" can mean 3.375 or 3375; write 3.3750 or 3375");
  CHECK(ReadWhole("10,500").status().message() == "\"10,500\" can mean 10.5 or 10500; write 10.5 or 10500");
  CHECK(*ReadWhole("3.0") == 3);
  CHECK(ReadWhole("3.5").status().message() == "\"3.5\" is not allowed, want a whole number");
  CHECK(ReadNumber("$5").status().message() == "\"$5\" is not allowed, want a number such as 12.5");
  CHECK(!ReadWhole("99999999999999999999").ok());
}

TEST_CASE("a field takes words and numbers as they were typed") {
  v1::AuthKey key;
  CHECK(MistakeOf(R"({"name":42,"enabled":"Yes","rate_limits":{"tokens_per_day":"5_000"}})", &key).empty());
  CHECK(key.name() == "42");
  CHECK(key.enabled());
  CHECK(key.rate_limits().tokens_per_day() == 5000);
  v1::Provider provider;
  CHECK(MistakeOf(R"({"type":"OpenAI"})", &provider).empty());
  CHECK(provider.type() == v1::PROVIDER_TYPE_OPENAI);
  v1::AliasTarget target;
  CHECK(MistakeOf(R"({"weight":"1.000"})", &target) == "weight: \"1.000\" can mean 1 or 1000; write 1 or 1000");
}

TEST_CASE("a written 0 is honoured or rejected, but from version 0.6.0 it means that a number is not set") {
  v1::SessionCapSpec cap;
  REQUIRE(FromWrittenText(R"({"limit_usd":0})", &cap).ok());
  CHECK((cap.has_limit_usd() && !cap.has_max_requests()));
  REQUIRE(FromWrittenText(R"({"limit_usd":0})", &cap, /*explicit_zero=*/false).ok());
  CHECK_FALSE(cap.has_limit_usd());

  v1::Provider provider;
  REQUIRE(FromWrittenText(R"({"credentials":[{"weight":0}],"resilience":{"max_retries":0}})", &provider).ok());
  CHECK(provider.credentials(0).has_weight());
  CHECK(provider.resilience().max_retries() == -1);

  const std::string timeout = R"({"timeouts":{"connect_ms":0}})";
  CHECK(FromWrittenText(timeout, &provider).status().message() ==
        "timeouts.connect_ms: 0 is not allowed; write a number above 0, or null (in a flag: default) for the default: "
        "5000");
  CHECK(FromWrittenText(timeout, &provider, /*explicit_zero=*/false).ok());
}

}  // namespace aurora::protojson
