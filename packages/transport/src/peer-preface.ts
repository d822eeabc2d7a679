/**
 * Recognizes the connection of a peer stream by its first bytes, so that Raft's messages bypass the
 * admission queue for clients. The dialer adds a setting to its HTTP/2 connection preface, which
 * other servers ignore (RFC 9113, section 6.5.2).
 */
import type { Settings } from "node:http2";

const PEER_SETTING_ID = 0xfa17;
export const PEER_SETTINGS: Settings = { customSettings: { [PEER_SETTING_ID]: 1 } };

/** The preface has 24 fixed bytes, and then a SETTINGS frame with a header of 9 bytes. */
const FRAME_START = 24;
const SETTINGS_START = FRAME_START + 9;
const SETTING_BYTES = 6;
const SETTINGS_MAX = 16;

/** Returns true if a peer opened this HTTP/2 connection, or null if more bytes are needed to tell. */
export function isPeerPreface(start: Buffer): boolean | null {
  if (start.length < SETTINGS_START) return null;
  const count = Math.min(
    SETTINGS_MAX,
    Math.floor(start.readUIntBE(FRAME_START, 3) / SETTING_BYTES),
  );
  const end = SETTINGS_START + count * SETTING_BYTES;
  if (start.length < end) return null;
  for (let at = SETTINGS_START; at < end; at += SETTING_BYTES)
    if (start.readUInt16BE(at) === PEER_SETTING_ID) return true;
  return false;
}
