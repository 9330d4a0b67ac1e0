// Lets two installations and a pipeline change one stack in random order, and compares the swarm with the model.
import { assert, expect } from 'vitest'
import { seededRandom } from '../../../demo/random.ts'
import type { Engine } from '#core/docker/engine.ts'
import { engineAt } from '../../engine/fakeEngine.ts'
import { startSharedSwarm } from '../sharedSwarm.ts'
import { createInstallationActor, createPipelineActor, type Installation } from './actors.ts'
import { isBroken, TeamModel } from './model.ts'
import { createRelease, STEPS, type Step } from './steps.ts'
import { observeSwarm } from './swarmObserver.ts'
import { listWorkerFolders } from './releaseFiles.ts'

interface Swarm {
  readonly engine: Engine
  /** The pipeline's `DOCKER_HOST`. */
  readonly address: string
  /** Adds SSH files to the empty home folder of a pipeline run. */
  readonly prepareHome?: (home: string) => void
  readonly connect: (user: string) => Promise<Installation>
}

const MAX_REFUSALS = 10

export async function runDemoSequence(seed: number, timesEach: number): Promise<void> {
  const { socketPath, connect } = await startSharedSwarm()
  await runSequence(
    { engine: engineAt(socketPath), address: `unix://${socketPath}`, connect },
    seed,
    timesEach,
  )
}

/** Continues until each kind of step has run `timesEach` times. A refused step does not count. */
export async function runSequence(swarm: Swarm, seed: number, timesEach: number): Promise<void> {
  const random = seededRandom(seed)
  const pipeline = createPipelineActor(swarm.address, swarm.prepareHome)
  const ada = createInstallationActor(await swarm.connect('ada'), false)
  const bob = createInstallationActor(await swarm.connect('bob'), true)
  const first = createRelease(0)
  const repository = { release: first }
  const model = new TeamModel(first)
  const secrets = new Set([first.secret])
  const observer = observeSwarm(swarm.engine, secrets)
  const log: string[] = []
  let lastOutput = ''

  /** Returns false if the step was refused. */
  async function checkStep(step: Step): Promise<boolean> {
    log.push(`${log.length}. ${step.title}`)
    const before = await observer.readSpecs()
    const { outcome, output } = await step.run()
    lastOutput = output
    if (step.isDetached || outcome === 'failed') await observer.waitForRollout()
    const actual = await observer.readRelease()
    const newest = (await pipeline.run('history shop')).revisions?.[0]
    assert(newest, 'The history is empty.')
    log.push(`${log.pop()} => ${outcome}, revision ${newest.number}, ${actual['secret']}`)
    if (outcome === 'refused' || step.mustRefuse) {
      assert(step.mayRefuse && outcome === 'refused', `The model does not allow the outcome “${outcome}”.`)
      expect(await observer.readSpecs()).toEqual(before)
      expect(newest.id).toBe(model.revisions[0]?.id)
      return false
    }
    const release = step.releases.find(({ secret }) => secret === actual['secret']) ?? step.releases[0]
    expect(outcome).toBe(isBroken(release) ? 'failed' : 'succeeded')
    expect(actual).toEqual(isBroken(release) ? model.running : release)
    // Only a change to one service sets `saved`, and it does not reach the worker.
    if (step.saved === undefined && !isBroken(release))
      expect(await observer.readWorkerFolders()).toEqual(listWorkerFolders(release))
    const { saved = release, isRotation = false, restores, isDetached } = step
    model.record(release, { ...newest, release: saved, isRotation, restores, isDetached })
    if (!(step.mayBeUnsaved && /was not updated|did not finish deploying/.test(output)))
      expect(model.saved, 'Every change adds a revision').toEqual(saved)
    return true
  }

  try {
    await checkStep({ title: 'swarmdeck deploy', releases: [first], run: () => pipeline.deploy(first, '') })
    const remaining = Array.from({ length: timesEach }, () => Object.values(STEPS)).flat()
    for (let refusals = 0; remaining.length > 0;) {
      const number = log.length
      secrets.add(createRelease(number).secret)
      const index = random.between(0, remaining.length - 1)
      const step = remaining[index]?.({
        number,
        random,
        model,
        pipeline,
        repository,
        person: random.next() < 0.5 ? ada : bob,
        existingSecrets: await observer.readSecrets(),
        readSecretName: observer.readSecretName,
      })
      if (step && (await checkStep(step))) remaining.splice(index, 1)
      else {
        assert(++refusals <= MAX_REFUSALS, 'Too many steps were refused.')
        // Without another change, the same step would be refused again.
        remaining.push(STEPS.folderDeploy)
      }
    }
  } catch (error) {
    throw new Error(`Seed ${seed} failed after these steps:\n${log.join('\n')}\n\n${lastOutput}`, {
      cause: error,
    })
  }
}
