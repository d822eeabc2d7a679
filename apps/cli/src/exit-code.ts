/** The exit codes of `raft-client`, which its `--help` lists. */

export const EXIT_CODE = {
  ok: 0,
  /** The request failed and will never take effect. */
  failed: 1,
  /** The request may have taken effect, or may still do so. Check the state before retrying. */
  unknown: 2,
  /** The command line is invalid (`EX_USAGE` in sysexits.h). */
  usage: 64,
} as const;

export type ExitCode = (typeof EXIT_CODE)[keyof typeof EXIT_CODE];
