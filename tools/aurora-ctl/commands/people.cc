// aurora-ctl people.
#include "tools/aurora-ctl/commands/commands.h"

namespace aurora::ctl {

int PeopleSignOut(Session& session, const std::string& name, const WriteFlags& write) {
  v1::SignOutPersonRequest request;
  request.set_name(name);
  Apply(write, request.mutable_options());
  v1::SignOutPersonResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << warning << "\n";
  }
  return session.PrintWrite(nlohmann::ordered_json{{"person", response.person()}}, response.propagation(), write, true);
}

}  // namespace aurora::ctl
