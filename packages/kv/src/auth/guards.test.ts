/** Tests that validation, permissions and alarms each apply to a command, whatever the others say. */
import { bytesOf } from "@raftarium/bytes";
import { describe, expect, test } from "vitest";
import { ALARM_ACTIONS, USER_ACTIONS, encodeCommand } from "../codec/command.ts";
import { ERRORS } from "../errors.ts";
import { ALARM_TYPES } from "../quota/alarms.ts";
import { createKv, type KvMachine } from "../state-machine.ts";
import { runToCompletion } from "../steps.ts";
import { del, put, range, txn } from "../testing/requests.ts";
import { DEFAULT_LIMITS, type AlarmType, type Command, type KvFailure } from "../types.ts";
import type { GuardedRequest } from "./authorize.ts";
import { withPrincipal, type Principal } from "./principal.ts";

const permission = { access: "readwrite", key: bytesOf("k"), rangeEnd: bytesOf("l") } as const;
const MANY_PUTS = Array.from({ length: DEFAULT_LIMITS.txnOperationsMax + 1 }, (_, at) =>
  put(`k${at}`, ""),
);

interface Case {
  readonly command: Command;
  /** The least privileged user who may send the command. */
  readonly needs: "stranger" | "owner" | "root";
  readonly stoppedBy: readonly AlarmType[];
}

const casesOf = (needs: Case["needs"], stoppedBy: Case["stoppedBy"], commands: object[]): Case[] =>
  commands.map((command) => ({ command: command as Command, needs, stoppedBy }));

const CASES: Record<Command["kind"], Case[]> = {
  put: casesOf("owner", ALARM_TYPES, [put("k", "new"), put("k", "", { ignoreValue: true })]),
  "delete-range": casesOf("owner", ["corrupt"], [del("k"), del("k", "l")]),
  txn: [
    ...casesOf(
      "owner",
      ["corrupt"],
      [txn({ success: [del("k")] }), txn({ success: [range("k")] })],
    ),
    ...casesOf("owner", ALARM_TYPES, [
      txn({ success: [put("k", "new")] }),
      txn({ success: [del("k"), txn({ failure: [put("k2", "new")] })] }),
      txn({ success: MANY_PUTS }),
    ]),
  ],
  compact: casesOf("root", ["corrupt"], [{ kind: "compact", revision: 2 }]),
  "lease-grant": casesOf("stranger", ALARM_TYPES, [{ kind: "lease-grant", id: 8n, ttl: 60 }]),
  "lease-revoke": casesOf("owner", ["corrupt"], [{ kind: "lease-revoke", id: 7n }]),
  users: casesOf(
    "root",
    [],
    USER_ACTIONS.map((action) => {
      const [user, role] = action.startsWith("add") ? ["new", "new"] : ["owner", "keys"];
      return { kind: "users", action, user, role, secret: "new", permission };
    }),
  ),
  alarm: casesOf(
    "root",
    [],
    ALARM_ACTIONS.flatMap((action) =>
      ALARM_TYPES.map((type) => ({ kind: "alarm", action, type, memberId: 1n })),
    ),
  ),
};

const READS: Record<
  Exclude<GuardedRequest["kind"], Command["kind"] | "anybody" | "user">,
  object
> = {
  range: range("k"),
  root: {},
  "lease-keys": { id: 7n },
  leases: {},
  "user-roles": { name: "owner" },
  "role-rights": { name: "keys" },
};

/** Applies a command as a node does. Returns its error, or null. */
function errorOf(kv: KvMachine, principal: Principal, command: object): string | null {
  const bytes = withPrincipal(principal, encodeCommand(command as Command));
  const steps = kv.applyInSteps(bytes, 1);
  const { result } = steps === null ? kv.apply(bytes, 1) : runToCompletion(steps);
  return result.ok ? null : result.message;
}

/** Creates a store in which `owner` may use the key k, and `stranger` may use no key. */
function createStore(alarms: readonly AlarmType[]): KvMachine {
  const kv = createKv();
  const changes = [
    ...["root", "owner", "stranger"].map((user) => ({ action: "add-user", user, secret: user })),
    { action: "grant-role", user: "root", role: "root" },
    { action: "add-role", role: "keys" },
    { action: "grant-permission", role: "keys", permission },
    { action: "grant-role", user: "owner", role: "keys" },
    { action: "enable", secret: "key" },
  ];
  for (const command of [
    { kind: "lease-grant", id: 7n, ttl: 60 },
    put("k", "old", { lease: 7n }),
    ...changes.map((change) => ({ kind: "users", ...change })),
    ...alarms.map((type) => ({ kind: "alarm", action: "activate", type, memberId: 1n })),
  ]) {
    expect(errorOf(kv, "cluster", command)).toBe(null);
  }
  return kv;
}

function strangersOf(kv: KvMachine, needs: Case["needs"]): [Principal, KvFailure][] {
  const denied = { stranger: [], owner: ["stranger"], root: ["stranger", "owner"] }[needs];
  return [
    ["nobody", ERRORS.emptyUser],
    [{ name: "root", since: 1 }, ERRORS.oldLogin],
    [{ name: "deleted", since: 2 }, ERRORS.oldLogin],
    ...denied.map((name): [Principal, KvFailure] => [
      kv.users().get(name)!,
      ERRORS.permissionDenied,
    ]),
  ];
}

function stateOf(kv: KvMachine): unknown {
  const { revision } = kv.users();
  return [kv.stats(), kv.leases().size, kv.users().isEnabled, revision, kv.alarms().active];
}

const ALARM_SETS = [
  [],
  ...ALARM_TYPES.map((type) => [type]),
  ALARM_TYPES,
  ALARM_TYPES.toReversed(),
];

describe.for(ALARM_SETS.map((alarms) => ({ alarms })))("with the alarms $alarms", ({ alarms }) => {
  test.each(Object.entries(CASES))("a stranger's %s command is rejected", (_kind, cases) => {
    for (const [at, { command, needs }] of cases.entries()) {
      const kv = createStore(alarms);
      const before = stateOf(kv);
      for (const [principal, { message }] of strangersOf(kv, needs)) {
        expect(errorOf(kv, principal, command), `case ${at}`).toBe(message);
        expect(kv.authorize(principal, command)?.message, `case ${at}`).toBe(message);
      }
      expect(stateOf(kv)).toEqual(before);
    }
  });

  test.each(Object.entries(CASES))("only an alarm stops a permitted %s command", (_kind, cases) => {
    for (const [at, { command, needs, stoppedBy }] of cases.entries()) {
      const { message } = alarms.includes("corrupt") ? ERRORS.corrupt : ERRORS.noSpace;
      const expected = stoppedBy.some((type) => alarms.includes(type)) ? message : null;
      for (const name of [needs, "root", "cluster"]) {
        const kv = createStore(alarms);
        const before = stateOf(kv);
        const principal = kv.users().get(name) ?? "cluster";
        expect(errorOf(kv, principal, command), `case ${at} as ${name}`).toBe(expected);
        if (expected !== null) expect(stateOf(kv)).toEqual(before);
      }
    }
  });

  test("a stranger's reads are rejected", () => {
    const kv = createStore(alarms);
    for (const [kind, fields] of Object.entries(READS)) {
      for (const [principal, error] of strangersOf(kv, "owner"))
        expect(kv.authorize(principal, { kind, ...fields } as GuardedRequest), kind).toBe(error);
    }
  });

  test("an invalid command is rejected even if the cluster sends it", () => {
    const kv = createStore(alarms);
    for (const command of [del(""), txn({ success: [...MANY_PUTS, del("")] })])
      expect(errorOf(kv, "cluster", command)).toBe(ERRORS.emptyKey.message);
  });
});
