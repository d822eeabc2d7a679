/** The limits on the shape of a request, and the counter that enforces them while a request is scanned. */
import { Metadata } from "@grpc/grpc-js";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { Status } from "@raftarium/protocol/rpc";
import { StatusError } from "../status-error.ts";

/** The maximum depth of nested messages in a request. Each nested transaction adds two levels. */
export const NESTING_MAX = 100;

export interface RequestLimits {
  /**
   * The maximum length of a list. As in etcd's transactions, a message's longest list counts
   * toward the lists of the messages nested in it.
   */
  readonly elementsMax: number;
  /** The maximum number of fields and list elements at all depths, including unknown fields. */
  readonly fieldsMax: number;
  /** The maximum total size of the strings and byte strings. */
  readonly payloadBytesMax: number;
  /** The error message for a request with too many elements or fields, if clients expect a specific one. */
  readonly tooWideText?: string;
  /** The error message for a request whose payload is too large, if clients expect a specific one. */
  readonly tooLargeText?: string;
}

export const DEFAULT_REQUEST_LIMITS: RequestLimits = {
  elementsMax: 1024,
  fieldsMax: 4096,
  payloadBytesMax: Infinity,
};

/** Returns the error for a request that was not decoded, and therefore can never take effect. */
export function undecodedRequestError(
  details: string,
  code: Status = Status.INVALID_ARGUMENT,
): StatusError {
  const metadata = new Metadata();
  metadata.set(OUTCOME_HEADER, "failed");
  return new StatusError(code, details, metadata);
}

/** Counts the parts of one request. Each method throws a StatusError as soon as a limit is exceeded. */
export class RequestCostCounter {
  readonly #typeName: string;
  readonly #limits: RequestLimits;
  fields = 0;
  #payloadBytes = 0;

  constructor(typeName: string, limits: RequestLimits) {
    this.#typeName = typeName;
    this.#limits = limits;
  }

  /** The number of payload bytes that the request may still add. */
  get payloadBytesLeft(): number {
    return this.#limits.payloadBytesMax - this.#payloadBytes;
  }

  addField(): void {
    this.fields += 1;
    const { fieldsMax, tooWideText } = this.#limits;
    if (this.fields > fieldsMax) this.#reject(`${fieldsMax} fields`, tooWideText);
  }

  addPayload(bytes: number): void {
    this.#payloadBytes += bytes;
    const { payloadBytesMax, tooLargeText } = this.#limits;
    if (this.#payloadBytes > payloadBytesMax)
      this.#reject(`${payloadBytesMax} bytes`, tooLargeText);
  }

  checkElements(count: number): void {
    const { elementsMax, tooWideText } = this.#limits;
    if (count > elementsMax) this.#reject(`${elementsMax} elements in a list`, tooWideText);
  }

  checkDepth(depth: number): void {
    if (depth <= NESTING_MAX) return;
    throw undecodedRequestError(
      `cannot read ${this.#typeName}: expected at most ${NESTING_MAX} levels of nested messages, ` +
        "got more; nest less deeply (each nested transaction adds two levels)",
    );
  }

  #reject(limit: string, text: string | undefined): never {
    throw undecodedRequestError(
      text ??
        `cannot read ${this.#typeName}: expected at most ${limit}, got more; send a smaller request`,
    );
  }
}
