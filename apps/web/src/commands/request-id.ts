/** Names for what this page asks of the cluster. */

/** Keeps this page's requests apart from those of another tab. */
const pageName = crypto.getRandomValues(new Uint32Array(1))[0]?.toString(16).padStart(8, "0");
let count = 0;

export function nextRequestId(): string {
  count += 1;
  return `page-${pageName}-${count}`;
}
