/** The label of a key or value, which opens the whole content if it is shortened or has escapes. */
import { parseLabel, sanitizeForDisplay } from "@raftarium/bytes";
import { formatValueLabel } from "@raftarium/narration";
import { useState } from "react";
import { TextButton } from "../../ui/button.tsx";
import { lazyComponent } from "../../ui/lazy-component.tsx";
import "./bytes.css";

const BytesDialog = lazyComponent(() => import("./bytes-dialog.tsx"));

interface BytesLabelProps {
  readonly name: "Key" | "Value";
  readonly label: string;
  /** Returns the bytes of a shortened label, or null if they are not available. */
  readonly load: () => Promise<Uint8Array | null> | Uint8Array;
}

export function BytesLabel({ name, label, load }: BytesLabelProps) {
  const [bytes, setBytes] = useState<Uint8Array | null>();
  if (!/\\|…#/u.test(label)) return sanitizeForDisplay(formatValueLabel(label));
  const open = async (): Promise<void> => {
    const { head, tail } = parseLabel(label);
    setBytes(tail === null ? head : await load());
  };
  return (
    <>
      <TextButton
        className="bytes-label"
        title="Show all"
        aria-haspopup="dialog"
        onClick={() => void open()}
      >
        {sanitizeForDisplay(label)}
      </TextButton>
      {bytes === undefined ? null : (
        <BytesDialog name={name} bytes={bytes} onClose={() => setBytes(undefined)} />
      )}
    </>
  );
}
