/** Transient notices, mainly for rejected commands. */
import type { CommandResult } from "../commands/types.ts";
import { dismiss, notice, ui } from "../state/ui.ts";
import { usePart } from "../state/use.ts";

/**
 * Shows a notice if a command fails. Success is normally visible on the stage and needs none.
 * @param afterwards an optional notice to show on success.
 */
export function report(asked: Promise<CommandResult>, afterwards = ""): void {
  // Commands never reject, so no catch handler is needed.
  void asked.then((result) => {
    if (!result.ok) notice(result.message);
    else if (afterwards !== "") notice(afterwards);
  });
}

export function Notices() {
  const notices = usePart(ui, (state) => state.notices);
  return (
    <div className="notices" role="status" aria-live="polite">
      {notices.map((notice) => (
        <div key={notice.id} className="notice">
          <span>{notice.text}</span>
          <button type="button" aria-label="Dismiss" onClick={() => dismiss(notice.id)}>
            ×
          </button>
        </div>
      ))}
    </div>
  );
}
