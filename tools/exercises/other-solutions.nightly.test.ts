/** Runs the cases, the challenges and the simulator on cores that students have written. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../../apps/web/bin/extract-function.ts";
import { runWithOverlay, simulateWithOverlay } from "../mutants/ordinary.ts";
import type { SourceOverlay } from "../mutants/patches.ts";
import { OTHER_SOLUTIONS, withBody, type Bodies } from "./testing/other-solutions.ts";
import { NAMES, PATHS } from "./source.ts";

function overlayOf(bodies: Bodies, isEdited = true): SourceOverlay {
  const detector = join(ROOT, "packages/system/src/edited-core.ts");
  const overlay = new Map([[detector, `export const isCoreEdited = () => ${isEdited};`]]);
  for (const name of NAMES.filter((each) => each in bodies)) {
    const path = join(ROOT, PATHS[name]);
    overlay.set(
      path,
      withBody(overlay.get(path) ?? readFileSync(path, "utf8"), name, bodies[name]!),
    );
  }
  return overlay;
}

test.each(Object.entries(OTHER_SOLUTIONS))(
  "solutions %s pass every case, and leave every challenge winnable",
  (_, bodies) => {
    const program = join(import.meta.dirname, "testing/check-core.ts");
    expect(runWithOverlay(overlayOf(bodies), [program])).toMatchObject({ status: 0, stdout: "" });
  },
);

const SEEDS = ["--seeds", "3", "--nodes", "5", "--jobs", "1", "--bail", "--no-shrink"];

test("a needless resend is a note for an edited core, and a violation for ours", () => {
  const bodies = { handleRejection: "progress.becomeProbe(message.hintIndex);" };
  const edited = simulateWithOverlay(overlayOf(bodies), SEEDS);
  expect(edited.stdout).toContain("lowered nextIndex further than necessary");
  expect(edited.status).toBe(0);
  const { stdout } = simulateWithOverlay(overlayOf(bodies, false), SEEDS);
  expect(stdout).toContain("violates replication liveness");
  expect(stdout).not.toContain("pnpm exercises");
});

test("a vote that is not recorded is reported as a grant, with the advice to grade the code", () => {
  const overlay = overlayOf({ handleRequestVote: "grantVote(core, from, message);" });
  const { stdout } = simulateWithOverlay(overlay, SEEDS);
  expect(stdout).toMatch(/grants candidate \d its vote in term \d+, but its votedFor is/u);
  expect(stdout).toContain("Run pnpm exercises");
});
