// The host's side of a move: stores the rules, revisions and credentials that it receives. The audit log gets names, never values.
import type { Caller, Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { counted } from '../../core/actions/consequence.ts'
import type { Core } from '../../core/core.ts'
import type { Registries } from '../registries/index.ts'
import { takeRevisions, type KeptStacks } from '../stacks/index.ts'
import { owners } from '../../core/store/secrets.ts'
import type { RuleTransfer } from './handover.ts'
import { digestUrl, type AlertDeps } from './moveAlerts.ts'

interface Parts extends Pick<Core, 'store' | 'clusters'> {
  readonly stacks: KeptStacks
  readonly rules: RuleTransfer
  readonly heartbeat: AlertDeps['heartbeat']
  readonly own: () => AlertDeps['own']
  readonly adoptLogin: Registries['adopt']
}

export function takeHandlers({
  store,
  clusters,
  stacks,
  adoptLogin,
  rules,
  heartbeat,
  own,
}: Parts): Pick<
  Handlers['alwaysOn'],
  'urlDigests' | 'takeRule' | 'newestRevisions' | 'takeRevisions' | 'takeRegistryLogin'
> {
  const record = (
    { user: who, via }: Caller,
    on: { readonly id: string; readonly name: string } | null,
    target: string,
    text: string,
  ): void => {
    store.audit.add({
      connectionId: on?.id ?? null,
      connectionName: on?.name ?? '',
      who,
      via,
      what: 'alwaysOn.take',
      target,
      text,
      command: null,
      outcome: 'done',
      detail: '',
    })
  }
  return {
    urlDigests: async () => {
      const channels = (await own().alerts.rules()).channels.flatMap(({ id }) => {
        const url = store.secrets.one(owners.alertChannel(id))
        return url === null ? [] : [[id, digestUrl(url)] as const]
      })
      const url = heartbeat.url()
      return { channels: Object.fromEntries(channels), heartbeat: url === null ? null : digestUrl(url) }
    },
    takeRule: async (moved, { caller }) => {
      const connection = clusters.connection(moved.rule.connectionId)
      if (connection.readOnly)
        throw new AppError('connection.readOnly', `${connection.name} is read-only on the host.`)
      rules.import(moved)
      record(caller, connection, moved.rule.name, 'rule moved here')
    },
    newestRevisions: async ({ swarmId }) =>
      stacks.revisions.newest(swarmId).map(({ stack, at }) => ({ stack, at })),
    takeRevisions: async ({ connectionId, swarmId, revisions }, { caller }) => {
      const connection = clusters.connection(connectionId)
      const count = await takeRevisions(stacks, swarmId, revisions)
      const names = [...new Set(revisions.map(({ revision }) => revision.stack))].join(', ')
      if (count > 0) record(caller, connection, names, `${counted(count, 'revision')} moved here`)
    },
    takeRegistryLogin: async ({ server, username, secret }, { caller }) => {
      if (await adoptLogin(server, username, secret))
        record(caller, null, server, `credentials of ${username} moved here`)
    },
  }
}
