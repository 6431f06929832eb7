"""The active node changes while a webhook checks a request, which then starts again on the next one."""

from support.failover import ActivePassive
from support.node import Node
from support.wire import Rig, whole

STORED = "resp_0123456789abcdef0123456789abcdef"


def test_a_team_keeps_its_stored_response():
    rig, sent = Rig({}), []
    toml = rig.node.toml.replace("[providers.responses]\n", "[providers.responses]\ndeny_unowned_objects = true\n")
    rig.node.stop()
    cluster = ActivePassive(make=lambda host, **env: Node(toml, host, **env))

    def respond(connection, _provider, body):
        sent.append(body)
        connection.send(whole({"id": STORED, "object": "response", "status": "completed", "store": True, "output": []}))

    def switch_over():
        rig.before_verdict = lambda: None
        rig.node.ctl("failover", "to", cluster.id(next(node for node in cluster.nodes if node is not rig.node)))

    def post(**more):
        with rig.connect(key) as client:
            client.send(("/v1/responses", {"model": rig.models["responses"], "input": "hi", **more}))
            return client.read()

    try:
        cluster.start()
        cluster.await_successors()
        rig.node, rig.respond = cluster.leader(), respond
        key = rig.key()
        rig.guardrail("hook", "webhook", direction="input", config={"url": f"{rig.url}/hook", "timeout_ms": 30000})
        first = post().json()["id"]
        rig.before_verdict = switch_over
        response = post(previous_response_id=first)
        assert response.status == 200, response.body
        assert cluster.leader() is not rig.node
        assert first != STORED and len(sent) == 2 and f'"{STORED}"'.encode() in sent[1]
    finally:
        cluster.stop()
        rig.upstream.stop()
