// Generates the random steps of a sequence, each with the result that the model expects.
import { isDeepStrictEqual } from 'node:util'
import type { Random } from '../../../demo/random.ts'
import type { createInstallationActor, createPipelineActor, Result } from './actors.ts'
import { isBroken, type Expectation, type Release, type Revision, type TeamModel } from './model.ts'

export const IMAGE = 'registry.lab:5000/shop'
export const TAGS = ['1.0', '2.0', '3.0', '4.0']

export interface StepContext {
  readonly number: number
  readonly random: Random
  readonly model: TeamModel
  readonly pipeline: ReturnType<typeof createPipelineActor>
  readonly person: ReturnType<typeof createInstallationActor>
  /** The pipeline's files, which never get the changes that people make. */
  readonly repository: { release: Release }
  readonly existingSecrets: ReadonlySet<string>
  readonly readSecretName: () => Promise<string>
}

export interface Step extends Expectation {
  readonly title: string
  readonly run: () => Promise<Result>
  readonly isDetached?: boolean
  readonly mustRefuse?: boolean
  /** The saved files afterward. Default: the deployed release. */
  readonly saved?: Release
  /** Whether the step may report that it did not update the files. */
  readonly mayBeUnsaved?: boolean
  readonly isRotation?: boolean
}

export const createRelease = (number: number): Release => ({
  image: `${IMAGE}:${TAGS[number % TAGS.length]}`,
  host: `host-${number}`,
  password: `password-${number}`,
  mode: `mode-${number}`,
  feature: `feature-${number}`,
  extra: number % 2 === 0 ? `extra-${number}` : undefined,
  config: `config-${number}`,
  secret: `secret-${number}`,
})

const BROKEN = { image: `${IMAGE}:broken` }
const format = (changes: Partial<Release>): string =>
  Object.entries(changes)
    .map(([field, value]) => value ?? `no ${field}`)
    .join(' ')

const pickChanges = ({ number, random }: StepContext): Partial<Release> =>
  Object.fromEntries(Object.entries(createRelease(number)).filter(() => random.next() < 0.35))

function deployInPipeline(context: StepContext, isDetached: boolean, fault = {}): Step {
  const { model, pipeline, repository, existingSecrets } = context
  repository.release = { ...repository.release, ...pickChanges(context) }
  const files = { ...repository.release, ...fault }
  const flags = isDetached ? ' --detach' : ''
  return {
    ...model.expectPipelineDeploy(files, existingSecrets),
    title: `swarmdeck deploy${flags}: ${format(files)}`,
    run: () => pipeline.deploy(files, flags),
    isDetached,
  }
}

function editFiles(context: StepContext, fault = {}): Step {
  const { model, person } = context
  const { secret: _secret, extra: _extra, ...picked } = pickChanges(context)
  const changes = { ...(isBroken(model.saved) && { image: model.running.image }), ...picked, ...fault }
  return {
    title: `${person.name} edits the files: ${format(changes)}`,
    releases: [{ ...model.saved, ...changes }],
    run: () => person.editFiles(changes),
  }
}

const changeService = (
  { model, person }: StepContext,
  verb: string,
  change: Partial<Release>,
  run: Step['run'],
): Step => ({
  title: `${person.name} ${verb}: ${format(change)}`,
  releases: [{ ...model.running, ...change }],
  saved: { ...model.saved, ...change },
  // The image can come from a variable, and the files can differ from the running stack.
  mayBeUnsaved: 'image' in change || !isDeepStrictEqual(model.saved, model.running),
  isRotation: 'secret' in change,
  run,
})

function rollBackInPipeline(context: StepContext, target: Revision | undefined, argument = ''): Step {
  const { model, pipeline, random, existingSecrets } = context
  const isDetached = random.next() < 0.3
  const line = `rollback shop${argument}${isDetached ? ' --detach' : ''}`
  return {
    ...(target
      ? model.expectRollback(target, true, existingSecrets)
      : { releases: [model.running], mayRefuse: true, mustRefuse: true }),
    title: `swarmdeck ${line}: to revision ${target?.number}`,
    run: () => pipeline.run(line),
    isDetached,
  }
}

const pickRevision = ({ model, random }: StepContext) =>
  random.pick(model.revisions.filter(({ release }) => !isBroken(release)))

/** A generator returns undefined if its step is not possible now. */
export const STEPS = {
  pipelineDeploy: (context) => deployInPipeline(context, false),
  detachedDeploy: (context) => deployInPipeline(context, true),
  failedPipelineDeploy: (context) => deployInPipeline(context, false, BROKEN),
  folderDeploy: ({ number, person }) => {
    const release = createRelease(number)
    return {
      title: `${person.name} deploys: ${format(release)}`,
      releases: [release],
      run: () => person.deploy(release),
    }
  },
  fileEdit: (context) => editFiles(context),
  failedFileEdit: (context) => editFiles(context, BROKEN),
  serviceEdit: (context) => {
    const { mode } = createRelease(context.number)
    const changes = [{ field: 'env', name: 'MODE', to: mode } as const]
    return changeService(context, 'edits the service', { mode }, () =>
      context.person.run({ kind: 'service.edit', service: 'shop_web', changes, stackFile: true }),
    )
  },
  imageChange: (context) => {
    const image = `${IMAGE}:${context.random.pick(TAGS.filter((tag) => !context.model.running.image.endsWith(tag)))}`
    return changeService(context, 'changes the image', { image }, () =>
      context.person.run({ kind: 'service.image', service: 'shop_web', image, stackFile: true }),
    )
  },
  rotation: (context) => {
    const { secret } = createRelease(context.number)
    context.model.addRotation(secret)
    return changeService(context, 'rotates', { secret }, async () =>
      context.person.run({
        kind: 'secret.rotate',
        secret: await context.readSecretName(),
        data: { from: 'text', text: secret },
      }),
    )
  },
  defaultRollback: (context) => rollBackInPipeline(context, context.model.defaultRollbackTarget),
  numberedRollback: (context) => {
    const target = pickRevision(context)
    return target && rollBackInPipeline(context, target, ` ${target.number}`)
  },
  confirmedRollback: (context) => {
    const { model, person, existingSecrets } = context
    const target = pickRevision(context)
    return (
      target && {
        ...model.expectRollback(target, false, existingSecrets),
        title: `${person.name} rolls back to revision ${target.number}`,
        run: () => person.run({ kind: 'stack.restore', stack: 'shop', revision: target.id }),
      }
    )
  },
} satisfies Record<string, (context: StepContext) => Step | undefined>
