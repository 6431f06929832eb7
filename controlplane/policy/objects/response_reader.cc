#include "controlplane/policy/objects/response_reader.h"

#include "controlplane/peers/calls.h"
#include "shared/base/node_tag.h"

namespace aurora::objects {
namespace {

v1::LedgerResponse ResponseWith(v1::LedgerResponse::Result result) {
  v1::LedgerResponse response;
  response.set_result(result);
  return response;
}

}  // namespace

void ResponseReader::Read(const v1::ReadResponse& read, Done done) {
  if (!deps_.live_nodes || read.node_tag() == NodeTag(deps_.node_id)) {
    done(ResponseWith(v1::LedgerResponse::DECLINED));
  } else if (const auto known = node_ids_.find(read.node_tag()); known != node_ids_.end()) {
    Enqueue(known->second, {read, std::move(done)});
  } else if (unresolved_.size() >= kWaitingMax) {
    done(ResponseWith(v1::LedgerResponse::FAILED));
  } else {
    unresolved_.push_back({read, std::move(done)});
    if (unresolved_.size() == 1) {
      deps_.live_nodes([this, post = deps_.post](const std::vector<std::string>& node_ids) {
        post([this, node_ids] { OnNodes(node_ids); });
      });
    }
  }
}

// The list names this node too, so it is empty only if the lookup has failed.
void ResponseReader::OnNodes(const std::vector<std::string>& node_ids) {
  node_ids_.clear();
  for (const std::string& node_id : node_ids) {
    node_ids_.emplace(NodeTag(node_id), node_id);
  }
  for (Waiting& waiting : std::exchange(unresolved_, {})) {
    if (const auto known = node_ids_.find(waiting.read.node_tag()); known != node_ids_.end()) {
      Enqueue(known->second, std::move(waiting));
    } else {
      waiting.done(ResponseWith(node_ids.empty() ? v1::LedgerResponse::FAILED : v1::LedgerResponse::DECLINED));
    }
  }
}

void ResponseReader::Enqueue(const std::string& node_id, Waiting waiting) {
  Queue& queue = queues_[node_id];
  if (queue.waiting.size() >= kWaitingMax) {
    waiting.done(ResponseWith(v1::LedgerResponse::FAILED));
    return;
  }
  queue.waiting.push_back(std::move(waiting));
  Pump(node_id);
}

void ResponseReader::Pump(const std::string& node_id) {
  Queue& queue = queues_[node_id];
  for (; queue.running < kReadsPerNode && !queue.waiting.empty(); queue.waiting.pop_front()) {
    ++queue.running;
    const Waiting& next = queue.waiting.front();
    deps_.ask_peers(node_id, peers::kReadResponse.name, next.read.SerializeAsString(),
                    [this, post = deps_.post, node_id, done = next.done](const ObjectLedger::Responses& responses) {
                      post([this, node_id, responses, done] { OnResponse(node_id, responses, done); });
                    });
  }
  if (queue.running == 0) {
    queues_.erase(node_id);
  }
}

void ResponseReader::OnResponse(const std::string& node_id, const ObjectLedger::Responses& responses,
                                const Done& done) {
  Queue& queue = queues_[node_id];
  --queue.running;
  v1::LedgerResponse response;
  if (responses.size() == 1 && responses[0].ok() && response.ParseFromString(*responses[0])) {
    done(std::move(response));
  } else {
    // The next read checks again whether the node is live. Those in the queue would each wait for a timeout.
    node_ids_.erase(NodeTag(node_id));
    done(ResponseWith(v1::LedgerResponse::FAILED));
    for (const Waiting& waiting : std::exchange(queue.waiting, {})) {
      waiting.done(ResponseWith(v1::LedgerResponse::FAILED));
    }
  }
  Pump(node_id);
}

}  // namespace aurora::objects
