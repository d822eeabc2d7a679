/** Keeps the number of the displayed question in the address, so that reloading and Back work. */
import { useEffect, useState } from "react";

function readItem(): number {
  const item = Number(new URLSearchParams(location.search).get("item"));
  return Number.isSafeInteger(item) && item > 0 ? item : 0;
}

/** Returns the number, which is 0 if the address has none, and a function that goes to another. */
export function useItem(): readonly [number, (item: number) => void] {
  const [item, setItem] = useState(readItem);
  useEffect(() => {
    const update = () => setItem(readItem());
    addEventListener("popstate", update);
    return () => removeEventListener("popstate", update);
  }, []);
  const go = (next: number) => {
    const url = new URL(location.href);
    url.searchParams.set("item", String(next));
    // Going back to an address with older answers would discard the newer ones.
    history[url.searchParams.has("answers") ? "replaceState" : "pushState"](null, "", url);
    setItem(next);
  };
  return [item, go];
}
