/** The form elements that the editors of exercises and of questions share. */
import { useRef, type ReactNode } from "react";
import { LINK_CAVEAT, copyText } from "../share/clipboard.ts";
import { Button } from "../ui/button.tsx";

export function Field({
  label,
  note,
  children,
}: {
  readonly label: string;
  readonly note?: string;
  readonly children: ReactNode;
}) {
  return (
    <div>
      <label className="control">
        {label}
        {children}
      </label>
      {note === undefined ? null : <p className="explanation">{note}</p>}
    </div>
  );
}

export function CreatedLink({ link }: { readonly link: string }) {
  const shown = useRef<HTMLElement>(null);
  return (
    <div>
      <code translate="no" ref={shown} className="created-link">
        {link}
      </code>
      <p className="action-row">
        <Button onClick={() => void copyText(link, shown.current, LINK_CAVEAT)}>
          Copy the link
        </Button>
        <a className="button" href={link} target="_blank" rel="noreferrer">
          Try it
        </a>
      </p>
    </div>
  );
}
