/** Runs a plan on the simulated cluster, and plays the result step by step. */
import type { Plan } from "@raftarium/lessons/questions";
import { useCallback, useEffect, useState } from "react";
import { LargeLog } from "../directed/large-log.tsx";
import { encodeRunUrl } from "../sources/simulation-url.ts";
import { useServices } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { useResult } from "./use-result.ts";

const FIRST_FRAME_MS = 1000;
const FRAME_MS = 4000;

export function Demonstration({
  plan,
  onReady,
}: {
  readonly plan: Plan;
  readonly onReady: () => void;
}) {
  const { simulation } = useServices();
  const run = useCallback(async () => {
    const { frames, end } = await simulation!.referee("demonstrate", plan);
    const link =
      plan.appendRange === undefined
        ? await encodeRunUrl({ ...end, traceHash: null }, location.href)
        : null;
    return { frames, link };
  }, [simulation, plan]);
  const { value, problem } = useResult(run);
  const [{ at, isPlaying }, setPosition] = useState({ at: 0, isPlaying: true });
  const last = (value?.frames.length ?? 1) - 1;
  useEffect(onReady, [onReady, value]);
  useEffect(() => {
    if (!isPlaying || at === last) return undefined;
    const timer = setTimeout(
      () => setPosition({ at: at + 1, isPlaying }),
      at === 0 ? FIRST_FRAME_MS : FRAME_MS,
    );
    return () => clearTimeout(timer);
  }, [at, last, isPlaying]);
  if (value === undefined) return <p className="muted">{problem ?? "Starting the cluster…"}</p>;
  const { caption, nodes, marks } = value.frames[at]!;
  const lengths = value.frames.flatMap((frame) => frame.nodes.map(({ lastIndex }) => lastIndex));
  const go = (to: number) => setPosition({ at: Math.max(0, Math.min(to, last)), isPlaying: false });
  return (
    <div className="board demonstration" role="group" aria-label="Demonstration">
      <p className="caption" role="status">
        {caption}
      </p>
      <LargeLog cells="terms" nodes={nodes} marks={marks} columnCount={Math.max(1, ...lengths)} />
      <p className="action-row">
        <Button aria-disabled={at === 0} onClick={() => go(at - 1)}>
          Step back
        </Button>
        <Button aria-disabled={at === last} onClick={() => go(at + 1)}>
          Step forward
        </Button>
        <span className="muted">
          {at + 1} of {last + 1}
        </span>
        {value.link === null ? null : (
          <a href={value.link} target="_blank" rel="noreferrer">
            Continue this run in the playground
          </a>
        )}
      </p>
    </div>
  );
}
