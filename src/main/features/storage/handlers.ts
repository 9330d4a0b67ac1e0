// Handlers for volumes, share profiles and share tests. Tests are recorded in the audit log.
import type { Caller, Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Share, ShareTest } from '../../../shared/model/share.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { AuditLog } from '../../core/store/auditLog.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { exportList } from './exportList.ts'
import { failedMountsOf } from './groupVolumes.ts'
import { readVolumes } from './readVolumes.ts'
import { serviceMounts } from './serviceMounts.ts'
import type { ShareProfiles } from './shareProfiles.ts'
import { testShare } from './shareTest/testShare.ts'
import { smallImage } from './smallImage.ts'

interface Parts {
  readonly clusters: Clusters
  readonly tools: (connection: ActionTools['connection']) => ActionTools
  readonly profiles: ShareProfiles
  readonly audit: Pick<AuditLog, 'add'>
}

export function volumesHandlers(parts: Parts): Handlers['volumes'] {
  const { clusters, profiles } = parts
  const toolsOf = (connectionId: string): ActionTools => {
    const { id, name } = clusters.connection(connectionId)
    return parts.tools({ id, name })
  }
  const scene = async (connectionId: string, signal: AbortSignal) => ({
    engine: await clusters.engine(connectionId, signal),
    state: await clusters.get(connectionId).feed.synced(signal),
    tools: toolsOf(connectionId),
  })
  const record = (
    caller: Caller,
    connectionId: string,
    share: Share,
    last: ShareTest | null,
    createFolder = false,
  ): void => {
    const { name: connectionName } = clusters.connection(connectionId)
    const target = share.kind === 'nfs' ? `${share.server}:${share.path}` : `//${share.server}/${share.share}`
    const entry = { connectionId, connectionName, who: caller.user, via: caller.via, target, command: null }
    const failed = last?.error !== null && last?.error !== undefined
    const outcome = last === null ? 'stopped' : failed ? 'failed' : 'done'
    const told = {
      what: 'volume.test',
      text: createFolder
        ? 'created the folder and tested the share on the nodes'
        : 'tested the share on the nodes',
      detail: last?.detail ?? '',
    }
    parts.audit.add({ ...entry, ...told, outcome })
  }
  return {
    read: async function* ({ connectionId, sizes }, { signal }) {
      const { engine, state, tools } = await scene(connectionId, signal)
      yield* readVolumes({ engine, state, tools }, sizes, signal)
    },
    failures: async ({ connectionId, stack }, { signal }) => {
      const { engine, state } = await scene(connectionId, signal)
      return failedMountsOf(stack, await serviceMounts(engine, signal), state)
    },
    mounted: async ({ connectionId }) => [...(clusters.picture(connectionId)?.shares ?? [])],
    exports: async ({ connectionId, server }, { signal }) => {
      const { state, tools } = await scene(connectionId, signal)
      return exportList(tools, state, server, signal)
    },
    image: async ({ connectionId }, { signal }) => {
      const { engine, state } = await scene(connectionId, signal)
      return { image: await smallImage(engine, state, signal) }
    },
    test: async function* (
      { connectionId, share, password, profile, image, nodes, createFolder },
      { signal, caller },
    ) {
      const { name, readOnly } = clusters.connection(connectionId)
      if (readOnly)
        throw new AppError(
          'connection.readOnly',
          `${name} is read-only, and a share test needs to start containers on its nodes.`,
        )
      const kept = profile === undefined ? null : profiles.password(profile)
      const given = { share, password: password === '' ? (kept ?? '') : password, image, nodes, createFolder }
      let last: ShareTest | null = null
      try {
        for await (const each of testShare(await scene(connectionId, signal), given, signal)) {
          if (each.ended) last = each
          yield each
        }
      } finally {
        record(caller, connectionId, share, last, createFolder)
      }
    },
    profiles: async () => profiles.list(),
    saveProfile: (given) => profiles.save(given),
    removeProfile: async ({ id }) => profiles.remove(id),
  }
}
