/** Shows what one node knew just after a step, under the names of Figure 2 of the paper. */
import { formatMembers, formatNodeStatus } from "@raftarium/narration";
import { hasProcess, type ClusterNode } from "@raftarium/observer";
import { useLayoutEffect, useRef } from "react";
import { Fact, Followers } from "../panels/inspector/node-inspector.tsx";
import { CloseButton } from "../ui/button.tsx";
import { formatIndexRange } from "../ui/format.ts";

interface NodeStateProps {
  readonly node: ClusterNode;
  readonly onClose: () => void;
}

export function NodeState({ node, onClose }: NodeStateProps) {
  const { nodeId, term, votedFor, firstIndex, lastIndex, commitIndex, appliedIndex } = node;
  const volatile = (value: number) => (hasProcess(node) ? value : `was ${value}`);
  const section = useRef<HTMLElement>(null);
  const nodeButton = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    nodeButton.current = section.current!.parentElement!.querySelector('[aria-expanded="true"]');
  });
  // If the state closes while it has the focus, the focus returns to its node.
  useLayoutEffect(() => {
    const element = section.current!;
    return () => {
      if (element.contains(document.activeElement)) nodeButton.current?.focus();
    };
  }, []);
  return (
    <section ref={section} className="node-state scrolls" aria-label={`State of node ${nodeId}`}>
      <header>
        <h2>{`Node ${nodeId}, ${formatNodeStatus(node)}`}</h2>
        <CloseButton aria-label="Close the node's state" onClick={onClose} />
      </header>
      {node.known && node.program === undefined ? (
        <div translate="no">
          <dl className="facts">
            <Fact name="currentTerm">{term}</Fact>
            <Fact name="votedFor">{votedFor ?? "null"}</Fact>
            <Fact name="log">{formatIndexRange(firstIndex, lastIndex)}</Fact>
            <Fact name="commitIndex">{volatile(commitIndex)}</Fact>
            <Fact name="lastApplied">{volatile(appliedIndex)}</Fact>
          </dl>
          <Followers node={node} isFigure2 />
          <p className="muted">{formatMembers(node.configuration)}</p>
        </div>
      ) : (
        <p className="muted">The node has not reported its state.</p>
      )}
    </section>
  );
}
