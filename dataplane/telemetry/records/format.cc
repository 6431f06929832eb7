#include "dataplane/telemetry/records/format.h"

#include <string>
#include <utility>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/types/usage_record.h"
#include "shared/base/civil.h"
#include "shared/base/tags.h"
#include "shared/base/utf8.h"
#include "shared/crypto/encoding.h"
#include "shared/erasure/rows.h"
#include "shared/schema/usage_attempts.h"
#include "shared/schema/usage_fields.h"
#include "shared/schema/usage_findings.h"

namespace aurora::records {
namespace {

using erasure::RecordId;
using schema::UsageRow;

std::string TimeText(int64_t unix_us) {
  constexpr int64_t kSecond = 1'000'000;
  std::string text;
  AppendRfc3339(text, unix_us / kSecond);
  text.back() = '.';
  return text + std::to_string(kSecond + unix_us % kSecond).substr(1) + 'Z';
}

// A newer release may have stored a number that has no name here.
template <class Names>
std::string_view NameAt(const Names& names, int64_t index) {
  return index >= 0 && index < std::ssize(names) ? names[static_cast<size_t>(index)] : "";
}

// Begins with the fields that all records have.
class RecordWriter {
 public:
  RecordWriter(std::string_view type, std::string id, int64_t time_us, std::string_view node_id, int64_t revision = 0)
      : record_{"aurora." + std::string(type), std::move(id), time_us, {}} {
    json_.Object().Number("schema_version", kSchemaVersion).Text("type", type).Text("id", record_.uid);
    json_.Number("revision", revision).Text("time", TimeText(time_us));
    Text("node_id", node_id);
  }

  dialect::JsonWriter& json() { return json_; }

  RecordWriter& Text(std::string_view text) {
    escaped_.clear();
    dialect::AppendEscaped(escaped_, ValidUtf8(text));
    json_.Text(escaped_);
    return *this;
  }
  RecordWriter& Text(std::string_view name, std::string_view text) {
    json_.Name(name);
    return Text(text);
  }

  otlp::LogRecord Finish() {
    json_.EndObject();
    return std::move(record_);
  }

 private:
  otlp::LogRecord record_;
  dialect::JsonWriter json_{record_.body};
  std::string escaped_;
};

void WriteDeclaredFields(const UsageRow& row, RecordWriter& out) {
  for (const schema::UsageField& field : schema::kUsageFields) {
    if (field.shown != schema::Shown::kEverywhere) {
      continue;
    }
    if (field.is_text()) {
      out.Text(field.name, row.*field.text);
    } else if (field.form == schema::UsageForm::kFlag) {
      out.json().Bool(field.name, row.*field.number != 0);
    } else {
      out.json().Number(field.name, row.*field.number);
    }
  }
}

void WriteAttempts(const UsageRow& row, RecordWriter& out) {
  std::vector<schema::UsageAttempt> attempts;
  schema::ReadAttempts(row, &attempts);
  out.json().Array("attempt_log");
  for (const schema::UsageAttempt& attempt : attempts) {
    out.json().Object();
    out.Text("provider", attempt.provider).Text("model", attempt.model);
    out.Text("credential_id", attempt.credential_id).Text("failure", attempt.failure);
    out.json().Number("status", attempt.status).Number("duration_ms", attempt.duration_ms).EndObject();
  }
  out.json().EndArray();
}

void WriteFindings(std::string_view findings, RecordWriter& out) {
  out.json().Array("findings");
  for (schema::UsageFinding finding; schema::TakeFinding(findings, finding);) {
    out.json().Object();
    out.Text("guardrail", finding.guardrail).Text("rule", finding.rule);
    out.Text("effect", finding.effect).Text("position", finding.position);
    out.json().Bool("monitored", finding.monitored).EndObject();
  }
  out.json().EndArray();
}

}  // namespace

otlp::LogRecord RecordOf(const UsageRow& row, int64_t revision, const CallerNames& names) {
  RecordWriter out("usage", RecordId(row), row.started_at_us, row.node_id, revision);
  UsageRow shown = row;
  if (erasure::IsErased(row)) {
    shown.request_id = erasure::kErasedMark;
  }
  WriteDeclaredFields(shown, out);
  out.Text("auth_key_name", names.auth_key_name).Text("team", names.team).Text("person", names.person);
  out.Text("cost_source", NameAt(schema::kCostSources, row.cost_source));
  out.Text("service_tier", NameAt(model::kServiceTierNames, row.service_tier));
  out.json().Bool("cache_hit", row.cost_source == schema::kCostOfCacheHit);
  out.json().Bool("unpriced", schema::IsUnpriced(row)).Array("tags");
  for (std::string_view tags = row.tags; !tags.empty();) {
    out.Text(TakeTag(tags));
  }
  out.json().EndArray();
  WriteAttempts(row, out);
  WriteFindings(row.findings, out);
  return out.Finish();
}

otlp::LogRecord RecordOf(const AuditRow& row, std::string_view node_id) {
  RecordWriter out("audit", RecordId(row.seq, {node_id, row.hash}), row.at_ms * 1000, node_id);
  out.json().Number("seq", row.seq).Text("hash", crypto::HexLower(row.hash));
  out.Text("actor", row.actor).Text("address", row.address).Text("action", row.action);
  out.Text("kind", row.kind).Text("entity_id", row.entity_id).Text("detail", row.detail);
  return out.Text("before", row.before).Text("after", row.after).Finish();
}

otlp::LogRecord RecordOf(const TextRow& row, std::string_view node_id) {
  RecordWriter out("content", RecordId(row.started_at_us, {row.auth_key_id, row.request_id, row.request, row.response}),
                   row.started_at_us, node_id);
  out.Text("request_id", row.request_id).Text("auth_key_id", row.auth_key_id);
  return out.Text("request", row.request).Text("response", row.response).Finish();
}

otlp::LogRecord RejectionOf(const otlp::LogRecord& record, std::string_view node_id) {
  RecordWriter out("rejection", RecordId(0, {record.uid}), record.time_us, node_id);
  return out.Text("rejected_id", record.uid).Text("rejected_event", record.event).Finish();
}

}  // namespace aurora::records
