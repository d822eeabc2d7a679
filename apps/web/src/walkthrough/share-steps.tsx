/** The Share menu of a walkthrough, which saves a step as a picture or the steps as a video. */
import type { WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { drawStage } from "@raftarium/scene";
import { slideItemsOf } from "../slides/menu-items.ts";
import { stageSizeOf, type Slide } from "../slides/slide.ts";
import { showError } from "../state/ui.ts";
import { MenuButton } from "../ui/menu-button.tsx";
import { Menu } from "../ui/menu.tsx";
import { cellMarksOf, fromIndexOf, hopOf, ringOf, routesOf } from "./step-scene.ts";
import { STEP_MS } from "./use-steps.ts";

interface ShareStepsProps {
  readonly steps: readonly WalkthroughStep[];
  readonly position: number;
}

function slideOf(steps: readonly WalkthroughStep[], position: number): Slide {
  const step = steps[position]!;
  const { view, stage, drawTimers } = ringOf(step, stageSizeOf(step.view));
  return {
    headline: step.sentence,
    isBroken: step.isBroken || step.failedInvariant !== undefined,
    view,
    marks: cellMarksOf(step),
    fromIndex: fromIndexOf(step, steps),
    drawStage(pen, palette) {
      for (const route of routesOf(step, steps.slice(position + 1))) {
        const hop = hopOf(route, stage, palette);
        hop?.drawArrow(pen);
        hop?.drawMessage(pen);
      }
      drawStage(pen, { ...stage, links: [] }, palette);
    },
    drawMotion: drawTimers,
  };
}

export function ShareSteps({ steps, position }: ShareStepsProps) {
  const slideAt = (elapsedMs: number): Slide =>
    slideOf(steps, Math.min(steps.length - 1, position + Math.floor(elapsedMs / STEP_MS)));
  const clip = { lengthMs: (steps.length - position) * STEP_MS, slideAt };
  const items = slideItemsOf(
    () => slideAt(0),
    () => clip,
    "the steps from here",
  );
  return (
    <MenuButton
      aria-disabled={steps.length === 0}
      renderMenu={(menu) => (
        <Menu
          {...menu}
          label="Share"
          items={items}
          onChoose={({ run }) => {
            menu.onClose();
            run().catch(showError);
          }}
        />
      )}
    >
      Share
    </MenuButton>
  );
}
