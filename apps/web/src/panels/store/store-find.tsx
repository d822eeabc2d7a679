/** The store table's prefix search field and pagination controls. */
import { TextButton } from "../../ui/button.tsx";
import type { StoreFinding } from "./use-store-finding.ts";

const number = new Intl.NumberFormat("en");

function said({ page, isAsking, typed }: StoreFinding, isCut: boolean): string {
  if (isAsking) return "looking…";
  if (page === null) return isCut ? `${typed === "" ? "" : "of "}the first 100 keys` : "";
  const { silent, count, place, table } = page;
  const [first, last] = [place.before + 1, place.before + table.rows.length];
  const found =
    count === 0
      ? "no such key"
      : `${number.format(first)} to ${number.format(last)} of ${number.format(count)}`;
  return silent.length === 0 ? found : `${found}; no answer from node ${silent.join(", ")}`;
}

interface Props extends StoreFinding {
  /** True if the store may have more keys than the observations contain. */
  readonly isCut: boolean;
}

export function StoreFind({ isCut, ...finding }: Props) {
  const { typed, page, canAsk, find, turn, look } = finding;
  return (
    <div className="store-find">
      <span role="status">{said(finding, isCut)}</span>
      {!isCut || !canAsk ? null : page === null ? (
        <TextButton onClick={look}>all keys</TextButton>
      ) : (
        <>
          <TextButton aria-disabled={page.place.before === 0} onClick={() => turn(-1)}>
            previous
          </TextButton>
          <TextButton aria-disabled={page.next === null} onClick={() => turn(1)}>
            next
          </TextButton>
          <TextButton title="What the stores hold now" onClick={look}>
            look again
          </TextButton>
        </>
      )}
      <input
        type="search"
        aria-label="Find keys"
        placeholder="Keys that begin with…"
        spellCheck={false}
        autoCapitalize="none"
        value={typed}
        onChange={(event) => find(event.currentTarget.value)}
      />
    </div>
  );
}
