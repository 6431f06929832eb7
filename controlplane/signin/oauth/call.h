// Call: one request to the OAuth server, with its parameters and the way to respond. Thread: that of the Context.
#pragma once

#include <string>

#include "controlplane/signin/oauth/clients.h"
#include "controlplane/signin/oauth/context.h"
#include "controlplane/signin/oauth/form.h"

namespace aurora::signin {

struct Call {
  Request request;
  Form form;
  Respond respond;         // runs once
  bool forwarded = false;  // by another node, which has chosen this one

  // Claude Code sends no id.
  bool names_client() const { return !form["client_id"].empty() || !BasicUser(request.authorization).empty(); }
  std::string client_id() const {
    const std::string id = form["client_id"].empty() ? BasicUser(request.authorization) : form["client_id"];
    return id.empty() ? std::string(kCommandLineClient) : id;
  }
};

}  // namespace aurora::signin
