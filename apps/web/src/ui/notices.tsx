/** Transient notices, mainly for rejected commands, and announcements for screen readers. */
import { useEffect, useRef } from "react";
import type { CommandResult } from "../commands/types.ts";
import {
  dismissMomentNotices,
  dismissNotice,
  showError,
  showMomentNotice,
  uiStore,
} from "../state/ui.ts";
import { announcementStore } from "../state/announcements.ts";
import { useSelector, useStore } from "../state/hooks.ts";
import { TextButton } from "./button.tsx";

/**
 * Shows a notice if a command fails. Success normally needs no notice, because it is visible in the
 * cluster drawing.
 * @param successNotice an optional notice to show on success.
 */
export function reportResult(pending: Promise<CommandResult>, successNotice = ""): void {
  // Commands never reject, so no catch handler is needed.
  void pending.then((result) => {
    if (!result.ok) return showError(result.message);
    dismissMomentNotices();
    if (successNotice !== "") showMomentNotice(successNotice);
  });
}

function Announcement() {
  const { id, text } = useStore(announcementStore);
  return (
    <div className="visually-hidden" role="status">
      <p key={id}>{text}</p>
    </div>
  );
}

export function Notices() {
  const notices = useSelector(uiStore, (state) => state.notices);
  const area = useRef<HTMLDivElement>(null);
  const newestId = notices.at(-1)?.id ?? 0;
  const shownId = useRef(0);
  useEffect(() => {
    // The page may scroll, and so may a long list of notices.
    if (newestId > shownId.current)
      area.current?.lastElementChild?.scrollIntoView({ block: "nearest" });
    shownId.current = Math.max(shownId.current, newestId);
  }, [newestId]);
  useEffect(() => {
    const element = area.current;
    if (newestId === 0 || !element?.parentElement) return undefined;
    let { offsetTop } = element;
    // On a phone, a stage that grows would push a visible notice behind the bottom bar.
    const observer = new ResizeObserver(() => {
      const shift = element.offsetTop - offsetTop;
      offsetTop += shift;
      const formerTop = element.getBoundingClientRect().top - shift;
      if (shift > 0 && formerTop >= 0 && formerTop < innerHeight)
        element.scrollIntoView({ block: "nearest" });
    });
    observer.observe(element.parentElement);
    return () => observer.disconnect();
  }, [newestId]);
  return (
    <>
      <div ref={area} className="notices" role="status" aria-live="polite">
        {notices.map((notice) => (
          <div key={notice.id} className="notice">
            <span>{notice.text}</span>
            {notice.action && (
              <TextButton onClick={notice.action.run}>
                <u>{notice.action.label}</u>
              </TextButton>
            )}
            <button type="button" aria-label="Dismiss" onClick={() => dismissNotice(notice.id)}>
              ×
            </button>
          </div>
        ))}
      </div>
      <Announcement />
    </>
  );
}
