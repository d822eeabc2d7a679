/** Compares our plain object types with their generated protobuf messages at compile time. */
type Camel<Name extends string> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<Camel<Rest>>}`
  : Name;

/** The message type of one case of a oneof. */
type CaseOf<Wire, Kind extends string> = Extract<
  Wire,
  { case: Camel<Kind>; value: unknown }
>["value"];

type One<List> = List extends readonly (infer Element)[] ? Element : never;
type Value = string | number | boolean | null | undefined;

type PathOf<Wire, Name extends string> = Wire extends { $typeName: infer Type extends string }
  ? `${Type}.${Name}`
  : never;

/**
 * Walks all fields and union variants of `Plain` alongside `Wire`, and collects those that are
 * nullable or missing from `Wire`.
 */
type Found<Plain, Wire> = Plain extends Value
  ? never
  : Plain extends readonly unknown[]
    ? Found<One<Plain>, One<Wire>>
    : Plain extends { readonly kind: infer Kind extends string }
      ? [Wire] extends [{ case?: unknown }]
        ? [CaseOf<Wire, Kind>] extends [never]
          ? ["missing", Kind]
          : Found<Omit<Plain, "kind">, CaseOf<Wire, Kind>>
        : FoundIn<Plain, Wire>
      : FoundIn<Plain, Wire>;
type FoundIn<Plain, Wire> = {
  [Name in keyof Plain & string]-?:
    | (null extends Plain[Name] ? ["nullable", PathOf<Wire, Name>] : never)
    | (Name extends keyof Wire
        ? Found<NonNullable<Plain[Name]>, NonNullable<Wire[Name]>>
        : ["missing", PathOf<Wire, Name>]);
}[keyof Plain & string];

type PathsOf<All, What> = All extends [What, infer Path] ? Path : never;

/**
 * The paths, such as `NodeView.term`, of the fields of `Plain` that `Wire` lacks, or `never` if
 * there are none.
 */
export type Homeless<Plain, Wire> = PathsOf<Found<Plain, Wire>, "missing">;
/** The protobuf paths of the fields of `Plain` that can be null. */
export type Nullable<Plain, Wire> = PathsOf<Found<Plain, Wire>, "nullable">;
