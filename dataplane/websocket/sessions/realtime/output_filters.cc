#include "dataplane/websocket/sessions/realtime/output_filters.h"

#include <algorithm>

namespace aurora::websocket {
namespace {

constexpr std::string_view kTranscriptionEvents = "conversation.item.input_audio_transcription.";
// No id has a quotation mark without an escape, so this tells a transcription from any response.
constexpr std::string_view kTranscriptionPrefix = "\"";
constexpr std::string_view kDataPrefix = "data: ";
constexpr std::string_view kEventEnd = "\n\n";

bool IsResponseId(std::string_view id) {
  return !id.empty() && !id.starts_with(kTranscriptionPrefix);
}

bool EndsStream(std::string_view type) {
  return type == "response.done" ||
         (type.starts_with(kTranscriptionEvents) && (type.ends_with(".completed") || type.ends_with(".failed")));
}

std::string_view ItemIdOf(dialect::Json event) {
  return event["item"] ? event["item"]["id"].text() : event["item_id"].text();
}

// A transcript in such an item is a model's text.
bool IsClientItem(dialect::Json item) {
  for (const dialect::Json part : item["content"]) {
    if (!part["transcript"].text().empty()) {
      return false;
    }
  }
  const std::string_view role = item["role"].text();
  return role == "user" || role == "system" || item["type"].text() == "function_call_output";
}

// The provider's errors, and its copies of what the client has sent.
bool HasNoModelText(dialect::Json event, std::string_view type) {
  return type == "error" || type == "session.created" || type == "session.updated" ||
         type.starts_with("transcription_session.") ||
         (type.starts_with("conversation.item.") && IsClientItem(event["item"]));
}

// JSON has line breaks only between values.
std::string_view AsServerSentEvent(std::string_view json, memory::Arena& arena) {
  const size_t size = kDataPrefix.size() + json.size() + kEventEnd.size();
  char* const event = arena.Allocate(size);
  char* const data = std::ranges::copy(kDataPrefix, event).out;
  const auto breaks = [](char c) { return c == '\n' || c == '\r'; };
  std::ranges::copy(kEventEnd, std::ranges::replace_copy_if(json, data, breaks, ' ').out);
  return {event, size};
}

void AppendData(exchange::Approved stream, std::vector<exchange::Approved>& events) {
  const std::string_view bytes = stream.bytes();
  for (size_t at = 0; at < bytes.size();) {
    const size_t end = std::min(bytes.find(kEventEnd, at), bytes.size());
    if (bytes.substr(at).starts_with(kDataPrefix)) {
      events.push_back(stream.Part(at + kDataPrefix.size(), end - at - kDataPrefix.size()));
    }
    at = end + kEventEnd.size();
  }
}

admission::Rejection ProviderError(std::string_view message) {
  return {{502, "provider_error", message, ""}, model::Outcome::kServerError};
}

}  // namespace

std::string StreamIdOf(dialect::Json event) {
  if (event["type"].text().starts_with(kTranscriptionEvents)) {
    return std::string(kTranscriptionPrefix).append(event["item_id"].text());
  }
  return std::string(event["response"] ? event["response"]["id"].text() : event["response_id"].text());
}

OutputFilters::Stream* OutputFilters::Find(dialect::Json event, std::string_view id) const {
  const std::string_view item = ItemIdOf(event);
  Stream* latest = nullptr;
  for (const std::unique_ptr<Stream>& stream : streams_) {
    if (id.empty() ? std::ranges::find(stream->items, item) != stream->items.end() : stream->id == id) {
      return stream.get();
    }
    latest = IsResponseId(stream->id) ? stream.get() : latest;
  }
  return id.empty() && event["type"].text().starts_with("response.") && event["delta"] ? latest : nullptr;
}

admission::Rejected OutputFilters::Open(std::string id) {
  if (streams_.size() == kStreamsMax) {
    return ProviderError("The provider has left too many responses and transcriptions unfinished.");
  }
  auto stream = std::make_unique<Stream>();
  stream->id = std::move(id);
  if (admission::Rejected rejected = choose_(stream->workflow)) {
    return rejected;
  }
  stream->filters.Begin(context_, stream->workflow.filters, stream->workflow.snapshot, 200, nullptr);
  current_ = streams_.emplace_back(std::move(stream)).get();
  return std::nullopt;
}

OutputFilters::Result OutputFilters::Take(dialect::Json event) {
  Prune();
  const std::string_view type = event["type"].text();
  if (type.empty() || event["type"].escaped()) {
    return {.fatal = ProviderError("The provider sent an event that guardrails cannot read.")};
  }
  if (type == "error" && event["error"]["event_id"].text() == kCancelEventId) {
    return {};  // the response had ended already
  }
  if (HasNoModelText(event, type)) {
    return {.events = {exchange::ResponseFilters().Bypass(steps::ResponseFilter::kEvents, event.raw())}};
  }
  const std::string id = StreamIdOf(event);
  const bool last = EndsStream(type);
  current_ = Find(event, id);
  if (current_ != nullptr) {
    return Show(event, last);
  }
  const bool delta = type.ends_with(".delta");
  if (delta && id.empty()) {  // a match could lie in two of them
    return {.fatal = ProviderError("The provider sent a part of a text that belongs to no response.")};
  }
  const size_t hash = std::hash<std::string>()(id);
  if (type == "response.created") {  // some servers give all responses the same id
    std::erase(ended_, hash);
  } else if (delta && std::ranges::count(ended_, hash) > 0) {
    return {};  // the text before it has gone out, so a match could lie in both
  }
  const bool streams = !id.empty() && (delta || last || type == "response.created");
  if (admission::Rejected rejected = Open(streams ? id : "")) {
    return {.fatal = rejected};
  }
  if (streams) {
    return Show(event, last);
  }
  current_->ended = true;
  return Continue(current_->filters.OnBody(event.raw(), nullptr));
}

OutputFilters::Result OutputFilters::Show(dialect::Json event, bool last) {
  Stream& stream = *current_;
  stream.ended = last;
  if (last) {
    ended_.insert(ended_.begin(), std::hash<std::string>()(stream.id));
    ended_.resize(std::min(ended_.size(), kStreamsMax));
  }
  const std::string_view item = ItemIdOf(event);
  const bool response = IsResponseId(stream.id);
  if (response && !item.empty() && std::ranges::find(stream.items, item) == stream.items.end()) {
    stream.bytes += sizeof(std::string) + stream.items.emplace_back(item).size();
  }
  if (stream.blocked) {
    return {.response_id = response ? std::string_view(stream.id) : "", .ended = last};
  }
  if (!stream.filters.sees(steps::ResponseFilter::kEvents)) {
    stream.ended = true;  // so its next event is checked if a guardrail applies by then
    return {.events = {stream.filters.Bypass(steps::ResponseFilter::kEvents, event.raw())}};
  }
  stream.bytes += event["delta"].text().size();
  memory::Arena& arena = *context_.arena;
  return Continue(stream.filters.OnEvent(steps::ParseEvent(AsServerSentEvent(event.raw(), arena), arena)));
}

OutputFilters::Result OutputFilters::OnReply(int status, std::string_view reply) {
  return Continue(current_->filters.OnReply(status, reply));
}

OutputFilters::Result OutputFilters::Continue(exchange::Filtered filtered) {
  Stream& stream = *current_;
  Result result;
  if (!stream.id.empty()) {
    AppendData(filtered.output, result.events);
    if (filtered.kind == exchange::Filtered::kPassed && stream.ended && !stream.filters.ends()) {
      filtered = stream.filters.OnStreamEnd();
      AppendData(filtered.output, result.events);
    }
  } else if (filtered.kind == exchange::Filtered::kPassed) {
    result.events.push_back(filtered.output);
  }
  if (filtered.kind == exchange::Filtered::kBlocked) {
    stream.blocked = true;
    result.blocked = stream.filters.rejection();
    stream.error = result.blocked->error.message;
    result.response_id = IsResponseId(stream.id) ? std::string_view(stream.id) : "";
    result.ended = stream.ended;
  }
  return result;
}

bool OutputFilters::Settle(std::string_view stream_id, model::UsageRecord& record) const {
  const auto found = std::ranges::find_if(streams_, [stream_id](const auto& one) { return one->id == stream_id; });
  if (found == streams_.end()) {
    return false;
  }
  const Stream& stream = **found;
  stream.filters.Settle(record);
  if (stream.blocked) {
    record.status = static_cast<uint16_t>(stream.filters.rejection().error.status);
    record.NoteError(stream.error);
  }
  return stream.blocked;
}

void OutputFilters::Prune() {
  current_ = nullptr;
  std::erase_if(streams_, [](const auto& stream) { return stream->ended; });
}

size_t OutputFilters::held_bytes() const {
  size_t bytes = 0;
  for (const std::unique_ptr<Stream>& stream : streams_) {
    bytes += stream->id.size() + stream->bytes + stream->filters.held_bytes();
  }
  return bytes;
}

}  // namespace aurora::websocket
