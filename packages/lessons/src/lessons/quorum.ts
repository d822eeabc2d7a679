/** A lesson on quorum sizes. */
import { all, any } from "../condition.ts";
import { health, noLeader, voters } from "../conditions/nodes.ts";
import { finished, inFlight } from "../conditions/requests.ts";
import { crash, put, removeNode, run } from "../actions.ts";
import type { Lesson } from "../lesson.ts";

/** Uses four nodes, which seem safer than three but tolerate no more failures. */
export const howMany: Lesson = {
  name: "how-many",
  title: "How many must agree",
  idea: "'Every node must agree, and an even number is safer.' Neither is so.",
  minutes: 3,
  nodes: 4,
  seed: 42,
  steps: [
    {
      title: "'Every node must agree'",
      text: "Four nodes. Crash node {a}, which does not lead, and put `fruit = pear`.",
      until: all(health("a", "crashed"), finished("put", "fruit")),
      seen:
        "It is written, and node {a} knows nothing of it. If all had to agree, one dead node would " +
        "stop everybody. More than half is enough, a majority: here {majority} of {nodes}.",
      doIt: [crash("a"), put("fruit", "pear")],
    },
    {
      title: "Half is not more than half",
      text: "Crash node {b} as well. Put `fruit = plum`, and wait a little.",
      until: all(
        health("b", "crashed"),
        any(inFlight("put", "fruit"), finished("put", "fruit", { outcome: "unknown" })),
        noLeader,
      ),
      seen:
        "No 'done', and there is no leader any more. Nodes {leader} and {c} can't know that the other two " +
        "are dead. They may be alive behind a broken cable; and if half were enough, both halves " +
        "would decide, each for itself.",
      doIt: [crash("b"), put("fruit", "plum")],
    },
  ],
  question: {
    from: 0,
    title: "'Four are safer than three'?",
    text:
      "Four could spare one node. Begin again, and remove node {c} from the cluster, by its menu: " +
      "three are left. Then crash node {a}, and put `fruit = fig`.",
    until: all(voters(3), health("a", "crashed"), finished("put", "fruit")),
    seen:
      "Three can spare one, too: a majority of 3 is 2. The fourth node was one more to pay for, and " +
      "one more that can fail. To spare two, take five. That is why clusters have 3 nodes, or 5.",
    doIt: [removeNode("c"), run(voters(3)), crash("a"), put("fruit", "fig")],
  },
};
