import type { Page } from "./gateway.ts";
import type { PlaygroundOptions } from "./base/options.ts";

/** What a playground starts and serves: a checkout builds it, an installed package has it. */
export interface Parts {
  /** Where data goes without --data-dir. */
  readonly freshDir: string;
  /** Gives the path of the node's program. */
  readonly nodeProgram: () => Promise<string>;
  /** One node runs another program, which has a known bug. Left out: none does. */
  readonly buggyNode?: () => Promise<BuggyNode>;
  /** @param port of the gateway that will serve it. */
  readonly page: (port: number) => Promise<Page>;
}

export interface BuggyNode {
  readonly nodeId: number;
  /** The bug in a sentence. */
  readonly bug: string;
  readonly program: string;
}

export interface PartsOptions extends PlaygroundOptions {
  /** Reports problems that a person should know of, though nothing else fails. */
  readonly report: (text: string) => void;
}

export type PartsOf = (options: PartsOptions) => Parts;
