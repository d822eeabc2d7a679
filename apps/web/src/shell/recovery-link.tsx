/** The link to the manual's recovery from the loss of a majority. */
import sourceUrl from "../../../../docs/guides/backup.md?url";

/** A playground has no website of the manual, so it serves that page's source, as text. */
const RECOVERY_URL =
  import.meta.env["HAS_MANUAL"] === true
    ? "manual/guides/backup.html#recover-from-the-loss-of-a-majority"
    : `${sourceUrl}#:~:text=Recover%20from%20the%20loss%20of%20a%20majority`;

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
