/** Tests the record of used node ids against a reference model: a plain set of the removed ids. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeConfiguration, encodeConfiguration, isRetiredId, withTombstones } from "./index.ts";
import type { Configuration, NodeId } from "./index.ts";

const IDS = [1, 2, 3, 4, 5, 6, 7, 8];

function configurationOf(voters: readonly NodeId[], before = {}): Configuration {
  const addresses = { ...before, ...Object.fromEntries(voters.map((id) => [id, `node:${id}`])) };
  return { voters, votersOutgoing: [], learners: [], addresses };
}

/** Returns the configuration as version 0.2.0 logs it. */
function withHighestOnly({ voters, addresses }: Configuration): Configuration {
  return configurationOf(voters, { [Math.max(...Object.keys(addresses).map(Number))]: "" });
}

const retiredIn = (configuration: Configuration): NodeId[] =>
  IDS.filter((id) => isRetiredId(configuration, id));

test("only removed ids are retired, unless a leader of version 0.2.0 also retires skipped ids", async () => {
  const change = fc.record({ id: fc.constantFrom(...IDS), isOld: fc.nat(7).map((n) => n === 0) });
  await fc.assert(
    fc.property(fc.subarray(IDS, { minLength: 1 }), fc.array(change), (founders, changes) => {
      let current = withTombstones(null, configurationOf(founders));
      const retired = new Set<NodeId>();
      expect(retiredIn(current)).toEqual([]);
      for (const { id, isOld } of changes) {
        const others = current.voters.filter((voter) => voter !== id);
        if (retired.has(id) || others.length === 0) continue;
        const isRemoval = current.voters.includes(id);
        const next = configurationOf(isRemoval ? others : [...others, id], current.addresses);
        const logged = isOld ? withHighestOnly(next) : withTombstones(current, next);
        current = decodeConfiguration(encodeConfiguration(logged))!;
        if (isRemoval) retired.add(id);
        const highest = Math.max(...current.voters, ...retired);
        const absent = IDS.filter((each) => each < highest && !current.voters.includes(each));
        if (isOld) for (const each of absent) retired.add(each);
        expect(retiredIn(current)).toEqual(IDS.filter((each) => retired.has(each)));
        // A cluster that has no skipped id keeps the encoding of version 0.2.0.
        if (absent.every((each) => retired.has(each))) {
          expect(current.addresses).toEqual(withHighestOnly(current).addresses);
        }
      }
    }),
    { numRuns: 500 },
  );
});

test("adding a large node id needs only one tombstone, however many ids it skips", () => {
  const founded = withTombstones(null, configurationOf([1]));
  const grown = withTombstones(founded, configurationOf([1, 2 ** 52]));
  expect(Object.keys(grown.addresses)).toEqual(["0", "1", String(2 ** 52)]);
});
