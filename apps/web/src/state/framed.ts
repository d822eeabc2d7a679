/** Another page, such as slides, frames this one. */
export const FRAMED = window.parent !== window;

/** A frame that is smaller has room for a slide: what there is to see, and no more. */
const small = matchMedia("(max-width: 860px), (max-height: 599px)");

export function isSlide(): boolean {
  return FRAMED && small.matches;
}

// styles/slides.css says what is shown there.
const mark = (): void => {
  document.documentElement.toggleAttribute("data-slide", isSlide());
};
small.addEventListener("change", mark);
mark();
