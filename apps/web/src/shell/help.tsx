/** The help dialog, which explains the controls and the symbols in the cluster drawing. */
import { useEffect, useRef } from "react";
import { ui } from "../state/ui.ts";
import { useSelector, useServices } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { Glyphs, type GlyphMeaning } from "../stage/glyphs.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";

const HelpLessons = lazyComponent(() => import("../lessons/help-lessons.tsx"));

const SHAPES: readonly GlyphMeaning[] = [
  [{ kind: "append", entries: 2 }, "append, a notch for each entry"],
  [{ kind: "heartbeat" }, "heartbeat"],
  [{ kind: "vote" }, "vote"],
  [{ kind: "pre-vote" }, "pre-vote: would I win?"],
  [{ kind: "snapshot" }, "snapshot"],
  [{ kind: "read-index" }, "read index"],
  [{ kind: "transfer" }, "time out now: lead in my place"],
  [{ kind: "append", reply: true }, "hollow is a reply: + yes, − no"],
];

const ROLES = {
  "full, rays": "the leader",
  ring: "a follower; the arc is its election timer",
  "smaller ring": "a learner: it gets the log, and votes once it has caught up",
  dashed: "asks for votes; the dots inside are the others, full once they agree",
  "dotted, ×": "no process: killed, or ended",
  "two bars": "stopped in mid-life, and does not know it",
  "wall of dots": "messages stop here",
};

const LOGS = {
  cells: "dashed until committed",
  "dot, arrow": "how far the leader knows it, and what it sends next",
  "probe, snapshot": "how, if not in a stream",
};

const ACTIONS = {
  "click a node": "its menu; arrows and Enter work too",
  K: "click to crash: one click crashes a node, another restarts it",
  "drag across": "links that the stroke crosses are cut",
  "click a link": "cut one way, delay, lose",
  "click a message": "what it says; while time is frozen: deliver it, or drop it",
  N: "while time is frozen: the next thing happens",
  "Endpoint, Reads": "the node that receives a request, and the consistency of a read",
  Retry: "a write in a session, retried until there is a response, applied exactly once",
  "?": "this page",
};

function Meanings({ of }: { readonly of: Readonly<Record<string, string>> }) {
  return (
    <dl>
      {Object.entries(of).map(([sign, meaning]) => [
        <dt key={sign}>{sign}</dt>,
        <dd key={meaning}>{meaning}</dd>,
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

const close = () => ui.change({ helpOpen: false });

export function Help() {
  const open = useSelector(ui, (state) => state.helpOpen);
  const { title, description } = useServices().simulation === null ? REAL : SIMULATED;
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    if (!open) return dialog.current?.close();
    dialog.current?.showModal();
    // Opening the dialog scrolls to its focused element near the end, so scroll back to the top.
    dialog.current?.scrollTo(0, 0);
  }, [open]);
  return (
    <dialog ref={dialog} className="help" aria-labelledby="help-title" onClose={close}>
      <article>
        <h2 id="help-title">{title}</h2>
        <p className="lead">
          {description} Nothing here is invented: a message is drawn where it is, at the pace at
          which it travels. Colour is the term, and nothing else; so whatever is out of date is seen
          at once.
        </p>
        <h3 className="part">What you see</h3>
        <div className="columns">
          <section>
            <h4 className="panel-title">Shape is the message</h4>
            <Glyphs of={SHAPES} />
          </section>
          <section>
            <h4 className="panel-title">Form is the role</h4>
            <Meanings of={ROLES} />
          </section>
          <section>
            <h4 className="panel-title">Solid is committed</h4>
            <Meanings of={LOGS} />
          </section>
        </div>
        <div className="parts">
          <section>
            <h3 className="part">What you can do</h3>
            <Meanings of={ACTIONS} />
          </section>
          <section>
            <h3 className="part">Lessons</h3>
            {open ? <HelpLessons /> : null}
          </section>
        </div>
        <footer>
          <a href="?output">See your own Raft, from what it printed</a>
          <Button className="primary" onClick={close}>
            Close
          </Button>
        </footer>
      </article>
    </dialog>
  );
}
