/**
 * Provides a program's output from a file, pasted text or streaming URLs. The output can be read
 * repeatedly.
 */
import type { NameMappings, RaftLogReader } from "@raftarium/see";
import { createTextDecoder } from "@raftarium/bytes/file-text";
import { decompressedStream } from "@raftarium/recording/gzip";

export interface ProgramOutput {
  /** The display name, such as "run.log". */
  readonly name: string;
  /** The URLs of the output. Empty for a local file. */
  readonly addresses: readonly string[];
  /** The name of each part's file. That of a URL is known once the part has been opened. */
  readonly partNames: readonly string[];
  /** The program's own names for fields and roles, from the `--map` option. */
  readonly names: NameMappings;
  /**
   * One function per output stream, which opens that stream from its start. There is usually a
   * single stream, or one per node.
   */
  readonly parts: readonly ((signal: AbortSignal) => Promise<ReadableStream<Uint8Array>>)[];
}

export function outputFromFiles(files: readonly File[]): ProgramOutput {
  // The order of a drop depends on which file the user has dragged.
  const sorted = files.toSorted((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  const parts = sorted.map((file) => () => decompressedStream(file));
  const partNames = sorted.map(({ name }) => name);
  return { name: partNames.join(", "), addresses: [], partNames, names: {}, parts };
}

async function fetchStream(
  address: string,
  signal: AbortSignal,
  onName: (name: string) => void,
): Promise<ReadableStream<Uint8Array>> {
  const response = await fetch(address, { signal }).catch(() => null);
  signal.throwIfAborted();
  const disposition = response?.headers.get("content-disposition") ?? "";
  // Unlike `decodeURIComponent`, this parser accepts any text.
  const name = new URLSearchParams(disposition.split("filename*=UTF-8''")[1]).keys().next().value;
  if (name !== undefined) onName(name);
  if (response?.ok === true && response.body !== null) return response.body;
  throw new Error(
    `expected what a program printed at ${address}, got ${response ? `status ${response.status}` : "no answer"}: ` +
      "has 'raftarium see' ended?",
  );
}

export function outputFromUrls(addresses: readonly string[], names: NameMappings): ProgramOutput {
  const partNames = [...addresses];
  const parts = addresses.map(
    (address, at) => (signal: AbortSignal) =>
      fetchStream(address, signal, (name) => (partNames[at] = name)),
  );
  return { name: "", addresses, partNames, names, parts };
}

function explainInterruption({ addresses, name }: ProgramOutput): string {
  return addresses.length > 0
    ? "the connection broke before the output was complete: has 'raftarium see' ended?"
    : `Cannot read ${name} to the end: a file is cut off or damaged; copy or download it again.`;
}

/** Rejects if a part cannot be read to its end. */
export async function checkComplete(output: ProgramOutput): Promise<void> {
  const { signal } = new AbortController();
  try {
    for (const open of output.parts) await (await open(signal)).pipeTo(new WritableStream());
  } catch (cause) {
    throw new Error(explainInterruption(output), { cause });
  }
}

/**
 * Returns a function that reads the next chunk of decoded text, or null at the end of the stream.
 */
function createChunkReader(
  open: ProgramOutput["parts"][number],
  signal: AbortSignal,
  problem: string,
) {
  let decoder: ReturnType<typeof createTextDecoder> | null = null;
  let reading: ReadableStreamDefaultReader<Uint8Array> | null = null;
  return async (): Promise<string | null> => {
    reading ??= (await open(signal)).getReader();
    const { done, value } = await reading.read().catch((cause: unknown) => {
      signal.throwIfAborted();
      throw new Error(problem, { cause });
    });
    signal.throwIfAborted();
    if (done) return null;
    decoder ??= createTextDecoder(value);
    return decoder.decode(value, { stream: true });
  };
}

/**
 * Feeds the output to a reader, taking each chunk from the stream that the reader requests.
 *
 * @param onChunk called and awaited after each chunk.
 */
export async function readOutput(
  output: ProgramOutput,
  reader: RaftLogReader,
  signal: AbortSignal,
  onChunk: () => Promise<void> | void,
): Promise<void> {
  const problem = explainInterruption(output);
  const texts = output.parts.map((part) => createChunkReader(part, signal, problem));
  for (let source = reader.wants(); source !== null; source = reader.wants()) {
    const chunk = await texts[source]?.();
    if (chunk === undefined || chunk === null) reader.end(source);
    else reader.read(chunk, source);
    await onChunk();
  }
}
