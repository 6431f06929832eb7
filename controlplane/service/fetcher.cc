#include "controlplane/service/fetcher.h"

#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::admin {

void Fetcher::Poll() {
  if (deps_.cluster == nullptr || deps_.IsLeaf() || polling_.exchange(true)) {
    return;
  }
  Round({"", !caught_up_, 1, [this](const absl::Status& status) {
           caught_up_ = caught_up_ || status.ok();
           polling_ = false;
         }});
}

void Fetcher::Background(std::function<void()> task) {
  Post({"", false, 1, [](const absl::Status&) {}}, std::move(task));
}

void Fetcher::Post(const Job& job, std::function<void()> step) {
  service::Executor::Task task = [done = job.done, step = std::move(step)](bool run) {
    run ? step() : done(Unavailable("this node is stopping"));
  };
  if (!worker_.Post(task)) {
    job.done(ResourceExhausted("too many queries are pending"));
  }
}

void Fetcher::Round(const Job& job) {
  Post(job, [this, job] {
    const absl::StatusOr<std::string> request = Request(job.all);
    if (!request.ok()) {
      job.done(request.status());
      return;
    }
    const auto finish = [this, job](peers::Responses answers) {
      Post(job, [this, job, answers = std::move(answers)] { Finish(job, answers); });
    };
    if (job.node_id.empty()) {
      deps_.cluster->CallGroup(peers::Group::kNeighbors, call_, *request, finish);
    } else {
      deps_.cluster->CallNodes(job.node_id, call_, *request, finish);
    }
  });
}

void Fetcher::Finish(Job job, const peers::Responses& answers) {
  absl::Status status = Unavailable("no node has responded");
  bool more = false;
  for (const auto& [node_id, answer] : answers) {
    const absl::StatusOr<bool> whole = answer.ok() ? Store(*answer) : answer.status();
    if (answer.ok() && !whole.ok()) {
      log::Warn("the records of another node were not stored",
                {{"node", node_id}, {"records", call_.name}, {"error", whole.status()}});
    }
    more = more || !whole.value_or(true);
    status = status.ok() ? status : whole.status();
  }
  if (!more) {
    job.done(status);
  } else if (++job.round > kRoundsMax) {
    job.done(ResourceExhausted("too many records for one call"));
  } else {
    Round(job);
  }
}

}  // namespace aurora::admin
