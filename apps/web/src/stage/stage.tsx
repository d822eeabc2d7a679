/**
 * The cluster drawing (`Stage`), which shows the ring of nodes. React renders the nodes, links and
 * partition walls. Animations are painted on a canvas that lies between the SVG and the buttons.
 */
import { cutBetween } from "@raftarium/faults";
import type { StageSymbol } from "@raftarium/lessons";
import {
  findCornerWidth,
  isPowerButtonCrowded,
  voterGroupsOf,
  withCaptions,
  type Layout,
  type LinkMark,
  type NodeGroup,
  type NodeMark,
  type Palette,
  type Size,
} from "@raftarium/scene";
import {
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type CSSProperties,
  type MouseEvent,
  type ReactNode,
} from "react";
import { useSettingChange } from "../ui/use-setting-change.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { inspectClient, openPanelsStore } from "../state/open-panels.ts";
import { withoutSymbols } from "../state/direction.ts";
import { guidanceStore } from "../state/guide.ts";
import { uiStore } from "../state/ui.ts";
import { useFrame, useMediaQuery, useSelector, isJsonEqual, useTimeline } from "../state/hooks.ts";
import { ClientButtons } from "./clients.tsx";
import { StageSvgLayer } from "./drawing.tsx";
import { usePalette } from "./scene-mark.tsx";
import { Legend } from "./legend.tsx";
import { pointerPositionIn, renderedScaleOf, useSize } from "./measure.ts";
import { NodeControls } from "./node-controls.tsx";
import { usePopup } from "./use-popup.ts";
import { NodeDescriptions, useOutcomes } from "./outcomes.tsx";
import { listMajorities, markOverlap } from "./overlap.ts";
import { createStagePainter, type StagePainter } from "./painter.ts";
import { SiteButtons } from "./sites.tsx";
import { useDragToCutLinks } from "./use-cutting.ts";
import { createStageComputer, useStage, type StageComputer } from "./use-stage.ts";

const ClientMenu = lazyComponent(() => import("./client-menu.tsx"));
const LinkPopover = lazyComponent(() => import("./link-popover.tsx"));
const MessagePopover = lazyComponent(() => import("./message-popover.tsx"));

export function usePainter(
  canvas: React.RefObject<HTMLCanvasElement | null>,
  stageFor: StageComputer,
  size: Size,
  nodes: readonly NodeMark[],
  palette: Palette,
  hidden?: readonly StageSymbol[],
) {
  const painter = useRef<StagePainter | null>(null);
  useLayoutEffect(() => {
    if (canvas.current === null) return;
    painter.current ??= createStagePainter(canvas.current, stageFor);
    const { parentElement } = canvas.current;
    const scale = parentElement === null ? 1 : renderedScaleOf(parentElement);
    painter.current.resize(size, devicePixelRatio * scale);
  }, [canvas, stageFor, size]);
  const reducedMotion = useMediaQuery("(prefers-reduced-motion: reduce)");
  const captions = nodes.flatMap(({ caption = [] }) => caption);
  useFrame(
    (frame) =>
      painter.current?.draw(
        frame,
        palette,
        reducedMotion,
        uiStore.get().markedMessage,
        hidden,
        captions,
      ) ?? false,
  );
  return painter;
}

function EmptyStage() {
  const { state, detail } = useTimeline(({ connection }) => connection);
  const empty = useTimeline(({ view }) => view.nodes.length === 0);
  const live = useTimeline((shown) => shown.live);
  const [title, description] = !live
    ? ["Before the first node", "Nothing was known of the cluster yet."]
    : state === "lost"
      ? ["The cluster can't be seen.", detail]
      : ["Looking for the cluster…", "Its nodes appear here as soon as they run."];
  if (!empty) return null;
  return (
    <div className="empty-stage">
      <p>{title}</p>
      <p className="muted">{description}</p>
    </div>
  );
}

function stageAttributes(layout: Layout, hammer: boolean, stale: boolean) {
  const { size } = layout;
  const { width, height } = size;
  const modifiers = [
    hammer ? "hammer" : "",
    stale ? "stale" : "",
    size.isUnlabeled === true ? "unlabeled" : "",
  ];
  const className = ["stage", ...modifiers].join(" ");
  // print.css uses `--shape` to preserve the aspect ratio.
  const style = {
    "--shape": height === 0 ? 1 : width / height,
    "--corner": `${findCornerWidth(layout)}px`,
  } as CSSProperties;
  return { className, style };
}

/** The parts of the drawing that a lesson or a challenge decides. */
interface RingDirection {
  readonly hidden: readonly StageSymbol[];
  readonly groups: readonly NodeGroup[];
  /** True if large logs name the roles, so that the ring can omit its labels. */
  readonly hasLogs: boolean;
  /** Renders the marks, which replace the legend and the playground's own captions. */
  readonly overlay: (layout: Layout) => ReactNode;
}

export function Stage({ directed }: { readonly directed?: RingDirection }) {
  const change = useSettingChange();
  const hammer = useSelector(uiStore, (state) => state.hammer);
  const selected = useSelector(uiStore, (state) => state.selectedNodeId);
  const stale = useTimeline((state) => state.connection.state === "lost");
  const element = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const measured = useSize(element);
  const isUnlabeled = directed?.hasLogs === true;
  const isStatusOnly = directed !== undefined;
  const size = useMemo(
    () => ({ ...measured, isUnlabeled, isStatusOnly }),
    [measured, isUnlabeled, isStatusOnly],
  );
  const palette = usePalette();
  const [stageFor] = useState(createStageComputer);
  const stage = useStage((view) => stageFor(withoutSymbols(view, directed?.hidden), size), size);
  const isBrief = useSelector(openPanelsStore, (state) => state.isBrief);
  const overlap = useSelector(guidanceStore, (state) => state.overlap);
  const usual = useOutcomes({ marksElections: !isBrief });
  const outcomes = overlap ? markOverlap(usual, overlap) : usual;
  const marks = directed === undefined ? withCaptions(stage, outcomes) : stage;
  const painter = usePainter(canvas, stageFor, size, marks.nodes, palette, directed?.hidden);
  const popup = usePopup();
  const { open, show, close } = popup;
  const voters = useTimeline(({ view }) => voterGroupsOf(view), isJsonEqual);
  const groups = directed?.groups ?? (overlap ? listMajorities(overlap) : voters);

  const cutting = useDragToCutLinks(element, marks.links, (crossed) => {
    change((view) => [
      { kind: "links", links: crossed.flatMap(({ a, b }) => cutBetween(view, a, b)) },
    ]);
  });

  const pressClient = (clientId: string, button: HTMLElement) => {
    inspectClient(clientId);
    const anchor = button.getBoundingClientRect();
    show(<ClientMenu key={clientId} clientId={clientId} anchor={anchor} onClose={close} />, button);
  };

  const openLink = ({ a, b }: LinkMark, line: SVGElement) => {
    const box = line.getBoundingClientRect();
    const [x, y] = [(box.left + box.right) / 2, (box.top + box.bottom) / 2];
    const anchor = { left: x - 20, right: x + 20, top: y - 60, bottom: y + 20 };
    show(<LinkPopover a={a} b={b} anchor={anchor} onClose={close} />, line);
  };

  /**
   * Ignores the click that ends a link-cutting drag. A click on a message goes to the message, not
   * to the elements beneath it.
   */
  const onClickCapture = (event: MouseEvent) => {
    if (event.target instanceof HTMLButtonElement) return;
    if (cutting.wasStroke()) return event.stopPropagation();
    if (element.current === null || event.detail === 0) return;
    const [x, y] = [event.clientX, event.clientY];
    const at = pointerPositionIn(element.current, event.nativeEvent);
    const flight = painter.current?.messageAt(at.x, at.y);
    if (flight === null || flight === undefined) return;
    event.stopPropagation();
    uiStore.change({ markedMessage: flight });
    const anchor = { left: x, right: x, top: y, bottom: y };
    show(<MessagePopover flight={flight} anchor={anchor} onClose={close} />, null);
  };

  const attributes = stageAttributes(marks.layout, hammer, stale);
  return (
    <>
      <div ref={element} {...attributes} onClickCapture={onClickCapture} {...cutting.handlers}>
        {/* Nodes precede links in the tab order, because there are many more links. */}
        {marks.nodes.map(({ nodeId, x, y, timerRadius: radius }) => (
          <NodeControls
            key={nodeId}
            nodeId={nodeId}
            popup={popup}
            isCrowded={isPowerButtonCrowded(marks.layout, nodeId)}
            style={{ left: x - radius, top: y - radius, width: 2 * radius, height: 2 * radius }}
          />
        ))}
        <SiteButtons sites={marks.sites} popup={popup} />
        <ClientButtons layout={marks.layout} onPress={pressClient} />
        <StageSvgLayer
          marks={marks}
          groups={groups}
          palette={palette}
          selectedNodeId={selected}
          stroke={cutting.stroke}
          onOpenLink={openLink}
        />
        <canvas ref={canvas} aria-hidden="true" />
        <NodeDescriptions outcomes={outcomes} />
        {directed === undefined ? (
          <Legend layout={marks.layout} groups={groups} popup={popup} />
        ) : (
          directed.overlay(marks.layout)
        )}
        <EmptyStage />
      </div>
      {open?.menu}
    </>
  );
}
