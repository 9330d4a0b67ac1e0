import { expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import type { ShellResult } from '../../core/hosts/host.ts'
import { byId, nodeOf } from '../../../testing/services/sceneFixture.ts'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import { exportList } from './exportList.ts'

const { signal } = new AbortController()
const told: Partial<ShellResult> = { stdout: '/srv/nfs  *\n/srv/web 10.0.0.0/24,10.1.0.0/24\n' }
const cutOff: Partial<ShellResult> = { code: 1, stderr: 'clnt_create: RPC: Unable to receive\n' }
const without: Partial<ShellResult> = { code: 127 }

/** @param results showmount's result on each node, or an error if the node is unreachable */
function browse(...answers: ReadonlyArray<Partial<ShellResult> | AppError>) {
  const nodes = answers.map((_, index) => nodeOf(`node${index + 1}`))
  const nodeHost = async (id: string) => {
    const answer = answers[nodes.findIndex((node) => node.id === id)] ?? {}
    if (answer instanceof AppError) throw answer
    return fakeHost({ run: () => answer })
  }
  const state = { ...emptyClusterState({ state: 'idle' }), nodes: byId(nodes) }
  return exportList({ nodeHost }, state, '10.0.0.5', signal)
}

it('tries the next node if the server blocks one', async () => {
  expect(await browse(without, new AppError('nodeLink.none', 'No way.'), cutOff, told)).toEqual({
    hostname: 'node4',
    exports: [
      { path: '/srv/nfs', clients: '*' },
      { path: '/srv/web', clients: '10.0.0.0/24,10.1.0.0/24' },
    ],
  })
})

it('prefers the first server error over a node connection error', async () => {
  const all = [new AppError('nodeLink.none', 'No way.'), cutOff, { code: 124 }, without]
  await expect(browse(...all)).rejects.toMatchObject({
    code: 'volume.mountFailed',
    message: 'node2 could not list the exports of 10.0.0.5: clnt_create: RPC: Unable to receive.',
  })
})

it('reports that no node has showmount', async () => {
  await expect(browse(without, without)).rejects.toMatchObject({ code: 'host.commandFailed' })
})
