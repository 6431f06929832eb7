#include "dataplane/translate/ir/answer.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/usage_report.h"
#include "dataplane/translate/ir/chat_call.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/other_content.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {

namespace {

uint32_t HashOf(std::string_view id) {
  uint32_t hash = 0x811c9dc5;
  for (const char c : id) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x01000193;
  }
  return hash;
}

// Some servers number the calls of every turn from zero, and clients find a call by its id.
bool IsRepeatedId(std::string_view id, OpenBlocks& open) {
  std::vector<size_t>& used = open.call_ids;
  const size_t hash = std::hash<std::string_view>()(id);
  if (open.next > kToolsMax || std::ranges::find(used, hash) != used.end()) {  // the first test bounds the search
    return true;
  }
  used.push_back(hash);
  return false;
}

}  // namespace

void ReadUsage(Json report, Usage& usage) {
  llm::UsageReport numbers;
  if (!report.is_object() || llm::ReadUsageReport(report.raw(), numbers) == 0 || !numbers.any) {
    return;
  }
  model::TokenCounts tokens;
  tokens.input = usage.input;
  tokens.output = usage.output;
  tokens.cached_input = usage.cache_read;
  tokens.cache_creation_input = usage.cache_write;
  tokens.reasoning = usage.reasoning;
  llm::TakeUsageReport(numbers, usage.apart, tokens);
  usage.known = true;
  usage.input = tokens.input;
  usage.output = tokens.output;
  usage.cache_read = tokens.cached_input;
  usage.cache_write = tokens.cache_creation_input;
  usage.reasoning = tokens.reasoning;
}

size_t WholeCharacters(std::string_view content) {
  const size_t size = content.size();
  if (size == 0) {
    return 0;
  }
  if (static_cast<unsigned char>(content[size - 1]) < 0x80) {
    // An escaped pair of surrogates may be cut in its middle: "\ud83d".
    const bool half = size >= 6 && content[size - 6] == '\\' && content[size - 5] == 'u' &&
                      (content[size - 4] | 0x20) == 'd' &&
                      std::string_view("89abAB").find(content[size - 3]) != std::string_view::npos;
    size_t slashes = 0;
    while (half && slashes < size - 5 && content[size - 6 - slashes] == '\\') {
      ++slashes;
    }
    return slashes % 2 == 1 ? size - 6 : size;
  }
  for (size_t back = 1; back <= std::min<size_t>(size, 3); ++back) {
    const auto byte = static_cast<unsigned char>(content[size - back]);
    if (byte >= 0xc0) {
      const size_t needed = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
      return needed > back ? size - back : size;
    }
  }
  return size;
}

OpenBlocks::Entry* AnswerSink::Find(uint32_t key) {
  for (OpenBlocks::Entry& entry : open_.list) {
    if (entry.key == key) {
      return &entry;
    }
  }
  return nullptr;
}

bool AnswerSink::Has(uint32_t key) const {
  return const_cast<AnswerSink*>(this)->Find(key) != nullptr;
}

bool AnswerSink::Empty(uint32_t key) const {
  const OpenBlocks::Entry* entry = const_cast<AnswerSink*>(this)->Find(key);
  return entry == nullptr || (entry->empty && entry->input.empty());
}

bool AnswerSink::IsRunning(BlockKind kind) {
  const OpenBlocks::Entry* const running = Find(kRunning);
  return running != nullptr && running->kind == kind;
}

void AnswerSink::Run(BlockKind kind, std::string_view text) {
  if (text.empty()) {
    return;
  }
  if (!IsRunning(kind)) {
    Open(kRunning, kind);
  }
  Delta(kRunning, text);
}

void AnswerSink::Sign(std::string_view signature) {
  if (signature.empty()) {
    return;
  }
  if (!IsRunning(BlockKind::kThinking)) {
    Open(kRunning, BlockKind::kThinking);
  }
  Close(kRunning, signature);
}

void AnswerSink::Image(std::string_view media_type, std::string_view data) {
  if (data.empty()) {
    return;
  }
  if (answer_.images == ImageOutput::kNative && media_type.starts_with("image/")) {
    Open(kRunning, BlockKind::kImage, {}, media_type);
    if (const OpenBlocks::Entry* entry = Find(kRunning); entry != nullptr) {
      Emit(*entry, data);
      events_.back().name = media_type;
    }
  } else {
    Open(kRunning, BlockKind::kText);
    Delta(kRunning,
          Join(media_type.starts_with("image/") ? "![image](data:" : "[file](data:", media_type, arena_, ";base64,"));
    Delta(kRunning, data);
    Delta(kRunning, ")");
  }
  Close(kRunning);
}

void AnswerSink::SkipUnknown(std::string_view kind) {
  constexpr size_t kKindBytesMax = 64;
  if (answer_.unknown_kind.empty()) {
    answer_.unknown_kind = kind.substr(0, kKindBytesMax);
  }
}

// Some servers give every call the index 0, some repeat the id in every piece or change it, and some send the name
// after the id.
void AnswerSink::AddToCall(uint32_t key, CallPiece piece) {
  auto unnamed = std::ranges::find(open_.unnamed, key, &OpenBlocks::Unnamed::key);
  const OpenBlocks::Entry* const entry = Find(key);
  if (entry != nullptr && unnamed == open_.unnamed.end()) {
    const bool other_id = !piece.id.empty() && entry->id_hash != HashOf(piece.id);
    if (!other_id || !OtherIdBeginsCall(!entry->own_id, !piece.name.empty(), !piece.arguments.empty())) {
      Delta(key, piece.arguments);
      return;
    }
  }
  if (!piece.name.empty()) {
    if (unnamed != open_.unnamed.end()) {
      piece.id = unnamed->id.empty() ? piece.id : arena_.Copy(unnamed->id);
      piece.arguments = Join(unnamed->arguments, piece.arguments, arena_);
      open_.unnamed.erase(unnamed);
    }
    Open(key, BlockKind::kToolCall, piece.id, piece.name, piece.form);
    Delta(key, piece.arguments);
    return;
  }
  if (piece.id.empty() && piece.arguments.empty()) {
    return;
  }
  if (unnamed == open_.unnamed.end()) {
    unnamed = open_.unnamed.insert(unnamed, {.key = key, .id = {}, .arguments = {}});
  }
  if (open_.unnamed.size() > OpenBlocks::kMax || unnamed->arguments.size() + piece.arguments.size() > kInputMax) {
    open_.unnamed.clear();
    Fail(502, "", "The provider returned a tool call without a name.");
    return;
  }
  if (unnamed->id.empty()) {
    unnamed->id = piece.id;
  }
  unnamed->arguments += piece.arguments;
}

void AnswerSink::Call(std::string_view id, std::string_view name, std::string_view arguments_json) {
  constexpr uint32_t kKey = kRunning - 1;
  Open(kKey, BlockKind::kToolCall, id, name);
  Delta(kKey, Escape(arguments_json, arena_));
  Close(kKey);
}

void AnswerSink::Open(uint32_t key, BlockKind kind, std::string_view id, std::string_view name, Form form) {
  Close(kRunning);
  Close(key);
  if (open_.list.size() >= OpenBlocks::kMax || open_.next >= kBlocksMax) {
    Fail(502, "", "The provider's response has too many blocks.");
    return;
  }
  const bool own_id = kind == BlockKind::kToolCall && id.empty();
  const uint32_t id_hash = HashOf(id);
  if (own_id || (kind == BlockKind::kToolCall && IsRepeatedId(id, open_))) {
    id = Join(Join("call_", answer_id_, arena_, "_"), arena_.Copy(std::to_string(open_.next)), arena_);
  }
  Event event;
  event.kind = Event::Kind::kOpen;
  event.block = kind;
  event.hidden = form == Form::kHidden;
  event.free_text = form == Form::kFreeText;
  event.id = id;
  event.name = name;
  if (kind == BlockKind::kToolCall) {
    const auto tool = std::find_if(tools_.begin(), tools_.end(), [name](const ToolName& t) { return t.sent == name; });
    if (tool != tools_.end() && tool->is_format) {
      event = Event();
    } else {
      open_.called = true;
      if (tool != tools_.end()) {
        event.name = tool->name;
        event.space = tool->space;
        event.built_in = tool->built_in;
        event.free_text = event.free_text || tool->free_text;
      }
    }
  }
  event.index = open_.next++;
  if (event.block == BlockKind::kText) {
    answer_.block_begin = answer_.text.size();
  }
  OpenBlocks::Entry entry;
  entry.key = key;
  entry.index = event.index;
  entry.kind = event.block;
  entry.free_text = event.free_text;
  entry.hidden = event.hidden;
  entry.wrapped = event.free_text && form != Form::kFreeText;
  entry.id_hash = id_hash;
  entry.own_id = own_id;
  open_.list.push_back(std::move(entry));
  events_.push_back(event);
}

void AnswerSink::Emit(const OpenBlocks::Entry& entry, std::string_view text) {
  Event event;
  event.kind = Event::Kind::kDelta;
  event.block = entry.kind;
  event.free_text = entry.free_text;
  event.index = entry.index;
  event.text = text;
  events_.push_back(event);
  answer_.has_content = answer_.has_content || entry.kind != BlockKind::kThinking;
  if (entry.kind == BlockKind::kText && answer_.text.size() + text.size() <= Answer::kTextMax) {
    AppendUnescaped(answer_.text, text);
  }
}

void AnswerSink::Delta(uint32_t key, std::string_view text) {
  OpenBlocks::Entry* entry = Find(key);
  if (entry == nullptr || text.empty()) {
    return;
  }
  if (entry->empty && entry->kind == BlockKind::kToolCall && !entry->free_text && text == "null") {
    return;  // Cohere's way to say that there are no arguments
  }
  if (entry->wrapped) {
    if (open_.input_bytes + text.size() > kInputMax) {
      Fail(502, "", "The input of a tool call is too long.");
      return;
    }
    entry->input += text;
    open_.input_bytes += text.size();
    return;
  }
  if (entry->held > 0) {
    text = Join({entry->half.data(), entry->held}, text, arena_);
    entry->held = 0;
  }
  const size_t whole = WholeCharacters(text);
  const std::string_view half = text.substr(whole);
  std::copy(half.begin(), half.end(), entry->half.begin());
  entry->held = static_cast<uint8_t>(half.size());
  if (whole > 0) {
    entry->empty = false;
    Emit(*entry, text.substr(0, whole));
  }
}

// The provider was given a function with one field `input` instead of the free text tool.
void AnswerSink::Unwrap(OpenBlocks::Entry& entry) {
  const std::string_view json = arena_.Copy(Unescape(entry.input, arena_));
  JsonTree tree;
  const bool read = tree.Parse(json) && tree.root().is_object();
  const std::string_view text = read ? tree.root()["input"].text() : arena_.Copy(entry.input);
  open_.input_bytes -= entry.input.size();
  if (!text.empty()) {
    Emit(entry, text);
  }
}

void AnswerSink::Signature(std::string_view piece) {
  if (open_.signature.size() + piece.size() > kInputMax) {
    Fail(502, "", "The reasoning signature is too long.");
  } else {
    open_.signature += piece;
  }
}

void AnswerSink::Close(uint32_t key, std::string_view signature) {
  OpenBlocks::Entry* entry = Find(key);
  if (entry == nullptr) {
    return;
  }
  if (entry->wrapped) {
    Unwrap(*entry);
  } else if (entry->empty && entry->kind == BlockKind::kToolCall && !entry->free_text) {
    Emit(*entry, "{}");
  }
  Event event;
  event.kind = Event::Kind::kClose;
  event.block = entry->kind;
  event.free_text = entry->free_text;
  event.index = entry->index;
  event.signature = signature;
  event.hidden = entry->hidden;
  if (entry->kind == BlockKind::kThinking && signature.empty() && !open_.signature.empty()) {
    event.signature = arena_.Copy(open_.signature);
    open_.signature.clear();
  }
  if (answer_.drops_signatures && key != kRunning && !entry->empty) {  // callers of Sign know what theirs cover
    event.signature = {};
  }
  if (entry->kind == BlockKind::kText && !answer_.citations.empty()) {
    PlaceCitations(answer_, entry->index);
    event.citations = &answer_.citations;
  }
  events_.push_back(event);
  open_.list.erase(open_.list.begin() + (entry - open_.list.data()));
}

void AnswerSink::CloseAll() {
  while (!open_.list.empty()) {
    Close(open_.list.front().key);
  }
}

void AnswerSink::StopFor(Stop stop) {
  if (stop == Stop::kEnd || stop == Stop::kToolCalls) {
    // Some providers report a normal end although the answer calls a tool, and agents would then do nothing.
    stop = open_.called ? Stop::kToolCalls : Stop::kEnd;
  }
  answer_.stop = stop;
}

void AnswerSink::End() {
  if (!open_.unnamed.empty() && answer_.stop != Stop::kLimit) {
    Fail(502, "", "The provider returned a tool call without a name.");
  }
  CloseAll();
  // Some clients need a block for the citations that came after their text.
  if (answer_.placed < answer_.citations.size()) {
    Open(kRunning, BlockKind::kText);
    Close(kRunning);
  }
  if (answer_.stop == Stop::kNone) {
    StopFor(Stop::kEnd);
  }
  // Any other stop reason already tells the client why it has got nothing.
  if (answer_.stop == Stop::kEnd && !answer_.has_content && !answer_.unknown_kind.empty()) {
    Fail(502, "provider_error", UnknownContentMessage(answer_.unknown_kind));
  }
  CompleteSearchCalls(answer_);
  answer_.ended = true;
}

void AnswerSink::Fail(int status, std::string_view code, std::string_view message_content) {
  if (answer_.failure.status != 0) {
    return;
  }
  answer_.failure.status = status;
  answer_.failure.code = code;
  answer_.failure.message.clear();
  AppendUnescaped(answer_.failure.message, message_content.substr(0, 8192));
}

void AppendArguments(std::string& out, std::string_view content) {
  const size_t before = out.size();
  AppendUnescaped(out, content);
  JsonTree tree;
  if (tree.Parse(std::string_view(out).substr(before)) && tree.root().is_object()) {
    for (const char line_end : {'\n', '\r'}) {  // it would end the data of a server-sent event
      for (size_t at = out.find(line_end, before); at != std::string::npos; at = out.find(line_end, at)) {
        out[at] = ' ';
      }
    }
    return;
  }
  out.resize(before);
  if (Blank(content) || content == "null") {
    out += "{}";
  } else {
    out += R"({"raw":")";
    out += content;
    out += "\"}";
  }
}

}  // namespace aurora::dialect
