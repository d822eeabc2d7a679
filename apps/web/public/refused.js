// Shows an explanation instead of a blank page when the web UI's scripts cannot run. This is a
// classic script, because the failure may be that modules do not load.
function showMessage(message) {
  const reason = document.createElement("p");
  reason.style.cssText =
    "font: 1rem/1.6 system-ui; max-width: 40rem; margin: 4rem auto; padding: 0 1rem";
  reason.textContent = message;
  document.getElementById("root")?.replaceChildren(reason);
}

// Behind a proxy, the playground may reject requests from an unknown origin. The body of its 403
// response explains the fix.
async function showRejection() {
  const response = await fetch("./", { method: "POST" });
  if (response.status === 403) showMessage(await response.text());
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
  // Script load errors do not bubble, so listen in the capture phase.
  addEventListener(
    "error",
    ({ target }) => {
      if (target instanceof HTMLScriptElement) void showRejection();
    },
    true,
  );
}
