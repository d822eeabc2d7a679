/** What a host's firewall must say, for the packets of other hosts that it is not to get. */

export interface Arrivals {
  /** Addresses whose packets are all dropped. */
  readonly cut: readonly string[];
  /** Of the packets of these addresses, so many out of a hundred are dropped, by chance. */
  readonly lossy: readonly string[];
  readonly lossPercent: number;
}

/** For `nft -f -`: replaces whatever these rules said before, in one step. */
export function rulesFor({ cut, lossy, lossPercent }: Arrivals): string {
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
