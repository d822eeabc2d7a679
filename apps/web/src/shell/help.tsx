/** The help dialog, which explains the controls and the symbols in the cluster drawing. */
import { useEffect, useRef } from "react";
import { chooseShortcuts, uiStore } from "../state/ui.ts";
import { useSelector, useServices } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { MessageGlyphList, type GlyphMeaning } from "../stage/glyphs.tsx";
import { GLOSSARY } from "../ui/glossary.ts";
import "../styles/help.css";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { markLiterals } from "../ui/literals.tsx";

const HelpLessons = lazyComponent(() => import("../lessons/help-lessons.tsx"));

const SHAPES: readonly GlyphMeaning[] = [
  [{ kind: "append", entries: 2 }, "AppendEntries, with a notch per entry"],
  [{ kind: "heartbeat" }, "heartbeat: an empty AppendEntries"],
  [{ kind: "vote" }, "RequestVote"],
  [{ kind: "pre-vote" }, "PreVote"],
  [{ kind: "snapshot" }, "InstallSnapshot"],
  [{ kind: "read-index" }, "ReadIndex"],
  [{ kind: "transfer" }, "TimeoutNow: leadership transfer"],
  [{ kind: "append", reply: true }, "reply: + accepted, − rejected"],
  ["client", "client request"],
];

const ROLES = {
  number: "the node's id",
  "filled, rays": "the leader",
  ring: "a follower; the arc is its election timer",
  "small ring": "a learner",
  dashed: "a candidate or pre-candidate",
  dotted: "crashed or stopped",
  faded: "paused",
  "●●○": "one dot per voter, filled if it has stored the write or granted its vote",
  "colored link": "a link that a leader or a candidate uses",
  "wall of dots": "a cut link",
};

const LOGS = {
  solid: "a committed entry",
  dashed: "an uncommitted entry",
  "no-op": "the empty entry with which a leader begins its term",
  "5 voters": "a configuration entry, which lists the members",
  "dot, on hover": "matchIndex: the last entry that the leader knows the follower to have",
  "caret, on hover": "nextIndex: the entry that the leader sends next",
  probe: "the leader searches for the index at which the logs agree",
};

const PAUSES = {
  Freeze: "stops time for all nodes, so none of them notices. Step then runs one event at a time.",
  Pause: "stops one node's process. The others keep running, and may elect another leader.",
  "Pause playback": "stops only the picture. The cluster keeps running; Back to live catches up.",
};

const ACTIONS = {
  "click a node": "opens its menu, where Inspect shows its state",
  "click its power button": "crashes or restarts the node",
  "click a client": "opens its faults and its inspector",
  "drag across links": "cuts them",
  "click a link": "cuts one direction, or adds delay or loss; the arrow keys move between links",
  "click a message": "shows its fields; while time is frozen, delivers or drops it",
  "click the timeline": "shows a past moment; Space pauses or resumes playback",
  "arrow keys": "move through the lines of What happened",
  Escape: "closes the tooltip, list or panel that you opened last",
  C: "moves the keyboard focus to the first node",
  F: "freezes or unfreezes time",
  K: "turns on click to crash: one click crashes a node, and another restarts it",
  N: "runs the next event while time is frozen",
  "?": "opens this help",
};

function Glossary() {
  return (
    <dl>
      {GLOSSARY.map(({ term, meaning, source }) => [
        <dt key={term}>{markLiterals(term)}</dt>,
        <dd key={meaning}>
          {markLiterals(meaning)} <span className="muted">{source}.</span>
        </dd>,
      ])}
    </dl>
  );
}

function Meanings({ of }: { readonly of: Readonly<Record<string, string>> }) {
  return (
    <dl>
      {Object.entries(of).map(([sign, meaning]) => [
        <dt key={sign}>{sign}</dt>,
        <dd key={meaning}>{markLiterals(meaning)}</dd>,
      ])}
    </dl>
  );
}

const REAL = {
  title: "A real cluster, in slow motion",
  description: "Each node is a process of its own on this machine, running Raft over gRPC.",
};
const SIMULATED = {
  title: "A cluster in slow motion",
  description: "Each node runs the code of a real one, in a simulated network, on simulated disks.",
};

const close = () => uiStore.change({ helpOpen: false });

export default function Help() {
  const { title, description } = useServices().simulation === null ? REAL : SIMULATED;
  const hasShortcuts = useSelector(uiStore, (state) => state.hasShortcuts);
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    dialog.current?.showModal();
    // The browser would focus the switch, which Space would then toggle instead of scrolling.
    dialog.current?.querySelector("article")?.focus();
    dialog.current?.scrollTo(0, 0);
  }, []);
  return (
    <dialog ref={dialog} className="help" aria-labelledby="help-title" onClose={close}>
      <article tabIndex={-1}>
        <h2 id="help-title">{title}</h2>
        <p className="lead">
          {description} Each message is drawn at its true position. Color always shows the term, so
          a stale node, message or entry stands out.
        </p>
        <h3 className="part">What you see</h3>
        <div className="columns">
          <section>
            <h4 className="panel-title">Messages</h4>
            <MessageGlyphList of={SHAPES} isDefined={false} />
          </section>
          <section>
            <h4 className="panel-title">Nodes</h4>
            <Meanings of={ROLES} />
          </section>
          <section>
            <h4 className="panel-title">Log</h4>
            <Meanings of={LOGS} />
          </section>
        </div>
        <div className="parts">
          <section>
            <h3 className="part">What you can do</h3>
            <Meanings of={ACTIONS} />
            <label>
              <input
                type="checkbox"
                checked={hasShortcuts}
                onChange={({ target }) => chooseShortcuts(target.checked)}
              />
              One-letter shortcuts (C, F, K, N and ?)
            </label>
            <h3 className="part">Three ways to stop</h3>
            <Meanings of={PAUSES} />
            <h3 className="part">Glossary</h3>
            <Glossary />
          </section>
          <section>
            <h3 className="part">Lessons</h3>
            <HelpLessons />
          </section>
        </div>
        <footer>
          {import.meta.env["HAS_MANUAL"] === true ? <a href="manual/index.html">Manual</a> : null}
          <a href="?output">See your own Raft, from what it printed</a>
          <Button className="primary" onClick={() => dialog.current?.close()}>
            Close
          </Button>
        </footer>
      </article>
    </dialog>
  );
}
