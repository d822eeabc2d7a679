/** Tests of the list of an embedded node's pending requests. */
import { expect, test } from "vitest";
import { LinkedList } from "./linked-list.ts";

function listOf(count: number) {
  const list = new LinkedList<{ readonly id: number }>();
  return { list, links: Array.from({ length: count }, (_, id) => list.add({ id })) };
}

test("a list keeps its order after removals at both ends, in the middle and twice", () => {
  const { list, links } = listOf(6);
  for (const id of [0, 5, 2, 2, 3]) list.remove(links[id]!);
  list.add({ id: 6 });
  const visited: number[] = [];
  list.forEach(({ id }) => visited.push(id));
  expect([visited, list.size]).toEqual([[1, 4, 6], 3]);
});

test("forEach skips the elements that its callback removed earlier in the iteration", () => {
  const { list, links } = listOf(4);
  const visited: number[] = [];
  list.forEach(({ id }) => {
    visited.push(id);
    list.remove(links[id]!);
    list.remove(links[id + 1]!);
  });
  expect([visited, list.size]).toEqual([[0, 2], 0]);
});
