/** The popover that shows and edits a link's faults in each direction. */
import { NO_LINK_FAULT } from "@raftarium/faults";
import { linkKey, type LinkFault } from "@raftarium/observer";
import { useEffect, useRef } from "react";
import { Button } from "../ui/button.tsx";
import { useSettingChange } from "../ui/use-setting-change.ts";
import { NumberSelect, formatDelay, formatRate } from "../ui/number-select.tsx";
import { ONE_LINK_DELAYS_MS, ONE_LINK_LOSSES } from "../ui/offered-values.ts";
import { announce } from "../state/announcements.ts";
import { useTimeline } from "../state/hooks.ts";
import { FloatingBox, type AnchorRect } from "../ui/floating.tsx";

interface LinkPopoverProps {
  readonly a: number;
  readonly b: number;
  readonly anchor: AnchorRect;
  readonly onClose: () => void;
}

interface DirectionProps {
  readonly source: number;
  readonly target: number;
  readonly fault: LinkFault;
  readonly onChange: (update: Partial<LinkFault>) => void;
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
          onChange={(event) => onChange({ cut: event.target.checked })}
        />
        Cut
      </label>
      <NumberSelect
        label="Delay"
        name={`Delay ${name}`}
        values={ONE_LINK_DELAYS_MS}
        value={fault.delayMs}
        format={formatDelay}
        onChange={(delayMs) => onChange({ delayMs })}
      />
      <NumberSelect
        label="Loss"
        name={`Loss ${name}`}
        values={ONE_LINK_LOSSES}
        value={fault.dropRate}
        format={formatRate}
        onChange={(dropRate) => onChange({ dropRate })}
      />
    </fieldset>
  );
}

export default function LinkPopover({ a, b, anchor, onClose }: LinkPopoverProps) {
  const change = useSettingChange();
  const links = useTimeline((state) => state.view.links);
  const frozen = useTimeline((state) => state.view.frozen);
  const body = useRef<HTMLElement>(null);
  useEffect(() => body.current?.querySelector("button")?.focus(), []);
  const directions = [
    { source: a, target: b },
    { source: b, target: a },
  ].map((direction) => ({
    ...direction,
    fault: links.get(linkKey(direction.source, direction.target)) ?? NO_LINK_FAULT,
  }));
  const set = (
    ends: readonly Pick<DirectionProps, "source" | "target">[],
    update: Partial<LinkFault>,
  ) =>
    change((view) =>
      ends.map(({ source, target }) => {
        const fault = view.links.get(linkKey(source, target)) ?? NO_LINK_FAULT;
        return { kind: "link", link: { ...fault, ...update, source, target } };
      }),
    );
  const cuts = directions
    .map(
      ({ source, target, fault }) =>
        `Link ${source} to ${target} is ${fault.cut ? "cut" : "connected"}.`,
    )
    .join(" ");
  const announced = useRef(cuts);
  useEffect(() => {
    // A frozen cluster announces all its events itself.
    if (cuts !== announced.current && !frozen) announce(cuts);
    announced.current = cuts;
  }, [cuts, frozen]);
  const bothCut = directions.every(({ fault }) => fault.cut);
  return (
    <FloatingBox
      anchor={anchor}
      className="popover"
      role="dialog"
      label={`Link between ${a} and ${b}`}
      onClose={onClose}
    >
      {/* Outside a section, Orca would read each new selection instead of the focused button. */}
      <section ref={body}>
        <header>
          <h2>
            Link {a} – {b}
          </h2>
          <small className="muted">delays are in cluster time</small>
        </header>
        <div className="actions">
          <Button onClick={() => set(directions, { cut: !bothCut })}>
            {bothCut ? "Reconnect" : "Cut both ways"}
          </Button>
          <Button onClick={() => set(directions, NO_LINK_FAULT)}>Heal</Button>
        </div>
        <br />
        {directions.map(({ source, target, fault }) => (
          <Direction
            key={source}
            source={source}
            target={target}
            fault={fault}
            onChange={(changed) => set([{ source, target }], changed)}
          />
        ))}
      </section>
    </FloatingBox>
  );
}
