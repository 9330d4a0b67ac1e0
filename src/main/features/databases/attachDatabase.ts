// Attaches an existing database to an app, or detaches it.
import type { ActionOf } from '#shared/actions/index.ts'
import { databaseUser } from '#shared/databases/databaseEngines.ts'
import { passwordFile, type DatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import { findRejectedUsers } from '#core/containers/databasePasswords.ts'
import type { Engine } from '#core/docker/engine.ts'
import { updateServiceSpec } from '../services/index.ts'
import {
  attachStep,
  planAppDetach,
  findApp,
  describeAccess,
  assertVariablesUnused,
  withoutAccess,
} from './connectAppToDatabase.ts'
import { withDatabase } from './databaseSpec.ts'
import { acceptWithSteps } from './databaseSteps.ts'
import { findDatabase, runInContainer, findRunningContainer } from './findDatabase.ts'
import { proposeAppRestart, proposeDetach } from './proposals.ts'
import { serverConfigs } from './serverConfigs.ts'

/** Swarm exposes secrets only to containers, so the password is read from the database's container. */
export const readPassword =
  (database: { readonly id: string; readonly name: string }, tools: ActionTools) =>
  async (manager: Engine, signal: AbortSignal): Promise<string> => {
    const running = await findRunningContainer(manager, database, tools, signal)
    const failure = `The password for ${database.name} could not be read`
    return (await runInContainer(running, `cat ${passwordFile(database.name)}`, failure, signal)).trimEnd()
  }

/** A rotation can change the secret without changing the password in the data. */
export const loginStep = (
  database: { readonly id: string; readonly name: string },
  record: DatabaseRecord,
  tools: ActionTools,
): Step => ({
  title: `Log in to ${database.name}`,
  async *run(stepTools, signal) {
    yield { detail: '' }
    const { kind } = serverConfigs[record.engine]
    const rejected = await findRunningContainer(await stepTools.engine(signal), database, tools, signal)
      .then(({ engine, container }) => findRejectedUsers(engine, { container, kind }, signal))
      .catch(() => null)
    if (signal.aborted) return { state: 'stopped' }
    if (rejected === null || kind === 'redis')
      return { state: 'skipped', detail: 'The password was not tested' }
    if (!rejected.includes(databaseUser)) return { state: 'done', detail: '' }
    throw new AppError('operation.failed', `${database.name} rejects the password in its secret.`, {
      hint: 'Rotate the secret to the password that the database has, then attach the database.',
    })
  },
})

/**
 * Throws AppError `engine.notFound` if the database or app does not exist, `engine.conflict` if
 * another app uses the database, and `input.invalid` if the app already has variables with the same names.
 */
async function planAttach(action: ActionOf<'database.attach'>, context: ActionContext) {
  const found = await findDatabase(action.service, context)
  const { name, service, record: currentRecord } = found
  const app = await findApp(action.app, context)
  const former = currentRecord.app === action.app ? currentRecord : undefined
  if (former === undefined && (await planAppDetach(found, context)) !== null)
    throw new AppError('engine.conflict', `${name} is attached to ${currentRecord.app}.`, {
      hint: 'Detach the database from that app first.',
    })
  const { prefix = currentRecord.prefix, passwordAs = currentRecord.passwordAs } = action
  const record: DatabaseRecord = { ...currentRecord, app: action.app, prefix, passwordAs }
  assertVariablesUnused(withoutAccess(app.Spec, name, former ?? record, null), record)
  const database = { id: service.id, name }
  if (passwordAs === 'variable')
    await findRunningContainer(context.engine, database, context.tools, context.signal)
  const wasAttached = former !== undefined && (await planAppDetach(found, context)) !== null
  return { database, app, record, former, wasAttached }
}

export const attach = defineAction<'database.attach'>({
  propose: (action, context) => proposeAppRestart(action.app, context),
  preview: async (action, context) => {
    const { database, app, record } = await planAttach(action, context)
    return {
      title: `Attach ${database.name} to ${action.app}?`,
      intro: `${action.app} will restart with access to ${database.name}.`,
      consequences: [
        ...describeAccess(app.Spec, database.name, record),
        consequence('ok', `${database.name} will keep running.`),
      ],
      confirm: `Attach ${database.name}`,
      note: 'To undo, detach the database.',
    }
  },
  run: async (request, context) => {
    const { database, app, record, former, wasAttached } = await planAttach(request, context)
    const { name } = database
    const labelStep: Step = {
      title: `Label ${name}`,
      async *run(tools, signal) {
        yield { detail: '' }
        const engine = await tools.engine(signal)
        await updateServiceSpec(
          engine,
          database.id,
          { apply: ({ Spec }) => withDatabase(Spec, record) },
          signal,
        )
        return { state: 'done', detail: `Assigned to ${request.app}` }
      },
    }
    const action = { ...request, service: name }
    return acceptWithSteps(database, {
      action,
      undo:
        wasAttached && former !== undefined
          ? {
              kind: 'database.attach',
              service: name,
              app: request.app,
              prefix: former.prefix,
              passwordAs: former.passwordAs,
            }
          : { kind: 'database.detach', service: name },
      steps: [
        loginStep(database, record, context.tools),
        attachStep({ app, name, record, former, password: readPassword(database, context.tools) }),
        labelStep,
      ],
      closing: {
        done: () => `${name} is attached to ${request.app}`,
        describeState: () => `${name} keeps running`,
      },
    })
  },
})

/** Throws AppError `engine.notFound` if the database does not exist, and `engine.conflict` if it is not attached. */
async function planDetach(service: string, context: ActionContext) {
  const found = await findDatabase(service, context)
  const change = await planAppDetach(found, context)
  if (change === null) throw new AppError('engine.conflict', `${found.name} is not attached to an app.`)
  return { ...found, ...change }
}

export const detach = defineAction<'database.detach'>({
  propose: proposeDetach,
  preview: async ({ service }, context) => {
    const { name, record, consequence: restart } = await planDetach(service, context)
    return {
      title: `Detach ${name} from ${record.app}?`,
      intro: `${name} will keep running with all its data.`,
      consequences: [restart],
      confirm: `Detach ${name}`,
      note: 'To undo, attach the database again.',
    }
  },
  run: async (action, context) => {
    const { name, service, record, step } = await planDetach(action.service, context)
    return acceptWithSteps(
      { id: service.id, name },
      {
        action: { ...action, service: name },
        undo: { kind: 'database.attach', service: name, app: record.app },
        steps: [step],
        closing: {
          done: () => `${name} is detached from ${record.app}`,
          describeState: () => `${name} keeps running`,
        },
      },
    )
  },
})
