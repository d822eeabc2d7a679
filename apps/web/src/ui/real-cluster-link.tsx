/** The link from a simulation or recording to a cluster of real processes. */

/** True in the static build, which has no playground and therefore no real processes. */
export const IS_STATIC_BUILD = import.meta.env.MODE === "static";

/** Renders a link to the live cluster or, in the static build, instructions for starting one. */
export function RealClusterLink() {
  if (!IS_STATIC_BUILD) return <a href=".">See real processes</a>;
  return (
    <>
      In a checkout of Raftarium, <code translate="no">npx --yes pnpm@12 dev</code> starts this page
      around a cluster of real processes on your machine.
    </>
  );
}
