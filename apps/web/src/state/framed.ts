/** Detects whether the web UI is embedded in an iframe, and whether to use the slide layout. */

/** True if the web UI is embedded in another page, such as a slide deck. */
export const IS_IN_IFRAME = window.parent !== window;

/** Matches frames that are too small for the full UI and get the reduced slide layout. */
export const SMALL_FRAME_QUERY = "(max-width: 860px), (max-height: 599px)";
const small = matchMedia(SMALL_FRAME_QUERY);

export function isSlide(): boolean {
  return IS_IN_IFRAME && small.matches;
}

// styles/slides.css selects the slide layout by this attribute.
const updateRootAttribute = (): void => {
  document.documentElement.toggleAttribute("data-slide", isSlide());
};
small.addEventListener("change", updateRootAttribute);
updateRootAttribute();
