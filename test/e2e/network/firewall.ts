/** Generates the nftables rules with which a host drops incoming packets. */

export interface InboundFaults {
  /** Addresses whose packets are all dropped. */
  readonly cut: readonly string[];
  /** Addresses whose packets are dropped at random, at a rate of `lossPercent`. */
  readonly lossy: readonly string[];
  readonly lossPercent: number;
}

/** Returns a script for `nft -f -` that atomically replaces the previous rules. */
export function nftablesScript({ cut, lossy, lossPercent }: InboundFaults): string {
  const rules = [
    ...(cut.length > 0 ? [`ip saddr { ${cut.join(", ")} } drop`] : []),
    ...(lossy.length > 0 && lossPercent > 0
      ? [`ip saddr { ${lossy.join(", ")} } numgen random mod 100 < ${lossPercent} drop`]
      : []),
  ];
  return [
    "table inet faults {}",
    "delete table inet faults",
    "table inet faults {",
    "  chain arriving {",
    "    type filter hook input priority 0; policy accept;",
    ...rules.map((rule) => `    ${rule}`),
    "  }",
    "}",
    "",
  ].join("\n");
}
