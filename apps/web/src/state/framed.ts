/** Detects whether the web UI is embedded in an iframe or zoomed, which selects its layout. */

/** True if the web UI is embedded in another page, such as a slide deck. */
export const IS_IN_IFRAME = window.parent !== window;

/** Matches frames that are too small for the full UI and get the reduced slide layout. */
export const SMALL_FRAME_QUERY = "(max-width: 860px), (max-height: 599px)";
const small = matchMedia(SMALL_FRAME_QUERY);
/** A zoomed window is as short as a landscape phone, which has a coarse pointer. */
const zoomed = matchMedia("screen and (max-height: 560px) and (not (pointer: coarse))");

export function isSlide(): boolean {
  return IS_IN_IFRAME && small.matches;
}

export function isZoomed(): boolean {
  return zoomed.matches && !isSlide();
}

// The style sheets select the layouts by these attributes.
const updateRootAttributes = (): void => {
  document.documentElement.toggleAttribute("data-slide", isSlide());
  document.documentElement.toggleAttribute("data-zoomed", isZoomed());
};
for (const query of [small, zoomed]) query.addEventListener("change", updateRootAttributes);
updateRootAttributes();
