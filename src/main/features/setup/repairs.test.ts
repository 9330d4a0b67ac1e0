import { beforeEach, expect, it } from 'vitest'
import { errorResponse } from '../../../testing/engine/fakeEngine.ts'
import type { Finding, Remedy } from '../../../shared/model/setup.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { fakeProbes, finding, soundFacts } from '../../../testing/setup/probesFixture.ts'
import {
  draftOf,
  playground,
  ran,
  stepOf,
  type FakeProgram,
  type Playground,
} from '../../../testing/setup/programFixture.ts'

const remedy = (id: string, more: Partial<Remedy> = {}): Remedy => ({
  id,
  machineId: 'm2',
  label: `Do ${id}`,
  commands: [`sudo ${id}`, 'true'],
  note: '',
  runnable: true,
  ...more,
})
const found: Finding[] = [
  finding({
    about: 'docker',
    severity: 'blocking',
    text: 'Docker is missing',
    remedies: [remedy('install', { keep: ['keep it'] }), remedy('another')],
  }),
  finding({ about: 'clock', severity: 'warning', remedies: [remedy('wipe', { destructive: true })] }),
]

let ground: Playground
let program: FakeProgram
let id: string
const told: string[] = []
beforeEach(async () => {
  ground = await playground(2)
  told.length = 0
  ground.machines.machine('m2').shell = async (script, { onOutput }) => {
    told.push(script)
    onOutput?.('Reading\nUnpacking docker.io\n', 'stdout')
    return ''
  }
  const probes = fakeProbes(async (name) => {
    const { address } = ground.machines.machine(name)
    return { facts: soundFacts(name, address), findings: name === 'm2' ? found : [] }
  })
  program = await ground.start({ probes })
  id = await draftOf(program, ['m1', 'm2'])
  program.setups.session(id).check(undefined)
  await eventually(() => expect(program.setups.get(id).notReady).toBeNull())
})

it('offers the first remedy of each finding and selects it unless it is destructive', () => {
  expect(program.setups.get(id).repairs).toMatchObject([
    {
      id: 'm2/install',
      title: 'Do install on m2',
      note: 'Lasts until m2 restarts. To make it permanent, run: keep it',
      finding: 'Docker is missing',
      needed: true,
      chosen: true,
    },
    { id: 'm2/wipe', needed: false, chosen: false },
  ])
})

it('blocks the run if a required fix is deselected', async () => {
  const { notReady } = await program.setups.change(id, { repairs: { 'm2/install': false } })
  expect(notReady?.message).toBe('m2: Docker is missing.')
})

it('applies fixes first, logs their output and does not repeat them on resume', async () => {
  ground.machines.machine('m2').fault = {
    path: /^POST \/swarm\/join/,
    response: errorResponse(500, 'disk on fire'),
  }
  const first = await ran(program, id)
  expect(first.operation.steps[0]).toMatchObject({ title: 'Do install on m2', state: 'done' })
  expect(first.operation.log.map(({ text }) => text)).toContain('Unpacking docker.io')
  expect(told).toEqual(['set -e\nsudo install\ntrue'])
  const next = await ran(program, id)
  expect([next.setup.state, next.operation.steps[0]?.title]).toEqual(['done', 'Check all servers'])
})

it('makes no swarm changes if a fix fails', async () => {
  ground.machines.machine('m2').shell = async () => {
    throw new Error('no space left')
  }
  const failed = await ran(program, id)
  expect([failed.setup.state, stepOf(failed, 'Do install').state]).toEqual(['stopped', 'failed'])
  expect(ground.machines.changes).toEqual([])
})
