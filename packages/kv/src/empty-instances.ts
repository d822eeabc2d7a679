/** Creates one instance without data of each class that lives only as long as a request. */
import { NameRanges } from "./key-range.ts";
import { VersionReader } from "./mvcc/entry-codec.ts";
import { KeyValueList } from "./mvcc/key-value-list.ts";
import { Store } from "./mvcc/store.ts";
import { Transaction, createChanges } from "./mvcc/write.ts";
import { WorkBudget } from "./steps.ts";

/** The server retains these instances, so that V8 keeps its optimized code during a pause. */
export function createEmptyInstances(): readonly object[] {
  return [
    new Transaction(new Store(), createChanges(), new WorkBudget()),
    new KeyValueList(),
    new NameRanges(),
    new VersionReader(new Uint8Array(2)),
  ];
}
