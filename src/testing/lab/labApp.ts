// Runs the complete app against the shared test swarm, with helpers that wait for operations.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { endpoint as endpointSchema, type EndpointInput } from '#shared/model/connection.ts'
import type { HandlerContext } from '#shared/contract/index.ts'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import { type ActionPreview, type Operation } from '#shared/state/operation.ts'
import { testApp, type TestApp } from '../appFixture.ts'
import type { AppDeps } from '#core/deps.ts'
import { addressOfNode, hostKeyOfNode, labScript, sshTo } from './labMachines.ts'

export interface LabApp {
  readonly app: TestApp
  readonly context: HandlerContext
  readonly connectionId: string
  preview(input: ActionInput): Promise<ActionPreview>
  run(input: ActionInput): Promise<Operation>
  /** Returns the operation's current state. */
  get(operation: Operation): Promise<Operation>
  until(operation: Operation, done: (now: Operation) => boolean, timeoutMs?: number): Promise<Operation>
  /** Resolves when the operation finishes, even if it fails. */
  runToEnd(input: ActionInput, timeoutMs?: number): Promise<Operation>
  /** Resolves once the operation has stopped. */
  stop(operation: Operation): Promise<Operation>
  /** Whether the text appears in the log, the audit log or any other file in the data folder. */
  hasRecorded(text: string): boolean
  close(): Promise<unknown>
}

/**
 * @param trusted the nodes whose host keys are trusted. The cluster connection goes to node1.
 * @param worksInBackground whether background jobs, such as alerts and rules, run
 */
export const labApp = (
  trusted: readonly number[] = [1, 2, 3],
  worksInBackground = false,
  deps: Partial<AppDeps> = {},
): Promise<LabApp> =>
  connectTestApp(
    () => sshTo(1),
    () => trusted.map((node) => ({ host: addressOfNode(node), port: 22, key: hostKeyOfNode(node) })),
    worksInBackground,
    deps,
  )

/**
 * Like `labApp`, but connects to the given endpoint.
 * @param keys the host keys to trust
 */
export async function connectTestApp(
  endpointOf: () => EndpointInput,
  keys: () => ReadonlyArray<{ readonly host: string; readonly port: number; readonly key: string }>,
  worksInBackground = false,
  deps: Partial<AppDeps> = {},
): Promise<LabApp> {
  const app = await testApp({ worksInBackground, ...deps })
  const { context, home, logged } = app
  for (const key of keys()) {
    await app.handlers.connections.trustHostKey({ ...key, remember: 'app' }, context)
  }
  const endpoint = endpointSchema.parse(endpointOf())
  // If the test reuses a home folder, the connection has already been saved there.
  const saved = (await app.handlers.connections.list(undefined, context)).find(({ name }) => name === 'lab')
  const { id: connectionId } =
    saved ?? (await app.handlers.connections.add({ name: 'lab', readOnly: false, endpoint }, context))
  const run = (input: ActionInput): Promise<Operation> =>
    app.handlers.actions.run({ connectionId, action: actionSchema.parse(input) }, context)
  const get = (operation: Operation): Promise<Operation> =>
    app.handlers.actions.get({ operationId: operation.id }, context)
  const until: LabApp['until'] = async (operation, done, timeoutMs = 150_000) => {
    const deadline = Date.now() + timeoutMs
    for (;;) {
      const now = await get(operation)
      if (done(now)) return now
      if (Date.now() > deadline) throw new Error(`still ${now.state}: ${now.detail}\n${formatOperation(now)}`)
      await new Promise((resolve) => {
        setTimeout(resolve, 100)
      })
    }
  }
  const hasEnded = ({ state }: Operation): boolean => state !== 'running'
  return {
    app,
    context,
    connectionId,
    preview: (input) =>
      app.handlers.actions.preview({ connectionId, action: actionSchema.parse(input) }, context),
    run,
    get,
    until,
    runToEnd: async (input, timeoutMs = 150_000) => until(await run(input), hasEnded, timeoutMs),
    stop: async (operation) => {
      await app.handlers.actions.detach({ operationId: operation.id }, context)
      return until(operation, hasEnded)
    },
    hasRecorded: (text) =>
      logged.some((line) => line.includes(text)) ||
      readdirSync(home, { recursive: true, withFileTypes: true }).some(
        (entry) => entry.isFile() && readFileSync(join(entry.parentPath, entry.name)).includes(text),
      ),
    close: () => app.close(),
  }
}

/** Formats an operation's steps and log, so that a failed assertion can show what happened. */
export const formatOperation = ({ steps, log }: Operation): string =>
  [
    ...steps.map((each) => `${each.state} ${each.title}: ${each.detail}`),
    ...log.map(({ text }) => `  ${text}`),
  ].join('\n')

/** Runs the Docker CLI on a lab node. Throws if the command fails. */
export const dockerOn = (node: number, ...args: string[]): string =>
  labScript('exec', `node${node}`, 'docker', ...args).trim()
