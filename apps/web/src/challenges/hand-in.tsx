/** Keeps a student's latest solution in this browser, and offers it as a link with their name. */
import { EXERCISE_LIMITS } from "@raftarium/lessons/challenges";
import { useEffect, useMemo, useState } from "react";
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";
import { LINK_CAVEAT, writeClipboard } from "../share/clipboard.ts";
import { showError, showNotice } from "../state/ui.ts";
import { TextButton } from "../ui/button.tsx";
import type { ChallengeController, ChallengeState } from "./controller.ts";
import { CreatedLink } from "./fields.tsx";
import { decodeSolution, encodeAnswer, encodeSolution, isProvenImpossible } from "./links.ts";
import { loadStudentName, saveStudentName } from "./progress.ts";

interface Props {
  readonly controller: ChallengeController;
  readonly state: ChallengeState;
}

export function HandIn({ controller, state }: Props) {
  const { challenge, exercise, start } = controller;
  const { author, win, replay, claimsImpossible } = state;
  /** The correct answer that the student has given on this page, or null. */
  const solution = useMemo(() => {
    if (win?.author === "learner") return win.end;
    return claimsImpossible && isProvenImpossible(controller)
      ? { ...start, isImpossible: true }
      : null;
  }, [controller, start, win, claimsImpossible]);
  const key = `raftarium.solution.${challenge?.name ?? JSON.stringify([exercise, start])}`;
  const [answer, setAnswer] = useState(() => readLocalStorage(key) ?? "");
  const [name, setName] = useState(loadStudentName);
  /** The link is displayed only if the browser denies the clipboard, as it does in many frames. */
  const [shownLink, showLink] = useState("");
  useEffect(() => {
    if (solution === null) return undefined;
    let isCurrent = true;
    encodeAnswer(start, solution).then((text) => {
      // The student may have deleted the solution meanwhile.
      if (!isCurrent) return;
      writeLocalStorage(key, text);
      setAnswer(text);
      showLink("");
    }, showError);
    return () => {
      isCurrent = false;
    };
  }, [key, start, solution]);
  if (answer === "" || author === "link" || replay?.isRunning === true) return null;
  const copy = async () => {
    const link = decodeSolution(answer, start).then((end) =>
      encodeSolution(start, { ...end, name: name.trim() }),
    );
    // Safari allows clipboard writes only during the event handler.
    if (await writeClipboard(link))
      showNotice(`The link is copied. It has your name and your solution.${LINK_CAVEAT}`);
    else showLink(await link);
  };
  const forget = () => {
    if (!confirm("Delete your name and this solution from this browser?")) return;
    writeLocalStorage(key, "");
    saveStudentName("");
    setAnswer("");
    setName("");
    controller.state.change({ claimsImpossible: false });
    // A reload would otherwise resume the winning run, and save it again.
    controller.startOver();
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
      <p>
        <span>Hand in your {solution === null ? "earlier " : ""}solution</span>{" "}
        <TextButton onClick={forget}>Delete my solution</TextButton>
      </p>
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
          saveStudentName(target.value);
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
