/** Compares the documented JSON fields with the output of every command. */
import { health, role, stampObservations } from "@raftarium/observer/testing";
import { KV } from "@raftarium/protocol/etcd";
import { expect, test } from "vitest";
import { JSON_COMMANDS, JSON_DEFAULT, JSON_FAILURE, JSON_TYPES } from "./json-fields.ts";
import type { JsonForms } from "./json-fields.ts";
import {
  COMMANDS,
  OFFLINE_COMMANDS,
  exampleOf,
  populate,
  runScripted,
  type ScriptedRun,
} from "./testing/every-command.ts";

type Run = readonly [line: string, script?: ScriptedRun];

const formatLines = (objects: readonly object[]): string =>
  objects.map((object) => `${JSON.stringify(object)}\n`).join("");

const REJECTION = { result: Buffer.from('{"$error":{"message":"no"}}') };
const KEY_VALUE = (populate(KV.method.put.output) as { prevKv: object }).prevKv;
const TXN_RESPONSES = Object.entries({
  responseRange: KV.method.range,
  responsePut: KV.method.put,
  responseDeleteRange: KV.method.deleteRange,
}).map(([name, { output }]) => ({ response: { case: name, value: populate(output) } }));
/** A read of a value that was never written. Its times are too large for doubles. */
const ILLEGAL_HISTORY = `{"note":"a note"}
{"client":1,"op":"get","key":"x","value":"1","call":1795449600000000001,"return":1795449600000000002,"outcome":"ok"}`;
const RECORDING = formatLines(
  stampObservations([
    [1, health("running")],
    [1, role("leader", 3, { leaderId: 1 })],
  ]),
);

/** The runs that show the fields that a command's example lacks. */
const FURTHER_RUNS: Readonly<Record<string, readonly Run[]>> = {
  get: [["get k --keys-only"]],
  "lease timetolive": [["lease timetolive 1 --keys"]],
  watch: [["watch k", { responses: { Watch: { events: [{ type: 1, kv: KEY_VALUE }] } } }]],
  elect: [["elect job"]],
  commands: [["commands", { responses: { ListCommands: { commands: [REJECTION] } } }]],
  status: [["status", { answersMax: 0 }]],
  "member voters": [["member voters 1", { answersMax: 1 }]],
  recording: [["recording -", { input: RECORDING }]],
  "check-history": [
    ["check-history -", { input: ILLEGAL_HISTORY }],
    ["check-history -", { input: '{"client":1}\n{' }],
  ],
};

function parseForm(form: string) {
  return form.split(" ").map((field) => {
    const [, name = "", mark, type = ""] = /^(\w+)(\?)?(?::(\w+)(?:\[\])?)?$/.exec(field)!;
    return { name, isOptional: mark !== undefined, forms: JSON_TYPES[type] };
  });
}

/** Returns the paths of the documented fields. */
function listPaths(forms: JsonForms = []): string[] {
  return forms
    .flatMap(parseForm)
    .flatMap(({ name, forms: inner }) => [name, ...listPaths(inner).map((p) => `${name}.${p}`)]);
}

/** Expects the value, or each of its items, to have one of the forms, and returns the paths of its fields. */
function matchForms(value: object, forms: JsonForms): string[] {
  if (Array.isArray(value)) return value.flatMap((item: object) => matchForms(item, forms));
  const names = Object.keys(value);
  const form = forms
    .map(parseForm)
    .map((fields) => fields.filter(({ name, isOptional }) => !isOptional || name in value))
    .find((fields) => fields.length === names.length && fields.every(({ name }) => name in value));
  expect(form, `the form of ${JSON.stringify(value)}`).toBeDefined();
  return form!.flatMap(({ name, forms: inner }) => {
    const paths = inner === undefined ? [] : matchForms(Reflect.get(value, name), inner);
    return [name, ...paths.map((path) => `${name}.${path}`)];
  });
}

async function expectFields(runs: readonly Run[], forms: JsonForms): Promise<void> {
  const paths: string[] = [];
  for (const run of runs) {
    const { output, stderr } = await runScripted(...run);
    expect(output, `${run[0]}: ${stderr}`).not.toBe("");
    for (const line of output.trim().split("\n"))
      paths.push(...matchForms(JSON.parse(line), forms));
  }
  expect(new Set(paths)).toEqual(new Set(listPaths(forms)));
}

test("the list of JSON fields names only existing commands", () =>
  expect(COMMANDS).toEqual(expect.arrayContaining(Object.keys(JSON_COMMANDS))));

test.each(COMMANDS)("%s prints exactly its documented fields", (name) => {
  const script = { responses: { Txn: { responses: TXN_RESPONSES } } };
  const example: Run[] = OFFLINE_COMMANDS.includes(name) ? [] : [[exampleOf(name), script]];
  const runs = [...example, ...(FURTHER_RUNS[name] ?? [])];
  return expectFields(runs, JSON_COMMANDS[name] ?? JSON_DEFAULT);
});

test("the failures of all commands have exactly the documented fields", () => {
  const names = COMMANDS.filter((name) => ![...OFFLINE_COMMANDS, "status"].includes(name));
  return expectFields(
    [
      ...names.map((name): Run => [exampleOf(name), { answersMax: 0 }]),
      ["propose x", { responses: { Propose: REJECTION } }],
      ["lease keep-alive 1", { responses: { Renew: { TTL: 0n } } }],
    ],
    JSON_FAILURE,
  );
});

test.each(["get k --keys-only", "txn --then=get\tk\t--keys-only"])(
  "%s prints no value",
  async (line) => {
    const responses = { Txn: { responses: TXN_RESPONSES.slice(0, 1) } };
    const { output } = await runScripted(line, { responses });
    expect(output).toContain('{"key":"bytes","createRevision"');
  },
);

const ETCD_ID = 17_496_339_054_141_381_857n;

test.each(["get k", "status", "member list", `member remove ${ETCD_ID}`, `move-leader ${ETCD_ID}`])(
  "%s prints a member id of etcd with all its digits",
  async (line) => {
    const fields = { header: { memberId: ETCD_ID }, leader: ETCD_ID, members: [{ ID: ETCD_ID }] };
    const responses = { Range: fields, Status: fields, MemberList: fields, MemberRemove: fields };
    const { output } = await runScripted(line, { responses });
    expect(new Set(output.match(/(?<=Id":)[^,}]+/g))).toEqual(new Set([String(ETCD_ID)]));
  },
);
