/** The popover that shows and edits a link's faults in each direction. */
import { NO_LINK_FAULT } from "@raftarium/faults";
import { linkKey, type LinkFault } from "@raftarium/observer";
import { useEffect, useRef } from "react";
import { Button } from "../ui/button.tsx";
import { reportResult } from "../ui/notices.tsx";
import { NumberSelect, formatDelay, formatRate } from "../ui/number-select.tsx";
import { useCommands, useTimeline } from "../state/hooks.ts";
import { FloatingBox, type AnchorRect } from "../ui/floating.tsx";

interface LinkPopoverProps {
  readonly a: number;
  readonly b: number;
  readonly anchor: AnchorRect;
  readonly onClose: () => void;
}

const DELAYS_MS = [0, 5, 20, 50, 100, 200, 500, 1000];
const LOSSES = [0, 0.05, 0.1, 0.3, 0.5, 0.9];

interface DirectionProps {
  readonly source: number;
  readonly target: number;
  readonly fault: LinkFault;
  readonly onChange: (fault: LinkFault) => void;
}

function Direction({ source, target, fault, onChange }: DirectionProps) {
  const name = `${source} to ${target}`;
  return (
    <fieldset aria-label={name}>
      {/* Do not use a `<legend>` element here, because WebKit puts it on its own line regardless of styles. */}
      <strong>
        {source} → {target}
      </strong>
      <label className="check">
        <input
          type="checkbox"
          checked={fault.cut}
          aria-label={`Cut ${name}`}
          onChange={(event) => onChange({ ...fault, cut: event.target.checked })}
        />
        Cut
      </label>
      <NumberSelect
        label="Delay"
        name={`Delay ${name}`}
        values={DELAYS_MS}
        value={fault.delayMs}
        format={formatDelay}
        onChange={(delayMs) => onChange({ ...fault, delayMs })}
      />
      <NumberSelect
        label="Loss"
        name={`Loss ${name}`}
        values={LOSSES}
        value={fault.dropRate}
        format={formatRate}
        onChange={(dropRate) => onChange({ ...fault, dropRate })}
      />
    </fieldset>
  );
}

export default function LinkPopover({ a, b, anchor, onClose }: LinkPopoverProps) {
  const commands = useCommands();
  const links = useTimeline((state) => state.view.links);
  const body = useRef<HTMLDivElement>(null);
  useEffect(() => body.current?.querySelector("button")?.focus(), []);
  const directions = [
    { source: a, target: b },
    { source: b, target: a },
  ].map((direction) => ({
    ...direction,
    fault: links.get(linkKey(direction.source, direction.target)) ?? NO_LINK_FAULT,
  }));
  const set = (source: number, target: number, fault: LinkFault) =>
    reportResult(commands.act({ kind: "link", link: { ...fault, source, target } }));
  const setBoth = (change: (fault: LinkFault) => LinkFault) =>
    directions.forEach(({ source, target, fault }) => set(source, target, change(fault)));
  const bothCut = directions.every(({ fault }) => fault.cut);
  return (
    <FloatingBox
      anchor={anchor}
      className="popover"
      role="dialog"
      label={`Link between ${a} and ${b}`}
      onClose={onClose}
    >
      <div ref={body}>
        <header>
          <h2>
            Link {a} – {b}
          </h2>
          <small className="muted">delays are in cluster time</small>
        </header>
        <div className="actions">
          <Button onClick={() => setBoth((fault) => ({ ...fault, cut: !bothCut }))}>
            {bothCut ? "Reconnect" : "Cut both ways"}
          </Button>
          <Button onClick={() => setBoth(() => NO_LINK_FAULT)}>Heal</Button>
        </div>
        <br />
        {directions.map(({ source, target, fault }) => (
          <Direction
            key={source}
            source={source}
            target={target}
            fault={fault}
            onChange={(changed) => set(source, target, changed)}
          />
        ))}
      </div>
    </FloatingBox>
  );
}
