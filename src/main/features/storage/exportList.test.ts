// Which node's word counts when a server is asked for its exports.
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

/** @param answers what showmount says on node1, node2 and so on; an error is that of the way there */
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

it('a node that the server does not let in leaves the question to the next', async () => {
  expect(await browse(without, new AppError('nodeLink.none', 'No way.'), cutOff, told)).toEqual({
    hostname: 'node4',
    exports: [
      { path: '/srv/nfs', clients: '*' },
      { path: '/srv/web', clients: '10.0.0.0/24,10.1.0.0/24' },
    ],
  })
})

it('where the server tells no node, the first one’s reason is given, before that of a missing way', async () => {
  const all = [new AppError('nodeLink.none', 'No way.'), cutOff, { code: 124 }, without]
  await expect(browse(...all)).rejects.toMatchObject({
    code: 'volume.mountFailed',
    message: '10.0.0.5 tells node2 no exports: clnt_create: RPC: Unable to receive.',
  })
})

it('where no node has showmount, that is said', async () => {
  await expect(browse(without, without)).rejects.toMatchObject({ code: 'host.commandFailed' })
})
