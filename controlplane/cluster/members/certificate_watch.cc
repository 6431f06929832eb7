#include "controlplane/cluster/members/certificate_watch.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "controlplane/cluster/enrollment/renewal.h"
#include "controlplane/key_pair/chain_check.h"
#include "shared/config/hostport.h"
#include "shared/config/stored/cluster_dir.h"

namespace aurora::cluster {
namespace {

constexpr Duration kCheckCertificateEvery = Duration::Seconds(5);

// The text is the same on every node that finds the fault, so that the status has it once.
std::string DescribeFault(const config::Config& config, const std::string& node_id,
                          const std::optional<key_pair::ChainFault>& fault) {
  if (!fault.has_value()) {
    return "";
  }

  const std::string subject = (fault->of_ca ? "the CA certificate of " : "the cluster certificate of ") + node_id;
  const std::string effect = ", so it cannot open connections to other nodes: ";
  const std::string files = fault->of_ca ? "cluster.tls.ca and cluster.tls.cert" : "cluster.tls.cert";
  const bool has_own_ca = config::HasOwnCa(config);
  switch (fault->kind) {
    case key_pair::ChainFault::Kind::kExpired:
      return subject + " expired at " + fault->detail + effect +
             (has_own_ca ? enrollment::kHowToReturn : "renew " + files + "; no restart is needed");
    case key_pair::ChainFault::Kind::kNotYetValid:
      return subject + " is not valid before " + fault->detail + effect + "check the clocks, or replace " + files;
    case key_pair::ChainFault::Kind::kUntrusted:
      break;
  }
  return "the cluster certificate of " + node_id + " is not trusted (" + fault->detail + "): " +
         (has_own_ca ? "after --replace-keys, restart each node with an invitation from one that has the new CA"
                     : "cluster.tls.ca on every node must contain the CA that signed it");
}

}  // namespace

void CertificateWatch::Review(const roster::ClusterView& view) {
  if (!deps_.self.settings.tls.enabled()) {
    return;
  }

  if (running_.valid() && running_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    TakeResult(running_.get());
  }
  UpdatePeers(view);
  if (!running_.valid()) {
    StartCheck();
  }
}

void CertificateWatch::TakeResult(Result result) {
  if (result.node_id != deps_.self.node_id) {
    peers_[result.node_id].fault = std::move(result.fault);
    return;
  }

  if (!result.fault.empty() && result.fault != own_fault_) {
    deps_.events.TellAs("error", "cluster_certificate_invalid", result.fault);
  }
  own_fault_ = std::move(result.fault);
}

void CertificateWatch::UpdatePeers(const roster::ClusterView& view) {
  std::map<std::string, Peer> before = std::exchange(peers_, {});
  const auto keep = [&](const std::string& node_id, const std::string& address) {
    peers_.try_emplace(node_id, before[node_id]).first->second.address = address;
  };

  // A hub does not dial its leaves, so they have no failed dials.
  for (const roster::NodeView& node : view.nodes) {
    if (node.role == "leaf" && node.status == roster::Status::kSuspect) {
      keep(node.node_id, node.sync_addr);
    }
  }
  for (const streams::DialFailure& failure : deps_.links.Failures()) {
    if (failure.reason == streams::ByeReason::kNone) {
      keep(failure.node_id, failure.address);
    }
  }
}

void CertificateWatch::StartCheck() {
  const Instant now = uv::Loop::Now();
  const config::Config& config = deps_.self.config;
  const config::TlsFiles& files = deps_.self.settings.tls;
  if (now >= own_due_) {
    own_due_ = now + kCheckCertificateEvery;
    running_ = std::async(std::launch::async, [&config, &files, node_id = deps_.self.node_id] {
      return Result{node_id, DescribeFault(config, node_id, key_pair::CheckChainFile(files.cert, files.ca))};
    });
    return;
  }

  const auto next = std::ranges::min_element(peers_, {}, [](const auto& entry) { return entry.second.due; });
  if (next == peers_.end() || now < next->second.due) {
    return;
  }
  next->second.due = now + kCheckCertificateEvery;
  if (const auto address = config::ParseHostPort(next->second.address); address.ok()) {
    running_ = std::async(std::launch::async, [&config, &files, node_id = next->first, at = *address] {
      return Result{node_id, DescribeFault(config, node_id, key_pair::CheckServerChain(at.host, at.port, files.ca))};
    });
  }
}

void CertificateWatch::AddPeersTo(roster::Diagnosis& diagnosis) const {
  for (const auto& [node_id, peer] : peers_) {
    if (!peer.fault.empty()) {
      diagnosis.ExplainOnce(node_id, faults::Code::kCertificateInvalid, peer.fault);
    }
  }
}

}  // namespace aurora::cluster
