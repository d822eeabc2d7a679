/**
 * Plans and proposes a membership change. The request may have to wait for a leader or for another
 * change, and the membership may differ by then, so the change is planned and validated again for
 * each proposal.
 */
import type {
  DescMessage,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { Status, toRpcError } from "@raftarium/protocol/rpc";
import type { RpcError, Call, UnaryHandler } from "@raftarium/protocol/rpc";
import type {
  Configuration,
  ConfigurationChange,
  NodeApi,
  NodeId,
  PeerProgress,
  ProposalOutcome,
  Term,
} from "@raftarium/node";
import { failed } from "../base/errors.ts";
import type { Rpc } from "../request-path/request.ts";
import type { WriteOperation, WritePath } from "../request-path/writes.ts";

export type MembershipApi = Pick<
  NodeApi<unknown>,
  "configuration" | "changeConfiguration" | "status"
>;

export const LEARNER_NOT_READY_MESSAGE =
  "etcdserver: can only promote a learner member which is in sync with leader";

/**
 * The error for a membership change that would leave no running majority. Such a change could never
 * be committed or undone.
 */
const NOT_ENOUGH_STARTED = "etcdserver: re-configuration failed due to not enough started members";

/** The advice for the operator if too few voters would be running after a membership change. */
export const RESTART_ADVICE = "first restart the members that are down, or heal the network";

export interface PlannedChange {
  readonly change: ConfigurationChange;
  /**
   * The voters after the change. Set only if the change requires a majority of them to be running.
   */
  readonly voters?: readonly NodeId[];
  /** The advice for the operator if no majority of the new voters is running. */
  readonly advice?: string;
}

/**
 * Computes the requested change from the current membership. It throws an RpcError if the change
 * is invalid.
 */
type Plan = (configuration: Configuration) => PlannedChange;

/** Returns the handler of a method that changes the membership. */
export function memberChangeHandler<I extends DescMessage, O extends DescMessage>(
  node: MembershipApi,
  writes: WritePath,
  method: DescMethodUnary<I, O>,
  plan: (configuration: Configuration, call: Call<MessageShape<I>>) => PlannedChange,
  toResponse: (change: ConfigurationChange) => MessageInitShape<O>,
): UnaryHandler<MessageShape<I>, MessageInitShape<O>> {
  return (call, done) => {
    const change = new MemberChange(node, (configuration) => plan(configuration, call));
    const operation: WriteOperation<O> = {
      method,
      kind: "membership",
      propose: (rpc, onOutcome, retry) => change.propose(rpc, onOutcome, retry),
      describe: () => ({
        description: change.latest ? describeChange(change.latest) : "change the members",
      }),
      toResponse: () => toResponse(change.latest!),
    };
    writes.write(operation, call, done);
  };
}

class MemberChange {
  readonly #node: MembershipApi;
  readonly #plan: Plan;
  /**
   * The membership change as it was last proposed. Before the first proposal, it is the change as
   * planned when the request arrived, or null if that failed on a follower.
   */
  latest: ConfigurationChange | null = null;
  /** Each voter's `lastHeardTick` when this request first checked it in the current term. */
  readonly #initialHeardTicks = new Map<NodeId, number>();
  #term: Term = 0;

  /** @throws RpcError if the request is malformed, or if this node leads and the change is invalid */
  constructor(node: MembershipApi, plan: Plan) {
    this.#node = node;
    this.#plan = plan;
    try {
      const planned = plan(node.configuration());
      this.latest = planned.change;
      this.#canCommit(planned);
    } catch (error) {
      // A follower's membership may be stale, so it leaves the decision to the leader.
      const isMalformed = toRpcError(error).code === Status.INVALID_ARGUMENT;
      if (isMalformed || node.status().role === "leader") throw error;
    }
  }

  propose(rpc: Rpc, done: (outcome: ProposalOutcome<null>) => void, retry: () => void): void {
    if (rpc.over) return;
    const { role, leaderId } = this.#node.status();
    if (role !== "leader") return done({ kind: "refused", reason: "not-leader", leaderId });
    const reject = (error: RpcError): void => {
      rpc.inFlight = false;
      rpc.fail(error);
    };
    try {
      const planned = this.#plan(this.#node.configuration());
      if (!this.#canCommit(planned)) {
        // Retry later: the silent voters will either respond to the next heartbeat or soon count as
        // inactive.
        const { loop, retryMs } = rpc.requests.host;
        loop.after(retryMs, retry);
        return;
      }
      this.latest = planned.change;
    } catch (error) {
      return reject(toRpcError(error));
    }
    const change = this.latest;
    this.#node.changeConfiguration(change, (result) => {
      const outcome = noOpOutcomeOf(result, change, this.#node) ?? result;
      if (outcome.kind === "applied") rpc.proposed(outcome.index, outcome.term);
      const isInvalid = outcome.kind === "refused" && outcome.reason === "invalid";
      if (isInvalid) reject(coreRejectionOf(change));
      else done(outcome);
    });
  }

  /**
   * Returns true once a majority of the new voters has responded to the leader since the request
   * arrived. An earlier response does not count, because the voter may have hung since. A newly
   * added voter counts as not running. A follower cannot tell, so it returns true and leaves the
   * check to the leader.
   *
   * @throws RpcError if too few of the voters are active
   */
  #canCommit({ voters, advice }: PlannedChange): boolean {
    const { role, id, term, progress } = this.#node.status();
    if (voters === undefined || role !== "leader") return true;
    if (term !== this.#term) this.#initialHeardTicks.clear();
    this.#term = term;
    const own = Number(voters.includes(id));
    const running = progress.filter(
      ({ nodeId, recentlyActive }) => recentlyActive && voters.includes(nodeId),
    );
    const count = own + running.length;
    if (count * 2 <= voters.length) {
      const detail = `the leader would reach ${count} of the ${voters.length} voters; ${advice}`;
      throw failed(Status.FAILED_PRECONDITION, NOT_ENOUGH_STARTED, "members-silent", detail);
    }
    const respondedCount = running.filter((peer) => this.#hasResponded(peer)).length;
    return (own + respondedCount) * 2 > voters.length;
  }

  #hasResponded({ nodeId, lastHeardTick }: PeerProgress): boolean {
    if (lastHeardTick === undefined) return true;
    const before = this.#initialHeardTicks.get(nodeId);
    if (before === undefined) this.#initialHeardTicks.set(nodeId, lastHeardTick);
    return before !== undefined && lastHeardTick > before;
  }
}

/**
 * Converts the Raft core's rejection of a no-op membership change into a success. Returns null for
 * other outcomes.
 */
function noOpOutcomeOf(
  outcome: ProposalOutcome<null>,
  change: ConfigurationChange,
  node: MembershipApi,
): ProposalOutcome<null> | null {
  if (outcome.kind !== "refused" || outcome.reason !== "invalid") return null;
  const { configuration, configurationIndex: index, term } = node.status();
  const isAt = (nodeId: NodeId, address: string): boolean =>
    configuration.addresses[nodeId] === address;
  const isSame =
    (change.kind === "move" && isAt(change.nodeId, change.address)) ||
    (change.kind === "replace" &&
      isSameSet(change.voters, configuration.voters) &&
      isSameSet(change.learners, configuration.learners) &&
      Object.entries(change.addresses).every(([nodeId, at]) => isAt(Number(nodeId), at)));
  return isSame ? { kind: "applied", index, term, result: null } : null;
}

function isSameSet(left: readonly NodeId[], right: readonly NodeId[]): boolean {
  return left.length === right.length && left.every((nodeId) => right.includes(nodeId));
}

/**
 * Returns the error for a membership change that passed the checks in this module but was rejected
 * by the Raft core.
 */
function coreRejectionOf(change: ConfigurationChange): RpcError {
  switch (change.kind) {
    case "promote":
      return failed(Status.FAILED_PRECONDITION, LEARNER_NOT_READY_MESSAGE);
    case "remove": {
      const detail = `node ${change.nodeId} is the only voter; add another first`;
      return failed(Status.FAILED_PRECONDITION, NOT_ENOUGH_STARTED, undefined, detail);
    }
    case "move": {
      const { nodeId, address } = change;
      const text =
        `cannot move node ${nodeId} to ${address}: either it is the leader (transfer leadership first: raftarium client ` +
        "move-leader), or another member has that address";
      return failed(Status.FAILED_PRECONDITION, text);
    }
    case "add-learner":
    case "replace":
      return failed(
        Status.FAILED_PRECONDITION,
        "cannot change the membership: expected a change that is valid for the current members; " +
          "list the members, and try again",
      );
  }
}

function describeChange(change: ConfigurationChange): string {
  switch (change.kind) {
    case "add-learner":
      return `add learner ${change.nodeId}`;
    case "promote":
      return `promote ${change.nodeId}`;
    case "remove":
      return `remove ${change.nodeId}`;
    case "move":
      return `move ${change.nodeId} to ${change.address}`;
    case "replace":
      return `make ${change.voters.join(", ")} the voters`;
  }
}
