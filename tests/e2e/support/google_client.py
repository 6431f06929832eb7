"""google-genai in both of its modes, always with credentials of its own, so that it searches for none."""

from typing import Any

from google import genai
from google.oauth2.credentials import Credentials


def gemini_client(url: str, key: str, **options: Any) -> Any:
    return genai.Client(vertexai=False, api_key=key, http_options={"base_url": url, **options})


def vertex_client(url: str, key: str) -> Any:
    return genai.Client(
        vertexai=True,
        project="theirs",
        location="us-east1",
        credentials=Credentials(key),
        http_options={"base_url": url},
    )
