/**
 * The cluster drawing (`Stage`), which shows the ring of nodes. React renders the nodes, links and
 * partition walls. Animations are painted on a canvas that lies between the SVG and the buttons.
 */
import { nodeById } from "@raftarium/observer";
import { nodeLabel } from "@raftarium/narration";
import type { Layout, LinkMark, NodeMark, Palette, Size } from "@raftarium/scene";
import {
  useLayoutEffect,
  useRef,
  useState,
  type CSSProperties,
  type MouseEvent,
  type ReactNode,
} from "react";
import { reportResult } from "../ui/notices.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { useShortcuts } from "../ui/shortcuts.ts";
import { inspectClient, openPanelsStore } from "../panels/sheets.ts";
import { uiStore } from "../state/ui.ts";
import {
  useCommands,
  useFrame,
  useMediaQuery,
  useSelector,
  useServices,
  useTimeline,
} from "../state/hooks.ts";
import { crashOrRestart, cutBetween } from "./node-actions.ts";
import { ClientButtons } from "./clients.tsx";
import { StageSvgLayer } from "./drawing.tsx";
import { usePalette } from "./scene-mark.tsx";
import { Legend } from "./legend.tsx";
import { pointerPositionIn, renderedScaleOf, useSize } from "./measure.ts";
import { NodeMenu } from "./node-menu.tsx";
import { BlockedNodeNotes, blockedReasonElementId } from "./node-reason.tsx";
import { createStagePainter, type StagePainter } from "./painter.ts";
import { useDragToCutLinks } from "./use-cutting.ts";
import { createStageComputer, useStage, type StageComputer } from "./use-stage.ts";

const ClientMenu = lazyComponent(() => import("./client-menu.tsx"));
const LinkPopover = lazyComponent(() => import("./link-popover.tsx"));
const MessagePopover = lazyComponent(() => import("./message-popover.tsx"));

/** The open menu or popover, and the node that it belongs to, if any. */
interface OpenPopup {
  readonly nodeId: number | null;
  readonly menu: ReactNode;
}

/** Holds the open menu or popover. Closing it returns the focus to the element that opened it. */
function usePopup() {
  const opener = useRef<HTMLElement | SVGElement | null>(null);
  const [open, setOpen] = useState<OpenPopup | null>(null);
  const show = (menu: ReactNode, from: typeof opener.current, nodeId: number | null = null) => {
    opener.current = from;
    setOpen({ nodeId, menu });
  };
  const close = () => {
    setOpen(null);
    uiStore.change({ markedMessage: null });
    opener.current?.focus();
    opener.current = null;
  };
  return { open, show, close };
}

export function usePainter(
  canvas: React.RefObject<HTMLCanvasElement | null>,
  stageFor: StageComputer,
  size: Size,
  palette: Palette,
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
  useFrame(
    (frame) =>
      painter.current?.draw(frame, palette, reducedMotion, uiStore.get().markedMessage) ?? false,
  );
  return painter;
}

interface NodeButtonProps {
  readonly mark: NodeMark;
  readonly open: boolean;
  readonly onPress: (nodeId: number, element: HTMLElement) => void;
}

function NodeButton({ mark, open, onPress }: NodeButtonProps) {
  const label = useTimeline(({ view }) => {
    const node = nodeById(view, mark.nodeId);
    return node === undefined ? "" : nodeLabel(node);
  });
  const radius = mark.timerRadius;
  const box = {
    left: mark.x - radius,
    top: mark.y - radius,
    width: 2 * radius,
    height: 2 * radius,
  };
  return (
    <button
      type="button"
      className="node-button"
      data-control={`Node ${mark.nodeId}`}
      style={box}
      aria-label={label}
      aria-describedby={blockedReasonElementId(mark.nodeId)}
      aria-haspopup="menu"
      aria-expanded={open}
      onClick={(event) => onPress(mark.nodeId, event.currentTarget)}
    />
  );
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

function stageAttributes({ size }: Layout, hammer: boolean, stale: boolean) {
  const { width, height } = size;
  const modifiers = [hammer ? "hammer" : "", stale ? "stale" : ""];
  const className = ["stage", ...modifiers].join(" ");
  // print.css uses `--shape` to preserve the aspect ratio.
  const style = { "--shape": height === 0 ? 1 : width / height } as CSSProperties;
  return { className, style };
}

export function Stage() {
  const commands = useCommands();
  const { timeline } = useServices();
  const hammer = useSelector(uiStore, (state) => state.hammer);
  const selected = useSelector(uiStore, (state) => state.selectedNodeId);
  const stale = useTimeline((state) => state.connection.state === "lost");
  const element = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const size = useSize(element);
  const palette = usePalette();
  const [stageFor] = useState(createStageComputer);
  const marks = useStage(stageFor, size);
  const painter = usePainter(canvas, stageFor, size, palette);
  const { open, show, close } = usePopup();

  // From the side panels, the Tab key reaches the nodes only after dozens of other controls.
  useShortcuts(({ key }) => {
    if (key !== "c" && key !== "C") return false;
    element.current?.querySelector<HTMLElement>(".node-button")?.focus();
    return true;
  });

  const cutting = useDragToCutLinks(element, marks.links, (crossed) => {
    const links = crossed.flatMap(({ a, b }) => cutBetween(a, b));
    reportResult(commands.act({ kind: "links", links }));
  });

  const pressNode = (nodeId: number, button: HTMLElement) => {
    uiStore.change({ selectedNodeId: nodeId, selectedClientId: null });
    openPanelsStore.change({ findingsOpen: false });
    const node = nodeById(timeline.getState().view, nodeId);
    if (hammer && node !== undefined) return reportResult(crashOrRestart(node, commands));
    const anchor = button.getBoundingClientRect();
    show(<NodeMenu key={nodeId} nodeId={nodeId} anchor={anchor} onClose={close} />, button, nodeId);
  };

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
        {marks.nodes.map((mark) => (
          <NodeButton
            key={mark.nodeId}
            mark={mark}
            open={open?.nodeId === mark.nodeId}
            onPress={pressNode}
          />
        ))}
        <ClientButtons layout={marks.layout} onPress={pressClient} />
        <StageSvgLayer
          marks={marks}
          palette={palette}
          selectedNodeId={selected}
          stroke={cutting.stroke}
          onOpenLink={openLink}
        />
        <canvas ref={canvas} aria-hidden="true" />
        <BlockedNodeNotes marks={marks} />
        <Legend layout={marks.layout} />
        <EmptyStage />
      </div>
      {open?.menu}
    </>
  );
}
