/**
 * Collects text for screen readers. All of it goes into one status region, because Orca loses text
 * if several regions change together.
 */
import { createStore } from "../base/store.ts";

/** The topics, in the order in which they are spoken. */
const TOPICS = ["control", "cluster", "guide", "lesson step", "lesson task"] as const;
type Topic = (typeof TOPICS)[number];

/** The effects of one action may arrive in several batches, so speech waits for this much silence. */
const SETTLE_MS = 300;

/** `id` changes with every announcement, so that the same text can be spoken twice. */
export const announcementStore = createStore({ id: 0, text: "" });

const pending = new Map<Topic, string | (() => string)>();
let timer: ReturnType<typeof setTimeout> | undefined;
let isHeld = false;

function takeText(topic: Topic): string {
  const part = pending.get(topic) ?? "";
  if (typeof part === "function") return part();
  pending.delete(topic);
  return part;
}

function flush(): void {
  const texts = isHeld ? [] : TOPICS.map(takeText).filter(Boolean);
  if (texts.length > 0)
    announcementStore.set({ id: announcementStore.get().id + 1, text: texts.join(" ") });
}

function scheduleFlush(): void {
  clearTimeout(timer);
  timer = setTimeout(flush, SETTLE_MS);
}

/** Replaces the topic's unspoken text. A function is asked for news before every announcement. */
export function announce(text: string | (() => string), topic: Topic = "control"): void {
  pending.set(topic, text);
  scheduleFlush();
}

/** Delays all announcements until the returned function is called. */
export function holdAnnouncements(): () => void {
  isHeld = true;
  return () => {
    isHeld = false;
    scheduleFlush();
  };
}
