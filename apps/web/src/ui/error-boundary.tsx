/** A React error boundary that confines a failure to one part of the UI. */
import { Component, type ReactNode } from "react";
import { Button } from "./button.tsx";

interface ErrorFallbackProps {
  readonly children: ReactNode;
  readonly onRetry: () => void;
}

/** The fallback for a component that failed to load or render. */
export function ErrorFallback({ children, onRetry }: ErrorFallbackProps) {
  return (
    <div className="failed" role="alert">
      <p>{children}</p>
      <Button onClick={onRetry}>Try again</Button>{" "}
      <Button onClick={() => location.reload()}>Reload the page</Button>
    </div>
  );
}

interface ErrorBoundaryState {
  readonly problem: string | null;
}

export class ErrorBoundary extends Component<{ readonly children: ReactNode }, ErrorBoundaryState> {
  override state: ErrorBoundaryState = { problem: null };

  static getDerivedStateFromError(error: unknown): ErrorBoundaryState {
    return { problem: error instanceof Error ? error.message : String(error) };
  }

  override render(): ReactNode {
    const { problem } = this.state;
    if (problem === null) return this.props.children;
    return (
      <ErrorFallback onRetry={() => this.setState({ problem: null })}>
        This part of the page failed: {problem}
      </ErrorFallback>
    );
  }
}

interface PageAreaProps {
  readonly as?: "section" | "main" | "aside";
  readonly className: string;
  readonly label?: string;
  readonly children: ReactNode;
}

/** Renders a landmark of the page's grid. If its content fails, the other areas keep working. */
export function PageArea({ as: Tag = "section", className, label, children }: PageAreaProps) {
  return (
    <Tag className={className} aria-label={label}>
      <ErrorBoundary>{children}</ErrorBoundary>
    </Tag>
  );
}
