import type { ComponentProps, ReactNode } from "react";

interface PanelProps extends Omit<ComponentProps<"section">, "title"> {
  readonly name: string;
  readonly title: ReactNode;
  /** At the other end of the title's line. */
  readonly beside?: ReactNode;
}

/** A part of the right column, under its title. */
export function Panel({ name, title, beside, className = name, children, ...rest }: PanelProps) {
  const titleId = `${name}-title`;
  return (
    <section className={`panel ${className}`} aria-labelledby={titleId} {...rest}>
      <header>
        <h2 className="panel-title" id={titleId}>
          {title}
        </h2>
        {beside}
      </header>
      {children}
    </section>
  );
}
