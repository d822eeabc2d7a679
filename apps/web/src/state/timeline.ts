/**
 * The timeline consumes observations and produces the cluster view for the displayed moment. It
 * depends on neither React nor the DOM; the animation loop drives it by calling `frame`.
 *
 * The source delivers observations in order, so each one is applied immediately. Only the animation
 * lags behind, by `BATCH_US`.
 */
import { memoizeLast } from "@raftarium/bytes";
import {
  alignWithLeader,
  type ClusterView,
  type Observation,
  type ObservationKind,
} from "@raftarium/observer";
import { createClusterClock } from "./clock.ts";
import { createUiRecording, type UiRecording } from "./recording.ts";
import { createPlayer, type Player, type PlayerPosition } from "./player.ts";
import { createTimelineNotifier, type SourceConnectionStatus } from "./notifier.ts";

export type { SourceConnectionStatus, TimelineState } from "./notifier.ts";

export interface TimelineFrame extends PlayerPosition {
  /** The expected message latency in microseconds. */
  readonly flightUs: number;
}

export type Timeline = ReturnType<typeof createTimeline>;

/**
 * Observations arrive in batches at this interval. The animation lags by the same amount, so that
 * each message is first drawn at its sender.
 */
const BATCH_US = 20_000;
/** The message latency assumed until one has been measured. */
const DEFAULT_LATENCY_US = 200_000;
/**
 * After the cluster freezes, the displayed clock runs this much longer so that animations can fade
 * out.
 */
const FADE_US = 2_000_000;
/** Loading the history is abandoned if more than this many observations arrive in the meantime. */
const BUFFERED_OBSERVATIONS_MAX = 50_000;
/** The observations of a cluster that only exchanges heartbeats. Any other work also causes others. */
const ROUTINE_KINDS = new Set<ObservationKind>([
  "message-sent",
  "message-arriving",
  "message-received",
  "message-dropped",
  "messages-omitted",
  "heartbeats-omitted",
  "connection-changed",
  "timer-changed",
  "progress-changed",
]);

/** The observations received so far, and the estimated clock of their source. */
class IncomingStream {
  recording = createUiRecording();
  /**
   * Observations received after the initial state, buffered until the earlier history has loaded.
   * Null if no history is expected.
   */
  since: Observation[] | null = null;
  ended = false;
  activityCount = 0;
  isFastForwarding = false;
  #clock = createClusterClock();
  #shownUs = 0;

  get nowUs(): number {
    return Math.max(this.#shownUs, this.recording.lastUs());
  }

  begin(present: readonly Observation[], atMs: number, begunUs: number | null): void {
    this.#clock = createClusterClock();
    this.replace(createUiRecording(begunUs));
    this.#shownUs = 0;
    this.push(present, atMs);
    this.since = begunUs === null ? null : [];
  }

  push(observations: readonly Observation[], atMs: number, isFastForwarding = false): void {
    this.ended = false;
    this.isFastForwarding = isFastForwarding;
    for (const observation of observations) {
      this.#clock.observe(observation.timeUs, atMs);
      this.recording.append(observation);
      this.since?.push(observation);
      if (!ROUTINE_KINDS.has(observation.body.kind)) this.activityCount += 1;
    }
    if (this.since !== null && this.since.length > BUFFERED_OBSERVATIONS_MAX) this.since = null;
  }

  replace(recording: UiRecording): void {
    this.since = null;
    this.recording = recording;
  }

  /** Loads a complete recording, after which no stream follows. */
  open(recorded: UiRecording): void {
    this.replace(recorded);
    this.ended = true;
    this.isFastForwarding = false;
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
function sampleState(
  { recording, nowUs, since }: IncomingStream,
  player: Player,
  alignView: typeof alignWithLeader,
) {
  const shown = player.shown();
  return {
    view: alignView(shown?.view ?? recording.view()),
    live: shown === null,
    seekUs: shown?.timeUs ?? null,
    playing: player.isPlaying(),
    playbackSpeed: player.speed(),
    nowUs,
    isLoadingHistory: since !== null,
    flightUs: recording.flightUs(),
    firstUs: recording.firstUs(),
  };
}

export function createTimeline() {
  const incoming = new IncomingStream();
  const player = createPlayer(incoming.recording.playback());
  /** True while a past moment stays on screen after a reconnect, until the history has reloaded. */
  let isHeld = false;
  /** Memoized `alignWithLeader`, which aligns all nodes of a view to the same moment. */
  const alignView = memoizeLast(alignWithLeader);
  const notifier = createTimelineNotifier(() => sampleState(incoming, player, alignView));
  /** Wraps a function so that listeners are notified immediately after it runs. */
  const notifying =
    <Arguments extends readonly unknown[]>(act: (...args: Arguments) => void) =>
    (...args: Arguments): void => {
      act(...args);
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
      isHeld = isSameRun && player.shown() !== null;
      if (!isHeld) player.leave();
      incoming.begin(present, atMs, begunUs);
      if (!isHeld) player.load(incoming.recording.playback());
    }),
    /** Appends observations from the stream. */
    push(observations: readonly Observation[], atMs: number, isFastForwarding = false): void {
      incoming.push(observations, atMs, isFastForwarding);
      if (player.shown() === null && !isFastForwarding) notifier.emitInput();
    },
    /** Returns true while the displayed present races toward the moment at which a run opens. */
    isFastForwarding: () => incoming.isFastForwarding && player.shown() === null,
    /** Marks the stream as ended. Time stops at the last observation until more arrive. */
    end(): void {
      incoming.ended = true;
    },
    /** Displays a complete recording at `timeUs`. A `rate` of 1 plays at the original speed. */
    open: notifying((recorded: UiRecording, timeUs: number, rate?: number) => {
      incoming.open(recorded);
      player.load(recorded.playback(), rate);
      player.seek(timeUs);
    }),
    /**
     * Returns the observations received after the initial state, starting at index `from`. Returns
     * null if the timeline is not waiting for earlier history to be loaded.
     */
    since: (from: number): readonly Observation[] | null => incoming.since?.slice(from) ?? null,
    /**
     * Replaces the recording with `joined`, which holds the loaded history followed by the first
     * `count` observations returned by `since`.
     */
    join: notifying((joined: UiRecording, count: number) => {
      for (const observation of incoming.since?.slice(count) ?? []) joined.append(observation);
      incoming.replace(joined);
      isHeld = false;
      player.load(joined.playback());
    }),
    /** Stops waiting for earlier history, so the recording begins where the live stream began. */
    skipHistory(): void {
      if (incoming.since === null && !isHeld) return;
      incoming.since = null;
      if (isHeld) player.leave();
      isHeld = false;
      player.load(incoming.recording.playback());
      notifier.notify();
    },
    /** Returns the current recording. */
    recording: () => incoming.recording,
    /** Returns a number that grows with every request, fault or election, but not with heartbeats. */
    activityCount: () => incoming.activityCount,
    setConnection: (connection: SourceConnectionStatus) => notifier.notify({ connection }),
    /** Advances to local time `atMs` and returns the frame to draw. */
    frame(atMs: number, isUnattended = false): TimelineFrame {
      const timeUs = incoming.advance(atMs);
      player.advance(atMs, incoming.nowUs);
      notifier.refresh(atMs, isUnattended);
      const flightUs = incoming.recording.flightUs() || DEFAULT_LATENCY_US;
      const shown = player.shown() ?? { view: incoming.recording.view(), timeUs };
      return { ...shown, view: alignView(shown.view), flightUs };
    },
    /** Registers a listener for seeks and new observations, which may change the next frame. */
    onInput: notifier.onInput,
    getState: notifier.getState,
    /** Subscribes to state changes, which are reported at most about ten times per second. */
    subscribe: (listener: () => void) => notifier.subscribe(listener),
    /** Displays a past moment, with playback paused. `view` replaces the recorded view. */
    seek: notifying((timeUs: number, view?: ClusterView) =>
      player.seek(Math.min(timeUs, incoming.nowUs), view),
    ),
    /** Starts playback from the displayed past moment. */
    play: notifying(() => player.play()),
    setPlaybackSpeed: notifying((speed: number) => player.setSpeed(speed)),
    pause: notifying(() => player.pause()),
    goLive: notifying(() => player.leave()),
  };
}
