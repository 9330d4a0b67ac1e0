// Changes the registry or a service, and then runs an automation rule that updates images. The rule applies to:
// - a web service
// - a finished job whose image never changes
// - a running job for which a newer image exists
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { type Lab, MANAGER, retry } from '../lab.ts'
import type { Random } from '../random.ts'
import type { Action, ActionResult, Context } from '../step.ts'
import type { Outcome } from '../swarmdeck.ts'
import { SHELL_IMAGE } from '../workloads.ts'
import { findRule, MANUAL_SCHEDULE, runRuleNow } from './rule.ts'

const REGISTRY = 'registry.lab:5000'
const CRASHING_IMAGE = `${REGISTRY}/crash:1.0`
const RULE = 'images'
const SITE = 'site'
const JOBS = ['finished', 'running'] as const

const events = {
  good: 'a good image was pushed',
  crash: 'a crashing image was pushed',
  registryDown: 'the registry stopped',
  tagDeleted: 'the tag was deleted',
  nothing: 'nothing was pushed',
  release: 'another tag was released',
} as const
const eventNames = ['good', 'crash', 'registryDown', 'tagDeleted', 'nothing', 'release'] as const
type RegistryEvent = (typeof eventNames)[number]

interface Setup {
  readonly ruleId: string
  readonly before: ServiceState
  readonly jobsBefore: readonly ServiceState[]
  /** The image that the rule should roll out, if any. */
  readonly pushed: string | null
}

export function image(random: Random): Action {
  const event = random.pick(eventNames)
  const hasFixedTag = random.chance(50)
  let setup: Setup | undefined
  return {
    description: `run an image rule that ${hasFixedTag ? 'names' : 'follows'} the tag, after ${events[event]}`,
    withoutFailure: event === 'registryDown',
    prerequisites: () => [
      {
        description: 'create the services and the image rule',
        async run(context) {
          setup = await setUp(context, event, hasFixedTag)
          return { outcome: { status: 'succeeded', detail: '' } }
        },
      },
    ],
    async run(context) {
      if (setup === undefined) throw new Error('The image rule was not set up.')
      return run(context, event, hasFixedTag, setup)
    },
  }
}

async function setUp(
  { lab, swarmdeck, stepId }: Context,
  event: RegistryEvent,
  hasFixedTag: boolean,
): Promise<Setup> {
  const tagOf = (service: string): string => `${REGISTRY}/${service}:1.0`
  const create = async (service: string, options: string[], ...command: string[]): Promise<void> => {
    const pushedImage = await push(lab, SHELL_IMAGE, tagOf(service), stepId)
    await lab.docker(
      MANAGER,
      'service',
      'create',
      `--name=${service}`,
      '--stop-signal=KILL',
      ...options,
      pushedImage,
      ...command,
    )
  }
  await Promise.all([
    create(SITE, ['--quiet', '--update-failure-action=rollback', '--update-monitor=10s']),
    create('finished', ['--quiet', '--mode=replicated-job'], 'echo', 'done'),
    create('running', ['--detach', '--mode=replicated-job'], 'sleep', '100000'),
  ])
  const actions = [SITE, ...JOBS].map((service) => ({
    kind: 'service.image',
    service,
    image: tagOf(service),
    ...(!hasFixedTag && { newest: 'build' }),
  }))
  const rule = await swarmdeck.data('POST', '/api/automation', {
    name: RULE,
    schedule: MANUAL_SCHEDULE,
    actions,
  })

  await push(lab, SHELL_IMAGE, tagOf('running'), `${stepId}-next`)
  const source = event === 'good' ? SHELL_IMAGE : event === 'crash' ? CRASHING_IMAGE : null
  const pushedImage = source === null ? null : await push(lab, source, tagOf(SITE), `${stepId}-next`)
  if (event === 'tagDeleted')
    rmSync(join(lab.folder, 'registry/docker/registry/v2/repositories', SITE, '_manifests/tags/1.0'), {
      recursive: true,
    })
  if (event === 'release') {
    const release = await push(lab, SHELL_IMAGE, `${REGISTRY}/${SITE}:2.0`, `${stepId}-release`)
    await lab.docker(MANAGER, 'service', 'update', '--quiet', `--image=${release}`, SITE)
  }
  return {
    ruleId: z.object({ id: z.string() }).parse(rule).id,
    before: await readStateAfterRollout(lab, SITE),
    jobsBefore: await Promise.all(JOBS.map((job) => readStateAfterRollout(lab, job))),
    pushed: pushedImage,
  }
}

async function run(
  { lab, swarmdeck }: Context,
  event: RegistryEvent,
  hasFixedTag: boolean,
  { ruleId, before, jobsBefore, pushed: pushedImage }: Setup,
): Promise<ActionResult> {
  if (event === 'registryDown') await lab.control('registry', 'stop')
  const result = await runRuleNow(swarmdeck, ruleId)
  if (event === 'registryDown') await lab.control('registry', 'start')
  const mustFail = event === 'registryDown' || event === 'tagDeleted' || (event === 'release' && hasFixedTag)
  const isExpectedFailure = result.status === 'failed' && (mustFail || event === 'crash')
  const outcome: Outcome = isExpectedFailure ? { ...result, status: 'refused' } : result
  let after = before
  return {
    outcome,
    async findHarm() {
      const harm: string[] = []
      // The rule may still be running even though the test's request was interrupted, so wait for it to finish.
      await retry(async () => {
        if ((await findRule(swarmdeck, ruleId))?.last?.outcome === 'running')
          throw new Error('The image rule is still running.')
      }).catch(() => harm.push('the run did not finish'))
      after = await readStateAfterRollout(lab, SITE)
      const wasUpdated = after.lastUpdate !== before.lastUpdate
      if (pushedImage === null ? wasUpdated : ![before.image, pushedImage].includes(after.image))
        harm.push(`${SITE} was updated from ${before.image} to ${after.image}, although ${events[event]}`)
      if (pushedImage !== null && wasUpdated) {
        await runRuleNow(swarmdeck, ruleId)
        if ((await readStateAfterRollout(lab, SITE)).lastUpdate !== after.lastUpdate)
          harm.push(`a second run rolled out ${pushedImage} again`)
      }
      for (const [index, job] of JOBS.entries())
        if ((await readStateAfterRollout(lab, job)).lastUpdate !== jobsBefore[index]?.lastUpdate)
          harm.push(`the ${job} job was started again`)
      await swarmdeck.data('DELETE', `/api/automation/${ruleId}`)
      // Remove these services, because they would affect where Swarm schedules the workloads.
      await lab.docker(MANAGER, 'service', 'rm', SITE, ...JOBS)
      return harm
    },
    verify: () => [
      ...(mustFail ? [`the run succeeded, although ${events[event]}`] : []),
      ...(event === 'good' && after.image !== pushedImage
        ? [`${SITE} runs ${after.image}, not ${pushedImage}`]
        : []),
    ],
  }
}

/** Pushes a copy of `source` with a unique digest. Returns its reference with that digest. */
async function push(lab: Lab, source: string, target: string, build: string): Promise<string> {
  const output = await lab.shell(
    MANAGER,
    `set -e; container=$(docker create ${source}); docker commit --change 'LABEL build=${build}' $container ${target}; docker rm $container; docker push ${target}`,
  )
  const digest = /digest: (sha256:\w+)/.exec(output)?.[1]
  if (digest === undefined) throw new Error(`The push of ${target} printed no digest: ${output}`)
  return `${target}@${digest}`
}

interface ServiceState {
  readonly image: string
  /** This value changes with every service update, even if the update changes nothing or is rolled back. */
  readonly lastUpdate: string
}

const spec = z.object({ TaskTemplate: z.object({ ContainerSpec: z.object({ Image: z.string() }) }) })
const serviceInspectSchema = z.object({
  Spec: spec,
  PreviousSpec: spec.optional(),
  UpdateStatus: z.object({ State: z.string(), StartedAt: z.string() }).optional(),
  JobStatus: z.object({ JobIteration: z.unknown() }).optional(),
})

function readStateAfterRollout(lab: Lab, service: string): Promise<ServiceState> {
  return retry(async () => {
    const json = await lab.docker(MANAGER, 'service', 'inspect', '--format={{json .}}', service)
    const { Spec, PreviousSpec, UpdateStatus, JobStatus } = serviceInspectSchema.parse(JSON.parse(json))
    if (UpdateStatus?.State === 'updating' || UpdateStatus?.State === 'rollback_started')
      throw new Error(`${service} is still being updated.`)
    return {
      image: Spec.TaskTemplate.ContainerSpec.Image,
      lastUpdate: JSON.stringify([Spec, PreviousSpec, UpdateStatus?.StartedAt, JobStatus]),
    }
  })
}
