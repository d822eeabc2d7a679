/**
 * The instruments inside a node's process, through which a playground or `raftarium attach`
 * observes the node and injects faults. The client gate has its own entry point, because only a
 * playground's nodes load it.
 */
export { controlService } from "./attach/control-service.ts";
export { NodeControls, type NodeSettings } from "./attach/controls.ts";
export { ObservationHub } from "./attach/observation-hub.ts";
export { observerService, type ProcessInfo } from "./attach/observer-service.ts";
