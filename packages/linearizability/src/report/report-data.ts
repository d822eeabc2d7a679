/** The data that `historyPage` embeds in the HTML report for the script in `page/` to draw. */
import type { FaultBand } from "../history.ts";

/** One operation in the report. Some field names are short because there can be many bars. */
export interface OperationBar {
  /** Index into `clients`. */
  readonly c: number;
  /** Index into `keys`. */
  readonly k: number;
  /** The lane within the client's row, which separates overlapping operations. Defaults to 0. */
  readonly lane?: number;
  readonly op: string;
  readonly from: number;
  readonly to: number | null;
  readonly outcome: string;
  readonly text: string;
  /** Set if the operation's compare failed, so that it wrote nothing. */
  readonly refused?: true;
  readonly line?: number;
  /** The operation's linearization point in the order that was found. */
  readonly at?: number;
  readonly window?: true;
  readonly impossible?: true;
}

export interface ReportData {
  readonly keys: readonly string[];
  readonly clients: readonly number[];
  /** The number of lanes of each client. */
  readonly lanes: readonly number[];
  /** One bar per operation, in the order of the history. */
  readonly bars: readonly OperationBar[];
  readonly faults: readonly FaultBand[];
}
