// Shows an explanation instead of a blank page when the web UI's scripts cannot run. This is a
// classic script, because the failure may be that modules do not load.
function showMessage(message) {
  const reason = document.createElement("p");
  reason.style.cssText =
    "font: 1rem/1.6 system-ui; max-width: 40rem; margin: 4rem auto; padding: 0 1rem";
  reason.textContent = message;
  // React may still render into the root, so it is removed. Vite's overlay shows a compile error.
  document.body.replaceChildren(reason, ...document.querySelectorAll("vite-error-overlay"));
}

const isDevelopment = () => document.querySelector("script[src='/@vite/client']") !== null;

const DIRECTORY = new URL("./", location.href);
const PREFIX_MESSAGE =
  `Raftarium can't run below the path prefix ${DIRECTORY.pathname}. Forward its port to a host ` +
  "name or a port of its own, and open that address without a path.";

// The browser's cache can supply the scripts although the proxy does not forward their paths.
async function checkPathPrefix() {
  const { src } = document.querySelector("script[type=module][src]");
  if (src.startsWith(DIRECTORY.href) || !src.startsWith(`${origin}/`)) return;
  const response = await fetch(src, { method: "HEAD", cache: "no-store" });
  if (!response.ok) showMessage(PREFIX_MESSAGE);
}

async function explainLoadFailure(script) {
  if (!script.src.startsWith(DIRECTORY.href)) return PREFIX_MESSAGE;
  // Behind a proxy, the playground may reject requests from an unknown origin. The body of its 403
  // response explains the fix.
  const response = await fetch("./", { method: "POST" }).catch(() => null);
  if (response !== null && response.status === 403) return response.text();
  if (response !== null && isDevelopment())
    return "Raftarium's code could not be loaded. Fix the error that the terminal shows, or reload the page.";
  return "Raftarium's code could not be loaded. Check the connection, and reload the page.";
}

// The user may continue, because parts of the page work in a slightly older browser.
function warnOfOldBrowser() {
  const warning = document.createElement("p");
  warning.setAttribute("role", "alert");
  warning.style.cssText =
    "position: fixed; z-index: 100; top: 0; left: 0; right: 0; margin: 0; padding: 1rem; " +
    "font: 1rem/1.6 system-ui; color: black; background: #ffe9a8";
  const dismiss = document.createElement("button");
  dismiss.style.cssText = "color: inherit; text-decoration: underline";
  dismiss.textContent = "Continue anyway";
  dismiss.addEventListener("click", () => warning.remove());
  warning.append(
    "This browser is too old for Raftarium. Use at least Chrome or Edge 123, Firefox 125 or Safari 17.5. ",
    dismiss,
  );
  document.body.prepend(warning);
}

// These are the newest features that the web UI needs.
if (
  !CSS.supports("color", "light-dark(red, red)") ||
  !AbortSignal.any ||
  !HTMLElement.prototype.showPopover
) {
  addEventListener("DOMContentLoaded", warnOfOldBrowser);
}

if (location.protocol === "file:") {
  addEventListener("DOMContentLoaded", () =>
    showMessage(
      "Raftarium can't run from a file: browsers load its parts only from a server. Any file server will " +
        "do: run 'npx http-server' in this folder, and open the address that it prints.",
    ),
  );
} else if (origin === "null") {
  addEventListener("DOMContentLoaded", () =>
    showMessage(
      "Raftarium can't run in this frame: the page around it forbids what it needs. Its author can allow " +
        'it with sandbox="allow-scripts allow-same-origin", or leave the attribute sandbox out.',
    ),
  );
} else {
  addEventListener("DOMContentLoaded", () => void checkPathPrefix());
  // Script load errors do not bubble, so listen in the capture phase.
  addEventListener(
    "error",
    ({ target, filename, message }) => {
      // Extensions and translators add scripts of their own, whose failures do not matter.
      if (target.type === "module" && target.src.startsWith(`${origin}/`))
        void explainLoadFailure(target).then(showMessage);
      // An edited module can throw while it loads, before the page can report errors itself.
      else if (
        isDevelopment() &&
        filename?.startsWith(`${origin}/`) &&
        document.querySelector("#root:empty")
      )
        showMessage(`${message} (in ${new URL(filename).pathname.replace("/@fs", "")})`);
    },
    true,
  );
}
