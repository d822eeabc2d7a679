/** A dialog that shows the whole of a key or value, and copies it. */
import {
  bytesOf,
  compareBytes,
  decodedText,
  hasControlCharacters,
  labelOf,
} from "@raftarium/bytes";
import { useEffect, useMemo, useRef, useState } from "react";
import { createPortal } from "react-dom";
import { writeClipboard } from "../../share/clipboard.ts";
import { Button, TextButton } from "../../ui/button.tsx";
import { formatExactBytes } from "../../ui/format.ts";

interface BytesDialogProps {
  readonly name: string;
  readonly bytes: Uint8Array | null;
  readonly onClose: () => void;
}

function contentOf(bytes: Uint8Array): Record<"shown" | "copied" | "note", string> {
  const text = decodedText(bytes);
  const isText = !bytes.includes(0) && compareBytes(bytesOf(text), bytes) === 0;
  if (isText && !hasControlCharacters(text.replaceAll(/[\n\t]/gu, "")))
    return { shown: text, copied: text, note: "" };
  const shown = labelOf(bytes, Infinity);
  return {
    shown,
    copied: isText ? text : shown,
    note: `, shown${isText ? "" : " and copied"} with escapes`,
  };
}

function Content({ bytes }: { readonly bytes: Uint8Array }) {
  const { shown, copied, note } = useMemo(() => contentOf(bytes), [bytes]);
  const [status, setStatus] = useState("");
  const copy = async (): Promise<void> => {
    const isCopied = await writeClipboard(Promise.resolve(copied));
    setStatus(isCopied ? "Copied." : "The browser denied it. Select the text to copy it.");
  };
  return (
    <>
      <textarea
        translate="no"
        className="field"
        aria-label="Content"
        readOnly
        rows={10}
        value={shown}
      />
      <div className="action-row">
        <Button onClick={() => void copy()}>Copy</Button>
        <span className="muted">{formatExactBytes(bytes.length) + note}</span>
        <span role="status">{status}</span>
      </div>
    </>
  );
}

export default function BytesDialog({ name, bytes, onClose }: BytesDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return createPortal(
    <dialog
      ref={dialog}
      className="bytes-dialog"
      aria-label={name}
      onClose={onClose}
      onKeyDown={(event) => event.stopPropagation()}
    >
      <header>
        <b>{name}</b>
        <TextButton onClick={() => dialog.current?.close()}>close</TextButton>
      </header>
      {bytes === null ? (
        <p>Only the shortened form is recorded, and no running node returned the rest.</p>
      ) : (
        <Content bytes={bytes} />
      )}
    </dialog>,
    document.body,
  );
}
