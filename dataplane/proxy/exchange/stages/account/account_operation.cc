#include "dataplane/proxy/exchange/stages/account/account_operation.h"

#include <algorithm>

#include "dataplane/proxy/exchange/detour.h"
#include "dataplane/proxy/exchange/inputs.h"
#include "shared/http/url.h"

namespace aurora::exchange {

Next AccountOperation::Route(Outbox& out) {
  context_.health->RequestStarted(context_.now);
  const Rejected rejected = FindProviderAndAdmit();
  if (routing_.may_detour && Detour(client_, routing_).AfterRouting(rejected, out)) [[unlikely]] {
    return Next::kLeaving;
  }
  return Next::Unless(rejected, Next::kRouted);
}

Next AccountOperation::Reroute() {
  return Next::Unless(Admit(ReadModels(), admission::Unpriced::kReject), Next::kAdmitted);
}

// The provider comes first, because only its table of operations says where a request names its models.
Rejected AccountOperation::FindProviderAndAdmit() {
  const Rejected unrouted = FindProvider();
  const std::optional<admission::NamedModels> unchecked = unrouted ? std::nullopt : ReadModels();

  // Even a request without a provider counts for its person.
  if (Rejected rejected = client_.admission.awaits_person() ? client_.NamePersonOfBody() : std::nullopt) {
    return rejected;
  }
  return unrouted ? unrouted : Admit(unchecked, admission::Unpriced::kRemove);
}

Rejected AccountOperation::FindProvider() {
  const ClientRequest& request = client_.request;
  const std::string_view path = http::PathOf(request.target());
  if (!http::IsSafePath(path) || path.contains(';')) {  // Some servers end a segment at a semicolon.
    return admission::ClientError(400, "invalid_path",
                                  "The path must not contain dot segments, ';' or encoded slashes.");
  }

  const bool by_account = request.route().handling == routes::Handling::kAccount;
  routing::Route& targets = attempts_.Plan(client_.catalog(), by_account);
  attempts_.SetClientPath();
  if (!by_account) {  // The path is "/p/{provider}/rest".
    const size_t name_end = path.size() - request.upstream_path().size();
    return client_.admission.RouteToProvider(path.substr(3, name_end - 3), targets, client_.record());
  }

  const bool google = request.route().relayed_by == routes::RelayedBy::kGoogle;
  const objects::ObjectPtr object = NamedObject(*context_.snapshot, request);
  return client_.admission.RouteToAccounts(google ? model::Dialect::kVertex : request.dialect(), NamesObject(request),
                                           targets, client_.record(),
                                           object == nullptr ? std::string_view() : object->provider);
}

// Scans the request as its provider will read it. Returns its models, unless they have been checked already.
std::optional<admission::NamedModels> AccountOperation::ReadModels() {
  ClientRequest& request = client_.request;
  model::UsageRecord& record = client_.record();
  const model::Provider& provider = client_.catalog().providers[attempts_.route().candidates[0].provider];
  const operations::Match operation = operations::Find(provider.type, request.method(), request.upstream_path());
  const admission::NamedModels models = request.FindModels(provider, operation, record);
  if (request.metering() == routes::Metering::kOpaque) {
    request.KeepOperation(operation);
  }
  if (const std::string_view listed = client_.admission.ListedName(provider, request.model());
      listed != request.model()) {
    record.model = listed;
    request.RenameModel(listed);
  }

  // If its models have chosen the account, they were checked by the client's names, which may be aliases. A filter
  // may have added another one since.
  const AccountRequest* const account = request.account_request();
  const bool has_chosen_account = account != nullptr && !account->models.empty();
  if (!has_chosen_account || !models.readable || !models.in_path.empty()) {
    return models;
  }
  const bool is_checked = models.in_body.empty() ||
                          std::ranges::count(account->models, models.as_written, &admission::AccountModel::there) > 0;
  if (!is_checked) {
    return models;
  }

  // A request with one model is billed as that one.
  const admission::AccountModel& only = account->models.front();
  const bool has_one_model =
      std::ranges::all_of(account->models, [&only](const auto& other) { return other.listed == only.listed; });
  if (has_one_model && request.metering() != routes::Metering::kFree) {
    record.model = only.listed;
    record.requested_model = only.asked;
    record.by_alias = only.by_alias;
    request.RenameModel(only.listed);
  }
  return std::nullopt;
}

Rejected AccountOperation::Admit(const std::optional<admission::NamedModels>& unchecked, admission::Unpriced unpriced) {
  admission::RequestFacts facts = FactsOf(client_);
  facts.by_path = unchecked.has_value() ? &*unchecked : nullptr;
  facts.unpriced = unpriced;
  return admission::Admit(client_.admission, facts, attempts_.mutable_route(), client_.record()).rejected;
}

}  // namespace aurora::exchange
