/** Tests how the memory limit is read from the files of Linux. */
import { expect, test } from "vitest";
import { linuxLimitBytes } from "./resource-limits.ts";

const limitWith = (files: Record<string, string>): number =>
  linuxLimitBytes((path) => files[path] ?? "");

test("a process without limits may use any amount of memory", () => {
  expect(limitWith({})).toBe(Infinity);
  const unlimited = {
    "/proc/self/limits":
      "Max data size   unlimited   unlimited   bytes\nMax stack size   8192   unlimited   bytes\n",
    "/proc/self/cgroup": "0::/\n",
    "/sys/fs/cgroup/memory.max": "max\n",
  };
  expect(limitWith(unlimited)).toBe(Infinity);
});

test("the soft resource limit and the limits of all enclosing cgroups apply", () => {
  const files = {
    "/proc/self/limits": "Max data size   3000   9000   bytes\n",
    "/proc/self/cgroup": "0::/app.slice/node.service\n",
    "/sys/fs/cgroup/app.slice/node.service/memory.max": "5000\n",
  };
  expect(limitWith(files)).toBe(3000);
  expect(limitWith({ ...files, "/sys/fs/cgroup/app.slice/memory.max": "2000\n" })).toBe(2000);
});

test("memory that is mapped but unused reduces a resource limit", () => {
  const files = {
    "/proc/self/limits": "Max data size   1073741824   unlimited   bytes\n",
    "/proc/self/status": "VmData:\t  700000 kB\nRssAnon:\t   70000 kB\n",
  };
  expect(limitWith(files)).toBe(384 * 2 ** 20);
});
