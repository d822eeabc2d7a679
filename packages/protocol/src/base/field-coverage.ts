/** Compares our plain object types with their generated protobuf messages at compile time. */

type Camel<Name extends string> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<Camel<Rest>>}`
  : Name;

/** The message type of one case of a oneof. */
type CaseOf<Wire, Kind extends string> = Extract<
  Wire,
  { case: Camel<Kind>; value: unknown }
>["value"];

type ElementOf<List> = List extends readonly (infer Element)[] ? Element : never;
type Value = string | number | boolean | null | undefined;

type PathOf<Wire, Name extends string> = Wire extends { $typeName: infer Type extends string }
  ? `${Type}.${Name}`
  : never;

/**
 * Compares the plain object type `Plain` with its generated protobuf message type `Wire`, recursing
 * into all fields and union variants. Evaluates to a union with an entry for each field or variant
 * that `Wire` lacks, and for each field that is nullable in `Plain`.
 */
type Findings<Plain, Wire> = Plain extends Value
  ? never
  : Plain extends readonly unknown[]
    ? Findings<ElementOf<Plain>, ElementOf<Wire>>
    : Plain extends { readonly kind: infer Kind extends string }
      ? [Wire] extends [{ case?: unknown }]
        ? [CaseOf<Wire, Kind>] extends [never]
          ? ["missing", Kind]
          : Findings<Omit<Plain, "kind">, CaseOf<Wire, Kind>>
        : FieldFindings<Plain, Wire>
      : FieldFindings<Plain, Wire>;
type FieldFindings<Plain, Wire> = {
  [Name in keyof Plain & string]-?:
    | (null extends Plain[Name] ? ["nullable", PathOf<Wire, Name>] : never)
    | (Name extends keyof Wire
        ? Findings<NonNullable<Plain[Name]>, NonNullable<Wire[Name]>>
        : ["missing", PathOf<Wire, Name>]);
}[keyof Plain & string];

type PathsOf<All, Category> = All extends [Category, infer Path] ? Path : never;

/**
 * The paths, such as `NodeView.term`, of the fields of `Plain` that `Wire` lacks, or `never` if
 * there are none.
 */
export type MissingFields<Plain, Wire> = PathsOf<Findings<Plain, Wire>, "missing">;
/** The protobuf field paths whose corresponding property in `Plain` can be null. */
export type NullableFields<Plain, Wire> = PathsOf<Findings<Plain, Wire>, "nullable">;
