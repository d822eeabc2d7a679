/** A naive reference model of the key-value store. Not for production use. */
export { ReferenceModel } from "./reference-model.ts";
