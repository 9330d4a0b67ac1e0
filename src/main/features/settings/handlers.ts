import type { Handlers } from '#shared/contract/index.ts'
import type { AppDeps } from '#core/deps.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import type { Store } from '#core/store/store.ts'

export function appHandlers(
  deps: AppDeps,
  { secrets, connections }: Pick<Store, 'secrets' | 'connections'>,
  background: Pick<Lease, 'held' | 'holder'> | null,
  alwaysOn: () => { readonly name: string; readonly here: boolean; readonly reachable?: boolean } | null,
): Handlers['app'] {
  /** Returns a display name for the owner of a secret. */
  function getOwnerName(owner: string): string {
    const [kind = '', id = ''] = owner.split(':')
    const connection = connections.list().find((each) => each.id === (kind === 'node' ? id : owner))
    if (connection !== undefined) return connection.name
    if (kind === 'registry') return owner.slice('registry:'.length)
    if (kind === 'alertChannel') return 'an alert channel'
    if (kind === 'heartbeat') return 'the heartbeat'
    return kind === 'share' ? 'a file share' : 'a cluster setup'
  }
  const since = new Date().toISOString()
  return {
    info: async (_, { caller: { access } }) => {
      const deletedSecretOwners = [...new Set(secrets.unsaved.map(getOwnerName))]
      return {
        version: deps.version,
        ...(deps.build && { build: deps.build.id }),
        since,
        host: deps.host,
        platform: deps.platform,
        user: deps.user,
        role:
          access === undefined
            ? 'admin'
            : access.clusters === null && access.stacks === null
              ? access.role
              : 'viewer',
        hasAllStacks: !access?.stacks,
        dataDir: deps.dataDir,
        secrets: {
          persistent: secrets.persistent,
          reason: secrets.reason,
          ...(deletedSecretOwners.length > 0 && { deleted: deletedSecretOwners }),
        },
      }
    },
    background: async () => ({
      by: background?.holder() ?? null,
      here: background?.held ?? false,
      alwaysOn: alwaysOn(),
    }),
  }
}
