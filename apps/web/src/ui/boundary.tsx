/** A React error boundary that confines a failure to one part of the UI. */
import { Component, type ReactNode } from "react";
import { Button } from "./button.tsx";

interface FailedProps {
  readonly children: ReactNode;
  readonly onAgain: () => void;
}

/** The fallback for a component that failed to load or render. */
export function Failed({ children, onAgain }: FailedProps) {
  return (
    <div className="failed" role="alert">
      <p>{children}</p>
      <Button onClick={onAgain}>Try again</Button>{" "}
      <Button onClick={() => location.reload()}>Reload the page</Button>
    </div>
  );
}

interface BoundaryState {
  readonly problem: string | null;
}

export class Boundary extends Component<{ readonly children: ReactNode }, BoundaryState> {
  override state: BoundaryState = { problem: null };

  static getDerivedStateFromError(error: unknown): BoundaryState {
    return { problem: error instanceof Error ? error.message : String(error) };
  }

  override render(): ReactNode {
    const { problem } = this.state;
    if (problem === null) return this.props.children;
    return (
      <Failed onAgain={() => this.setState({ problem: null })}>
        This part of the page failed: {problem}
      </Failed>
    );
  }
}
