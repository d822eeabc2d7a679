/** Tests `raftarium see -- go test` on labs that store their log, vote or role in other ways. */
import { spawnSync } from "node:child_process";
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import { copyLab, edit, lineOf, missingGo, program, see, TIMEOUT_MS } from "./lab-runs.ts";

type Replacement = readonly [from: string | RegExp, to: string];

const MORE_TESTS = `
// Node 0 stores three entries alone, and the next leader replaces them with one.
func rejoined(bug string) *cluster {
  c := newCluster(bug)
  c.nodes[0].campaign()
  for command := 1; command <= 3; command++ { c.nodes[0].Start(command) }
  c.nodes[1].campaign()
  c.commit(1, 4)
  return c
}

func TestRejoin(t *testing.T) { rejoined("") }

func TestTwoLeaders(t *testing.T) {
  rejoined("").nodes[2].usurp()
}

func TestDoubleVote(t *testing.T) {
  c := newCluster("votes twice")
  c.isCutOff[0], c.isCutOff[2] = true, true
  c.nodes[0].campaign()
  c.nodes[2].campaign()
}
`;

/** Makes a node the leader without an election. The value 2 fits any integer type of the role. */
const USURP = "func (rf *Raft) usurp() { rf.Lock(); rf.mode = 2; rf.Unlock() }\n";

/** Returns the Raft folder of a copy of the lab, after edits of raft.go. */
function editedLab(replacements: readonly Replacement[], declarations = ""): string {
  const folder = join(copyLab(), "raft");
  const file = join(folder, "raft.go");
  for (const [from, to] of replacements) {
    expect(readFileSync(file, "utf8")).toMatch(from);
    edit(file, from, to);
  }
  appendFileSync(file, declarations + USURP);
  appendFileSync(join(folder, "raft_test.go"), MORE_TESTS);
  return folder;
}

function check(folder: string, name: string, ...bindings: readonly string[]) {
  const options = bindings.flatMap((binding) => ["--bind", binding]);
  return see(folder, [...options, "--", "go", "test", "-run", `^Test${name}$`]);
}

/** A follower deletes entries by lowering `used`, and leaves them in the slice. */
const COUNTED_LOG: readonly Replacement[] = [
  ["cut, cutEpoch int", "cut, cutEpoch, used int"],
  ["j.cut + len(j.records)", "j.cut + j.used"],
  ["rf.journal.records = append(rf.journal.records, record{", "rf.journal.add(record{"],
  ["rf.journal.cut = index", "rf.journal.used -= index - rf.journal.cut; $&"],
  ["args.PrevIdx == rf.journal.end()", "args.PrevIdx <= rf.journal.end()"],
  [
    "rf.journal.records = append(rf.journal.records, args.Records...)",
    `rf.journal.used = args.PrevIdx - rf.journal.cut
    for _, r := range args.Records { rf.journal.put(r) }`,
  ],
  ["records[after-rf.journal.cut:]", "records[after-rf.journal.cut : rf.journal.used]"],
];
const PUT = `func (j *journal) put(r record) {
  if j.used == len(j.records) { j.records = append(j.records, r) }
  j.records[j.used] = r
  j.used++
}
`;
const USED_LOG = "log=rf.journal.records[:rf.journal.used]";

/** Returns the edits that replace the integer vote by a field with the given expressions. */
function storeVote(field: string, hasVoted: string, cast: string): readonly Replacement[] {
  return [
    ["self, era, choice, safe, fed int", `self, era, safe, fed int\n${field}`],
    ["rf.era, rf.choice, rf.journal = disk.era, disk.choice,", "rf.era, rf.journal = disk.era,"],
    ["Disk{rf.era, rf.choice,", "Disk{rf.era, -1,"],
    ["rf.era, rf.choice, rf.mode = era, -1, idle", "rf.era, rf.mode = era, idle; rf.clear()"],
    ["rf.choice == -1", `(!(${hasVoted}) || bug == "votes twice")`],
    ["rf.choice = args.Who", cast.replace("WHO", "args.Who")],
    [
      "rf.choice, rf.mode = rf.self, running",
      `rf.mode = running; ${cast.replace("WHO", "rf.self")}`,
    ],
  ];
}

const VOTE_FLAG = storeVote("isCast bool", "rf.isCast", "rf.isCast = true");
const CLEAR_FLAG = "func (rf *Raft) clear() { rf.isCast = false }\n";

describe("with Go", { timeout: TIMEOUT_MS }, () => {
  beforeEach((context) => skipIfMissing(context, missingGo));

  test.each([
    ["appends to j.records[:j.used]", "j.records = append(j.records[:j.used], r); j.used++"],
    [
      "appends to j.records[:n]",
      "n := j.used; s := append(j.records[:n], r); j.records, j.used = s, n+1",
    ],
    [
      "appends to j.records[head:j.used]",
      "head := 0; s := j.records[head:j.used]; j.records = append(s, r); j.used++",
    ],
    ["overwrites j.records[j.used]", "j.put(r)"],
  ])("if Start %s, only violations that depend on the log need a binding", (action, add) => {
    const lab = editedLab(COUNTED_LOG, `${PUT}func (j *journal) add(r record) { ${add} }\n`);
    const rejoin = check(lab, "Rejoin");
    expect(rejoin.out).toContain(`TestRejoin passed inconclusive skipped: Start ${action}, so`);
    expect(rejoin.out).toContain("--bind 'log=");
    expect(rejoin.code).toBe(2);
    expect(check(lab, "Rejoin", USED_LOG).code).toBe(0);
    expect(check(lab, "TwoLeaders")).toMatchObject({
      code: 1,
      out: expect.stringContaining("TestTwoLeaders passed election safety"),
    });
    for (const binding of [USED_LOG, "log=rf.journal.records"])
      expect(check(lab, "BlindVote", binding).out).toContain("vote for a less up-to-date log");
  });

  test.each([
    ["flag", VOTE_FLAG, CLEAR_FLAG],
    [
      "map",
      storeVote("cast map[int]int", "len(rf.cast) > 0", "rf.cast = map[int]int{rf.era: WHO}"),
      "func (rf *Raft) clear() { rf.cast = nil }\n",
    ],
  ])("a vote in a %s is checked in messages, and a pass says so", (_, replacements, clear) => {
    const lab = editedLab(replacements, clear);
    const { code, out } = check(lab, "Correct");
    expect(out).toContain("candidate rf.mode == running");
    expect(out).toContain(
      "Some rules were not checked, because the output lacks the stored votes.",
    );
    expect(code).toBe(0);
    expect(check(lab, "DoubleVote").out).toContain("voted for node 0 in term 1, then for node 2.");
    expect(check(lab, "BlindVote").out).toContain("vote for a less up-to-date log");
  });

  test("a winner that raises its term is a violation", () => {
    const lab = editedLab([
      ["\t\trf.mode = ruling", "rf.era, rf.mode = rf.era+1, ruling; rf.save()"],
    ]);
    const { code, out } = check(lab, "Correct");
    expect(out).toContain("election without a majority");
    expect(code).toBe(1);
  });

  test("a command that fails after its tests have passed is inconclusive", () => {
    const lab = editedLab([]);
    writeFileSync(join(lab, "Makefile"), "all:\n\tgo test -v -run Correct\n\tfalse\n");
    const { code, out } = see(lab, ["--", "make"]);
    expect(out).toMatch(/TestCorrect passed The printed .* but a test failed $/);
    expect(code).toBe(2);
  });

  test("a helper that only copies a range of the log does not put its end in doubt", () => {
    const lab = editedLab(
      [
        ["record{rf.era, command})", "$&; rf.journal.between(0, 0)"],
        [
          "rf.journal.records[index-rf.journal.cut:]",
          "rf.journal.between(index-rf.journal.cut, len(rf.journal.records))",
        ],
      ],
      "func (j *journal) between(lo, hi int) []record { out := append([]record{}, j.records[lo:hi]...); return out }\n",
    );
    expect(check(lab, "BlindVote").code).toBe(1);
  });

  test("without a stored vote, a reply with several flags needs a binding", () => {
    const flags: readonly Replacement[] = [
      ["Yes   bool", "Yes, Success bool"],
      ["reply.Epoch = rf.era", "$&; reply.Success = args.Epoch == rf.era"],
    ];
    const lab = editedLab([...VOTE_FLAG, ...flags], CLEAR_FLAG);
    const { code, out } = check(lab, "Election");
    expect(out).toContain("skipped: the mapping is uncertain about RequestVote.success");
    expect(code).toBe(2);
    expect(check(lab, "Election", "RequestVote.success=reply.Yes").code).toBe(0);
  });

  test("an integer that may not be the vote comes with the binding for a flag", () => {
    const owner: Replacement = ["isCast bool", "isCast bool\nowner int"];
    const own = "func (rf *Raft) own() { rf.owner = rf.self }\n";
    const lab = editedLab([...VOTE_FLAG, owner], CLEAR_FLAG + own);
    expect(check(lab, "Correct").out).toMatch(/vote rf.owner UNCERTAIN: .* pass --bind vote= /);
    expect(check(lab, "Correct", "vote=").code).toBe(0);
  });

  test.each<readonly [string, readonly Replacement[], string, string]>([
    [
      "in a struct that is named after the term",
      [[/mode +mode\n/g, "perTerm\n"]],
      "type perTerm struct{ mode mode }",
      "rf.perTerm.mode == ruling",
    ],
    [
      "behind a helper of Raft",
      [["rf.mode == ruling", "rf.is(ruling)"]],
      "func (rf *Raft) is(wanted mode) bool { return rf.mode == wanted }",
      "rf.mode == ruling",
    ],
    [
      "behind a method of its own type",
      [["rf.mode == ruling", "rf.mode.is(ruling)"]],
      "func (m mode) is(wanted mode) bool { return m == wanted }",
      "rf.mode == ruling",
    ],
    [
      "behind a helper that converts it",
      [
        ["rf.mode == ruling", "rf.is(ruling)"],
        [/mode +mode\n/g, "mode int32\n"],
        [/(rf\.mode = .*)(idle|running|ruling)/g, "$1int32($2)"],
        [/\brunning\b/g, "candidate"],
      ],
      "func (rf *Raft) is(wanted mode) bool { return rf.mode == int32(wanted) }",
      "int(rf.mode) == int(ruling)",
    ],
  ])("a role %s is found", (_, replacements, declarations, leader) => {
    const lab = editedLab(replacements, `${declarations}\n`);
    const { code, out } = check(lab, "(Correct|TwoLeaders)");
    expect(out).toContain(`leader ${leader} tested by GetState`);
    expect(out).toContain("TestCorrect passed TestTwoLeaders passed election safety");
    expect(code).toBe(1);
  });

  test("a role that GetState does not reveal can be named as the advice says", () => {
    const lab = editedLab([["rf.mode == ruling", "rf.mode > running"]]);
    expect(check(lab, "Correct").out).toContain("name what is missing: --bind term=");
    expect(
      check(lab, "Correct", "term=rf.era", "leader=rf.mode == ruling", "lock=rf.Mutex").code,
    ).toBe(0);
  });

  test("an unrecorded vote names the line that grants it", () => {
    const lab = editedLab([
      ["rf.choice = args.Who", ""],
      ["reply.Yes = true\n\t}\n\treply", "reply.Yes = true // line: grant\n\t}\n\treply"],
      [/(?<=rf\.|self, era, )choice/g, "votedFor"],
    ]);
    const { code, out } = check(lab, "Correct");
    const line = lineOf("grant", join(lab, "raft.go"));
    expect(out).toContain(`its vote in term 1 at ${line}, but did not record that vote`);
    expect(code).toBe(2);
  });

  test("the advice for an event loop leads to a verdict", () => {
    const lab = join(copyLab(), "loop");
    cpSync(join(import.meta.dirname, "event-loop"), lab, { recursive: true });
    const { code, out } = check(lab, "Correct");
    expect(out).toMatch(
      /An event loop .*'raftarium see --helper go'.* go test -v \| raftarium see/,
    );
    expect(code).toBe(2);

    const helper = spawnSync(process.execPath, [program, "--helper", "go"]);
    writeFileSync(join(lab, "see.go"), helper.stdout);
    edit(join(lab, "raft.go"), "// helper: ", "");
    const exitCodes = ["Correct", "DoubleVote"].map((name) => {
      const input = spawnSync("go", ["test", "-v", "-run", name], { cwd: lab }).stdout;
      return spawnSync(process.execPath, [program, "--check"], { input }).status;
    });
    expect(exitCodes).toEqual([0, 1]);
  });

  test("a lab whose mutex does not guard its state is also referred to the helper", () => {
    const lab = editedLab([
      [/^\t(defer )?rf\.(Lock|Unlock)\(\).*/gm, ""],
      ["Kill() {}", "Kill() { rf.Lock(); rf.Unlock() }"],
    ]);
    for (const bindings of [[], ["lock=rf.Mutex"]]) {
      expect(check(lab, "Correct", ...bindings)).toMatchObject({
        code: 2,
        out: expect.stringContaining("as in an event loop, add the helper instead"),
      });
    }
  });
});
