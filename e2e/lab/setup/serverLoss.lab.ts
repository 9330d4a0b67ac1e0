// Tests what happens when a server loses power or its network connection at each step of a setup. Every test
// runs and undoes the same setup. `failures.lab.ts` covers other kinds of failure.
import { execFile, execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Operation } from '#shared/state/operation.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  failedSteps,
  freshFolder,
  labDraft,
  startSetupInstance,
  powerOn,
  removeFolder,
  type SetupInstance,
} from '#testing/lab/swarmSetupApp.ts'
import { runSetup, undoSetup } from '#testing/setup/appFixture.ts'

const thorough = process.env['SWARMDECK_LAB_THOROUGH'] !== undefined
const nodes = ['node1', 'node2', 'node3', 'node4']
const managers = 3
const script = join(import.meta.dirname, '../lab.sh')

interface Scenario {
  /** A prefix of the step's title. */
  readonly step: string
  readonly machine: string
  readonly how: 'kill' | 'cut'
  /** Whether the server fails before the step contacts it (`before`) or during the step (`amid`). */
  readonly when: 'before' | 'amid'
}

/** Each step, with the server that it contacts. */
const steps: ReadonlyArray<readonly [step: string, machine: string]> = [
  ['Check all servers', 'node3'],
  ['Create the swarm', 'node1'],
  ['Join node2', 'node2'],
  ['Join node4', 'node4'],
  ['Test the network', 'node3'],
]
const allScenarios = steps.flatMap(([step, machine]) =>
  (['before', 'amid'] as const).flatMap((when) =>
    (['kill', 'cut'] as const).map((how): Scenario => ({ step, machine, how, when })),
  ),
)
/** Scenarios that `failures.lab.ts` does not cover. Each takes about 30 s, mostly waiting for timeouts. */
const defaultScenarios: readonly Scenario[] = [
  { step: 'Create the swarm', machine: 'node1', how: 'cut', when: 'amid' },
  // The setup must fall back to another manager.
  { step: 'Test the network', machine: 'node1', how: 'cut', when: 'before' },
  { step: 'Test the network', machine: 'node3', how: 'kill', when: 'amid' },
]
const scenarios = thorough ? allScenarios : defaultScenarios

if (canStartLab && !thorough) {
  // oxlint-disable-next-line no-console -- explains why some cases are skipped
  console.warn(
    `serverLoss.lab: running ${defaultScenarios.length} of ${allScenarios.length} scenarios to save time. Set SWARMDECK_LAB_THOROUGH=1 to run all.`,
  )
}

describe.skipIf(!canStartLab)('a server that is lost during setup, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: SetupInstance
  let id = ''
  /** The next failure to inject. It is triggered when the setup reaches the scenario's step. */
  let pendingScenario: Scenario | null = null
  let faultInjected: Promise<unknown> = Promise.resolve()

  const injectFault = ({ how, machine, when }: Scenario): void => {
    const env = { ...process.env, LAB: lab.folder }
    // The synchronous call blocks the event loop, so the step cannot send a request until the server is down.
    if (when === 'before') execFileSync(script, [how, machine], { env })
    else
      faultInjected = new Promise((resolve, reject) => {
        execFile(script, [how, machine], { env }, (error) => (error === null ? resolve(null) : reject(error)))
      })
  }
  const injectFaultAtStep = (operation: Operation): void => {
    const scenario = pendingScenario
    if (scenario === null) return
    if (!operation.steps.some(({ title, state }) => title.startsWith(scenario.step) && state === 'running'))
      return
    pendingScenario = null
    injectFault(scenario)
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: nodes.length })
    swarmdeck = await startSetupInstance(folder, injectFaultAtStep)
    id = await labDraft(swarmdeck, lab, nodes, managers, { name: 'every step' })
  })
  afterAll(async () => {
    await swarmdeck.end()
    await lab.down()
    removeFolder(folder)
  })
  afterEach(async (test) => {
    pendingScenario = null
    if (test.task.result?.state !== 'fail') return
    await powerOn(lab, nodes)
    if (swarmdeck.setups.get(id).state !== 'undone') await undoSetup(swarmdeck, id)
    await lab.lab('reset')
  })

  const docker = async (node: string, ...args: string[]): Promise<string[]> => {
    const output = await lab.exec(node, 'docker', ...args)
    return output
      .trim()
      .split('\n')
      .map((line) => line.trim())
      .sort()
  }
  const describeRun = ({ state, detail, steps: all }: Operation): string =>
    [`${state}: ${detail}`, ...all.map((step) => `${step.title} ${step.state}: ${step.detail}`)].join('\n')

  it.each(scenarios)(
    '$machine, $how $when “$step”: the setup stops, reports why, and resumes once the server is back',
    async (scenario) => {
      const { machine, how } = scenario
      pendingScenario = scenario
      const { operation: first, setup } = await runSetup(swarmdeck, id)
      await faultInjected
      const output = describeRun(first)
      expect(pendingScenario, `The step never started.\n${output}`).toBeNull()
      await lab.lab(how === 'kill' ? 'start' : 'heal', machine)
      // The first run can still succeed if it no longer needed the lost server. If it failed, check its error
      // and run the setup again.
      if (first.state !== 'converged') {
        expect([first.state, setup.state], output).toEqual(['failed', 'stopped'])
        expect(first.error?.message, output).toContain(machine)
        expect(first.error?.hint, output).not.toBe('')
        const { operation: next } = await runSetup(swarmdeck, id)
        expect([next.state, failedSteps(next)], `${output}\n\nthen\n${describeRun(next)}`).toEqual([
          'converged',
          [],
        ])
      }

      const format = '{{.Hostname}} {{.Status}} {{if .ManagerStatus}}manager{{end}}'
      await eventually(async () => {
        expect(await docker('node1', 'node', 'ls', '--format', format)).toEqual([
          'node1 Ready manager',
          'node2 Ready manager',
          'node3 Ready manager',
          'node4 Ready',
        ])
      })
      // Docker removes the test network only after its last container is gone, so poll for the result.
      await eventually(async () => {
        const overlays = ['network', 'ls', '-f', 'driver=overlay', '--format', '{{.Name}}']
        expect(await docker('node1', ...overlays)).toEqual(['ingress'])
      })
      expect(swarmdeck.clusters.all().map(({ name }) => name)).toEqual(['every step'])

      const { operation: last } = await undoSetup(swarmdeck, id)
      expect(last.state, describeRun(last)).toBe('converged')
      for (const node of nodes)
        expect(await docker(node, 'info', '--format', '{{.Swarm.LocalNodeState}}')).toEqual(['inactive'])
      await eventually(() => expect(swarmdeck.clusters.all()).toEqual([]))
    },
    600_000,
  )
})
