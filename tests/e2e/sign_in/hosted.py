"""Mocks of five hosted identity providers. Each differs from OpenID Connect as its manual or its known errors say."""

from __future__ import annotations

import base64
import hashlib
import json
import secrets
import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import unquote_plus, urlencode, urlsplit

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from support.issuer import encoded
from support.sign_in import query_of
from support.upstream import Call, Connection, Mock

Form = dict[str, str]
Json = dict[str, Any]
SECRET = "a secret+with:signs~"
BASIC, POST, JWT = "client_secret_basic", "client_secret_post", "private_key_jwt"


def part_of(token: str, index: int) -> bytes:
    return base64.urlsafe_b64decode(token.split(".")[index] + "==")


@dataclass
class Rejection(Exception):
    error: str
    description: str = ""
    status: int = 400

    def body(self) -> Form:
        return {"error": self.error} | ({"error_description": self.description} if self.description else {})


class Provider(Mock):
    """The person ann is signed in, and is a member of `groups`."""

    path = ""  # of the issuer
    scopes = ("openid", "email", "profile", "offline_access")
    methods = (BASIC, POST, JWT)  # in the metadata
    registered = (BASIC, POST)  # for the clients
    wrong_client = ("invalid_client", "Client authentication failed.", 401)
    wrong_grant = ("invalid_grant", "The grant is invalid or expired.", 400)
    groups_claim = "groups"
    rotates = False
    key_id: str | None = None  # of the client's key

    def __init__(self) -> None:
        self.key = rsa.generate_private_key(65537, 2048)
        self.redirects: dict[str, str] = {}  # by client
        self.certificate: x509.Certificate | None = None
        self.groups, self.more_claims = ["engineering", "platform"], {}
        self.assigned, self.user_info_status = True, 200
        self.grants: dict[str, Form] = {}  # the authorization request of each code and token
        self.used: list[str] = []  # methods of authentication
        self.assertions: set[str] = set()
        super().__init__(keep_alive=False)

    @property
    def issuer(self) -> str:
        return self.url + self.path

    def handle(self, connection: Connection, call: Call) -> None:
        target, form = urlsplit(call.target), query_of("?" + call.body.decode())
        credential = next((line.split()[2] for line in call.head.splitlines() if line.startswith("Authorization:")), "")
        if target.path == "/authorize":
            return self.authorize(connection, query_of(f"?{target.query}"))
        modulus = encoded(self.key.public_key().public_numbers().n.to_bytes(256, "big"))
        pages = {
            f"{self.path.rstrip('/')}/.well-known/openid-configuration": self.metadata,
            "/.well-known/oauth-authorization-server": self.metadata,
            "/keys": lambda: {"keys": [{"kty": "RSA", "kid": "k", "n": modulus, "e": "AQAB"}]},
            "/token": lambda: self.token(self.authenticate(form, credential), form),
            "/userinfo": lambda: self.user_info(self.grants[credential]),
        }
        pages["/oauth2/v2.0/token"] = pages["/token"]
        try:
            connection.answer(json.dumps(pages.get(target.path, dict)()), 200 if target.path in pages else 404)
        except Rejection as rejection:
            connection.answer(json.dumps(rejection.body()), rejection.status)

    def metadata(self) -> Json:
        return {
            "issuer": self.issuer,
            "authorization_endpoint": f"{self.url}/authorize",
            "token_endpoint": f"{self.url}/token",
            "userinfo_endpoint": f"{self.url}/userinfo",
            "jwks_uri": f"{self.url}/keys",
            "scopes_supported": self.scopes,
            "token_endpoint_auth_methods_supported": self.methods,
        }

    def authorize(self, connection: Any, query: Form) -> None:
        if self.redirects.get(query["client_id"]) != query["redirect_uri"]:
            return connection.answer("The redirect URI is not registered.", 400)
        try:
            self.check_request(query)
            result = {"code": self.issue(query)}
        except Rejection as rejection:
            result = rejection.body()
        back = f"{query['redirect_uri']}?{urlencode(result | {'state': query['state']})}"
        connection.answer("", 302, f"connection: close\r\nlocation: {back}\r\n")

    def check_request(self, query: Form) -> None:
        if unknown := set(query["scope"].split()) - set(self.scopes):
            raise Rejection("invalid_scope", f"Some requested scopes were invalid: {unknown}")
        if not self.assigned:
            raise Rejection("access_denied", "User is not assigned to the client application.")

    def issue(self, grant: Form) -> str:
        self.grants[token := secrets.token_urlsafe()] = grant
        return token

    def authenticate(self, form: Form, basic: str) -> str:
        [method] = [
            m
            for m, sent in ((BASIC, basic), (POST, "client_secret" in form), (JWT, "client_assertion" in form))
            if sent
        ]
        self.used.append(method)
        if method not in self.registered:
            raise Rejection(*self.wrong_client)
        if method == JWT:
            return self.check_assertion(form)
        pair = map(unquote_plus, base64.b64decode(basic).decode().split(":"))
        client, secret = pair if basic else (form["client_id"], form["client_secret"])
        if secret != SECRET:
            raise Rejection(*self.wrong_client)
        return client

    def assertion_audience(self) -> str:
        return f"{self.url}/token"

    def check_assertion(self, form: Form) -> str:
        token = form["client_assertion"]
        signed, claims = token.rpartition(".")[0].encode(), json.loads(part_of(token, 1))
        self.certificate.public_key().verify(part_of(token, 2), signed, padding.PKCS1v15(), hashes.SHA256())
        assert form["client_assertion_type"] == "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
        assert json.loads(part_of(token, 0)).get("kid") == self.key_id
        fresh = (
            claims["jti"] not in self.assertions and len(claims["jti"]) <= 64 and 0 < claims["exp"] - time.time() <= 300
        )
        self.assertions.add(claims["jti"])
        if not fresh or claims["aud"] != self.assertion_audience() or claims["iss"] != claims["sub"]:
            raise Rejection("invalid_client", "The client assertion is not valid.", 401)
        return str(claims["sub"])

    def token(self, client: str, form: Form) -> Json:
        first = form["grant_type"] == "authorization_code"
        take = self.grants.pop if first or self.rotates else self.grants.get
        grant = take(form["code" if first else "refresh_token"], {})
        proof = (encoded(hashlib.sha256(form.get("code_verifier", "").encode()).digest()), form.get("redirect_uri"))
        if (
            grant.get("client_id") != client
            or not self.assigned
            or (first and proof != (grant["code_challenge"], grant["redirect_uri"]))
        ):
            raise Rejection(*self.wrong_grant)
        nonce = {"nonce": grant.get("nonce")} if first else {}
        id_token = self.sign(aud=client, **nonce, **self.id_claims(grant))
        tokens = {"access_token": self.issue(grant), "id_token": id_token, "token_type": "Bearer", "expires_in": 3600}
        renews = self.is_offline(grant) and (first or self.rotates)
        return tokens | ({"refresh_token": self.issue(grant)} if renews else {})

    def sign(self, **claims: Any) -> str:
        claims |= {"iss": self.issuer, "iat": int(time.time()), "exp": int(time.time()) + 3600}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "k"}, claims))
        return f"{signed}.{encoded(self.key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"

    def is_offline(self, grant: Form) -> bool:
        return "offline_access" in grant["scope"]

    def profile(self, grant: Form) -> Json:
        email = {"email": "ann@example.com", "email_verified": True} if "email" in grant["scope"] else {}
        return {"sub": "1"} | email | self.more_claims

    def id_claims(self, grant: Form) -> Json:
        return self.profile(grant) | ({self.groups_claim: self.groups} if self.groups else {})

    def user_info(self, grant: Form) -> Json:
        if self.user_info_status != 200:
            raise Rejection("invalid_token", status=self.user_info_status)
        return self.profile(grant)


class Entra(Provider):
    path = "/TENANT_ID/v2.0"
    wrong_client = ("invalid_client", "AADSTS7000215: Invalid client secret provided.\r\nTrace ID: 1", 401)
    api = "api://DEVELOPERS_ID/use"

    def reject_resource(self, parameters: Form) -> None:
        if "resource" in parameters:
            raise Rejection("invalid_request", "AADSTS901002: The 'resource' request parameter is not supported.")

    def check_request(self, query: Form) -> None:
        self.reject_resource(query)
        if query.get("prompt") == "consent":  # in a tenant whose users may not consent
            raise Rejection("access_denied", "AADSTS90094: Admin consent is required.")
        super().check_request(query | {"scope": query["scope"].replace(self.api, "")})

    def check_assertion(self, form: Form) -> str:
        thumbprint = json.loads(part_of(form["client_assertion"], 0)).get("x5t")
        if thumbprint != encoded(self.certificate.fingerprint(hashes.SHA1())) or "client_id" not in form:
            raise Rejection("invalid_client", "AADSTS700027: The certificate is not registered.", 401)
        return super().check_assertion(form)

    def token(self, client: str, form: Form) -> Json:
        self.reject_resource(form)
        for_api = self.api in self.grants.get(form.get("assertion", form.get("refresh_token", "")), {}).get("scope", "")
        if form.get("requested_token_use") == "on_behalf_of":
            if not for_api:
                raise Rejection("invalid_grant", "AADSTS50013: Assertion failed signature validation.")
            return {"access_token": f"for-{form['scope']}", "expires_in": 3600}
        if for_api and self.api not in form.get("scope", ""):
            raise Rejection("invalid_request", "AADSTS90009: Application is requesting a token for itself.")
        return super().token(client, form)

    def id_claims(self, grant: Form) -> Json:
        claims = {"sub": "1"} | ({"oid": "ann-oid"} if "profile" in grant["scope"] else {})
        if len(self.groups) > 200:
            return claims | {"_claim_names": {"groups": "src1"}, "_claim_sources": {"src1": {"endpoint": self.url}}}
        return claims | ({"groups": [f"{name.upper()}_ID" for name in self.groups]} if self.groups else {})

    def user_info(self, grant: Form) -> Json:
        if self.api in grant["scope"]:
            raise Rejection("InvalidAuthenticationToken", status=401)
        return super().user_info(grant)


class Okta(Provider):
    scopes = (*Provider.scopes, "groups")
    registered = (BASIC,)
    rotates = True

    def authenticate(self, form: Form, basic: str) -> str:
        if "client_id" in form and (basic or "client_assertion" in form):
            raise Rejection("invalid_request", "Cannot supply multiple client credentials.", 401)
        return super().authenticate(form, basic)

    def id_claims(self, grant: Form) -> Json:
        return {name: value for name, value in self.profile(grant).items() if name != "email_verified"}

    def user_info(self, grant: Form) -> Json:
        return super().user_info(grant) | ({"groups": self.groups} if "groups" in grant["scope"] else {})


class Google(Provider):
    scopes = ("openid", "email", "profile")
    methods = (POST, BASIC)

    def is_offline(self, grant: Form) -> bool:
        return (grant.get("access_type"), grant.get("prompt")) == ("offline", "consent")

    def id_claims(self, grant: Form) -> Json:
        return self.profile(grant) | ({"hd": "example.com"} if self.groups else {})


class Auth0(Provider):
    path = "/"
    registered = (POST,)
    wrong_client = ("access_denied", "Unauthorized", 401)
    wrong_grant = ("invalid_grant", "Unknown or invalid refresh token.", 403)
    groups_claim = "https://example.com/roles"
    rotates = True

    def assertion_audience(self) -> str:
        return self.issuer


class Cognito(Provider):
    path = "/POOL_ID"
    scopes = ("openid", "email", "phone", "profile")
    methods = (BASIC, POST)
    wrong_client = ("invalid_client", "", 400)
    groups_claim = "cognito:groups"

    def is_offline(self, grant: Form) -> bool:
        return True

    def user_info(self, grant: Form) -> Json:
        return {name: str(value).lower() for name, value in super().user_info(grant).items()}


PROVIDERS = {"Entra ID": Entra, "Okta": Okta, "Google": Google, "Auth0": Auth0, "Cognito": Cognito}
