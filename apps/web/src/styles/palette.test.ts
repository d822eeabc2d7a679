/** Tests that the CSS colors match the scene's palette and are accessible. */
import { readFileSync } from "node:fs";
import { DARK, LIGHT, termColor, termInk, type Palette } from "@raftarium/scene";
import { interpolateRgb, rgb } from "d3";
import { expect, test } from "vitest";

const css = readFileSync(new URL("tokens.css", import.meta.url), "utf8");

/** Returns one theme's color variables. */
function themeVariables(theme: "dark" | "light"): Map<string, string> {
  const found = css.matchAll(/--([\w-]+): light-dark\((#[0-9a-f]{6}), (#[0-9a-f]{6})\);/g);
  return new Map(
    [...found].map(([, name = "", light = "", dark = ""]) => [
      name,
      theme === "dark" ? dark : light,
    ]),
  );
}

type Triple = readonly [number, number, number];

function weighted(rows: readonly Triple[], [x, y, z]: Triple): Triple {
  return rows.map(([a, b, c]) => a * x + b * y + c * z) as unknown as Triple;
}

/** Converts an sRGB color to linear RGB in the range 0 to 1. */
function linearRgb(color: string): Triple {
  const { r, g, b } = rgb(color);
  return [r, g, b].map((channel) => {
    const value = channel / 255;
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  }) as unknown as Triple;
}

/** Returns the relative luminance as defined by WCAG 2.2. */
function luminance(color: string): number {
  const [red, green, blue] = linearRgb(color);
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/**
 * Matrices that simulate color vision deficiencies (Machado, Oliveira and Fernandes 2009, severity
 * 1).
 */
const VISION_MATRICES: Readonly<Record<string, readonly Triple[]>> = {
  "normal vision": [
    [1, 0, 0],
    [0, 1, 0],
    [0, 0, 1],
  ],
  protanopia: [
    [0.152286, 1.052583, -0.204868],
    [0.114503, 0.786281, 0.099216],
    [-0.003882, -0.048116, 1.051998],
  ],
  deuteranopia: [
    [0.367322, 0.860646, -0.227968],
    [0.280085, 0.672501, 0.047413],
    [-0.01182, 0.04294, 0.968881],
  ],
  tritanopia: [
    [1.255528, -0.076749, -0.178779],
    [-0.078411, 0.930809, 0.147602],
    [0.004733, 0.691367, 0.3039],
  ],
};

/**
 * Converts a color, as perceived with the given vision, to the perceptually uniform Oklab space.
 */
function toOklab(color: string, vision: readonly Triple[]): Triple {
  const clamped = weighted(vision, linearRgb(color)).map((value) =>
    Math.min(1, Math.max(0, value)),
  );
  const cones = weighted(
    [
      [0.4122214708, 0.5363325363, 0.0514459929],
      [0.2119034982, 0.6806995451, 0.1073969566],
      [0.0883024619, 0.2817188376, 0.6299787005],
    ],
    clamped as unknown as Triple,
  ).map(Math.cbrt);
  return weighted(
    [
      [0.2104542553, 0.793617785, -0.0040720468],
      [1.9779984951, -2.428592205, 0.4505937099],
      [0.0259040371, 0.7827717662, -0.808675766],
    ],
    cones as unknown as Triple,
  );
}

/**
 * Returns the Oklab distance, where black to white is 100. Adjacent colors are distinguishable
 * from about 2.
 */
function distance(a: string, b: string, vision: readonly Triple[]): number {
  const [one, other] = [toOklab(a, vision), toOklab(b, vision)];
  return 100 * Math.hypot(...one.map((value, at) => value - (other[at] ?? 0)));
}

function contrast(a: string, b: string): number {
  const [light = 0, dark = 0] = [luminance(a), luminance(b)].toSorted((x, y) => y - x);
  return (light + 0.05) / (dark + 0.05);
}

const TERMS = Array.from({ length: 99 }, (_, at) => at + 1);
const themes: readonly (readonly ["dark" | "light", Palette])[] = [
  ["dark", DARK],
  ["light", LIGHT],
];

for (const [theme, palette] of themes) {
  test(`${theme} theme: the CSS variables match the scene's palette`, () => {
    const variables = themeVariables(theme);
    for (const name of ["ground", "raised", "hairline", "text", "muted", "broken"] as const) {
      expect(variables.get(name), name).toBe(palette[name]);
    }
    expect(variables.get("line-strong")).toBe(palette.lane);
    expect(variables.get("line-control")).toBe(palette.link);
  });

  test(`${theme} theme: field borders and links have a contrast of 3 on both backgrounds`, () => {
    for (const ground of [palette.ground, palette.raised])
      expect(contrast(palette.link!, ground), ground).toBeGreaterThanOrEqual(3);
  });

  test(`${theme} theme: text colors meet WCAG AA contrast on both backgrounds`, () => {
    const inks = [
      palette.text,
      palette.muted,
      palette.broken,
      ...TERMS.map((term) => termInk(palette, term)),
    ];
    for (const ink of inks) {
      for (const ground of [palette.ground, palette.raised]) {
        expect(contrast(ink, ground), ink).toBeGreaterThanOrEqual(4.5);
      }
    }
  });

  test(`${theme} theme: the log cells of a node that is down meet WCAG AA contrast in every term`, () => {
    const tables = readFileSync(new URL("tables.css", import.meta.url), "utf8");
    const percent = Number(/\.faint \.cell[^{]*\{\s*background:[^%]* (\d+)%/.exec(tables)?.[1]);
    for (const term of TERMS) {
      const cell = interpolateRgb(palette.ground, termColor(palette, term))(percent / 100);
      expect(contrast(palette.muted, cell), `term ${term}`).toBeGreaterThanOrEqual(4.5);
    }
  });

  test(`${theme} theme: no two terms share a color`, () => {
    expect(new Set(TERMS.map((term) => termColor(palette, term))).size).toBe(TERMS.length);
  });

  for (const [kind, vision] of Object.entries(VISION_MATRICES)) {
    test(`${theme} theme: term colors differ from each other and from the violation color with ${kind}`, () => {
      for (const [at, term] of palette.terms.entries()) {
        for (const other of palette.terms.slice(at + 1)) {
          expect(distance(term, other, vision), `${term} ${other}`).toBeGreaterThan(9);
        }
        expect(distance(term, palette.broken, vision), term).toBeGreaterThan(5);
      }
    });
  }
}
