/** Triggers a browser download of generated data. */
export function downloadFile(parts: readonly BlobPart[], type: string, name: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([...parts], { type }));
  link.download = name;
  link.click();
  // Release the object URL after the download has had time to start.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
