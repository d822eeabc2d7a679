/** Keeps a student's latest solution in this browser, and offers it as a link with their name. */
import { EXERCISE_LIMITS } from "@raftarium/lessons/challenges";
import { useEffect, useState } from "react";
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";
import { writeClipboard } from "../share/clipboard.ts";
import { showError, showNotice } from "../state/ui.ts";
import type { ChallengeController, ChallengeState } from "./controller.ts";
import { CreatedLink } from "./fields.tsx";
import { decodeSolution, encodeAnswer, encodeSolution } from "./links.ts";

const NAME_KEY = "raftarium.student";

interface Props {
  readonly controller: ChallengeController;
  readonly state: ChallengeState;
}

export function HandIn({ controller: { challenge, exercise, start }, state }: Props) {
  const { author, win, replay } = state;
  const key = `raftarium.solution.${challenge?.name ?? JSON.stringify([exercise, start])}`;
  const [answer, setAnswer] = useState(() => readLocalStorage(key));
  const [name, setName] = useState(() => readLocalStorage(NAME_KEY) ?? "");
  /** The link is displayed only if the browser denies the clipboard, as it does in many frames. */
  const [shownLink, showLink] = useState("");
  useEffect(() => {
    if (win?.author !== "learner") return;
    encodeAnswer(start, win.end).then((text) => {
      writeLocalStorage(key, text);
      setAnswer(text);
      showLink("");
    }, showError);
  }, [key, start, win]);
  if (answer === null || author === "link" || replay?.isRunning === true) return null;
  const copy = async () => {
    const link = decodeSolution(answer, start).then((end) =>
      encodeSolution(start, { ...end, name: name.trim() }),
    );
    // Safari allows clipboard writes only during the event handler.
    if (await writeClipboard(link))
      showNotice("The link is copied. It has your name and replays your solution.");
    else showLink(await link);
  };
  return (
    <form
      className="hand-in"
      aria-label="Hand in"
      onSubmit={(event) => {
        event.preventDefault();
        copy().catch(showError);
      }}
    >
      <p>Hand in your {win?.author === "learner" ? "" : "earlier "}solution</p>
      <input
        className="field"
        aria-label="Your name"
        placeholder="Your name"
        title="Enter your name to get the link."
        required
        pattern=".*\S.*"
        maxLength={EXERCISE_LIMITS.title}
        value={name}
        onChange={({ target }) => {
          setName(target.value);
          writeLocalStorage(NAME_KEY, target.value);
          showLink("");
        }}
      />
      {shownLink === "" ? (
        <button type="submit" className="button">
          Copy the link
        </button>
      ) : (
        <CreatedLink link={shownLink} />
      )}
    </form>
  );
}
