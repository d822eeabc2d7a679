/** The store table's prefix search field and pagination controls. */
import { TextButton } from "../../ui/button.tsx";
import type { StoreSearch } from "./use-store-search.ts";

const number = new Intl.NumberFormat("en");

function statusText({ page, isLoading, prefix, isTruncated, isEmpty }: Props): string {
  if (isLoading) return "looking…";
  if (page === null && !isTruncated) return isEmpty ? "no such key" : "";
  if (page === null) return `${prefix === "" ? "" : "of "}the first 100 keys`;
  const { unresponsive, count, cursor, table } = page;
  const silent = `no answer from node ${unresponsive.join(", ")}`;
  if (table.rows.length === 0 && page.isUncertain) return `unknown: ${silent}`;
  const [first, last] = [cursor.before + 1, cursor.before + table.rows.length];
  const found =
    count === 0
      ? "no such key"
      : `${number.format(first)} to ${number.format(last)} of ${number.format(count)}`;
  return unresponsive.length === 0 ? found : `${found}; ${silent}`;
}

interface Props extends StoreSearch {
  /** True if the store may have more keys than the observations contain. */
  readonly isTruncated: boolean;
  /** True if the table has no row. */
  readonly isEmpty: boolean;
}

export function StoreSearchBar(search: Props) {
  const { prefix, page, canFetch, find, turnPage, showAll, isTruncated } = search;
  return (
    <div className="store-find">
      <span role="status">{statusText(search)}</span>
      {(!isTruncated && page === null) || !canFetch ? null : page === null ? (
        <TextButton onClick={showAll}>all keys</TextButton>
      ) : (
        <>
          <TextButton aria-disabled={page.cursor.before === 0} onClick={() => turnPage(-1)}>
            previous
          </TextButton>
          <TextButton aria-disabled={page.next === null} onClick={() => turnPage(1)}>
            next
          </TextButton>
        </>
      )}
      <input
        type="search"
        aria-label="Find keys"
        placeholder="Keys that begin with…"
        spellCheck={false}
        autoCapitalize="none"
        value={prefix}
        onChange={(event) => find(event.currentTarget.value)}
      />
    </div>
  );
}
