import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { ShellResult } from '#core/hosts/host.ts'
import { byId, nodeOf } from '#testing/services/swarmFixtures.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { listNfsExports } from './nfsExports.ts'

const { signal } = new AbortController()
const success: Partial<ShellResult> = { stdout: '/srv/nfs  *\n/srv/web 10.0.0.0/24,10.1.0.0/24\n' }
const blocked: Partial<ShellResult> = { code: 1, stderr: 'clnt_create: RPC: Unable to receive\n' }
const notInstalled: Partial<ShellResult> = { code: 127 }

/** @param results showmount's result on each node, or an error if the node is unreachable */
function browse(...results: ReadonlyArray<Partial<ShellResult> | AppError>) {
  const nodes = results.map((_, index) => nodeOf(`node${index + 1}`))
  const nodeHost = async (id: string) => {
    const result = results[nodes.findIndex((node) => node.id === id)] ?? {}
    if (result instanceof AppError) throw result
    return fakeHost({ run: () => result })
  }
  const state = { ...emptyClusterState({ state: 'idle' }), nodes: byId(nodes) }
  return listNfsExports({ nodeHost }, state, '10.0.0.5', signal)
}

it('tries the next node if the server blocks one', async () => {
  expect(await browse(notInstalled, new AppError('nodeLink.none', 'No route.'), blocked, success)).toEqual({
    hostname: 'node4',
    exports: [
      { path: '/srv/nfs', clients: '*' },
      { path: '/srv/web', clients: '10.0.0.0/24,10.1.0.0/24' },
    ],
  })
})

it('prefers the first server error over a node connection error', async () => {
  const all = [new AppError('nodeLink.none', 'No route.'), blocked, { code: 124 }, notInstalled]
  await expect(browse(...all)).rejects.toMatchObject({
    code: 'volume.mountFailed',
    message: 'node2 could not list the exports of 10.0.0.5: clnt_create: RPC: Unable to receive.',
  })
})

it('reports that no node has showmount', async () => {
  await expect(browse(notInstalled, notInstalled)).rejects.toMatchObject({ code: 'host.commandFailed' })
})
