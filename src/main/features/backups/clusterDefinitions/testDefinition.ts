// Tests whether a cluster could be rebuilt from a saved definition and its data backups. The test changes
// nothing in the cluster.
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { DefinitionGap } from '#shared/storage/clusterDefinitionManifest.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import type { BackupTools } from '../backupTools.ts'
import type { BackupRef, StoredBackup } from '../backupTypes.ts'
import { withTransferProgress } from '../transferProgress.ts'
import { damagedError } from './definitionFiles.ts'
import { countMissing, isMissing, missingGap, needsSecrets, noteGap } from './missingDataWarnings.ts'
import { isTemporary, planDefinitionData, type DataProblem } from './planDefinitionData.ts'
import { findReachableNode } from '../findReachableNode.ts'
import { verifySnapshot } from '../restic/readSnapshot.ts'

const MAX_GAPS_IN_MESSAGE = 5

const isDamage = (error: unknown): error is AppError =>
  error instanceof AppError && ['backup.damaged', 'backup.notFound'].includes(error.code)

/** Returns null if the definition itself is damaged. */
async function planTest(ref: BackupRef, { tools, signal }: ActionContext<BackupTools>) {
  const definition = await tools.definitions.read(ref, signal).catch((error: unknown) => {
    if (error instanceof AppError && error.code === 'backup.damaged') return null
    throw error
  })
  if (definition === null) return null
  const { items, problems } = planDefinitionData({
    definition,
    backups: await tools.storedBackups.list(ref.destination, signal),
    pending: definition.services.flatMap((service) => (isTemporary(service) ? [] : service.name)),
  })
  const known = new Set(definition.gaps.filter(isMissing).map(({ name }) => name))
  const isKnown = ({ name, volumes }: DataProblem): boolean =>
    known.has(name) || (volumes.length > 0 && volumes.every((volume) => known.has(volume)))
  const gaps = [
    ...[...items.flatMap((item) => item.problems), ...problems]
      .filter((problem) => !problem.isMissing || !isKnown(problem))
      .map((problem) =>
        (problem.isMissing ? missingGap : noteGap)('data', problem.name, problem.text, problem.detail),
      ),
    ...items.flatMap(({ name, backup }) =>
      backup?.empty === true ? noteGap('data', name, `The backup of ${name} is empty.`, '') : [],
    ),
    ...definition.gaps,
  ]
  return {
    definition,
    backups: items.flatMap(({ backup }) => backup ?? []),
    gaps: gaps.sort((a, b) => Number(isMissing(b)) - Number(isMissing(a))),
    undersized: items.flatMap(({ name, choice }) => (choice?.risk ? name : [])),
    name: definition.stack ?? definition.cluster,
  }
}

const describeContents = ({ services, networks, configs, secrets, rules }: ClusterDefinition): string =>
  Object.entries({ service: services, network: networks, config: configs, secret: secrets, rule: rules })
    .flatMap(([noun, { length }]) => (length === 0 ? [] : pluralize(length, noun)))
    .join(', ')

/** Creates a step that reads a whole backup file. The reader verifies the checksum at the end of the file. */
const verifyStep = (
  subject: string,
  read: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  onDamage: (message: string, error: AppError) => unknown,
): Step => ({
  title: `Verify the ${subject}`,
  async *run(_, signal) {
    try {
      yield* withTransferProgress(`Reading the ${subject}`, null, async (progress) => {
        for await (const chunk of read(signal)) progress.add(chunk.length)
      })
      return { state: 'done', detail: 'Intact' }
    } catch (error) {
      if (signal.aborted) return { state: 'stopped' }
      if (!isDamage(error)) throw error
      await onDamage(`The ${subject} is damaged or missing.`, error)
      return { state: 'failed', detail: error.message }
    }
  },
})

async function* readOnNode(
  backup: StoredBackup,
  tools: BackupTools,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  await verifySnapshot({ backup, tools, node: await findReachableNode(tools, backup.node, signal) }, signal)
  yield* []
}

function incompleteError(name: string, gaps: readonly DefinitionGap[]): AppError {
  const listed = gaps.slice(0, MAX_GAPS_IN_MESSAGE)
  const more =
    gaps.length > listed.length
      ? ` The log lists ${pluralize(gaps.length - listed.length, 'more problem')}.`
      : ''
  return new AppError(
    'backup.damaged',
    `The backup of ${name} is incomplete. ${listed.map(({ message }) => message).join(' ')}${more}`,
    {
      hint: [...new Set(listed.map(({ hint }) => hint))].join(' '),
    },
  )
}

export const testDefinition = defineAction<'backup.testDefinition', BackupTools>({
  preview: async (action, context) => {
    const plan = await planTest(action, context)
    const subject = plan?.name ?? action.name
    const common = {
      subject,
      title: `Test the backup of ${subject}?`,
      confirm: 'Test the backup',
    }
    if (plan === null)
      return {
        ...common,
        consequences: [
          consequence('bad', damagedError().message, 'The test will mark this backup as incomplete.'),
        ],
      }
    const { definition, backups, gaps } = plan
    const count = countMissing(gaps)
    return {
      ...common,
      intro: `Verifies the backup from ${formatUtcTime(definition.createdAt)} (${describeContents(definition)}).`,
      consequences: [
        ...(count === 0
          ? []
          : [
              consequence(
                'bad',
                `The backup is incomplete: ${pluralize(count, 'item')} would be missing after a restore.`,
              ),
            ]),
        ...gaps.map((gap) => consequence(isMissing(gap) ? 'bad' : 'idle', gap.message, gap.hint)),
        consequence(
          'busy',
          `The test will download and verify ${pluralize(backups.length, 'data backup')} and any saved images.`,
          'The test will not restore databases or contact registries.',
        ),
        consequence('ok', 'Services and their data will not be affected.'),
      ],
    }
  },
  run: async (action, context) => {
    const { storedBackups, definitions } = context.tools
    const plan = await planTest(action, context)
    if (plan === null) {
      await definitions.recordTest(action, null, context.signal)
      throw damagedError()
    }
    const { name, definition, backups, gaps, undersized } = plan
    const dataSteps = backups.map((backup) =>
      verifyStep(
        `backup of ${backup.name}`,
        (signal) =>
          backup.restic === undefined
            ? storedBackups.read(backup, signal)
            : readOnNode(backup, context.tools, signal),
        (message, error) => {
          gaps.push(missingGap('data', backup.name, message, 'Back up again.'))
          return storedBackups.recordLoad(backup, { error })
        },
      ),
    )
    const imageSteps = definition.images.flatMap(({ image, services, archive }) =>
      archive === null
        ? []
        : verifyStep(
            `image of ${services.join(', ')}`,
            (signal) => definitions.readImage(action.destination, archive.path, signal),
            (message) => gaps.push(missingGap('image', image, message, 'Back up again.')),
          ),
    )
    const verdict: Step = {
      title: 'Check that the backup is complete',
      async *run(_, signal) {
        yield { detail: 'Recording the result', log: gaps.map(({ message, hint }) => `${message} ${hint}`) }
        await definitions.recordTest(action, countMissing(gaps), signal)
        if (gaps.some(isMissing)) throw incompleteError(name, gaps.filter(isMissing))
        return { state: 'done', detail: describeContents(definition) }
      },
    }
    const tasks = [
      ...(undersized.length === 0
        ? []
        : [`choose between the backups of ${formatList(undersized)}, which dropped in size`]),
      ...(needsSecrets(definition) ? ['enter the missing secrets'] : []),
    ]
    const summary = {
      done: () =>
        `${name} can be rebuilt from this backup${tasks.length === 0 ? '' : `, but you will need to ${tasks.join(', and ')}`}`,
      describeState: () => 'Services and their data were not touched',
    }
    return {
      target: { kind: 'volume', id: null, name },
      follow: {
        kind: 'steps',
        run: (steps, signal) => runSteps([...dataSteps, ...imageSteps, verdict], summary, steps, signal),
      },
      warnings: [],
      undo: null,
      action,
    }
  },
})
