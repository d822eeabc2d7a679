/** Lazy loading of components, with a retry on failure. */
import { useEffect, useState, type ComponentType, type ReactNode } from "react";
import { ErrorFallback } from "./error-boundary.tsx";

/**
 * Returns a component that loads its code when first rendered. It avoids Suspense, which reveals
 * content at low priority and can be starved while the cluster is under load.
 * @param placeholder shown while the code loads.
 */
export function lazyComponent<Props extends object>(
  load: () => Promise<{ readonly default: ComponentType<Props> }>,
  placeholder: ReactNode = null,
) {
  let loaded: ComponentType<Props> | null = null;
  function LazyComponent(props: Props) {
    const [Loaded, setLoaded] = useState<ComponentType<Props> | null>(() => loaded);
    const [tries, setTries] = useState(1);
    const [failed, setFailed] = useState(false);
    useEffect(() => {
      if (Loaded !== null) return undefined;
      let isMounted = true;
      load().then(
        ({ default: part }) => {
          loaded = part;
          if (isMounted) setLoaded(() => part);
        },
        () => isMounted && setFailed(true),
      );
      return () => {
        isMounted = false;
      };
    }, [Loaded, tries]);
    if (Loaded !== null) return <Loaded {...props} />;
    if (!failed) return placeholder;
    const retry = () => {
      setFailed(false);
      setTries(tries + 1);
    };
    return (
      <ErrorFallback onRetry={retry}>
        This part could not be loaded: the server does not respond, or it has a newer version.
      </ErrorFallback>
    );
  }
  /**
   * Loads the code before the first render, or returns null if it is loaded. After a failure, that
   * render tries again.
   */
  const preload = (): Promise<unknown> | null =>
    loaded !== null
      ? null
      : load().then(
          ({ default: part }) => (loaded = part),
          () => null,
        );
  return Object.assign(LazyComponent, { preload });
}
