#include "tests/dataplane/proxy/exchange/golden_player.h"


#include <array>
#include <functional>
#include <map>

#include "dataplane/proxy/exchange/gate.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr size_t kGoldenColumns = 112;
constexpr size_t kGoldenRun = 40;  // as many equal bytes are written as <x*40>

constexpr std::array kEndpointNames = {
    "chat_completions", "messages", "count_tokens", "responses",   "completions", "embeddings",
    "moderations",      "rerank",   "images",       "audio",       "files",       "batches",
    "models",           "model",    "passthrough",  "admin",       "health",      "other",
    "generate_content", "converse", "cohere_chat",  "input_tokens"};
constexpr std::array kOutcomeNames = {"success", "client_error",  "rate_limited", "server_error",
                                      "timeout", "connect_error", "cancelled",    "rejected"};
constexpr std::array kFailureNames = {"resolve", "connect", "tls", "proxy", "reset", "timeout", "bad_response",
                                      "shutdown"};
constexpr std::array kDialectNames = {"openai", "openai", "anthropic", "gemini", "converse", "cohere", "vertex"};

template <class Names>
size_t IndexOfName(const Names& names, std::string_view name) {
  const auto at = std::find(names.begin(), names.end(), name);
  INFO(name);
  REQUIRE(at != names.end());
  return static_cast<size_t>(at - names.begin());
}

std::vector<std::string> SplitAt(std::string_view text, char separator) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const size_t end = std::min(text.find(separator), text.size());
    if (end > 0) {
      out.emplace_back(text.substr(0, end));
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

// The first word, taken off `text`.
std::string TakeWord(std::string_view& text) {
  const size_t end = std::min(text.find(' '), text.size());
  std::string word(text.substr(0, end));
  text.remove_prefix(std::min(end + 1, text.size()));
  return word;
}

Duration DurationOf(const std::string& text) {
  size_t digits = 0;
  const int64_t n = std::stoll(text, &digits);
  const std::string unit = text.substr(digits);
  REQUIRE((unit == "s" || unit == "ms" || unit == "us"));
  return unit == "s" ? Duration::Seconds(n) : unit == "ms" ? Duration::Millis(n) : Duration::Micros(n);
}

std::string TextOf(Duration d) {
  const int64_t us = d.micros();
  return us % 1'000'000 == 0 ? std::to_string(us / 1'000'000) + "s"
         : us % 1000 == 0    ? std::to_string(us / 1000) + "ms"
                             : std::to_string(us) + "us";
}

std::string BytesOf(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '<' && i + 3 < text.size() && text[i + 2] == '*') {
      const size_t end = text.find('>', i);
      REQUIRE(end != std::string_view::npos);
      out.append(std::stoul(std::string(text.substr(i + 3, end - i - 3))), text[i + 1]);
      i = end;
    } else if (text[i] != '\\') {
      out += text[i];
    } else {
      REQUIRE(++i < text.size());
      switch (text[i]) {
        case 'r': out += '\r'; break;
        case 'n': out += '\n'; break;
        case 't': out += '\t'; break;
        case '\\': out += '\\'; break;
        case 'x':
          out += static_cast<char>(std::stoul(std::string(text.substr(i + 1, 2)), nullptr, 16));
          i += 2;
          break;
        default: FAIL("\\" << text[i]);
      }
    }
  }
  return out;
}

std::string EscapeByte(char c) {
  switch (c) {
    case '\r': return "\\r";
    case '\n': return "\\n";
    case '\t': return "\\t";
    case '\\': return "\\\\";
    default: break;
  }
  if (c >= 0x20 && c < 0x7f) {
    return {c};
  }
  char code[5];
  std::snprintf(code, sizeof code, "\\x%02X", static_cast<unsigned>(static_cast<unsigned char>(c)));
  return code;
}

// The next byte, or the run of equal bytes, as it is written down; taken off the front of `bytes`.
std::string TakeShown(std::string_view& bytes) {
  const char c = bytes.front();
  const size_t run = std::min(bytes.find_first_not_of(c), bytes.size());
  const bool short_run = run < kGoldenRun;
  bytes.remove_prefix(short_run ? 1 : run);
  return short_run ? EscapeByte(c) : "<" + EscapeByte(c) + "*" + std::to_string(run) + ">";
}

struct GoldenGate final : Gate {
  GateLook Look() const override { return look; }
  GateLook look{true, 12, 1000};
};

class GoldenPlayer {
 public:
  GoldenPlayer();
  void Play(const std::string& line);
  std::string Finish() {
    if (h_.exchange != nullptr && !h_.exchange->finished()) {
      trace_ += "(not finished)\n";
    }
    return std::move(trace_);
  }

 private:
  using Command = std::function<void(std::string_view)>;

  void AddPolicy();
  void AddConditions();
  void AddClient();
  void AddUpstream();
  void AddNode();

  void ChangeProvider(std::string_view args);
  void ChangeProviderField(model::Provider& p, const std::string& name, const std::string& value);
  void ChangeKey(const std::string& name, const std::string& value);
  void ChangeOption(const std::string& name, const std::string& value);
  std::shared_ptr<model::Snapshot> MakePolicy() const;
  model::Provider& ProviderNamed(std::string_view name) {
    return h_.catalog->providers[h_.catalog->provider_by_name.at(name)];
  }

  // What the step puts out is left for the next one to add to, when that was asked for.
  void Drain() {
    if (!std::exchange(hold_, false)) {
      h_.Drain();
    }
  }
  void Ask(const std::string& method, std::string_view path, const std::string* body);
  void Say(const std::string& what) { trace_ += "  " + what + "\n"; }
  void Flag(bool set, const std::string& what) {
    if (set) {
      Say(what);
    }
  }
  void Bytes(std::string_view mark, std::string_view bytes);
  void Saw(const Outbox& out);
  void SayRecord(const model::UsageRecord& r);
  // "name=value" words.
  template <class F>
  void EachField(std::string_view args, F change) {
    for (const std::string& word : SplitAt(args, ' ')) {
      const size_t equals = word.find('=');
      REQUIRE(equals != std::string::npos);
      change(word.substr(0, equals), word.substr(equals + 1));
    }
  }

  Harness h_;
  GoldenGate gate_;
  std::map<std::string, Command, std::less<>> conditions_;  // not part of the trace
  std::map<std::string, Command, std::less<>> steps_;
  std::string trace_;
  std::string headers_;  // of the next message
  size_t piece_ = 0;
  int64_t not_after_ms_ = 0;
  bool key_known_ = true;
  bool hold_ = false;
  Instant next_ = Instant::Never();
  const int64_t started_us_ = h_.context.unix_us;
};

GoldenPlayer::GoldenPlayer() {
  h_.on_drain = [this](const Outbox& out) { Saw(out); };
  AddPolicy();
  AddConditions();
  AddClient();
  AddUpstream();
  AddNode();
}

void GoldenPlayer::Play(const std::string& line) {
  INFO(line);
  std::string_view args = line;
  const std::string name = TakeWord(args);
  const auto condition = conditions_.find(name);
  if (condition != conditions_.end()) {
    condition->second(args);
    return;
  }
  const auto step = steps_.find(name);
  REQUIRE(step != steps_.end());
  if (h_.exchange == nullptr) {
    if (h_.context.snapshot == nullptr) {
      h_.context.snapshot = MakePolicy();
    }
    h_.Start();
  }
  trace_ += line + "\n";
  step->second(args);
}

std::shared_ptr<model::Snapshot> GoldenPlayer::MakePolicy() const {
  std::shared_ptr<model::Snapshot> snapshot = h_.MakeSnapshot();
  const model::SecretHash hash = crypto::Sha256Of("sk_aur_1");
  auto shard = std::make_shared<model::KeyShard>(*snapshot->key_shards[hash[0]]);
  shard->at(hash).not_after_ms = not_after_ms_;
  if (!key_known_) {
    shard->clear();
  }
  snapshot->key_shards[hash[0]] = shard;
  return snapshot;
}

void GoldenPlayer::ChangeProviderField(model::Provider& p, const std::string& name, const std::string& value) {
  if (name == "version") {
    p.api_version = value;
  } else if (name == "credentials") {
    const auto count = static_cast<model::Slot>(std::stoul(value));
    for (model::Slot i = static_cast<model::Slot>(p.credentials.size()); i < count; ++i) {
      model::Credential more;
      more.slot = p.slot * 10 + i;
      more.header_lines = "Authorization: Bearer up-" + p.name + "-" + std::to_string(i) + "\r\n";
      p.credentials.push_back(more);
    }
    p.credentials.resize(count);
  } else if (name == "retries") {
    p.resilience.max_retries = std::stoi(value);
  } else if (name == "breaker") {
    p.resilience.breaker_failures = std::stoi(value);
  } else if (name == "open") {
    p.resilience.breaker_open = DurationOf(value);
  } else if (name == "cooldown") {
    p.resilience.cooldown = DurationOf(value);
  } else if (name == "connect") {
    p.timeouts.connect = DurationOf(value);
  } else if (name == "first_byte") {
    p.timeouts.first_byte = DurationOf(value);
  } else if (name == "idle") {
    p.timeouts.idle = DurationOf(value);
  } else if (name == "total") {
    p.timeouts.total = DurationOf(value);
  } else if (name == "stamp") {
    p.stamp = value == "1";
  } else {
    FAIL(name);
  }
}

void GoldenPlayer::ChangeProvider(std::string_view args) {
  const std::string name = TakeWord(args);
  std::map<std::string, std::string> fields;
  EachField(args, [&](const std::string& field, const std::string& value) { fields[field] = value; });
  const auto take = [&fields](const char* field) {
    const auto at = fields.find(field);
    std::string value = at == fields.end() ? "" : at->second;
    fields.erase(field);
    return value;
  };
  if (!h_.catalog->provider_by_name.contains(name)) {
    const std::string type_name = take("type");
    const auto type = provider::TypeFromName(type_name.empty() ? "openai" : type_name);
    REQUIRE(type.has_value());
    const model::Dialect dialect = provider::InfoOf(*type).dialect;
    const std::string base = take("base");
    const std::string models = take("models");
    h_.AddProvider(name, *type, dialect, base, SplitAt(models, ','), BytesOf(take("upstream")));
  }
  for (const auto& [field, value] : fields) {
    ChangeProviderField(ProviderNamed(name), field, value);
  }
}

void GoldenPlayer::ChangeKey(const std::string& name, const std::string& value) {
  if (name == "enabled") {
    h_.key.enabled = value == "1";
  } else if (name == "ended") {
    h_.key.ended = value == "1";
  } else if (name == "known") {
    key_known_ = value == "1";
  } else if (name == "expires") {
    h_.key.expires_at_ms = std::stoll(value) * 1000;
  } else if (name == "not_after") {
    not_after_ms_ = std::stoll(value) * 1000;
  } else if (name == "providers") {
    h_.key.allowed_providers = SplitAt(value, ',');
  } else if (name == "models") {
    h_.key.allowed_models = SplitAt(value, ',');
  } else if (name == "denied") {
    h_.key.denied_models = SplitAt(value, ',');
  } else {
    FAIL(name);
  }
}

void GoldenPlayer::ChangeOption(const std::string& name, const std::string& value) {
  Options& options = h_.context.options;
  if (name == "body_max") {
    options.body_bytes_max = std::stoull(value);
  } else if (name == "retry_max") {
    options.kept_bytes_max = std::stoull(value);
  } else if (name == "body_timeout") {
    options.body_timeout = DurationOf(value);
  } else if (name == "keepalive") {
    options.keepalive_comment = DurationOf(value);
  } else if (name == "revoke") {
    options.revoke_running_streams = value == "1";
  } else if (name == "unix") {
    h_.context.unix_us = std::stoll(value) * 1'000'000;
  } else {
    FAIL(name);
  }
}

void GoldenPlayer::AddPolicy() {
  conditions_["provider"] = [this](std::string_view args) { ChangeProvider(args); };
  conditions_["lines"] = [this](std::string_view args) {
    const std::string name = TakeWord(args);
    ProviderNamed(name).constant_lines = BytesOf(args);
  };
  conditions_["alias"] = [this](std::string_view args) {
    model::Alias alias;
    alias.name = TakeWord(args);
    for (const std::string& word : SplitAt(args, ' ')) {
      const std::vector<std::string> parts = SplitAt(word, ':');
      const auto number = [&parts](size_t i, uint32_t otherwise) {
        return i < parts.size() ? static_cast<uint32_t>(std::stoul(parts[i])) : otherwise;
      };
      alias.targets.push_back({parts[0], number(1, 1), number(2, static_cast<uint32_t>(alias.targets.size()))});
    }
    h_.catalog->aliases[alias.name] = alias;
  };
  conditions_["override"] = [this](std::string_view args) {
    model::Override rule;
    rule.selector = TakeWord(args);
    rule.enabled = TakeWord(args) == "on";
    if (!args.empty()) {
      rule.user_paths = SplitAt(args, ',');
    }
    h_.catalog->overrides[rule.selector] = rule;
  };
  conditions_["price"] = [this](std::string_view args) {
    const std::string selector = TakeWord(args);
    model::Price price;
    model::Rates& rates = price.rates;
    rates.input = rates.audio_input = std::stoll(TakeWord(args)) * 1000;  // written in nano-USD
    rates.output = rates.reasoning = rates.audio_output = std::stoll(TakeWord(args)) * 1000;
    rates.cached_input = rates.input / 10;
    rates.cache_write = rates.cache_write_1h = rates.input * 2;
    h_.catalog->prices[selector] = {price};
  };
  conditions_["model"] = [this](std::string_view args) {
    const std::string name = TakeWord(args);
    for (model::Model& model : h_.catalog->models) {
      model.enabled = model.id == name ? args == "on" : model.enabled;
    }
  };
  conditions_["key"] = [this](std::string_view args) {
    EachField(args, [this](const std::string& name, const std::string& value) { ChangeKey(name, value); });
  };
  conditions_["no-policy"] = [this](std::string_view) { h_.context.snapshot = std::make_shared<model::Snapshot>(); };
}

void GoldenPlayer::AddConditions() {
  conditions_["option"] = [this](std::string_view args) {
    EachField(args, [this](const std::string& name, const std::string& value) { ChangeOption(name, value); });
  };
  conditions_["admission"] = [this](std::string_view args) {
    h_.context.admission = static_cast<Admission>(IndexOfName(std::array{"open", "unsynced", "stale"}, args));
  };
  conditions_["gate"] = [this](std::string_view args) {
    h_.context.gate = &gate_;
    gate_.look.open = TakeWord(args) == "open";
    gate_.look.term = args.empty() ? gate_.look.term : std::stoull(std::string(args));
  };
  conditions_["rest"] = [this](std::string_view args) {
    const std::string name = TakeWord(args);
    h_.health.CoolCredential(ProviderNamed(name).credentials.front().slot,
                             h_.context.now + DurationOf(std::string(args)));
  };
  conditions_["fail"] = [this](std::string_view args) {
    h_.health.ConnectFailed(ProviderNamed(args), h_.context.now);
  };
  conditions_["spend-retries"] = [this](std::string_view) {
    while (h_.health.TryRetry(h_.context.now)) {
    }
  };
  conditions_["hold"] = [this](std::string_view) { hold_ = true; };
  conditions_["by"] = [this](std::string_view args) { piece_ = std::stoul(std::string(args)); };
  conditions_["with"] = [this](std::string_view args) { headers_ += BytesOf(args) + "\r\n"; };
}

void GoldenPlayer::Ask(const std::string& method, std::string_view path, const std::string* body) {
  std::string text = body == nullptr ? Get(path, headers_) : Post(path, *body, headers_);
  headers_.clear();
  h_.Send(method + text.substr(text.find(' ')), piece_);
}

void GoldenPlayer::AddClient() {
  steps_["get"] = [this](std::string_view args) { Ask("GET", args, nullptr); };
  steps_["post"] = [this](std::string_view args) {
    const std::string path = TakeWord(args);
    const std::string body = BytesOf(args);
    Ask("POST", path, &body);
  };
  steps_["gzip"] = [this](std::string_view args) {
    const std::string path = TakeWord(args);
    const std::string body = aurora::testing::Gzip(BytesOf(args), 0);
    headers_ += "Content-Encoding: gzip\r\n";
    Ask("POST", path, &body);
  };
  steps_["ask"] = [this](std::string_view args) {
    const std::string method = TakeWord(args);
    const std::string path = TakeWord(args);
    const std::string body = BytesOf(args);
    Ask(method, path, body.empty() ? nullptr : &body);
  };
  steps_["raw"] = [this](std::string_view args) { h_.Send(BytesOf(args), piece_); };
  steps_["in-place"] = [this](std::string_view args) {
    std::string bytes = BytesOf(args);
    std::string_view body = bytes;
    const std::span<char> room = h_.exchange->BodyRoom(bytes.size());
    Say(room.empty() ? "no room" : "room");
    if (!room.empty()) {
      std::copy(bytes.begin(), bytes.end(), room.begin());
      body = {room.data(), bytes.size()};
    }
    h_.exchange->RequestBody(body, h_.out);
    Drain();
  };
  steps_["end"] = [this](std::string_view) {
    h_.exchange->RequestEnd(h_.out);
    Drain();
  };
  steps_["error"] = [this](std::string_view args) {
    const int status = std::stoi(TakeWord(args));
    const std::string code = TakeWord(args);
    h_.exchange->RequestError(status, code, args, h_.out);
    Drain();
  };
  steps_["leave"] = [this](std::string_view) { h_.ClientLeaves(); };
  steps_["blocked"] = [this](std::string_view) {
    h_.exchange->ClientBlocked(h_.out);
    Drain();
  };
  steps_["drained"] = [this](std::string_view) {
    h_.exchange->ClientDrained(h_.out);
    Drain();
  };
}

void GoldenPlayer::AddUpstream() {
  steps_["ready"] = [this](std::string_view args) {
    h_.exchange->UpstreamReady(args == "reused", h_.out);
    if (args == "refused") {
      h_.exchange->WriteRefused(h_.out);
    }
    Drain();
  };
  steps_["fails"] = [this](std::string_view args) {
    const auto kind = static_cast<UpstreamFailure>(IndexOfName(kFailureNames, TakeWord(args)));
    h_.exchange->UpstreamFailed(kind, args, h_.out);
    Drain();
  };
  steps_["reply"] = [this](std::string_view args) {
    const int status = std::stoi(TakeWord(args));
    h_.Respond(Reply(status, BytesOf(args), std::exchange(headers_, {})), piece_);
  };
  steps_["answer"] = [this](std::string_view args) { h_.Respond(BytesOf(args), piece_); };
  steps_["stream"] = [this](std::string_view) { h_.Respond(kSseHead, piece_); };
  steps_["data"] = [this](std::string_view args) { h_.Respond(Chunk("data: " + BytesOf(args) + "\n\n"), piece_); };
  steps_["many"] = [this](std::string_view args) {
    std::string chunks;
    for (size_t n = std::stoul(TakeWord(args)); n > 0; --n) {
      chunks += Chunk(BytesOf(args));
    }
    h_.Respond(chunks, piece_);
  };
  steps_["chunk"] = [this](std::string_view args) { h_.Respond(Chunk(BytesOf(args)), piece_); };
  steps_["last"] = [this](std::string_view) { h_.Respond("0\r\n\r\n", piece_); };
  // As the driver reads a closed connection.
  steps_["eof"] = [this](std::string_view) {
    if (h_.response_decoder.Eof() == http::Decoder::Event::kEnd) {
      h_.exchange->ResponseEnd(false, h_.out);
      h_.Drain();
    } else {
      h_.UpstreamFails(UpstreamFailure::kReset, "closed too early");
    }
  };
  steps_["rude-end"] = [this](std::string_view) {
    h_.exchange->ResponseEnd(false, h_.out);
    Drain();
  };
}

void GoldenPlayer::AddNode() {
  conditions_["later"] = [this](std::string_view args) {
    h_.context.now = h_.context.now + DurationOf(std::string(args));
  };
  steps_["wait"] = [this](std::string_view args) { h_.Advance(DurationOf(std::string(args))); };
  steps_["deadline"] = [this](std::string_view) {
    if (h_.exchange->NextDeadline() == Instant::Never()) {
      Say("there is none");
    } else {
      h_.AdvanceToDeadline();
    }
  };
  steps_["policy"] = [this](std::string_view args) {
    h_.context.snapshot = args == "same" ? std::make_shared<const model::Snapshot>(*h_.context.snapshot) : MakePolicy();
    h_.exchange->PolicyChanged(h_.context.snapshot, h_.out);
    Drain();
  };
  steps_["draining"] = [this](std::string_view) { h_.exchange->CloseAfterResponse(); };
  steps_["shutdown"] = [this](std::string_view) {
    h_.exchange->ShutDown(h_.out);
    Drain();
  };
  steps_["again"] = [this](std::string_view) {
    h_.exchange->Reset();
    h_.request_decoder.Reset();
    h_.response_decoder.Reset();
    CHECK(h_.pool.bytes_in_use() == 0);
  };
}

void GoldenPlayer::Bytes(std::string_view mark, std::string_view bytes) {
  std::string line;
  const auto flush = [&] {
    if (!line.empty() && line.back() == ' ') {
      line.replace(line.size() - 1, 1, "\\x20");  // no line of the file ends in a space
    }
    if (!line.empty()) {
      Say(std::string(mark) + std::exchange(line, {}));
    }
  };
  while (!bytes.empty()) {
    const std::string text = TakeShown(bytes);
    if (line.size() + text.size() > kGoldenColumns) {
      flush();
    }
    line += text;
    if (text == "\\n") {
      flush();
    }
  }
  flush();
}

void GoldenPlayer::Saw(const Outbox& out) {
  Flag(out.release_upstream, "release the connection");
  Flag(out.close_upstream, "close the connection");
  if (out.dial != nullptr) {
    Say("dial " + out.dial->name + (out.fresh_connection ? " on a fresh connection" : ""));
  }
  const auto join = [](const Pieces& pieces) {
    std::string all;
    for (size_t i = 0; i < pieces.count(); ++i) {
      all += pieces[i];
    }
    return all;
  };
  Flag(out.expect_no_body, "expect no body");
  Bytes("> ", join(out.upstream));
  Bytes("< ", join(out.client.pieces()));
  Flag(out.pause_client, "pause the client");
  Flag(out.resume_client, "resume the client");
  Flag(out.pause_upstream, "pause the provider");
  Flag(out.resume_upstream, "resume the provider");
  Flag(out.gate_closed, "gate closed");
  if (out.hand_over) {
    Say(std::string("hand over, ") + kDialectNames[static_cast<size_t>(h_.exchange->dialect())] +
        (h_.exchange->inflated() ? ", inflated" : "") +
        (h_.exchange->key_hash() == crypto::Sha256Of("sk_aur_1") ? ", of our key" : ", of another key"));
    Bytes("held ", h_.exchange->held_body());
  }
  Flag(out.close_client, "hang up");
  const Instant next = h_.exchange->NextDeadline();
  if (out.finished) {
    CHECK(h_.exchange->finished());
    CHECK(next == Instant::Never());
    SayRecord(h_.exchange->record());
    next_ = next;
  }
  if (next != next_) {
    Say("next " + (next == Instant::Never() ? "never" : TextOf(next - h_.context.now)));
    next_ = next;
  }
}

void GoldenPlayer::SayRecord(const model::UsageRecord& r) {
  std::string line = "record";
  const auto word = [&](const std::string& text) {
    if (line.size() + text.size() > kGoldenColumns) {
      Say(std::exchange(line, "      "));
    }
    line += " " + text;
  };
  const auto text = [&](const char* name, std::string_view value) {
    std::string shown;
    while (!value.empty()) {
      shown += TakeShown(value);
    }
    if (!shown.empty()) {
      word(name + std::string("=") + shown);
    }
  };
  const auto number = [&](const char* name, auto value) {
    if (value != 0) {
      word(name + std::string("=") + std::to_string(value));
    }
  };
  const auto slot = [&](const char* name, model::Slot value) {
    if (value != model::kNoSlot) {
      word(name + std::string("=") + std::to_string(value));
    }
  };
  word(kEndpointNames[static_cast<size_t>(r.endpoint)]);
  word(kOutcomeNames[static_cast<size_t>(r.outcome)]);
  number("status", r.status);
  number("metered", int{r.metered});
  number("stream", int{r.stream});
  number("attempts", r.attempts);
  text("provider", r.provider.view());
  slot("provider_slot", r.provider_slot);
  text("model", r.model.view());
  slot("model_slot", r.model_slot);
  text("key", r.auth_key_id.view());
  text("path", r.user_path.view());
  number("term", r.term);
  number("latency_us", r.latency_us);
  number("upstream_us", r.upstream_us);
  number("first_token_us", r.time_to_first_token_us);
  number("input", r.tokens.input);
  number("output", r.tokens.output);
  number("cached", r.tokens.cached_input);
  number("cache_written", r.tokens.cache_creation_input);
  number("reasoning", r.tokens.reasoning);
  number("cost_nano_usd", r.cost_nano_usd);
  number("request_bytes", r.request_bytes);
  number("response_bytes", r.response_bytes);
  number("started_us", r.started_unix_us - started_us_);
  text("id", r.request_id.view());
  text("upstream_id", r.upstream_request_id.view());
  Say(line);
}

}  // namespace

std::string PlayGolden(const std::vector<std::string>& script) {
  GoldenPlayer player;
  for (const std::string& line : script) {
    player.Play(line);
  }
  return player.Finish();
}

}  // namespace aurora::exchange
