#include "dataplane/translate/response_store/keep_step.h"

#include <algorithm>
#include <map>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::responses {
namespace {

using dialect::Json;
using dialect::JsonTree;
using dialect::kOwnResponse;
using steps::Verdict;

// What a translated answer says before it is kept.
constexpr std::string_view kNotKept = R"("previous_response_id":null,"store":false)";

// "msg_ID_0" is an item of the answer "resp_aurora_ID".
std::string ResponseOf(std::string_view item) {
  const size_t begin = item.find('_');
  const size_t end = item.rfind('_');
  return begin >= end || end == std::string_view::npos
             ? std::string()
             : std::string(kOwnResponse) + std::string(item.substr(begin + 1, end - begin - 1));
}

bool IsReference(Json item) {
  const std::string_view type = item["type"].text();
  return type == "item_reference" || (type.empty() && !item["role"] && item["id"]);
}

// The stored items that one request refers to. Each response is read once, however many references lead to it.
class StoredItems {
 public:
  StoredItems(Store& store, std::string_view owner, Instant now) : store_(store), owner_(owner), now_(now) {}

  // "" = the store does not have it.
  std::string_view Find(std::string_view id) {
    Load(ResponseOf(id));
    const auto found = items_.find(id);
    return found == items_.end() ? std::string_view() : found->second;
  }
  // Of the responses that were read.
  size_t bytes() const { return bytes_; }

 private:
  void Load(const std::string& response) {
    std::string output;
    if (outputs_.contains(response) || !store_.Output(owner_, response, now_, output)) {
      return;
    }
    bytes_ += output.size();
    JsonTree tree;
    tree.Parse(outputs_.emplace(response, "[" + output + "]").first->second);
    for (const Json item : tree.root()) {
      items_.emplace(item["id"].text(), item.raw());
    }
  }

  Store& store_;
  const std::string_view owner_;
  const Instant now_;
  std::map<std::string, std::string> outputs_;          // by response
  std::map<std::string_view, std::string_view> items_;  // by id; views of `outputs_`
  size_t bytes_ = 0;
};

}  // namespace

// Copies the request's items into `input_`, and kept ones in place of their references.
KeepStep::Input KeepStep::ReadInput(Json input) {
  dialect::JsonWriter writer(input_);
  if (input.is_string()) {
    writer.Object().Text("type", "message").Text("role", "user").Text("content", input.text()).EndObject();
    return Input::kUnchanged;
  }
  StoredItems stored(store_, owner_, now_);
  Input result = Input::kUnchanged;
  for (const Json item : input) {
    const std::string_view kept = IsReference(item) ? stored.Find(item["id"].text()) : std::string_view();
    if (input_.size() + kept.size() > dialect::ContentBytesMax(input.raw().size() + stored.bytes())) {
      return Input::kTooLarge;
    }
    result = kept.empty() ? result : Input::kExpanded;
    writer.Raw(kept.empty() ? item.raw() : kept);
  }
  return result;
}

Verdict KeepStep::OnRequest(const steps::Request& request, steps::Work& work) {
  JsonTree tree;
  if (!tree.Parse(request.body) || !tree.root().is_object()) {
    return Verdict::kPass;
  }
  if (peers_ != nullptr) {
    BeginFetch(tree.root());
    if (std::optional<steps::Question> next = fetch_->Next(now_)) {
      body_ = work.Keep(request.body);
      return work.Ask(std::move(*next));
    }
    fetch_.reset();
  }
  return Expand(tree.root(), work);
}

void KeepStep::BeginFetch(Json root) {
  fetch_ = std::make_unique<Fetch>(store_, *peers_, owner_);
  if (const std::string_view previous = root["previous_response_id"].text(); previous.starts_with(kOwnResponse)) {
    fetch_->Want(previous, true);
  }
  for (const Json item : root["input"]) {
    if (IsReference(item)) {
      fetch_->Want(ResponseOf(item["id"].text()), false);
    }
  }
}

Verdict KeepStep::OnReply(int /*status*/, std::string_view /*body*/, steps::Work& work) {
  fetch_->OnReply(now_);
  if (std::optional<steps::Question> next = fetch_->Next(now_)) {
    return work.Ask(std::move(*next));
  }
  const memory::SharedBytes request = std::move(body_);
  if (std::exchange(fetch_, nullptr)->unavailable()) {
    work.error = {503, "previous_response_unavailable",
                  "The node that stores the earlier response cannot be reached. Try again, or send the whole "
                  "conversation.",
                  ""};
    return Verdict::kBlock;
  }
  JsonTree tree;
  tree.Parse(request.view);
  return Expand(tree.root(), work);
}

// Replaces the ids in the request with the stored items.
Verdict KeepStep::Expand(Json root, steps::Work& work) {
  const std::string_view previous = root["previous_response_id"].text();
  keeps_ = !root["store"].is_false() && (previous.empty() || previous.starts_with(kOwnResponse));
  std::string items;
  if (previous.starts_with(kOwnResponse)) {
    previous_ = previous;
    if (!store_.Recall(owner_, previous, now_, items)) {
      work.error = {
          400, "previous_response_not_found",
          "This response was not found. Responses are stored for an hour, for the same key, and are lost when their "
          "node stops. Send the whole conversation instead.",
          "previous_response_id"};
      work.outcome = model::Outcome::kClientError;
      return Verdict::kBlock;
    }
  }
  const Input input = ReadInput(root["input"]);
  if (input == Input::kTooLarge) {
    work.error = {400, dialect::kTooLargeCode, "The input refers to the same stored items too many times.", "input"};
    work.outcome = model::Outcome::kClientError;
    return Verdict::kBlock;
  }
  // `store` is true by itself. A translation would report it as dropped, although the answer is kept.
  const bool asked_to_keep = keeps_ && root["store"].is_true();
  if (previous_.empty() && input == Input::kUnchanged && !asked_to_keep) {
    return Verdict::kPass;
  }
  std::string body;
  dialect::JsonWriter writer(body);
  writer.Object();
  for (const Json member : root) {
    if (member.name() != "input" && (member.name() != "previous_response_id" || previous_.empty()) &&
        (member.name() != "store" || !asked_to_keep)) {
      writer.Raw(member.name(), member.raw());
    }
  }
  writer.Array("input");
  for (const std::string_view part : {std::string_view(items), std::string_view(input_)}) {
    if (!part.empty()) {
      writer.Raw(part);
    }
  }
  writer.EndArray().EndObject();
  work.text = work.arena.Copy(body);
  return Verdict::kReplace;
}

// `text` holds the JSON object `response` of a translated answer, which may be complete.
Verdict KeepStep::KeepAnswer(std::string_view text, std::string_view response, steps::Work& work) const {
  const size_t at = text.find(kNotKept);
  JsonTree tree;
  if (at == std::string_view::npos || !tree.Parse(response)) {
    return Verdict::kPass;
  }
  const Json root = tree.root()["response"] ? tree.root()["response"] : tree.root();
  const std::string_view status = root["status"].text();
  if (status == "completed" || status == "incomplete") {
    const std::string_view output = root["output"].raw();
    store_.Keep({.owner = owner_,
                 .id = root["id"].text(),
                 .previous = previous_,
                 .input = input_,
                 .output = output.substr(1, output.size() - 2)},
                now_);
  }
  std::string out(text.substr(0, at));
  out += previous_.empty() ? R"("previous_response_id":null)" : R"("previous_response_id":")" + previous_ + "\"";
  out += R"(,"store":true)";
  out += text.substr(at + kNotKept.size());
  work.text = work.arena.Copy(out);
  return Verdict::kReplace;
}

class KeepStep::Keeper final : public steps::ResponseFilter {
 public:
  explicit Keeper(const KeepStep& request) : request_(request) {}

  uint8_t sees() const override { return kEvents | kBody; }
  // Only the first two events and the last one hold the whole response. Within a text the quotes would be escaped.
  Verdict OnEvent(const steps::Event& event, steps::Work& work) override {
    const std::string begin = R"("response":{"id":")" + std::string(kOwnResponse);
    return request_.keeps_ && event.data.find(begin) != std::string_view::npos
               ? request_.KeepAnswer(event.raw, event.data, work)
               : Verdict::kPass;
  }
  Verdict OnBody(int status, std::string_view body, steps::Work& work) override {
    const std::string begin = R"({"id":")" + std::string(kOwnResponse);
    return request_.keeps_ && status == 200 && body.starts_with(begin) ? request_.KeepAnswer(body, body, work)
                                                                       : Verdict::kPass;
  }

 private:
  const KeepStep& request_;
};

std::unique_ptr<steps::ResponseFilter> KeepStep::ForAttempt(int /*status*/) const {
  return std::make_unique<Keeper>(*this);
}

void Source::StepsFor(const steps::Request& request, const model::Snapshot& snapshot, steps::StepList& steps) {
  if (request.route->response_store == routes::ResponseStore::kUsed && !request.body.empty()) {
    // All who sign in to a key have its id.
    const std::string_view person = request.is_personal ? request.person_path() : "";
    steps.Add<KeepStep>(store_, peers_, now_, request.key->id + std::string(person));
  }
  if (next_ != nullptr) {
    next_->StepsFor(request, snapshot, steps);
  }
}

}  // namespace aurora::responses
