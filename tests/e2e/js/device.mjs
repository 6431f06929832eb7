// The device flow, a refresh and a revocation by the library openid-client: node device.mjs URL.
// It prints the result of each step as a line of JSON, and revokes when its input ends.
import { text } from "node:stream/consumers";

import * as client from "openid-client";

const options = { algorithm: "oauth2", execute: [client.allowInsecureRequests] };
const config = await client.discovery(new URL(process.argv[2]), "aurora-cli", {}, client.None(), options);
const device = await client.initiateDeviceAuthorization(config, {});
console.log(JSON.stringify(device));
const first = await client.pollDeviceAuthorizationGrant(config, device);
const second = await client.refreshTokenGrant(config, first.refresh_token);
console.log(JSON.stringify(second));
await text(process.stdin);
await client.tokenRevocation(config, second.refresh_token);
