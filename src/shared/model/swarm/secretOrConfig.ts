// The metadata of a secret or config, and the services that use it. Never includes a secret's value.
import { z } from 'zod'

export const objectKind = z.enum(['secret', 'config'])
export type ObjectKind = z.infer<typeof objectKind>

/** A service's reference to a secret or config. */
export const objectUser = z.object({
  serviceId: z.string(),
  service: z.string(),
  stack: z.string().nullable(),
  /** The file path from the service spec. Relative paths are under /run/secrets, or under / for configs. */
  target: z.string(),
  /** The file's owner. Empty if the config is a Windows credential spec, which is not mounted as a file. */
  uid: z.string(),
  gid: z.string(),
  /** File permissions, such as 0o444. Null if the config is a Windows credential spec. */
  mode: z.number().int().nullable(),
  /** True if the service's last update is paused, so some tasks may still have the previous spec. */
  paused: z.boolean(),
})
export type ObjectUser = z.infer<typeof objectUser>

/** Returns the absolute path at which a secret or config is mounted in the container. */
export function pathInContainer(
  kind: ObjectKind,
  { target, mode }: Pick<ObjectUser, 'target' | 'mode'>,
): string {
  if (mode === null || target.startsWith('/')) return target
  return kind === 'secret' ? `/run/secrets/${target}` : `/${target}`
}

export const swarmObject = z.object({
  kind: objectKind,
  id: z.string(),
  name: z.string(),
  /** The name without its version suffix. */
  base: z.string(),
  version: z.number().int(),
  labels: z.record(z.string(), z.string()),
  stack: z.string().nullable(),
  /** The plugin that stores the value. Null if the swarm stores it. */
  driver: z.string().nullable(),
  /** The template driver, such as `golang`. Null if the value is not a template. */
  templating: z.string().nullable(),
  /** The size of a config. Null for secrets, because Docker never returns their values. */
  bytes: z.number().int().nullable(),
  users: z.array(objectUser),
  /** Services that no longer use the object but would need it after a rollback. */
  rollbacks: z.array(z.string()),
  createdAt: z.string(),
  updatedAt: z.string(),
})
export type SwarmObject = z.infer<typeof swarmObject>
