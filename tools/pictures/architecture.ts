/** Draws the diagram of ARCHITECTURE.md. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { IMAGE_DIRECTORY } from "./screenshot.ts";

const BOX_WIDTH = 150;
const BOX_HEIGHT = 54;
const INK = "#1f2933";
const FILLS = { pure: "#d9ecff", other: "#ffffff" } as const;

type Box = readonly [
  x: number,
  y: number,
  title: string,
  subtitle: string,
  fill: keyof typeof FILLS,
];
type Arrow = readonly [path: string, label?: string, labelX?: number, labelY?: number];

const BOXES: readonly Box[] = [
  [20, 56, "connection", "HTTP/2, TLS, login", "other"],
  [20, 140, "client", "retries, sessions, leases", "pure"],
  [230, 56, "server", "gRPC, JSON, admission", "other"],
  [230, 140, "services", "etcd v3 API, auth, quota", "pure"],
  [460, 140, "node + raft", "inputs in, effects out", "pure"],
  [710, 56, "storage", "WAL and snapshots", "pure"],
  [710, 140, "transport", "streams to peers", "other"],
  [710, 224, "kv", "or your state machine", "pure"],
  [20, 350, "web", "draws the observations", "other"],
  [230, 350, "playground", "supervises the nodes", "other"],
  [460, 350, "checker", "Raft's invariants", "pure"],
  [710, 350, "simulator", "blue parts on virtual I/O", "pure"],
];

const ARROWS: readonly Arrow[] = [
  ["M95 140V110"],
  ["M305 110V140", "Call", 322, 129],
  ["M170 83H230", "Put", 190, 75],
  ["M380 167H460", "propose", 420, 159],
  ["M610 152H640V83H710", "persist", 675, 75],
  ["M610 167H710", "send", 675, 159],
  ["M610 182H640V251H710", "apply", 675, 243],
  ["M535 194V320H345V350", "observations", 440, 314],
  ["M265 350V298", "faults", 242, 328],
  ["M230 377H170"],
  ["M380 377H460"],
  ["M710 377H610", "observations", 660, 369],
];

function text(x: number, y: number, content: string, style = 'font-size="12"'): string {
  return `<text x="${x}" y="${y}" ${style}>${content}</text>`;
}

function drawBox([x, y, title, subtitle, fill]: Box): string[] {
  const center = x + BOX_WIDTH / 2;
  return [
    `<rect x="${x}" y="${y}" width="${BOX_WIDTH}" height="${BOX_HEIGHT}" rx="6" fill="${FILLS[fill]}" stroke="${INK}"/>`,
    text(center, y + 23, title, 'font-size="15" font-weight="bold"'),
    text(center, y + 41, subtitle, 'font-size="11"'),
  ];
}

function drawArrow([path, label, labelX = 0, labelY = 0]: Arrow): string[] {
  const line = `<path d="${path}" fill="none" stroke="${INK}" marker-end="url(#tip)"/>`;
  return label === undefined ? [line] : [line, text(labelX, labelY, label)];
}

export function drawArchitecture(): void {
  const lines = [
    `<svg xmlns="http://www.w3.org/2000/svg" width="900" height="424" viewBox="0 0 900 424" font-family="sans-serif" text-anchor="middle" fill="${INK}">`,
    '<marker id="tip" markerWidth="9" markerHeight="8" refX="9" refY="4" orient="auto"><path d="M0 0L9 4L0 8z"/></marker>',
    '<rect width="900" height="424" rx="8" fill="#ffffff"/>',
    '<rect x="210" y="20" width="670" height="278" rx="8" fill="#f3f5f7" stroke="#9aa5b1"/>',
    text(
      226,
      44,
      "One node's process. The blue parts are pure and run in the simulator; the white parts perform I/O.",
      'font-size="13" text-anchor="start"',
    ),
    ...BOXES.flatMap(drawBox),
    ...ARROWS.flatMap(drawArrow),
    "</svg>\n",
  ];
  writeFileSync(join(IMAGE_DIRECTORY, "architecture.svg"), lines.join("\n"));
}
