// An OpenID provider on loopback: node oidc.mjs HOST PORT CALLBACK ALGORITHM. Everybody may sign in.
// alice is of the group platform, bob of search, dora of ads and search, everybody else of none. Each start has new keys.
import { text } from "node:stream/consumers";

import { exportJWK, generateKeyPair } from "jose";
import Provider from "oidc-provider";

const [, , host, port, callback, algorithm] = process.argv;
const { privateKey } = await generateKeyPair(algorithm, { extractable: true });
const key = { ...(await exportJWK(privateKey)), alg: algorithm, use: "sig", kid: `k${Date.now()}` };
const groups = { alice: ["platform"], bob: ["search"], dora: ["ads", "search"] };
const code = { grant_types: ["authorization_code", "refresh_token"], response_types: ["code"] };

const provider = new Provider(`http://${host}:${port}`, {
  clients: [
    {
      ...code,
      client_id: "aurora",
      client_secret: "e2e-client-secret",
      redirect_uris: [callback],
      id_token_signed_response_alg: algorithm,
    },
    {
      ...code,
      client_id: "aurora-ctl",
      application_type: "native",
      token_endpoint_auth_method: "none",
      redirect_uris: ["http://127.0.0.1/callback"],
      id_token_signed_response_alg: algorithm,
    },
  ],
  claims: { openid: ["sub"], email: ["email"], groups: ["groups"] },
  conformIdTokenClaims: false,
  cookies: { keys: ["e2e"] },
  features: { devInteractions: { enabled: false } }, // their pages load fonts from the internet
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, email: `${id}@example.com`, groups: groups[id] ?? [] }),
  }),
  interactions: { url: (_, interaction) => `/interaction/${interaction.uid}` },
  // Everybody agrees to everything.
  loadExistingGrant: async ({ oidc }) => {
    const grant = new oidc.provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope("openid email groups offline_access");
    await grant.save();
    return grant;
  },
  jwks: { keys: [key] },
  pkce: { required: () => true },
});

const page = `<!doctype html><title>Who are you?</title><form method="post" action="">
<input name="login"><button type="submit">Continue</button></form>`;

provider.use(async (ctx, next) => {
  if (!ctx.path.startsWith("/interaction/")) return next();
  if (ctx.method === "GET") {
    ctx.type = "html";
    ctx.body = page;
    return undefined;
  }
  const login = new URLSearchParams(await text(ctx.req)).get("login");
  ctx.respond = false;
  return provider.interactionFinished(ctx.req, ctx.res, { login: { accountId: login }, consent: {} });
});
provider.listen(Number(port), host, () => console.log("up"));
