// Sets up a new swarm on real servers and verifies it with the Docker CLI.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import {
  freshFolder,
  failedSteps,
  labDraft,
  labServers,
  startSetupInstance,
  removeFolder,
  type SetupInstance,
} from '../../../testing/lab/swarmSetupApp.ts'
import { runSetup, findStep } from '../../../testing/setup/appFixture.ts'

describe.skipIf(!canStartLab)('a new swarm, on the lab', { tags: 'core' }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: SetupInstance

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, system: 'server' })
    swarmdeck = await startSetupInstance(folder)
  })
  afterAll(async () => {
    await swarmdeck.end()
    await lab.down()
    removeFolder(folder)
  })

  it('has a ready manager, two ready workers and a working overlay network', async () => {
    const nodes = ['node1', 'node2', 'node3']
    const id = await labDraft(swarmdeck, lab, nodes, 1, { machines: labServers(lab, nodes, 'admin') })
    const done = await runSetup(swarmdeck, id)
    expect(failedSteps(done.operation)).toEqual([])
    expect([done.operation.state, done.setup.state]).toEqual(['converged', 'done'])
    expect(findStep(done, 'Test the network').detail).toMatch(/3 nodes.*6 of 6/)
    const format = '{{.Hostname}} {{.Status}} {{.ManagerStatus}}'
    const listed = await lab.exec('node1', 'docker', 'node', 'ls', '--format', format)
    const lines = listed.trim().split('\n')
    expect(lines.map((line) => line.trim()).sort()).toEqual([
      'node1 Ready Leader',
      'node2 Ready',
      'node3 Ready',
    ])
  }, 400_000)
})
