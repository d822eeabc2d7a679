/** The page of `?recovery`, which shows one section of the manual where its website is missing. */
import type { ReactNode } from "react";
import source from "../../../../docs/guides/backup.md?raw";
import "./recovery.css";

const TITLE = "Recover from the loss of a majority";

/** Renders code, bold and italic text. A link leads into the manual, so it only names its file. */
function renderInline(text: string): ReactNode {
  const unlinked = text.replaceAll(/\[([^\]]+)\]\(([^)#]*)[^)]*\)/gu, (_, label, path) =>
    path === "" ? label : `${label} (\`${String(path).split("/").at(-1)}\`)`,
  );
  return unlinked.split(/(`[^`]+`|\*\*[^*]+\*\*|\b_[^_]+_\b)/u).map((part, at) => {
    if (at % 2 === 0) return part;
    if (part.startsWith("**")) return <b key={at}>{part.slice(2, -2)}</b>;
    const Name = part.startsWith("`") ? "code" : "i";
    return <Name key={at}>{part.slice(1, -1)}</Name>;
  });
}

/** Renders the kinds of blocks that this section has. */
function renderBlock(block: string, key: number): ReactNode {
  if (block.startsWith("### ")) return <h2 key={key}>{block.slice(4)}</h2>;
  if (block.startsWith("```"))
    return (
      <pre key={key} translate="no">
        {block.split("\n").slice(1, -1).join("\n")}
      </pre>
    );
  if (!block.startsWith("- ")) return <p key={key}>{renderInline(block)}</p>;
  const items = block.split(/^- /mu).slice(1);
  return (
    <ul key={key}>
      {items.map((item) => (
        <li key={item}>{renderInline(item)}</li>
      ))}
    </ul>
  );
}

export function RecoveryPage() {
  const section = source.split(/^## /mu).find((text) => text.startsWith(TITLE)) ?? "";
  const blocks = section
    .trim()
    .split(/\r?\n\r?\n/u)
    .slice(1);
  return (
    <main className="recovery">
      <h1>{TITLE}</h1>
      {blocks.map(renderBlock)}
      <p className="muted">
        This is a section of <code>docs/guides/backup.md</code> in Raftarium's manual.
      </p>
    </main>
  );
}
