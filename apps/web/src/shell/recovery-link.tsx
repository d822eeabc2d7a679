/** The link to the manual's recovery from the loss of a majority. */

/** A playground has no website of the manual, so the web UI renders that section. */
const RECOVERY_URL =
  import.meta.env["HAS_MANUAL"] === true
    ? "manual/guides/backup.html#recover-from-the-loss-of-a-majority"
    : "?recovery";

export default function RecoveryLink() {
  return (
    <>
      {" "}
      <a href={RECOVERY_URL} target="_blank" rel="noreferrer">
        Recover from a permanent loss
      </a>
    </>
  );
}
