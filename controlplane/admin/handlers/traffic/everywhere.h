// Calls whose answer is spread over the nodes, as each one logs what it serves itself. The asked node answers for
// itself, asks the others, and joins the answers. Thread: `own` replies where it likes; so does this.
// Errors: a node that does not answer is named in `nodes`; only an error of this node fails the call.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"

namespace aurora::admin {

// Removes and returns what a node has reported about itself in its own response: a part without a node id.
template <class Response>
v1::NodePart TakeOwnPart(Response& own) {
  if (own.nodes_size() != 1 || !own.nodes(0).node_id().empty()) {
    return {};
  }
  v1::NodePart part = own.nodes(0);
  own.clear_nodes();
  return part;
}

template <class Response>
void AddPart(const std::string& node_id, const absl::Status& status, Response* out, v1::NodePart reported = {}) {
  v1::NodePart* const part = out->add_nodes();
  *part = std::move(reported);
  part->set_node_id(node_id);
  part->set_trouble(std::string(Std(status.message())));
  part->set_error(part->trouble());
}

// Joins the answers of the other nodes to `all`. `merge`: void(Response part, Response* all).
template <class Response, class Merge>
void Join(const PeerAnswers& answers, const Merge& merge, Response* all) {
  for (const auto& [node_id, answer] : answers) {
    Response part;
    absl::Status status = answer.status();
    if (answer.ok() && !part.ParseFromString(*answer)) {
      status = Internal("its response cannot be read");
    }
    v1::NodePart reported = TakeOwnPart(part);
    if (status.ok()) {
      merge(std::move(part), all);
    }
    AddPart(node_id, status, all, std::move(reported));
  }
}

// Who asks; both outlive the answers.
struct Asker {
  const Deps& deps;
  traffic::Worker& worker;
};

// The rows that a result from the request logs should have, and what the bucket has supplied of them.
struct CoveredRows {
  sums::Interval ids;
  std::string node_id;  // "" = all
  traffic::ArchivedNodes archived;
};

// Completes the nodes of a result from the request logs, and replies. See UsageKeeper::NoteGoneRows.
template <class Response>
void ReplyWithGoneRows(traffic::Worker& worker, UsageKeeper& usage, CoveredRows rows, Response all,
                       Reply<Response> reply) {
  OnWorker(worker, std::move(reply),
           [&usage, rows = std::move(rows), all = std::move(all)]() mutable -> absl::StatusOr<Response> {
             std::vector<v1::NodePart> nodes(all.nodes().begin(), all.nodes().end());
             usage.NoteGoneRows(rows.ids, rows.node_id, rows.archived, &nodes);
             all.mutable_nodes()->Assign(nodes.begin(), nodes.end());
             return std::move(all);
           });
}

// What is asked of the bucket.
struct FormerQuestion {
  std::string node_id;  // "" = all
  int64_t first_id = 0;
  Duration time_limit = traffic::kSearchWithin;
};

// Completes the result of the present nodes with the rows that only the bucket has.
// `add`: absl::Status(traffic::FormerLog&, Response& all). `done`: void(Response, const traffic::ArchivedNodes&).
template <class Response, class Add, class Done>
void AddFormerRows(const Deps& deps, const FormerQuestion& question, absl::StatusOr<Response> present,
                   const Reply<Response>& reply, Add add, Done done) {
  const std::string& node_id = question.node_id;
  // A node that is no member may be a former one.
  const absl::Status unknown = present.status();
  if (!unknown.ok() && (!absl::IsNotFound(unknown) || node_id.empty())) {
    reply(unknown);
    return;
  }

  const auto all = std::make_shared<Response>(std::move(present).value_or(Response()));
  traffic::FormerScope scope = traffic::FormerScope::Beside(all->nodes(), node_id);
  scope.first_id = question.first_id;
  traffic::ReadFormerLogs(
      deps.former_logs, std::move(scope), question.time_limit,
      [all, add = std::move(add)](traffic::FormerLog& log) { return add(log, *all); },
      [all, unknown, node_id, reply, done = std::move(done)](const traffic::ArchivedNodes& archived) {
        if (unknown.ok() || (archived.problem.ok() && archived.last_ids.contains(node_id))) {
          done(std::move(*all), archived);
        } else {
          reply(unknown);
        }
      });
}

// What is asked of the other nodes.
struct Question {
  std::string node_id;  // "" = all
  std::string method;
  Duration timeout;
  std::string request;

  absl::Status Unknown() const { return NotFound("node_id: \"" + node_id.substr(0, 100) + "\" is not a member"); }
};

// Joins the answers of the other nodes to `all`, on the worker's thread, as they may be large.
template <class Response, class Merge>
void AskOthers(const Asker& asker, const Question& question, const Merge& merge, Response all, Reply<Response> reply) {
  auto joined = std::make_shared<Response>(std::move(all));
  asker.deps.cluster->AskPeers(
      question.node_id, question.method, question.request, question.timeout, [=](PeerAnswers answers) {
        if (answers.empty() && !question.node_id.empty()) {
          reply(question.Unknown());
          return;
        }
        const auto kept = std::make_shared<PeerAnswers>(std::move(answers));
        traffic::Worker::Task task = [=](bool run) {
          if (run) {
            Join(*kept, merge, joined.get());
          }
          reply(run ? absl::StatusOr<Response>(std::move(*joined)) : Unavailable("this node is stopping"));
        };
        if (!asker.worker.Post(task)) {
          reply(ResourceExhausted("usage: too many queries are queued; try again"));
        }
      });
}

// `own`: void(const Request&, Reply<Response>), answers for this node. The request's node_id chooses one node.
template <class Request, class Response, class Own, class Merge>
void Everywhere(const Asker& asker, const peers::Call<Request, Response>& call, const Request& request, Own own,
                const Merge& merge, Reply<Response> reply) {
  const std::string self = asker.deps.config->cluster.node_id;
  const Question question{request.node_id(), call.name, call.timeout, request.SerializeAsString()};
  const bool here = question.node_id.empty() || question.node_id == self;
  if (!here && asker.deps.cluster == nullptr) {
    reply(question.Unknown());
    return;
  }
  if (!here) {
    AskOthers(asker, question, merge, Response(), reply);
    return;
  }
  const bool alone = asker.deps.cluster == nullptr || !question.node_id.empty();
  own(request, [=](absl::StatusOr<Response> answer) {
    if (answer.ok()) {
      AddPart(self, absl::OkStatus(), &*answer, TakeOwnPart(*answer));
    }
    if (alone || !answer.ok()) {
      reply(std::move(answer));
    } else {
      AskOthers(asker, question, merge, *std::move(answer), reply);
    }
  });
}

}  // namespace aurora::admin
