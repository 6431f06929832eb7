"""A provider of OpenAI's Realtime API that keeps a bill. The text of a turn's instructions says what it does."""

from __future__ import annotations

import json
import threading
from http import HTTPStatus
from typing import Any

from websockets.exceptions import ConnectionClosed
from websockets.sync.server import ServerConnection, serve

from support.node import free_address

KEY = "sk-of-the-realtime-provider"
PRICE = {
    "input_per_mtok": 4,
    "cached_input_per_mtok": 0.4,
    "audio_input_per_mtok": 32,
    "cached_audio_input_per_mtok": 0.5,
    "output_per_mtok": 16,
    "audio_output_per_mtok": 64,
}


class Realtime:
    def __init__(self) -> None:
        self.host = free_address()
        self.requests: list[Any] = []
        self.events: list[dict[str, Any]] = []
        self.bill: list[int] = []  # nano-USD of each turn
        self.script: list[dict[str, Any] | None] = []  # the events of the turn "script"; None: wait for the client
        self.transcription_usage: dict[str, Any] | None = {"type": "duration", "seconds": 30}
        self.flood_left = 0  # events of 64 KB
        self.closes: list[tuple[int | None, str | None]] = []
        self.server = serve(self.talk, self.host, 9800, process_request=self.check, max_size=None, compression=None)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def toml(self, name: str = "voice", kind: str = "openai", base: str = "/v1") -> str:
        return (
            f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://{self.host}:9800{base}"\napi_key = "{KEY}"\n'
            'models = ["gpt-realtime"]\n'
        )

    def check(self, connection: ServerConnection, request: Any) -> Any:
        self.requests.append(request)
        path, header, value = (
            ("/openai/v1", "api-key", KEY)
            if "api-key" in request.headers
            else ("/v1", "authorization", f"Bearer {KEY}")
        )
        if request.headers.get(header) != value:
            return connection.respond(HTTPStatus.UNAUTHORIZED, "")
        known = request.path in (f"{path}/realtime?model=gpt-realtime", f"{path}/realtime?intent=transcription")
        return None if known else connection.respond(HTTPStatus.NOT_FOUND, "")

    def usage(self, turn: int) -> dict[str, Any]:
        text, audio, cached_text, cached_audio = 100 + turn, 200 * turn, 64 * (turn > 1), 128 * (turn - 1)
        self.bill.append(
            (text - cached_text) * 4000 + cached_text * 400 + (audio - cached_audio) * 32000 + cached_audio * 500
            + 30 * 16000 + 90 * 64000
        )  # fmt: skip
        cached = {"text_tokens": cached_text, "audio_tokens": cached_audio}
        details = {"text_tokens": text, "audio_tokens": audio, "cached_tokens": cached_text + cached_audio}
        return {
            "input_tokens": text + audio,
            "output_tokens": 120,
            "input_token_details": {**details, "cached_tokens_details": cached},
            "output_token_details": {"text_tokens": 30, "audio_tokens": 90},
        }

    def play(self, connection: ServerConnection) -> None:
        for event in self.script:
            if event is None:
                self.events.append(json.loads(connection.recv()))
            else:
                connection.send(json.dumps({"event_id": "event_1", **event}))

    def talk(self, connection: ServerConnection) -> None:
        def send(kind: str, **more: Any) -> None:
            connection.send(json.dumps({"type": kind, "event_id": "e", **more}))

        turn = 0
        try:
            send(
                "session.created", session={"type": "realtime", "model": "gpt-realtime", "output_modalities": ["audio"]}
            )
            for text in connection:
                self.events.append(event := json.loads(text))
                wish = event.get("response", {}).get("instructions")
                if event["type"] == "session.update":
                    send("session.updated", session=event["session"])
                if event["type"] == "input_audio_buffer.commit":
                    usage = self.transcription_usage
                    send("conversation.item.input_audio_transcription.completed", transcript="hi", usage=usage)
                if (
                    event["type"] not in ("response.create", "input_audio_buffer.commit")
                    or event.get("event_id") == "quiet"
                ):
                    continue
                if wish == "script":
                    self.play(connection)
                    continue
                turn += 1
                send("response.created", response={"id": f"resp_{turn}", "status": "in_progress"})
                if wish == "wait":
                    self.events.append(json.loads(connection.recv()))
                send("response.output_audio.delta", delta="A" * 64000)
                while wish == "flood" and self.flood_left > 0:
                    send("response.output_audio.delta", delta="A" * 64000)
                    self.flood_left -= 1
                if wish == "close":
                    connection.close(4321, "the provider's reason")
                elif wish == "die":
                    connection.close_socket()
                elif wish != "hold":
                    send(
                        "response.done",
                        response={"id": f"resp_{turn}", "status": "completed", "usage": self.usage(turn)},
                    )
        except ConnectionClosed:
            pass
        self.closes.append((connection.close_code, connection.close_reason))

    def stop(self) -> None:
        self.server.shutdown()
