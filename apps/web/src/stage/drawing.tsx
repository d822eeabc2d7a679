/**
 * The static SVG layer of the cluster drawing: links, partition walls, nodes, and the line that the
 * user drags to cut links.
 */
import {
  drawLabelBackdrop,
  drawLink,
  drawLinkLabels,
  drawNode,
  drawOutline,
  drawSiteOverlay,
  drawSiteOutline,
  outlinesOf,
  type NodeGroup,
  drawWall,
  isDrawnAsOutline,
  type LinkMark,
  type Palette,
  type Stage,
} from "@raftarium/scene";
import { nodeName } from "../state/node-names.ts";
import { moveFocus } from "../ui/roving-focus.ts";
import { ClientColumn } from "./clients.tsx";
import { SceneMark } from "./scene-mark.tsx";

function describeLink({ a, b, cutAb, cutBa, labels }: LinkMark): string {
  const parts = labels.map((label) => label.text);
  if (cutAb && cutBa) parts.unshift("cut");
  else if (cutAb) parts.unshift(`cut from ${nodeName(a)} to ${nodeName(b)}`);
  else if (cutBa) parts.unshift(`cut from ${nodeName(b)} to ${nodeName(a)}`);
  return parts.length === 0 ? "connected" : parts.join("; ");
}

interface LinkProps {
  readonly mark: LinkMark;
  readonly palette: Palette;
  readonly isTabStop: boolean;
  readonly onOpen: (mark: LinkMark, element: SVGElement) => void;
}

/** Renders a link with a hit area for pointer and keyboard. */
function Link({ mark, palette, isTabStop, onOpen }: LinkProps) {
  const { a, b, from, to } = mark;
  return (
    <g className="link">
      <SceneMark mark={mark} palette={palette} draw={drawLink} />
      <line
        className="link-hit"
        x1={from.x}
        y1={from.y}
        x2={to.x}
        y2={to.y}
        role="button"
        tabIndex={isTabStop ? 0 : -1}
        aria-haspopup="dialog"
        aria-label={`Link between ${nodeName(a)} and ${nodeName(b)}, ${describeLink(mark)}`}
        onClick={(event) => onOpen(mark, event.currentTarget)}
        onKeyDown={(event) => {
          if (event.key !== "Enter" && event.key !== " ") return;
          event.preventDefault();
          onOpen(mark, event.currentTarget);
        }}
      />
    </g>
  );
}

interface DrawingProps {
  readonly marks: Stage;
  readonly groups?: readonly NodeGroup[];
  readonly palette: Palette;
  readonly selectedNodeId: number | null;
  /**
   * The line that the user is dragging to cut links, as an SVG path, or an empty string if there is
   * none.
   */
  readonly stroke: string;
  readonly onOpenLink: LinkProps["onOpen"];
}

export function StageSvgLayer(props: DrawingProps) {
  const { marks, groups = [], palette, selectedNodeId, stroke, onOpenLink } = props;
  const { width, height } = marks.layout.size;
  return (
    // Without a role, this is a document, and Orca is silent when the focus enters or leaves it.
    <svg role="group" viewBox={`0 0 ${width} ${height}`}>
      <title>Nodes on a ring, the links between them, and what is cut</title>
      {marks.sites.map((mark) => (
        <SceneMark key={mark.name} mark={mark} palette={palette} draw={drawSiteOutline} />
      ))}
      {outlinesOf(marks.layout, groups).map((mark) => (
        <SceneMark key={mark.rank} mark={mark} palette={palette} draw={drawOutline} />
      ))}
      {/* Nine nodes have 36 links, so they share one tab stop. */}
      <g role="toolbar" aria-label="Links" onKeyDown={(event) => moveFocus(event, ".link-hit")}>
        {marks.links.map((mark, at) => (
          <Link
            key={`${mark.a}-${mark.b}`}
            mark={mark}
            palette={palette}
            isTabStop={at === 0}
            onOpen={onOpenLink}
          />
        ))}
      </g>
      <ClientColumn layout={marks.layout} palette={palette} />
      <g aria-hidden="true">
        {marks.walls.map((mark) => (
          <g key={mark.key} className="wall">
            <SceneMark mark={mark} palette={palette} draw={drawWall} />
          </g>
        ))}
        {marks.nodes
          .filter(({ caption }) => caption !== undefined || groups.length + marks.sites.length > 0)
          .map((mark) => (
            <SceneMark key={mark.nodeId} mark={mark} palette={palette} draw={drawLabelBackdrop} />
          ))}
        {marks.links.map((mark) => (
          <SceneMark
            key={`${mark.a}-${mark.b}`}
            mark={mark}
            palette={palette}
            draw={drawLinkLabels}
          />
        ))}
        {marks.nodes.map((mark) => {
          const gone = isDrawnAsOutline(mark) ? "gone" : "";
          const selected = mark.nodeId === selectedNodeId ? "selected" : "";
          return (
            <g key={mark.nodeId} className={`node ${gone} ${selected}`}>
              <SceneMark mark={mark} palette={palette} draw={drawNode} />
            </g>
          );
        })}
        {marks.sites.map((mark) => (
          <g key={mark.name} className="site">
            <SceneMark mark={mark} palette={palette} draw={drawSiteOverlay} />
          </g>
        ))}
      </g>
      {stroke === "" ? null : <path className="cut-stroke" d={stroke} />}
    </svg>
  );
}
