/** Loads the web UI at its first request, because a checkout may have to build it first. */
import type { WebUi } from "../assets.ts";

export function lazyWebUi(load: () => Promise<WebUi>): WebUi {
  let loaded: Promise<WebUi> | undefined;
  return {
    handle(request, response) {
      loaded ??= load();
      void loaded.then(
        (webUi) => webUi.handle(request, response),
        (error: Error) => {
          response.writeHead(500, { "content-type": "text/plain; charset=utf-8" });
          response.end(`${error.message}\n`);
        },
      );
    },
    // Shutdown does not wait for a build.
    close: async () => void loaded?.then((webUi) => webUi.close()).catch(() => {}),
  };
}
