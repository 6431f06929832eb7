#include "tools/aurora/supervisor.h"

#include <algorithm>
#include <csignal>
#include <cstdio>

#include <sys/wait.h>

#include "tools/aurora/child.h"

namespace aurora::launcher {
namespace {

constexpr Duration kReapEvery = Duration::Seconds(60);  // SIGCHLD comes at once; this is a net under it
constexpr Duration kPatience = Duration::Seconds(1);    // then the user is told what Ctrl-C waits for
constexpr Duration kAtOnce = Duration::Seconds(2);      // for a process that ignores the second signal

std::string HowItEnded(int status) {
  return WIFSIGNALED(status) ? "was ended by signal " + std::to_string(WTERMSIG(status))
                             : "ended with exit code " + std::to_string(WEXITSTATUS(status));
}

}  // namespace

Supervisor::Supervisor(uv::Loop& loop, config::Environment environment)
    : loop_(loop),
      environment_(std::move(environment)),
      child_ended_(loop, SIGCHLD, [this] { Reap(); }),
      look_(loop, [this] { Reap(); }),
      late_(loop, [this] {
        if (stops_ > 1) {
          Signal(SIGKILL);
        } else {
          std::fprintf(stderr, "aurora: waiting for running requests; press Ctrl-C again to stop now\n");
        }
      }) {
  // The program that started this one may have left the signal blocked.
  sigset_t child_ended;
  sigemptyset(&child_ended);
  sigaddset(&child_ended, SIGCHLD);
  pthread_sigmask(SIG_UNBLOCK, &child_ended, nullptr);

  look_.StartRepeating(kReapEvery);
}

void Supervisor::Start(std::vector<std::string> words, bool helper) {
  children_.push_back(std::make_unique<Child>());
  Child& child = *children_.back();
  child.words = std::move(words);
  child.helper = helper;
  child.again = std::make_unique<uv::Timer>(loop_, [this, &child] { Run(child); });
  Run(child);
}

void Supervisor::Run(Child& child) {
  child.started = uv::Loop::Now();
  const absl::StatusOr<pid_t> pid = Spawn(child.words, environment_);
  if (pid.ok()) {
    child.pid = *pid;
    return;
  }
  std::fprintf(stderr, "aurora: %s\n", std::string(pid.status().message()).c_str());
  child.again->Start(child.pause.After(Duration()));
}

void Supervisor::Reap() {
  for (const std::unique_ptr<Child>& child : children_) {
    int status = 0;
    if (child->pid > 0 && ::waitpid(child->pid, &status, WNOHANG) == child->pid) {
      child->pid = 0;
      Ended(*child, status);
    }
  }
  if (stopping()) {
    EndHelpers();
  }
}

void Supervisor::Ended(Child& child, int status) {
  if (stopping()) {
    return;
  }
  const std::string& name = child.words.front();
  if (WIFEXITED(status) && WEXITSTATUS(status) == kUsageError) {  // its own last line says why
    std::fprintf(stderr, "aurora: the %s cannot run, so the gateway ends\n", name.c_str());
    Stop(kUsageError);
    return;
  }
  const Duration pause = child.pause.After(uv::Loop::Now() - child.started);
  std::fprintf(stderr, "aurora: the %s %s; it is started again in %.1f s\n", name.c_str(), HowItEnded(status).c_str(),
               pause.seconds());
  child.again->Start(pause);
}

void Supervisor::Stop(int exit_code) {
  ++stops_;
  exit_code_ = std::max(exit_code_, exit_code);
  for (const std::unique_ptr<Child>& child : children_) {
    child->again->Stop();
    if (child->pid > 0 && (!child->helper || stops_ > 1)) {
      ::kill(child->pid, SIGTERM);
    }
  }
  late_.Start(stops_ > 1 ? kAtOnce : kPatience);
  EndHelpers();
}

void Supervisor::EndHelpers() {
  const auto runs = [this](bool helper) {
    return std::any_of(children_.begin(), children_.end(), [helper](const std::unique_ptr<Child>& child) {
      return child->pid > 0 && child->helper == helper;
    });
  };
  if (runs(false)) {
    return;
  }
  if (!runs(true)) {
    loop_.Stop();
  } else if (!helpers_told_) {
    helpers_told_ = true;
    Signal(SIGTERM);
  }
}

void Supervisor::Signal(int signum) {
  for (const std::unique_ptr<Child>& child : children_) {
    if (child->pid > 0) {
      ::kill(child->pid, signum);
    }
  }
}

}  // namespace aurora::launcher
