#include "dataplane/limits/driver/session_codec.h"

#include <algorithm>

#include "aurora/v1/limits.pb.h"
#include "aurora/v1/sessions.pb.h"

namespace aurora::limits {

std::string EncodeSessions(const SessionRows& frame) {
  v1::SessionsFrame out;
  for (const agent_sessions::Row& row : frame.rows) {
    out.add_key(row.id.first);
    out.add_session(row.id.second);
    out.add_counter(row.counter);
    out.add_requests(static_cast<uint64_t>(row.amount.requests));
    out.add_micro_usd(static_cast<uint64_t>(row.amount.micro_usd));
    out.add_used_unix_s(static_cast<uint64_t>(row.used_s));
  }
  out.set_question(frame.question);
  out.set_answers(frame.answers);
  v1::LimitsFrame outer;
  outer.set_kind(v1::LimitsFrame::PROVIDER);
  outer.set_sessions(out.SerializeAsString());
  return outer.SerializeAsString();
}

std::optional<SessionRows> DecodeSessions(std::string_view bytes) {
  v1::LimitsFrame outer;
  v1::SessionsFrame in;
  if (!outer.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || outer.sessions().empty() ||
      !in.ParseFromString(outer.sessions())) {
    return std::nullopt;
  }
  for (const int size :
       {in.session_size(), in.counter_size(), in.requests_size(), in.micro_usd_size(), in.used_unix_s_size()}) {
    if (size != in.key_size()) {
      return std::nullopt;
    }
  }
  const auto bounded = [](uint64_t number) {
    return static_cast<int64_t>(std::min<uint64_t>(number, agent_sessions::Table::kAmountMax));
  };
  SessionRows frame{{}, in.question(), in.answers()};
  for (int i = 0; i < in.key_size(); ++i) {
    frame.rows.push_back({{in.key(i), in.session(i)},
                          in.counter(i),
                          {bounded(in.requests(i)), bounded(in.micro_usd(i))},
                          bounded(in.used_unix_s(i))});
  }
  return frame;
}

}  // namespace aurora::limits
