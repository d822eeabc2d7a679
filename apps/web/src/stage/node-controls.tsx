/** A node's two buttons: one opens its menu, and the other crashes or restarts it. */
import { nodeLabel } from "@raftarium/narration";
import { hasProcess, nodeById } from "@raftarium/observer";
import { useId, useRef, type CSSProperties } from "react";
import {
  isJsonEqual,
  useCommands,
  useMediaQuery,
  useSelector,
  useTimeline,
} from "../state/hooks.ts";
import { uiStore } from "../state/ui.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { reportResult } from "../ui/notices.tsx";
import { useShortcuts } from "../ui/shortcuts.ts";
import { descriptionElementId } from "./outcomes.tsx";
import type { Popup } from "./use-popup.ts";

/** The menu is not part of the first load. Pointing at a node or focusing it fetches the code. */
const loadMenu = async () => ({ default: (await import("./node-menu.tsx")).NodeMenu });
const prefetchMenu = (): void => void loadMenu().catch(() => undefined);
const NodeMenu = lazyComponent(loadMenu);

interface NodeControlsProps {
  readonly nodeId: number;
  readonly popup: Popup;
  /** The box of the drawn node. By default, the buttons cover their parent. */
  readonly style?: CSSProperties;
  /** True if the power button would touch another node. */
  readonly isCrowded?: boolean;
}

export function NodeControls({ nodeId, popup, style, isCrowded = false }: NodeControlsProps) {
  const commands = useCommands();
  // A touch screen shows all power buttons at once. The menu has the same action.
  const hidesPower = useMediaQuery("(any-pointer: coarse)") && isCrowded;
  const button = useRef<HTMLButtonElement>(null);
  const hammer = useSelector(uiStore, (state) => state.hammer);
  const hintId = useId();
  const state = useTimeline(({ view }) => {
    const node = nodeById(view, nodeId);
    return (
      node && {
        label: nodeLabel(node, view),
        isUp: hasProcess(node),
        isFirst: node === view.nodes[0],
      }
    );
  }, isJsonEqual);
  // From the side panels, the Tab key reaches the nodes only after dozens of other controls.
  useShortcuts(({ key }) => {
    if (state?.isFirst !== true || (key !== "c" && key !== "C")) return false;
    button.current?.focus();
    return true;
  });
  if (state === undefined) return null;
  const verb = state.isUp ? "Crash" : "Restart";
  const toggle = () =>
    reportResult(commands.act({ kind: state.isUp ? "crash" : "restart", nodeId }));
  const press = (element: HTMLElement) => {
    // An inspector that is already open follows the clicks.
    if (uiStore.get().selectedNodeId !== null) uiStore.change({ selectedNodeId: nodeId });
    if (hammer) return toggle();
    const anchor = element.getBoundingClientRect();
    popup.show(
      <NodeMenu key={nodeId} nodeId={nodeId} anchor={anchor} onClose={popup.close} />,
      element,
      nodeId,
    );
  };
  return (
    <div className="node-controls" style={style}>
      <button
        ref={button}
        type="button"
        className="node-button"
        data-control={`Node ${nodeId}`}
        aria-label={state.label}
        aria-describedby={`${hammer ? `${hintId} ` : ""}${descriptionElementId(nodeId)}`}
        aria-haspopup={hammer ? undefined : "menu"}
        onPointerEnter={prefetchMenu}
        onFocus={prefetchMenu}
        aria-expanded={hammer ? undefined : popup.open?.owner === nodeId}
        onClick={(event) => press(event.currentTarget)}
      />
      {commands.unavailable === null && !hidesPower ? (
        <button
          type="button"
          className="power"
          data-control={`${verb} node ${nodeId}`}
          data-verb={verb}
          aria-label={`${verb} node ${nodeId}`}
          // A double click would repeat the command or undo it.
          onClick={({ detail: clickCount }) => clickCount < 2 && toggle()}
        >
          <svg width="12" height="12" viewBox="0 0 12 12" aria-hidden="true">
            <path d="M6 1v5M3.2 3a4.4 4.4 0 1 0 5.6 0" />
          </svg>
        </button>
      ) : null}
      {hammer ? (
        <span id={hintId} hidden>{`Enter ${state.isUp ? "crashes" : "restarts"} it.`}</span>
      ) : null}
    </div>
  );
}
