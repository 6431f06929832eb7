"""The rule of tools/lint that keeps the members of the providers' protocols in their readers."""

from __future__ import annotations

import re

# Names such as "content", "type" and "finish_reason" are missing, because other formats have them too.
MEMBERS = """
    messages contents choices candidates tool_calls tool_call_id tool_use_id call_id functionCall functionResponse
    toolUse toolUseId toolResult content_block partial_json stop_reason stopReason finishReason systemInstruction
    reasoning_content
    system_instruction
""".split()
QUOTED_MEMBER = re.compile(rf'"({"|".join(MEMBERS)})\\?"')

READERS = ("dataplane/translate/", "dataplane/http/roles/", "dataplane/http/payload/", "tools/demo-provider/", "tests/")
# These files are older than the rule. Add none.
EXEMPT = """
    dataplane/base/types/endpoint.h dataplane/base/types/findings.cc dataplane/cache/response.cc
    dataplane/guardrails/content/call_numbers.cc dataplane/guardrails/content/events.cc
    dataplane/guardrails/content/indexes.cc dataplane/guardrails/content/items.cc
    dataplane/guardrails/content/talk.cc dataplane/guardrails/engine/body_check.cc
    dataplane/guardrails/engine/clean_messages.cc dataplane/guardrails/engine/conversation.cc
    dataplane/guardrails/engine/guard_step.cc dataplane/guardrails/engine/plain_chat.cc
    dataplane/guardrails/engine/prompt.cc dataplane/guardrails/engine/rest_event.cc
    dataplane/guardrails/engine/stream_check.cc dataplane/guardrails/engine/withholding.cc
    dataplane/guardrails/remote/chat_models.cc dataplane/mcp/gateway/protocol/texts.cc
    dataplane/objects/isolation/record_filter.cc dataplane/plan/replay/guardrail_trial.cc
    dataplane/proxy/admission/other_models.cc dataplane/telemetry/tracing/response_summary.cc
    dataplane/websocket/sessions/realtime/connect.cc dataplane/websocket/sessions/responses/session.cc
""".split()


def misplaced_member(path: str, code: str) -> str | None:
    """Returns a member of a protocol that this line of C++ spells although its file may not."""
    found = QUOTED_MEMBER.search(code)
    return found[1] if found and not path.startswith(READERS) and path not in EXEMPT else None
