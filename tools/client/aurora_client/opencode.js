// Written by `aurora setup opencode`. It gives the provider "aurora" its models and a current token.
import { execFile } from "node:child_process";
import { promisify } from "node:util";

async function authorized(url, init) {
  if (!String(url).startsWith("<url>/")) throw new Error("This token is only for <url>.");
  const { stdout } = await promisify(execFile)("<program>", <arguments>);
  const headers = new Headers(init?.headers);
  headers.set("Authorization", `Bearer ${stdout.trim()}`);
  return fetch(url, { ...init, headers });
}

export const Aurora = async () => ({
  async config(config) {
    const provider = config.provider?.aurora;
    if (!provider) return;
    provider.options = { ...provider.options, fetch: authorized };
    provider.models ??= {};
    if (config.model?.startsWith("aurora/")) provider.models[config.model.slice("aurora/".length)] ??= {};
    const response = await authorized("<url>/v1/models", { signal: AbortSignal.timeout(10000) });
    for (const model of (await response.json()).data ?? []) provider.models[model.id] ??= {};
  },
});
