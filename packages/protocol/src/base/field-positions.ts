/** What our plain objects ask of the wire, as the compiler sees it. */
type Camel<Name extends string> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<Camel<Rest>>}`
  : Name;

/** The message of one case of a oneof. */
type CaseOf<Wire, Kind extends string> = Extract<
  Wire,
  { case: Camel<Kind>; value: unknown }
>["value"];

type One<List> = List extends readonly (infer Element)[] ? Element : never;
type Value = string | number | boolean | null | undefined;

type PathOf<Wire, Name extends string> = Wire extends { $typeName: infer Type extends string }
  ? `${Type}.${Name}`
  : never;

/** Goes through all fields, and kinds, of an object and of its message. */
type Found<Plain, Wire> = Plain extends Value
  ? never
  : Plain extends readonly unknown[]
    ? Found<One<Plain>, One<Wire>>
    : Plain extends { readonly kind: infer Kind extends string }
      ? [Wire] extends [{ case?: unknown }]
        ? [CaseOf<Wire, Kind>] extends [never]
          ? ["homeless", Kind]
          : Found<Omit<Plain, "kind">, CaseOf<Wire, Kind>>
        : FoundIn<Plain, Wire>
      : FoundIn<Plain, Wire>;
type FoundIn<Plain, Wire> = {
  [Name in keyof Plain & string]-?:
    | (null extends Plain[Name] ? ["nullable", PathOf<Wire, Name>] : never)
    | (Name extends keyof Wire
        ? Found<NonNullable<Plain[Name]>, NonNullable<Wire[Name]>>
        : ["homeless", PathOf<Wire, Name>]);
}[keyof Plain & string];

type PathsOf<All, What> = All extends [What, infer Path] ? Path : never;

/** `NodeView.term`, for each field that `Plain` has and the wire lacks; never: none. */
export type Homeless<Plain, Wire> = PathsOf<Found<Plain, Wire>, "homeless">;
/** The same for each field that may be null. */
export type Nullable<Plain, Wire> = PathsOf<Found<Plain, Wire>, "nullable">;
