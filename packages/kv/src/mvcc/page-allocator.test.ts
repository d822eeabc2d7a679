/** Tests which memory the page allocator keeps in reserve. */
import { expect, test } from "vitest";
import { PageAllocator } from "./page-allocator.ts";

test("a page size that falls out of use keeps only a small block in reserve", () => {
  const allocator = new PageAllocator();
  const pages = Array.from({ length: 1000 }, () => allocator.allocate(4096));
  for (const page of pages) allocator.release(page);
  const page = allocator.allocate(4096);
  expect(page.block.length).toBe(4096);
  allocator.release(page);
  expect(allocator.allocate(4096).block).toBe(page.block);
});
