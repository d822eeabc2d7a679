/** The parts of `AbortSignal` and `AbortController` that pure code uses. */

export interface Signal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

export interface Controller<S extends Signal = Signal> {
  readonly signal: S;
  abort(): void;
}
