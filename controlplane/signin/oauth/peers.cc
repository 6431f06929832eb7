#include "controlplane/signin/oauth/peers.h"

#include <algorithm>
#include <map>
#include <memory>

#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

constexpr size_t kNodesPerSession = 3;
constexpr Duration kProbeWithin = Duration::Seconds(2);
constexpr Duration kShareWithin = Duration::Millis(500);
constexpr Duration kForwardWithin = Duration::Seconds(20);

// Rendezvous hashing: a node that comes or goes changes at most one of them.
std::vector<std::string> NodesOfSession(const std::vector<std::string>& live, uint64_t session) {
  std::map<uint64_t, std::string> ranked;
  for (const std::string& node : live) {
    ranked[StableHash(Encode(session, node))] = node;
  }
  std::vector<std::string> nodes;
  for (auto next = ranked.begin(); next != ranked.end() && nodes.size() < kNodesPerSession; ++next) {
    nodes.push_back(next->second);
  }
  return nodes;
}

}  // namespace

struct Peers::Message {
  static constexpr uint64_t kReply = 0;
  static constexpr uint64_t kProbe = 1;
  static constexpr uint64_t kServe = 2;
  static constexpr uint64_t kRemember = 3;

  uint64_t kind = kReply;
  std::string nonce = {};  // a reply repeats it, so that it cannot be swapped for another one
  std::string flow = {};
  uint64_t session = 0;
  uint64_t knowledge = 0;
  Request request = {};
  Response response = {};
  Rotation rotation = {};

  static void Fields(auto& self, auto& field) {
    field(self.kind, self.nonce, self.flow, self.session, self.knowledge, self.request, self.response, self.rotation);
  }
};

void Peers::WithNodes(const Done<std::vector<std::string>>& done) {
  context_.driver.LiveNodes([this, done](std::vector<std::string> nodes) {
    nodes.push_back(context_.settings.node_id);
    done(nodes);
  });
}

void Peers::Send(const std::string& node, Message message, Duration within, const Done<std::optional<Message>>& done) {
  if (node == context_.settings.node_id) {
    Answer(message, done);
    return;
  }
  message.nonce = context_.driver.RandomBytes(12);
  const auto on_reply = [this, nonce = message.nonce, done](const std::string& sealed) {
    const std::optional<Message> reply = context_.sealer.Open<Message>(TokenType::kPeerMessage, sealed);
    done(reply.has_value() && reply->kind == Message::kReply && reply->nonce == nonce ? reply : std::nullopt);
  };
  context_.driver.Ask(node, context_.sealer.Seal(TokenType::kPeerMessage, message), within, on_reply);
}

void Peers::OnMessage(std::string_view sealed, const Done<std::string>& reply) {
  Answer(context_.sealer.Open<Message>(TokenType::kPeerMessage, sealed).value_or(Message()),
         [this, reply](const std::optional<Message>& answer) {
           reply(answer.has_value() ? context_.sealer.Seal(TokenType::kPeerMessage, *answer) : "");
         });
}

void Peers::Answer(const Message& message, const Done<std::optional<Message>>& done) const {
  if (message.kind == Message::kProbe) {
    done(Message{.nonce = message.nonce, .knowledge = local_.knowledge(message.flow, message.session)});
  } else if (message.kind == Message::kServe) {
    local_.serve(message.request, [nonce = message.nonce, done](const Response& response) {
      done(Message{.nonce = nonce, .response = response});
    });
  } else if (message.kind == Message::kRemember) {
    local_.remember(message.rotation);
    done(Message{.nonce = message.nonce});
  } else {
    done(std::nullopt);
  }
}

// The node that knows most; among equals the first.
void Peers::Choose(const std::vector<std::string>& nodes, const std::string& flow, uint64_t session,
                   const Done<Choice>& done) {
  if (nodes.empty()) {
    done({});
  }
  const auto replies = std::make_shared<std::map<size_t, std::optional<uint64_t>>>();
  for (size_t i = 0; i < nodes.size(); ++i) {
    const auto on_reply = [nodes, i, replies, done](const std::optional<Message>& reply) {
      (*replies)[i] = reply.has_value() ? std::optional(reply->knowledge) : std::nullopt;
      if (replies->size() < nodes.size()) {
        return;
      }
      Choice best;
      for (const auto& [index, knowledge] : *replies) {
        best.complete = best.complete && knowledge.has_value();
        if (knowledge.has_value() && (best.node.empty() || *knowledge > best.knowledge)) {
          best = {nodes[index], *knowledge, best.complete};
        }
      }
      done(best);
    };
    Send(nodes[i], {.kind = Message::kProbe, .flow = flow, .session = session}, kProbeWithin, on_reply);
  }
}

void Peers::Forward(const std::string& node, const Call& call, const Missing& missing) {
  Send(node, {.kind = Message::kServe, .request = call.request}, kForwardWithin,
       [respond = call.respond, missing](const std::optional<Message>& reply) {
         reply.has_value() ? respond(reply->response) : missing(true);
       });
}

void Peers::ToFlow(const Handle& handle, const Call& call, const Missing& missing) {
  Choose({handle.node}, handle.flow, 0, [=, this](const Choice& choice) {
    if (choice.complete) {
      Forward(handle.node, call, missing);
    } else {
      WithNodes([=](const std::vector<std::string>& live) { missing(std::ranges::count(live, handle.node) > 0); });
    }
  });
}

void Peers::ToUserCode(const std::string& code, const Call& call, const Missing& missing) {
  WithNodes([=, this](std::vector<std::string> nodes) {
    std::erase_if(nodes, [&code](const std::string& node) { return !code.starts_with(UserCodePrefix(node)); });
    Choose(nodes, code, 0, [=, this](const Choice& choice) {
      choice.knowledge > 0 ? Forward(choice.node, call, missing) : missing(!choice.complete);
    });
  });
}

void Peers::ToSession(uint64_t session, const Call& call, const Missing& missing) {
  WithNodes([=, this](const std::vector<std::string>& live) {
    std::vector<std::string> nodes = NodesOfSession(live, session);
    nodes.push_back(context_.settings.node_id);  // a node that reaches no other one serves alone
    Choose(nodes, "", session, [=, this](const Choice& choice) { Forward(choice.node, call, missing); });
  });
}

void Peers::KnowledgeOfOthers(uint64_t session, const Done<uint64_t>& done) {
  context_.driver.LiveNodes([=, this](const std::vector<std::string>& others) {
    Choose(NodesOfSession(others, session), "", session, [done](const Choice& choice) { done(choice.knowledge); });
  });
}

void Peers::Share(const Rotation& rotation, const std::function<void()>& done) {
  WithNodes([=, this](const std::vector<std::string>& live) {
    const std::vector<std::string> nodes = NodesOfSession(live, rotation.session);
    const auto left = std::make_shared<size_t>(nodes.size());
    for (const std::string& node : nodes) {
      const bool other = node != context_.settings.node_id;
      Send(node, {.kind = Message::kRemember, .rotation = rotation}, kShareWithin,
           [=](const std::optional<Message>& reply) {
             if (*left > 0 && (--*left == 0 || (other && reply.has_value()))) {
               *left = 0;
               done();
             }
           });
    }
  });
}

}  // namespace aurora::signin
