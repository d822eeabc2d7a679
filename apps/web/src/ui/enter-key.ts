/** Distinguishes an Enter that submits a field from one that confirms an input method's text. */
import type { KeyboardEvent } from "react";

/** The `keyCode` of a key that an input method has processed. */
const INPUT_METHOD_KEY_CODE = 229;

export function isSubmitKey({ key, nativeEvent }: KeyboardEvent): boolean {
  // Safari ends the composition before `keydown`, so `isComposing` is already false there.
  return (
    key === "Enter" && !nativeEvent.isComposing && nativeEvent.keyCode !== INPUT_METHOD_KEY_CODE
  );
}
