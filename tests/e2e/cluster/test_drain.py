"""A drain ends with its last request, whichever sessions are open. Drains of ten minutes: soak_drain.py."""

import signal

from support.elastic import elastic
from support.failover import ActivePassive
from support.mcp_peers import LEGACY, MODERN, Client
from support.node import Node
from support.realtime_provider import KEY, PRICE, Realtime
from websocket_api.test_websocket import VOICE, closed, create, new_key, read_until, session, speak, write
from websocket_api.test_websocket import voice as voice


def add_voice(node: Node, voice: Realtime) -> None:
    spec = {"type": "openai", "base_url": f"http://{voice.host}:9800/v1", "models": ["gpt-realtime"]}
    write(node, "providers/voice", {**spec, "credentials": [{"id": "a", "api_key": KEY}]})
    write(node, "model-pricing/voice%2Fgpt-realtime", PRICE)


def test_a_standby_finishes_a_relayed_turn_and_ends_the_idle_and_endless_sessions(voice: Realtime) -> None:
    cluster = ActivePassive(AURORA_SERVER_STOP_TIMEOUT="660s")
    try:
        active = cluster.start().leader()
        standby = next(node for node in cluster.nodes if node is not active)
        assert "nodes drain" in standby.ctl("nodes", "cordon", check=False).stderr
        add_voice(active, voice)
        key = new_key(active, tools=["*"])

        legacy, modern = (Client([standby.proxy], key["value"], v, "/mcp").start() for v in (LEGACY, MODERN))
        listeners = [legacy.raw(None, method="GET"), modern.send("subscriptions/listen", notifications={})]
        assert [listener.status for listener in listeners] == [200, 200]

        with session(standby, key) as idle, session(standby, key) as busy, session(standby, key, VOICE) as silent:
            create(busy, model="demo-anthropic/demo-slow", input="word " * 80)
            read_until(busy, "response.created")
            assert standby.kill("dataplane", signal.SIGTERM) == 0
            assert read_until(busy, "response.completed")["type"] == "response.completed"
            assert [closed(ws) for ws in (idle, busy, silent)] == [1012] * 3
        assert [len(list(listener.messages())) for listener in listeners] == [0, 1]
    finally:
        cluster.stop()


def test_a_hub_does_not_wait_for_the_realtime_session_of_a_leaf(voice: Realtime) -> None:
    with elastic(names=["n1"], AURORA_SERVER_STOP_TIMEOUT="660s") as cluster:
        hub, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        add_voice(hub, voice)
        key = new_key(hub, rate_limits={"requests_per_day": 100, "tokens_per_day": 1_000_000})
        with session(leaf, key, VOICE) as talking:
            assert speak(talking)["type"] == "response.done"
            assert hub.kill("dataplane", signal.SIGTERM) == 0
