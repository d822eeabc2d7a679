/** The page of `?recovery`, which shows one section of the manual where its website is missing. */
import Markdown from "markdown-to-jsx/react";
import type { ComponentProps, ReactNode } from "react";
import source from "../../../../docs/guides/backup.md?raw";
import "./recovery.css";

const TITLE = "Recover from the loss of a majority";

/** A link leads into the manual, so it only names its file. */
function FileName({ href = "", children }: ComponentProps<"a">): ReactNode {
  const file = href.split("#")[0]!.split("/").at(-1);
  if (file === "") return children;
  return (
    <>
      {children} (<code>{file}</code>)
    </>
  );
}

const overrides = { a: FileName, h2: "h1", h3: "h2", pre: { props: { translate: "no" } } } as const;

export function RecoveryPage(): ReactNode {
  const section = source.split(/^(?=## )/mu).find((text) => text.startsWith(`## ${TITLE}`)) ?? "";
  // The words after a code block's language are meant for the manual's tests.
  const text = section.replaceAll(/^(```\w+) .*/gmu, "$1");
  return (
    <main className="recovery">
      <Markdown options={{ overrides, wrapper: null }}>{text}</Markdown>
      <p className="muted">
        This is a section of <code>docs/guides/backup.md</code> in Raftarium's manual.
      </p>
    </main>
  );
}
