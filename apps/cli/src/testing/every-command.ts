/** Lists the client's commands, and runs them against a server that answers every method. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  ScalarType,
  toBinary,
  type Message,
  type DescField,
  type DescService,
  type DescMessage,
} from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter, type HandlerContext } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Election } from "@raftarium/protocol/election";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import * as machine from "@raftarium/protocol/machine";
import { ObserverService } from "@raftarium/protocol/observer";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { ADVICE_HEADER, OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import type { Command } from "commander";
import { onTestFinished } from "vitest";
import type { CliIo } from "../io.ts";
import { createProgram } from "../program.ts";
import { runCli, type CliRunResult } from "./run.ts";

function listLeaves(command: Command, prefix = ""): [string, Command][] {
  return command.commands.flatMap((each): [string, Command][] => {
    const name = prefix + each.name();
    return each.commands.length > 0 ? listLeaves(each, `${name} `) : [[name, each]];
  });
}

const DEFINITIONS = new Map(listLeaves(createProgram({} as CliIo, async () => {})));

/** The commands that print a result, such as `lease grant`. */
export const COMMANDS: readonly string[] = [...DEFINITIONS.keys(), "--recording"].filter(
  (name) => name !== "help" && name !== "completion",
);

export const OFFLINE_COMMANDS: readonly string[] = ["recording", "check-history"];

const ARGUMENTS: Readonly<Record<string, string>> = {
  put: "k v",
  txn: "--then=get\tk",
  propose: "x",
  query: "x",
  elect: "job me",
  link: "1 2 --both",
  "client-fault": "c cut",
  "snapshot save": "FILE",
  "--recording": "FILE",
};

/** Returns a valid command line. By default, each required argument is 1. */
export function exampleOf(name: string): string {
  const required = DEFINITIONS.get(name)?.registeredArguments.filter((each) => each.required);
  return `${name} ${ARGUMENTS[name] ?? required?.map(() => "1").join(" ")}`.trim();
}

/** Every number in a response. As a TTL, it outlasts a test. */
const NUMBER = 600;
const WIDE_TYPES: readonly ScalarType[] = [ScalarType.INT64, ScalarType.UINT64, ScalarType.FIXED64];

/** Returns a message in which every field is set, except for those of a oneof. */
export function populate({ fields }: DescMessage): Record<string, unknown> {
  const plain = fields.filter(({ oneof, fieldKind }) => oneof === undefined && fieldKind !== "map");
  return Object.fromEntries(
    plain.map((field) => [
      field.localName,
      field.fieldKind === "list" ? [createValue(field)] : createValue(field),
    ]),
  );
}

function createValue({ message, scalar }: DescField): unknown {
  if (message !== undefined) return populate(message);
  if (scalar === undefined) return 1;
  if (scalar === ScalarType.STRING) return "text";
  if (scalar === ScalarType.BYTES) return Buffer.from("bytes");
  if (scalar === ScalarType.BOOL) return true;
  return WIDE_TYPES.includes(scalar) ? BigInt(NUMBER) : NUMBER;
}

export interface Script {
  /** Replaces fields of the responses, by the name of their method. */
  readonly responses?: Readonly<Record<string, object>>;
  /** The number of requests after which the server refuses all others. */
  readonly answersMax?: number;
}

const SERVICES: readonly DescService[] = [
  Auth,
  Cluster,
  Election,
  KV,
  Lease,
  Lock,
  Maintenance,
  ObserverService,
  PlaygroundService,
  machine.MembershipService,
  machine.RenewalService,
  machine.ReplicaService,
  machine.SessionService,
  machine.StateMachineService,
];

/** Starts a node and a playground, and returns their flags and the names of the answered methods. */
export async function serveEveryMethod({ responses = {}, answersMax = Infinity }: Script = {}) {
  const answered: string[] = [];
  /** The encoded unary requests, as text. */
  const bodies: string[] = [];
  const answer = (name: string, response: object): object => {
    if (answered.length >= answersMax) {
      const trailers = { [OUTCOME_HEADER]: "failed", [ADVICE_HEADER]: "wait" };
      throw new ConnectError("the endpoint is gone", Code.FailedPrecondition, trailers);
    }
    answered.push(name);
    return { ...response, ...responses[name] };
  };
  const routes = (router: ConnectRouter): void => {
    for (const method of SERVICES.flatMap(({ methods }) => methods)) {
      if (method.methodKind !== "unary") continue;
      const respond = (request: Message): object => {
        bodies.push(Buffer.from(toBinary(method.input, request)).toString());
        return answer(method.name, populate(method.output));
      };
      router.rpc(method as never, respond as never);
    }
    router.rpc(Maintenance.method.snapshot, async function* () {
      yield answer("Snapshot", { blob: hash("sha256", "", "buffer") });
    });
    router.rpc(Watch.method.watch, async function* (_requests, { signal }: HandlerContext) {
      const { events } = populate(Watch.method.watch.output) as { events: object[] };
      const response = answer("Watch", { events: events.map((event) => ({ ...event, type: 0 })) });
      yield { created: true };
      yield response;
      await once(signal, "abort");
    });
  };
  const node = createHttp2Server(connectNodeAdapter({ routes }));
  const playground = createServer(
    connectNodeAdapter({
      routes,
      fallback(_request, response) {
        response.writeHead(answersMax > 0 ? 200 : 503);
        response.end();
      },
    }),
  );
  onTestFinished(() => [node, playground].forEach((server) => server.close()));
  const flags = [
    `--endpoints=127.0.0.1:${await listenOnLoopback(node)}`,
    `--playground=http://127.0.0.1:${await listenOnLoopback(playground)}`,
  ];
  return { flags, answered, bodies };
}

const createOutputPath = (): string =>
  join(mkdtempSync(join(tmpdir(), "raftarium-cli-")), "output");

export interface ScriptedRun extends Script {
  readonly input?: string;
  /** If true, the first output finds its pipe closed. */
  readonly closesOutput?: boolean;
}

/** Runs a command line with JSON output. A command that would not end is interrupted after its first output. */
export async function runScripted(
  line: string,
  { input = "", closesOutput = false, ...script }: ScriptedRun = {},
): Promise<CliRunResult & Record<"answered" | "bodies", readonly string[]>> {
  const { flags, answered, bodies } = await serveEveryMethod(script);
  const words = line.split(" ").map((word) => (word === "FILE" ? createOutputPath() : word));
  const [interrupt, outputClosed] = [new AbortController(), new AbortController()];
  const holds = /^(lock|elect \S+) \S+$/.test(line);
  const follows = /^(watch|elect|lease keep-alive|status --watch)/.test(line);
  const result = await runCli(
    [...(OFFLINE_COMMANDS.includes(words[0]!) ? [] : flags), "--output=json", ...words],
    {
      input,
      signal: interrupt.signal,
      outputClosed: outputClosed.signal,
      onOutput() {
        if (closesOutput) outputClosed.abort();
        if (holds || (follows && !closesOutput)) interrupt.abort();
      },
    },
  );
  return { ...result, answered, bodies };
}
