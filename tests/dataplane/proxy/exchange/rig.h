// Rig: a Harness with all that a node has around its exchanges: limits, a pacer, the owners of stored objects,
// workflows, a cache and peers. A test changes the public members, and Try publishes them as the policy of a request.
// Thread: one test. Always: it reaches the exchange only through Exchange, Context and Outbox.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "dataplane/filter/step_list.h"
#include "dataplane/objects/registry/ledger.h"
#include "shared/signin/sign_out.h"
#include "tests/dataplane/proxy/exchange/harness.h"

namespace aurora::exchange {

// The steps of the requests whose target is one provider or one model.
struct TestWorkflow {
  using Filter = std::function<steps::Verdict(const steps::Request&, steps::Work&)>;

  Filter filter = nullptr;  // Empty: it has none.
  steps::StepList::Features features = {};
  bool is_guardrail = false;
  std::string server = {};  // that its filter calls
  std::vector<steps::StepSource::BilledModel> billed_models = {};
  int runs = 0;  // of its filter
};

// Providers: "east" and "west" speak OpenAI's protocol, and both have the models "small" and "large". "anthropic" has
// "claude", and "google" has "gemini". The alias "chat" leads to east/small and then to west/large. A token of each
// model costs a micro-USD. "east" also takes models that it does not list, which have no price. The key's path is
// /team, and "sk_aur_2" is the secret of another key.
class Rig : public Harness {
 public:
  Rig();
  ~Rig();

  model::Provider& provider(const std::string& name) { return catalog->providers[catalog->provider_by_name[name]]; }
  model::AliasTarget& primary() { return catalog->aliases["chat"].targets[0]; }
  void SetPrice(const std::string& selector, int64_t micro_usd_per_token);
  // A budget for a day or a rate limit for a minute, which the caller puts where it applies.
  model::CountedLimit MakeLimit(model::LimitUnit unit, int64_t max);
  // Both add a budget of the key.
  model::CountedLimit AddBudget(int64_t micro_usd, bool reject_unpriced = false);
  model::CountedLimit AddModelBudget(const std::string& model, int64_t micro_usd);
  int64_t Spent(const model::CountedLimit& limit);
  void Block(const std::string& person);
  // Gives the model a Capacity of one request a minute.
  void Pace(const std::string& qualified_name);
  void EnableCache();
  // Requests may leave this node from now on. `lost`: its probes of that provider or server fail.
  void AddPeerFor(const std::string& server, bool lost);
  // This node becomes a leaf. Its hub has no verdict until GrantAtHub.
  void BecomeLeaf();
  void GrantAtHub();

  // Sends a new request under the present policy, and returns its Fate.
  std::string Try(const std::string& request);
  // All of these also return the Fate of the running request.
  std::string SendMore(const std::string& bytes);
  std::string Serve(int status, const std::string& body = "{}", const std::string& headers = "");
  std::string BeginStream();
  std::string ChangePolicy();
  std::string Wait(Duration time);  // less if the request waits, and stops doing so
  std::string ReplyToFilter(int status);
  // The name of the provider that has the latest attempt; the status and the code of the error that has ended the
  // request; "200"; "to a peer"; or "waits".
  std::string Fate();
  // Lets the connection open, and returns what the provider has got on it.
  std::string Sent();
  const model::UsageRecord& record() const { return exchange->record(); }
  // Null: the object has no row.
  objects::ObjectPtr Row(const std::string& id);

  model::SharedLimits shared;
  objects::RegistryBuilder registry;
  signin::SignOuts sign_outs;
  std::map<std::string, TestWorkflow> workflows;  // by "provider/model", by "provider", or "" for all others
  bool counts_are_confirmed = true;               // by the other nodes
  bool registry_works = true;
  std::vector<model::UsageRecord> earlier_rows;  // of the attempts of the latest request that another one followed
  int parking = 0;                               // all bits of Outbox::parking that the latest request has set
  bool client_is_paused = false;
  bool left_for_service = false;
  int jobs = 0;  // that the latest request has started

 private:
  struct Parts;

  void Publish();
  void Note(const Outbox& drained);
  void RunCalls();

  const std::unique_ptr<Parts> parts_;
  std::shared_ptr<const steps::CallData> asked_;
  std::optional<int> reply_;  // to `asked_`
  std::string dialled_;
  bool handed_over_ = false;
};

inline constexpr char kStreams[] = R"("stream":true,)";
inline constexpr char kUsage[] = R"({"choices":[{"message":{"content":"Hi"},"finish_reason":"stop"}],)"
                                 R"("usage":{"prompt_tokens":30,"completion_tokens":10}})";

// `members` end with a comma.
std::string Chat(const std::string& model, const std::string& members = "", const std::string& headers = "");
// A POST of a form with the boundary "b". Each part is made by FormPart.
std::string PostForm(const std::string& path, const std::string& parts, const std::string& headers = "");
std::string FormPart(const std::string& name, const std::string& content);
std::string Replaced(std::string text, std::string_view from, std::string_view to);
// A filter that replaces the first `from` in the request.
TestWorkflow::Filter Replacing(std::string from, std::string to);
// The verdict of a filter that waits until Rig::ReplyToFilter. After another status than 200 it blocks the request.
steps::Verdict AskServer(const steps::Request& request, steps::Work& work);

}  // namespace aurora::exchange
