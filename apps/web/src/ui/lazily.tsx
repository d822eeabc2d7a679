/** Lazy loading of components, with a retry on failure. */
import { useEffect, useState, type ComponentType } from "react";
import { Failed } from "./boundary.tsx";

/**
 * Returns a component that loads its code when first rendered. It avoids Suspense, which reveals
 * content at low priority and can be starved while the cluster is under load.
 */
export function lazily(load: () => Promise<{ readonly default: ComponentType }>) {
  let loaded: ComponentType | null = null;
  return function Lazily() {
    const [Part, setPart] = useState<ComponentType | null>(() => loaded);
    const [tries, setTries] = useState(1);
    const [failed, setFailed] = useState(false);
    useEffect(() => {
      if (loaded !== null) return undefined;
      let isWanted = true;
      load().then(
        ({ default: part }) => {
          loaded = part;
          if (isWanted) setPart(() => part);
        },
        () => isWanted && setFailed(true),
      );
      return () => {
        isWanted = false;
      };
    }, [tries]);
    if (Part !== null) return <Part />;
    if (!failed) return null;
    const again = () => {
      setFailed(false);
      setTries(tries + 1);
    };
    return (
      <Failed onAgain={again}>
        This part could not be loaded: the server does not respond, or it has a newer version.
      </Failed>
    );
  };
}
