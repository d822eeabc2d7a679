/**
 * Converts keys and values to and from plain UTF-8. The functions of @raftarium/bytes are meant for
 * display instead.
 */

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const bytesOf = (text: string): Uint8Array => encoder.encode(text);
export const textOf = (bytes: Uint8Array): string => decoder.decode(bytes);
