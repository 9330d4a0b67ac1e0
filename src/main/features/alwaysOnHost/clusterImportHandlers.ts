// These handlers run on the always-on host. When a cluster is moved there, they store the rules, stack
// revisions and credentials that the desktop app sends. Secret values are never written to the audit log.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { Core } from '#core/core.ts'
import type { Registries } from '../registries/index.ts'
import { importRevisions, type StackStores } from '../stacks/index.ts'
import type { RuleTransfer } from '../automation/index.ts'
import { readEndpoint } from '../alerts/index.ts'
import { digestEndpoint, digestUrl, type AlertDeps } from './moveAlerts.ts'
import { stableStringify } from '#shared/util/json.ts'
import { createBuildSecretStore } from '../apps/index.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

interface ReceiveDeps extends Pick<Core, 'store' | 'clusters'> {
  readonly stacks: StackStores
  readonly rules: RuleTransfer
  readonly heartbeat: AlertDeps['heartbeat']
  readonly localClient: () => AlertDeps['localClient']
  readonly adoptCredentials: Registries['adopt']
}

export function clusterImportHandlers({
  store,
  clusters,
  stacks,
  adoptCredentials,
  rules,
  heartbeat,
  localClient,
}: ReceiveDeps): Pick<
  Handlers['alwaysOn'],
  'urlDigests' | 'takeRule' | 'newestRevisions' | 'takeRevisions' | 'takeRegistryLogin' | 'takeBuildSecrets'
> {
  const recordAudit = (
    caller: Caller,
    cluster: { readonly id: string; readonly name: string } | null,
    target: string,
    text: string,
  ): void => {
    addAuditEntry(store.audit, caller, cluster, { what: 'alwaysOn.take', target, text })
  }
  return {
    urlDigests: async () => {
      const channels = (await localClient().alerts.rules()).channels.flatMap((channel) => {
        const endpoint = readEndpoint(channel, store.secrets)
        return endpoint === null ? [] : [[channel.id, digestEndpoint(endpoint)] as const]
      })
      const url = heartbeat.url()
      return { channels: Object.fromEntries(channels), heartbeat: url === null ? null : digestUrl(url) }
    },
    takeRule: async (moved, { caller }) => {
      const connection = clusters.connection(moved.rule.connectionId)
      if (connection.readOnly)
        throw new AppError('connection.readOnly', `${connection.name} is read-only on the always-on host.`)
      rules.import(moved)
      recordAudit(caller, connection, moved.rule.name, 'rule moved here')
    },
    newestRevisions: async ({ swarmId }) =>
      stacks.revisions.newest(swarmId).flatMap(({ stack }) => {
        const original = stacks.revisions.list(swarmId, stack).find(({ isImported }) => !isImported)
        return original === undefined ? [] : { stack, at: original.revision.at }
      }),
    takeRevisions: async ({ connectionId, swarmId, revisions }, { caller }) => {
      const connection = clusters.connection(connectionId)
      const count = await importRevisions(stacks, swarmId, revisions)
      const names = [...new Set(revisions.map(({ revision }) => revision.stack))].join(', ')
      if (count > 0) recordAudit(caller, connection, names, `${pluralize(count, 'revision')} moved here`)
    },
    takeBuildSecrets: async ({ connectionId, app, values, replace }, { caller }) => {
      const connection = clusters.connection(connectionId)
      const secrets = createBuildSecretStore(store.secrets, connectionId)
      const stored = secrets.get(app)
      const next = replace ? values : { ...values, ...stored }
      if (stableStringify(next) === stableStringify(stored)) return
      await secrets.save(app, next)
      recordAudit(caller, connection, app, 'build secrets copied here')
    },
    takeRegistryLogin: async ({ server, username, secret }, { caller }) => {
      if (await adoptCredentials(server, username, secret))
        recordAudit(caller, null, server, `credentials of ${username} moved here`)
    },
  }
}
