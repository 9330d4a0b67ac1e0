import { beforeEach, expect, it, vi } from 'vitest'
import { errorResponse } from '#testing/engine/fakeEngine.ts'
import type { MachineFinding, Remedy } from '#shared/model/setup/setup.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { fakeProbes, finding, healthyFacts } from '#testing/setup/probesFixture.ts'
import {
  createDraft,
  createSetupEnv,
  runSetup,
  findStep,
  type FakeSetupApp,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'

const remedy = (id: string, overrides: Partial<Remedy> = {}): Remedy => ({
  id,
  machineId: 'm2',
  label: `Do ${id}`,
  commands: [`sudo ${id}`, 'true'],
  note: '',
  runnable: true,
  ...overrides,
})
const found: MachineFinding[] = [
  finding({
    about: 'docker',
    severity: 'blocking',
    text: 'Docker is missing',
    remedies: [remedy('install', { restartWarning: 'It may be lost' }), remedy('another')],
  }),
  finding({
    about: 'clock',
    severity: 'warning',
    remedies: [remedy('wipe', { destructive: true, commands: ['usermod -aG docker ana'] })],
  }),
]

let env: SetupTestEnv
let app: FakeSetupApp
let id: string
const scripts: string[] = []
beforeEach(async () => {
  env = await createSetupEnv(2)
  scripts.length = 0
  env.machines.machine('m2').shell = async (script, { onOutput }) => {
    scripts.push(script)
    onOutput?.('Reading\nUnpacking docker.io\n', 'stdout')
    return ''
  }
  const probes = fakeProbes(async (name) => {
    const { address } = env.machines.machine(name)
    return { facts: healthyFacts(name, address), findings: name === 'm2' ? found : [] }
  })
  app = await env.start({ probes })
  id = await createDraft(app, ['m1', 'm2'])
  app.setups.session(id).check(undefined)
  await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
})

it('offers the first fix for each problem and selects it unless it is destructive', () => {
  expect(app.setups.get(id).repairs).toMatchObject([
    {
      id: 'm2/install',
      title: 'Do install on m2',
      restartWarning: 'It may be lost',
      finding: 'Docker is missing',
      needed: true,
      chosen: true,
    },
    { id: 'm2/wipe', needed: false, chosen: false },
  ])
})

it('blocks the run if a required fix is deselected', async () => {
  const { notReady } = await app.setups.change(id, { repairs: { 'm2/install': false } })
  expect(notReady?.message).toBe('m2: Docker is missing.')
})

it('applies fixes first, logs their output and neither reports their problems nor repeats them afterward', async () => {
  env.machines.machine('m2').fault = {
    path: /^POST \/swarm\/join/,
    response: errorResponse(500, 'disk on fire'),
  }
  const first = await runSetup(app, id)
  expect(first.operation.steps[0]).toMatchObject({ title: 'Do install on m2', state: 'done' })
  expect(first.operation.log.map(({ text }) => text)).toContain('Unpacking docker.io')
  expect(scripts).toEqual(['set -e\nsudo install\ntrue'])
  expect(first.setup.checks[1]?.findings.map(({ about }) => about)).toEqual(['clock', 'reachability'])
  const next = await runSetup(app, id)
  expect([next.setup.state, next.operation.steps[0]?.title]).toEqual(['done', 'Check all servers'])
  expect(next.setup.restartWarnings).toEqual(['m2: It may be lost'])
  expect(next.operation.detail).toContain('m2: It may be lost')
})

it.each([
  ['no fix', false, []],
  ['a fix', true, ['m2']],
])('logs in again only as needed if %s changes the user’s groups', async (_, isSelected, logins) => {
  await app.setups.change(id, { repairs: { 'm2/wipe': isSelected } })
  const openHost = vi.spyOn(env.machines, 'host')
  await runSetup(app, id)
  expect(openHost.mock.calls.map(([name]) => name).filter((name) => name === 'm2')).toEqual(logins)
})

it('makes no swarm changes if a fix fails', async () => {
  env.machines.machine('m2').shell = async () => {
    throw new Error('no space left')
  }
  const failed = await runSetup(app, id)
  expect([failed.setup.state, findStep(failed, 'Do install').state]).toEqual(['stopped', 'failed'])
  expect(env.machines.changes).toEqual([])
})
