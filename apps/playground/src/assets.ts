/** Types for the assets that a playground needs: the node program and the web UI. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { PlaygroundOptions } from "./base/options.ts";
import type { NodeBuilds } from "./local/node-builds.ts";

/** Serves the web UI, and handles every other request that is not an RPC. */
export interface WebUi {
  handle(request: IncomingMessage, response: ServerResponse): void;
  /** Handles WebSocket upgrades, for hot reload. If omitted, upgrades are rejected. */
  upgrade?(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  close(): Promise<void>;
  /** Candidate URLs of the web UI's fonts, by family. The first URL that exists is used. */
  readonly fonts?: Readonly<Record<string, readonly string[]>>;
}

/**
 * The programs that a playground runs and serves. A checkout builds them, and the npm package ships
 * them.
 */
export interface PlaygroundAssets {
  /** The parent directory for node data if --data-dir is not given. */
  readonly freshDir: string;
  /** Returns the path of the node program. */
  readonly nodeProgram: () => Promise<string>;
  /**
   * Builds a node program with a known bug, which one node then runs. Omitted unless --bug is
   * given.
   */
  readonly buggyNode?: () => Promise<BuggyNode>;
  /** Follows the edits of the node program. Set only under `pnpm dev`. */
  readonly builds?: NodeBuilds | undefined;
  /** Returns the web UI, given the port of the gateway that will serve it. */
  readonly page: (port: number) => Promise<WebUi>;
}

export interface BuggyNode {
  readonly nodeId: number;
  /** A one-sentence description of the bug. */
  readonly bug: string;
  readonly program: string;
}

export interface StartOptions extends PlaygroundOptions {
  /** Reports a non-fatal problem to the user. */
  readonly report: (text: string) => void;
  /**
   * True if the web UI is unlikely to be opened, as in a drill. The web UI is then loaded at its
   * first request, and the nodes do not give up CPU priority to a browser.
   */
  readonly isUnattended?: boolean;
  /** The TLS files of the nodes, which then serve clients both with and without TLS. */
  readonly nodeTls?: Readonly<Record<"certFile" | "keyFile" | "trustedCaFile", string>> | undefined;
  /** The nodes' `peerTransport`, which defaults to `connect`. */
  readonly peerTransport?: "direct" | "connect";
}

export type AssetsFactory = (options: StartOptions) => PlaygroundAssets;
