// The table of the calls between nodes: request, response, name and timeout. A new call needs a row
// here and one Dispatcher::Handle. Source: docs/internals/hubs.md#questions. Thread: constants.
// Always: a name is never changed or reused, and messages only gain optional fields.
#pragma once

#include <string>

#include "aurora/v1/admin.pb.h"
#include "controlplane/peers/call.h"

// These are only declared, so that a change to one message does not recompile every caller.
namespace aurora::v1 {
class AuditCopiesRequest;
class AuditCopiesResponse;
class AuditMarksRequest;
class AuditMarksResponse;
class ChangesRequest;
class ChangesResponse;
class CheckAuditRequest;
class ClaimUsage;
class ClaimsFrame;
class CountsConfirmation;
class EnforcingLeaves;
class EnrollmentSync;
class ErasureCall;
class ErasureProgress;
class FailuresRequest;
class FailuresResponse;
class FileVersion;
class HandoverRequest;
class HandoverResponse;
class JobTurn;
class LedgerResponse;
class ReadResponse;
class RecentTraffic;
class RecentTrafficRequest;
class ResponseChunk;
class RestoreRecordsRequest;
class RestoreRecordsResponse;
class RowQuestion;
class TokenUses;
class TurnsRequest;
class UsageBlocksRequest;
class UsageBlocksResponse;
class WebhookQueue;
}  // namespace aurora::v1

namespace aurora::peers {

using Bytes = std::string;

// A query of usage rows may take one second less.
constexpr Duration kQueryTimeout = Duration::Seconds(6);

// Usage. A summary's request and response each join two messages, and a large response comes in chunks.
constexpr Call<Bytes, Bytes> kGetUsageSummary{"GetUsageSummary", kQueryTimeout};
constexpr Call<v1::ResponseChunk, Bytes> kResponseChunk{"ResponseChunk", kQueryTimeout};
constexpr Call<v1::UsageBlocksRequest, v1::UsageBlocksResponse> kUsageBlocks{"UsageBlocks", kQueryTimeout};
constexpr Call<v1::TurnsRequest, Bytes> kConversationTurns{"ConversationTurns", kQueryTimeout};
constexpr Call<v1::ListUsageRequest, v1::ListUsageResponse> kListUsage{"ListUsage", kQueryTimeout};
constexpr Call<v1::ListFindingsRequest, v1::ListFindingsResponse> kListFindings{"ListFindings", kQueryTimeout};
constexpr Call<v1::ExplainRequest, v1::ExplainResponse> kExplain{"Explain", kQueryTimeout};
constexpr Call<v1::RecentTrafficRequest, v1::RecentTraffic> kRecentTraffic{"RecentTraffic", Duration::Seconds(4)};
// The same for a rehearsal, which may read for longer.
constexpr Call<v1::RecentTrafficRequest, v1::RecentTraffic> kTrafficOfHour{"TrafficOfHour", Duration::Seconds(7)};

// The secrets that guardrails have found, and the last uses of admin tokens.
constexpr Call<v1::ListFoundSecretsRequest, v1::ListFoundSecretsResponse> kFoundSecrets{"FoundSecrets", kQueryTimeout};
constexpr Call<Empty, v1::TokenUses> kTokenUses{"TokenUses", Duration::Seconds(2)};

// Counts what an erasure would remove, or waits for a node to finish it. 0.6.0 responds with Unimplemented.
constexpr Call<v1::ErasureCall, v1::ErasureProgress> kErase{"Erase", kQueryTimeout};

// The receiver fetches the caller's usage and audit entries before it responds.
constexpr Call<v1::HandoverRequest, v1::HandoverResponse> kHandover{"Handover", Duration::Seconds(5)};

// Budgets. A data plane gives up on a confirmation after 1 s.
constexpr Call<Empty, v1::CountsConfirmation> kConfirmCounts{"ConfirmCounts", Duration::Millis(1500)};
constexpr Call<Empty, Empty> kReconcileBudgets{"ReconcileBudgets", kQueryTimeout};

// The audit log.
constexpr Call<v1::ListAuditRequest, v1::ListAuditResponse> kListAudit{"ListAudit", kQueryTimeout};
constexpr Call<v1::GetAuditRequest, v1::GetAuditResponse> kGetAudit{"GetAudit", kQueryTimeout};
constexpr Call<v1::CheckAuditRequest, v1::VerifyAuditResponse> kCheckAudit{"CheckAudit", kQueryTimeout};
constexpr Call<v1::AuditMarksRequest, v1::AuditMarksResponse> kAuditMarks{"AuditMarks", kQueryTimeout};
constexpr Call<v1::AuditCopiesRequest, v1::AuditCopiesResponse> kAuditCopies{"AuditCopies", kQueryTimeout};

// The history of changes, and alarms.
constexpr Call<v1::ChangesRequest, v1::ChangesResponse> kChanges{"Changes", Duration::Seconds(1)};
constexpr Call<v1::FailuresRequest, v1::FailuresResponse> kFailures{"Failures", Duration::Seconds(1)};

// Backups, whose calls may wait behind slow reports.
constexpr Call<v1::ClaimsFrame, v1::ClaimsFrame> kLimitTotals{"LimitTotals", Duration::Seconds(30)};
constexpr Call<v1::RestoreRecordsRequest, v1::RestoreRecordsResponse> kRestoreRecords{"RestoreRecords",
                                                                                      Duration::Seconds(30)};

// Admin calls for another node, as encoded ForwardedCall messages. A backup may take long, and the wait ends earlier
// if the node's stream does.
constexpr Call<Bytes, Bytes> kForwarded{"Forwarded", Duration::Seconds(600)};
constexpr Call<Bytes, Bytes> kLeafCall{"LeafCall", Duration::Seconds(600)};

// Stored objects.
constexpr Call<v1::ClaimUsage, v1::LedgerResponse> kClaimUsage{"ClaimUsage", Duration::Seconds(2)};
constexpr Call<v1::ReadResponse, v1::LedgerResponse> kReadResponse{"ReadResponse", Duration::Seconds(2)};
constexpr Call<v1::JobTurn, v1::JobTurn> kOfferJobTurn{"OfferJobTurn", Duration::Seconds(2)};

// An encoded RestoredCall and RestoredPage, which only data planes read. A client's response may wait for this call.
constexpr Call<Bytes, Bytes> kExchangeRestored{"ExchangeRestored", Duration::Millis(500)};

// The response has the ids of the node's encryption keys, one after the other. It is empty if the node is not ready.
constexpr Call<Empty, Bytes> kReadyKeyIds{"ReadyKeyIds", Duration::Seconds(2)};

// The nodes of a cluster with a bucket apply a settings file once they all have it. 0.6.0 responds with Unimplemented.
constexpr Call<Empty, v1::FileVersion> kFileVersion{"FileVersion", Duration::Seconds(2)};

// The OAuth server encrypts these messages, and chooses a timeout for each kind.
constexpr Call<Bytes, Bytes> kSignIn{"SignIn", Duration::Seconds(20)};

// A hub that responds later counts as absent, and then two hubs may send the same event.
constexpr Call<v1::WebhookQueue, v1::WebhookQueue> kSyncWebhooks{"SyncWebhooks", Duration::Seconds(5)};

// The cluster's own CA, and the invitations that the called hub has issued.
constexpr Call<v1::EnrollmentSync, v1::EnrollmentSync> kSyncEnrollment{"SyncEnrollment", Duration::Seconds(2)};
constexpr Call<Empty, v1::ListInvitationsResponse> kListInvitations{"ListInvitations", Duration::Seconds(2)};
constexpr Call<v1::RevokeInvitationRequest, v1::RevokeInvitationResponse> kRevokeInvitation{"RevokeInvitation",
                                                                                            Duration::Seconds(4)};

// Membership and replication, which controlplane/cluster/node serves.
constexpr Call<Empty, v1::ListNodesResponse> kNodes{"Nodes", Duration::Seconds(2)};
constexpr Call<Empty, v1::GetClusterStatusResponse> kStatus{"Status", Duration::Seconds(2)};
constexpr Call<Empty, Empty> kPromote{"Promote", Duration::Seconds(2)};
constexpr Call<v1::RowQuestion, v1::EnforcingLeaves> kLeavesEnforce{"LeavesEnforce", Duration::Seconds(2)};
constexpr Call<v1::RowQuestion, v1::Propagation> kPropagation{"Propagation", Duration::Seconds(2)};
constexpr Call<v1::CordonNodeRequest, v1::CordonNodeResponse> kCordon{"Cordon", Duration::Seconds(5)};
constexpr Call<v1::UncordonNodeRequest, v1::UncordonNodeResponse> kUncordon{"Uncordon", Duration::Seconds(5)};

}  // namespace aurora::peers
