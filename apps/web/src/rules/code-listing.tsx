/** Shows the function that implements a rule, as the build has extracted it from the source. */
import type { RuleName } from "@raftarium/lessons/rules";
import RULE_CODE from "virtual:rule-code";

export default function CodeListing({ rule }: { readonly rule: RuleName }) {
  const code = RULE_CODE[rule];
  if (code === undefined)
    return <p>The function was renamed or moved. Update apps/web/bin/rule-code.ts.</p>;
  return (
    <>
      <code>
        {code.path}:{code.line}
      </code>
      <pre key={rule} className="scrolls" tabIndex={0}>
        {code.text.split("\n").map((line, at) => (
          <span key={at} className={/^\s*[/*]/.test(line) ? "muted" : undefined}>
            {`${line}\n`}
          </span>
        ))}
      </pre>
    </>
  );
}
