/**
 * Tests that no logging helper drops data. For each kind of value, two nodes store and apply equal
 * commands in one run, and different commands in the next.
 */
import { createReader, verdictOf } from "@raftarium/see";
import { expect, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import { compileAndRun, missingCompiler, type Language } from "./helper-program.ts";

interface Values extends Omit<Language, "program"> {
  /** Expressions of `n`, which is 1 or 2, and of `node`, whose value must not be compared. */
  readonly printed: readonly string[];
  /** Expressions whose values differ only in their classes, Put and Delete. */
  readonly twoClasses?: readonly string[];
  /** Expressions that the helper cannot print, each with the remedy that the report must show. */
  readonly refused?: Readonly<Record<string, string>>;
  readonly programOf: (expressions: readonly string[]) => string;
}

/** A string literal, valid in each language, with the event that begins a run. */
const BEGIN = JSON.stringify('{"raft":"run"}');

const LANGUAGES: Readonly<Record<string, Values>> = {
  go: {
    helper: "see.go",
    file: "see_test.go",
    twoClasses: ["[]interface{}{Put{1}, Delete{1}}[n-1]"],
    printed: [
      "[]byte{byte(n)}",
      "Derived{base{n}}",
      "&Put{map[int][]Put{0: {{n}}}}",
      'Put{[]interface{}{nil, "null"}[n-1]}',
      "Put{time.Unix(int64(n), 0)}",
      "Local{Key: n, arrival: node, done: make(chan int)}",
    ],
    refused: {
      "private{n}": "key of raft.private is unexported; export it",
      "Put{[]*Mixed{{1, n}}}": "value of raft.Mixed is unexported; export it",
      "string([]byte{byte(128 + n)})": "use []byte",
    },
    programOf: (expressions) => `package raft
import ("fmt"; "testing"; "time")
type Entry struct { Term int; Command interface{} }
type Put struct { Key interface{} }
type Delete Put
type base struct { Key int }
type Derived struct { base }
type private struct { key int }
type Mixed struct { Key, value int }
type Local struct { Key int; arrival int \`json:"-"\`; done chan int }
func run(command func(n, node int) interface{}) {
	for other := 1; other <= 2; other++ {
		fmt.Println(${BEGIN})
		for node, n := range []int{1, other} {
			see := NewSee(node, 2)
			see.State("follower", 1, nil, 0, 1, []Entry{{1, command(n, node)}})
			see.Applied(1, command(n, node))
		}
	}
}
func TestValues(t *testing.T) {
${expressions.map((each) => `run(func(n, node int) interface{} { return ${each} })`).join("\n")}
}`,
    commands: [["go", "test", "-gcflags=-lang=go1.15", "-v", "see.go", "see_test.go"]],
  },
  java: {
    helper: "See.java",
    file: "Program.java",
    twoClasses: ["n == 1 ? new Put(1) : new Delete(1)"],
    printed: [
      "new byte[] { (byte) n }",
      "new Put(new int[][] { { n } })",
      "java.nio.ByteBuffer.wrap(new byte[] { (byte) n }).position(node)",
      "new Derived(n, node)",
      "Optional.of(new Derived(n, node))",
      "Map.of(n, new Put(Double.NaN))",
      'node == 0 ? Map.of(Op.GET, Op.values()[n]) : Map.of("GET", Op.values()[n].name())',
      "new LinkedHashSet<>(node == 0 ? List.of(0, n) : List.of(n, 0))",
      'new Put(n == 1 ? null : "null")',
      '"" + (char) n',
      '"" + (char) (0x4e00 + n)',
    ],
    refused: { "new Cycle()": "declare it as transient" },
    programOf: (expressions) => `import java.util.*;
class Program {
    record Entry(int term, Object command) { }
    record Put(Object key) { }
    record Delete(Object key) { }
    enum Op { GET, PUT, DELETE; public String toString() { return "operation"; } }
    static class Base { private int key; Base(int key) { this.key = key; } }
    static class Derived extends Base { int key; transient int arrival; Derived(int n, int node) { super(n); arrival = node; } }
    static class Cycle { Cycle next = this; }
    interface Command { Object of(int n, int node); }
    static void run(Command command) {
        for (int difference = 0; difference < 2; difference++) {
            See.beginTest("values");
            for (int node = 0; node < 2; node++) {
                See see = new See(node, new int[] { 0, 1 });
                Object value = command.of(1 + node * difference, node);
                see.state("follower", 1, null, 0, List.of(new Entry(1, value)), 1);
                see.applied(1, value);
            }
            See.endTest(true);
        }
    }
    public static void main(String[] args) {
${expressions.map((each) => `run((n, node) -> ${each});`).join("\n")}
    }
}`,
    commands: [
      ["javac", "See.java", "Program.java"],
      ["java", "-Dfile.encoding=US-ASCII", "Program"],
    ],
  },
  python: {
    helper: "see.py",
    file: "program.py",
    twoClasses: ["[Put, Delete][n - 1](key=1)"],
    printed: [
      "[bytes, bytearray][node]([n])",
      "Put(_key=n)",
      "Put(key=1, _value=n)",
      "Derived(n)",
      "Put(key={Put(key=n)})",
      'Put(key=[None, "None"][n - 1])',
      "[Put, dict][node](key=n)",
      "Put(key=n, _arrival=node, _done=threading.Event())",
      "Put(key=n, done=[threading.Condition(), None][node])",
      "Put(items=[n / 3])",
      "[float, int][node](n)",
      'deliver(node, {"op": Text(str(n)), "key": Number(n)})',
      "deliver(node, {Text(str(n)): 1, True: 2, None: 3})",
      'deliver(node, Pair("put", Pair(Number(1), n)))',
      'Pair("put", n) if node == 0 else Pair("put", n)._asdict()',
      '{Text("1"), "0", n} if node == 0 else {"1", "0", n}',
    ],
    refused: { "Put(key=1, _secret=n)": "list it in IGNORED_FIELDS", "Cycle()": "is cyclic" },
    programOf: (expressions) => `import collections, enum, json, see, threading
Text = enum.Enum("Text", {"ONE": "1", "TWO": "2"}, type=str)
Number = enum.IntEnum("Number", "ONE TWO")
Pair = collections.namedtuple("Pair", "op key")
def deliver(node, command): return json.loads(json.dumps(command)) if node else command
see.IGNORED_FIELDS = ["_arrival"]
class Put:
    def __init__(self, **fields): self.__dict__ = fields
    value = property(lambda self: self._value)
class Delete(Put): pass
class Cycle:
    def __init__(self): self._next = self
class Follower(Cycle):
    def __str__(self): return "follower"
class Base: __slots__ = "key"
class Derived(Base):
    __slots__ = ("kind",)
    def __init__(self, n): self.key, self.kind = n, "put"
def run(command):
    for other in (1, 2):
        print(${BEGIN})
        for node, n in enumerate([1, other]):
            helper = see.See(node, 2)
            helper.state(Follower(), 1, None, 0, [(1, command(n, node))])
            helper.applied(1, command(n, node))
${expressions.map((each) => `run(lambda n, node: ${each})`).join("\n")}`,
    commands: [["python3", "program.py"]],
  },
  typescript: {
    helper: "see.ts",
    file: "program.ts",
    twoClasses: ["new [Put, Delete][n - 1](1)"],
    printed: [
      "[Buffer, Uint8Array][node].from([n])",
      "node === 0 ? Buffer.of(n) : JSON.parse(JSON.stringify(Buffer.of(n)))",
      "Uint8Array.of(n).buffer",
      "new Put(new Map([[0, { n }]]))",
      "new Set(node === 0 ? [0, n] : [n, 0])",
      "Object.create({ n })",
      'new Put([null, "null"][n - 1])',
      "node === 0 ? new Put(n) : { key: n, omitted: undefined }",
      "{ n, options: {} }",
      "BigInt(n)",
    ],
    refused: { "new Private(n)": "#key of Private is private; add a getter" },
    programOf: (expressions) => `import { createSee } from "./see.ts";
class Put { #key; constructor(key) { this.#key = key; } get key() { return this.#key; } }
class Delete extends Put {}
class Private { kind = "put"; #key; constructor(key) { this.#key = key; } }
function run(command) {
  for (const other of [1, 2]) {
    console.log(${BEGIN});
    for (const [node, n] of [1, other].entries()) {
      const see = createSee(node, 2);
      see.state({ role: "follower", term: 1, vote: null, commit: 0 }, [{ term: 1, command: command(n, node) }]);
      see.applied(1, command(n, node));
    }
  }
}
${expressions.map((each) => `run((n, node) => (${each}));`).join("\n")}`,
    commands: [[process.execPath, "program.ts"]],
  },
  "c++": {
    helper: "see.hpp",
    file: "program.cpp",
    printed: [
      "0, char(n)",
      "char(0x80 + n)",
      "char(0xc3), char(0xa0 + n)",
      "char(0xed), char(0xa0), char(0x80 + n)",
    ],
    programOf: (expressions) => `#include "see.hpp"
void run(std::string (*command)(int n)) {
  for (int other : {1, 2}) {
    std::puts(${BEGIN});
    for (int node : {0, 1}) {
      See see(node, 2);
      std::vector log{command(node == 0 ? 1 : other)};
      see.state("follower", 1, -1, 0, log, [](auto &entry) { return std::pair(1, entry); });
      see.applied(1, log[0]);
    }
  }
}
int main() {
${expressions.map((each) => `run([](int n) { return std::string{${each}}; });`).join("\n")}
}`,
    commands: [["g++", "-std=c++17", "program.cpp", "-o", "program"], ["./program"]],
  },
  rust: {
    helper: "see.rs",
    file: "main.rs",
    printed: ["(n as char).to_string()", 'format!("{:?}", (Some("key"), None::<u8>, vec![n]))'],
    programOf: (expressions) => `mod see;
fn run(command: fn(u8) -> String) {
    for other in [1, 2] {
        println!("{}", ${BEGIN});
        for (node, n) in [(0, 1), (1, other)] {
            let mut see = see::See::new(node, 2);
            see.state("follower", 1, -1, 0, [(1, command(n))].into_iter(), 1);
            see.applied(1, command(n));
        }
    }
}
fn main() {
${expressions.map((each) => `run(|n| ${each});`).join("\n")}
}`,
    commands: [["rustc", "--edition", "2021", "main.rs"], ["./main"]],
  },
};

test.for(Object.entries(LANGUAGES))(
  "the %s helper tells different commands apart, or the run is inconclusive with the remedy",
  ([, { printed, twoClasses = [], refused = {}, programOf, ...files }], context) => {
    const expressions = [...printed, ...twoClasses, ...Object.keys(refused)];
    const language = { ...files, program: programOf(expressions) };
    skipIfMissing(context, missingCompiler(language));
    const reader = createReader();
    reader.read(compileAndRun(language));
    reader.end();
    for (const [at, expression] of expressions.entries()) {
      const runs = reader.runs().slice(2 * at, 2 * at + 2);
      // The programs print only commands, which are too little for a pass.
      const verdicts = runs.map((run) => verdictOf([{ ...run, evidence: "sufficient" }]));
      const remedy = refused[expression];
      if (twoClasses.includes(expression)) {
        expect.soft(verdicts, expression).toEqual(["no violation", "inconclusive"]);
        expect.soft(runs[1]?.skipped[0]?.reason, expression).toContain("Put and Delete");
      } else if (remedy === undefined) {
        expect.soft(verdicts, expression).toEqual(["no violation", "violation"]);
      } else {
        expect.soft(verdicts, expression).toEqual(["inconclusive", "inconclusive"]);
        expect.soft(runs[0]?.skipped[0]?.excerpt ?? "", expression).toContain(remedy);
      }
    }
  },
);

test("the Python helper prints roles and message types by name, and nodes by value", (context) => {
  const program = `import enum, see
Name = enum.IntEnum("Name", "LEADER REQUEST_VOTE")
helper = see.See(0, 3)
helper.state(Name.LEADER, 1, Name(2), 0, [])
helper.sent(1, {"body": {"type": Name.REQUEST_VOTE}})`;
  const language = { ...LANGUAGES["python"]!, program };
  skipIfMissing(context, missingCompiler(language));
  expect(compileAndRun(language)).toMatch(/"role": "LEADER".*"vote": 2,.*"type": "REQUEST_VOTE"/s);
});
