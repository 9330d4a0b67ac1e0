// Removes a database. If its data is kept, so is its secret, whose labels record where the data is.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { engines } from '../../../shared/databases/databaseEngines.ts'
import { keptLabel, secretOf } from '../../../shared/databases/databaseRecord.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import { defineAction, type Asked } from '../../core/actions/define.ts'
import type { Step } from '../../core/actions/steps.ts'
import { labelObject } from '../secrets/index.ts'
import { detaching, unlessGone } from './appAccess.ts'
import { clientsOf } from './clients.ts'
import { inSteps } from './databaseSteps.ts'
import { engineOn, findDatabase, nodeWith, presentData, unplaced } from './findDatabase.ts'
import { removingNetwork, removingSecret, removingService, removingVolume } from './removeParts.ts'

/** Errors: `engine.notFound`. With `withData`, also `engine.conflict` if the data is not found, and connection errors. */
async function planRemoval({ service, withData }: ActionOf<'database.remove'>, asked: Asked) {
  const found = await findDatabase(service, asked)
  const data = presentData(found)
  if (withData && data === null) throw unplaced(found.name)
  const all = [...(data === null ? [] : [data]), ...found.record.others]
  const going = withData
    ? all.map((each) => ({ volume: each.volume, node: nodeWith(each, found.state) }))
    : []
  for (const { node } of going) await engineOn(node.id, asked.tools, asked.signal)
  return { ...found, data, all, going, detach: await detaching(found, asked) }
}

export const remove = defineAction<'database.remove'>({
  preview: async (wish, asked) => {
    const { name, service, state, record, data, all, detach } = await planRemoval(wish, asked)
    const others = clientsOf(service, state).flatMap((each) => (each.name === record.app ? [] : each.name))
    const volumes = listed(all.map(({ volume, node }) => `${volume} on ${node}`))
    return {
      title: `Remove ${name}?`,
      intro: '',
      consequences: [
        ...(detach === null ? [] : [detach.consequence]),
        consequence(
          'bad',
          `${engines[record.engine].title} stops.`,
          others.length === 0 ? '' : `${listed(others)} can no longer use it.`,
        ),
        wish.withData
          ? consequence('bad', `All data is deleted: ${volumes}.`)
          : consequence(
              'ok',
              `The data is kept${volumes && `: ${volumes}`}.`,
              data === null
                ? ''
                : `The secret ${secretOf(name)} is also kept. Add a database named ${name} to reuse both.`,
            ),
        consequence(
          'idle',
          'Its backups are kept.',
          'If a rule backs it up by name, remove that rule in Automation.',
        ),
      ],
      confirm: `Remove ${name}`,
      destructive: true,
      typedName: wish.withData ? name : null,
      note: wish.withData ? 'Cannot be undone.' : 'Can be added again.',
    }
  },
  run: async (wish, asked) => {
    const { name, service, record, data, going, detach } = await planRemoval(wish, asked)
    const { engine, app, prefix, passwordAs, others } = record
    const noting: Step = {
      title: `Record the data location on ${secretOf(name)}`,
      async *take(tools, signal) {
        yield { detail: '' }
        if (data === null) return { state: 'skipped', detail: 'The location is unknown' }
        const labels = keptLabel({ name, engine, data, others })
        const label = { kind: 'secret.labels', secret: secretOf(name), labels } as const
        await unlessGone(labelObject(await tools.engine(signal), label, signal))
        return { state: 'done', detail: `${data.volume} on ${data.node}` }
      },
    }
    const database = { id: service.id, name }
    return inSteps(database, {
      action: { ...wish, service: name },
      undo:
        wish.withData || data === null
          ? null
          : { kind: 'database.add', app, engine, name, prefix, passwordAs },
      steps: [
        ...(detach === null ? [] : [detach.step]),
        ...(wish.withData ? [] : [noting]),
        removingService(database),
        removingNetwork(name),
        ...going.map((each) => removingVolume(each, asked.tools)),
        ...(wish.withData ? [removingSecret(name)] : []),
      ],
      closing: {
        done: () =>
          wish.withData ? `${name} and its data were removed` : `${name} was removed; its data was kept`,
        standing: () => `${name} was not fully removed`,
      },
    })
  },
})
