/** Finds out whether the page's server has a real cluster on which a lesson could run. */
import { useEffect, useState } from "react";
import { IS_STATIC_BUILD } from "../ui/real-cluster-link.tsx";

/** Returns false until the server has responded. */
export function useHasPlayground(): boolean {
  const [hasPlayground, setHasPlayground] = useState(false);
  useEffect(() => {
    if (IS_STATIC_BUILD) return;
    // `raftarium see` serves the playground's build, but redirects the bare address to its logs.
    void fetch(".", { method: "HEAD" }).then(
      ({ url }) => setHasPlayground(!new URL(url).searchParams.has("output")),
      () => setHasPlayground(false),
    );
  }, []);
  return hasPlayground;
}
