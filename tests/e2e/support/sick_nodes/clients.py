"""Clients that send on schedule through each balancer, whatever the responses are, and never retry."""

from __future__ import annotations

import http.client
import itertools
import json
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass

from support.node import Response, until

TIMEOUT_S = 40


def post(address: tuple[str, int], key: str, body: str, timeout: float) -> Response:
    """The timeout also ends a stream that sends nothing but keep-alive comments."""
    deadline = time.monotonic() + timeout
    headers = {"authorization": f"Bearer {key}", "content-type": "application/json"}
    with closing(http.client.HTTPConnection(*address, timeout=timeout)) as connection:
        connection.request("POST", "/v1/chat/completions", body, headers)
        response, content = connection.getresponse(), b""
        while part := response.read1():
            if time.monotonic() > deadline:
                raise TimeoutError
            content += part
    return Response(response.status, {}, content)


@dataclass
class Sample:
    balancer: str
    began: float
    is_long: bool  # The provider was asked to take its time.
    ended: float | None = None
    error: str = ""

    @property
    def seconds(self) -> float:
        return (self.ended or time.monotonic()) - self.began


class Clients:
    """Successive requests go through all combinations of the models and of streaming."""

    def __init__(self, balancers: dict[str, tuple[str, int]], key: str, models: Sequence[str], size: int) -> None:
        self.balancers, self.key, self.prompt = balancers, key, "word " * (size // 5)
        self.variants = itertools.cycle(itertools.product(models, (False, True)))
        self.samples: list[Sample] = []
        self.sending, self.stopped = threading.Lock(), threading.Event()

    def start(self, per_second: float) -> None:
        def keep_sending() -> None:
            while not self.stopped.wait(1 / per_second):
                with self.sending:
                    self.send()

        self.thread = threading.Thread(target=keep_sending, daemon=True)
        self.thread.start()

    def stop(self) -> None:
        self.stopped.set()
        self.thread.join()
        self.await_responses()

    @contextmanager
    def paused(self) -> Iterator[None]:
        with self.sending:
            self.await_responses()
            yield

    def await_responses(self) -> None:
        until(lambda: all(sample.ended for sample in self.samples), "all requests end", 3 * TIMEOUT_S)

    def send(self, seconds: int = 0) -> None:
        """Starts one request through each balancer. The provider takes `seconds` for it."""
        model, stream = next(self.variants)
        for balancer in self.balancers:
            sample = Sample(balancer, time.monotonic(), is_long=seconds > 0)
            self.samples.append(sample)
            threading.Thread(target=self._call, args=(sample, model, stream, seconds), daemon=True).start()

    def _call(self, sample: Sample, model: str, stream: bool, seconds: int) -> None:
        message = {"role": "user", "content": f"take {seconds}" if seconds else self.prompt}
        body = {"model": model, "stream": stream, "messages": [message]}
        try:
            response = post(self.balancers[sample.balancer], self.key, json.dumps(body), TIMEOUT_S + seconds)
            if response.status != 200:
                sample.error = f"{response.status} {' '.join(response.body.decode().split())[:220]}"
            elif b'"stop"' not in response.body or (stream and b"[DONE]" not in response.body):
                sample.error = "the response was cut"
        except TimeoutError:
            sample.error = f"no response for {TIMEOUT_S} s"
        except (OSError, http.client.HTTPException) as error:
            sample.error = type(error).__name__
        sample.ended = time.monotonic()

    def failed(self) -> list[Sample]:
        return [sample for sample in self.samples if sample.error]

    def since(self, moment: float) -> list[Sample]:
        return [sample for sample in self.samples if sample.began >= moment]
