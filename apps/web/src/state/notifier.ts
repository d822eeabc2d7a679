/** Publishes the timeline state to subscribers, throttled to keep rendering smooth and cheap. */
import { EMPTY_VIEW, committedIndex, type ClusterView } from "@raftarium/observer";

export interface SourceConnectionStatus {
  /**
   * The state `recorded` means that the source is a recording and there is no cluster to connect
   * to.
   */
  readonly state: "connecting" | "open" | "lost" | "recorded";
  /** A user-facing explanation of the connection state. Empty if there is no problem. */
  readonly detail: string;
}

export interface TimelineState {
  /** An immutable view of the cluster at the displayed moment. */
  readonly view: ClusterView;
  /** True if the present is displayed, and false for a past moment. */
  readonly live: boolean;
  /** The displayed past moment in microseconds, or null when live. */
  readonly seekUs: number | null;
  /** True while the past is being played back. */
  readonly playing: boolean;
  /** The speed that the user has chosen for the past, or null for the recorded one. */
  readonly playbackSpeed: number | null;
  /**
   * The current cluster time in microseconds, or 0 if unknown. It advances even without
   * observations.
   */
  readonly nowUs: number;
  readonly connection: SourceConnectionStatus;
  /** True while the history from before the start of the stream is still loading. */
  readonly isLoadingHistory: boolean;
  /** The current message latency in microseconds, or 0 if unknown. */
  readonly flightUs: number;
  /** The earliest moment that can still be displayed, in microseconds. */
  readonly firstUs: number;
  /** True if the cluster is under load, in which case individual changes are not highlighted. */
  readonly busy: boolean;
}

const NOTIFY_MS = 100;
/** Every heartbeat changes the view, but hardly anything that React renders. */
const UNATTENDED_NOTIFY_MS = 1000;
/** Interval at which the time is published while nothing else changes. */
const TICK_US = 500_000;
/**
 * The cluster counts as busy if it commits more than `BURST_ENTRIES` entries in one
 * `LOAD_WINDOW_MS`, or more than `STEADY_ENTRIES` in each of two consecutive windows.
 */
const BURST_ENTRIES = 25;
const STEADY_ENTRIES = 2;
const LOAD_WINDOW_MS = 500;

const INITIAL_STATE: TimelineState = {
  view: EMPTY_VIEW,
  live: true,
  seekUs: null,
  playing: false,
  playbackSpeed: null,
  nowUs: 0,
  isLoadingHistory: false,
  connection: { state: "connecting", detail: "" },
  flightUs: 0,
  firstUs: 0,
  busy: false,
};

type TimelineSample = Omit<TimelineState, "connection" | "busy">;

/**
 * Creates the timeline's notifier.
 * @param sample returns the current state of the timeline.
 */
export function createTimelineNotifier(sample: () => TimelineSample) {
  const listeners = new Set<() => void>();
  const inputListeners = new Set<() => void>();
  let state = INITIAL_STATE;
  let notifiedAtMs = -Infinity;
  let counted = { committed: 0, fromMs: -Infinity, before: 0 };

  /**
   * Returns true if the cluster is under load. Busy nodes report commits only a few times per
   * second, so the result stays true until the measurement window ends.
   */
  function isBusy({ view, live }: TimelineSample): boolean {
    const committed = committedIndex(view);
    // Entries that appear because of a seek or the initial state do not count as load.
    const jumped = !live || !state.live || state.view.nodes.length === 0;
    const count = jumped ? 0 : committed - counted.committed;
    const isLoad = count > BURST_ENTRIES || Math.min(count, counted.before) > STEADY_ENTRIES;
    if (!jumped && notifiedAtMs - counted.fromMs < LOAD_WINDOW_MS) return isLoad || state.busy;
    counted = { committed, fromMs: notifiedAtMs, before: count };
    return isLoad;
  }

  function update(change: Partial<TimelineState> = {}): void {
    const current = sample();
    state = { ...state, ...current, busy: isBusy(current), ...change };
    for (const listener of listeners) listener();
  }

  function emitInput(): void {
    for (const listener of inputListeners) listener();
  }

  return {
    getState: () => state,
    subscribe(listener: () => void): () => void {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    /** Registers a listener that is called when anything other than the time changes. */
    onInput: (listener: () => void) => void inputListeners.add(listener),
    emitInput,
    /** Applies `change` and notifies all listeners immediately. */
    notify(change?: Partial<TimelineState>): void {
      update(change);
      emitInput();
    },
    /** Notifies subscribers if the state has changed and the throttle interval has passed. */
    refresh(atMs: number, isUnattended: boolean): void {
      const { view, seekUs, nowUs } = sample();
      // Notify once more after load ends, for subscribers that skip updates while the cluster is
      // busy.
      const changed = view !== state.view || seekUs !== state.seekUs || state.busy;
      if (!changed && nowUs - state.nowUs < TICK_US) return;
      if (atMs - notifiedAtMs < (isUnattended ? UNATTENDED_NOTIFY_MS : NOTIFY_MS)) return;
      notifiedAtMs = atMs;
      update();
    },
  };
}
