/**
 * Converts the requests of etcd's Auth service that change users and roles into state machine
 * commands.
 */
import { randomBytes } from "node:crypto";
import type { MessageShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { ACCESSES, type Permission, type UsersRequest } from "@raftarium/kv";
import type { Permission as WirePermission } from "@raftarium/protocol/auth";
import type { Auth } from "@raftarium/protocol/etcd";
import { failed } from "../base/errors.ts";

const SECRET_BYTES = 32;

type Methods = typeof Auth.method;
export type ReadMethod =
  | "authStatus"
  | "authenticate"
  | "userGet"
  | "userList"
  | "roleGet"
  | "roleList";
export type WriteMethod = Exclude<keyof Methods, ReadMethod>;
export type RequestOf<Name extends keyof Methods> = MessageShape<Methods[Name]["input"]>;

export const COMMANDS: {
  readonly [Name in WriteMethod]: (request: RequestOf<Name>) => Omit<UsersRequest, "kind">;
} = {
  authEnable: () => ({
    action: "enable",
    secret: randomBytes(SECRET_BYTES).toString("base64url"),
  }),
  authDisable: () => ({ action: "disable" }),
  userAdd: ({ name: user, hashedPassword, options }) => ({
    action: "add-user",
    user,
    secret: options?.noPassword === true ? "" : hashedPassword,
  }),
  userChangePassword: ({ name: user, hashedPassword: secret }) => ({
    action: "set-password",
    user,
    secret,
  }),
  userDelete: ({ name: user }) => ({ action: "delete-user", user }),
  userGrantRole: ({ user, role }) => ({ action: "grant-role", user, role }),
  userRevokeRole: ({ name: user, role }) => ({ action: "revoke-role", user, role }),
  roleAdd: ({ name: role }) => ({ action: "add-role", role }),
  roleDelete: ({ role }) => ({ action: "delete-role", role }),
  roleGrantPermission: ({ name: role, perm }) => ({
    action: "grant-permission",
    role,
    ...(perm !== undefined && { permission: permissionFromWire(perm) }),
  }),
  roleRevokePermission: ({ role, key, rangeEnd }) => ({
    action: "revoke-permission",
    role,
    permission: { access: "read", key, rangeEnd },
  }),
};

/**
 * Converts a permission from its wire form. `ACCESSES` is indexed by etcd's enum values.
 *
 * @throws StatusError if the permission type is unknown
 */
function permissionFromWire({ permType, key, rangeEnd }: WirePermission): Permission {
  const access = ACCESSES[permType];
  if (access === undefined) {
    const text = `raftarium: expected permType to be READ, WRITE or READWRITE, got ${permType}`;
    throw failed(Status.INVALID_ARGUMENT, text);
  }
  return { access, key, rangeEnd };
}

export function permissionToWire({ access, key, rangeEnd }: Permission) {
  return { permType: ACCESSES.indexOf(access), key, rangeEnd };
}
