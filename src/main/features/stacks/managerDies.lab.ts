// One of three managers dies during a deploy. The deploy continues, or reports which changes were applied.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { appAt, told, type LabApp } from '../../../testing/lab/labApp.ts'
import { eventually } from '../../../testing/lab/eventually.ts'

const services = 16

describe.skipIf(!canStartLab)('a deploy during a manager failure, on the lab', { timeout: 420_000 }, () => {
  let lab: FreshLab
  let app: LabApp
  const text = `services:${Array.from(
    { length: services },
    (_, index) => `
  talk${index}:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 1s
    deploy: { replicas: 1 }`,
  ).join('')}\n`
  const managers = async (): Promise<Record<string, string>> => {
    const said = await lab.exec(
      'node2',
      'docker',
      'node',
      'ls',
      '--format',
      '{{.Hostname}} {{.ManagerStatus}}',
    )
    return Object.fromEntries(
      said
        .trim()
        .split('\n')
        .map((line) => [line.split(' ')[0] ?? '', line.split(' ')[1] ?? '']),
    )
  }
  const allThere = (): Promise<number> =>
    eventually(async () => {
      expect(Object.values(await managers()).toSorted()).toEqual(['Leader', 'Reachable', 'Reachable'])
    })
  const deployed = async (stack: string): Promise<string[]> => {
    let said = ''
    // The two remaining managers may still be electing a leader.
    await eventually(async () => {
      said = await lab.exec('node3', 'docker', 'stack', 'services', stack, '--format', '{{.Name}}')
    })
    return said.trim().split('\n')
  }
  /** Resolves once the deploy has started to create a service. */
  const begin = async (stack: string): Promise<Operation> => {
    const { connectionId, context } = app
    const plan = await app.app.handlers.stacks.plan(
      {
        connectionId,
        stack,
        prune: false,
        resolveImage: 'never',
        source: {
          files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
          compose: ['stack.yml'],
          env: {},
          profiles: [],
        },
      },
      context,
    )
    const begun = await app.run({ kind: 'stack.deploy', stack, plan: plan.id })
    return app.until(begun, ({ steps }) =>
      steps.some(({ title, state }) => title.startsWith('Create lab') && state !== 'waiting'),
    )
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    app = await appAt(
      () => lab.ssh('node2'),
      () => [],
    )
  })
  afterAll(async () => {
    await app.close()
    await lab.down()
  })

  it('continues with the new leader if another manager dies', async () => {
    // A manager that has just joined takes a moment to accept requests.
    await eventually(async () => expect(await managers()).toMatchObject({ node1: 'Leader' }))
    const begun = await begin('laba')
    await lab.lab('kill', 'node1')
    try {
      const done = await app.until(begun, ({ state }) => state !== 'running', 240_000)
      expect(done.state, told(done)).toBe('converged')
      expect(await deployed('laba')).toHaveLength(services)
    } finally {
      await lab.lab('start', 'node1')
    }
    await allThere()
  })

  it('waits for the connected manager, and continues when it is back', async () => {
    const begun = await begin('labb')
    await lab.lab('kill', 'node2')
    try {
      await app.until(begun, ({ detail }) => detail.startsWith('Waiting'))
    } finally {
      await lab.lab('start', 'node2')
    }
    const done = await app.until(begun, ({ state }) => state !== 'running', 240_000)
    expect(done.state, told(done)).toBe('converged')
    expect(await deployed('labb')).toHaveLength(services)
    await allThere()
  })

  it('reports the applied changes if the user stops waiting', async () => {
    const begun = await begin('labc')
    await lab.lab('kill', 'node2')
    await app.until(begun, ({ detail }) => detail.startsWith('Waiting'))
    const stopped = await app.stop(begun)
    expect(stopped.state, told(stopped)).toBe('stopped')
    const there = await deployed('labc')
    for (const { title, state } of stopped.steps) {
      const name = title.replace('Create ', '')
      if (state === 'skipped') expect(there, title).not.toContain(name)
      if (state === 'done') expect([...there, 'network labc_default'], title).toContain(name)
    }
    expect(stopped.detail).toContain('labc_default')
  })
})
