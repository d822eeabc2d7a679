/** Places the 'Faults and settings' panel, so that it hides neither the client form nor the events. */
import { useDirectedView } from "../state/direction.ts";
import { IS_IN_IFRAME } from "../state/framed.ts";
import { useMediaQuery, useSelector } from "../state/hooks.ts";
import { openPanelsStore } from "../state/open-panels.ts";
import { ErrorBoundary } from "../ui/error-boundary.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";

const NetworkPanel = lazyComponent(() => import("../panels/faults-and-settings/network-panel.tsx"));

/**
 * Renders the open panel if it belongs in `place`. A wide playground gives it a column beside the
 * stage. In other layouts, it is one of the side panels.
 */
export function Settings({ place }: { readonly place: "column" | "side" }) {
  const isOpen = useSelector(openPanelsStore, (state) => state.networkOpen);
  const isWide = useMediaQuery("(min-width: 1180px)");
  const hasColumn = useDirectedView() === null && isWide && !IS_IN_IFRAME;
  if (!isOpen || hasColumn !== (place === "column")) return null;
  return hasColumn ? (
    <div className="settings-area scrolls">
      <ErrorBoundary>
        <NetworkPanel />
      </ErrorBoundary>
    </div>
  ) : (
    <NetworkPanel />
  );
}
