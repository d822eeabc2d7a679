/** The common frame of the panels in the right column. */
import type { ComponentProps, ReactNode } from "react";

interface PanelProps extends Omit<ComponentProps<"section">, "title"> {
  readonly name: string;
  readonly title: ReactNode;
  /** Content shown at the far end of the title row. */
  readonly headerExtra?: ReactNode;
}

/** Renders a section with a title row. */
export function Panel({
  name,
  title,
  headerExtra,
  className = name,
  children,
  ...rest
}: PanelProps) {
  const titleId = `${name}-title`;
  return (
    <section className={`panel ${className}`} aria-labelledby={titleId} {...rest}>
      <header>
        <h2 className="panel-title" id={titleId}>
          {title}
        </h2>
        {headerExtra}
      </header>
      {children}
    </section>
  );
}
