// Gives the commands of a pipeline and the actions of an installation the same result type.
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { createPrinter } from '../../../cli/stack/terminal.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { stackSource, type StackSourceInput } from '#shared/model/swarm/stack.ts'
import type { TestApp } from '../../appFixture.ts'
import { testPipeline } from '../testPipeline.ts'
import { testStack } from '../testStack.ts'
import type { Release } from './model.ts'
import { editSource, toSource } from './releaseFiles.ts'

export interface Result {
  readonly outcome: 'succeeded' | 'failed' | 'refused'
  readonly output: string
}

export interface Installation {
  readonly app: TestApp
  readonly connectionId: string
}

const reportSchema = z.object({
  ok: z.boolean(),
  deploy: z.object({}).optional(),
  revisions: z.array(z.object({ id: z.string(), number: z.number() })).optional(),
})

export function createPipelineActor(address: string, prepareHome?: (home: string) => void) {
  const pipeline = testPipeline(address)
  async function run(line: string, env = {}): Promise<Result & z.infer<typeof reportSchema>> {
    const homeDir = mkdtempSync(join(pipeline.folder, 'home-'))
    prepareHome?.(homeDir)
    let json = ''
    const out = createPrinter({ write: (text: string) => void (json += text) }, {})
    const output = await pipeline
      .run(0, `${line} --json`, { homeDir, env: { HOME: homeDir, ...env }, out })
      .catch(String)
    const report = reportSchema.parse(JSON.parse(json))
    return { ...report, output, outcome: report.ok ? 'succeeded' : report.deploy ? 'failed' : 'refused' }
  }
  return {
    run,
    deploy: (release: Release, flags: string) => {
      const { files, env } = toSource(release)
      for (const { path, text } of files) pipeline.write(path, text)
      return run(`deploy -c compose.yml --env-file .env shop${flags}`, env)
    },
  }
}

/** A laptop is connected only during its own steps, so it misses the deploys of others. */
export function createInstallationActor({ app, connectionId }: Installation, isLaptop: boolean) {
  const { handlers, context } = app
  const stack = testStack(app, connectionId, 'shop')
  async function attempt(prepare: () => Promise<ActionInput>): Promise<Result> {
    await handlers.connections.connect({ id: connectionId }, context)
    try {
      const { state, error, log } = await stack.run(await prepare())
      return {
        outcome: state === 'converged' ? 'succeeded' : error?.details?.['notStarted'] ? 'refused' : 'failed',
        output: log.map(({ text }) => text).join('\n'),
      }
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      return { outcome: 'refused', output: `${error.message} ${error.hint}` }
    } finally {
      // The outcome is shared after the operation ends.
      await stack.revisions()
      if (isLaptop) await handlers.connections.disconnect({ id: connectionId }, context)
    }
  }
  async function plan(source: StackSourceInput): Promise<ActionInput> {
    const options = {
      connectionId,
      stack: 'shop',
      prune: false,
      resolveImage: 'always',
      versionObjects: true,
    } as const
    const { id } = await handlers.stacks.plan({ ...options, source: stackSource.parse(source) }, context)
    return { kind: 'stack.deploy', stack: 'shop', plan: id }
  }
  return {
    name: context.caller.user,
    run: (action: ActionInput) => attempt(async () => action),
    deploy: (release: Release) => attempt(() => plan(toSource(release))),
    editFiles: (changes: Partial<Release>) =>
      attempt(async () => plan(editSource((await stack.saved()).source, changes))),
  }
}
