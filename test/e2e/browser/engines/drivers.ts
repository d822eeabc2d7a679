/** Drives the distribution's WebKitGTK over WebDriver, and its Firefox over WebDriver BiDi. */
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@raftarium/supervisor";
import { onTestFinished } from "vitest";
import { missingCommand } from "../../../support/requirements.ts";
import {
  CONNECTION_FAILED,
  eventually,
  retryOn,
  startChildProcess,
  type RunningProcess,
} from "../../processes/spawn.ts";

/** A browser tab, which closes when the current test ends. */
export interface Tab {
  goto(url: string): Promise<unknown>;
  /** Evaluates an expression whose value is a primitive. */
  evaluate(expression: string): Promise<unknown>;
}

const createHome = (): string => mkdtempSync(join(tmpdir(), "browser-"));

/** Starts a program in its own process group, so that its helper processes end with it. */
function startForTest(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): RunningProcess {
  const running = startChildProcess(
    program,
    args,
    undefined,
    { PATH: process.env["PATH"], TMPDIR: tmpdir(), ...env },
    true,
  );
  // The helpers inherit the pipes, which therefore close when the last process has exited.
  const closed = once(running.child, "close");
  onTestFinished(async () => {
    if (running.pid > 0 && running.child.exitCode === null) process.kill(-running.pid, "SIGTERM");
    await closed;
  });
  return running;
}

export const missingWebKit = (): string | undefined =>
  missingCommand("WebKitWebDriver", "--help") ?? missingCommand("xvfb-run", "--help");

export async function openWebKit(): Promise<Tab> {
  const [port] = await freePorts(1);
  startForTest(
    "xvfb-run",
    ["--auto-servernum", "WebKitWebDriver", "--host=127.0.0.1", `--port=${port}`],
    {
      HOME: createHome(),
      // Compositing is slow without a GPU.
      WEBKIT_DISABLE_COMPOSITING_MODE: "1",
    },
  );
  async function call(path: string, parameters: object): Promise<unknown> {
    const body = JSON.stringify(parameters);
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method: "POST", body });
    if (!response.ok) throw new Error(`WebKit rejected ${body}: ${await response.text()}`);
    return ((await response.json()) as { value: unknown }).value;
  }
  const { sessionId } = (await retryOn(CONNECTION_FAILED, "WebKit to start", () =>
    call("/session", { capabilities: {} }),
  )) as { sessionId: string };
  return {
    goto: (url) => call(`/session/${sessionId}/url`, { url }),
    evaluate: (expression) =>
      call(`/session/${sessionId}/execute/sync`, { script: `return (${expression})`, args: [] }),
  };
}

/** These preferences keep a new profile from contacting Mozilla's services. */
const FIREFOX_PREFERENCES = {
  "app.normandy.enabled": false,
  "app.update.auto": false,
  "browser.newtabpage.enabled": false,
  "browser.region.network.url": "",
  "browser.region.update.enabled": false,
  "browser.safebrowsing.malware.enabled": false,
  "browser.safebrowsing.phishing.enabled": false,
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "datareporting.usage.uploadEnabled": false,
  "dom.push.connection.enabled": false,
  "extensions.systemAddon.update.enabled": false,
  "extensions.update.enabled": false,
  "media.gmp-manager.updateEnabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "network.dns.forceResolve": "127.0.0.1",
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "toolkit.telemetry.unified": false,
};

// `firefox --version` is no test, because it fails under sudo with another user's HOME.
const findFirefox = (): string | undefined =>
  ["firefox-esr", "firefox"].find((name) => missingCommand("which", name) === undefined);

export const missingFirefox = (): string | undefined =>
  findFirefox() === undefined ? "firefox is not installed" : undefined;

export async function openFirefox(): Promise<Tab> {
  const home = createHome();
  const preferences = Object.entries(FIREFOX_PREFERENCES).map(
    ([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});`,
  );
  writeFileSync(join(home, "user.js"), preferences.join("\n"));
  const firefox = startForTest(
    findFirefox()!,
    ["--headless", "--profile", home, "--remote-debugging-port=0", "about:blank"],
    {
      HOME: home,
      // Without this variable, a release build ignores `services.settings.server`.
      MOZ_REMOTE_SETTINGS_DEVTOOLS: "1",
    },
  );
  const address = await eventually(
    "Firefox to start",
    () => /BiDi listening on (\S+)\n/.exec(firefox.output())?.[1],
  );
  const socket = new WebSocket(`${address}/session`);
  await once(socket, "open");
  /** Calls do not overlap and subscribe to no events, so the next message is the response. */
  async function call<Result>(method: string, params: object): Promise<Result> {
    socket.send(JSON.stringify({ id: 0, method, params }));
    const [{ data }] = (await once(socket, "message")) as [{ data: string }];
    const { result } = JSON.parse(data) as { result?: Result & { type?: string } };
    if (result === undefined || result.type === "exception")
      throw new Error(`Firefox rejected ${method}: ${data}`);
    return result;
  }
  await call("session.new", { capabilities: {} });
  const { context } = await call<{ context: string }>("browsingContext.create", { type: "tab" });
  return {
    goto: (url) => call("browsingContext.navigate", { context, url, wait: "complete" }),
    async evaluate(expression) {
      const params = { expression, target: { context }, awaitPromise: false };
      return (await call<{ result: { value: unknown } }>("script.evaluate", params)).result.value;
    },
  };
}
