/** Places the notes that explain why nodes make no progress, each where it covers nothing. */
import { formatNodes } from "@raftarium/narration";
import {
  CHARACTER_WIDTH,
  dotBox,
  isInsideDrawing,
  labelBox,
  nodeBox,
  overlapArea,
  textBox,
  type Box,
} from "./boxes.ts";
import { WIDE_STAGE_WIDTH } from "./layout.ts";
import type { NodeId, Point, Stage } from "./types.ts";

export interface Note {
  /** The nodes that the note is about. It is placed next to one of them. */
  readonly nodeIds: readonly NodeId[];
  readonly text: string;
}

/** A note, broken into lines and positioned by its center. */
export interface NoteMark extends Note, Point {
  readonly lines: readonly string[];
}

const LINE_HEIGHT = 15;
/** The grid spacing of a note's candidate positions, and their maximum distance from a node. */
const GRID = 8;
const REACH = 176;
/** The penalty for placing a note inside the ring, as extra pixels of distance from the node. */
const INSIDE_RING_COST = 70;

/** Breaks a text into lines of about equal length, preferably after a semicolon. */
function wrap(text: string, lengthMax: number): readonly string[] {
  if (text.length <= lengthMax) return [text];
  return text.split(/(?<=;) /).flatMap((clause) => {
    const length = clause.length / Math.ceil(clause.length / lengthMax);
    const lines: string[] = [];
    for (const word of clause.split(" ")) {
      const last = lines.at(-1);
      if (last === undefined || last.length + word.length / 2 > length) lines.push(word);
      else lines[lines.length - 1] = `${last} ${word}`;
    }
    return lines;
  });
}

function obstaclesOf({ layout, nodes, walls, links }: Stage): Box[] {
  return [
    ...nodes.flatMap(({ nodeId, word }) => {
      const position = layout.positions.get(nodeId)!;
      return [nodeBox(layout, position), labelBox(layout, position, word)];
    }),
    ...walls.flatMap(({ label }) => (label === null ? [] : [textBox(label)])),
    ...links.flatMap(({ labels }) => labels.map(textBox)),
    ...walls.flatMap(({ dots }) => dots.map(dotBox)),
  ];
}

const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);

/**
 * One wording of a note. A note that names its nodes may be placed closer to other nodes than to
 * its own.
 */
interface Wording {
  readonly lines: readonly string[];
  readonly isNamed: boolean;
}

/** Returns the best free box for a note, or null if there is none near its nodes. */
function findBox(
  { layout }: Stage,
  note: Note,
  { lines, isNamed }: Wording,
  taken: readonly Box[],
) {
  const { center, ringX, ringY, positions } = layout;
  const halfWidth = (Math.max(...lines.map((line) => line.length)) * CHARACTER_WIDTH) / 2;
  const halfHeight = (lines.length * LINE_HEIGHT) / 2 + 1;
  const all = [...positions.values()];
  const own = all.filter(({ nodeId }) => note.nodeIds.includes(nodeId));
  const others = isNamed ? [] : all.filter((position) => !own.includes(position));
  let best: Box | null = null;
  let least = Infinity;
  for (const position of own) {
    const label = labelBox(layout, position);
    for (let dx = -REACH; dx <= REACH; dx += GRID) {
      for (let dy = -REACH; dy <= REACH; dy += GRID) {
        const box = { x: label.x + dx, y: label.y + dy, halfWidth, halfHeight };
        const inRing = Math.hypot((box.x - center.x) / ringX, (box.y - center.y) / ringY) < 1;
        const cost = Math.hypot(dx, dy) + (inRing ? INSIDE_RING_COST : 0);
        if (cost >= least || !isInsideDrawing(layout, box)) continue;
        // A note that is closer to another node would seem to be about that node.
        const away = distance(box, position);
        if (others.some((other) => distance(box, other) < away)) continue;
        if (taken.every((other) => overlapArea(box, other) === 0)) [least, best] = [cost, box];
      }
    }
  }
  return best;
}

/** Places notes in the given order, and omits those for which there is no room. */
export function placeNotes(stage: Stage, notes: readonly Note[]): readonly NoteMark[] {
  const taken = obstaclesOf(stage);
  const lengths = stage.layout.size.width < WIDE_STAGE_WIDTH ? [18, 12] : [26, 16];
  return notes.flatMap((note) => {
    const named = `${formatNodes(note.nodeIds)}: ${note.text}`;
    const wordings = [note.text, named].flatMap((text) =>
      lengths.map((lengthMax) => ({ lines: wrap(text, lengthMax), isNamed: text === named })),
    );
    for (const wording of wordings) {
      const box = findBox(stage, note, wording, taken);
      if (box === null) continue;
      taken.push(box);
      return [{ ...note, lines: wording.lines, x: box.x, y: box.y }];
    }
    return [];
  });
}
