/**
 * The timeline consumes observations and produces the cluster view for the displayed moment. It
 * depends on neither React nor the DOM; the animation loop drives it by calling `frame`.
 *
 * The source delivers observations in order, so each one is applied immediately. Only the animation
 * lags behind, by `BATCH_US`.
 */
import { keepsLatest } from "@raftarium/bytes";
import { atOneMoment, type ClusterView, type Observation } from "@raftarium/observer";
import { createClusterClock } from "./clock.ts";
import { createPageRecording, type PageRecording } from "./recording.ts";
import { createProjector, type Projector } from "./projector.ts";
import { createNotifier, type Connection } from "./notifier.ts";

export type { Connection, TimelineState } from "./notifier.ts";

export interface Frame {
  readonly view: ClusterView;
  readonly timeUs: number;
  /** The expected message latency in microseconds. */
  readonly flightUs: number;
}

export type Timeline = ReturnType<typeof createTimeline>;

/**
 * Observations arrive in batches at this interval. The animation lags by as much, so that a message
 * is drawn from its origin.
 */
const BATCH_US = 20_000;
/** The message latency assumed until one has been measured. */
const FLIGHT_US = 200_000;
/**
 * After the cluster freezes, the displayed clock runs this much longer so that animations can fade
 * out.
 */
const FADE_US = 2_000_000;
/** Loading the history is abandoned if more than this many observations arrive in the meantime. */
const SINCE_MAX = 50_000;

/** The observations received so far, and the estimated clock of their source. */
class IncomingStream {
  recording = createPageRecording();
  /**
   * Observations received after the initial state, buffered until the history is joined. Null if no
   * history is expected.
   */
  since: Observation[] | null = null;
  ended = false;
  onPush = (): void => {};
  #clock = createClusterClock();
  #shownUs = 0;

  get nowUs(): number {
    return Math.max(this.#shownUs, this.recording.lastUs());
  }

  begin(present: readonly Observation[], atMs: number, begunUs: number | null): void {
    this.#clock = createClusterClock();
    this.replace(createPageRecording(begunUs));
    this.#shownUs = 0;
    this.push(present, atMs);
    this.since = begunUs === null ? null : [];
  }

  push(observations: readonly Observation[], atMs: number): void {
    this.ended = false;
    for (const observation of observations) {
      this.#clock.heard(observation.timeUs, atMs);
      this.recording.append(observation);
      this.since?.push(observation);
    }
    if (this.since !== null && this.since.length > SINCE_MAX) this.since = null;
    this.onPush();
  }

  replace(recording: PageRecording): void {
    this.since = null;
    this.recording = recording;
  }

  /** Loads a complete recording, after which no stream follows. */
  open(recorded: PageRecording): void {
    this.replace(recorded);
    this.ended = true;
    this.#shownUs = 0;
  }

  /** Advances the animation time to match local time `atMs`, and returns it. */
  advance(atMs: number): number {
    const untilUs = this.recording.view().frozen ? this.recording.lastUs() + FADE_US : Infinity;
    const dueUs = Math.min(this.#clock.nowUs(atMs) - BATCH_US, untilUs);
    this.#shownUs = this.ended ? this.nowUs : Math.max(this.#shownUs, dueUs);
    return this.#shownUs;
  }
}

/** Returns the current state of the timeline for the notifier. */
function lookAt(
  { recording, nowUs, since }: IncomingStream,
  past: Projector,
  viewed: typeof atOneMoment,
) {
  const shown = past.shown();
  return {
    view: viewed(shown?.view ?? recording.view()),
    live: shown === null,
    soughtUs: shown?.timeUs ?? null,
    playing: past.isPlaying(),
    nowUs,
    pastIsComing: since !== null,
    flightUs: recording.flightUs(),
    firstUs: recording.firstUs(),
  };
}

export function createTimeline() {
  const incoming = new IncomingStream();
  const past = createProjector(incoming.recording.playback());
  /**
   * True while a past moment is displayed from the recording that preceded a reconnect, until the
   * history has been reloaded.
   */
  let isHeld = false;
  /** Memoized `atOneMoment`, which aligns all nodes of a view to the same moment. */
  const viewed = keepsLatest(atOneMoment);
  const notifier = createNotifier(() => lookAt(incoming, past, viewed));
  incoming.onPush = () => {
    if (past.shown() === null) notifier.stir();
  };
  /** Wraps a function so that listeners are notified immediately after it runs. */
  const notifying =
    <Arguments extends readonly unknown[]>(act: (...given: Arguments) => void) =>
    (...given: Arguments): void => {
      act(...given);
      notifier.notify();
    };

  return {
    /**
     * Starts a new stream and discards the previous recording. A displayed past moment stays on
     * screen only if the stream belongs to the same run.
     *
     * @param present the stream's first batch, which describes the current state.
     * @param atMs the local monotonic time at which that batch arrived.
     * @param begunUs the start time of the history that can be joined, or null if there is none.
     */
    begin: notifying((present: readonly Observation[], atMs: number, begunUs: number | null) => {
      const isSameRun = begunUs !== null && begunUs === incoming.recording.startUs();
      isHeld = isSameRun && past.shown() !== null;
      if (!isHeld) past.leave();
      incoming.begin(present, atMs, begunUs);
      if (!isHeld) past.load(incoming.recording.playback());
    }),
    /** Appends observations from the stream. */
    push: (observations: readonly Observation[], atMs: number) => incoming.push(observations, atMs),
    /** Marks the stream as ended. Time stops at the last observation until more arrive. */
    end(): void {
      incoming.ended = true;
    },
    /**
     * Displays a complete recording at `timeUs`. `rate` is the playback rate, where 1 is the
     * original speed.
     */
    open: notifying((recorded: PageRecording, timeUs: number, pace?: number) => {
      incoming.open(recorded);
      past.load(recorded.playback(), pace);
      past.seek(timeUs);
    }),
    /**
     * Returns the observations received after the initial state, starting at index `from`. Returns
     * null if no history can be joined.
     */
    since: (from: number): readonly Observation[] | null => incoming.since?.slice(from) ?? null,
    /**
     * Replaces the recording with `joined`, which must contain the history and the first `count`
     * observations of `since`.
     */
    join: notifying((joined: PageRecording, count: number) => {
      for (const observation of incoming.since?.slice(count) ?? []) joined.append(observation);
      incoming.replace(joined);
      isHeld = false;
      past.load(joined.playback());
    }),
    /** Stops waiting for the history, so that the recording starts with the stream. */
    forgoPast(): void {
      if (incoming.since === null && !isHeld) return;
      incoming.since = null;
      if (isHeld) past.leave();
      isHeld = false;
      past.load(incoming.recording.playback());
      notifier.notify();
    },
    /** Returns the current recording. */
    recording: () => incoming.recording,
    setConnection: (connection: Connection) => notifier.notify({ connection }),
    /** Advances to local time `atMs` and returns the frame to draw. */
    frame(atMs: number): Frame {
      const timeUs = incoming.advance(atMs);
      past.advance(atMs, incoming.nowUs);
      notifier.refresh(atMs);
      const flightUs = incoming.recording.flightUs() || FLIGHT_US;
      const shown = past.shown() ?? { view: incoming.recording.view(), timeUs };
      return { ...shown, view: viewed(shown.view), flightUs };
    },
    /**
     * Registers a listener for seeks and visible observations, after which the next frame may
     * differ.
     */
    onInput: notifier.onInput,
    getState: notifier.getState,
    /**
     * Subscribes to state changes. `frame` calls the listener at most about ten times per second.
     */
    subscribe: (listener: () => void) => notifier.subscribe(listener),
    /** Displays a past moment, with playback paused. */
    seek: notifying((timeUs: number) => past.seek(Math.min(timeUs, incoming.nowUs))),
    /** Starts playback from the displayed past moment. */
    play: notifying(() => past.play()),
    pause: notifying(() => past.pause()),
    goLive: notifying(() => past.leave()),
  };
}
