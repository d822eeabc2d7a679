/** Embeds the fonts in exported pictures, so that they look the same everywhere. */
import inter from "@fontsource-variable/inter/files/inter-latin-wght-normal.woff2?url";
import mono from "@fontsource-variable/jetbrains-mono/files/jetbrains-mono-latin-wght-normal.woff2?url";
import newsreader from "@fontsource-variable/newsreader/files/newsreader-latin-wght-normal.woff2?url";

const FONTS = { Newsreader: newsreader, Inter: inter, "JetBrains Mono": mono };

async function toDataUrl(url: string): Promise<string> {
  const bytes = new Uint8Array(await (await fetch(url)).arrayBuffer());
  const binary = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  return `data:font/woff2;base64,${btoa(binary)}`;
}

/** Returns a stylesheet with the fonts inlined as data URLs. */
export async function fontStyle(): Promise<string> {
  const rules = Object.entries(FONTS).map(async ([family, url]) => {
    const data = await toDataUrl(url);
    return `@font-face{font-family:"${family}";font-weight:100 900;src:url("${data}")}`;
  });
  return (await Promise.all(rules)).join("");
}
