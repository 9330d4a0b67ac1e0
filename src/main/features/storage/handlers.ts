// Request handlers for volumes and network shares. Each test of a share is recorded in the audit log.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Share, ShareTest } from '#shared/model/data/networkShare.ts'
import type { Core } from '#core/core.ts'
import { findHelperImage } from '#core/images/helperImage.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { listNfsExports } from './shares/nfsExports.ts'
import { failedMountsOf } from './volumes/groupVolumes.ts'
import { confirmLocalData } from './pinServices/confirmLocalData.ts'
import { readVolumes } from './volumes/readVolumes.ts'
import { readServiceMounts } from './mounts/serviceMounts.ts'
import type { ShareProfiles } from './shares/shareProfiles.ts'
import { testShare } from './shareTest/testShare.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'
import type { RootAccessStore } from './shares/rootAccessStore.ts'

interface VolumeHandlerDeps extends Pick<Core, 'nodeConnections'> {
  readonly clusters: Clusters
  readonly tools: (connection: ActionTools['connection']) => ActionTools
  readonly profiles: ShareProfiles
  readonly rootAccess: RootAccessStore
  readonly audit: Pick<AuditLog, 'add'>
}

export function volumesHandlers(deps: VolumeHandlerDeps): Handlers['volumes'] {
  const { clusters, profiles } = deps
  const toolsOf = (connectionId: string): ActionTools => {
    const { id, name } = clusters.connection(connectionId)
    return deps.tools({ id, name })
  }
  const getContext = async (connectionId: string, signal: AbortSignal) => ({
    engine: await clusters.engine(connectionId, signal),
    state: await clusters.get(connectionId).feed.synced(signal),
    tools: toolsOf(connectionId),
  })
  const auditTest = (
    caller: Caller,
    connectionId: string,
    share: Share,
    finalResult: ShareTest | null,
    createFolder = false,
  ): void => {
    const target = share.kind === 'nfs' ? `${share.server}:${share.path}` : `//${share.server}/${share.share}`
    const failed = finalResult?.error !== null && finalResult?.error !== undefined
    addAuditEntry(deps.audit, caller, clusters.connection(connectionId), {
      what: 'volume.test',
      target,
      text: createFolder
        ? 'created the folder and tested the share on the nodes'
        : 'tested the share on the nodes',
      outcome: finalResult === null ? 'stopped' : failed ? 'failed' : 'done',
      detail: finalResult?.detail ?? '',
    })
  }
  return {
    read: async function* ({ connectionId, sizes }, { signal }) {
      const { engine, state, tools } = await getContext(connectionId, signal)
      yield* readVolumes({ engine, state, tools }, sizes, signal)
    },
    failures: async ({ connectionId, stack }, { signal }) => {
      const { engine, state } = await getContext(connectionId, signal)
      return failedMountsOf(stack, await readServiceMounts(engine, signal), state)
    },
    mounted: async ({ connectionId }) => [...(clusters.snapshot(connectionId)?.shares ?? [])],
    confirmLocal: async ({ connectionId, pins }, { signal }) =>
      confirmLocalData(
        pins,
        await clusters.get(connectionId).feed.synced(signal),
        (nodeId, each) => deps.nodeConnections.host(connectionId, nodeId, each),
        signal,
      ),
    exports: async ({ connectionId, server }, { signal }) => {
      const { state, tools } = await getContext(connectionId, signal)
      return listNfsExports(tools, state, server, signal)
    },
    image: async ({ connectionId }, { signal }) => {
      const { engine, state } = await getContext(connectionId, signal)
      return { image: await findHelperImage(engine, state.services.values(), signal) }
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
      const storedPassword = profile === undefined ? null : profiles.password(profile)
      const input = {
        share,
        password: password === '' ? (storedPassword ?? '') : password,
        image,
        nodes,
        createFolder,
      }
      let finalResult: ShareTest | null = null
      try {
        for await (const each of testShare(await getContext(connectionId, signal), input, signal)) {
          if (each.ended) {
            finalResult = each
            deps.rootAccess.record(connectionId, share, each.lines)
          }
          yield each
        }
      } finally {
        auditTest(caller, connectionId, share, finalResult, createFolder)
      }
    },
    needsNoCopy: async ({ connectionId, options }, { signal }) =>
      clusters.connection(connectionId).readOnly ||
      (await toolsOf(connectionId).checkNewMount({ name: '', options }, signal)).noCopy,
    profiles: async () => profiles.list(),
    saveProfile: (input) => profiles.save(input),
    removeProfile: async ({ id }) => profiles.remove(id),
  }
}
