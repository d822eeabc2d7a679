/** The deprecated function that both the client library and the node library export. */
import { textOf as displayText } from "./text.ts";

/** @deprecated Use `TextDecoder`. This formats bytes for display, and cuts them at 64 characters. */
export function textOf(bytes: Uint8Array, charactersMax?: number): string {
  return displayText(bytes, charactersMax);
}
