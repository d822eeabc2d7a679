/** A type for members that one release required and another made optional or lacked. */

/**
 * Members that a program may omit, but can read without checking for `undefined`, so that programs
 * written for either release compile. TypeScript does not add `undefined` to an optional member of a
 * mapped type if the member's type mentions `void`. Use this type only in public declarations: the
 * code that receives such a value must declare the members as optional.
 */
export type Omittable<Members> = Partial<Members> & {
  readonly [Key in keyof Partial<Members>]: Defined | (Defined & void);
};

/** Any value except `undefined` and `null`. Unlike `{}`, an interface is not simplified away. */
// oxlint-disable-next-line typescript/no-wrapper-object-types -- primitives must be assignable to it
interface Defined extends Object {}
