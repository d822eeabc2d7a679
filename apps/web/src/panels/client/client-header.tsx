/** The heading of the client form, with the button that opens "Connect your program". */
import { useSelector } from "../../state/hooks.ts";
import { TextButton } from "../../ui/button.tsx";
import { openPanelsStore } from "../sheets.ts";

export function ClientHeader() {
  const connectOpen = useSelector(openPanelsStore, (state) => state.connectOpen);
  return (
    <header>
      <h2 className="panel-title">Client</h2>
      <TextButton
        id="connect-button"
        aria-expanded={connectOpen}
        onClick={() => openPanelsStore.change({ connectOpen: !connectOpen })}
      >
        Connect your program
      </TextButton>
    </header>
  );
}
