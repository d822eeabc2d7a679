import { useEffect, useState, type ComponentType } from "react";
import { Failed } from "./boundary.tsx";

/**
 * A part of the page that is fetched when it is first shown. Without Suspense: what that reveals waits
 * for a calm moment, and under load there is none.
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
        This part could not be loaded: nobody answers, or the page has a newer version.
      </Failed>
    );
  };
}
