/** The module that apps/web/bin/variants-plugin.ts generates. */
declare module "virtual:variants" {
  import type { Sabotage } from "@raftarium/simulator/cluster";
  import type { RemovableRule } from "@raftarium/simulator/variants";

  const loaders: Readonly<Record<RemovableRule, () => Promise<Sabotage>>>;
  export default loaders;
}
