/** Builds fast-check generators of protobuf messages from their descriptors, for property tests. */
import { ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";
import { bool, integer, number, text, uint32 } from "./arbitraries.ts";

const SCALARS: Partial<Record<ScalarType, Arbitrary<unknown>>> = {
  [ScalarType.UINT64]: integer.map(BigInt),
  [ScalarType.UINT32]: uint32,
  [ScalarType.INT64]: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
  [ScalarType.INT32]: fc.integer(),
  [ScalarType.BYTES]: fc.uint8Array({ maxLength: 300 }),
  [ScalarType.DOUBLE]: number,
  [ScalarType.BOOL]: bool,
  [ScalarType.STRING]: text,
};

/**
 * Returns a generator of messages in which every field is set, except that optional fields may be
 * absent.
 */
export function messageArbitraryOf(desc: DescMessage): Arbitrary<Record<string, unknown>> {
  const fields = desc.members.map((member) => {
    if (member.kind === "field") return [member.localName, fieldOf(member)] as const;
    const cases = member.fields.map((each) =>
      fc.record({ case: fc.constant(each.localName), value: valueOf(each) }),
    );
    return [member.localName, fc.oneof(...cases)] as const;
  });
  return fc.record({ $typeName: fc.constant(desc.typeName), ...Object.fromEntries(fields) });
}

function fieldOf(field: DescField): Arbitrary<unknown> {
  if (field.fieldKind === "list") return fc.array(valueOf(field), { maxLength: 3 });
  if (field.fieldKind === "map") return fc.dictionary(uint32.map(String), valueOf(field));
  return field.proto.proto3Optional
    ? fc.option(valueOf(field), { nil: undefined })
    : valueOf(field);
}

function valueOf({ scalar, enum: enumDesc, message }: DescField): Arbitrary<unknown> {
  if (scalar !== undefined) return SCALARS[scalar]!;
  if (message !== undefined) return messageArbitraryOf(message);
  return fc.constantFrom(
    ...enumDesc.values.map((value) => value.number).filter((each) => each > 0),
  );
}
