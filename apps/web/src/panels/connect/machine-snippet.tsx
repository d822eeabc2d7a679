/** The code snippet that connects a program to a cluster with a custom state machine. */
import { useRef } from "react";
import { copyText } from "../../share/clipboard.ts";
import { TextButton } from "../../ui/button.tsx";

const snippetFor = (
  addresses: readonly string[],
): string => `import { connectNodes } from "raftarium/client";

const { client, close } = connectNodes(${JSON.stringify(addresses).replaceAll(",", ", ")});
// The first argument is a command, as in the Client form.
const proposed = await client.propose({ command: Buffer.from(process.argv[2]) });
console.log(proposed.outcome === "ok" ? Buffer.from(proposed.value.result).toString() : proposed);
close();
`;

export function MachineSnippet({ addresses }: { readonly addresses: readonly string[] }) {
  const code = useRef<HTMLPreElement>(null);
  const text = snippetFor(addresses);
  return (
    <>
      <p>
        This cluster runs a custom state machine, so etcd's key-value API is unavailable. Any node
        accepts <code translate="no">Propose</code> and <code translate="no">Query</code> of{" "}
        <code translate="no">StateMachineService</code>.
      </p>
      <div className="code">
        <pre translate="no" ref={code} tabIndex={0} role="region" aria-label="Node.js snippet">
          {text}
        </pre>
        <TextButton onClick={() => void copyText(text, code.current)}>copy</TextButton>
      </div>
    </>
  );
}
