// Changes the password in the databases of a rotation. It is safe to repeat, because it first tests whether each
// account has the old or the new password.
import { isUtf8 } from 'node:buffer'
import { AppError } from '#shared/errors.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import type { Outcome, Step, StepProgress } from '#core/actions/steps.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { decodeSecret } from '#core/containers/databaseAccounts.ts'
import { acceptsPassword, changePassword } from '#core/containers/databasePasswords.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { markOldPasswords } from './oldPasswords.ts'
import type { PasswordPlan } from './passwordPlan.ts'
import { readSecrets } from './pemFiles.ts'
import { listVersions, type RotationPlan } from './rotationPlan.ts'

/** An interrupted rotation may have left the database restarting. */
const START_TIMEOUT_MS = 3 * 60_000
const POLL_INTERVAL_MS = 2000
const CHANGE_TIMEOUT_MS = 60_000

export function toPassword({ from }: RotationPlan, bytes: Buffer): string {
  const password = decodeSecret(bytes.toString('base64'))
  if (isUtf8(bytes) && /^\P{Cc}+$/u.test(password) && !(from.templating && password.includes('{{')))
    return password
  throw new AppError('input.invalid', 'A database password must be one line of plain text.', {
    field: 'data',
  })
}

export class PasswordChange {
  /** `unknown` if a change was sent, but neither verified nor reverted. */
  state: 'unchanged' | 'unknown' | 'changed' = 'unchanged'
  password = ''
  readonly plan: PasswordPlan
  readonly #rotation: RotationPlan
  readonly #tools: ActionContext['tools']
  /** By secret name. */
  readonly #values = new Map<string, string>()

  constructor(rotation: RotationPlan, plan: PasswordPlan, tools: ActionContext['tools']) {
    this.#rotation = rotation
    this.plan = plan
    this.#tools = tools
  }

  /** Call this before the new version is created. Throws if the password could not be changed. */
  async prepare(bytes: Buffer, context: ActionContext): Promise<void> {
    this.password = toPassword(this.#rotation, bytes)
    await this.#readValues(context)
    await this.#findLogins(context)
  }

  step(): Step {
    const names = formatList(this.plan.databases.map(({ service }) => service.name))
    return {
      title: names === '' ? 'Read the password' : `Change the password in ${names}`,
      run: (steps, signal) => this.#run(steps, signal),
    }
  }

  /** The versions that the databases now reject. */
  listOldVersions = () =>
    listVersions(this.#rotation).filter(
      ({ name }) => name !== this.#rotation.to && this.#values.get(name) !== this.password,
    )

  async *#run(steps: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const context = { engine: await steps.engine(signal), tools: this.#tools, signal }
    if (this.password === '') await this.#readValues(context)
    for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
      const engine = await steps.engine(signal)
      const logins = await this.#findLogins({ ...context, engine }).catch((error: unknown) => {
        if (!(error instanceof AppError) || attempt.elapsedMs() > START_TIMEOUT_MS) throw error
        return error
      })
      if (logins instanceof AppError) {
        yield { detail: `Waiting: ${logins.message}` }
        continue
      }
      // From here on, a stop is ignored, so that all accounts end with the same password.
      const limit = abortAfter(CHANGE_TIMEOUT_MS)
      this.state = 'unknown'
      try {
        for (const { node, server, user, current } of logins)
          await changePassword(node, server, { user, current, password: this.password }, limit)
      } catch (error) {
        const revert = abortAfter(CHANGE_TIMEOUT_MS)
        for (const { node, server, user, current } of logins.toReversed())
          await changePassword(node, server, { user, current: this.password, password: current }, revert)
        this.state = 'unchanged'
        throw error
      }
      this.state = 'changed'
      await markOldPasswords(engine, this.#rotation, [], limit)
      return { state: 'done', detail: formatList([...new Set(logins.map(({ user }) => user))]) }
    }
    return { state: 'stopped' }
  }

  async #readValues(context: ActionContext): Promise<void> {
    const { from, existing } = this.#rotation
    const accounts = this.plan.databases.flatMap((each) => each.accounts)
    const needed = [...accounts.map(({ userSecret }) => userSecret), existing?.name]
    const names = new Set([...needed, ...accounts.map(({ secret }) => secret), from.name])
    const secrets = (await listObjects(context.engine, 'secret', context.signal)).filter(({ name }) =>
      names.has(name),
    )
    const { values, problem } = await readSecrets(secrets, context)
    for (const { id, name } of secrets) {
      const value = values.get(id)
      if (value === undefined && (existing === null || needed.includes(name)))
        throw new AppError('operation.failed', `${name} could not be read. ${problem}`, {
          hint: 'Connect to the database’s node, or pull busybox on a manager. Then try again.',
        })
      if (value === undefined) continue
      this.#values.set(name, decodeSecret(value))
      if (name === existing?.name) this.password = toPassword(this.#rotation, Buffer.from(value, 'base64'))
    }
  }

  /** Root comes last, because it changes the other accounts with the password that its container has. */
  async #findLogins({ engine, tools, signal }: ActionContext) {
    const logins = []
    for (const { service, kind, accounts } of this.plan.databases) {
      const { id, name } = service
      const tasks = await readTasks(engine, { service: [id] }, signal)
      const [task, other] = tasks.filter(({ phase }) => phase === 'running')
      if (!task?.nodeId || !task.containerId || other !== undefined)
        throw new AppError('engine.conflict', `${name} ${other ? 'has several tasks' : 'is not running'}.`, {
          hint: 'Its password can be changed only while it runs exactly one task.',
        })
      const node = await (await tools.nodeHost(task.nodeId, signal)).engine(signal)
      const server = { container: task.containerId, kind, name }
      for (const account of accounts.toReversed()) {
        const user = this.#values.get(account.userSecret) ?? account.user
        const known = [account.secret, this.#rotation.from.name].flatMap(
          (each) => this.#values.get(each) ?? [],
        )
        let current: string | undefined
        for (const password of new Set([...known, this.password]))
          if (current === undefined && (await acceptsPassword(node, server, { user, password }, signal)))
            current = password
        if (current === undefined)
          throw new AppError('engine.conflict', `${user} cannot log in to ${name} with ${account.secret}.`, {
            hint: 'Check that the database accepts connections. If another version has its password, switch to that version first.',
          })
        logins.push({ node, server, user, current })
      }
    }
    return logins
  }
}
