// A company's OpenID provider, which rotates refresh tokens: node company.mjs HOST PORT CALLBACK.
// It also exchanges tokens (RFC 8693) and registers clients, as the authorization server of an MCP server does.
// POST /control changes `state` and returns it. GET /whose?token=T names the account and audience of an access token.
import { randomUUID } from "node:crypto";
import { json, text } from "node:stream/consumers";

import { exportJWK, generateKeyPair } from "jose";
import Provider, { errors } from "oidc-provider";

const [, , host, port, callback] = process.argv;
const { privateKey } = await generateKeyPair("RS256", { extractable: true });
const kExchange = "urn:ietf:params:oauth:grant-type:token-exchange";
const kAccessToken = "urn:ietf:params:oauth:token-type:access_token";
// accounts: claims that differ from the defaults, or null for a disabled account. status: of every request, if not 0.
const state = { accounts: {}, status: 0, revoked: [], grants: [], issued: [] };
const exchanged = new Map();

const provider = new Provider(`http://${host}:${port}`, {
  clients: [
    {
      client_id: "developers",
      client_secret: "e2e-sign-in-secret",
      grant_types: ["authorization_code", "refresh_token", kExchange],
      redirect_uris: [callback],
    },
  ],
  claims: { openid: ["sub"], email: ["email", "email_verified"], groups: ["groups", "hasgroups"] },
  cookies: { keys: ["e2e"] },
  features: {
    devInteractions: { enabled: false }, // their pages load fonts from the internet
    registration: { enabled: true },
    resourceIndicators: { getResourceServerInfo: (_, audience) => ({ audience, scope: "tools" }) },
  },
  findAccount: (_, id) =>
    state.accounts[id] === null
      ? undefined
      : { accountId: id, claims: () => ({ sub: id, email: `${id}@example.com`, groups: ["eng"], ...state.accounts[id] }) },
  interactions: { url: (_, interaction) => `/interaction/${interaction.uid}` },
  issueRefreshToken: (_, client, code) => client.clientId !== "developers" || code.scopes.has("offline_access"),
  jwks: { keys: [{ ...(await exportJWK(privateKey)), alg: "RS256", use: "sig", kid: randomUUID() }] },
  loadExistingGrant: async ({ oidc }) => {
    const grant = new oidc.provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope("openid email groups offline_access tools");
    if (oidc.params.resource) grant.addResourceScope(oidc.params.resource, "tools");
    await grant.save();
    return grant;
  },
  pkce: { required: () => true },
  rotateRefreshToken: true,
  scopes: ["openid", "offline_access", "tools"],
});

provider.registerGrantType(
  kExchange,
  async (ctx) => {
    const { subject_token, subject_token_type, resource, audience } = ctx.oidc.params;
    const subject = await provider.AccessToken.find(subject_token);
    if (!subject || subject_token_type !== kAccessToken) throw new errors.InvalidRequest("subject_token");
    if (audience === "forbidden") throw new errors.InvalidTarget();
    const access_token = randomUUID();
    exchanged.set(access_token, { accountId: subject.accountId, aud: audience ?? resource });
    ctx.body = { access_token, issued_token_type: kAccessToken, token_type: "Bearer", expires_in: 300 };
  },
  ["subject_token", "subject_token_type", "resource", "audience"],
);

const page = `<!doctype html><title>Who are you?</title><form method="post" action="">
<input name="login"><button type="submit">Continue</button></form>`;

provider.use(async (ctx, next) => {
  if (ctx.path === "/control") {
    const { accounts, ...rest } = await json(ctx.req);
    Object.assign(state.accounts, accounts);
    ctx.body = Object.assign(state, rest);
  } else if (ctx.path === "/whose") {
    const token = exchanged.get(ctx.query.token) ?? (await provider.AccessToken.find(ctx.query.token));
    ctx.body = state.revoked.includes(ctx.query.token) ? {} : { account: token?.accountId, audience: token?.aud };
  } else if (state.status) {
    ctx.status = state.status;
  } else if (!ctx.path.startsWith("/interaction/")) {
    await next();
    if (ctx.path !== "/token") return;
    state.grants.push(ctx.oidc.params?.grant_type);
    state.issued.push(...[ctx.body.access_token, ctx.body.refresh_token].filter(Boolean));
  } else if (ctx.method === "GET") {
    ctx.type = "html";
    ctx.body = page;
  } else {
    const accountId = new URLSearchParams(await text(ctx.req)).get("login");
    ctx.respond = false;
    await provider.interactionFinished(ctx.req, ctx.res, { login: { accountId }, consent: {} });
  }
});
provider.listen(Number(port), host, () => console.log("up"));
