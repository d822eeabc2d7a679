/** Exempts hosts from the environment's HTTP proxy, which many libraries use even for loopback. */

/** Returns the variables that add `hosts` to the exemptions in `env`, or none if it has no proxy. */
export function exemptFromProxy(
  hosts: readonly string[],
  env: NodeJS.ProcessEnv,
): NodeJS.ProcessEnv {
  if (!Object.keys(env).some((name) => /^(https?|grpc|all)_proxy$/i.test(name))) return {};
  const extend = (list = ""): string =>
    [...new Set([...list.split(","), ...hosts])].filter(Boolean).join(",");
  const lower = env["no_proxy"] || env["NO_PROXY"];
  const upper = env["NO_PROXY"] || lower;
  const grpc = env["no_grpc_proxy"];
  return {
    // A wildcard works only on its own.
    no_proxy: lower === "*" ? lower : extend(lower),
    NO_PROXY: upper === "*" ? upper : extend(upper),
    // gRPC libraries prefer this variable, and do not support the wildcard.
    ...((grpc !== undefined || lower === "*") && { no_grpc_proxy: extend(grpc || lower) }),
  };
}
