// Attaches an existing database to an app, or detaches it.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { passwordFile, type DatabaseRecord } from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence } from '../../core/actions/consequence.ts'
import { defineAction, type Asked } from '../../core/actions/define.ts'
import type { Step } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { changeService } from '../services/index.ts'
import { attaching, detaching, findApp, gettingAccess, refuseTaken, withoutAccess } from './appAccess.ts'
import { withDatabase } from './databaseSpec.ts'
import { inSteps } from './databaseSteps.ts'
import { findDatabase, runIn, runningOf } from './findDatabase.ts'

/** Swarm exposes secrets only to containers, so the password is read from the database's container. */
export const readPassword =
  (database: { readonly id: string; readonly name: string }, tools: ActionTools) =>
  async (manager: Engine, signal: AbortSignal): Promise<string> => {
    const running = await runningOf(manager, database, tools, signal)
    const failure = `The password of ${database.name} could not be read`
    return (await runIn(running, `cat ${passwordFile(database.name)}`, failure, signal)).trimEnd()
  }

/** Errors: `engine.notFound`, `engine.conflict` if it is attached to another app, `input.invalid` at `prefix`. */
async function planAttach(wish: ActionOf<'database.attach'>, asked: Asked) {
  const found = await findDatabase(wish.service, asked)
  const { name, service, record: before } = found
  const app = await findApp(wish.app, asked)
  const former = before.app === wish.app ? before : undefined
  if (former === undefined && (await detaching(found, asked)) !== null)
    throw new AppError('engine.conflict', `${name} is attached to ${before.app}.`, {
      hint: 'Detach it from that app first.',
    })
  const { prefix = before.prefix, passwordAs = before.passwordAs } = wish
  const record: DatabaseRecord = { ...before, app: wish.app, prefix, passwordAs }
  refuseTaken(withoutAccess(app.Spec, name, former ?? record, undefined), record)
  const database = { id: service.id, name }
  if (passwordAs === 'variable') await runningOf(asked.engine, database, asked.tools, asked.signal)
  const wasAttached = former !== undefined && (await detaching(found, asked)) !== null
  return { database, app, record, former, wasAttached }
}

export const attach = defineAction<'database.attach'>({
  preview: async (wish, asked) => {
    const { database, app, record } = await planAttach(wish, asked)
    return {
      title: `Attach ${database.name} to ${wish.app}?`,
      intro: '',
      consequences: [
        ...gettingAccess(app.Spec, database.name, record),
        consequence('ok', `${database.name} keeps running.`),
      ],
      confirm: `Attach ${database.name}`,
      destructive: false,
      typedName: null,
      note: 'Can be undone.',
    }
  },
  run: async (wish, asked) => {
    const { database, app, record, former, wasAttached } = await planAttach(wish, asked)
    const { name } = database
    const noting: Step = {
      title: `Label ${name}`,
      async *take(tools, signal) {
        yield { detail: '' }
        const engine = await tools.engine(signal)
        await changeService(engine, database.id, { apply: ({ Spec }) => withDatabase(Spec, record) }, signal)
        return { state: 'done', detail: `Assigned to ${wish.app}` }
      },
    }
    const action = { ...wish, service: name }
    return inSteps(database, {
      action,
      undo:
        wasAttached && former !== undefined
          ? {
              kind: 'database.attach',
              service: name,
              app: wish.app,
              prefix: former.prefix,
              passwordAs: former.passwordAs,
            }
          : { kind: 'database.detach', service: name },
      steps: [
        attaching({ app, name, record, former, password: readPassword(database, asked.tools) }),
        noting,
      ],
      closing: { done: () => `${name} is attached to ${wish.app}`, standing: () => `${name} keeps running` },
    })
  },
})

/** Errors: `engine.notFound`, `engine.conflict` if it is not attached. */
async function planDetach(service: string, asked: Asked) {
  const found = await findDatabase(service, asked)
  const change = await detaching(found, asked)
  if (change === null) throw new AppError('engine.conflict', `${found.name} is not attached to an app.`)
  return { ...found, ...change }
}

export const detach = defineAction<'database.detach'>({
  preview: async ({ service }, asked) => {
    const { name, record, consequence: restart } = await planDetach(service, asked)
    return {
      title: `Detach ${name} from ${record.app}?`,
      intro: '',
      consequences: [restart, consequence('ok', `${name} keeps running, with all its data.`)],
      confirm: `Detach ${name}`,
      destructive: false,
      typedName: null,
      note: 'Can be undone with Attach.',
    }
  },
  run: async (wish, asked) => {
    const { name, service, record, step } = await planDetach(wish.service, asked)
    return inSteps(
      { id: service.id, name },
      {
        action: { ...wish, service: name },
        undo: { kind: 'database.attach', service: name, app: record.app },
        steps: [step],
        closing: {
          done: () => `${name} is detached from ${record.app}`,
          standing: () => `${name} keeps running`,
        },
      },
    )
  },
})
