// The `stack.duplicate` action. It restores backups into a copy's volumes before their first use, and then deploys
// the copy with only its databases running.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { decodeSecret, findAccounts } from '#core/containers/databaseAccounts.ts'
import { readSecretValues } from '#core/containers/readSecretValues.ts'
import { readService } from '#core/state/read/rawService.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { toStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { checkDiskSpace, describeBackup, restoreIntoNewVolume, serverFromSpec } from '../backups/index.ts'
import { postObject } from '../secrets/index.ts'
import { replicaCount } from '../services/index.ts'
import { deployAfter, planSource } from '../stacks/index.ts'
import { inspectVolume } from '../storage/index.ts'
import { planFilledCopy, type CopiedVolume, type FilledCopyPlan } from './planFilledCopy.ts'
import type { RebuildContext, RebuildTools } from './rebuildTools.ts'

type Duplicate = ActionOf<'stack.duplicate'>

async function planDeploy(
  { name }: Duplicate,
  { source }: FilledCopyPlan,
  { engine, tools, signal }: RebuildContext,
) {
  const { stacks, logins, connection } = tools
  const pending = await planSource(
    { engine, state: await tools.clusterState(signal), logins, stacks },
    { connectionId: connection.id, stack: name, source, prune: false, resolveImage: 'never' },
    signal,
  )
  // The plan would start every service, so nothing else may apply it.
  stacks.plans.drop(pending.plan.id)
  return pending
}

/** Also refuses what would fail only after the restores. */
async function planCopy(action: Duplicate, context: RebuildContext): Promise<FilledCopyPlan> {
  const { engine, tools, signal } = context
  const plan = await planFilledCopy(action, context)
  const nodeEngine = await (await tools.nodeHost(plan.node.id, signal)).engine(signal)
  const existing = await listObjects(engine, 'secret', signal)
  const taken = plan.secrets.flatMap(({ name }) => (existing.some((each) => each.name === name) ? name : []))
  for (const { name } of plan.volumes) if (await inspectVolume(nodeEngine, name, signal)) taken.push(name)
  if (taken.length > 0)
    throw new AppError('input.invalid', `The copy’s names are already in use: ${formatList(taken)}.`, {
      field: 'name',
      hint: 'Choose another name. If a failed copy left these objects behind, you can remove them instead.',
    })
  // The copy's secrets do not exist yet.
  const { findings } = (await planDeploy(action, plan, context)).plan
  const error = findings.find(
    ({ severity, item }) => severity === 'error' && !plan.secrets.some(({ name }) => name === item),
  )
  if (error) throw new AppError('stack.blocked', error.message, { hint: error.hint })
  return plan
}

/** A database keeps its other secrets, such as its user's name, because the data depends on them. */
async function chooseSecrets({ secrets, volumes }: FilledCopyPlan, context: RebuildContext) {
  const { engine, tools, signal } = context
  const specs = await Promise.all(
    volumes.map(async ({ service }) => (await readService(engine, service.id, signal)).Spec),
  )
  // A password can be changed only while a dump is loaded.
  const changed = specs.flatMap((spec, index) =>
    volumes[index]?.backup?.kind === 'volume' ? [] : findAccounts(spec),
  )
  const kept = secrets.filter(
    (each) => each.isForDatabase && !changed.some(({ secret }) => secret === each.original.name),
  )
  const warn = (text: string) => tools.addAdvice?.({ text })
  const { values, problem } = await readSecretValues(
    kept.map(({ original }) => original),
    warn,
    context,
  )
  if (values.size < kept.length)
    throw new AppError('operation.failed', `A database’s secret could not be read. ${problem}`)
  const toValue = (original: string): string => {
    const secret = secrets.find((each) => each.original.name === original)
    return values.get(secret?.original.id ?? '') ?? Buffer.from(secret?.value ?? '').toString('base64')
  }
  return { specs, toValue }
}

export const fillCopy = defineAction<'stack.duplicate', RebuildTools>({
  async preview(action, context) {
    const { volumes, secrets, databases, notes, node } = await planCopy(action, context)
    const empty = volumes.flatMap(({ name, backup }) => (backup ? [] : name))
    const bytes = volumes.reduce((sum, { backup }) => sum + (backup?.bytes ?? 0), 0)
    const [oldest = ''] = volumes.flatMap(({ backup }) => backup?.createdAt ?? []).toSorted()
    const random = secrets.flatMap(({ name, isForDatabase }) => (isForDatabase ? [] : name))
    return {
      title: `Duplicate ${action.stack}?`,
      intro: `The data from ${formatUtcTime(oldest)} will be restored on ${node.hostname}. ${databases.size > 0 ? `Only ${formatList([...databases])} will start.` : 'No service will start.'}`,
      consequences: [
        ...checkDiskSpace(node, bytes, context.tools),
        consequence(
          'warn',
          'The copy has real data, so its other services can reach real customers once you start them.',
        ),
        ...(empty.length > 0 ? [consequence('warn', `There is no backup for ${formatList(empty)}.`)] : []),
        ...(random.length > 0
          ? [
              consequence(
                'warn',
                `The copy gets random values for ${formatList(random)}.`,
                'Rotate those that need a real one.',
              ),
            ]
          : []),
        ...notes.map((note) => consequence('warn', note)),
        ...volumes.flatMap(({ name, backup }) =>
          backup ? consequence('idle', `${name}: ${describeBackup(backup)}.`) : [],
        ),
      ],
      confirm: `Create ${action.name}`,
      note: `${action.stack} will not change.`,
    }
  },
  async run(action, context) {
    const { tools } = context
    const plan = await planCopy(action, context)
    const { node, volumes, secrets, databases } = plan
    const { specs, toValue } = await chooseSecrets(plan, context)
    const restoreStep = ({ name: volume, backup, service }: CopiedVolume, index: number): Step[] => {
      const spec = specs[index]
      if (backup === undefined || spec === undefined) return []
      const passwords = findAccounts(spec).map(({ user, userSecret, secret }) => ({
        user: userSecret === '' ? user : decodeSecret(toValue(userSecret)),
        password: decodeSecret(toValue(secret)),
      }))
      const server =
        backup.kind === 'volume'
          ? null
          : { ...serverFromSpec(backup.kind, spec), configOptions: backup.configOptions, passwords }
      const target = {
        backup,
        node,
        volume,
        server,
        database: (server && service.database) ?? null,
        share: null,
      }
      return [
        {
          title: `Fill ${volume}`,
          run: (steps, signal) =>
            restoreIntoNewVolume(target, { tools, steps, onRestored: () => {} }, signal),
        },
      ]
    }
    const secretsStep: Step = {
      title: 'Create the secrets',
      async *run(steps, signal) {
        for (const { name, original } of secrets) {
          yield { detail: name }
          const bytes = Buffer.from(toValue(original.name), 'base64')
          const secret = { name, labels: { [STACK_LABEL]: action.name }, template: false, bytes }
          await postObject(await steps.engine(signal), 'secret', secret, signal)
        }
        return { state: secrets.length > 0 ? 'done' : 'skipped', detail: '' }
      },
    }
    const steps = [...volumes.flatMap(restoreStep), secretsStep]
    return deployAfter(
      { stack: action.name, action, steps },
      async (engine, signal) => {
        const pending = await planDeploy(action, plan, { engine, tools, signal })
        if (pending.services.some(({ live }) => live !== null))
          throw new AppError('engine.conflict', `Someone else has deployed ${action.name} in the meantime.`)
        const services = pending.services.map((each) =>
          databases.has(each.name)
            ? each
            : { ...each, spec: toStoppedSpec(each.spec, replicaCount(each.spec)) },
        )
        return { ...pending, services }
      },
      context,
    )
  },
})
