"""The request and response types of the six official SDKs, in one form, and a walk that names their parts.

A field is named by its path, such as `messages.content.text`, and a variant by its `type`: `messages.content[image]`.
"""

import collections.abc
import enum
import inspect
import types
import typing
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Any

import botocore.model
import botocore.session
import pydantic
import typing_extensions

LISTS = (list, collections.abc.Iterable, collections.abc.Sequence)
SAMPLES = {str: "aGk=", bytes: "aGk=", int: 3, float: 0.5, bool: True}
BOTO_SAMPLES = {"string": "aGk=", "blob": "aGk=", "integer": 3, "long": 3, "float": 0.5, "boolean": True}


@dataclass(eq=False)
class Shape:
    """One alternative of a type: an object with `fields`, a list of `item`, or one of `values`."""

    fields: dict[str, Any] = field(default_factory=dict)
    required: list[str] = field(default_factory=list)
    item: Any = None
    values: list[Any] = field(default_factory=list)
    is_enum: bool = False
    has_variants: bool = True  # Converse has a member for each variant, and `type` is a field like others

    def tags(self) -> list[str]:
        shapes = shapes_of(self.fields["type"]) if self.has_variants and "type" in self.fields else []
        return [value for shape in shapes if shape.is_enum for value in shape.values]


def shapes_of(kind: Any) -> list[Shape]:
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    if isinstance(kind, Shape):
        return [kind]
    if isinstance(kind, botocore.model.Shape):
        return [boto_shape(kind)]
    if isinstance(kind, typing_extensions.TypeAliasType):
        return shapes_of(kind.__value__)
    if origin in (typing.Union, types.UnionType):
        return [shape for argument in arguments if argument is not type(None) for shape in shapes_of(argument)]
    if origin in (typing.Annotated, typing.Required, typing.NotRequired):
        return shapes_of(arguments[0])
    if origin is typing.Literal:
        return [Shape(values=list(arguments), is_enum=True)]
    if origin in LISTS:
        return [Shape(item=arguments[0])]
    return [class_shape(kind) if inspect.isclass(kind) else Shape(values=[{"type": "object"}])]


@cache
def class_shape(kind: type) -> Shape:
    if issubclass(kind, enum.Enum):
        return Shape(values=[member.value for member in kind], is_enum=True)
    if typing_extensions.is_typeddict(kind):
        hints = typing.get_type_hints(kind, include_extras=True)
        return Shape(hints, [name for name, hint in hints.items() if typing.get_origin(hint) is typing.Required])
    if issubclass(kind, pydantic.BaseModel) and kind is not pydantic.BaseModel:
        if "ForwardRef" in str(kind.model_fields):
            kind.model_rebuild()
        fields = {f.alias or name: f.annotation for name, f in kind.model_fields.items()}
        return Shape(fields, [f.alias or name for name, f in kind.model_fields.items() if f.is_required()])
    return Shape(values=[SAMPLES.get(kind, {"type": "object"})])


def boto_shape(kind: Any) -> Shape:
    if kind.type_name == "structure" and kind.members:
        return Shape(dict(kind.members), list(kind.required_members), has_variants=False)
    if kind.type_name == "list":
        return Shape(item=kind.member)
    if getattr(kind, "enum", None):
        return Shape(values=list(kind.enum), is_enum=True)
    return Shape(values=[{} if kind.type_name == "structure" else BOTO_SAMPLES.get(kind.type_name, {"type": "object"})])


def gemini_request() -> Shape:
    """The SDK has no type for the body. It spreads GenerateContentConfig over the body and its generationConfig."""
    from google.genai import types as google

    generation = class_shape(google.GenerationConfig).fields
    generation = generation | {"imageConfig": google.ImageConfig}
    config = class_shape(google.GenerateContentConfig).fields
    local = ("httpOptions", "shouldReturnHttpResponse", "automaticFunctionCalling")
    fields = {name: kind for name, kind in config.items() if name not in generation and name not in local}
    fields |= {"contents": list[google.Content], "systemInstruction": google.Content, "tools": list[google.Tool]}
    return Shape(fields | {"generationConfig": google.GenerationConfig})


def roots() -> dict[str, tuple[list[Any], list[Any]]]:
    """For each protocol the types of a request, and those of a response and of a stream's events."""
    import anthropic.types as claude
    import anthropic.types.beta as beta
    import cohere
    from cohere.v2.client import V2Client
    from google.genai import types as google
    from openai.types import chat, responses

    bedrock = botocore.session.get_session().get_service_model("bedrock-runtime")
    whole, stream = bedrock.operation_model("Converse"), bedrock.operation_model("ConverseStream")
    arguments = typing.get_type_hints(V2Client.chat)
    return {
        "chat": ([chat.CompletionCreateParams], [chat.ChatCompletion, chat.ChatCompletionChunk]),
        "responses": ([responses.ResponseCreateParams], [responses.Response, responses.ResponseStreamEvent]),
        "messages": (
            [claude.MessageCreateParams, beta.MessageCreateParams],
            [claude.Message, claude.RawMessageStreamEvent, beta.BetaMessage, beta.BetaRawMessageStreamEvent],
        ),
        "gemini": ([gemini_request()], [google.GenerateContentResponse]),
        "converse": ([whole.input_shape, stream.input_shape], [whole.output_shape, stream.output_shape]),
        "cohere": (
            [Shape({name: kind for name, kind in arguments.items() if name not in ("request_options", "return")})],
            [cohere.V2ChatResponse, cohere.V2ChatStreamResponse],
        ),
    }


def sample_of(kind: Any, filled: bool = True) -> Any:
    """A small value with the required members. `filled`: an object has at least one."""
    shape = shapes_of(kind)[0]
    if not shape.fields:
        return [sample_of(shape.item)] if shape.item else shape.values[-1] if shape.values else {}
    if "fileUri" in shape.fields:  # Google's SDK marks nothing as required
        return {"fileUri": "https://example.com/a.png", "mimeType": "image/png"}
    names = shape.required + [name for name in ("role",) if name in shape.fields]
    names = names or list(shape.fields)[: int(filled)]
    return {name: sample_of(shape.fields[name]) for name in names} | ({"type": shape.tags()[0]} if shape.tags() else {})


Place = Callable[[Any], Any]  # returns a document that has the given value at one place


@dataclass
class Part:
    name: str
    kind: Any
    place: Place
    tag: str = ""  # of a variant

    def sample(self) -> Any:
        return sample_of(self.kind, False) | {"type": self.tag} if self.tag else sample_of(self.kind)

    def with_member(self, name: str, value: Any) -> Any:
        others = self.sample() if self.tag else sample_of(self.kind, False) if self.name else {}
        return self.place(others | {name: value})


def walk(part: Part, inside: dict[str, str | None], above: tuple[str, ...] = ()) -> Iterator[Part]:
    """Yields what `part` contains. `inside` has the path of a part's contents, or None if the walk skips them."""
    for shape in shapes_of(part.kind) if above.count(part.name) < 2 else []:
        if shape.item:
            yield from walk(Part(part.name, shape.item, lambda value: part.place([value])), inside, above)
        for tag in (shape.tags() or [""]) if shape.fields else []:
            variant = Part(f"{part.name}[{tag}]" if tag else part.name, shape, part.place, tag)
            if tag:
                yield variant
            for name, kind in shape.fields.items() if not tag or inside.get(variant.name) else ():
                if tag and name == "type":
                    continue
                path = f"{variant.name if f'{variant.name}.{name}' in inside else part.name}.{name}".lstrip(".")
                yield Part(path, kind, partial(variant.with_member, name))
                if below := inside.get(path):
                    yield from walk(Part(below, kind, partial(variant.with_member, name)), inside, (*above, part.name))
