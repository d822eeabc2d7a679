/**
 * The empty state of `raftarium see`, which explains how to instrument a program and load its
 * output.
 */
import { useState } from "react";
import { Button } from "../ui/button.tsx";
import { showError } from "../state/ui.ts";
import { useServices, type AppServices } from "../state/hooks.ts";

async function choose(read: AppServices["read"]): Promise<void> {
  const { chooseFiles } = await import("../share/files.ts");
  const files = await chooseFiles();
  if (files.length > 0) await read(files);
}

export function GettingStarted() {
  const { read } = useServices();
  const [pasted, setPasted] = useState("");
  const paste = (): void => {
    read([new File([pasted], "pasted text")]).catch(showError);
  };
  return (
    <div className="how scrolls">
      <h2>Which Raft invariant broke, when, and why?</h2>
      <p>
        Let your program print what its nodes do, and this page draws it. A few lines to paste do
        that, for Go, Python, Rust, Java, C++ and TypeScript:
      </p>
      <pre translate="no">raftarium see --helper go &gt; see.go</pre>
      <p>Then give the page what a test printed. It stays in your browser.</p>
      <pre translate="no">go test -v ./... &gt; run.log</pre>
      <p>
        <Button className="primary" onClick={() => void choose(read).catch(showError)}>
          Choose a file
        </Button>{" "}
        or drop it anywhere on this page, or paste the text:
      </p>
      <textarea
        className="field"
        rows={6}
        aria-label="What your Raft printed"
        value={pasted}
        onChange={(event) => setPasted(event.target.value)}
      />
      <p>
        <Button aria-disabled={pasted.trim() === ""} onClick={paste}>
          Read it
        </Button>{" "}
        <a href="?">Back to Raftarium&apos;s own cluster</a>
      </p>
    </div>
  );
}
