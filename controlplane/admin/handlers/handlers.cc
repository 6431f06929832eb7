#include "controlplane/admin/handlers/handlers.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/backup/responder.h"
#include "controlplane/admin/handlers/backup/scheduler.h"
#include "controlplane/admin/handlers/changes/repricer.h"
#include "controlplane/admin/handlers/changes/undo.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/placeholder_key.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/admin/handlers/retirements/watch.h"
#include "controlplane/admin/handlers/spend/spike_watch.h"
#include "controlplane/admin/handlers/traffic/attention.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/services/system.h"
#include "controlplane/admin/sums/words.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/people/directory_reader.h"
#include "shared/schema/event_text.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

namespace {

constexpr size_t kQuestionsWaiting = 64;  // waiting queries of traffic.db
constexpr size_t kTrialsAtOnce = 4;       // tests of providers; the data plane runs as many

// -1: it is none.
int RankOfSeverity(std::string_view severity) {
  return severity == "critical" ? 2 : severity == "warning" ? 1 : severity == "info" ? 0 : -1;
}

// True if the text has the id as a whole word, so that n1 is not found in n10 or in eu-n1.
bool NamesNode(std::string_view text, std::string_view node_id) {
  const auto continues_word = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-';
  };
  for (size_t at = text.find(node_id); at != std::string_view::npos; at = text.find(node_id, at + 1)) {
    const size_t end = at + node_id.size();
    const bool begins = at == 0 || (!continues_word(text[at - 1]) && text[at - 1] != '.');
    if (begins && (end == text.size() || !continues_word(text[end]))) {
      return true;
    }
  }
  return false;
}

// As Reader::Events, for the events that have the words, the severity and the node.
absl::StatusOr<std::vector<store::Event>> SearchEvents(store::Reader& reader, const v1::ListEventsRequest& request,
                                                       size_t size) {
  int64_t after = request.after_seq();
  const size_t latest = after < 0 ? static_cast<size_t>(-after) : 0;
  const sums::Words words(request.search());
  std::vector<store::Event> found;
  after = std::max<int64_t>(after, 0);
  for (bool more = true; more && (latest > 0 || found.size() < size);) {
    AURORA_ASSIGN_OR_RETURN(std::vector<store::Event> page, reader.Events(after, kPageMax));
    more = page.size() == kPageMax;
    for (store::Event& event : page) {
      after = event.seq;
      if (RankOfSeverity(event.severity) >= RankOfSeverity(request.severity()) &&
          (request.about_node().empty() || NamesNode(event.message, request.about_node())) &&
          words.AreIn(event.severity + " " + event.type + " " + event.message)) {
        found.push_back(std::move(event));
      }
    }
  }
  if (latest > 0 && found.size() > latest) {
    found.erase(found.begin(), found.end() - static_cast<std::ptrdiff_t>(latest));
  }
  found.resize(std::min(found.size(), size));
  return found;
}

service::Deps ServiceDeps(const Deps& node) {
  service::Deps deps = SystemDeps(*node.config, *node.store, node.unix_ms);
  deps.cluster = node.cluster;
  deps.former_logs = node.former_logs;
  deps.policy_path = node.policy_path;
  deps.traffic_path = node.traffic_path;
  deps.sums_path = node.sums_path;
  deps.totals_path = node.totals_path;
  deps.audit_copies_path = node.audit_copies_path;
  return deps;
}

}  // namespace

absl::StatusOr<Page> PageOf(int page_size, const std::string& page_token) {
  if (page_size < 0) {
    return InvalidArgument("page_size: " + std::to_string(page_size) +
                           " is negative; allowed are 0 to " + std::to_string(kPageMax));
  }
  if (page_token.size() > 512) {
    return InvalidArgument(
        "page_token: is longer than 512 bytes; use next_page_token of the page before");
  }
  return Page{static_cast<size_t>(page_size == 0 ? kPageDefault : std::min(page_size, kPageMax)),
              page_token};
}

void RunOnStore(store::Store& store, std::unique_ptr<StoreQuery> query) {
  const std::shared_ptr<StoreQuery> shared = std::move(query);
  store.Read([shared](store::Reader& reader) { return shared->Run(reader); },
             [shared](const absl::Status& status) { shared->Done(status); });
}

void AwaitEnforcement(const Enforcement& enforcement, const store::Entry& entry, const v1::WriteOptions& options,
                      v1::WaitFor wait_default, std::function<void(v1::Propagation)> done) {
  const v1::WaitFor wait = options.wait() == v1::WAIT_FOR_UNSPECIFIED ? wait_default : options.wait();
  Duration timeout;
  if (wait == v1::WAIT_FOR_ALL) {
    timeout = Duration::Millis(options.timeout_ms() == 0 ? kWaitMsDefault : options.timeout_ms());
  }
  auto report = [&enforcement, row = Enforcement::Written{entry.kind, entry.id, entry.seq, entry.row.Urgent()}, timeout,
                 done = std::move(done)]() mutable { enforcement.report(row, timeout, std::move(done)); };
  if (timeout == Duration() && enforcement.here) {
    enforcement.here(entry.seq, kWaitHere, std::move(report));
  } else {
    report();
  }
}

Handlers::Handlers(Deps deps)
    : deps_(std::move(deps)),
      peer_calls_(std::make_unique<peers::Dispatcher>()),
      worker_(std::make_unique<traffic::Worker>(kQuestionsWaiting)),
      trials_(std::make_unique<traffic::Worker>(kQuestionsWaiting, kTrialsAtOnce)) {
  if (deps_.cluster != nullptr) {
    deps_.cluster->SetAnswerer([this](const std::string& method, const std::string& request, auto respond) {
      peer_calls_->Dispatch(method, request, std::move(respond));
    });
  }
  if (!deps_.policy_path.empty()) {
    ReferenceFinder::Settings settings{deps_.config->providers, deps_.config->server.jwt};
    settings.unix_ms = deps_.unix_ms;
    if (deps_.cluster != nullptr) {
      settings.older_members = [cluster = deps_.cluster] { return cluster->OlderMembers(); };
    }
    references_ = std::make_unique<ReferenceFinder>(
        deps_.policy_path, deps_.traffic_path, std::move(settings),
        [this](std::function<void(std::vector<std::string>)> done) { AskRegions(std::move(done)); });
    deps_.references = references_.get();
    retirement_watch_ = std::make_unique<RetirementWatch>(deps_);
    deps_.retirements = retirement_watch_.get();
  }
  if (deps_.token_uses != nullptr) {
    token_use_keeper_ = std::make_unique<TokenUseKeeper>(deps_);
  }
  services_ = std::make_unique<Services>(ServiceDeps(deps_), *worker_, [this] { return Undo::Automatic(deps_); });
  deps_.budgets = &services_->budgets();
  deps_.changes = &services_->changes();
  deps_.failures = &services_->failures();
  deps_.usage = &services_->usage();
  deps_.directory = std::make_shared<people::DirectoryReader>(people::KeysOfTokens(deps_.config->server.jwt));
  repricer_ = std::make_unique<Repricer>(*this);
  changes_.emplace(deps_, *repricer_);
  access_.emplace(deps_);
  policy_.emplace(deps_);
  cluster_.emplace(deps_);
  node_.emplace(deps_);
  backup_.emplace(deps_, *worker_, *this, *repricer_);
  backup_responder_ = std::make_unique<BackupResponder>(deps_, *worker_, *services_);
  backup_scheduler_ = std::make_unique<BackupScheduler>(deps_, *backup_);
  audit_.emplace(deps_, *worker_, *services_, *peer_calls_);
  traffic_.emplace(deps_, *worker_, *trials_, *services_);
  spike_watch_ = std::make_unique<SpikeWatch>(deps_, *traffic_);
  plans_.emplace(deps_, *traffic_, *trials_);
  attention_ = std::make_unique<AttentionReader>(*this);
  HandlePeerCalls();
  services_->Start(*peer_calls_);
}
Handlers::~Handlers() = default;

// Those of all members, also of nodes that are away.
void Handlers::AskRegions(std::function<void(std::vector<std::string>)> done) const {
  if (deps_.cluster == nullptr) {
    done({deps_.config->cluster.region});
    return;
  }
  deps_.cluster->Nodes([done = std::move(done)](const absl::StatusOr<v1::ListNodesResponse>& nodes) {
    std::vector<std::string> regions;
    if (nodes.ok()) {
      regions.reserve(static_cast<size_t>(nodes->nodes_size()));
      for (const v1::ClusterNode& node : nodes->nodes()) {
        regions.push_back(node.region());
      }
    }
    done(std::move(regions));
  });
}

void Handlers::Tick() {
  services_->Tick(deps_.unix_ms());
  if (!deps_.is_loaded()) {
    return;
  }

  const bool is_leaf = deps_.cluster != nullptr && deps_.cluster->IsLeaf();
  if (!is_leaf && backfill_.TakeTurn(deps_.unix_ms())) {
    BackfillPlaceholderKey(deps_);
  }
  if (!is_leaf) {
    spike_watch_->Tick(deps_.unix_ms());
  }
  if (!is_leaf && retirement_watch_ != nullptr) {
    retirement_watch_->Tick(deps_.unix_ms());
  }
  if (token_use_keeper_ != nullptr) {
    token_use_keeper_->Tick(deps_.unix_ms());
  }
  backup_scheduler_->Tick();
  repricer_->Tick(deps_.unix_ms());
}

void Handlers::NoteSignIn(const std::string& address, bool accepted) {
  services_->own_audit().NoteSignIn(address, accepted);
}

void Handlers::HandOver(std::function<void()> done) {
  services_->HandOver(std::move(done));
}

UsageFileState Handlers::UsageFile() const {
  return services_->usage().FileState();
}

std::vector<v1::FailureAlarm> Handlers::Alarms() const {
  return services_->failures().alarms();
}

void Handlers::Stop() {
  services_->Stop();
  if (references_ != nullptr) {
    references_->Stop();
  }
  worker_->Stop();
  trials_->Stop();
  plans_->Stop();
}

void NodeCalls::Handle(const Caller&, const v1::GetEffectiveConfigRequest&,
                       Reply<v1::GetEffectiveConfigResponse> reply) {
  v1::GetEffectiveConfigResponse response;
  for (const config::EffectiveValue& v : deps_.config->values) {
    v1::ConfigValue* out = response.add_values();
    out->set_key(v.key);
    out->set_value(v.value);
    out->set_source(v.source);
  }
  reply(std::move(response));
}

void NodeCalls::Handle(const Caller&, const v1::ListEventsRequest& r, Reply<v1::ListEventsResponse> reply) {
  const auto page = PageOf(r.page_size(), "");
  if (!page.ok() || r.after_seq() < -kPageMax) {
    reply(page.ok() ? InvalidArgument("after_seq: is below -1000") : page.status());
    return;
  }
  if (!r.severity().empty() && RankOfSeverity(r.severity()) < 0) {
    reply(InvalidArgument("severity: " + kinds::Quote(r.severity()) +
                          " is unknown; allowed are info, warning, critical"));
    return;
  }
  ReplyFromStore<v1::ListEventsResponse>(
      *deps_.store, std::move(reply),
      [size = page->size, r](store::Reader& reader, v1::ListEventsResponse* out) -> absl::Status {
        const bool all = r.search().empty() && r.severity().empty() && r.about_node().empty();
        AURORA_ASSIGN_OR_RETURN(auto events, all ? reader.Events(r.after_seq(), size) : SearchEvents(reader, r, size));
        for (store::Event& e : events) {
          v1::Event* event = out->add_events();
          event->set_seq(e.seq);
          SetMillis(e.at_ms, event->mutable_at());
          event->set_severity(std::move(e.severity));
          const schema::EventText text = schema::SplitEventText(e.type, e.message);
          event->set_type(std::move(e.type));
          event->set_message(std::string(text.message));
          if (!text.details.empty()) {
            event->mutable_details()->set_text(std::string(text.details));
          }
        }
        return absl::OkStatus();
      });
}

}  // namespace aurora::admin
