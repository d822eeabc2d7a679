import type { CommandResult } from "../commands/types.ts";
import { dismiss, notice, ui } from "../state/ui.ts";
import { usePart } from "../state/use.ts";

/**
 * Says what was refused, and why. What was done shows itself.
 * @param afterwards what should be known of it once it is done, if it doesn't.
 */
export function report(asked: Promise<CommandResult>, afterwards = ""): void {
  // Commands answer in every case; there is nothing to catch.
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
