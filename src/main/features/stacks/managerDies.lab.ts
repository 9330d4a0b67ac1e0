// A manager that dies in the middle of a deploy, with two others left: the deploy goes on, or says what was applied.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { appAt, told, type LabApp } from '../../../testing/lab/labApp.ts'
import { eventually } from '../../../testing/lab/eventually.ts'

const services = 16

describe.skipIf(!canStartLab)(
  'a manager that dies in the middle of a deploy, on the lab',
  { timeout: 420_000 },
  () => {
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
      // The two that stay may still be choosing who leads.
      await eventually(async () => {
        said = await lab.exec('node3', 'docker', 'stack', 'services', stack, '--format', '{{.Name}}')
      })
      return said.trim().split('\n')
    }
    /** Begins a deploy and answers once a service of it was sent. */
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

    it('goes on with the next leader, where another one than the connected dies', async () => {
      // One that has just joined takes a moment until it answers as a manager.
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

    it('waits for the connected manager, says so, and goes on when it is back', async () => {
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

    it('tells what was applied where the user does not wait for it', async () => {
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
  },
)
