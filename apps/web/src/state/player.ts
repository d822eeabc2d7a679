/**
 * Plays back a recording, either paused at one moment or running. While an old chunk is being
 * decompressed, the previous cluster view stays on screen.
 */
import { EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import type { Playback } from "@raftarium/recording";

export interface PlayerPosition {
  readonly timeUs: number;
  readonly view: ClusterView;
  /** The rate at which playback reached this moment. Omitted after a seek and in the present. */
  readonly playbackRate?: number | undefined;
}

export type Player = ReturnType<typeof createPlayer>;

export function createPlayer(first: Playback) {
  let playback = first;
  let shown: PlayerPosition | null = null;
  /** The moment whose chunk is being decompressed, or null if there is none. */
  let pendingUs: number | null = null;
  /** The playback rate, where 1 is the original speed. */
  let rate = 1;
  let speed: number | null = null;
  let playing: { readonly fromUs: number; readonly sinceMs: number | null } | null = null;

  function resolvePending(): void {
    if (shown === null || pendingUs === null) return;
    const view = playback.at(pendingUs);
    if (view === null) return;
    // Finish the pending seek before starting the most recently requested one, so that dragging
    // along the timeline shows intermediate cluster views.
    pendingUs = pendingUs === shown.timeUs ? null : shown.timeUs;
    shown = { ...shown, view };
  }

  function show(timeUs: number, playbackRate?: number): void {
    shown = { timeUs, view: shown?.view ?? EMPTY_VIEW, ...(playbackRate && { playbackRate }) };
    pendingUs ??= timeUs;
    resolvePending();
  }

  function leave(): void {
    playing = null;
    speed = null;
    shown = null;
    pendingUs = null;
  }

  return {
    /** Returns the displayed past moment, or null when live. */
    shown: () => shown,
    isPlaying: () => playing !== null,
    speed: () => speed,
    /** Plays cluster time at this speed instead of the recorded one, until the past is left. */
    setSpeed(next: number | null): void {
      if (shown !== null) speed = next;
    },
    /**
     * Switches to another playback, such as a different or longer run, and looks up the same moment
     * in it.
     */
    load(next: Playback, nextRate = 1): void {
      playback = next;
      rate = nextRate;
      if (shown === null) return;
      pendingUs = shown.timeUs;
      resolvePending();
    },
    seek(timeUs: number, view?: ClusterView): void {
      playing = null;
      if (view === undefined) return show(timeUs);
      shown = { timeUs, view };
      pendingUs = null;
    },
    /** Starts playback from the displayed moment. */
    play(): void {
      if (shown !== null) playing = { fromUs: shown.timeUs, sinceMs: null };
    },
    pause(): void {
      playing = null;
    },
    /** Stops playback and returns to the present. */
    leave,
    /** Advances playback to wall-clock time `atMs`, stopping at `endUs`. */
    advance(atMs: number, endUs: number): void {
      if (playing === null) return resolvePending();
      const { fromUs, sinceMs } = playing;
      const currentRate = speed === null ? rate : speed / shown!.view.speed;
      const dueUs = fromUs + (atMs - (sinceMs ?? atMs)) * 1000 * currentRate;
      playing = dueUs < endUs ? { fromUs: dueUs, sinceMs: atMs } : null;
      show(Math.min(dueUs, endUs), currentRate);
    },
  };
}
