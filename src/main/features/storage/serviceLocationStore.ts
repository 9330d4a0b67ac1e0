// The `service_locations` table stores the nodes on which each service last ran. It also stores the
// temporary constraints that keep a service on those nodes.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import type { Pin } from '#core/actions/actionTools.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { hasInstanceExited, createInstanceId } from '#core/store/processInstance.ts'

/**
 * The nodes that a service was running on when Swarmdeck last changed it. Docker records this only in the
 * task history, which gets pruned.
 */
export interface LastLocation {
  readonly nodes: readonly string[]
  /**
   * The result of `getStorageFingerprint` at the time the service was stopped. If the fingerprint has changed
   * since, the data may have moved and `nodes` is out of date.
   */
  readonly stoppedWith?: string | undefined
}

const strings = z.array(z.string())
const json = z.string().transform((text): unknown => JSON.parse(text))
const row = z.object({
  connection_id: z.string(),
  location: json.pipe(z.object({ nodes: strings, stoppedWith: z.string().optional() })),
  pin: json
    .pipe(z.object({ id: z.string(), name: z.string(), nodes: strings, constraints: strings }))
    .nullable(),
  program: z.string(),
  at: z.string(),
})

export type PinStore = ReturnType<typeof createPinStore>

/**
 * Every function throws AppError `store.failed` if SQLite fails.
 * @param isAlive returns true if a process with this PID is running
 */
export function createPinStore(database: DatabaseSync, isAlive?: (pid: number) => boolean) {
  const instanceId = createInstanceId()
  const read = (connectionId: string, serviceId: string) =>
    withStoreErrors('read the location of a service', () =>
      row
        .optional()
        .parse(
          database
            .prepare('SELECT * FROM service_locations WHERE connection_id = ? AND service_id = ?')
            .get(connectionId, serviceId),
        ),
    )
  const write = (connectionId: string, serviceId: string, location: LastLocation, pin: Pin | null): void =>
    withStoreErrors('save the location of a service', () => {
      const at = new Date().toISOString()
      database
        .prepare('INSERT OR REPLACE INTO service_locations VALUES (?, ?, ?, ?, ?, ?)')
        .run(connectionId, serviceId, JSON.stringify(location), pin && JSON.stringify(pin), instanceId, at)
    })
  return {
    location: (connectionId: string, serviceId: string): LastLocation | null =>
      read(connectionId, serviceId)?.location ?? null,
    saveLocation: (connectionId: string, serviceId: string, location: LastLocation): void =>
      write(connectionId, serviceId, location, read(connectionId, serviceId)?.pin ?? null),
    pin: (connectionId: string, serviceId: string): Pin | null => read(connectionId, serviceId)?.pin ?? null,
    addPin: (connectionId: string, pin: Pin): void => write(connectionId, pin.id, { nodes: pin.nodes }, pin),
    removePin: (connectionId: string, serviceId: string): void => {
      const found = read(connectionId, serviceId)
      if (found !== undefined) write(connectionId, serviceId, found.location, null)
    },
    /** Returns the temporary constraints that an earlier Swarmdeck process did not remove before it exited. */
    abandoned: (): Array<{ readonly connectionId: string; readonly pin: Pin }> =>
      withStoreErrors('read the temporary placement constraints', () =>
        database
          .prepare('SELECT * FROM service_locations WHERE pin IS NOT NULL')
          .all()
          .map((each) => row.parse(each))
          .filter((each) => hasInstanceExited(each, instanceId, isAlive))
          .flatMap(({ connection_id: connectionId, pin }) => (pin === null ? [] : [{ connectionId, pin }])),
      ),
  }
}
