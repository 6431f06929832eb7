// A browser that Python drives: one JSON command a line on stdin, one JSON answer a line on stdout.
//   {"call": [method, ...arguments]}  a method of the page;   {"open": {options}}  a new context and page in it
//   {"fulfil": {url, status, body, contentType}}  answers these requests itself, until {"unfulfil": url}
//   {"swap": true}  changes to a second context and back;   {"lose": url}  sends the next such write, and drops its response
//   {"axe": true} what axe-core finds;   {"seen": true} errors and answers since the last time
// Debian's Chromium under playwright-core; the path is the only argument.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";

import { chromium } from "playwright-core";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
// Emulating a GPU, and drawing animations while a test waits, would take much of the tests' CPU time.
const browser = await chromium.launch({ executablePath: process.argv[2], args: ["--no-sandbox", "--disable-dev-shm-usage", "--no-proxy-server", "--disable-gpu"] });
const kHangsAfterMs = 60_000; // It only ends an action that hangs, and is no statement about speed.
let context, page;
let other = [];
let errors = [], answers = [];

async function open(options) {
  await context?.close();
  errors = [];
  answers = [];
  context = await browser.newContext({ permissions: ["clipboard-read", "clipboard-write"], reducedMotion: "reduce", ...options });
  context.setDefaultTimeout(kHangsAfterMs);
  page = await context.newPage();
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => message.type() === "error" && errors.push(`${message.text()} ${message.location().url}`));
  page.on("response", (response) => answers.push([response.status(), response.request().method(), response.url(), response.headers()["x-aurora-node"] ?? ""]));
}

async function loseResponse(url) {
  let isLost = false;
  const lose = async (route) => {
    if (isLost || route.request().method() === "GET") return route.fallback();
    isLost = true;
    await route.fetch();
    await route.abort();
  };
  await page.route(url, lose);
}

async function run(command) {
  if (command.open) return open(command.open);
  if (command.fulfil) return page.route(command.fulfil.url, (route) => route.fulfill(command.fulfil));
  if (command.unfulfil) return page.unroute(command.unfulfil);
  if (command.swap) return void ([context, page, other] = [other[0], other[1], [context, page]]);
  if (command.lose) return loseResponse(command.lose);
  if (command.cookies) return context.cookies();
  if (command.clearCookies) return context.clearCookies();
  if (command.seen) {
    const out = { errors, answers };
    errors = [];
    answers = [];
    return out;
  }
  if (command.axe) {
    await page.evaluate(axe);
    const found = await page.evaluate(() => globalThis.axe.run(document, { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"] }));
    return found.violations.map((v) => `${v.id}: ${v.help}: ${v.nodes.slice(0, 3).map((n) => n.html.slice(0, 160)).join(" | ")}`);
  }
  const [method, ...args] = command.call;
  const [object, name] = method.includes(".") ? [page[method.split(".")[0]], method.split(".")[1]] : [page, method];
  const value = await object[name](...args);
  return value === null || ["string", "number", "boolean"].includes(typeof value) || Array.isArray(value) || method === "evaluate" ? value : null;
}

// The log of CI is all that remains of a failure, so it has to show whether the page or the browser was at fault.
async function describePage() {
  const ask = (code) => Promise.race([page.evaluate(code).catch(String), setTimeout(5000, "no response", { ref: false })]);
  return [
    `URL: ${page.url()}`,
    `Errors: ${JSON.stringify(errors.slice(-5))}`,
    `Last responses: ${JSON.stringify(answers.slice(-5))}`,
    `Next frame: ${await ask("new Promise((resolve) => requestAnimationFrame(() => resolve('drawn')))")}`,
    `End of the text: ${JSON.stringify(await ask("(document.querySelector('dialog') ?? document.body).innerText.slice(-600)"))}`,
  ].join("\n");
}

console.log(JSON.stringify({ ok: browser.version() }));
for await (const line of createInterface({ input: process.stdin })) {
  let answer;
  try {
    answer = { ok: (await run(JSON.parse(line))) ?? null };
  } catch (error) {
    answer = { error: `${stripVTControlCharacters(String(error))}\n${page ? await describePage() : ""}` };
  }
  console.log(JSON.stringify(answer));
}
await browser.close();
